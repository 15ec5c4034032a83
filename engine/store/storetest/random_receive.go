package storetest

import (
	"slices"

	"queues/engine"
)

// receive receives from both stores, compares and returns how many messages
// there were.
func (rt *randomTest) receive(q *queuePair, p engine.ReceiveParams) int {
	rt.t.Helper()
	timeout := "default"
	if p.Visibility != nil {
		timeout = p.Visibility.String()
	}

	rt.checkWaiters()
	if rt.mayExpireLikeDeadLetter(q) {
		return 0
	}

	rt.view.avoidBecomingNoisy(q, &p)
	p.Unreadable = rt.unreadable(q)
	rt.log.note("Receive %v, max %d, timeout %s, limit %d, attempt %q, without %v", q, p.Max, timeout, p.InFlightLimit, p.AttemptID, p.Unreadable)

	p.Queue = q.real
	got, err := rt.e.store.Receive(rt.t.Context(), p)
	rt.follow(q, p, got.Messages)
	p.Queue = q.model
	want, wantErr := rt.model.Receive(rt.t.Context(), p)
	if !rt.compare.sameError(err, wantErr) {
		return 0
	}
	if bodiesOf(got.Messages) != bodiesOf(want.Messages) {
		rt.log.failf("received %q, the model gives %q", bodiesOf(got.Messages), bodiesOf(want.Messages))
	}
	rt.log.result(bodiesOf(want.Messages))

	for i := range want.Messages {
		h := deliveryPair{
			queue:    q,
			real:     got.Messages[i].Ref,
			model:    want.Messages[i].Ref,
			body:     want.Messages[i].Body,
			receives: want.Messages[i].Receives,
		}
		rt.compare.sameDelivery(got.Messages[i], want.Messages[i])
		if rt.refs[h.model] == "" {
			q.handles = append(q.handles, h)
			rt.handles = append(rt.handles, h)
		} else if rt.refs[h.model] != h.real {
			rt.log.failf("%v was received again under another reference", h)
		}
		rt.refs[h.model] = h.real
	}

	rt.inFlight.receive(q, got.Messages)
	rt.compare.sameRest(q, p, got, want)
	if p.AttemptID != "" && len(want.Messages) > 0 {
		q.repeated[p.AttemptID] = rt.e.clock.Now()
	}
	if len(got.Messages) == 0 && !got.Limited && !got.More {
		rt.addWaiter(q, got.NextDue)
	}
	return len(want.Messages)
}

// follow makes the model adopt the store's choices wherever the contract leaves the order unspecified.
func (rt *randomTest) follow(q *queuePair, p engine.ReceiveParams, got []engine.Delivery) {
	gone := rt.deadLettered(q)
	rt.model.rank = func(msg *modelMessage) int {
		if gone[msg.arrival] {
			return -1
		}
		i := slices.IndexFunc(got, func(d engine.Delivery) bool { return d.Body == msg.Body })
		if i < 0 {
			return rankedLast
		}
		return i
	}

	rt.model.returnedLast = false
	mq := rt.view.queue(q)
	if mq == nil || len(got) == 0 {
		return
	}

	now := rt.e.clock.Now()
	offered := rt.model.offer(mq, mq.capacity(p, now), now)
	offered, _ = rt.model.data.readable(mq, offered, rt.unreadable(q))
	i := slices.IndexFunc(offered, func(msg *modelMessage) bool { return rt.model.data.deadLetterTarget(mq, msg) == nil })
	rt.model.returnedLast = i >= 0 && offered[i].Body != got[0].Body
}

// mayExpireLikeDeadLetter reports whether a receive could dead-letter the last messages with an earlier retention period,
// and thereby expire a message that is due for the dead-letter queue too. [randomTest.deadLettered] could not tell them apart.
func (rt *randomTest) mayExpireLikeDeadLetter(q *queuePair) (may bool) {
	mq := rt.view.queue(q)
	if mq == nil || mq.period() == mq.Retention {
		return false
	}

	now := rt.e.clock.Now()
	for _, msg := range mq.messages {
		isSpent := rt.model.data.deadLetterTarget(mq, msg) != nil
		isEarlier := mq.isFromBeforeReduction(msg)
		if isEarlier && !isSpent && !mq.expired(msg, now) {
			return false
		}
		if !isEarlier && isSpent && !now.Before(msg.sent.Add(mq.Retention)) {
			may = true
		}
	}
	return may
}

// deadLettered asks the store which dead letters it has moved, since the contract
// leaves their order unspecified. It probes with a change that is rejected for every
// message still there.
func (rt *randomTest) deadLettered(q *queuePair) map[uint64]bool {
	gone := make(map[uint64]bool)
	mq := rt.view.queue(q)
	if mq == nil || mq.Redrive == nil {
		return gone
	}

	// The model has to let time pass before it knows what is visible.
	if _, err := rt.model.Counts(rt.t.Context(), q.model); err != nil {
		rt.log.failf("the model: %v", err)
	}

	for _, msg := range mq.messages {
		if msg.place != visible || rt.model.data.deadLetterTarget(mq, msg) == nil {
			continue
		}
		results, err := rt.e.store.ChangeVisibility(rt.t.Context(), engine.ChangeVisibilityParams{
			Queue:    q.real,
			Stale:    engine.AcceptStale,
			MaxTotal: 1,
			Changes:  []engine.Change{{Ref: rt.refs[msg.ref], Timeout: 12 * 60 * 60 * 1e9}},
		})
		if err != nil {
			rt.log.failf("ChangeVisibility: %v", err)
		}
		gone[msg.arrival] = results[0] != nil && engine.ErrorCode(results[0]) == engine.MessageGone
	}
	return gone
}
