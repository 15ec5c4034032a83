package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestRestOfABatchIsNotBlamedForItsFirstMessage(t *testing.T) {
	t.Parallel()
	const q = "/api/queues/q.fifo"
	for name, test := range map[string]struct {
		inFlight bool
		remove   func(e *env, head uint64)
	}{
		"Moved":   {inFlight: true, remove: func(e *env, head uint64) { e.do("POST", pathOf("q.fifo", head)+"/dead-letter", nil).wantStatus(204) }},
		"Deleted": {inFlight: true, remove: func(e *env, head uint64) { e.do("DELETE", pathOf("q.fifo", head), nil).wantStatus(204) }},
		"Chosen": {remove: func(e *env, head uint64) {
			e.do("POST", q+"/delete", fmt.Sprintf(`{"sequences":["%d"],"accept":["messages"]}`, head)).wantStatus(200)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := setup{}.stored(t).start(t)
			e.create("dlq.fifo")
			e.create("q.fifo", redrive("dlq.fifo", 100))
			sent := e.sendMany("q.fifo", 4)
			for range 3 {
				e.receive("q.fifo", 4)
				e.advance(2 * time.Minute)
			}
			if test.inFlight {
				e.receive("q.fifo", 4)
			}
			e.get(q).wantFields("notice.link", fmt.Sprint("/q/q.fifo/m/", sent[0].Sequence))

			test.remove(e, sent[0].Sequence)
			e.do("POST", "/api/queues/dlq.fifo/purge", `{"confirm":"dlq.fifo","accept":["messages"]}`).wantStatus(200) // a dead letter has its own notice
			e.get(q).wantFields("notice", nil, "inFlight", 0, "visible", 3)

			e.receive("q.fifo", 3)
			e.advance(10 * time.Second)
			e.get(q).wantFields("notice", nil, "inFlight", 3)
			e.advance(time.Minute)
			e.get(q).wantFields("notice.link", fmt.Sprint("/q/q.fifo/m/", sent[1].Sequence))
		})
	}
}

func TestRemovingALaterMessageReleasesNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q.fifo")
	sent := e.sendMany("q.fifo", 4)
	e.receive("q.fifo", 4)
	e.do("DELETE", pathOf("q.fifo", sent[1].Sequence), nil).wantStatus(204)
	e.get("/api/queues/q.fifo").wantFields("inFlight", 3)
}

func TestRestOfABatchGetsItsLastReceiveBack(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		maxReceives int
		moved       int
		wait        time.Duration
	}{
		"First":               {maxReceives: 2},
		"Later":               {maxReceives: 2, moved: 3},
		"FirstAfterTimeout":   {maxReceives: 2, wait: time.Minute},
		"LaterAfterTimeout":   {maxReceives: 2, moved: 3, wait: time.Minute},
		"OnlyReceive":         {maxReceives: 1, moved: 3},
		"OnlyReceiveTimedOut": {maxReceives: 1, moved: 3, wait: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := setup{}.stored(t).start(t)
			e.create("dlq.fifo")
			e.create("q.fifo", redrive("dlq.fifo", test.maxReceives))
			sent := e.sendMany("q.fifo", 12)
			for range test.maxReceives {
				e.advance(time.Minute)
				e.receive("q.fifo", 10)
			}
			e.advance(test.wait)

			e.do("POST", pathOf("q.fifo", sent[test.moved].Sequence)+"/dead-letter", `{"accept":["reorder"]}`).wantStatus(204)

			first := slices.Delete(sent, test.moved, test.moved+1)[0]
			if got := e.receive("q.fifo", 10); len(got) != 10 || got[0].ID != first.ID || got[0].Receives != test.maxReceives {
				t.Errorf("Receive() = %+v, want 10 messages that begin with the oldest, at its last receive", got)
			}
			e.get("/api/queues/dlq.fifo").wantFields("visible", 1)
		})
	}
}
