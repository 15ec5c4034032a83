//go:build postgres

package postgres

import (
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store"
)

// peekAll returns all pages of the messages in a state.
func (mn *manualNode) peekAll(q *store.Entry, state engine.State) (all []engine.Peeked) {
	for p := (engine.PeekParams{Queue: q.ID, State: state, Limit: engine.MaxPeek, BodyBytes: 9}); ; {
		page, err := mn.Peek(mn.t.Context(), p)
		mn.wantOK(err)
		all = append(all, page.Messages...)
		p.After = page.Next
		if p.After == 0 {
			return all
		}
	}
}

func TestPeekShowsCorruptionAndWaitsForNoLock(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	b.fill(q, 1, nil)
	b.sql.do(`update messages set meta = 'x', origin = '\xff'`).do("select pg_advisory_lock($1)", b.driver.lockKey(q.Number))
	if got := b.peekAll(q, engine.AnyState); len(got) != 1 || got[0].ReadError == nil || got[0].Body != "" {
		t.Errorf("Peek = %+v, want one message with an error and no body", got)
	}
}

// One transaction delays or expires only a part of a deep queue.
func TestPeekReflectsPendingDelaysAndExpiry(t *testing.T) {
	t.Parallel()
	const n = 2500
	b := newManualNode(t)
	update := func(q *store.Entry, change func(*engine.Queue)) {
		_, err := b.UpdateQueue(t.Context(), engine.UpdateQueueParams{
			Queue: q.ID,
			Change: func(q *engine.Queue) error {
				change(q)
				return nil
			},
		})
		b.wantOK(err)
	}

	q := b.create("q.fifo")
	b.fill(q, n, nil)
	update(q, func(q *engine.Queue) { q.Delay = time.Minute })
	if got, rows := len(b.peekAll(q, engine.StateDelayed)), b.sql.count("deliveries"); got != n || rows == n {
		t.Errorf("%d are delayed, %d by their rows; want %d and fewer", got, rows, n)
	}

	b.time.Advance(q.Retention)
	update(q, func(q *engine.Queue) { q.Retention *= 2 })
	if got, rows := len(b.peekAll(q, engine.AnyState)), b.sql.count("messages"); got != 0 || rows == 0 {
		t.Errorf("%d messages of %d rows, want none of some", got, rows)
	}
}

func TestAccountBytesAreExactNearTheLimit(t *testing.T) {
	t.Parallel()
	const (
		near = minCachedHeadroom
		far  = 400 << 20
	)
	b := newManualNode(t)
	q := b.create("q")
	other := b.create("other")

	add := func(limit, bytes int64) (n int64) {
		p := store.AccountParams{Account: q.Name.Account, Limit: limit, Adds: bytes}
		b.wantOK(b.driver.WithAccountSize(t.Context(), p, func(size store.AccountSize) error {
			n = size.Without(q.Number)
			return nil
		}))
		return n
	}
	others := func(limit int64) int64 { return add(limit, 1) }

	b.fill(q, 5, nil)
	b.fill(other, 1, nil)
	one := others(far)
	b.fill(other, 1, nil)
	old := others(far)
	exact := others(near)
	if one == 0 || old != one || exact != 2*one {
		t.Errorf("WithAccountSize returned %d far from the limit and %d near it, want %d and twice that", old, exact, one)
	}

	b.fill(other, 1, nil)
	b.time.Advance(time.Second)
	if got := others(far); got != 3*one {
		t.Errorf("WithAccountSize returned %d a second later, want %d", got, 3*one)
	}

	b.fill(other, 1, nil)
	const most = far / headroomShares * 2 / 3
	if first, second := add(far, most), add(far, most); first != 3*one || second != 4*one {
		t.Errorf("WithAccountSize returned %d within this node's share of the room and %d beyond it, want %d and %d", first, second, 3*one, 4*one)
	}
}
