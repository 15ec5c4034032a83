package cli_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/dev/demo"
	"queues/cmd/queues/server"
	"queues/engine/monitor/alarm"
	"queues/engine/testbench/clock"
	"queues/gateway/admin/apitypes"
)

// weekend simulates three incidents: the consumer of "outage" stops for a while, "poison" has a
// message that always fails, and the consumer of "hourly" fails on every run.
type weekend struct {
	*fixture
	testClock *clock.Clock
	// notified gets "+QUEUE" for each notification that an alarm fired, and "-QUEUE" when it is resolved.
	notified chan string
}

func newWeekend(t *testing.T, queues int) *weekend {
	t.Helper()
	names := []string{"outage", "poison", "hourly", "working"}
	for len(names) < queues {
		names = append(names, fmt.Sprint("idle-", len(names)))
	}
	w := &weekend{testClock: clock.NewFrozen(time.Date(2026, 6, 12, 18, 0, 0, 0, time.UTC)), notified: make(chan string, 1000)}
	w.fixture = newFixture(t, server.Config{Clock: w.testClock}, names...)

	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var n alarm.Notification
		if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
			t.Errorf("cannot decode the alarm's notification: %v", err)
		}
		for _, c := range n.Fired {
			w.notified <- "+" + c.Name
		}
		for _, c := range n.Ended {
			w.notified <- "-" + c.Name
		}
	}))
	t.Cleanup(webhook.Close)

	w.run(piped(""), "alarm channel create team --url "+webhook.URL).wantExit(0)
	w.run(piped(""), "alarm create problems --notices --notify team").wantExit(0)
	w.run(piped(""), "alarm create backlog --queue * --metric ApproximateNumberOfMessagesVisible --above 30").wantExit(0)
	w.send("poison", "bad")
	return w
}

func (w *weekend) consume(queue string) {
	for _, m := range w.receive(queue) {
		if m.Body != "bad" {
			w.sqs("DeleteMessage", `{"QueueUrl":%q,"ReceiptHandle":%q}`, queue, m.ReceiptHandle)
		}
	}
}

func (w *weekend) playHour(isOutage bool) {
	for range 10 {
		w.send("hourly", "bad")
	}
	w.sqs("ReceiveMessage", `{"QueueUrl":"hourly","MaxNumberOfMessages":10}`)
	for _, queue := range []string{"outage", "poison", "working"} {
		w.send(queue, "good")
	}
	w.consume("working")
	if !isOutage {
		w.consume("outage")
	}
	const pollInterval = 4 * time.Minute
	for range time.Hour / pollInterval {
		w.consume("poison")
		_, err := w.testClock.Advance(w.t.Context(), pollInterval)
		w.must(err)
	}
}

func TestWeekendWithThreeIncidents(t *testing.T) {
	t.Parallel()
	size := struct {
		queues      int
		hours       int
		outageHours int
	}{queues: 1000, hours: 60, outageHours: 20}
	if testing.Short() {
		size.queues = 20
		size.hours = 5
		size.outageHours = 2
	}
	w := newWeekend(t, size.queues)
	for hour := range size.hours {
		w.playHour(hour >= 1 && hour <= size.outageHours)
	}

	var got []string
	for len(w.notified) > 0 {
		got = append(got, <-w.notified)
	}
	if want := []string{"+hourly", "+poison", "+outage", "-outage"}; !slices.Equal(got, want) {
		t.Errorf("got the notifications %q, want %q", got, want)
	}

	backlog := fmt.Sprint(10*size.hours, " messages are available")
	receives := fmt.Sprintf("received %d times", 15*size.hours)
	const outage = "outage problems Jun 12 21:05"
	resolved := time.Date(2026, 6, 12, 21+size.outageHours, 0, 0, 0, time.UTC).Format("Jan 2 15:04")
	for _, command := range []string{"status", "list"} {
		lines := strings.Split(w.run(typed(""), command).wantExit(0).out.String(), "\n")
		screen := strings.Join(lines[:min(len(lines), 24)], "\n")
		for _, want := range []string{"Alarm backlog is firing. " + backlog, receives, outage, resolved} {
			if !strings.Contains(strings.Join(strings.Fields(screen), " "), want) {
				t.Errorf("want %q on the first screen of %s:\n%s", want, command, screen)
			}
		}
	}
	w.run(piped(""), "alarm show problems").wantExit(0, backlog, receives)
	w.run(piped(""), "alarm show backlog").wantExit(0, backlog)
	w.run(typed(""), "show hourly").wantExit(0, "! No active consumer", "! Alarm backlog is firing")

	var firstPage apitypes.Changes // as the console requests it
	w.must(demo.Admin(t.Context(), http.MethodGet, w.proxy.URL+"/api/changes?view=queues&limit=4", "", &firstPage))
	if want := []string{"hourly", "poison", "outage", "working"}; !slices.Equal(firstPage.Names, want) || firstPage.Summary.NeedAttention != 2 {
		t.Errorf("GET /api/changes listed %q with %d problems, want %q with 2", firstPage.Names, firstPage.Summary.NeedAttention, want)
	}
	if len(firstPage.Incidents) != 1 || firstPage.Incidents[0].Queue != "outage" {
		t.Errorf("GET /api/changes listed the incidents %+v, want the outage", firstPage.Incidents)
	}
}
