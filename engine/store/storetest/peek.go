package storetest

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
)

func peekTests() []test {
	return append(forKinds([]kindTest{{"ByArrival", testPeekByArrival}}), []test{
		{"ChangesNothing", testPeekChangesNothing},
		{"OrderAndPages", testPeekOrderAndPages},
		{"StatesFollowTheClock", testPeekStatesFollowTheClock},
		{"FIFODelay", testPeekFIFODelay},
		{"DeadLetter", testPeekDeadLetter},
		{"HidesExpiredAndPurged", testPeekHidesExpiredAndPurged},
		{"Bytes", testPeekBytes},
		{"Ahead", testPeekAhead},
		{"Noisy", testPeekNoisy},
		{"BlockedGroups", testPeekBlockedGroups},
	}...)
}

// peekAll returns all pages of a peek, with whole bodies.
func peekAll(e *env, q *engine.Queue, p engine.PeekParams) (all []engine.Peeked) {
	e.t.Helper()
	p.Queue = q.ID
	p.BodyBytes = engine.WholeBody
	if p.Limit == 0 {
		p.Limit = engine.MaxPeek
	}

	for range maxSweeps {
		page, err := e.store.Peek(e.t.Context(), p)
		if err != nil || len(page.Messages) > min(p.Limit, page.Scanned) {
			e.t.Fatalf("Peek(%+v) returned %d of %d messages: %v; want no error, and no more than the limit or the number scanned",
				p, len(page.Messages), page.Scanned, err)
		}
		all = append(all, page.Messages...)
		if p.After = page.Next; p.After == 0 {
			return all
		}
	}
	e.t.Fatal("the pages of a peek do not end")
	return nil
}

// wantPeek checks that a peek returns the given bodies, in order.
func wantPeek(e *env, q *engine.Queue, p engine.PeekParams, want string) []engine.Peeked {
	e.t.Helper()
	all := peekAll(e, q, p)
	var bodies []string
	for _, m := range all {
		bodies = append(bodies, m.Body)
	}
	if got := strings.Join(bodies, " "); got != want {
		e.t.Fatalf("Peek(%+v) found %q, want %q", p, got, want)
	}
	return all
}

func wantStates(e *env, q *engine.Queue, visible, inFlight, delayed string) {
	e.t.Helper()
	wantPeek(e, q, engine.PeekParams{State: engine.StateVisible, Limit: 1}, visible)
	wantPeek(e, q, engine.PeekParams{State: engine.StateInFlight, Limit: 1}, inFlight)
	wantPeek(e, q, engine.PeekParams{State: engine.StateDelayed, Limit: 1}, delayed)
}

func wantDeliveryStatus(e *env, q *engine.Queue, m engine.Sent, want engine.DeliveryStatus) {
	e.t.Helper()
	if got, err := e.store.DeliveryStatus(e.t.Context(), q.ID, m.Sequence); err != nil || got != want {
		e.t.Fatalf("Standing is %+v (%v), want %+v", got, err, want)
	}
}

func testPeekChangesNothing(t testing.TB, e *env) {
	q, _ := e.createWithDLQ("q", "dead")
	e.send(q, "a b")
	for range 100 {
		wantPeek(e, q, engine.PeekParams{}, "a b")
	}
	if got := e.wantReceive(q, "a b")[0].Receives; got != 1 {
		t.Errorf("Receive returned %d receives, want 1", got)
	}
}

func testPeekOrderAndPages(_ testing.TB, e *env) {
	q := e.create("q")
	other := e.create("other")
	a := e.send(q, "a")[0].Sequence
	e.sendLater(q, time.Minute, "b")
	foreign := e.send(other, "u v w x y z")[5].Sequence
	c := e.sendGrouped(q, "c")[0].Sequence
	e.send(q, "d e")

	for limit := range 7 {
		wantPeek(e, q, engine.PeekParams{Limit: limit}, "a b c d e")
		wantPeek(e, q, engine.PeekParams{Limit: limit, Newest: true}, "e d c b a")
	}

	wantPeek(e, q, engine.PeekParams{After: c}, "d e")
	wantPeek(e, q, engine.PeekParams{After: c, Newest: true}, "b a")
	wantPeek(e, q, engine.PeekParams{After: math.MaxUint64}, "")
	wantPeek(e, q, engine.PeekParams{After: math.MaxUint64, Newest: true}, "e d c b a")

	chosen := []uint64{c, 0, a, c, foreign, math.MaxUint64}
	wantPeek(e, q, engine.PeekParams{Sequences: chosen}, "a c")
	wantPeek(e, q, engine.PeekParams{Sequences: chosen, Newest: true, Limit: 1}, "c a")
}

