package storetest

import (
	"errors"
	"testing"
	"time"

	"queues/engine"
)

func lookupTests() []test {
	return []test{
		{"ByEachKey", testLookupByEachKey},
		{"ConflictingName", testLookupConflictingName},
		{"NamespaceLimit", testLookupNamespaceLimit},
		{"CooldownRetryAfter", testLookupCooldownRetryAfter},
	}
}

func testLookupByEachKey(t testing.TB, e *env) {
	e.create("other")
	q := e.create("q")
	e.send(q, "a")
	keys := []engine.QueueKey{{ID: q.ID}, {Slug: q.Slug}, {Ref: e.wantReceiveOne(q, "a").Ref}}
	e.purge(q)
	e.update(q, func(q *engine.Queue) { q.Delay = time.Minute })

	found := func() {
		for _, key := range keys {
			if got, err := e.store.LookupQueue(t.Context(), key); err != nil || got.ID != q.ID || got.Delay != time.Minute {
				t.Errorf("LookupQueue(%+v) = %+v, %v; want the queue %v with a delay of 1m", key, got, err, q.ID)
			}
		}
	}

	found()
	if e.h.Features.Persistent {
		e.reopen()
		found()
	}

	e.delete(q)
	e.create("q")
	for _, key := range append(keys, engine.QueueKey{}, engine.QueueKey{Ref: "x"}, engine.QueueKey{Slug: "\x00"}) {
		_, err := e.store.LookupQueue(t.Context(), key)
		wantCode(t, "LookupQueue", err, engine.QueueNotFound)
	}
}

func testLookupConflictingName(t testing.TB, e *env) {
	q := e.create("a", func(p *engine.CreateQueueParams) { p.ConflictingName = "b" })
	r, err := e.store.CreateQueue(t.Context(), engine.CreateQueueParams{Name: named("b"), ConflictingName: "a", Settings: defaults()})
	if err != nil || r.Created || r.Queue.ID != q.ID {
		t.Errorf("CreateQueue with a conflicting name = %+v, %v; want the existing queue %v", r, err, q.ID)
	}
}

func testLookupNamespaceLimit(t testing.TB, e *env) {
	one := func(p *engine.CreateQueueParams) { p.MaxInNamespace = 1 }
	e.create("a", one, func(p *engine.CreateQueueParams) { p.Name.Region = "elsewhere" })
	q := e.create("a", one)
	_, err := e.store.CreateQueue(t.Context(), engine.CreateQueueParams{Name: named("b"), MaxInNamespace: 1, Settings: defaults()})
	wantCode(t, "CreateQueue", err, engine.TooManyQueues)
	e.delete(q)
	e.create("b", one)
}

// Rejections say how much is left of a cooldown, and of the time that a message may be held.
func testLookupCooldownRetryAfter(t testing.TB, e *env) {
	q := e.create("q")
	e.delete(e.create("gone"))
	e.purge(q)
	e.send(q, "a")
	changes := []engine.Change{{Ref: e.wantReceiveOne(q, "a").Ref, Timeout: time.Minute}}

	e.clock.Advance(10 * time.Second)
	const left = 50 * time.Second
	_, create := e.store.CreateQueue(t.Context(), engine.CreateQueueParams{Name: named("gone"), Cooldown: time.Minute})
	purge := e.store.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID, Cooldown: time.Minute})
	for _, err := range []error{create, purge} {
		if got := engine.RetryAfter(err); got != left {
			t.Errorf("RetryAfter(%v) = %v, want %v", err, got, left)
		}
	}

	results, err := e.store.ChangeVisibility(t.Context(), engine.ChangeVisibilityParams{Queue: q.ID, Changes: changes, MaxTotal: time.Minute})
	if refused, ok := errors.AsType[*engine.Error](errors.Join(results...)); !ok || refused.MaxTimeout != left {
		t.Errorf("ChangeVisibility = %#v, %v; want a MaxTimeout of %v", refused, err, left)
	}
}
