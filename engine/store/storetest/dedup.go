package storetest

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func dedupTests() []test {
	return []test{
		{"Duplicate", testDedupDuplicate},
		{"Window", testDedupWindow},
		{"DuplicateDoesNotExtendWindow", testDedupDuplicateDoesNotExtendWindow},
		{"OutlivesTheMessage", testDedupOutlivesTheMessage},
		{"ScopeOfTheQueue", testDedupScopeOfTheQueue},
		{"ScopeOfTheGroup", testDedupScopeOfTheGroup},
		{"ScopeChangedToGroup", testDedupScopeChangedToGroup},
		{"ScopeChangedToQueue", testDedupScopeChangedToQueue},
		{"ScopeChangedBack", testDedupScopeChangedBack},
		{"ScopeWithoutChangeTime", testDedupScopeWithoutChangeTime},
		{"ScopeOfATopic", testDedupScopeOfATopic},
		{"InOneBatch", testDedupInOneBatch},
		{"FirstIsKept", testDedupFirstIsKept},
		{"Delayed", testDedupDelayed},
		{"Purge", testDedupPurge},
		{"Recreated", testDedupRecreated},
		{"QueuesAreIndependent", testDedupQueuesAreIndependent},
		{"IDsAreExact", testDedupIDsAreExact},
		{"StandardStoresAll", testDedupStandardStoresAll},
		{"DoesNotUnlock", testDedupDoesNotUnlock},
		{"WindowStartsAtSend", testDedupWindowStartsAtSend},
		{"Many", testDedupMany},
	}
}

// withDedup returns a message with a deduplication ID.
func withDedup(body, id string) engine.NewMessage {
	n := grouped(body)
	n.Dedup = id
	return n
}

// sendDup sends a message with a deduplication ID. It checks that the message is a duplicate of the given
// send, or is stored if that is asNew.
func sendDup(e *env, q *engine.Queue, body, id string, of engine.Sent) engine.Sent {
	e.t.Helper()
	n := withDedup(body, id)
	got := e.sendAll(q, n)[0]
	if of != (engine.Sent{}) {
		of.Duplicate = true
		if got != of {
			e.t.Fatalf("sent %s with the id %q: %+v, want a duplicate, %+v", body, id, got, of)
		}
		return got
	}
	if got.Duplicate || got.ID != n.ID || got.Sequence == 0 {
		e.t.Fatalf("sent %s with the id %q: %+v, want a new message %v", body, id, got, n.ID)
	}
	return got
}

// asNew expects a send to be stored as a new message.
var asNew = engine.Sent{}

func testDedupDuplicate(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "x", asNew)
	other := sendDup(e, q, "a2", "y", asNew)
	sendDup(e, q, "a3", "x", first)
	sendDup(e, q, "a4", "y", other)
	sendDup(e, q, "a5", "x", first)
	e.wantCounts(q, counts{Visible: 2})
	got := e.wantReceive(q, "a1 a2")
	wantEqual(e.t, "Dedup of the first received message", got[0].Dedup, "x")
	wantEqual(e.t, "Dedup of the second received message", got[1].Dedup, "y")
	wantEqual(e.t, "Sequence of the first received message", got[0].Sequence, first.Sequence)
}

func testDedupWindow(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "x", asNew)

	e.clock.Advance(engine.DedupWindow - time.Millisecond)
	sendDup(e, q, "a2", "x", first)

	e.clock.Advance(time.Millisecond)
	second := sendDup(e, q, "a3", "x", asNew)
	if second.Sequence <= first.Sequence {
		e.t.Errorf("sequence %d follows %d, want an increase", second.Sequence, first.Sequence)
	}

	e.clock.Advance(engine.DedupWindow - time.Millisecond)
	e.drain()
	sendDup(e, q, "a4", "x", second)
	e.wantReceive(q, "a1 a3")
}

func testDedupDuplicateDoesNotExtendWindow(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "x", asNew)
	for range 4 {
		e.clock.Advance(time.Minute)
		sendDup(e, q, "a2", "x", first)
	}
	e.clock.Advance(time.Minute)
	sendDup(e, q, "a3", "x", asNew)
}

func testDedupOutlivesTheMessage(_ testing.TB, e *env) {
	q := e.fifo("q", withRetention(time.Minute))
	received := sendDup(e, q, "a1", "x", asNew)
	sendDup(e, q, "b1", "y", asNew)

	got := e.wantReceiveUpTo(q, 1, time.Second, "a1")
	sendDup(e, q, "a2", "x", received)
	e.wantAck(q, engine.RejectStale, refsOf(got), ok)
	sendDup(e, q, "a3", "x", received)
	e.wantReceiveUpTo(q, 10, time.Second, "b1")

	e.clock.Advance(time.Minute)
	e.drain()
	e.wantCounts(q, counts{})
	sendDup(e, q, "a4", "x", received)
	e.clock.Advance(4*time.Minute - time.Millisecond)
	sendDup(e, q, "a5", "x", received)

	e.clock.Advance(time.Millisecond)
	sendDup(e, q, "a6", "x", asNew)
	sendDup(e, q, "b2", "y", asNew)
	e.wantReceive(q, "a6 b2")
}