func testPeekStatesFollowTheClock(_ testing.TB, e *env) {
	q := e.create("q")
	e.send(q, "a b c")
	e.sendLater(q, time.Minute, "d")
	e.wantReceiveUpTo(q, 2, time.Minute, "a b")
	e.clock.Advance(time.Minute - time.Millisecond)
	wantStates(e, q, "c", "a b", "d")
	wantPeek(e, q, engine.PeekParams{State: engine.StateInFlight, Newest: true}, "b a")
	e.clock.Advance(time.Millisecond)
	wantStates(e, q, "a b c d", "", "")
}

func testPeekFIFODelay(_ testing.TB, e *env) {
	q := e.fifo("q")
	e.sendGrouped(q, "a1 b1")
	e.wantReceiveUpTo(q, 1, 0, "a1")
	e.update(q, func(q *engine.Queue) { q.Delay = time.Minute })
	wantStates(e, q, "a1", "", "b1")
	e.clock.Advance(time.Minute)
	wantStates(e, q, "a1 b1", "", "")
}

func testPeekDeadLetter(t testing.TB, e *env) {
	q, dead := e.createWithDLQ("q", "dead", withRetention(time.Hour))
	n := message("body")
	start := e.clock.Now()
	n.Sender = "me"
	n.Trace = "trace"
	n.Attributes = []engine.Attribute{{Name: "n", Type: "String", Value: []byte("v")}}

	e.sendAll(q, n)
	for _, bodies := range []string{"body", ""} {
		e.clock.Advance(time.Second)
		e.wantReceiveRetrying(q, 1, 0, bodies)
	}
	e.clock.Advance(time.Second)
	d := e.wantReceiveOnly(dead, "body")

	want := []engine.Peeked{{
		Message:       n.Message,
		Sequence:      d.Sequence,
		BodyBytes:     4,
		Bytes:         12,
		StoredBytes:   storedSize(n.Message),
		State:         engine.StateInFlight,
		Until:         d.Deadline,
		Sent:          start,
		SentTimestamp: start,
		FirstReceived: start.Add(time.Second),
		Arrived:       start.Add(2 * time.Second),
		Expires:       start.Add(dead.Retention),
		LastReceived:  e.clock.Now(),
		Receives:      2,
		ReceivesHere:  1,
		Source:        q.Name,
	}}
	if d := cmp.Diff(want, peekAll(e, dead, engine.PeekParams{})); d != "" {
		t.Errorf("Peek of the dead letter (-want +got):\n%s", d)
	}

	e.clock.Set(start.Add(time.Hour))
	wantPeek(e, dead, engine.PeekParams{}, "")
	wantEdits(e, dead, true, []engine.Edit{{Sequence: d.Sequence, Op: engine.EditMove, Target: q.ID}}, editGone)
}

func testPeekHidesExpiredAndPurged(t testing.TB, e *env) {
	q := e.create("q", withRetention(time.Minute))
	a := e.send(q, "a")[0]
	e.clock.Advance(time.Minute - time.Millisecond)
	b := e.send(q, "b")[0]
	wantPeek(e, q, engine.PeekParams{}, "a b")

	e.clock.Advance(time.Millisecond)
	e.clock.SetTrusted(false)
	wantPeek(e, q, engine.PeekParams{}, "a b")
	e.clock.SetTrusted(true)
	wantPeek(e, q, engine.PeekParams{Limit: 1}, "b")

	e.update(q, func(q *engine.Queue) { q.Retention = time.Hour })
	_, err := e.store.DeliveryStatus(t.Context(), q.ID, a.Sequence)
	wantCode(t, "DeliveryStatus", err, engine.MessageGone)
	wantEdits(e, q, true, edits(engine.EditRemove, nil, a), editGone)

	e.purge(q)
	e.send(q, "c d")
	wantPeek(e, q, engine.PeekParams{}, "c d")
	wantPeek(e, q, engine.PeekParams{Sequences: []uint64{b.Sequence}}, "")
	wantEdits(e, q, true, edits(engine.EditRemove, nil, b), editGone)
}

func testPeekBytes(t testing.TB, e *env) {
	q := e.create("q")
	body := strings.Repeat("ü", engine.MaxPeekBytes/8)
	e.sendAll(q, message(body), message(body), message(body), message(body), message("last"))
	for _, cut := range []int{0, 3} {
		page, err := e.store.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 10, BodyBytes: cut})
		n := len(page.Messages)
		if err != nil || n < 1 || n > 4 || page.Next == 0 {
			t.Fatalf("Peek returned %d messages, next %d, %v; want 1 to 4 and a next page", n, page.Next, err)
		}
		if m := page.Messages[0]; m.Body != body[:cut] || m.BodyBytes != len(body) {
			t.Errorf("Peek returned %d of %d bytes, want %d of %d", len(m.Body), m.BodyBytes, cut, len(body))
		}
	}
}

