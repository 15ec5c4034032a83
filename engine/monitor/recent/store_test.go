package recent

import (
	"context"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
)

// hooked runs a function after each send has committed.
type hooked struct {
	engine.Store
	afterSend func()
}

func (h *hooked) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	defer h.afterSend()
	return h.Store.Send(ctx, p)
}

type fixture struct {
	*Store
	inner *hooked
	t     *testing.T
	clock *storetest.ManualClock
	queue engine.Grant
}

func newFixture(t *testing.T, o Options) *fixture {
	r := &fixture{t: t, inner: &hooked{afterSend: func() {}}, clock: storetest.NewManualClock(time.Time{})}
	o.Clock = r.clock
	e := enginetest.New(t, enginetest.Options{
		Engine: engine.Options{Clock: r.clock},
		Wrap: func(s engine.Store) engine.Store {
			r.inner.Store = s
			r.Store = Wrap(r.inner, o)
			return r.Store
		},
	}).Engine

	name := engine.QueueName{Name: "q"}
	_, err := r.CreateQueue(t.Context(), engine.CreateQueueParams{Name: name, Settings: engine.Settings{Retention: time.Hour}})
	r.check(err)
	r.queue, err = e.Reopen(t.Context(), engine.ActionPeek, name, engine.QueueID{})
	r.check(err)
	return r
}

func (f *fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) send() {
	_, err := f.Send(f.t.Context(), engine.SendParams{Queue: f.queue.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "secret"}}}})
	f.check(err)
}

func (f *fixture) list() []*Message {
	list, _, err := f.List(f.t.Context(), ListParams{Queues: []engine.Grant{f.queue}, Matches: func(*engine.Peeked) bool { return true }, Limit: 10})
	f.check(err)
	return list
}

// The second send is still running when it is forgotten. No method may wait for it.
func TestDiscardedMessagesAreFreed(t *testing.T) {
	for name, forget := range map[string]func(*fixture){
		"purge": func(r *fixture) { r.check(r.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: r.queue.ID})) },
		"key":   func(r *fixture) { r.ForgetAll() },
	} {
		for _, testBench := range []bool{false, true} {
			r := newFixture(t, Options{TestBench: testBench})
			r.send()
			r.inner.afterSend = func() {
				if len(r.list()) != 1 {
					t.Errorf("%s: the first message is not listed", name)
				}
				forget(r)
			}
			r.send()

			wantKept := testBench && name == "purge"
			if listed := len(r.list()); listed != 0 || (r.ring.bytes > 0) != wantKept {
				t.Errorf("%s, test bench %t: List = %d messages with %d bytes kept; want no messages, and bytes kept: %t", name, testBench, listed, r.ring.bytes, wantKept)
			}
		}
	}
}

func TestDeletingAQueueWaitsForNoCall(t *testing.T) {
	r := newFixture(t, Options{})
	r.send()
	r.inner.afterSend = func() { r.check(r.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: r.queue.ID})) }
	r.send()
}

func TestExpiryIsNotGuessedIfThereMayBeOtherNodes(t *testing.T) {
	for embedded, want := range map[bool]Status{true: StatusExpired, false: StatusGone} {
		r := newFixture(t, Options{Embedded: embedded})
		r.send()
		r.clock.Advance(time.Hour)
		if got := r.list()[0].Status; got != want {
			t.Errorf("embedded %v: the status in List = %s, want %s", embedded, got, want)
		}
	}
}

func TestPurgeThroughAnotherNodeHidesEarlierMessages(t *testing.T) {
	r := newFixture(t, Options{})
	r.send()
	r.check(r.inner.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: r.queue.ID}))
	r.clock.Advance(time.Second)
	r.send()
	if got := r.list(); len(got) != 1 || got[0].Status != StatusVisible {
		t.Errorf("List = %d messages, want only the visible one", len(got))
	}
}
