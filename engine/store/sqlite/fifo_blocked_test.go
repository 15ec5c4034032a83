package sqlite

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

// blocked makes a FIFO queue of 250 groups that were all received three times,
// more than one receive may move to the dead-letter queue.
func blocked(t *testing.T, before func(f *fixture, q *engine.Queue)) (*fixture, *engine.Queue, []engine.Delivery) {
	t.Helper()
	f := open(t)
	f.createFIFO("dlq")
	q := f.createFIFO("q", settingsOf(func(s *engine.Settings) { s.VisibilityTimeout = time.Hour }))
	before(f, q)
	f.spread(q, 250, func(i int) string { return fmt.Sprintf("g%03d", i) })
	zero := engine.ReceiveParams{Queue: q.ID, Max: 250, Visibility: new(time.Duration)}
	last := engine.ReceiveResult{}
	for range 3 {
		var err error
		if last, err = f.Receive(t.Context(), zero); err != nil {
			t.Fatal(err)
		}
	}
	return f, q, last.Messages
}

// A group that was skipped is found again when it gets another first message.
func TestNewHeadBehindBlockedGroups(t *testing.T) {
	t.Parallel()
	f, q, got := blocked(t, func(*fixture, *engine.Queue) {})
	f.set(q, redriveTo("dlq", 1))
	f.expect(q, 10, time.Hour, "") // 100 move, the others are skipped
	f.sendTo(q, "g240", "good")
	f.ack(q, got[240])
	f.expect(q, 10, time.Hour, "good")
}

// Groups that were skipped are found again when the settings let them be received.
func TestRaisedLimitBehindBlockedGroups(t *testing.T) {
	t.Parallel()
	var once []engine.Delivery
	f, q, _ := blocked(t, func(f *fixture, q *engine.Queue) {
		f.sendTo(q, "h", "once")
		once = f.receive(q, 1)
	})
	f.change(q, 0, once...)
	f.set(q, redriveTo("dlq", 1))
	f.expect(q, 10, time.Hour, "")
	f.set(q, redriveTo("dlq", 3))
	f.expect(q, 10, time.Hour, "once")
}

// A receive that hides nothing takes each message once, however often it was
// received before.
func TestZeroTimeoutTakesEachOnce(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	f.send(q, 2)
	f.expect(q, 2, 0, "m0 m1")
	f.expect(q, 2, 0, "m0 m1")
	held := f.receive(q, 1)
	f.expect(q, 1, 0, "m1")
	if err := f.Release(t.Context(), q.ID, refs(held)); err != nil {
		t.Fatal(err)
	}
	f.expect(q, 2, 0, "m0 m1")
}

// A dead letter that comes to a group whose messages have all expired, and are too
// many to be removed in passing, can be received at once.
func TestDeadLetterRevivesExpiredGroup(t *testing.T) {
	t.Parallel()
	f := open(t)
	dlq := f.createFIFO("dlq", settingsOf(func(s *engine.Settings) { s.Retention = time.Minute }))
	q := f.createFIFO("q", settingsOf(func(s *engine.Settings) { s.Retention = time.Hour }))
	f.set(q, redriveTo("dlq", 1))
	for range 200 {
		f.sendTo(dlq, "g", "old")
	}
	f.clock.advance(2 * time.Minute)
	f.sendTo(q, "g", "dead")
	f.expect(q, 1, 0, "dead")
	f.expect(q, 1, 0, "")
	f.expect(dlq, 1, time.Hour, "dead")
}
