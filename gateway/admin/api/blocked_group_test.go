package api_test

import (
	"fmt"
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
	e := setup{}.stored(t).start(t)
	e.create("dlq.fifo")
	e.create("q.fifo", redrive("dlq.fifo", 2))
	sent := e.sendMany("q.fifo", 12)
	e.receive("q.fifo", 10)
	e.advance(time.Minute)
	e.receive("q.fifo", 10)

	e.do("POST", pathOf("q.fifo", sent[0].Sequence)+"/dead-letter", nil).wantStatus(204)

	if got := e.receive("q.fifo", 10); len(got) != 10 || got[0].ID != sent[1].ID || got[0].Receives != 2 {
		t.Errorf("Receive() = %+v, want 10 messages that begin with the second, at its second receive", got)
	}
	e.get("/api/queues/dlq.fifo").wantFields("visible", 1)
}
