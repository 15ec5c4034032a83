// Package world runs the queues of a made-up shop on a bad night, for looking at the
// console and for testing it. All of it comes about by real calls to a real server,
// whose clock is moved through the past.
//
// Three of the 20 queues need attention. The receiver of payments fails on the
// provider stripe-eu, as 405 of 412 dead letters show. Nobody receives from
// image-resize. One group of orders.fifo is blocked.
package world

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"queues/cmd/queues/server"
	"queues/integration/internal/request"
)

// liveStep is how often callers act in the present, and in the minutes before it.
const liveStep = 5 * time.Second

// World is the shop and its server.
type World struct {
	*Server
	flows []*flow
	// present is when the history ends.
	present time.Time
	fixed   atomic.Bool
}

// New starts a server and plays the history. From then on its clock is the machine's.
func New(ctx context.Context, c server.Config) (*World, error) {
	now := time.Now()
	c.Lambda = []string{function + "=invoices@127.0.0.1:0"}
	s, err := Serve(c, now.Add(-26*time.Hour))
	if err != nil {
		return nil, err
	}
	w := &World{Server: s, flows: shop(), present: now}
	for _, part := range []func(context.Context) error{w.create, w.yesterday, w.lastHour, w.consume, w.dismiss} {
		if err := part(ctx); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	s.Clock.Set(time.Now())
	s.RunClock()
	return w, nil
}

// Live keeps the callers going until ctx ends.
func (w *World) Live(ctx context.Context) error {
	tick := time.NewTicker(liveStep)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		// A console user may delete queues and messages at any time.
		if err := w.step(ctx, liveStep); err != nil && !errors.Is(err, ErrRefused) && ctx.Err() == nil {
			return err
		}
	}
}

// Mend makes all receivers work, as a deployment would.
func (w *World) Mend() { w.fixed.Store(true) }

// create makes the queues, with two faults in their wiring.
func (w *World) create(ctx context.Context) error {
	var errs []error
	create := func(name string, attributes map[string]string) {
		if isFIFO(name) {
			attributes["FifoQueue"] = "true"
			attributes["ContentBasedDeduplication"] = "true"
		}
		_, err := w.As("terraform").Call(ctx, "CreateQueue", "", request.Args{"QueueName": name, "Attributes": attributes})
		errs = append(errs, err)
	}
	for _, f := range w.flows {
		attributes := map[string]string{"VisibilityTimeout": strconv.Itoa(f.timeout()), "DelaySeconds": strconv.Itoa(f.delay)}
		if f.deadLetters != "" {
			days := 14
			if f.deadLetters == "emails-dlq" {
				days = 4
			}
			create(f.deadLetters, map[string]string{"MessageRetentionPeriod": strconv.Itoa(days * 24 * 3600)})
			attributes["RedrivePolicy"] = Redrive(f.deadLetters, maxReceives)
		}
		create(f.queue, attributes)
	}
	_, err := w.As("terraform").Call(ctx, "DeleteQueue", "returns-dlq", request.Args{})
	return errors.Join(append(errs, err)...)
}

// yesterday leaves old dead letters, forgotten test messages and a queue on hold.
func (w *World) yesterday(ctx context.Context) error {
	sends := map[string]int{"payments": 4, "payouts": 3, "webhooks-out": 19, "inventory.fifo": 3, "emails": 2, "jordan-test": 3, "newsletter": 4821}
	for _, f := range w.flows {
		w.Clock.Advance(17 * time.Minute)
		if err := f.send(ctx, w, w.minute(), sends[f.queue]); err != nil {
			return err
		}
		for more := f.receiver != ""; more; {
			got, err := w.As(f.receiver).Receive(ctx, f.queue, 10, 1)
			if err != nil {
				return err
			}
			w.Clock.Advance(30 * time.Second)
			more = len(got) > 0
		}
	}
	return Admin(ctx, http.MethodPatch, w.Console+"/api/queues/newsletter", `{"onHold":true}`, nil)
}

// lastHour plays whole minutes, which is cheap, and then short steps up to now.
func (w *World) lastHour(ctx context.Context) error {
	w.Clock.Set(w.present.Add(-61 * time.Minute).Truncate(time.Minute).Add(-time.Second))
	for time.Since(w.Clock.Now()) > liveStep {
		span := time.Minute
		if w.minute() > -3 {
			span = liveStep
		}
		w.Clock.Advance(span)
		if err := w.step(ctx, span); err != nil {
			return err
		}
	}
	return nil
}

// dismiss accepts what yesterday left behind, as the shop's operator would have.
func (w *World) dismiss(ctx context.Context) error {
	return errors.Join(
		Admin(ctx, http.MethodPost, w.Console+"/api/queues/webhooks-out/dismiss", `{"code":"dead_letters"}`, nil),
		Admin(ctx, http.MethodPost, w.Console+"/api/queues/jordan-test/dismiss", `{"code":"no_consumer"}`, nil),
	)
}

func (w *World) minute() float64 { return w.Clock.Now().Sub(w.present).Minutes() }

// step gives every caller a turn.
func (w *World) step(ctx context.Context, span time.Duration) error {
	var errs []error
	for _, f := range w.flows {
		errs = append(errs, f.step(ctx, w, w.minute(), span))
	}
	if w.minute() < -1 {
		return errors.Join(errs...)
	}
	// This one has just been set up for the wrong region.
	lost := Caller{Endpoint: w.Endpoint, Name: "reports", Region: "eu-west-1"}
	if _, err := lost.Call(ctx, "GetQueueUrl", "", request.Args{"QueueName": "exports"}); !errors.Is(err, ErrRefused) {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