func testDedupScopeOfTheQueue(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "x", asNew)
	sendDup(e, q, "b1", "x", first)
	e.wantReceive(q, "a1")
}

func testDedupScopeOfTheGroup(_ testing.TB, e *env) {
	q := e.fifo("q", func(p *engine.CreateQueueParams) { p.DedupPerGroup = true })
	a := sendDup(e, q, "a1", "x", asNew)
	b := sendDup(e, q, "b1", "x", asNew)
	sendDup(e, q, "a2", "x", a)
	sendDup(e, q, "b2", "x", b)

	// The group and the ID are two things.
	sendDup(e, q, "ab1", "c", asNew)
	n := withDedup("a3", "bc")
	if e.sendAll(q, n)[0].Duplicate {
		e.t.Error("the id bc of the group a is a duplicate of the id c of the group ab")
	}
	e.wantReceive(q, "a1 a3 b1 ab1")

	e.clock.Advance(engine.DedupWindow)
	sendDup(e, q, "a4", "x", asNew)
	sendDup(e, q, "b3", "x", asNew)
}

func testDedupInOneBatch(t testing.TB, e *env) {
	q := e.fifo("q")
	before := sendDup(e, q, "a1", "old", asNew)
	messages := []engine.NewMessage{
		withDedup("a2", "x"), withDedup("b1", "y"), withDedup("a3", "x"),
		withDedup("a4", "old"), withDedup("b2", "y"), withDedup("b3", "z"),
	}

	got := e.sendAll(q, messages...)

	for i, duplicate := range []bool{false, false, true, true, true, false} {
		if got[i].Duplicate != duplicate {
			t.Errorf("message %d of the batch: %+v, want duplicate %v", i, got[i], duplicate)
		}
	}
	for i, of := range map[int]engine.Sent{2: got[0], 3: before, 4: got[1]} {
		of.Duplicate = true
		if got[i] != of {
			t.Errorf("message %d of the batch: %+v, want %+v", i, got[i], of)
		}
	}
	for _, i := range []int{0, 1, 5} {
		if got[i].ID != messages[i].ID {
			t.Errorf("message %d of the batch has the id %v, want %v", i, got[i].ID, messages[i].ID)
		}
	}
	e.wantReceive(q, "a1 a2 b1 b3")
}

func testDedupFirstIsKept(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := withDedup("a1", "x")
	first.Attributes = []engine.Attribute{{Name: "n", Type: "String", Value: []byte("first")}}
	sent := e.sendAll(q, first)[0]

	second := withDedup("b7", "x")
	second.Attributes = []engine.Attribute{{Name: "n", Type: "String", Value: []byte("second")}}
	got := e.sendAll(q, second)[0]
	sent.Duplicate = true
	if got != sent {
		e.t.Errorf("sent %+v, want %+v", got, sent)
	}

	d := e.wantReceiveOnly(q, "a1")
	if d.ID != first.ID || d.Group != "a" || len(d.Attributes) != 1 || string(d.Attributes[0].Value) != "first" {
		e.t.Errorf("received %+v, want the ID, group and attribute of the first send, %+v", d, first)
	}
}

func testDedupDelayed(_ testing.TB, e *env) {
	q := e.fifo("q", withDelay(15*time.Minute))
	first := sendDup(e, q, "a1", "x", asNew)
	sendDup(e, q, "a2", "x", first)
	e.wantCounts(q, counts{Delayed: 1})
	e.clock.Advance(engine.DedupWindow)
	sendDup(e, q, "a3", "x", asNew)
	e.clock.Advance(15 * time.Minute)
	e.wantReceive(q, "a1 a3")
}

func testDedupPurge(_ testing.TB, e *env) {
	q := e.fifo("q")
	sendDup(e, q, "a1", "x", asNew)
	sendDup(e, q, "a2", "y", asNew)
	e.wantReceiveUpTo(q, 1, time.Minute, "a1")

	e.clock.Advance(time.Second)
	e.purge(q)
	first := sendDup(e, q, "a3", "x", asNew)

	e.drain()
	sendDup(e, q, "a4", "x", first)
	sendDup(e, q, "a5", "y", asNew)
	e.wantReceive(q, "a3 a5")
}

