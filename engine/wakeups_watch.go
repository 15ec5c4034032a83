package engine

import (
	"context"
	"slices"
	"time"
)

// Watch notifies a consumer of a queue's commits without claiming messages. It
// does not consume the wake-ups of waiting receives.
type Watch struct {
	wakeups  *Wakeups
	queue    QueueID
	wake     chan<- struct{}
	activity Activity // guarded by wakeups.mu
}

// Activity summarizes the commit reports that a [Watch] has accumulated.
type Activity struct {
	Report
	// At is the time of the first report with ready messages.
	At time.Time
}

// Watch subscribes to a queue's commits until [Watch.Close]. After each commit it sends on wake without
// blocking, and [Watch.Take] returns the details.
func (e *Engine) Watch(queue QueueID, wake chan<- struct{}) *Watch {
	w := e.wakeups
	watch := &Watch{wakeups: w, queue: queue, wake: wake}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watches[queue] = append(w.watches[queue], watch)
	signal(w.firstWaiter)
	return watch
}

// add merges a report into the pending activity and wakes the watcher. The caller must hold wakeups.mu.
func (w *Watch) add(r Report) {
	sum := &w.activity
	if r.Ready > 0 && sum.Ready == 0 {
		sum.At = w.wakeups.clock.Now()
	}
	const plenty = 1 << 29 // a store may overestimate without limit
	sum.Ready = min(sum.Ready+min(r.Ready, plenty), plenty)
	sum.Due = Earliest(sum.Due, r.Due)
	sum.Deleted = sum.Deleted || r.Deleted
	sum.Remote = sum.Remote || r.Remote
	signal(w.wake)
}

// Take returns and clears the activity that was reported since the previous call.
func (w *Watch) Take() Activity {
	w.wakeups.mu.Lock()
	defer w.wakeups.mu.Unlock()
	activity := w.activity
	w.activity = Activity{}
	return activity
}

// Close ends the watch.
func (w *Watch) Close() {
	w.wakeups.mu.Lock()
	defer w.wakeups.mu.Unlock()
	all := w.wakeups.watches
	all[w.queue] = slices.DeleteFunc(all[w.queue], func(other *Watch) bool { return other == w })
	if len(all[w.queue]) == 0 {
		delete(all, w.queue)
	}
}

// Claim receives messages for the server's own consumers, such as webhooks and functions. Unlike
// [Grant.Receive], it never waits and ignores rate limits. At the in-flight limit, or if the messages
// cannot be decrypted, it returns an empty result instead of an error.
func (g Grant) Claim(ctx context.Context, p ReceiveParams) (ReceiveResult, error) {
	if err := g.requireAction(ActionReceive); err != nil {
		return ReceiveResult{}, err
	}
	if g.hasUpstream() && g.engine.upstreams.IsReturning(g.Queue) { // nothing announces the end of a return
		return ReceiveResult{NextDue: g.engine.clock.Now().Add(retryPause)}, nil
	}

	p.Queue = g.ID
	p.InFlightLimit = g.engine.options.InFlightLimit
	var res ReceiveResult
	if err := g.engine.claim(ctx, &p, &res); err != nil {
		return ReceiveResult{}, err
	}

	if g.engine.HasAuthorizer() {
		// The endpoint can already acknowledge or retry a message through its response.
		g.engine.handles.signAll(res.Messages, mayAcknowledge|mayChangeVisibility)
	}
	return res, nil
}
