package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/gateway/admin/apitypes"
)

func TestQueuesAreOrderedAndFiltered(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.get("/api/queues").wantFields("queues", "[]", "total", 0)

	for _, name := range []string{"dlq", "old", "left", "Busy", "a.fifo"} {
		e.create(name)
	}
	e.create("held", func(s *engine.Settings) { s.Paused = true })
	e.create("pay", redrive("dlq", 1))

	e.send("old", "m")
	e.advance(time.Second)
	e.sendMany("left", 3)
	e.consume("left", 1)
	e.advance(10 * time.Minute)
	e.sendDeadLetters("pay", 10)
	e.sendMany("Busy", 11)

	for query, want := range map[string]string{
		"":                      "[pay left old dlq Busy a.fifo held]",
		"order=name":            "[Busy a.fifo dlq held left old pay]",
		"order=visible&limit=3": "[Busy dlq left]",
		"order=oldest&limit=3":  "[old left dlq]",
		"order=sent&limit=2":    "[Busy pay]",
		"show=main":             "[pay left old Busy a.fifo held]",
		"show=need_attention":   "[pay left]",
		"show=fifo":             "[a.fifo]",
		"show=paused":           "[held]",
		"show=idle":             "[a.fifo held]",
		"find=bUS":              "[Busy]",
		"find=fifo+A":           "[a.fifo]",
		"find=l+D&order=name":   "[dlq held old]",
	} {
		e.get("/api/queues?"+query).wantFields("queues.*.name", want, "summary", "map[all:7 deadLetters:10 fifo:1 idle:2 main:6 needAttention:2 paused:1]")
	}

	for _, query := range []string{"order=x", "show=x", "limit=0", "limit=1001", "after=x", "fnd=a", "find=a&find=b", "in=/", "in=eu-west-1,1", "find=%zz"} {
		e.do("GET", "/api/queues?"+query, nil).wantError(400, "invalid_request")
	}
}

func TestPagesHaveEachQueueOnce(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	want := make([]string, 42)
	for i := range want {
		want[i] = fmt.Sprint("q", i*11%len(want))
		e.create(want[i])
		e.send(want[i], "m")
		e.clock.Advance(time.Second)
	}

	var got []string
	for pages, after := 1, ""; ; pages++ {
		var list apitypes.QueueList
		e.get("/api/queues?limit=7&after="+after).wantFields("queues.#", 7, "total", 43-pages).into(&list)
		for _, q := range list.Queues {
			got = append(got, q.Name)
		}
		if after = list.Next; after == "" {
			break
		}
		e.must(e.open(got[len(got)-1], engine.ActionDelete).Delete(t.Context())) // the cursor outlives its queue
	}

	if !slices.Equal(got, want) {
		t.Errorf("the pages list the queues %v, want %v", got, want)
	}
}

func TestDeadLetterQueuesFullestFirst(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("few")
	e.create("many")
	e.create("a", redrive("few", 1))
	e.create("b", redrive("many", 1))
	e.create("c", redrive("many", 1))

	e.sendDeadLetters("b", 3)
	e.advance(2 * time.Hour)
	e.sendDeadLetters("c", 2)
	e.sendDeadLetters("a", 1)

	e.get("/api/dead-letters").wantFields("count", 6, "hour", 3, "queues.*.name", "[many few]", "queues.*.count", "[5 1]", "queues.*.hour", "[2 1]",
		"queues.0.sources", "[b c]", "queues.0.firstExpires", "2026-03-08T03:00:00.000Z")
	e.get("/api/dead-letters?find=few").wantFields("count", 1, "total", 1)
	e.get("/api/queues/many").wantFields("isDeadLetterQueue", true, "arrivedHour", 2, "history.arrived.59", 2)
	e.get("/api/queues/b").wantFields("history.dead.0", 3, "history.dead.59", 5)
}

func TestSuggestedFixResolvesEachMisconfiguration(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	for _, name := range []string{"short", "gone.fifo", "dlq.fifo", "busy"} {
		e.create(name)
	}
	e.create("emails", redrive("short", 3))
	e.create("sms", redrive("short", 3))
	e.create("returns.fifo", redrive("gone.fifo", 3))
	e.create("loop", redrive("loop", 3))
	e.create("a.fifo", redrive("dlq.fifo", 3))
	e.send("busy", "m")
	e.must(e.open("gone.fifo", engine.ActionDelete).Delete(t.Context()))

	var w apitypes.Topology
	e.get("/api/topology").wantFields("queues.*.name", "[loop returns.fifo emails sms busy a.fifo]", "queues.1.target.missing", true,
		"faults.*.code", "[short_retention redrive_loop target_missing]", "faults.*.queue", "[short loop returns.fifo]",
		"faults.2.text", "returns.fifo sends its dead letters to gone.fifo, which does not exist. They stay in returns.fifo until it does.").into(&w)

	for i, f := range w.Faults {
		if f.Fix.Create != nil {
			e.do("POST", "/api/queues", f.Fix.Create).wantStatus(201)
		} else {
			e.do("PATCH", "/api/queues/"+f.Fix.Queue, f.Fix.Update).wantStatus(200)
		}
		e.get("/api/topology").wantFields("faults.#", len(w.Faults)-i-1)
	}
}