func testPeekAhead(_ testing.TB, e *env) {
	q := e.create("q")
	late := e.send(q, "late")[0]
	for i := range 3 {
		e.wantReceiveFor(q, 0, "late")
		wantDeliveryStatus(e, q, late, engine.DeliveryStatus{Late: i == 2})
	}
	sent := e.send(q, strings.Repeat("m ", engine.MaxCounted+3))[1:]
	e.wantReceiveOne(q, "m")
	for _, n := range []int{0, 1, engine.MaxCounted} {
		wantDeliveryStatus(e, q, sent[n], engine.DeliveryStatus{Ahead: n})
	}
	wantDeliveryStatus(e, q, sent[engine.MaxCounted+1], engine.DeliveryStatus{Ahead: engine.MaxCounted, More: true})
}

func testPeekNoisy(_ testing.TB, e *env) {
	q := e.create("q")
	sent := e.sendGrouped(q, strings.Repeat("a1 ", noisyInFlight+1)+"b1")[noisyInFlight:]
	e.receive(q, noisyInFlight-1)
	wantDeliveryStatus(e, q, sent[0], engine.DeliveryStatus{Ahead: 1})
	e.receive(q, 1)
	wantDeliveryStatus(e, q, sent[0], engine.DeliveryStatus{Noisy: true})
	wantDeliveryStatus(e, q, sent[1], engine.DeliveryStatus{Ahead: 1})
}

func testPeekBlockedGroups(t testing.TB, e *env) {
	q := e.fifo("q")
	want := func(limit int, want ...engine.BlockedGroup) {
		t.Helper()
		got, err := e.store.BlockedGroups(t.Context(), q.ID, limit)
		if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" || err != nil {
			t.Fatalf("BlockedGroups: error %v, diff (-want +got):\n%s", err, d)
		}
	}

	heads := e.sendGrouped(q, "a1 b1 c1")
	e.wantReceiveFor(q, 0, "a1 b1 c1")
	e.clock.Advance(time.Second)
	behind := e.sendGrouped(q, "a2 a3 b2")
	want(10)

	a := engine.BlockedGroup{Group: "a", Head: heads[0].Sequence, Receives: 2, Behind: 2, Since: e.clock.Now()}
	b := engine.BlockedGroup{Group: "b", Head: heads[1].Sequence, Receives: 2, Behind: 1, Since: e.clock.Now()}
	e.wantReceiveOne(q, "a1")
	e.wantReceiveFor(q, 0, "b1 b2 c1")
	want(10, a, b)
	want(1, a)
	wantDeliveryStatus(e, q, behind[1], engine.DeliveryStatus{WaitsFor: a.Head, Ahead: 3})
	wantDeliveryStatus(e, q, behind[2], engine.DeliveryStatus{Ahead: 4})
}

func testPeekByArrival(t testing.TB, e kindEnv) {
	q := e.create("q", e.kind)
	start := e.clock.Now()
	for _, letters := range []string{"abc", "defg", "", "h", "ijk"} {
		e.put(q, letters)
		e.clock.Advance(time.Minute)
	}

	minute := func(n int) time.Time { return start.Add(time.Duration(n) * time.Minute) }
	for _, c := range []struct {
		arrival engine.TimeRange
		want    string
	}{
		{arrival: engine.TimeRange{From: minute(1), Before: minute(4)}, want: "defgh"},
		{arrival: engine.TimeRange{From: minute(1).Add(time.Microsecond), Before: minute(4).Add(time.Microsecond)}, want: "hijk"},
		{arrival: engine.TimeRange{From: minute(2)}, want: "hijk"},
		{arrival: engine.TimeRange{Before: minute(1)}, want: "abc"},
		{arrival: engine.TimeRange{From: minute(2), Before: minute(3)}, want: ""},
		{arrival: engine.TimeRange{From: minute(5)}, want: ""},
		{arrival: engine.TimeRange{Before: minute(0)}, want: ""},
	} {
		for _, newest := range []bool{false, true} {
			var got []string
			scanned := 0
			p := engine.PeekParams{Queue: q.ID, Arrival: c.arrival, Newest: newest, Limit: 2, BodyBytes: 1}
			for more := true; more; more = p.After != 0 {
				page, err := e.store.Peek(t.Context(), p)
				if err != nil {
					t.Fatalf("Peek: %v", err)
				}
				for _, m := range page.Messages {
					got = append(got, m.Body)
				}
				scanned += page.Scanned
				p.After = page.Next
			}

			slices.Sort(got)
			if strings.Join(got, "") != c.want || scanned != len(c.want) {
				t.Errorf("Peek(%v, newest: %t) found %q and scanned %d messages, want only %q", c.arrival, newest, got, scanned, c.want)
			}
		}
	}
}
