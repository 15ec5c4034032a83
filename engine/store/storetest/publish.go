package storetest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func publishTests() []test {
	return []test{
		{"EachQueueGetsItsCopies", testPublishEachQueueGetsItsCopies},
		{"AllOrNothing", testPublishAllOrNothing},
		{"AccountCountsAllCopies", testPublishAccountCountsAllCopies},
		{"Version", testPublishVersion},
		{"VersionBehindACache", testPublishVersionBehindACache},
		{"Duplicates", testPublishDuplicates},
		{"Numbered", testPublishNumbered},
	}
}

// publication makes a message with a copy of the body for each queue. On a FIFO topic the
// body is its deduplication ID.
func publication(topic *engine.Queue, body string, queues ...*engine.Queue) engine.Publication {
	m := engine.Publication{ID: newID()}
	if topic.Kind == engine.FIFO {
		m.Dedup = body
	}
	for _, q := range queues {
		c := engine.Copy{Queue: q, NewMessage: message(body)}
		if q.Kind == engine.FIFO {
			c.NewMessage = grouped(body)
		}
		m.Copies = append(m.Copies, c)
	}
	return m
}

func publish(e *env, topic *engine.Queue, messages ...engine.Publication) []engine.Published {
	e.t.Helper()
	published, err := e.store.Publish(e.t.Context(), engine.PublishParams{Topic: topic.ID, Messages: messages})
	if err != nil || len(published) != len(messages) {
		e.t.Fatalf("Publish gave %+v, %v; want %d results", published, err, len(messages))
	}
	return published
}

// versioned returns the settings that give a topic a version.
func versioned(version int) map[string]string {
	return map[string]string{engine.ExtraVersion: fmt.Sprint(version)}
}

func setVersion(ctx context.Context, s engine.Store, topic *engine.Queue, version int) error {
	_, err := s.UpdateQueue(ctx, engine.UpdateQueueParams{
		Queue: topic.ID,
		Change: func(q *engine.Queue) error {
			q.Extra = versioned(version)
			return nil
		},
	})
	return err
}

func testPublishEachQueueGetsItsCopies(t testing.TB, e *env) {
	topic := e.create("topic")
	q := e.create("q")
	fifo := e.fifo("fifo")
	late := e.create("late", func(p *engine.CreateQueueParams) { p.Settings.Delay = time.Minute })
	published := publish(e, topic, publication(topic, "a1", q, fifo, late), publication(topic, "none"), publication(topic, "a2", fifo, q, q))
	e.restart()

	got := e.wantReceive(q, "a1 a2 a2")
	if want := published[2].Copies[2]; got[2].ID != want.ID || got[2].Sequence != want.Sequence {
		t.Errorf("the last copy is %v, %d; Publish said %+v", got[2].ID, got[2].Sequence, want)
	}
	e.wantReceive(fifo, "a1 a2")
	e.wantCounts(late, counts{Delayed: 1})
	e.wantCounts(topic, counts{})
	wantTotals(e, topic, engine.Totals{Sent: 3}, 0)
}

func testPublishAllOrNothing(t testing.TB, e *env) {
	topic := e.fifo("topic")
	q := e.create("q")
	gone := e.create("gone")
	full := e.create("full")
	e.delete(gone)
	e.send(full, "x")

	limits := engine.ByteLimits{Queue: storedSize(message("a").Message)}
	try := func(other *engine.Queue) error {
		p := engine.PublishParams{Topic: topic.ID, Messages: []engine.Publication{publication(topic, "a", q, other)}, Limits: limits}
		_, err := e.store.Publish(t.Context(), p)
		return err
	}

	wantCode(t, "Publish", try(gone), engine.QueueNotFound)
	err := try(full)
	wantCode(t, "Publish", err, engine.QueueFull)
	if !strings.Contains(err.Error(), "the queue full ") {
		t.Errorf("Publish = %v, want an error that names the full queue", err)
	}
	e.wantCounts(q, counts{})

	publish(e, topic, publication(topic, "a", q)) // a refused message is no duplicate
	e.wantReceive(q, "a")
}

