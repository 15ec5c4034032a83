package consumer_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

func throttleWith(status int) handler {
	return always(consumer.Result{Kind: consumer.Throttled, Status: status, Text: fmt.Sprint("status ", status)})
}

// sendEverySecond sends n good messages, each in its own FIFO group.
func (r *rig) sendEverySecond(n int) {
	for _, body := range numbered(n, "-x") {
		r.send(body)
		advance(time.Second)
	}
}

func TestMessageThatCausesGatewayErrorsBecomesADeadLetter(t *testing.T) {
	for name, test := range map[string]struct {
		kind              engine.Kind
		status, batchSize int
		burst             bool
	}{
		"FIFO":          {engine.FIFO, 504, 10, false},
		"FIFOBurst":     {engine.FIFO, 504, 10, true},
		"Standard":      {engine.Standard, 502, 1, false},
		"StandardBurst": {engine.Standard, 502, 10, true},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, setup{kind: test.kind, maxReceives: 5}, func(r *rig) {
				r.consume(consumer.Settings{BatchSize: test.batchSize}, poisoned(throttleWith(test.status)))
				if test.burst {
					r.send(append([]string{"a!", "a2"}, numbered(130, "x")...)...)
				} else {
					r.send("a!", "a2")
					r.sendEverySecond(130)
				}
				advance(5 * time.Minute)
				r.wantMessages("q")
				r.wantMessages("dead", "a!#5")
				for _, m := range r.peek("dead") {
					r.equal("the last error", m.LastError, fmt.Sprint("status ", test.status))
				}
			})
		})
	}
}

func TestSeveralMessagesThatCauseGatewayErrorsStopTheirGroups(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 2}, func(r *rig) {
		r.consume(consumer.Settings{Exhausted: consumer.ExhaustedStopGroup}, poisoned(throttleWith(504)))
		r.send("a!", "b!", "c!")
		r.sendEverySecond(300)
		r.equal("stopped groups", len(r.status().StoppedGroups), 3)
	})
}

func TestOutageWithGatewayErrorsCostsNoMessage(t *testing.T) {
	badGateway := throttleWith(502)
	for name, outage := range map[string]func(*rig, *endpoint){
		"FullWithOneMessage": func(r *rig, e *endpoint) {
			r.sendEverySecond(50)
			e.answer(badGateway)
			r.send("a1")
		},
		"FullWhileEarlierRequestsFinish": func(r *rig, e *endpoint) {
			e.answer(after(25*time.Second, accept))
			r.sendEverySecond(20)
			e.answer(badGateway)
			r.send("a1")
		},
		"HalfOfTheRequests": func(r *rig, e *endpoint) {
			e.answer(func(ctx context.Context, b consumer.Batch) consumer.Result {
				if rand.IntN(2) == 0 {
					return badGateway(ctx, b)
				}
				return accept(ctx, b)
			})
			r.send(numbered(300, "x")...)
		},
		"OneMessageInTen": func(r *rig, e *endpoint) {
			e.answer(poisoned(badGateway))
			for i := range 20 {
				r.send(append(numbered(9, fmt.Sprint("-", i, "x")), fmt.Sprint(i, "!"))...)
				advance(5 * time.Second)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
				run(t, setup{kind: kind, maxReceives: 1}, func(r *rig) {
					e := r.consume(consumer.Settings{FixedConcurrency: true}, accept)
					outage(r, e)
					advance(10 * time.Minute)
					e.answer(accept)
					advance(2 * time.Minute)
					r.wantMessages("q")
					r.wantMessages("dead")
				})
			}
		})
	}
}

func TestGatewayErrorsInFiveGroupsAreAnOutageForAnHour(t *testing.T) {
	run(t, setup{kind: engine.FIFO, maxReceives: 1}, func(r *rig) {
		r.consume(consumer.Settings{}, poisoned(throttleWith(504)))
		r.send(numbered(5, "!")...)
		r.sendEverySecond(300)
		r.wantMessages("dead")
		advance(time.Hour)
		r.sendEverySecond(120)
		r.equal("dead letters", len(r.peek("dead")), 5)
	})
}

func TestStatusReportsAMessageThatStaysThrottled(t *testing.T) {
	run(t, setup{maxReceives: 1}, func(r *rig) {
		e := r.consume(consumer.Settings{}, poisoned(throttleWith(503)))
		r.send("!")
		r.sendEverySecond(290)
		r.equal("the stuck message at first", r.status().Stuck, consumer.StuckMessage{})
		r.sendEverySecond(80)
		r.equal("the stuck message", r.status().Stuck, consumer.StuckMessage{Sequence: r.peek("q")[0].Sequence, Since: r.start})
		e.answer(accept)
		advance(time.Minute)
		r.equal("the stuck message after its delivery", r.status().Stuck, consumer.StuckMessage{})
	})
}
