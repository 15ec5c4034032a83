package storetest

import (
	"maps"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

// edges are the times at which something falls due in a queue.
func (w *walk) edges(q *walkQueue) []time.Time {
	mq := w.model.world.queues[q.model]
	if mq == nil {
		return nil
	}
	var all []time.Time
	for _, msg := range mq.messages {
		all = append(all, msg.sent.Add(mq.Retention))
		if msg.place != visible {
			all = append(all, msg.due)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(mq.sends)) {
		if end := mq.sends[key].at.Add(mq.sends[key].window); end.After(w.e.clock.Now()) && w.chance(10) {
			all = append(all, end)
		}
	}
	return all
}

// spotCheck compares something that the last call may have broken.
func (w *walk) spotCheck() {
	w.t.Helper()
	for _, q := range w.queues {
		q.crowded = q.crowded || w.size(q) > maxWalkMessages
	}
	if !w.chance(3) || len(w.queues) == 0 {
		return
	}
	q := pick(w, w.queues...)
	w.checkCounts(q, w.chance(4))
	got, err := w.e.store.FindQueue(w.t.Context(), q.name)
	want, wantErr := w.model.FindQueue(w.t.Context(), q.name)
	if w.sameError(err, wantErr) {
		w.sameQueue(got, want)
	}
}

// checkCounts compares the counts of a queue, with all background work done or
// as they are. What has expired in a crowded queue may be more than the store
// removes before it counts.
func (w *walk) checkCounts(q *walkQueue, drained bool) {
	w.t.Helper()
	if drained = drained || q.crowded; drained {
		w.e.drain()
		q.crowded = false
	}
	w.note("Counts %v, drained %v", q, drained)
	got, err := w.e.store.Counts(w.t.Context(), q.real)
	want, wantErr := w.model.Counts(w.t.Context(), q.model)
	if !w.sameError(err, wantErr) {
		return
	}
	if d := cmp.Diff(want, got); d != "" {
		w.failf("the counts differ (-model +store):\n%s", d)
	}
	w.checkStats(q)
}

// list compares the lists of a namespace page by page, and those of a target's
// sources.
func (w *walk) list() {
	w.listSources()
	p := engine.ListQueuesParams{
		Namespace: engine.Namespace{Account: home.Account, Region: pick(w, "us-east-1", "eu-west-1")},
		Prefix:    pick(w, "", "", "a", "a_", "b"),
		Limit:     pick(w, 1, 2, 10),
	}
	for {
		w.note("ListQueues %+v", p)
		got, err := w.e.store.ListQueues(w.t.Context(), p)
		want, wantErr := w.model.ListQueues(w.t.Context(), p)
		if !w.samePage(got, want, err, wantErr) {
			return
		}
		p.After = want.Queues[len(want.Queues)-1].Name.Name
	}
}
