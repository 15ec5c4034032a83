package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

func floodTests(f Features) []test {
	tests := []test{
		{"FromAHundredVisible", testFloodFromAHundredVisible},
		{"AboveOneTenth", testFloodAboveOneTenth},
		{"NeverStarves", testFloodNeverStarves},
		{"FloodsAlternate", testFloodsAlternate},
		{"GoesBeforeFailingMessages", testFloodGoesBeforeFailingMessages},
	}
	if !f.NoLargeTests && f.Bounded {
		tests = append(tests, test{"QuietPassesWithFewWorkers", testFloodQuietPassesWithFewWorkers})
	}
	return tests
}

// process receives up to n messages and deletes them.
func process(e *env, q *engine.Queue, n int) []engine.Delivery {
	e.t.Helper()
	got := e.receiveFor(q, n, time.Hour)
	e.wantAck(q, engine.RejectStale, refsOf(got), slices.Repeat([]int{ok}, len(got))...)
	return got
}

func testFloodFromAHundredVisible(t testing.TB, e *env) {
	q := e.create("q")
	sendTo(e, q, "a", numbered("a", 99))
	sendTo(e, q, "b", "b1")
	e.wantReceiveUpTo(q, 2, 0, "a0 a1")

	sendTo(e, q, "a", "a99")
	e.restart()
	first := e.wantReceiveUpTo(q, 2, 0, "b1 a0")

	for i, want := range []bool{false, true} {
		status, err := e.store.DeliveryStatus(t.Context(), q.ID, first[i].Sequence)
		if err != nil || status.Noisy != want {
			t.Errorf("DeliveryStatus of %s = %+v, %v; want Noisy to be %v", first[i].Body, status, err, want)
		}
	}
}

func testFloodAboveOneTenth(_ testing.TB, e *env) {
	q := e.create("q")
	sendTo(e, q, "a", numbered("a", 100))
	sendTo(e, q, "", numbered("b", 899))
	e.wantReceiveUpTo(q, 1, 0, "b0")

	sendTo(e, q, "", "b899")
	e.wantReceiveUpTo(q, 1, 0, "a0")
}

// testFloodNeverStarves keeps other groups' messages waiting all the time.
func testFloodNeverStarves(t testing.TB, e *env) {
	for i, sizes := range [][]int{{1}, {2}, {5}, {10}, {11}, {1, 10}, {9, 1}, {3, 8}, {25}} {
		q := e.create(fmt.Sprint("q", i))
		sendTo(e, q, "flood", numbered("flood", 150))
		sendTo(e, q, "quiet", numbered("quiet", 90))

		var all []string
		for n := 0; len(all) < 50; n++ {
			for _, d := range process(e, q, sizes[n%len(sizes)]) {
				all = append(all, d.Body)
			}
		}

		got := slices.DeleteFunc(slices.Clone(all), func(body string) bool { return strings.HasPrefix(body, "quiet") })
		if want := numbered("flood", len(all)/10); strings.Join(got, " ") != want {
			t.Errorf("%d deliveries in batches of %v included %q, want %q", len(all), sizes, got, want)
		}
	}
}

func testFloodsAlternate(_ testing.TB, e *env) {
	q := e.create("q")
	sendTo(e, q, "a", numbered("a", 300))
	sendTo(e, q, "b", numbered("b", 110))
	for _, want := range strings.Fields("a0 b0 a1 b1") {
		e.wantReceiveUpTo(q, 1, time.Hour, want)
	}
	e.wantReceiveUpTo(q, 4, time.Hour, "a2 b2 a3 b3")
}

// testFloodGoesBeforeFailingMessages checks that a quiet group's poison message cannot occupy the consumers.
func testFloodGoesBeforeFailingMessages(_ testing.TB, e *env) {
	q := e.create("q")
	sendTo(e, q, "a", numbered("a", 110))
	sendTo(e, q, "b", "poison")
	for range maxReceivesBeforeLate + 1 {
		e.wantReceiveUpTo(q, 1, 0, "poison")
	}
	e.wantReceiveUpTo(q, 3, time.Hour, "a0 a1 a2")
}

func testFloodQuietPassesWithFewWorkers(t testing.TB, e *env) {
	const flood, perSend, mostDeliveries = 100_000, 1000, 20
	q := e.create("q")
	for range flood / perSend {
		sendTo(e, q, "flood", numbered("flood", perSend))
	}

	batches := []int{1, 10}
	if e.h.Features.Partitioned {
		batches = []int{1} // each of the other partitions may deliver a batch first
	}

	for _, workers := range []int{1, 4, 29} {
		for _, batch := range batches {
			// The worker that has held its messages for longest deletes them, and receives again.
			held := make([][]engine.Delivery, workers)
			finish := func(worker int) {
				if n := len(held[worker]); n > 0 {
					e.wantAck(q, engine.RejectStale, refsOf(held[worker]), slices.Repeat([]int{ok}, n)...)
				}
			}
			for worker := range workers {
				held[worker] = e.receiveFor(q, batch, time.Hour)
			}

			// Ten messages meet every position in the cycle of turns.
			next := 0
			for range floodTurn {
				sendTo(e, q, "quiet", "quiet")
				var got []engine.Delivery
				for len(got) < mostDeliveries && !slices.ContainsFunc(got, isQuiet) {
					finish(next)
					held[next] = e.receiveFor(q, batch, time.Hour)
					got = append(got, held[next]...)
					next = (next + 1) % workers
				}
				if !slices.ContainsFunc(got, isQuiet) {
					t.Fatalf("%d workers with batches of %d received %q, want the quiet message among them", workers, batch, bodiesOf(got))
				}
			}

			for worker := range workers {
				finish(worker)
			}
		}
	}
}

func isQuiet(d engine.Delivery) bool { return d.Group == "quiet" }

// makeFlood lets one or two groups flood a queue for some calls. The queue has more than maxRandomMessages meanwhile, so
// the clock stands still, and a purge ends the flood.
func (rt *randomTest) makeFlood() {
	q := rt.queue()
	if q == nil || q.deleted || q.kind == engine.FIFO || rt.view.size(q) > maxRandomMessages/2 || !rt.gen.chance(3) {
		return
	}

	// Whether an unreadable message counts toward a flood is unspecified, so these groups have no keys.
	send := func(n int, groups ...string) {
		messages := make([]engine.NewMessage, n)
		for i := range messages {
			messages[i] = rt.gen.newMessage(q)
			messages[i].Group = pick(rt.gen, groups...)
			messages[i].Key = 0
			messages[i].Delay = new(time.Duration(0))
		}
		rt.sendAll(q, messages)
	}
	for _, groups := range pick(rt.gen, [][]string{{"x"}}, [][]string{{"x"}, {"y"}}, [][]string{{"x", "y"}, {"x", "y"}}) {
		send(floodBacklog+rt.gen.rng.IntN(40), groups...)
	}

	for range 20 {
		if rt.gen.chance(3) {
			send(pick(rt.gen, 1, 3, 12), "", "g", "h", "x")
		}
		timeout := pick(rt.gen, 0, time.Hour, time.Hour)
		rt.receive(q, engine.ReceiveParams{Max: pick(rt.gen, 1, 1, 2, 3, 10, 11, 20), Visibility: &timeout})
		if rt.gen.chance(2) {
			pick(rt.gen, rt.acknowledgeIn, rt.acknowledgeIn, rt.releaseIn)(q)
		}
	}
	rt.purgeWith(q, 0)
}
