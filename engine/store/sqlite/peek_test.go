package sqlite

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"queues/engine"
)

func (f *fixture) peek(p engine.PeekParams) engine.PeekResult {
	f.t.Helper()
	res, err := f.Peek(f.t.Context(), p)
	if err != nil {
		f.t.Fatalf("Peek: %v", err)
	}
	return res
}

func TestPeekPlans(t *testing.T) {
	t.Parallel()
	checkPlans(t, map[string]plan{
		"Queue":    {viewQueueSQL, "(id=?)"},
		"Oldest":   {allIDsSQL + rising, "COVERING INDEX messages_fresh (queue=? AND rowid>? AND rowid<?)"},
		"Newest":   {allIDsSQL + falling, "COVERING INDEX messages_held (queue=? AND rowid>? AND rowid<?)"},
		"Hidden":   {hiddenIDsSQL, "COVERING INDEX deliveries_due (queue=? AND due>?)"},
		"Members":  {memberIDsSQL, "COVERING INDEX messages_group (grp=? AND rowid>? AND rowid<?)"},
		"Retried":  {retriedIDsSQL, "deliveries_tries (queue=? AND state=? AND receives>?)"},
		"Messages": {viewMessagesSQL, "m USING INTEGER PRIMARY KEY (rowid=?)"},
		"Chosen":   {chosenSQL, "m USING INTEGER PRIMARY KEY (rowid=?)"},
	})
}

func TestPeekIsBounded(t *testing.T) {
	t.Parallel()
	f := open(t)
	small := f.create("small")
	deep := f.create("deep")
	f.send(small, 1)
	f.send(deep, viewRows+2)
	f.send(small, 1)
	want := func(p engine.PeekParams, messages, scanned int, more bool) uint64 {
		t.Helper()
		p.Limit = 10
		got := f.peek(p)
		if len(got.Messages) != messages || got.Scanned != scanned || got.Next != 0 != more {
			t.Errorf("%+v: %d of %d, next %d; want %d of %d, more: %v", p, len(got.Messages), got.Scanned, got.Next, messages, scanned, more)
		}
		return got.Next
	}
	want(engine.PeekParams{Queue: small.ID}, 2, 2, false)
	f.receive(deep, 1)
	want(engine.PeekParams{Queue: deep.ID, State: engine.StateInFlight, Newest: true}, 1, 1, false)
	f.receive(deep, viewRows)
	next := want(engine.PeekParams{Queue: deep.ID, State: engine.StateVisible}, 0, viewRows, true)
	want(engine.PeekParams{Queue: deep.ID, State: engine.StateVisible, After: next}, 1, 2, false)
}

func TestPeekHoldsNothingUp(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	f.send(q, 1)
	f.writer.turn.Lock()
	res, err := f.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 1})
	f.writer.turn.Unlock()
	if err != nil || len(res.Messages) != 1 {
		t.Fatalf("beside a busy writer: %d messages, %v; want 1", len(res.Messages), err)
	}

	var views sync.WaitGroup
	inside := make(chan bool, 2*readerCount)
	done := make(chan bool)
	ctx, cancel := context.WithCancel(t.Context())
	defer func() {
		cancel()
		close(done)
		views.Wait()
	}()
	for range cap(inside) {
		views.Go(func() {
			if err := f.view(ctx, q.ID, func(*view) error {
				inside <- true
				<-done
				return nil
			}); err != nil && !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
	}
	for range maxViews {
		<-inside
	}
	f.send(q, 1)
	if got := bodies(f.receive(q, 10)); !slices.Equal(got, []string{"m0", "m0"}) || len(inside) > 0 {
		t.Errorf("received %q beside %d views, want both messages beside %d", got, maxViews+len(inside), maxViews)
	}
}

func BenchmarkPeek(b *testing.B) {
	f := open(b)
	small := f.create("small")
	deep := f.create("deep")
	for range 100 {
		f.send(small, 1)
		f.send(deep, 2000)
	}
	for _, q := range []*engine.Queue{small, deep} {
		b.Run(q.Name.Name, func(b *testing.B) {
			for b.Loop() {
				f.peek(engine.PeekParams{Queue: q.ID, Limit: 100, Newest: true, BodyBytes: 1024})
			}
		})
	}
}
