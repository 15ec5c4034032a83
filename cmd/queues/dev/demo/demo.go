// Package demo simulates a fictional shop during an incident, for "queues dev --demo" and the console's
// tests. It creates all data through real API calls, while it advances the server's clock from three days
// ago to the present.
//
// Four of the 20 queues need attention. The consumer of payments has rejected the provider stripe-eu, which
// accounts for 405 of 412 dead letters. image-resize has no consumer, and its alarm is firing. One message
// group of orders.fifo is blocked. newsletter is paused. crm-sync becomes the fifth within five minutes,
// because its subscription has just been paused. An outage of invoices was resolved a day and a half ago.
package demo

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"queues/cmd/queues/server"
	"queues/compat/eventsource"
	"queues/engine"
	"queues/engine/testbench/clock"
)

// liveStep is the interval between simulation steps in real time and in the last minutes of the history.
const liveStep = 5 * time.Second

// Shop is the simulation. Create it with [New].
type Shop struct {
	// Endpoint and Console are the URLs of the SQS API and of the admin port. Play sets them.
	Endpoint string
	Console  string

	home  engine.Namespace
	clock *clock.Clock
	flows []*flow
	// present is when the history ends.
	present time.Time
	fixed   atomic.Bool
	// events counts the topic's messages, and sinceEvent is the time since the last.
	events     int
	sinceEvent time.Duration
}

// New returns a shop. It adds a Lambda function to c, and a clock that is frozen at the start of the
// history. The server must be empty, and must have an admin port and no access keys.
func New(c *server.Config) *Shop {
	now := time.Now()
	s := &Shop{clock: clock.NewFrozen(now.Add(-historyLength)), flows: flows(), present: now}
	c.Clock = s.clock
	c.Summary.DemoFunction = function
	c.Functions = append(c.Functions, eventsource.Function{Name: function, Queue: engine.QueueName{Name: "invoices"}, Listen: "127.0.0.1:0"})
	return s
}

// GenerateHistory generates the history on the running server, then sets the server's clock to real time. The shop's
// push endpoint and Lambda worker keep running until ctx is done.
func (s *Shop) GenerateHistory(ctx context.Context, on *server.Server) error {
	s.Endpoint = "http://" + server.Reachable(on.Addr(), "127.0.0.1")
	s.Console = "http://" + server.Reachable(on.AdminAddr(), "127.0.0.1")
	s.home = on.Home()
	for _, part := range []func(context.Context) error{s.create, s.createTopic, s.createAlarms, s.pastDays, s.dismissOldNotices, s.lastHour, s.startManagedConsumers} {
		if err := part(ctx); err != nil {
			return err
		}
	}
	s.clock.JumpTo(time.Now())
	return s.clock.Freeze(ctx, false)
}

// As returns a simulated client with the given name.
func (s *Shop) As(name string) Caller {
	return Caller{Endpoint: s.Endpoint, Name: name, Region: s.home.Region}
}

func (s *Shop) advance(d time.Duration) { s.clock.JumpTo(s.clock.Now().Add(d)) }

// RunTraffic generates traffic in real time until ctx is done.
func (s *Shop) RunTraffic(ctx context.Context) error {
	tick := time.NewTicker(liveStep)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}

		// A console user may delete queues and messages at any time.
		if err := s.step(ctx, liveStep); err != nil && !errors.Is(err, ErrRejected) && ctx.Err() == nil {
			return err
		}
	}
}

// FixConsumers stops all simulated consumer failures, as if a fix had been deployed.
func (s *Shop) FixConsumers() { s.fixed.Store(true) }

