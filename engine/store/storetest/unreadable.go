package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func unreadableTests() []test {
	return append(forKinds([]kindTest{
		{"BlockingKey", testUnreadableBlockingKey},
		{"KeysRecoverIndependently", testUnreadableKeysRecoverIndependently},
		{"Hidden", testUnreadableHidden},
		{"CanBeRemoved", testUnreadableCanBeRemoved},
		{"Moves", testUnreadableMoves},
		{"DeadLetters", testUnreadableDeadLetters},
		{"InFlightLimit", testUnreadableInFlightLimit},
		{"Backlog", testUnreadableBacklog},
	}), test{"KeepsPosition", testUnreadableKeepsPosition}, test{"NoisyGroup", testUnreadableNoisyGroup})
}

// sendKeyed sends messages in one call. A name such as a:7 is the body a under the key 7.
func (e kindEnv) sendKeyed(q *engine.Queue, names string) []engine.Sent {
	e.t.Helper()
	var all []engine.NewMessage
	for name := range strings.FieldsSeq(names) {
		body, key, _ := strings.Cut(name, ":")
		n := e.message(body)
		_, _ = fmt.Sscan(key, &n.Key)
		all = append(all, n)
	}
	return e.sendAll(q, all...)
}

// receiveOn receives as the engine does: it retries an empty receive that reports more.
func receiveOn(e *env, p engine.ReceiveParams) engine.ReceiveResult {
	e.t.Helper()
	for range maxSweeps {
		r := e.receiveAll(p)
		if r.BlockingKey != 0 && (len(r.Messages) > 0 || r.More || r.Limited) {
			e.t.Fatalf("Receive = %+v; want BlockingKey only without messages, More and Limited", r)
		}
		if len(r.Messages) > 0 || !r.More {
			return r
		}
	}
	e.t.Fatalf("a receive says that there is more and gives nothing, %d times", maxSweeps)
	return engine.ReceiveResult{}
}

// wantReceiveWithout receives all messages that are readable without the given keys, and checks their bodies.
// On a FIFO queue it ignores their order.
func wantReceiveWithout(e *env, q *engine.Queue, bodies string, keys ...engine.KeyID) (all []engine.Delivery) {
	e.t.Helper()
	p := engine.ReceiveParams{Queue: q.ID, Max: 10, Unreadable: keys}
	for got := receiveOn(e, p).Messages; len(got) > 0; got = receiveOn(e, p).Messages {
		all = append(all, got...)
	}
	if q.Kind == engine.FIFO {
		slices.SortStableFunc(all, func(a, b engine.Delivery) int { return strings.Compare(a.Group, b.Group) })
	}
	if bodiesOf(all) != bodies {
		e.t.Fatalf("without the keys %v: received %q, want %q", keys, bodiesOf(all), bodies)
	}
	return all
}

// wantBlockingKey checks that a receive without the given keys is empty, and names want as the blocking key.
func wantBlockingKey(e *env, q *engine.Queue, want engine.KeyID, keys ...engine.KeyID) {
	e.t.Helper()
	if r := receiveOn(e, engine.ReceiveParams{Queue: q.ID, Max: 10, Unreadable: keys}); len(r.Messages) > 0 || r.BlockingKey != want {
		e.t.Fatalf("without the keys %v: received %q and passed by %d, want nothing and %d", keys, bodiesOf(r.Messages), r.BlockingKey, want)
	}
}

func testUnreadableBlockingKey(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	other := e.create("other", e.kind)
	wantBlockingKey(e.env, q, 0, 7)

	e.sendKeyed(q, "a:7 b c:7 d:8 e:7")
	wantReceiveWithout(e.env, q, "b d", 3, 7, 9)
	wantBlockingKey(e.env, other, 0, 7)

	e.restart()
	wantBlockingKey(e.env, q, 7, 3, 7, 8)
	e.wantCounts(q, counts{Visible: 3, InFlight: 2})
	wantStates(e.env, q, "a c e", "b d", "")

	got := statsOf(e.env, q).Totals
	wantEqual(t, "Totals.Received after two receives", got.Received, 2)
	wantEqual(t, "Totals.Undone after two receives", got.Undone, 0)
	wantEqual(t, "Totals.Returned after two receives", got.Returned, 0)

	// A waiting receive would spin if looking woke it.
	e.log.take()
	wantBlockingKey(e.env, q, 7, 7)
	e.drain()
	if e.log.take()[q.ID].Ready > 0 {
		t.Error("looking again at unreadable messages reports them as ready")
	}

	setPaused(e.env, q, true)
	wantBlockingKey(e.env, q, 0, 7)
	setPaused(e.env, q, false)

	e.clock.Advance(time.Second)
	e.restart()
	for _, d := range wantReceiveWithout(e.env, q, "a c e") {
		wantEqual(t, "Receives of the received message", d.Receives, 1)
		wantTime(t, "FirstReceived of the received message", d.FirstReceived, e.clock.Now())
		wantEqual(t, "Key of the received message", d.Key, 7)
	}
}

