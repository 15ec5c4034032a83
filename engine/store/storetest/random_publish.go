package storetest

import (
	"fmt"
	"slices"

	"queues/engine"
)

// topicPair is one topic in both stores. No other call of the randomized test goes to it.
type topicPair struct {
	real    *engine.Queue
	model   *engine.Queue
	version int
	// sequences has the number of each message, and last the highest.
	sequences map[engine.MessageID]uint64
	last      uint64
}

// createTopics makes a standard and a FIFO topic.
func (rt *randomTest) createTopics() {
	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
		p := engine.CreateQueueParams{Name: named(fmt.Sprint("topic", kind)), Kind: kind, Settings: defaults()}
		p.Settings.Extra = versioned(0)
		got, err := rt.e.store.CreateQueue(rt.t.Context(), p)
		want, wantErr := rt.model.CreateQueue(rt.t.Context(), p)
		rt.compare.sameError(err, wantErr)
		rt.topics = append(rt.topics, &topicPair{real: got.Queue, model: want.Queue, sequences: make(map[engine.MessageID]uint64)})
	}
}

// publish publishes to the same queues several times in a row, so that the store starts to trust its
// cache. Sometimes the topic changes in between.
func (rt *randomTest) publish() {
	topic := pick(rt.gen, rt.topics...)
	var targets []*queuePair
	for range rt.gen.rng.IntN(4) {
		if q := rt.queue(); q != nil && rt.view.size(q) <= maxRandomMessages/2 {
			targets = append(targets, q)
		}
	}

	for range pick(rt.gen, 1, 1, 2, 6) {
		if rt.gen.chance(5) {
			rt.changeVersion(topic)
		}
		version := topic.version
		// Which error comes first is unspecified.
		if rt.gen.chance(6) && !slices.ContainsFunc(targets, func(q *queuePair) bool { return q.deleted }) {
			version += pick(rt.gen, -1, -1, 1)
		}
		rt.publishOnce(topic, version, targets)
	}
}

func (rt *randomTest) changeVersion(topic *topicPair) {
	topic.version++
	rt.log.note("UpdateQueue %s, version %d", topic.real.Name.Name, topic.version)
	rt.compare.sameError(setVersion(rt.t.Context(), rt.e.store, topic.real, topic.version), setVersion(rt.t.Context(), rt.model, topic.model, topic.version))
}

// publishOnce publishes a few messages, of which most targets get a copy, and compares.
func (rt *randomTest) publishOnce(topic *topicPair, version int, targets []*queuePair) {
	rt.t.Helper()
	p := engine.PublishParams{Topic: topic.real.ID, Version: fmt.Sprint(version)}
	m := engine.PublishParams{Topic: topic.model.ID, Version: p.Version}
	queues := make(map[engine.MessageID]*queuePair) // of each copy

	for range pick(rt.gen, 1, 1, 1, 3) {
		given := engine.Publication{ID: rt.gen.id()}
		if topic.real.Kind == engine.FIFO {
			given.Dedup = pick(rt.gen, given.ID.String(), given.ID.String(), "x", "y")
		}
		model := given
		for _, q := range targets {
			if rt.gen.chance(8) {
				continue
			}
			n := rt.gen.newMessage(q)
			n.OtherDedup = "" // whether it meets an id of the same call is open
			queues[n.ID] = q
			given.Copies = append(given.Copies, engine.Copy{Queue: &engine.Queue{ID: q.real, Name: q.name}, NewMessage: n})
			model.Copies = append(model.Copies, engine.Copy{Queue: &engine.Queue{ID: q.model, Name: q.name}, NewMessage: n})
			rt.log.note("a copy for %v: %s", q, describeNew(n))
		}
		p.Messages = append(p.Messages, given)
		m.Messages = append(m.Messages, model)
		rt.log.note("Publish %s, version %d, message %d (%s)", topic.real.Name.Name, version, len(p.Messages), given.Dedup)
	}

	got, err := rt.e.store.Publish(rt.t.Context(), p)
	want, wantErr := rt.model.Publish(rt.t.Context(), m)
	if !rt.compare.sameError(err, wantErr) {
		return
	}
	if !slices.EqualFunc(got, want, func(a, b engine.Published) bool {
		return sameSent(a.Sent, b.Sent) && slices.EqualFunc(a.Copies, b.Copies, sameSent)
	}) {
		rt.log.failf("the store says %v, the model %v", got, want)
	}

	for _, one := range got {
		rt.checkTopicSequence(topic, one.Sent)
	}
	for c, sent := range p.Stored(got) {
		rt.noteSent(queues[c.ID], c.NewMessage, sent)
	}
}

// checkTopicSequence checks that a new message gets a higher sequence number, and that a duplicate gets
// the original's number.
func (rt *randomTest) checkTopicSequence(topic *topicPair, sent engine.Sent) {
	rt.t.Helper()
	if !sent.Duplicate && sent.Sequence > topic.last {
		topic.last = sent.Sequence
		topic.sequences[sent.ID] = sent.Sequence
	}
	if sent.Sequence != topic.sequences[sent.ID] {
		rt.log.failf("the topic says %+v; its last number is %d, and that of this id %d", sent, topic.last, topic.sequences[sent.ID])
	}
}
