// Package search finds messages in a queue, and what they have in common.
//
// Principles:
//
//   - A search is a series of short steps, each a series of peeks. Nothing is held
//     between two peeks, so neither the writer nor the WAL waits for a search.
//   - A search's only state is a sequence number that its caller keeps.
//   - It sees what its grant sees, so it cannot reveal values that the reader may
//     not read.
package search

import (
	"cmp"
	"context"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
	"queues/engine/triage/payload"
)

// A step ends after the peek that reaches one of these limits, or within a peek whose bodies take StepTime to
// decode.
const (
	StepMessages = 10_000
	StepTime     = 50 * time.Millisecond
)

// pageSize is how many messages one peek returns at most.
const pageSize = 250

// Searcher runs the steps of all searches of a node.
type Searcher struct {
	clock engine.Clock
	// Steps that read whole bodies hold the semaphore scans, so that they use one core
	// however many people search. Other steps hold lists, and do not wait behind them.
	scans background.Semaphore
	lists background.Semaphore
}

// New returns a searcher.
func New(clock engine.Clock) *Searcher {
	return &Searcher{clock: clock, scans: make(background.Semaphore, 1), lists: make(background.Semaphore, 1)}
}

// Query describes one step.
type Query struct {
	Filter
	// Newest begins with the newest message, not with the oldest.
	Newest bool
	// After is the Next of the step before; zero for the first.
	After uint64
	// Until is the last sequence number of an oldest-first search; zero for no
	// limit.
	Until uint64
	// BodyBytes is how much of each body the caller needs. It may get more.
	BodyBytes int
	// Want is how many messages the caller expects to take; zero for all.
	Want int
	// Missed is called for each message that the filter rejects, unless Sequences, State or ArrivedBefore does. It may be nil.
	Missed func(*engine.Peeked)
}

// Progress reports how far a step has scanned.
type Progress struct {
	// Next is the Query.After for the next step, or zero if the search is complete.
	Next uint64
	// Scanned is how many messages this step examined.
	Scanned int
	// Skipped is how many of those did not match, but have a body that the search needed
	// and could not read: it is large, binary even in base64, corrupt, cannot be decrypted, or is not valid JSON
	// although it has the wanted value. FirstSkipped is the sequence number of the first.
	Skipped      int
	FirstSkipped uint64
	// Unreadable is how many of the skipped messages are corrupt or cannot be decrypted.
	Unreadable int
}

// Step scans part of a queue and calls visit for each matching message, until visit returns false or a
// step limit is reached. It blocks other searches, so visit must not wait for a client. It returns
// AccessDenied if the filter tests content that the grant may not read.
func (s *Searcher) Step(ctx context.Context, g engine.Grant, q Query, visit func(*engine.Peeked) bool) (Progress, error) {
	if err := q.Check(g); err != nil {
		return Progress{}, err
	}

	p := engine.PeekParams{
		Newest:    q.Newest,
		After:     q.After,
		Sequences: q.Sequences,
		State:     q.State,
		Arrival:   q.Arrival(),
		Limit:     pageSize,
		BodyBytes: q.BodyBytes,
	}
	if q.Missed != nil {
		p.Arrival.From = time.Time{} // earlier messages are missed too
	}
	if q.Text != "" || q.hasConditions() {
		p.BodyBytes = engine.WholeBody
	} else if q.Want > 0 && len(q.From) == 0 {
		p.Limit = min(q.Want+1, pageSize) // one more shows whether the end has come
	}

	semaphore := s.lists
	if p.BodyBytes == engine.WholeBody {
		semaphore = s.scans
	}
	if err := semaphore.Acquire(ctx); err != nil {
		return Progress{}, err
	}
	defer semaphore.Release()

	matcher := q.compile()
	end := s.clock.Now().Add(StepTime)
	var done Progress
	for {
		res, err := g.Peek(ctx, p)
		if err != nil {
			return Progress{}, err
		}

		done.Scanned += res.Scanned
		pageEnd := s.clock.Now().Add(StepTime)
		for i := range res.Messages {
			m := &res.Messages[i]
			unread := len(res.Messages) - i - 1
			if q.Until != 0 && m.Sequence > q.Until {
				done.Scanned -= unread + 1
				return done, nil
			}

			matcher.budget = payload.Budget{} // the step's time is the limit
			matches := matcher.matches(m)
			if !matches && matcher.lacksBody(m) {
				done.Skipped++
				done.FirstSkipped = cmp.Or(done.FirstSkipped, m.Sequence)
				if m.ReadError != nil {
					done.Unreadable++
				}
			}

			if !matches && q.Missed != nil {
				q.Missed(m)
			}

			hasMore := unread > 0 || res.Next != 0
			isEnough := matches && !visit(m)
			// Small bodies can be expensive to decode, so the size of a peek does not bound its time.
			isLate := !s.clock.Now().Before(pageEnd) && payload.Decode(m.Body).Cost > 0
			if (isEnough || isLate) && hasMore {
				done.Scanned -= unread
				return q.continueAfter(m.Sequence, done), nil
			}
		}

		progress := q.continueAfter(res.Next, done)
		if progress.Next == 0 || done.Scanned >= StepMessages || !s.clock.Now().Before(end) {
			return progress, nil
		}
		p.After = res.Next
	}
}

// continueAfter returns done with the sequence number after which the search continues, unless that is its end.
func (q *Query) continueAfter(sequence uint64, done Progress) Progress {
	if q.Until == 0 || sequence < q.Until {
		done.Next = sequence
	}
	return done
}

// LastSequence returns a sequence number for Query.Until that includes all current messages and excludes later
// arrivals. It is zero for an empty queue.
func LastSequence(ctx context.Context, g engine.Grant) (uint64, error) {
	res, err := g.Peek(ctx, engine.PeekParams{Newest: true, Limit: 1, Barrier: true})
	if err != nil {
		return 0, err
	}
	if len(res.Messages) == 0 {
		return res.Next, nil
	}
	return res.Messages[0].Sequence, nil
}
