package storetest

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

// deadLetterTarget returns the dead-letter queue that a message must move to, or nil if the message can still
// be received.
func (d *modelData) deadLetterTarget(q *modelQueue, msg *modelMessage) *modelQueue {
	if q.Redrive == nil || msg.receivesHere < q.Redrive.MaxReceives || q.IsArchive() {
		return nil
	}
	target := d.named(q.Redrive.Target)
	if target == nil || target.Kind != q.Kind {
		return nil
	}
	return target
}

// deadLetterExhausted is like deadLetter, for messages that were received too often. The next report of q names them.
func (m *Model) deadLetterExhausted(q, target *modelQueue, dead []*modelMessage, now time.Time) engine.Report {
	q.deadLetters = cmp.Or(q.deadLetters, &engine.DeadLetters{Target: target.Name, At: now})
	for _, msg := range dead {
		q.deadLetters.Sequences = append(q.deadLetters.Sequences, msg.sequence)
	}
	return m.deadLetter(q, target, dead, now)
}

// deadLetter moves messages to a dead-letter queue, and returns that queue's report.
func (m *Model) deadLetter(q, target *modelQueue, dead []*modelMessage, now time.Time) engine.Report {
	report := m.settleAndReport(target, now)
	begin := target.turn(now)

	// Groups that became available together have no order, so a store may have begun with any of them.
	var open uint64
	isUnordered := slices.ContainsFunc(dead, func(msg *modelMessage) bool {
		if q.Kind == engine.FIFO {
			return msg.Group != dead[0].Group
		}
		return msg.isLate() || msg.batch != 0
	})

	for _, msg := range dead {
		q.remove(msg)
		letter := m.data.arrive(target, msg.Message, now)
		letter.receives = msg.receives
		letter.first = msg.first
		letter.source = q.Name
		letter.lastError = msg.lastError
		letter.isPulled = msg.isPulled
		letter.due = now
		letter.size = msg.size

		if msg.isPulled {
			q.uncommittedLifetime.PulledDeadBytes += msg.size
		}
		q.uncommitted.DeadLettered++
		target.uncommitted.DeadArrived++
		if target.Kind == engine.FIFO {
			letter.Dedup = letter.ID.String()
			letter.sentShown = cmp.Or(msg.sentShown, msg.sent)
		} else {
			letter.sent = msg.sent
			letter.sentShown = msg.sentShown
			target.keepsEarlier = target.keepsEarlier || target.isFromBeforeReduction(letter)
		}

		if isUnordered {
			if open == 0 {
				open = letter.sequence
			}
			letter.batch = open
		}
		report.Ready++
	}

	m.reorderAndReport(target, &report, begin, now)
	return report
}