func testDedupRecreated(_ testing.TB, e *env) {
	q := e.fifo("q")
	sendDup(e, q, "a1", "x", asNew)
	e.delete(q)
	q = e.fifo("q")
	sendDup(e, q, "a2", "x", asNew)
	e.drain()
	e.wantReceive(q, "a2")
}

func testDedupQueuesAreIndependent(_ testing.TB, e *env) {
	q := e.fifo("q")
	other := e.fifo("other")
	first := sendDup(e, q, "a1", "x", asNew)
	second := sendDup(e, other, "a1", "x", asNew)
	sendDup(e, q, "a2", "x", first)
	sendDup(e, other, "a2", "x", second)
	e.purge(other)
	sendDup(e, q, "a3", "x", first)
}

func testDedupIDsAreExact(_ testing.TB, e *env) {
	q := e.fifo("q")
	var sent []engine.Sent
	ids := e.texts("x", "X", "x ", "x\x00", "xx", "%", "'", "ä", "a\u0308")
	for i, id := range ids {
		sent = append(sent, sendDup(e, q, fmt.Sprintf("a%d", i), id, asNew))
	}
	for i, id := range ids {
		sendDup(e, q, "b1", id, sent[i])
	}
}

func testDedupStandardStoresAll(_ testing.TB, e *env) {
	q := e.create("q")
	sendDup(e, q, "a1", "x", asNew)
	sendDup(e, q, "a2", "x", asNew)
	for _, d := range e.wantReceive(q, "a1 a2") {
		if d.Dedup != "x" {
			e.t.Errorf("%s has the deduplication id %q, want x", d.Body, d.Dedup)
		}
	}
}

func testDedupDoesNotUnlock(_ testing.TB, e *env) {
	q := e.fifo("q")
	first := sendDup(e, q, "a1", "x", asNew)
	e.wantReceive(q, "a1")
	sendDup(e, q, "a2", "x", first)
	sendDup(e, q, "b1", "x", first)
	e.wantReceive(q, "")
	e.wantCounts(q, counts{InFlight: 1})
}

// testDedupWindowStartsAtSend sends at many moments of the window, with background work
// in between: whatever a store does by the clock, the window starts at the send.
func testDedupWindowStartsAtSend(_ testing.TB, e *env) {
	q := e.fifo("q")
	type memory struct {
		id   string
		at   time.Time
		sent engine.Sent
	}

	var all []memory
	for i := range 60 {
		m := memory{id: fmt.Sprint("id", i), at: e.clock.Now()}
		m.sent = sendDup(e, q, fmt.Sprintf("a%d", i), m.id, asNew)
		all = append(all, m)
		e.clock.Advance(17 * time.Second)
		if i%3 == 0 {
			e.drain()
		}

		for j, m := range all {
			if e.clock.Now().Sub(m.at) < engine.DedupWindow {
				sendDup(e, q, "b0", m.id, m.sent)
			} else if j%2 == 0 {
				all[j] = memory{id: m.id, at: e.clock.Now(), sent: sendDup(e, q, "c0", m.id, asNew)}
			}
		}
	}
}

func testDedupMany(t testing.TB, e *env) {
	const n = 2500
	q := e.fifo("q")
	sendAll := func(prefix string) (duplicates int) {
		for i := 0; i < n; i += 50 {
			var messages []engine.NewMessage
			for j := range 50 {
				messages = append(messages, withDedup(fmt.Sprintf("%s%d", prefix, i+j), fmt.Sprint("id", i+j)))
			}
			for _, s := range e.sendAll(q, messages...) {
				if s.Duplicate {
					duplicates++
				}
			}
		}
		return duplicates
	}

	if got := sendAll("a"); got != 0 {
		t.Fatalf("%d of the first sends are duplicates, want none", got)
	}

	purgeMessages(e, q, n)
	e.clock.Advance(engine.DedupWindow - time.Millisecond)
	e.drain()
	if got := sendAll("b"); got != n {
		t.Fatalf("%d of %d are duplicates just before the end of the window, want all", got, n)
	}

	e.clock.Advance(time.Millisecond)
	e.drain()
	if got := sendAll("c"); got != 0 {
		t.Fatalf("%d are duplicates when the window is over, want none", got)
	}
}

// purgeMessages receives and acknowledges n messages, which must be all.
func purgeMessages(e *env, q *engine.Queue, n int) {
	e.t.Helper()
	for n > 0 {
		got := e.receiveFor(q, 100, time.Hour)
		if len(got) == 0 {
			e.t.Fatalf("received nothing where %d messages are left", n)
		}
		e.ackAll(q, got)
		n -= len(got)
	}
	e.wantCounts(q, counts{})
}
