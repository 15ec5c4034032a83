package requestlog_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway/gatewaytest"
	"queues/gateway/requestlog"
)

// pollFrom records a receive by a principal from the nth of its addresses.
func (e *env) pollFrom(name string, n int, queue engine.QueueID) {
	trace := e.Begin(requestlog.Who{Name: name, Address: fmt.Sprintf("10.0.%d.%d", n/256, n%256)})
	trace.Opened(engine.ActionReceive, engine.QueueName{}, &engine.Queue{ID: queue})
}

func labelsOf(callers requestlog.Callers) (labels []string) {
	for _, c := range callers.List {
		labels = append(labels, c.Label())
	}
	return labels
}

func TestCallersCountTheLastMinute(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	q := e.create("q", "")
	for range 95 {
		e.do("shop", "SendMessage", "q", body)
		e.clock.Advance(time.Second)
	}
	_, handle := e.receive("worker", "q")
	e.do("worker", "DeleteMessage", "q", handle)

	shop := e.Senders(q).List[0]
	wantEqual(t, "the sender's total", shop.Total, requestlog.Counts{Messages: 95})
	wantEqual(t, "the sender's last minute", shop.Minute, requestlog.Counts{Messages: 60})
	wantEqual(t, "the sender's last call", shop.Last, e.clock.Now().Add(-time.Second))
	wantEqual(t, "the receiver's last minute", e.Receivers(q).List[0].Minute, requestlog.Counts{Messages: 1, Deletes: 1})

	e.clock.Advance(time.Hour)
	wantEqual(t, "the sender's last minute, an hour later", e.Senders(q).List[0].Minute, requestlog.Counts{})

	e.do("admin", "DeleteQueue", "q")
	wantEqual(t, "the senders of a deleted queue", e.Senders(q).List, nil)
	wantEqual(t, "the receivers of a deleted queue", e.Receivers(q).List, nil)
}

func TestWorkersNeverDisplaceASender(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name string
		// worker returns the principal of the nth worker.
		worker        func(n int) string
		wantReceivers int
		wantAddresses int
	}{
		{name: "OnePrincipal", worker: func(int) string { return "worker" }, wantReceivers: 1, wantAddresses: 300},
		{name: "Anonymous", worker: func(int) string { return "" }, wantReceivers: 1, wantAddresses: 300},
		{name: "KeyForEachWorker", worker: strconv.Itoa, wantReceivers: 16, wantAddresses: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, gatewaytest.Options{})
			start := e.clock.Now()
			q := e.create("q", "")
			e.do("nightly", "SendMessage", "q", body)
			for n := range 300 {
				e.clock.Advance(time.Second)
				e.pollFrom(test.worker(n), n, q)
			}

			senders := e.Senders(q)
			wantEqual(t, "the senders", labelsOf(senders), []string{"nightly"})
			wantEqual(t, "the start of the list of senders", senders.Since, start)
			wantEqual(t, "whether the senders are cut", senders.Cut, false)

			receivers := e.Receivers(q).List
			wantEqual(t, "the number of receivers", len(receivers), test.wantReceivers)
			wantEqual(t, "the first receiver's addresses", len(receivers[0].Addresses), test.wantAddresses)
		})
	}
}

func TestCutListSaysSinceWhenItIsComplete(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	start := e.clock.Now()
	topic := engine.QueueName{Namespace: home, Name: "events"}
	for n := 1; n <= 20; n++ {
		e.clock.Advance(time.Second)
		e.RecordPublish(topic, requestlog.Who{Name: strconv.Itoa(100 + n)}, 1)
	}

	got := e.Publishers(topic)
	wantEqual(t, "the number of publishers", len(got.List), 16)
	wantEqual(t, "the oldest publisher", got.List[0].Name, "105")
	wantEqual(t, "whether the list is cut", got.Cut, true)
	wantEqual(t, "the start of the list", got.Since, start.Add(4*time.Second))
}

func TestAddressesAreBounded(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	for n := range 1100 {
		e.clock.Advance(time.Millisecond)
		e.pollFrom("worker", n, idOf(0))
	}

	got := e.Receivers(idOf(0)).List[0]
	wantEqual(t, "the number of addresses", len(got.Addresses), 1000)
	wantEqual(t, "HasMoreAddresses", got.HasMoreAddresses, true)
	wantEqual(t, "the newest address", got.Addresses[0].Address, "10.0.4.75")
	wantEqual(t, "the oldest address", got.Addresses[999].Address, "10.0.0.100")
}

func TestEvictedListDoesNotClaimToBeComplete(t *testing.T) {
	t.Parallel()
	e := newEnv(t, gatewaytest.Options{})
	start := e.clock.Now()
	e.clock.Advance(time.Second)
	lastCall := e.clock.Now()
	e.pollFrom("rare", 0, idOf(1))

	for i := 2; i < 70_000; i++ {
		if i%10_000 == 2 {
			e.clock.Advance(time.Second)
			e.pollFrom("busy", 0, idOf(0))
		}
		e.pollFrom("busy", 0, idOf(i))
	}

	evicted := e.Receivers(idOf(1))
	if len(evicted.List) != 0 || evicted.Since.Before(lastCall) {
		t.Errorf("Receivers(an unused queue) = %v since %v, want none since %v or later", labelsOf(evicted), evicted.Since, lastCall)
	}
	wantEqual(t, "the start of the list of a queue in use", e.Receivers(idOf(0)).Since, start)
	wantEqual(t, "the receivers of a recent queue", labelsOf(e.Receivers(idOf(40_000))), []string{"busy"})
}
