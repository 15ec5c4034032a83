package sqlite

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"queues/engine"
	"queues/engine/internal/codec"
)

// keptDeletions is the minimum number of queue deletions remembered. A caller
// that has missed more may get a full result.
const keptDeletions = 1024

// revision is an [engine.Revision].
type revision struct {
	// opening distinguishes this store's revisions from those before a restart or a
	// restore.
	opening uint64
	// number counts the commits that changed a queue, and at is the time of the last.
	number, at int64
}

func (r revision) encode() engine.Revision {
	return engine.Revision(fmt.Sprintf("%x-%x-%x", r.opening, r.number, r.at))
}

// minute returns the first minute that later commits can change.
func (r revision) minute() int64 { return r.at / codec.MinuteMS }

// decodeRevision returns zero for text that is no revision.
func decodeRevision(text engine.Revision) (r revision) {
	if _, err := fmt.Sscanf(string(text), "%x-%x-%x", &r.opening, &r.number, &r.at); err != nil {
		return revision{}
	}
	return r
}

// revisions notifies readers of commits. Which queues a commit changed is in
// their rows; only the deleted ones are here.
type revisions struct {
	mu     sync.Mutex
	latest revision
	// deleted lists all deletions with a revision above complete. Entries never
	// change.
	deleted  []deletion
	complete int64
	// next is closed by the next commit; nil until somebody asks.
	next chan struct{}
}

type deletion struct {
	revision int64
	queue    engine.QueueID
}

// start sets the first revision after an opening or a restore.
func (rs *revisions) start(number, at int64) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.latest = revision{opening: rand.Uint64() | 1, number: number, at: at}
	rs.complete = number
}

// publish announces a commit, after the registry has followed it.
func (rs *revisions) publish(number, at int64, touched []*queue) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.latest.number = number
	rs.latest.at = at
	for _, q := range touched {
		if q.deleted {
			rs.deleted = append(rs.deleted, deletion{number, q.snapshot.ID})
		}
	}
	if over := len(rs.deleted) - keptDeletions; over >= keptDeletions {
		rs.complete = rs.deleted[over-1].revision
		rs.deleted = slices.Clone(rs.deleted[over:])
	}
	if rs.next != nil {
		close(rs.next)
		rs.next = nil
	}
}

// since returns the latest revision and, if they are known, the queues that were deleted
// after an earlier one.
func (rs *revisions) since(r revision) (latest revision, deleted []engine.QueueID, known bool) {
	rs.mu.Lock()
	latest = rs.latest
	all := rs.deleted
	complete := rs.complete
	rs.mu.Unlock()
	if r.opening != latest.opening || r.number < complete || r.number > latest.number {
		return latest, nil, false
	}
	for _, d := range all {
		if d.revision > r.number {
			deleted = append(deleted, d.queue)
		}
	}
	return latest, deleted, true
}

// Changed returns a channel that is closed by the first commit after the revision that
// changes a queue.
func (s *Store) Changed(since engine.Revision) <-chan struct{} {
	rs := &s.revisions
	r := decodeRevision(since)
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if r != rs.latest {
		past := make(chan struct{})
		close(past)
		return past
	}
	if rs.next == nil {
		rs.next = make(chan struct{})
	}
	return rs.next
}
