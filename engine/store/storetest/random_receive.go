package storetest

import (
	"slices"

	"queues/engine"
)

// receive receives from both stores, compares and returns how many messages
// there were.
func (w *randomTest) receive(q *queuePair, p engine.ReceiveParams) int {
	w.t.Helper()
	timeout := "default"
	if p.Visibility != nil {
		timeout = p.Visibility.String()
	}

	w.checkWaiters()
	w.view.avoidBecomingNoisy(q, &p)
	p.Unreadable = w.unreadable(q)
	w.log.note("Receive %v, max %d, timeout %s, limit %d, attempt %q, without %v", q, p.Max, timeout, p.InFlightLimit, p.AttemptID, p.Unreadable)

	p.Queue = q.real
	got, err := w.e.store.Receive(w.t.Context(), p)
	w.follow(q, got.Messages)
	p.Queue = q.model
	want, wantErr := w.model.Receive(w.t.Context(), p)
	if !w.compare.sameError(err, wantErr) {
		return 0
	}
	if bodiesOf(got.Messages) != bodiesOf(want.Messages) {
		w.log.failf("received %q, the model gives %q", bodiesOf(got.Messages), bodiesOf(want.Messages))
	}
	w.log.result(bodiesOf(want.Messages))

	for i := range want.Messages {
		h := deliveryPair{
			queue:    q,
			real:     got.Messages[i].Ref,
			model:    want.Messages[i].Ref,
			body:     want.Messages[i].Body,
			receives: want.Messages[i].Receives,
		}
		w.compare.sameDelivery(got.Messages[i], want.Messages[i])
		if w.refs[h.model] == "" {
			q.handles = append(q.handles, h)
			w.handles = append(w.handles, h)
		} else if w.refs[h.model] != h.real {
			w.log.failf("%v was received again under another reference", h)
		}
		w.refs[h.model] = h.real
	}

	w.inFlight.receive(q, got.Messages)
	w.compare.sameRest(q, p, got, want)
	if p.AttemptID != "" && len(want.Messages) > 0 {
		q.repeated[p.AttemptID] = w.e.clock.Now()
	}
	if len(got.Messages) == 0 && !got.Limited && !got.More {
		w.addWaiter(q, got.NextDue)
	}
	return len(want.Messages)
}

// follow makes the model adopt the store's choices wherever the contract leaves the order unspecified.
func (w *randomTest) follow(q *queuePair, got []engine.Delivery) {
	gone := w.deadLettered(q)
	w.model.rank = func(msg *modelMessage) int {
		if gone[msg.arrival] {
			return -1
		}
		i := slices.IndexFunc(got, func(d engine.Delivery) bool { return d.Body == msg.Body })
		if i < 0 {
			return rankedLast
		}
		return i
	}

	w.model.returnedLast = false
	mq := w.view.queue(q)
	if mq == nil || len(got) == 0 {
		return
	}

	offered, _ := w.model.offer(mq, w.e.clock.Now())
	offered, _ = w.model.data.readable(mq, offered, w.unreadable(q))
	i := slices.IndexFunc(offered, func(msg *modelMessage) bool { return w.model.data.deadLetterTarget(mq, msg) == nil })
	w.model.returnedLast = i >= 0 && offered[i].Body != got[0].Body
}

// deadLettered asks the store which dead letters it has moved, since the contract
// leaves their order unspecified. It probes with a change that is rejected for every
// message still there.
func (w *randomTest) deadLettered(q *queuePair) map[uint64]bool {
	gone := make(map[uint64]bool)
	mq := w.view.queue(q)
	if mq == nil || mq.Redrive == nil {
		return gone
	}

	// The model has to let time pass before it knows what is visible.
	if _, err := w.model.Counts(w.t.Context(), q.model); err != nil {
		w.log.failf("the model: %v", err)
	}

	for _, msg := range mq.messages {
		if msg.place != visible || w.model.data.deadLetterTarget(mq, msg) == nil {
			continue
		}
		results, err := w.e.store.ChangeVisibility(w.t.Context(), engine.ChangeVisibilityParams{
			Queue:    q.real,
			Stale:    engine.AcceptStale,
			MaxTotal: 1,
			Changes:  []engine.Change{{Ref: w.refs[msg.ref], Timeout: 12 * 60 * 60 * 1e9}},
		})
		if err != nil {
			w.log.failf("ChangeVisibility: %v", err)
		}
		gone[msg.arrival] = results[0] != nil && engine.ErrorCode(results[0]) == engine.MessageGone
	}
	return gone
}
