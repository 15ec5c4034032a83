package postgres

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"queues/engine"
)

// tokensSQL reads nothing while no transaction has ended since the snapshot $1. No index
// orders the queues by their last change: every commit would pay for it. The token is mixed
// with the row's transaction, so that a row that was changed by hand counts as changed too.
const tokensSQL = `select pg_current_snapshot()::text, array_agg(q.number), array_agg(s.token)
	from queue q cross join lateral (select token # xmin::text::bigint as token from state where queue = q.number order by version desc limit 1) s
	where q.number >= 0 and pg_current_snapshot()::text <> $1`

// keptDeletions is how many deleted queues a partial result can name at least. A
// caller that has missed more may get a whole result.
const keptDeletions = 1024

// revision is an [engine.Revision].
type revision struct {
	node int64
	// scan counts the scans that found a change, and commits those of this node.
	scan, commits int64
	// at is when it was handed out.
	at int64
}

func (r revision) encode() engine.Revision {
	return engine.Revision(fmt.Sprintf("%x-%x-%x-%x", r.node, r.scan, r.commits, r.at))
}

// decodeRevision returns zero for text that is no revision.
func decodeRevision(text engine.Revision) (r revision) {
	if _, err := fmt.Sscanf(string(text), "%x-%x-%x-%x", &r.node, &r.scan, &r.commits, &r.at); err != nil {
		return revision{}
	}
	return r
}

// revisions notifies the callers that wait for a change.
type revisions struct {
	mu     sync.Mutex
	latest revision
	// next is closed by the next change; nil until somebody asks.
	next chan struct{}
	// asked is the time of the last such request.
	asked int64
	// suspect is true when another node may have committed since the last scan began.
	suspect bool
}

// askedFor is how long, in milliseconds, a call of Changed makes the node scan.
// The node cannot see that a caller has left, so after that time it wakes the
// caller spuriously.
const askedFor = 60_000

// Changed returns a channel that is closed once a queue may have changed after the revision.
func (s *Store) Changed(since engine.Revision) <-chan struct{} {
	rs := &s.node.revisions
	r := decodeRevision(since)
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r.at = 0
	if r != rs.latest {
		past := make(chan struct{})
		close(past)
		return past
	}
	if rs.next == nil {
		rs.next = make(chan struct{})
	}
	rs.asked = s.now()
	if rs.suspect {
		s.node.hurry.ring()
	}
	return rs.next
}

// advance counts scans and commits, and wakes the waiters.
func (rs *revisions) advance(scans, commits int64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.latest.scan += scans
	rs.latest.commits += commits
	rs.wake()
}

func (rs *revisions) wake() {
	if rs.next != nil {
		close(rs.next)
		rs.next = nil
	}
}

// setSuspect sets whether a scan could find something, and returns the latest revision.
func (rs *revisions) setSuspect(suspect bool) revision {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.suspect = suspect
	return rs.latest
}

// wantScan reports whether somebody waits for what a scan could find.
func (rs *revisions) wantScan(now int64) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.suspect && now-rs.asked > askedFor {
		rs.wake()
	}
	return rs.suspect && rs.next != nil
}

// census records the last scan that found each queue changed. It is empty until
// somebody asks for the figures of all queues.
type census struct {
	snapshot string
	queues   map[int64]counted
	// deleted lists all deletions after the scan numbered complete.
	deleted  []counted
	complete int64
}

type counted struct {
	// id is zero until a result has had the queue.
	id          engine.QueueID
	token, scan int64
}

// scan compares all queues with what it saw last. Its revision covers all earlier commits.
func (cs *census) scan(ctx context.Context, s *Store) (revision, error) {
	rs := &s.node.revisions
	r := rs.setSuspect(false)
	var snapshot string
	var numbers, tokens []int64
	err := s.with(ctx, func(ctx context.Context, c *conn) error {
		return c.QueryRow(ctx, tokensSQL, cs.snapshot).Scan(&snapshot, &numbers, &tokens)
	})
	if err != nil {
		return rs.setSuspect(true), err
	}
	if snapshot != cs.snapshot && cs.compare(numbers, tokens, r.scan+1) {
		rs.advance(1, 0)
		r.scan++
	}
	cs.snapshot = snapshot
	return r, nil
}

func (cs *census) compare(numbers, tokens []int64, scan int64) (changed bool) {
	for i, number := range numbers {
		if q, known := cs.queues[number]; !known || q.token != tokens[i] {
			cs.queues[number] = counted{id: q.id, token: tokens[i], scan: scan}
			changed = true
		}
	}
	if len(cs.queues) == len(numbers) {
		return changed
	}
	slices.Sort(numbers)
	for number, q := range cs.queues {
		if _, lives := slices.BinarySearch(numbers, number); !lives {
			delete(cs.queues, number)
			cs.bury(q.id, scan)
		}
	}
	return true
}

func (cs *census) bury(id engine.QueueID, scan int64) {
	if id != (engine.QueueID{}) {
		cs.deleted = append(cs.deleted, counted{id: id, scan: scan})
	}
	if over := len(cs.deleted) - keptDeletions; over >= keptDeletions {
		cs.complete = cs.deleted[over-1].scan
		cs.deleted = slices.Clone(cs.deleted[over:])
	}
}

// name notes which queue has a number. A database that was set back uses numbers again.
func (cs *census) name(number int64, id engine.QueueID) {
	if q := cs.queues[number]; q.id != id {
		cs.bury(q.id, q.scan)
		cs.queues[number] = counted{id: id, token: q.token, scan: q.scan}
	}
}

// changedAfter returns the numbers of the queues that later scans found changed, ascending.
func (cs *census) changedAfter(scan int64) (numbers []int64) {
	for number, q := range cs.queues {
		if q.scan > scan {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return numbers
}

func (cs *census) deletedAfter(scan int64) (ids []engine.QueueID) {
	for _, q := range cs.deleted {
		if q.scan > scan {
			ids = append(ids, q.id)
		}
	}
	return ids
}
