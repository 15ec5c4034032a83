package storetest

import (
	"fmt"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
)

// comparer compares the results of the store with those of the model, and ends the randomized test
// at a difference that the contract does not allow.
type comparer struct {
	e    *env
	view modelView
	log  *callLog
	// ids maps each body to the ID that it was sent with. moved maps the model's IDs of moved messages to
	// the store's IDs.
	ids   map[string]engine.MessageID
	moved map[engine.MessageID]engine.MessageID
	paces map[engine.MoveID]moveProgress
}

func newComparer(e *env, view modelView, log *callLog) *comparer {
	return &comparer{
		e:     e,
		view:  view,
		log:   log,
		ids:   make(map[string]engine.MessageID),
		moved: make(map[engine.MessageID]engine.MessageID),
		paces: make(map[engine.MoveID]moveProgress),
	}
}

// moveProgress is how far a task had come before and after an instant.
type moveProgress struct {
	at    time.Time
	from  int64
	moved int64
}

// sameError checks that both stores succeeded or both failed with the same code. It reports whether they
// succeeded.
func (c *comparer) sameError(got, want error) bool {
	c.e.t.Helper()
	if (got == nil) != (want == nil) || got != nil && engine.ErrorCode(got) != engine.ErrorCode(want) {
		c.log.failf("the store says %v, the model %v", got, want)
	}
	return want == nil
}

// sameResults compares the results of a batch. A delivery may be both old and
// expired; then either may be reported.
func (c *comparer) sameResults(got, want []error, refuseExpired bool) {
	c.e.t.Helper()
	if len(got) != len(want) {
		c.log.failf("%d results, want %d", len(got), len(want))
	}

	var codes []int
	for _, err := range want {
		code := ok
		if err != nil {
			code = int(engine.ErrorCode(err))
		}
		codes = append(codes, code)
	}
	c.log.result(fmt.Sprint(codes))

	for i := range want {
		if got[i] != nil && want[i] != nil && refuseExpired &&
			engine.ErrorCode(got[i]) == engine.ExpiredReceipt && engine.ErrorCode(want[i]) == engine.StaleReceipt {
			continue
		}
		c.sameError(got[i], want[i])
	}
}

// sameQueue compares a queue in both stores.
func (c *comparer) sameQueue(got, want *engine.Queue) {
	c.e.t.Helper()
	if d := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreFields(engine.Queue{}, "ID", "Slug", "AddedPartitions")); d != "" {
		c.log.failf("the queue differs (-model +store):\n%s", d)
	}
}

// samePage compares a page of a list with the model's and reports whether there
// is a next one.
func (c *comparer) samePage(got, want engine.ListQueuesResult, err, wantErr error) (more bool) {
	if !c.sameError(err, wantErr) {
		return false
	}
	if len(got.Queues) != len(want.Queues) || got.More != want.More {
		c.log.failf("%d queues, more: %v; the model says %d, %v", len(got.Queues), got.More, len(want.Queues), want.More)
	}
	for i := range want.Queues {
		c.sameQueue(got.Queues[i], want.Queues[i])
	}
	return want.More
}

func (c *comparer) sameTask(got, want engine.MoveTask) {
	c.e.t.Helper()
	if d := cmp.Diff(want, got, cmpopts.IgnoreFields(engine.MoveTask{}, "ID")); d != "" {
		c.log.failf("the tasks differ (-model +store):\n%s", d)
	}
}

// checkRate checks that a move task has respected its rate, both since its start and at the current instant.
func (c *comparer) checkRate(t engine.MoveTask) {
	c.e.t.Helper()
	if t.Rate == 0 {
		return
	}
	now := c.view.now()
	progress := c.paces[t.ID]
	if !progress.at.Equal(now) {
		progress.at = now
		progress.from = progress.moved
	}
	progress.moved = t.Moved
	c.paces[t.ID] = progress
	limit := int64(t.Rate) * (1 + int64(now.Sub(t.Started)/time.Second))
	if t.Moved > limit || progress.moved-progress.from > int64(t.Rate) {
		c.log.failf("a task moved %d messages since %v, %d of them now, at %d in a second", t.Moved, t.Started, progress.moved-progress.from, t.Rate)
	}
}

// sameDelivery compares a message as it was received. A message that a task has
// moved has another ID in each store.
func (c *comparer) sameDelivery(got, want engine.Delivery) {
	c.e.t.Helper()
	if want.ID != c.ids[want.Body] {
		before, known := c.moved[want.ID]
		if got.ID == c.ids[want.Body] || got.ID == (engine.MessageID{}) || known && got.ID != before {
			c.log.failf("a message that was moved has the id %v, before %v, at the send %v", got.ID, before, c.ids[want.Body])
		}
		c.moved[want.ID] = got.ID
		sameInBothStores := want.Dedup == "" || want.Dedup == c.ids[want.Body].String()
		if want.Dedup == want.ID.String() {
			want.Dedup = got.ID.String()
		} else if !sameInBothStores { // it is the ID that an earlier move assigned
			want.Dedup = got.Dedup
		}
		want.ID = got.ID
	}

	if got.Sequence == 0 {
		c.log.failf("%s has no sequence", got.Body)
	}
	if d := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.IgnoreFields(engine.Delivery{}, "Ref", "Sequence")); d != "" {
		c.log.failf("the deliveries differ (-model +store):\n%s", d)
	}
}