func testUnreadableKeysRecoverIndependently(t testing.TB, e kindEnv) {
	const far = 1 << 62
	q := e.create("q", e.kind)
	e.sendKeyed(q, fmt.Sprintf("a:1 b:%d c:1 d:%[1]d e:2", far))
	wantReceiveWithout(e.env, q, "e", 1, far)
	if r := receiveOn(e.env, engine.ReceiveParams{Queue: q.ID, Max: 1, Unreadable: []engine.KeyID{1}}); len(r.Messages) != 1 || !r.More {
		t.Fatalf("two messages came back, and a receive of one gave %+v; want one message and More", r)
	} else {
		e.release(q, r.Messages[0].Ref)
	}

	wantReceiveWithout(e.env, q, "b d", 1)
	wantBlockingKey(e.env, q, 1, 1, far)

	e.clock.Advance(time.Minute)
	wantReceiveWithout(e.env, q, "a c", 2, far)
	wantReceiveWithout(e.env, q, "b d e", 1)
}

// testUnreadableHidden: a receive does not count an invisible message as skipped.
func testUnreadableHidden(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withDelay(time.Minute))
	e.sendKeyed(q, "a:7")
	wantBlockingKey(e.env, q, 0, 7)
	e.clock.Advance(time.Minute)
	wantBlockingKey(e.env, q, 7, 7)

	var d engine.Delivery
	for receives := 1; receives <= 4; receives++ {
		if d = wantReceiveWithout(e.env, q, "a")[0]; d.Receives != receives {
			t.Fatalf("got %d receives, want %d", d.Receives, receives)
		}
		wantBlockingKey(e.env, q, 0, 7)
		e.clock.Advance(time.Minute)
		wantBlockingKey(e.env, q, 7, 7)
	}

	// Its last consumer may still change its visibility and delete it.
	e.wantChange(q, engine.RejectStale, time.Minute, []engine.Ref{d.Ref}, ok)
	wantBlockingKey(e.env, q, 0, 7)
	wantReceiveWithout(e.env, q, "")
	e.wantCounts(q, counts{InFlight: 1})
	e.clock.Advance(time.Minute)
	wantBlockingKey(e.env, q, 7, 7)
	e.wantAck(q, engine.RejectStale, []engine.Ref{d.Ref}, ok)
	wantBlockingKey(e.env, q, 0, 7)
	e.wantCounts(q, counts{})
}

func testUnreadableCanBeRemoved(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind, withRetention(time.Hour))
	for _, end := range []func([]engine.Sent){
		func(sent []engine.Sent) { wantEdits(e.env, q, false, edits(engine.EditRemove, nil, sent...), ok, ok) },
		func([]engine.Sent) { e.purge(q) },
		func([]engine.Sent) { e.clock.Advance(time.Hour) },
		func([]engine.Sent) {
			wantNextSweep(e.env, time.Hour)
			e.clock.Advance(time.Hour)
			e.drain()
		},
	} {
		sent := e.sendKeyed(q, "a:7 b:7")
		wantBlockingKey(e.env, q, 7, 7)
		if c := e.counts(q); !c.Oldest.Equal(e.clock.Now()) {
			t.Errorf("the oldest message is of %v, want %v", c.Oldest, e.clock.Now())
		}

		end(sent)
		wantBlockingKey(e.env, q, 0, 7)
		wantReceiveWithout(e.env, q, "")
		e.wantCounts(q, counts{})
		if statsOf(e.env, q).Bytes != 0 {
			t.Errorf("an empty queue has %d bytes, want 0", statsOf(e.env, q).Bytes)
		}
	}

	e.sendKeyed(q, "c:7")
	wantBlockingKey(e.env, q, 7, 7)
	e.delete(q)
	e.clock.Advance(time.Hour) // deduplication IDs may outlive their queue
	if r := e.drain(); !r.Next.IsZero() {
		t.Errorf("nothing is left and the next sweep is at %v, want the zero time", r.Next)
	}
}

