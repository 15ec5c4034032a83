package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"queues/engine"
)

func statsTests() []test {
	return []test{
		{"SelectsQueues", testStatsSelectsQueues},
		{"Minutes", testStatsMinutes},
		{"AnHourOfMinutes", testStatsAnHourOfMinutes},
		{"Since", testStatsSince},
		{"Changed", testStatsChanged},
	}
}

// namesIn returns the names of the queues in a result, sorted.
func namesIn(r engine.StatsResult) string {
	var names []string
	for _, s := range r.Queues {
		names = append(names, s.Queue.Name.Name)
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func inRegion(p *engine.CreateQueueParams)  { p.Name.Region = "eu-west-1" }
func inAccount(p *engine.CreateQueueParams) { p.Name.Account = "111111111111" }

func testStatsSelectsQueues(t testing.TB, e *env) {
	a := e.create("a")
	far := e.create("far", inRegion)
	e.create("b")
	e.create("other", inAccount)
	e.send(a, "m")

	for given, want := range map[*engine.StatsParams]string{
		{}:                     "a b far other",
		{Since: "no revision"}: "a b far other",
		{Queue: far.ID}:        "far",
		{Queue: a.ID}:          "a",
	} {
		p := *given
		r := readStats(e, p)
		if got := namesIn(r); got != want || r.Partial || !r.Now.Equal(e.clock.Now()) {
			t.Errorf("Stats(%+v) gave %q at %v, partial: %v; want %q", p, got, r.Now, r.Partial, want)
		}
		if slices.ContainsFunc(r.Queues, func(s engine.QueueStats) bool { return len(s.Minutes) > 0 }) {
			t.Errorf("Stats(%+v) gave minutes, want none", p)
		}
	}

	taken := map[engine.QueueID]int{}
	r := readStats(e, engine.StatsParams{Minutes: true, TakeMinutes: func(id engine.QueueID, minutes []engine.Point) { taken[id] = len(minutes) }})
	if taken[a.ID] != 1 || slices.ContainsFunc(r.Queues, func(s engine.QueueStats) bool { return s.Minutes != nil }) {
		t.Errorf("TakeMinutes got %d minutes, want 1 and none in the result", taken[a.ID])
	}
}

func testStatsMinutes(t testing.TB, e *env) {
	q := e.create("q", withTimeout(12*time.Hour))
	start := e.clock.Now().Truncate(time.Minute).Add(time.Minute)
	at := func(d time.Duration) {
		e.clock.Set(start.Add(d))
		e.drain()
	}

	at(0)
	e.send(q, "a b c")
	at(time.Minute - time.Millisecond)
	got := e.receive(q, 2)
	e.restart()

	at(time.Minute)
	e.ackAll(q, got[:1])
	at(3 * time.Minute)
	e.countsNow(q)

	at(5 * time.Minute)
	e.purge(q)
	e.restart()

	first := engine.Counts{Visible: 1, InFlight: 2, Oldest: start}
	second := engine.Counts{Visible: 1, InFlight: 1, Oldest: start}
	want := []engine.Point{
		{
			Start:  start,
			Totals: engine.Totals{Sent: 3, SentBytes: 3, Received: 2},
			Last:   first,
			Peak:   engine.Peak{Visible: 3, InFlight: 2},
		},
		{
			Start:  start.Add(time.Minute),
			Totals: engine.Totals{Deleted: 1, Processed: 1, ProcessingMS: 1},
			Last:   second,
			Before: first,
			Peak:   engine.Peak{Visible: 1, InFlight: 2, Age: time.Minute},
		},
		{
			Start:  start.Add(5 * time.Minute),
			Before: second,
			Peak:   engine.Peak{Visible: 1, InFlight: 1, Age: 5 * time.Minute},
			Marks:  engine.Purged,
		},
	}

	for gone, after := range []time.Duration{60, 61, 62, 66} {
		at(after * time.Minute)
		if d := cmp.Diff(want[gone:], statsOf(e, q).Minutes, cmpopts.EquateEmpty()); d != "" {
			t.Errorf("after %d minutes (-want +got):\n%s", after, d)
		}
	}
}

func testStatsAnHourOfMinutes(t testing.TB, e *env) {
	q := e.create("q")
	for range 100 {
		e.clock.Advance(time.Minute)
		e.send(q, "m")
		e.drain()
	}
	minutes := statsOf(e, q).Minutes
	if len(minutes) != engine.KeptMinutes+1 {
		t.Fatalf("Stats returned %d minutes, want an hour and the current one", len(minutes))
	}
	for i, m := range minutes {
		start := firstKeptMinute(e.clock.Now()).Add(time.Duration(i) * time.Minute)
		wantTime(t, fmt.Sprint("Start of minute ", i), m.Start, start)
		wantEqual(t, fmt.Sprint("Sent of minute ", i), m.Sent, 1)
		wantEqual(t, fmt.Sprint("Last.Visible of minute ", i), m.Last.Visible, int64(40+i))
	}
}

// mirror maintains a copy of a store's statistics from partial results.
type mirror struct {
	revision engine.Revision
	queues   map[engine.QueueID]engine.QueueStats
}

func (m *mirror) update(e *env) engine.StatsResult {
	e.t.Helper()
	r := readStats(e, engine.StatsParams{Since: m.revision, Minutes: true})
	m.revision = r.Revision
	if !r.Partial {
		m.queues = make(map[engine.QueueID]engine.QueueStats)
	}

	for id, s := range m.queues {
		s.Minutes = mergeMinutes(s.Minutes, nil, r.Now)
		m.queues[id] = s
	}
	for _, s := range r.Queues {
		s.Minutes = mergeMinutes(m.queues[s.Queue.ID].Minutes, s.Minutes, r.Now)
		m.queues[s.Queue.ID] = s
	}
	for _, id := range r.Deleted {
		delete(m.queues, id)
	}
	return r
}

// follow updates the mirror, and checks that it matches a full result.
func (m *mirror) follow(e *env) engine.StatsResult {
	e.t.Helper()
	r := m.update(e)
	whole := mirror{}
	whole.update(e)
	if d := cmp.Diff(whole.queues, m.queues, cmpopts.EquateEmpty()); d != "" {
		e.t.Fatalf("partial results differ from a whole one (-whole +partial):\n%s", d)
	}
	return r
}

// everyChange returns steps that change a queue in each way, one after the other.
func everyChange(e *env) []func() {
	var q *engine.Queue
	return []func(){
		func() { q = e.create("q") },
		func() { e.send(q, "a b") },
		func() {
			e.send(q, "c")
			e.clock.Advance(time.Minute)
			e.receive(q, 1)
		},
		func() {
			e.clock.Advance(time.Minute)
			e.drain()
		},
		func() { e.ackAll(q, e.receive(q, 1)) },
		func() { e.update(q, func(q *engine.Queue) { q.Delay = time.Second }) },
		func() { e.purge(q) },
		func() {
			e.clock.Advance(time.Second)
			e.purge(q) // the queue is empty, so only the time of its last purge changes
		},
		func() { e.delete(q) },
	}
}

func testStatsSince(t testing.TB, e *env) {
	quiet := e.create("quiet")
	e.send(quiet, "m")
	var m mirror
	m.follow(e)
	for i, change := range everyChange(e) {
		change()
		if r := m.follow(e); !r.Partial || strings.Contains(namesIn(r), "quiet") {
			t.Errorf("Stats after change %d returned %q, partial: %v; want a partial result without the quiet queue", i, namesIn(r), r.Partial)
		}
	}
	e.delete(quiet)
	e.restart()
	m.follow(e)
}

func testStatsChanged(t testing.TB, e *env) {
	idle := e.create("idle")
	for i, change := range everyChange(e) {
		revision := readStats(e, engine.StatsParams{}).Revision
		early := e.store.Changed(revision)
		e.wantReceive(idle, "")
		e.counts(idle)
		select {
		case <-early:
			t.Fatalf("Changed told of change %d before it happened", i)
		default:
		}

		change()
		if e.h.Features.Nodes > 1 {
			<-early // another node's commit may take a second
		}
		for _, c := range []<-chan struct{}{early, e.store.Changed(revision), e.store.Changed("")} {
			select {
			case <-c:
			default:
				t.Fatalf("Changed did not tell of change %d", i)
			}
		}
	}
}