// sameRest compares the fields of a receive's result other than the messages.
func (c *comparer) sameRest(q *queuePair, p engine.ReceiveParams, got, want engine.ReceiveResult) {
	c.e.t.Helper()
	mq := c.view.queue(q)
	timeout := mq.VisibilityTimeout
	if p.Visibility != nil {
		timeout = *p.Visibility
	}

	// Every case but the last is a situation in which the contract lets More differ.
	switch {
	case p.InFlightLimit > 0:
	case (timeout == 0 || len(p.Unreadable) > 0) && got.More && !want.More:
	case mq.Redrive != nil && (got.More || !c.view.returnable(q, want.Messages)):
	case got.More && !want.More && mq.Kind == engine.FIFO && c.holdsExpired(q): // one may lock a group
	case got.More != want.More:
		c.log.failf("more: %v, the model says %v", got.More, want.More)
	}

	c.sameBlockingKey(mq, p, got, want)
	// Whether a limit counts as reached when only unreadable messages wait is unspecified.
	if got.Limited != want.Limited && (want.Limited || len(p.Unreadable) == 0) {
		c.log.failf("limited: %v, the model says %v", got.Limited, want.Limited)
	}

	if len(got.Messages) == p.Max {
		return
	}
	now := c.view.now()
	if !want.NextDue.IsZero() && (got.NextDue.IsZero() || got.NextDue.After(want.NextDue)) {
		c.log.failf("NextDue is %v, the model says %v", got.NextDue, want.NextDue)
	}
	if p.InFlightLimit == 0 && !got.NextDue.IsZero() && !got.NextDue.After(now) {
		c.log.failf("NextDue is %v and it is %v already", got.NextDue, now)
	}
}

// sameBlockingKey checks that the store names a blocking key when the model does. If several keys block
// messages, it may name any of them.
func (c *comparer) sameBlockingKey(mq *modelQueue, p engine.ReceiveParams, got, want engine.ReceiveResult) {
	c.e.t.Helper()
	if got.BlockingKey == 0 {
		if want.BlockingKey != 0 && !got.More {
			c.log.failf("no key was passed by, the model says %d", want.BlockingKey)
		}
		return
	}
	others := slices.DeleteFunc(slices.Clone(p.Unreadable), func(key engine.KeyID) bool { return key == got.BlockingKey })
	offered := c.view.model.offer(mq, 0, c.view.now())
	if left, _ := c.view.model.data.readable(mq, offered, others); len(left) == 0 || want.BlockingKey == 0 || got.More || got.Limited {
		c.log.failf("the store says %+v, the model passes by %d", got, want.BlockingKey)
	}
}

// holdsExpired reports whether the store has yet to remove expired messages of a queue
// that the model has just settled.
func (c *comparer) holdsExpired(q *queuePair) bool {
	return readStats(c.e, engine.StatsParams{Queue: q.real}).Queues[0].Bytes > c.view.queue(q).stats.Bytes
}

// sameStats compares the statistics of a queue that both stores have just counted.
func (c *comparer) sameStats(q *queuePair) {
	c.e.t.Helper()
	model := c.view.queue(q)
	got := readStats(c.e, engine.StatsParams{Queue: q.real}).Queues[0]
	want := model.stats
	if n := unaccounted(got); n != 0 {
		c.log.failf("%d messages are neither stored nor counted under an outcome: %+v", n, got)
	}
	c.sameGaps(model, got)

	// A timeout or an expiry counts only if the store applied it before a call removed or
	// hid the message, and stores may apply them at different times.
	got.Totals.Returned = want.Totals.Returned
	if !model.purged.IsZero() || want.Totals.Expired > 0 {
		got.Totals.Undone = want.Totals.Undone // the end of a release's delay is such a timeout
	}
	if !model.purged.IsZero() {
		got.Totals.Expired = want.Totals.Expired
		got.Lifetime.Purged = want.Lifetime.Purged
	}

	if got.Totals != want.Totals || got.Lifetime != want.Lifetime || got.Bytes != want.Bytes || !sameCounts(got.Counts, want.Counts) ||
		!got.LastSend.Equal(want.LastSend) || !got.LastReceive.Equal(want.LastReceive) {
		c.log.failf("the store has the statistics\n%+v, the model\n%+v", got, want)
	}
}

func sameCounts(a, b engine.Counts) bool {
	return a.SameSizes(b) && a.Oldest.Equal(b.Oldest)
}
