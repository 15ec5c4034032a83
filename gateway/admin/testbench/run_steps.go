package testbench

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor/alarm"
	"queues/engine/testbench/clock"
	"queues/gateway/internal/jsonapi"
)

// errLimit ends a run whose next step would pass its limit.
var errLimit = errors.New("the clock has reached the limit of the run")

// clockRun moves the clock from timer to timer, whenever the consumers have had their turn.
type clockRun struct {
	o *Options
	// queue is nil for a run that ends when all queues are idle.
	queue *engine.Queue
	until *condition
	// pause is how long no queue must change before a step, in wall time.
	pause time.Duration
	// watchesPolls is false if the caller has said how long its consumers take.
	watchesPolls   bool
	limit, timeout time.Duration

	// moved is the sum of the steps.
	moved time.Duration
	// missing is what the condition lacked in the last round.
	missing string
	queues  []engine.QueueStats
	// pushed has the queues with a subscription or function that can deliver.
	pushed map[engine.QueueID]bool
	// deadLetterQueues are those of topic subscriptions. Their messages have no mark.
	deadLetterQueues map[engine.QueueName]bool
	// consumersBack is true once all consumers were back in this round. A step may end their
	// long polls, but they get no message without a new round.
	consumersBack bool
}

// outcome is the result of an attempt to take a step.
type outcome uint8

const (
	// again follows a step, or an attempt that came too early.
	again outcome = iota
	// blocked waits for a client.
	blocked
	idle
	overLimit
)

// round takes steps until a queue changes or inTime ends. It reports whether the run is done.
func (run *clockRun) round(ctx, inTime context.Context) (done bool, err error) {
	changed, err := run.read(ctx)
	if err != nil {
		return false, err
	}
	if run.queue != nil && run.missing == "" {
		return true, nil
	}
	unchanged, cancel := context.WithCancel(inTime)
	defer cancel()
	go func() {
		engine.Signals{changed, unchanged.Done()}.Select()
		cancel()
	}()
	select {
	case <-time.After(run.pause):
	case <-unchanged.Done():
	}
	for unchanged.Err() == nil {
		polled := run.o.Recent.NextPoll()
		result := again
		run.o.Clock.WhenSettled(unchanged, func(next clock.Next) { result = run.step(next, changed) })
		switch result {
		case idle:
			return true, nil
		case overLimit:
			return false, errLimit
		case blocked:
			engine.Signals{polled, unchanged.Done()}.Select()
		}
	}
	return false, nil
}

// read takes the state of a round, and returns a channel that its first change closes.
func (run *clockRun) read(ctx context.Context) (changed <-chan struct{}, err error) {
	stats, err := run.o.Recent.Stats(ctx, engine.StatsParams{})
	if err != nil {
		return nil, err
	}
	if err := run.checkExpiry(stats.Queues); err != nil {
		return nil, err
	}
	if run.deadLetterQueues, err = run.o.Topics.DeadLetterQueues(ctx); err != nil {
		return nil, err
	}
	run.queues = stats.Queues
	run.consumersBack = false
	run.findPushed()
	if run.queue != nil {
		run.missing, err = run.until.missing(ctx, run.o.Recent, run.queue.ID)
	}
	return run.o.Recent.Changed(stats.Revision), err
}

// checkExpiry fails if messages have expired since the last round. Their queue would pass for idle.
func (run *clockRun) checkExpiry(queues []engine.QueueStats) error {
	before := map[engine.QueueID]int64{}
	for _, q := range run.queues {
		before[q.Queue.ID] = q.Totals.Expired
	}
	for _, q := range queues {
		expired, known := before[q.Queue.ID]
		if known && q.Totals.Expired > expired {
			return jsonapi.Errorf(http.StatusExpectationFailed, "expired",
				"Messages of %s have expired, with the clock moved by %s. Start its consumer, or raise its retention. To let messages expire, use an advance.",
				nameOf(q.Queue), run.moved)
		}
	}
	return nil
}

// nameOf names a queue in a sentence. The backlog of a topic subscription has that one's id.
func nameOf(q *engine.Queue) string {
	if alarm.IsOutbox(q) {
		return "the queue of the alarms' notifications"
	}
	if q.Name.Hidden() {
		return "topic subscription " + q.Name.Name
	}
	return "queue " + q.Name.Name
}

func (run *clockRun) findPushed() {
	run.pushed = map[engine.QueueID]bool{}
	for _, c := range run.o.Consumers.List() {
		if c.State == consumer.Active || c.State == consumer.Failing {
			run.pushed[c.QueueID] = true
		}
	}
}

// step moves the clock to its next timer, if that is needed and allowed.
func (run *clockRun) step(next clock.Next, changed <-chan struct{}) outcome {
	run.findPushed() // again: a new subscription has found its queue by now
	run.consumersBack = run.consumersBack || !slices.ContainsFunc(run.queues, run.awaitsConsumer)
	busy := next.Paced || slices.ContainsFunc(run.queues, func(q engine.QueueStats) bool { return !run.isIdle(q) })
	needsTime := next.Paced || slices.ContainsFunc(run.queues, run.needsTime)
	result := again
	// No receive may take a message between the last check and the step.
	run.o.Recent.Exclude(func() {
		span := max(next.At.Sub(run.o.Clock.Now()), 0).Round(time.Millisecond)
		switch {
		case closed(changed):
		case !busy && run.queue == nil:
			result = idle
		case !run.consumersBack || !needsTime || next.At.IsZero():
			result = blocked
		case run.moved+span > run.limit:
			result = overLimit
		default:
			run.o.Clock.Hold(next.At)
			run.moved += span
		}
	})
	return result
}

// isIdle reports whether a queue is empty, or has only dead letters that nobody has taken.
func (run *clockRun) isIdle(q engine.QueueStats) bool {
	allDead := q.Counts.Visible <= q.Totals.DeadArrived || run.deadLetterQueues[q.Queue.Name]
	onlyDeadLetters := q.Messages() == q.Counts.Visible && allDead
	return q.Messages() == 0 || onlyDeadLetters && !run.pushed[q.Queue.ID]
}

// awaitsConsumer reports whether a step could take a message from a consumer that works on it.
func (run *clockRun) awaitsConsumer(q engine.QueueStats) bool {
	return run.watchesPolls && q.Counts.InFlight > 0 && run.o.Recent.ConsumersAway(q.Queue.ID)
}

// needsTime reports whether a queue waits for the clock, and not for a consumer to poll.
func (run *clockRun) needsTime(q engine.QueueStats) bool {
	if run.pushed[q.Queue.ID] && !q.Queue.OnHold {
		return q.Messages() > 0 // visible ones wait for a batch window or a backoff
	}
	hasHidden := q.Counts.InFlight+q.Counts.Delayed > 0
	// A FIFO queue's visible messages may wait behind its hidden ones.
	awaitsPoll := run.watchesPolls && q.Counts.Visible > 0 && q.Queue.Kind != engine.FIFO
	return hasHidden && !awaitsPoll
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
