package snapshot

import (
	"time"

	"queues/engine/store/internal/rules"
	"queues/engine/store/transfer"
)

// timeMap rewrites every timestamp in a row. past is applied to timestamps that cannot be later than the
// save, and deadline to all others.
type timeMap struct{ past, deadline func(rules.Time) rules.Time }

// row returns the row with its timestamps rewritten. Values that the row points to are modified in place.
func (f timeMap) row(row transfer.Row) transfer.Row {
	switch r := row.(type) {
	case transfer.Queue:
		f.settings(r)
		f.state(&r.State)
		return r
	case transfer.Message:
		f.message(r.Message)
	case transfer.DedupEntry:
		r.At = f.past(r.At)
		r.Until = f.deadline(r.Until)
		return r
	case transfer.MoveTasks:
		for i := range r.Tasks {
			task := &r.Tasks[i]
			mapDate(&task.Started, f.past)
			mapMS(&task.Pace.From, f.deadline)
			mapMS(&task.Pace.Due, f.deadline)
		}
	case transfer.DeletedName:
		r.At = f.past(r.At)
		return r
	}
	return row
}

func (f timeMap) settings(q transfer.Queue) {
	mapDate(&q.Created, f.past)
	mapDate(&q.Modified, f.past)
	mapDate(&q.DedupScopeChange.At, f.past)
	// These do not come from the store's clock.
	mapDate(&q.Dismissed.DeadLetters, f.deadline)
	mapDate(&q.Dismissed.NoConsumer, f.deadline)
	for i := range q.Removals {
		mapDate(&q.Removals[i].LastReceived, f.deadline)
	}
}

func (f timeMap) state(s *rules.State) {
	s.Purged = f.past(s.Purged)
	s.Expired.Sent = f.past(s.Expired.Sent)
	if s.Oldest != rules.Never {
		s.Oldest = f.past(s.Oldest)
	}
	if s.SweepAt != rules.Never {
		s.SweepAt = f.deadline(s.SweepAt)
	}
	for _, kind := range [...]rules.QueryKind{rules.AgedList, rules.DueList} {
		if list := &s.Lists[kind]; list.Size > 0 {
			mapMS(&list.Floor, f.deadline)
		}
	}
	s.LateRounds.Quiet.Since = f.past(s.LateRounds.Quiet.Since)
	s.LateRounds.Noisy.Since = f.past(s.LateRounds.Noisy.Since)
	mapMS(&s.Ledger.LastSendMS, f.past)
	mapMS(&s.Ledger.LastReceiveMS, f.past)
}

func (f timeMap) message(m *rules.Message) {
	aged := m.IsAged()
	sent := f.past(m.Sent)
	// Shifted times are clamped to 1. Even then, a dead letter's send time must stay before its arrival.
	m.Arrived = max(2, f.past(m.Arrived))
	m.Sent = m.Arrived
	if aged {
		m.Sent = sent
	}
	m.Due = f.deadline(m.Due)
	m.FirstReceived = f.past(m.FirstReceived)
	m.LastReceived = f.past(m.LastReceived)
	m.PreviousReceived = f.past(m.PreviousReceived)
	if m.Origin != nil {
		m.Origin.FirstReceived = f.past(m.Origin.FirstReceived)
		m.Origin.Sent = f.past(m.Origin.Sent)
	}
}

func mapMS(ms *int64, f func(rules.Time) rules.Time) { *ms = int64(f(rules.Time(*ms))) }

func mapDate(t *time.Time, f func(rules.Time) rules.Time) {
	if !t.IsZero() {
		*t = f(rules.TimeOf(*t)).UTC()
	}
}
