package storetest

import (
	"fmt"
	"slices"
	"strings"

	"queues/engine"
)

func (rt *randomTest) send() {
	q := rt.queue()
	if q == nil || rt.view.size(q) > maxRandomMessages {
		return
	}
	messages := make([]engine.NewMessage, pick(rt.gen, 1, 1, 2, 3, 10))
	for i := range messages {
		messages[i] = rt.gen.newMessage(q)
		// Whether the other form meets an ID of the same call is unspecified.
		if slices.ContainsFunc(messages[:i], func(n engine.NewMessage) bool { return n.Dedup == messages[i].OtherDedup }) {
			messages[i].OtherDedup = ""
		}
	}
	rt.sendAll(q, messages)
}

// sendAll sends messages to both stores and compares.
func (rt *randomTest) sendAll(q *queuePair, messages []engine.NewMessage) {
	rt.t.Helper()
	var names []string
	for _, n := range messages {
		names = append(names, describeNew(n))
	}
	rt.log.note("Send %v: %s", q, strings.Join(names, " "))

	got, err := rt.e.store.Send(rt.t.Context(), engine.SendParams{Queue: q.real, Messages: messages})
	want, wantErr := rt.model.Send(rt.t.Context(), engine.SendParams{Queue: q.model, Messages: messages})
	if !rt.compare.sameError(err, wantErr) {
		return
	}
	if !slices.EqualFunc(got, want, sameSent) {
		rt.log.failf("the store says %v, the model %v", got, want)
	}

	for i, sent := range got {
		rt.noteSent(q, messages[i], sent)
	}
}

func describeNew(n engine.NewMessage) string {
	text := fmt.Sprintf("%s(%s,%s/%s,key %d)", n.Body, n.Group, n.Dedup, n.OtherDedup, n.Key)
	if n.Delay != nil {
		text += fmt.Sprintf("(delay %v)", *n.Delay)
	}
	return text
}

// sameSent compares the store's result with the model's. Each has its own sequence numbers.
func sameSent(got, want engine.Sent) bool {
	return got.ID == want.ID && got.Sequence != 0 && got.Duplicate == want.Duplicate
}

// noteSent records a stored message, and checks that sequence numbers increase within its group.
func (rt *randomTest) noteSent(q *queuePair, n engine.NewMessage, sent engine.Sent) {
	rt.t.Helper()
	if sent.Duplicate {
		return
	}
	rt.compare.ids[n.Body] = n.ID
	if sent.Sequence <= q.last[n.Group] && !rt.view.partitioned(q) {
		rt.log.failf("sequence %d follows %d", sent.Sequence, q.last[n.Group])
	}
	q.last[n.Group] = sent.Sequence
}
