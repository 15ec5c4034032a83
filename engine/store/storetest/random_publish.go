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
func (w *randomTest) createTopics() {
	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
		p := engine.CreateQueueParams{Name: named(fmt.Sprint("topic", kind)), Kind: kind, Settings: defaults()}
		p.Settings.Extra = versioned(0)
		got, err := w.e.store.CreateQueue(w.t.Context(), p)
		want, wantErr := w.model.CreateQueue(w.t.Context(), p)
		w.compare.sameError(err, wantErr)
		w.topics = append(w.topics, &topicPair{real: got.Queue, model: want.Queue, sequences: make(map[engine.MessageID]uint64)})
	}
}

// publish publishes to the same queues several times in a row, so that the store starts to trust its
// cache. Sometimes the topic changes in between.
func (w *randomTest) publish() {
	topic := pick(w.gen, w.topics...)
	var targets []*queuePair
	for range w.gen.rng.IntN(4) {
		if q := w.queue(); q != nil && w.view.size(q) <= maxRandomMessages/2 {
			targets = append(targets, q)
		}
	}

	for range pick(w.gen, 1, 1, 2, 6) {
		if w.gen.chance(5) {
			w.changeVersion(topic)
		}
		version := topic.version
		// Which error comes first is unspecified.
		if w.gen.chance(6) && !slices.ContainsFunc(targets, func(q *queuePair) bool { return q.deleted }) {
			version += pick(w.gen, -1, -1, 1)
		}
		w.publishOnce(topic, version, targets)
	}
}

func (w *randomTest) changeVersion(topic *topicPair) {
	topic.version++
	w.log.note("UpdateQueue %s, version %d", topic.real.Name.Name, topic.version)
	w.compare.sameError(setVersion(w.t.Context(), w.e.store, topic.real, topic.version), setVersion(w.t.Context(), w.model, topic.model, topic.version))
}

// publishOnce publishes a few messages, of which most targets get a copy, and compares.
func (w *randomTest) publishOnce(topic *topicPair, version int, targets []*queuePair) {
	w.t.Helper()
	p := engine.PublishParams{Topic: topic.real.ID, Version: fmt.Sprint(version)}
	m := engine.PublishParams{Topic: topic.model.ID, Version: p.Version}
	queues := make(map[engine.MessageID]*queuePair) // of each copy

	for range pick(w.gen, 1, 1, 1, 3) {
		given := engine.Publication{ID: w.gen.id()}
		if topic.real.Kind == engine.FIFO {
			given.Dedup = pick(w.gen, given.ID.String(), given.ID.String(), "x", "y")
		}
		model := given
		for _, q := range targets {
			if w.gen.chance(8) {
				continue
			}
			n := w.gen.newMessage(q)
			n.OtherDedup = "" // whether it meets an id of the same call is open
			queues[n.ID] = q
			given.Copies = append(given.Copies, engine.Copy{Queue: &engine.Queue{ID: q.real, Name: q.name}, NewMessage: n})
			model.Copies = append(model.Copies, engine.Copy{Queue: &engine.Queue{ID: q.model, Name: q.name}, NewMessage: n})
			w.log.note("a copy for %v: %s", q, describeNew(n))
		}
		p.Messages = append(p.Messages, given)
		m.Messages = append(m.Messages, model)
		w.log.note("Publish %s, version %d, message %d (%s)", topic.real.Name.Name, version, len(p.Messages), given.Dedup)
	}

	got, err := w.e.store.Publish(w.t.Context(), p)
	want, wantErr := w.model.Publish(w.t.Context(), m)
	if !w.compare.sameError(err, wantErr) {
		return
	}
	if !slices.EqualFunc(got, want, func(a, b engine.Published) bool {
		return sameSent(a.Sent, b.Sent) && slices.EqualFunc(a.Copies, b.Copies, sameSent)
	}) {
		w.log.failf("the store says %v, the model %v", got, want)
	}

	for _, one := range got {
		w.checkTopicSequence(topic, one.Sent)
	}
	for c, sent := range p.Stored(got) {
		w.noteSent(queues[c.ID], c.NewMessage, sent)
	}
}

// checkTopicSequence checks that a new message gets a higher sequence number, and that a duplicate gets
// the original's number.
func (w *randomTest) checkTopicSequence(topic *topicPair, sent engine.Sent) {
	w.t.Helper()
	if !sent.Duplicate && sent.Sequence > topic.last {
		topic.last = sent.Sequence
		topic.sequences[sent.ID] = sent.Sequence
	}
	if sent.Sequence != topic.sequences[sent.ID] {
		w.log.failf("the topic says %+v; its last number is %d, and that of this id %d", sent, topic.last, topic.sequences[sent.ID])
	}
}
