package api_test

import (
	"strings"
	"testing"
	"time"

	"queues/engine/monitor/alarm"
)

func TestHistory(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.sendMany("q", 3)
	e.consume("q", 1)
	e.advance(2 * time.Minute)
	e.do("POST", "/api/queues/q/purge", `{"confirm":"q","accept":["messages"]}`).wantStatus(200)

	e.get("/api/queues/q/history?from=3m").wantFields("from", "2026-03-04T02:59:00.000Z", "stepSeconds", 60,
		"sums.sent", "[<nil> 3 0 0]", "sums.deleted", "[<nil> 1 0 0]", "peak.visible", "[<nil> 3 2 2]", "last.visible", "[<nil> 2 2 0]",
		"peak.oldest", "[<nil> 60 120 120]", "marks", "[map[at:2026-03-04T03:02:00.000Z kind:purged]]")
	e.get("/api/queues/q/history?from=2026-03-04T03:00:00Z&to=1m&step=1h").wantFields("stepSeconds", 3600, "sums.sent", "[3]")
	e.get("/api/queues/q/history").wantFields("stepSeconds", 120)

	const rows = "oldestPeak\n2026-03-04T02:59:00Z,,,,,,,,,,,,,,,,,,\n2026-03-04T03:00:00Z,3,1,1,0,0,0,0,"
	if got := e.get("/api/queues/q/history?from=3m&format=csv").Body.String(); !strings.Contains(got, rows) {
		t.Errorf("the history as CSV is\n%s\nwant it to contain\n%s", got, rows)
	}
	for _, wrong := range []string{"from=yesterday", "from=1h&to=2h", "from=2030-01-01T00:00:00Z", "from=0001-01-01T00:00:00Z", "step=0s", "step=99999d"} {
		e.do("GET", "/api/queues/q/history?"+wrong, "").wantStatus(400)
	}
}

func TestHistoryHasNoAlarmsOfAnEarlierQueue(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q")
	e.do("PUT", "/api/alarms/empty", `{"queues":"q","metric":"ApproximateNumberOfMessagesVisible","below":1}`).wantStatus(200)
	fired := e.engine.Notified(alarm.Changes())
	e.alarms.Start()
	<-fired
	e.alarms.Close()
	e.get("/api/queues/q/history").wantFields("marks.#", 1)

	e.do("DELETE", "/api/queues/q?confirm=q&accept=alarm:empty", nil).wantStatus(204)
	e.advance(2 * time.Minute)
	e.create("q")
	e.get("/api/queues/q/history").wantFields("marks", "[]")
}