func testUnreadableMoves(_ testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	target := e.create("target", e.kind)
	sent := e.sendKeyed(q, "a:7 b:7 c:7 d:7")
	wantBlockingKey(e.env, q, 7, 7)

	wantEdits(e.env, q, false, edits(engine.EditMove, target, sent[0]), ok)
	wantEdits(e.env, q, false, edits(engine.EditDeadLetter, target, sent[1]), ok)

	task := e.moves.start(q, target, 0)
	e.moves.drain()
	e.moves.want(q, task, engine.MoveCompleted, task.Failure, 2)
	wantBlockingKey(e.env, q, 0, 7)
	wantReceiveWithout(e.env, q, "")
	wantBlockingKey(e.env, target, 7, 7)
	wantReceiveWithout(e.env, target, "a b c d")
}

func testUnreadableDeadLetters(_ testing.TB, e kindEnv) {
	q, dead := e.createWithDLQ("q", "dead", e.kind)
	e.sendKeyed(q, "a:7")
	for range 3 {
		wantBlockingKey(e.env, q, 7, 7)
	}
	e.wantCounts(dead, counts{})
	e.wantReceiveFor(q, 0, "a")

	// Its receives are used up, and moving it needs no key.
	wantReceiveWithout(e.env, q, "", 7)
	e.wantCounts(dead, counts{Visible: 1})
	wantBlockingKey(e.env, q, 0, 7)
	wantBlockingKey(e.env, dead, 7, 7)
	wantReceiveWithout(e.env, dead, "a")
}

func testUnreadableInFlightLimit(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	e.sendKeyed(q, "a:7 b:7 c d e")

	p := engine.ReceiveParams{Queue: q.ID, Max: 1, InFlightLimit: 2, Unreadable: []engine.KeyID{7}}
	got := slices.Concat(receiveOn(e.env, p).Messages, receiveOn(e.env, p).Messages)
	r := receiveOn(e.env, p)
	if bodiesOf(got) != "c d" || !r.Limited {
		t.Fatalf("received %q and then %+v, want c, d and the limit", bodiesOf(got), r)
	}

	e.ackAll(q, got)
	wantReceiveWithout(e.env, q, "e", 7)

	p.InFlightLimit = 1
	p.Unreadable = nil
	if r := receiveOn(e.env, p); !r.Limited {
		t.Errorf("messages came back to a queue at its limit, and a receive gave %+v; want Limited", r)
	}
}

func testUnreadableBacklog(t testing.TB, e kindEnv) {
	n := 2500
	if testing.Short() {
		n = 1100
	}

	q := e.create("q", e.kind)
	var names []string
	for i := range n {
		names = append(names, fmt.Sprintf("%dx:7", i))
	}
	for part := range slices.Chunk(names, 100) {
		e.sendKeyed(q, strings.Join(part, " "))
	}
	e.sendKeyed(q, "a")
	e.ackAll(q, wantReceiveWithout(e.env, q, "a", 7))

	e.restart()
	e.sendKeyed(q, "b:8")
	p := engine.ReceiveParams{Queue: q.ID, Max: 100, Unreadable: []engine.KeyID{7}}
	if got := e.receiveAll(p).Messages; bodiesOf(got) != "b" {
		t.Fatalf("the backlog was passed by before, and the first receive gave %q; want b", bodiesOf(got))
	}
	e.wantCounts(q, counts{Visible: int64(n), InFlight: 1})

	seen := make(map[string]bool)
	for got := e.receiveRetrying(q, 100, time.Hour); len(got) > 0; got = e.receiveRetrying(q, 100, time.Hour) {
		for _, d := range got {
			seen[d.Body] = d.Receives == 1 && !seen[d.Body]
		}
	}
	for i := range n {
		if !seen[fmt.Sprint(i, "x")] {
			t.Fatalf("message %d did not come back exactly once", i)
		}
	}
}

func testUnreadableKeepsPosition(_ testing.TB, e *env) {
	q := e.create("q")
	k := kindEnv{env: e, message: message}
	k.sendKeyed(q, "a:7 b c:8 d:7 e f:8")
	e.release(q, refsOf(wantReceiveWithout(e, q, "b e", 7, 8))...)
	k.sendKeyed(q, "g:7 h")
	e.wantReceiveOne(q, "a")
	wantReceiveWithout(e, q, "b c d e f g h")
}

func testUnreadableNoisyGroup(_ testing.TB, e *env) {
	q := e.create("q")
	k := kindEnv{env: e, message: grouped}
	holdGroup(e, q, "a", noisyInFlight)
	k.sendKeyed(q, "a1:7 a2 b1:7 b2 c1:7 a3:7")
	wantReceiveWithout(e, q, "b2 a2", 7)
	wantReceiveWithout(e, q, "b1 c1 a1 a3")
}