// create creates the queues with two deliberate mistakes: emails-dlq has a short retention period, and the
// dead-letter queue of returns is missing.
func (s *Shop) create(ctx context.Context) error {
	var errs []error
	create := func(name string, attributes map[string]string) {
		if isFIFO(name) {
			attributes["FifoQueue"] = "true"
			attributes["ContentBasedDeduplication"] = "true"
		}
		_, err := s.As("terraform").Call(ctx, "CreateQueue", "", Args{"QueueName": name, "Attributes": attributes})
		errs = append(errs, err)
	}

	for _, f := range s.flows {
		attributes := map[string]string{"VisibilityTimeout": strconv.Itoa(f.timeout()), "DelaySeconds": strconv.Itoa(f.delay)}
		if f.deadLetters != "" {
			days := 14
			if f.deadLetters == "emails-dlq" {
				days = 4
			}
			create(f.deadLetters, map[string]string{"MessageRetentionPeriod": strconv.Itoa(days * 24 * 3600)})
			attributes["RedrivePolicy"] = RedrivePolicy(engine.QueueName{Namespace: s.home, Name: f.deadLetters}, maxReceives)
		}
		create(f.queue, attributes)
	}

	_, err := s.As("terraform").Call(ctx, "DeleteQueue", "returns-dlq", Args{})
	return errors.Join(append(errs, err)...)
}

// yesterday generates old dead letters, forgotten test messages and a paused queue.
func (s *Shop) yesterday(ctx context.Context) error {
	sends := map[string]int{"payments": 4, "payouts": 3, "webhooks-out": 19, "inventory.fifo": 3, "emails": 2, "jordan-test": 3, "newsletter": 4821}
	for _, f := range s.flows {
		s.advance(time.Minute)
		if err := f.send(ctx, s, s.minute(), sends[f.queue]); err != nil {
			return err
		}

		for more := f.receiver != ""; more; {
			got, err := s.As(f.receiver).Receive(ctx, f.queue, 10, 1)
			if err != nil {
				return err
			}
			s.advance(30 * time.Second)
			more = len(got) > 0
		}
	}

	return Admin(ctx, http.MethodPatch, s.Console+"/api/queues/newsletter", `{"paused":true}`, nil)
}

// lastHour simulates the last hour of the history. For speed it uses one-minute steps except in the final
// minutes.
func (s *Shop) lastHour(ctx context.Context) error {
	s.clock.JumpTo(s.present.Add(-61 * time.Minute).Truncate(time.Minute).Add(-time.Second))
	for time.Since(s.clock.Now()) > liveStep {
		span := time.Minute
		if s.minute() > -3 {
			span = liveStep
		}
		s.advance(span)
		if err := s.step(ctx, span); err != nil {
			return err
		}
	}
	return nil
}

// dismissOldNotices dismisses the notices about yesterday's messages, as the shop's operator would have.
func (s *Shop) dismissOldNotices(ctx context.Context) error {
	errs := []error{Admin(ctx, http.MethodPost, s.Console+"/api/queues/jordan-test/dismiss", `{"code":"no_consumer"}`, nil)}
	for _, queue := range []string{"webhooks-out", "emails", "inventory.fifo", "payments", "payouts"} {
		errs = append(errs, Admin(ctx, http.MethodPost, s.Console+"/api/queues/"+queue+"/dismiss", `{"code":"dead_letters"}`, nil))
	}
	return errors.Join(errs...)
}

// minute returns the simulated time in minutes relative to the end of the history, so the past is
// negative.
func (s *Shop) minute() float64 { return s.clock.Now().Sub(s.present).Minutes() }

// step generates the traffic of all producers and consumers for a span of time.
func (s *Shop) step(ctx context.Context, span time.Duration) error {
	errs := []error{s.publish(ctx, span)}
	for _, f := range s.flows {
		errs = append(errs, f.step(ctx, s, s.minute(), span))
	}
	if s.minute() < -1 {
		return errors.Join(errs...)
	}

	// Simulate a new client that is configured with the wrong region.
	lost := Caller{Endpoint: s.Endpoint, Name: "reports", Region: "eu-west-1"}
	if s.home.Region == lost.Region {
		lost.Region = "us-east-1"
	}
	if _, err := lost.Call(ctx, "GetQueueUrl", "", Args{"QueueName": "exports"}); !errors.Is(err, ErrRejected) {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
