package storetest

import "queues/engine"

// followEvery is how many steps of a walk lie between two partial results.
const followEvery = 100

// checkStats compares the statistics of a queue that both stores have just counted.
func (w *walk) checkStats(q *walkQueue) {
	w.t.Helper()
	model := w.model.world.queues[q.model]
	got := readStats(w.e, engine.StatsParams{Queue: q.real}).Queues[0]
	want := model.stats
	// A timeout or an expiry counts only if the store applied it before a call removed or
	// hid the message, and stores may apply them at different times.
	got.Totals.Returned = want.Totals.Returned
	if !model.purged.IsZero() {
		got.Totals.Expired = want.Totals.Expired
	}
	if got.Totals != want.Totals || got.Bytes != want.Bytes || !sameCounts(got.Counts, want.Counts) ||
		!got.LastSend.Equal(want.LastSend) || !got.LastReceive.Equal(want.LastReceive) {
		want.Minutes = nil
		w.failf("the store has the figures\n%+v, the model\n%+v", got, want)
	}
}

func sameCounts(a, b engine.Counts) bool {
	return a.Level() == b.Level() && a.Delayed == b.Delayed && a.Oldest.Equal(b.Oldest)
}

// holdsExpired reports whether the store has yet to remove expired messages of a queue
// that the model has just settled.
func (w *walk) holdsExpired(q *walkQueue) bool {
	return readStats(w.e, engine.StatsParams{Queue: q.real}).Queues[0].Bytes > w.model.world.queues[q.model].stats.Bytes
}
