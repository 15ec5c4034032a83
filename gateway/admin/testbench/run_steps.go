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

// clockRun advances the clock from one timer to the next, and waits for consumers between steps.
type clockRun struct {
	options *Options
	// queue is nil for a run that ends when all queues are idle.
	queue *engine.Queue
	until *condition
	// pause is the wall time for which all queues must be unchanged before a step.
	pause time.Duration
	// watchesPolls is false if the caller has set handlerTime.
	watchesPolls bool
	limit        time.Duration
	timeout      time.Duration

	// moved is the sum of the steps.
	moved time.Duration
	// missing describes the unmet condition in the last round.
	missing string
	queues  []engine.QueueStats
	// pushed has the queues with a subscription or function that can deliver.
	pushed map[engine.QueueID]bool
	// deadLetterQueues has the dead-letter queues of topic subscriptions, whose messages the store does
	// not count as dead letters.
	deadLetterQueues map[engine.QueueName][]engine.QueueName
	// onlyDeadLetters has the queues whose messages are all visible dead letters of other queues.
	onlyDeadLetters map[engine.QueueID]bool
	// consumersBack is true once all consumers have polled again in this round. A step may end their long
	// polls, but any delivery starts a new round.
	consumersBack bool
}

// outcome is the result of an attempt to take a step.
type outcome uint8

const (
	// again means that the clock advanced or a queue changed, so the caller should try again.
	again outcome = iota
	// blocked means that the run must wait for a client to poll.
	blocked
	idle
	overLimit
)

// round advances the test clock from timer to timer until a queue changes or inTime is canceled. done is
// true if the awaited condition holds or, without a condition, all queues are idle. It returns errLimit if
// the clock would advance by more than run.limit in total.
func (run *clockRun) round(ctx, inTime context.Context) (done bool, err error) {
	handover := run.options.Recent.NextHandover()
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
		engine.Signals{changed, handover, unchanged.Done()}.Select()
		cancel()
	}()

	select {
	case <-time.After(run.pause):
	case <-unchanged.Done():
	}

	for unchanged.Err() == nil {
		polled := run.options.Recent.NextPoll()
		result := again
		run.options.Clock.WhenSettled(unchanged, func(next clock.Next) { result = run.step(next, changed) })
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

// read loads the statistics of all queues into run and reevaluates the awaited condition. It returns a
// channel that is closed at the next change to a queue. It fails if messages have expired since the
// previous call.
func (run *clockRun) read(ctx context.Context) (changed <-chan struct{}, err error) {
	stats, err := run.options.Recent.Stats(ctx, engine.StatsParams{})
	if err != nil {
		return nil, err
	}
	if err := run.checkExpiry(stats.Queues); err != nil {
		return nil, err
	}
	if run.deadLetterQueues, err = run.options.Topics.DeadLetterQueues(ctx); err != nil {
		return nil, err
	}

	run.onlyDeadLetters = map[engine.QueueID]bool{}
	for _, q := range stats.Queues {
		if run.onlyDeadLetters[q.Queue.ID], err = run.hasOnlyDeadLetters(ctx, q); err != nil {
			return nil, err
		}
	}

	run.queues = stats.Queues
	run.consumersBack = false
	run.findPushed()
	if run.queue != nil {
		run.missing, err = run.until.missing(ctx, run.options.Recent, run.queue.ID)
		if err != nil {
			return nil, err
		}
	}
	return run.options.Recent.Changed(stats.Revision), nil
}

// hasOnlyDeadLetters reports whether all messages of a queue are visible, and were dead-lettered by other queues.
func (run *clockRun) hasOnlyDeadLetters(ctx context.Context, q engine.QueueStats) (bool, error) {
	if q.Messages() != q.Counts.Visible || q.Counts.Visible > q.Totals.DeadArrived {
		return false, nil
	}
	if q.Messages() == 0 || q.Totals.Sent == 0 {
		return true, nil
	}

	for p := (engine.PeekParams{Queue: q.Queue.ID, Newest: true, Limit: engine.MaxPeek}); ; {
		page, err := run.options.Recent.Peek(ctx, p)
		if engine.HasCode(err, engine.QueueNotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}

		if slices.ContainsFunc(page.Messages, func(m engine.Peeked) bool { return m.Source.Name == "" }) {
			return false, nil
		}
		if page.Next == 0 {
			return true, nil
		}
		p.After = page.Next
	}
}

// checkExpiry returns an error if messages have expired since the last round, because their queue would
// wrongly appear idle.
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
				describeQueue(q.Queue), run.moved)
		}
	}
	return nil
}

// describeQueue returns a phrase for error messages, such as "queue orders" or "topic subscription ID".
func describeQueue(q *engine.Queue) string {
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
	for _, c := range run.options.Consumers.List() {
		if c.State == consumer.Active || c.State == consumer.Failing {
			run.pushed[c.QueueID] = true
		}
	}
}

// step advances the test clock to its next timer and returns again. It leaves the clock unchanged if there
// is no work left (idle), it must wait for a client (blocked), the step would exceed run.limit
// (overLimit), or changed is closed (again).
func (run *clockRun) step(next clock.Next, changed <-chan struct{}) outcome {
	// Repeat the search at each step, because a new subscription may only now have found its queue.
	run.findPushed()
	run.consumersBack = run.consumersBack || !slices.ContainsFunc(run.queues, run.awaitsConsumer)
	busy := next.Paced || slices.ContainsFunc(run.queues, func(q engine.QueueStats) bool { return !run.isIdle(q) })
	needsTime := next.Paced || slices.ContainsFunc(run.queues, run.needsTime)

	result := again
	// No receive may take a message between the last check and the step.
	run.options.Recent.RunExclusive(func() {
		span := max(next.At.Sub(run.options.Clock.Now()), 0).Round(time.Millisecond)
		if closed(changed) {
			return
		}
		switch {
		case !busy && run.queue == nil:
			result = idle
		case !run.consumersBack || !needsTime || next.At.IsZero():
			result = blocked
		case run.moved+span > run.limit:
			result = overLimit
		default:
			run.options.Clock.JumpTo(next.At)
			run.moved += span
		}
	})
	return result
}

// isIdle reports whether a queue is empty, or contains only visible dead letters and has no push consumer.
func (run *clockRun) isIdle(q engine.QueueStats) bool {
	allDead := run.onlyDeadLetters[q.Queue.ID] || len(run.deadLetterQueues[q.Queue.Name]) > 0
	onlyDeadLetters := q.Messages() == q.Counts.Visible && allDead
	awaitsOperator := onlyDeadLetters && !run.pushed[q.Queue.ID]
	return q.Messages() == 0 || awaitsOperator
}

// awaitsConsumer reports whether the clock must wait because a polling consumer may still be processing a
// message from q.
func (run *clockRun) awaitsConsumer(q engine.QueueStats) bool {
	return run.watchesPolls && q.Counts.InFlight > 0 && run.options.Recent.ConsumersBusy(q.Queue.ID)
}

// needsTime reports whether the queue needs the clock to advance, rather than a consumer to poll, to make
// progress.
func (run *clockRun) needsTime(q engine.QueueStats) bool {
	if run.pushed[q.Queue.ID] && !q.Queue.Paused {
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
