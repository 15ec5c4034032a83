package rules

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

const (
	// Messages belong to the same gap if they were deleted within gapDistance of each other.
	gapDistance = time.Minute
	// maxGaps limits the gaps of each cause, because every commit rewrites the state.
	maxGaps = 6
)

// gap is the stored form of an [engine.Gap].
type gap struct {
	cause    engine.GapCause
	first    Time
	last     Time
	messages int64
}

func (g *gap) join(other gap) {
	g.first = min(g.first, other.first)
	g.last = max(g.last, other.last)
	g.messages += other.messages
}

// gaps decodes s.Gaps, which is ordered by cause and then by time.
func (s *State) gaps() (all []gap) {
	for d := (decoder{rest: []byte(s.Gaps)}); len(d.rest) > 0; {
		g := gap{cause: engine.GapCause(d.number()), first: Time(d.number())}
		g.last = g.first + Time(d.number())
		g.messages = d.number()
		all = append(all, g)
	}
	return all
}

// addGaps records missing messages. It joins neighboring gaps, and the oldest gaps of a cause that has too many.
func (s *State) addGaps(added ...gap) {
	all := append(s.gaps(), added...)
	slices.SortFunc(all, func(a, b gap) int { return cmp.Or(cmp.Compare(a.cause, b.cause), cmp.Compare(a.first, b.first)) })

	var joined []gap
	for _, g := range all {
		last := len(joined) - 1
		if last >= 0 && joined[last].cause == g.cause && g.first <= joined[last].last.Add(gapDistance) {
			joined[last].join(g)
			continue
		}

		if oldest := len(joined) - maxGaps; oldest >= 0 && joined[oldest].cause == g.cause {
			joined[oldest].join(joined[oldest+1])
			joined = slices.Delete(joined, oldest+1, oldest+2)
		}
		joined = append(joined, g)
	}

	var b []byte
	for _, g := range joined {
		b = appendNumbers(b, int64(g.cause), int64(g.first), int64(g.last-g.first), g.messages)
	}
	s.Gaps = string(b)
}

// recordDepartures records a gap for every message that the transaction has taken out of an archive, in whatever way.
func (q *Queue) recordDepartures() {
	if !q.IsArchive() {
		return
	}

	var gaps []gap
	for _, m := range q.rows.changedMessages {
		if !m.gone {
			continue
		}

		cause := cmp.Or(m.leftBecause, engine.GapRemoved)
		gaps = append(gaps, gap{cause: cause, first: m.Arrived, last: m.Arrived, messages: 1})
	}

	if gaps != nil {
		q.State.addGaps(gaps...)
	}
}

// RecordRollbackGap records what an archive may have lost in a rollback of the database that was detected at the given
// time, unless it has handled that rollback. s is the state of a partition of q.
func (s *State) RecordRollbackGap(q *engine.Queue, at Time) {
	wasRolledBack := s.Committed != 0 && s.Committed < at && !s.hasHandledRollback(at)
	if wasRolledBack && q.IsArchive() {
		s.addGaps(gap{cause: engine.GapRestored, first: s.Committed, last: at})
	}
}
