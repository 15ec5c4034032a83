package monitor

import (
	"context"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// A probe reads both ends of a dead-letter queue, so that a flood from one source queue hides neither the
// older nor the newer dead letters of another. These limits apply to each end.
const (
	messagesPerEnd = 500
	pagesPerEnd    = 4
)

// deadLetterCount is a count of a queue's dead letters, and the state in which it was taken.
type deadLetterCount struct {
	diagnose.PendingDeadLetters
	// target and version identify the dead-letter queue and its state. Several queues can have the same version.
	target    engine.QueueID
	version   uint64
	dismissed time.Time
}

// mayHaveDeadLetters reports whether, judging by the statistics, the queue could have dead letters.
func (q *Queue) mayHaveDeadLetters() bool {
	return q.Totals.DeadLettered > 0 && q.dlq.messages > 0
}

func (q *Queue) needsDeadLetterCount() bool {
	isCurrent := q.deadLetters.target == q.dlq.id && q.deadLetters.version == q.dlq.version && q.deadLetters.dismissed.Equal(q.Queue.Dismissed.DeadLetters)
	return q.mayHaveDeadLetters() && !isCurrent
}

// knownDeadLetters returns the cached count of q's messages in its dead-letter queue, capped at that
// queue's size. It returns zero if the statistics show no dead letters, or if an operator
// has dismissed them since the count.
func (q *Queue) knownDeadLetters() diagnose.PendingDeadLetters {
	if !q.mayHaveDeadLetters() || !q.deadLetters.dismissed.Equal(q.Queue.Dismissed.DeadLetters) {
		return diagnose.PendingDeadLetters{}
	}
	pending := q.deadLetters.PendingDeadLetters
	pending.Count = min(pending.Count, q.dlq.messages)
	return pending
}

// countDeadLetters sets q.deadLetters to the number of undismissed messages from q that are in its
// dead-letter queue. It keeps the previous count on error.
func (mon *Monitor) countDeadLetters(ctx context.Context, q *Queue) error {
	grant, err := mon.open(ctx, q.target())
	if err != nil {
		return err
	}

	found := deadLetterCount{target: q.dlq.id, version: q.dlq.version, dismissed: q.Queue.Dismissed.DeadLetters}
	seen := map[uint64]bool{}
	var last time.Time
	count := func(m *engine.Peeked) {
		if !seen[m.Sequence] && m.Source == q.Queue.Name && m.Arrived.After(found.dismissed) {
			found.Count++
			found.Since = engine.Earliest(found.Since, m.Arrived)
			last = engine.Latest(last, m.Arrived)
		}
		seen[m.Sequence] = true
	}

	for _, newest := range []bool{true, false} {
		sawAll, err := readEnd(ctx, grant, newest, count)
		if err != nil {
			return err
		}
		if newest { // the old end cannot give the last arrival, because the middle is unread
			found.Last = last
		}

		found.OrMore = !sawAll && int64(len(seen)) < q.dlq.messages
		if sawAll {
			break
		}
	}

	q.deadLetters = found
	return nil
}

// readEnd calls visit for a limited number of the newest or oldest messages. It reports whether it read
// the whole queue.
func readEnd(ctx context.Context, grant engine.Grant, newest bool, visit func(*engine.Peeked)) (bool, error) {
	p := engine.PeekParams{Newest: newest, Limit: messagesPerEnd}
	for page := 0; page < pagesPerEnd && p.Limit > 0; page++ {
		res, err := grant.Peek(ctx, p)
		if err != nil {
			return false, err
		}

		for i := range res.Messages {
			visit(&res.Messages[i])
		}
		if res.Next == 0 {
			return true, nil
		}
		p.After = res.Next
		p.Limit -= len(res.Messages)
	}
	return false, nil
}
