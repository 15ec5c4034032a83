package storetest

import (
	"maps"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// edges returns times at which a queue's messages expire or become visible, or its deduplication entries
// expire.
func (rt *randomTest) edges(q *queuePair) []time.Time {
	mq := rt.view.queue(q)
	if mq == nil {
		return nil
	}

	var all []time.Time
	for _, msg := range mq.messages {
		all = append(all, mq.expires(msg))
		if msg.place != visible {
			all = append(all, msg.due)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(mq.sends)) {
		if end := mq.sends[key].at.Add(mq.sends[key].window); end.After(rt.e.clock.Now()) && rt.gen.chance(10) {
			all = append(all, end)
		}
	}
	return all
}

// spotCheck occasionally compares the counts and settings of a random queue in both stores.
func (rt *randomTest) spotCheck() {
	rt.t.Helper()
	for _, q := range rt.queues {
		q.crowded = q.crowded || rt.view.size(q) > maxRandomMessages
	}
	if !rt.gen.chance(3) || len(rt.queues) == 0 {
		return
	}
	q := pick(rt.gen, rt.queues...)
	rt.checkCounts(q, rt.gen.chance(4))
	got, err := rt.e.store.FindQueue(rt.t.Context(), q.name)
	want, wantErr := rt.model.FindQueue(rt.t.Context(), q.name)
	if rt.compare.sameError(err, wantErr) {
		rt.compare.sameQueue(got, want)
	}
}

// checkCounts compares a queue's counts in both stores, after finishing background work if drained is
// true. A crowded queue is always drained, because it may have more expired messages than one call
// removes.
func (rt *randomTest) checkCounts(q *queuePair, drained bool) {
	rt.t.Helper()
	if drained = drained || q.crowded; drained {
		rt.e.drain()
		q.crowded = false
	}
	rt.log.note("Counts %v, drained %v", q, drained)
	got, err := rt.e.store.Counts(rt.t.Context(), q.real)
	want, wantErr := rt.model.Counts(rt.t.Context(), q.model)
	if !rt.compare.sameError(err, wantErr) {
		return
	}
	if d := cmp.Diff(want, got); d != "" {
		rt.log.failf("the counts differ (-model +store):\n%s", d)
	}
	rt.compare.sameStats(q)
}

// list compares the lists of a namespace page by page, and those of a target's
// sources.
func (rt *randomTest) list() {
	rt.listSources()
	p := engine.ListQueuesParams{
		Namespace: engine.Namespace{Account: home.Account, Region: pick(rt.gen, "us-east-1", "eu-west-1")},
		Prefix:    pick(rt.gen, "", "", "a", "a_", "b"),
		Limit:     pick(rt.gen, 1, 2, 10),
	}
	for {
		rt.log.note("ListQueues %+v", p)
		got, err := rt.e.store.ListQueues(rt.t.Context(), p)
		want, wantErr := rt.model.ListQueues(rt.t.Context(), p)
		if !rt.compare.samePage(got, want, err, wantErr) {
			return
		}
		p.After = want.Queues[len(want.Queues)-1].Name.Name
	}
}