func testPublishAccountCountsAllCopies(t testing.TB, e *env) {
	topic := e.create("topic")
	q := e.create("q")
	far := e.create("far", inRegion)
	other := e.create("other", inAccount)
	e.send(far, "x")
	try := func(queues ...*engine.Queue) error {
		limits := engine.ByteLimits{Account: 2 * storedSize(message("a").Message)}
		p := engine.PublishParams{Topic: topic.ID, Messages: []engine.Publication{publication(topic, "a", queues...)}, Limits: limits}
		_, err := e.store.Publish(t.Context(), p)
		return err
	}

	wantCode(t, "Publish", try(q, other, far), engine.AccountFull)
	wantCode(t, "Publish", try(q, other, other, other), engine.AccountFull)
	if err := try(other, q, other); err != nil {
		t.Fatalf("Publish within the limits: %v", err)
	}

	e.wantReceive(q, "a")
	e.wantReceive(other, "a a")
}

func testPublishVersion(t testing.TB, e *env) {
	topic := e.create("topic")
	q := e.create("q")
	p := engine.PublishParams{Topic: topic.ID, Messages: []engine.Publication{publication(topic, "a", q)}}
	for range 5 { // a store may come to trust what it remembers of the topic
		publish(e, topic, publication(topic, "none"))
	}
	e.update(topic, func(q *engine.Queue) { q.Extra = map[string]string{engine.ExtraVersion: "2"} })
	_, err := e.store.Publish(t.Context(), p)
	wantCode(t, "Publish", err, engine.RecordChanged)

	p.Version = "2"
	if _, err := e.store.Publish(t.Context(), p); err != nil {
		t.Fatalf("Publish with the new version: %v", err)
	}
	e.wantReceive(q, "a")
}

// After some equal publishes a store may trust all that it remembers of the topic and the queue.
// The first publish after a change must notice it, whether it names the old version or the new.
func testPublishVersionBehindACache(t testing.TB, e *env) {
	const trusted = 5
	topic := e.create("topic", func(p *engine.CreateQueueParams) { p.Settings.Extra = versioned(0) })
	q := e.create("q")
	try := func(version int) error {
		p := engine.PublishParams{Topic: topic.ID, Version: fmt.Sprint(version), Messages: []engine.Publication{publication(topic, "a", q)}}
		_, err := e.store.Publish(t.Context(), p)
		return err
	}

	for version := range 2 {
		for range trusted {
			if err := try(version); err != nil {
				t.Fatalf("Publish with the current version %d: %v", version, err)
			}
		}
		e.update(topic, func(q *engine.Queue) { q.Extra = versioned(version + 1) })
	}

	wantCode(t, "Publish", try(1), engine.RecordChanged)
	e.wantCounts(q, counts{Visible: 2 * trusted})
}

func testPublishDuplicates(t testing.TB, e *env) {
	topic := e.fifo("topic")
	q := e.create("q")
	first := publish(e, topic, publication(topic, "a"), publication(topic, "b", q), publication(topic, "b", q))

	e.restart()
	e.clock.Advance(engine.DedupWindow - time.Millisecond)
	renamed := publication(topic, "c", q)
	renamed.OtherDedup = "b"
	again := publish(e, topic, publication(topic, "a", q), renamed)

	for _, pair := range [][2]engine.Published{{first[1], first[2]}, {first[0], again[0]}, {first[1], again[1]}} {
		original := pair[0]
		repeated := pair[1]
		want := engine.Sent{ID: original.ID, Sequence: original.Sequence, Duplicate: true}
		wantEqual(t, "Duplicate of the first Publish", original.Duplicate, false)
		wantEqual(t, "Sent of the repeated Publish", repeated.Sent, want)
		if repeated.Copies != nil {
			t.Errorf("Copies of the repeated Publish = %+v, want nil", repeated.Copies)
		}
	}

	e.clock.Advance(time.Millisecond)
	if later := publish(e, topic, publication(topic, "a", q))[0]; later.Sequence <= first[1].Sequence {
		t.Errorf("after the window: %+v, which does not follow %+v", later, first[1])
	}
	e.wantReceive(q, "b a")
}

func testPublishNumbered(_ testing.TB, e *env) {
	topic := e.fifo("topic")
	q := e.create("q")
	publish(e, topic, publication(topic, "none"))
	m := publication(topic, "a", q)
	m.Copies[0].Numbered = func(sequence uint64) engine.NewMessage { return message(fmt.Sprint(sequence)) }
	e.wantReceive(q, fmt.Sprint(publish(e, topic, m)[0].Sequence))
}
