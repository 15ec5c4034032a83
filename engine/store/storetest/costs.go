package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// costTests compare the time of calls on a large queue with that on a small one. They take
// turns, so that both see the same machine.
func costTests() []test {
	return []test{
		{"Backlog", backlogCost(plainLayout, nil)},
		{"ManyGroups", backlogCost(fifoMany, nil)},
		{"LockedGroup", backlogCost(fifoOne, func(int) int { return 1 })},
		{"LockedGroups", backlogCost(fifoMany, func(n int) int { return n })},
		{"NoisyGroup", backlogCost(layout{groups: 1}, func(int) int { return 100 })},
		{"DueAtOnce", testCostDueAtOnce},
	}
}

// costSizes returns the sizes of the small and of the large queue.
func costSizes() [2]int { return [2]int{400, sized(40_000, 3000)} }

// wantSameCost times rounds of a call on each queue. It compares the 10th percentiles: the
// store's cost is in every sample, and other load only in some.
func wantSameCost(t testing.TB, queues [2]*engine.Queue, call func(*engine.Queue)) {
	t.Helper()
	const rounds = 30
	var took [2][]time.Duration
	for range rounds {
		for i, q := range queues {
			start := time.Now() //nolint:forbidigo // times the store
			call(q)
			took[i] = append(took[i], time.Since(start)) //nolint:forbidigo // as above
		}
	}
	small := slices.Sorted(slices.Values(took[0]))[rounds/10]
	large := slices.Sorted(slices.Values(took[1]))[rounds/10]
	t.Logf("%v with %v messages", []time.Duration{small, large}, costSizes())
	if large > 3*small { // a busy machine alone has given 1.7
		t.Error("the large queue costs over three times as much")
	}
}

// holdMany receives n messages for an hour. With reads of one row, a single receive of them
// all would take longer than a transaction may.
func holdMany(e *env, q *engine.Queue, n int) (held []engine.Delivery) {
	const step = 1000
	for len(held) < n {
		held = append(held, takeAll(e, q, min(step, n-len(held)), time.Hour)...)
	}
	return held
}

// backlogCost measures a send, a receive and a deletion of ten messages beside a backlog. held,
// unless nil, says how many of its n messages are in flight.
func backlogCost(l layout, held func(n int) int) func(testing.TB, *env) {
	return func(t testing.TB, e *env) {
		var queues [2]*engine.Queue
		for i, n := range costSizes() {
			queues[i] = e.create(fmt.Sprint("q", i), l.option)
			l.fill(e, queues[i], n)
			if held != nil {
				holdMany(e, queues[i], held(n))
			}
		}
		reopenIfPersistent(e)
		wantSameCost(t, queues, func(q *engine.Queue) {
			var ten []engine.NewMessage
			for _, body := range strings.Fields("a b c d e f g a b c") {
				ten = append(ten, l.message(body))
			}
			e.sendAll(q, ten...)
			e.ackAll(q, takeAll(e, q, 10, time.Minute))
		})
	}
}

// testCostDueAtOnce deletes the first of many messages that have the same deadline. Each time
// the store must find the next one to fall due, behind those that are gone.
func testCostDueAtOnce(t testing.TB, e *env) {
	var queues [2]*engine.Queue
	held := make(map[*engine.Queue][]engine.Delivery)
	for i, n := range costSizes() {
		q := e.create(fmt.Sprint("q", i))
		plainLayout.fill(e, q, n)
		held[q] = holdMany(e, q, n)
		queues[i] = q
	}
	reopenIfPersistent(e)
	wantSameCost(t, queues, func(q *engine.Queue) {
		e.ackAll(q, held[q][:10])
		held[q] = held[q][10:]
		e.expect(q, "")
	})
}
