package storetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"queues/engine"
	"queues/engine/base/seedtest"
)

// busyTopic is a FIFO topic whose version changes under its publishers.
type busyTopic struct {
	*engine.Queue
	// begun is the last version whose update has begun, and done the last that was answered.
	begun atomic.Int64
	done  atomic.Int64
}

// fanOutRace is the state of testConcurrentPublishUnderLoad.
type fanOutRace struct {
	e      *env
	random *rand.Rand
	topics [2]busyTopic
	queues []*engine.Queue
	// passing is deleted and created again.
	passing atomic.Pointer[engine.Queue]
	// publishers is how many are still at work.
	publishers atomic.Int64

	mu sync.Mutex
	// published and received have the bodies of each queue.
	published map[*engine.Queue][]string
	received  map[*engine.Queue][]string
}

// testConcurrentPublishUnderLoad publishes to overlapping queues, in any order, while they are received
// from, a queue is deleted, and the topics change. Each queue gets exactly the copies of the
// publishes that succeeded, and a FIFO queue in the order of their topic. No call may give up.
func testConcurrentPublishUnderLoad(t testing.TB, e *env) {
	const publishers = 4
	r := &fanOutRace{
		e:         e,
		random:    seedtest.New(t),
		published: map[*engine.Queue][]string{},
		received:  map[*engine.Queue][]string{},
	}
	r.queues = []*engine.Queue{e.create("q"), e.fifo("f"), e.fifo("g")}
	r.passing.Store(e.create("passing"))
	for i, name := range []string{"left", "right"} {
		r.topics[i].Queue = e.fifo(name, func(p *engine.CreateQueueParams) { p.Settings.Extra = versioned(0) })
	}

	r.publishers.Store(publishers)
	parallel(t, publishers+len(r.queues), func(w int) error {
		if w >= publishers {
			return r.consume(r.queues[w-publishers])
		}
		defer r.publishers.Add(-1)
		return r.publishAndChange(w)
	})

	for _, q := range r.queues {
		got := r.received[q]
		if q.Kind == engine.FIFO {
			slices.SortStableFunc(got, func(a, b string) int { return int(a[0]) - int(b[0]) }) // by the topic
		} else {
			slices.Sort(got)
		}
		if want := slices.Sorted(slices.Values(r.published[q])); !slices.Equal(got, want) {
			t.Errorf("%s gave %v, want %v", q.Name.Name, got, want)
		}
		e.wantCounts(q, counts{})
	}
}

// publishAndChange is one publisher. Now and then the first two change their topic, and the
// third replaces a queue.
func (r *fanOutRace) publishAndChange(publisher int) error {
	rounds := 60
	if testing.Short() {
		rounds = 20
	}

	topic := &r.topics[publisher%len(r.topics)]
	for i := range rounds {
		err := r.publish(topic)
		switch {
		case err != nil || i%7 != 6:
		case publisher < len(r.topics):
			version := topic.begun.Add(1)
			err = setVersion(r.e.t.Context(), r.e.store, topic.Queue, int(version))
			topic.done.Store(version)
		case publisher == len(r.topics):
			err = r.replacePassing()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *fanOutRace) replacePassing() error {
	if err := r.e.store.DeleteQueue(r.e.t.Context(), engine.DeleteQueueParams{Queue: r.passing.Load().ID}); err != nil {
		return err
	}

	made, err := createWith(r.e, "passing", 0)
	if err != nil {
		return err
	}

	r.passing.Store(made.Queue)
	return nil
}

// publish publishes one message, mostly under the newest version. The body of its copies is
// the topic's name and number.
func (r *fanOutRace) publish(topic *busyTopic) error {
	passing := r.passing.Load()
	targets := append(slices.Clone(r.queues), passing)
	r.random.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
	targets = targets[:2+r.random.IntN(len(targets)-1)]

	bodyOf := func(sequence uint64) string { return fmt.Sprintf("%s%06d", topic.Name.Name, sequence) }
	m := publication(topic.Queue, bodyOf(0), targets...)
	m.Dedup = m.ID.String()
	for i, c := range m.Copies {
		m.Copies[i].Numbered = func(sequence uint64) engine.NewMessage {
			numbered := c.NewMessage
			numbered.Body = bodyOf(sequence)
			return numbered
		}
	}

	version := topic.done.Load()
	outdated := r.random.IntN(8) == 0
	if outdated {
		version--
	}

	p := engine.PublishParams{Topic: topic.ID, Version: fmt.Sprint(version), Messages: []engine.Publication{m}}
	published, err := r.e.store.Publish(r.e.t.Context(), p)
	switch {
	case engine.HasCode(err, engine.RecordChanged) && topic.begun.Load() > version:
		return nil
	case engine.HasCode(err, engine.QueueNotFound) && slices.Contains(targets, passing):
		return nil
	case err != nil:
		return fmt.Errorf("a publish under the version %d: %w", version, err)
	case outdated:
		return fmt.Errorf("the version %d has passed after its end", version)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range targets {
		r.published[q] = append(r.published[q], bodyOf(published[0].Sequence))
	}
	return nil
}

// consume is the only consumer of a queue. It ends when nothing more can come.
func (r *fanOutRace) consume(q *engine.Queue) error {
	ctx := r.e.t.Context()
	for {
		done := r.publishers.Load() == 0
		got, err := r.e.store.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 10})
		if err != nil {
			return err
		}
		if done && len(got.Messages) == 0 {
			return nil
		}

		r.mu.Lock()
		for _, d := range got.Messages {
			r.received[q] = append(r.received[q], d.Body)
		}
		r.mu.Unlock()

		results, err := r.e.store.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refsOf(got.Messages)})
		if err := errors.Join(append(results, err)...); err != nil {
			return err
		}
	}
}
