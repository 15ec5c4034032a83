package cli_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
)

func TestAlarms(t *testing.T) {
	t.Parallel()
	posted := make(chan string, 2)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		posted <- string(body)
	}))
	t.Cleanup(webhook.Close)
	wantPost := func(text string) {
		t.Helper()
		if got := <-posted; !strings.Contains(got, text) {
			t.Errorf("the webhook got %s, want %s", got, text)
		}
	}

	w := newFixture(t, server.Config{}, "jobs")
	w.send("jobs", "one")
	w.run(typed(""), "alarm list").wantExit(0, "are no alarms")
	w.run(typed(webhook.URL+"/T0K3N\n"), "alarm channel create team --url -").wantExit(0, "sends to "+webhook.URL+". ", "whsec_")
	w.run(typed(""), "alarm channel test team").wantExit(0, "reached the channel team")
	wantPost(`"type":"queues.ping"`)

	w.run(typed(""), "alarm create late --queue pay* --metric ApproximateAgeOfOldestMessage --above 10m --for 5m").wantExit(0, "ApproximateAgeOfOldestMessage above 10 min for 5 min", "No queue matches")
	w.run(piped(""), "alarm create busy --queue pay* --metric ApproximateNumberOfMessagesNotVisible --above 9").wantExit(0, `"metric":"ApproximateNumberOfMessagesNotVisible"`)
	w.run(typed(""), "alarm create backlog --queue * --metric ApproximateNumberOfMessagesVisible --above 0 --notify team").wantExit(0)
	wantPost("Alarm backlog is firing")

	// The status reads a cache of the alarms, which is updated after the notification is committed.
	polltest.Until(t, "the firing alarm in the status", func() bool {
		status := w.run(typed(""), "status").wantExit(0, "is ready")
		return strings.Contains(status.out.String(), "! queue jobs: Alarm backlog is firing.")
	})
	w.run(typed(""), "alarm show backlog").wantExit(0, "backlog is firing for jobs")

	w.run(typed(""), "alarm create late --notices").wantExit(1, "already exists", `"queues alarm update"`)
	w.run(typed(""), "alarm update missing --notices").wantExit(1, "no alarm named missing")
	w.run(typed(""), "alarm update late --above 20m --notify team").wantExit(0, "above 20 min for 5 min, and notifies team")
	w.run(typed(""), "alarm update late --notify=").wantExit(0, "above 20 min for 5 min, and notifies nobody")

	w.run(typed("n\n"), "alarm delete late").wantExit(1, "nothing was changed")
	w.run(piped("y\n"), "alarm delete late").wantExit(2, "--yes")
	w.run(typed("y\n"), "alarm delete late").wantExit(0, "Deleted")

	w.run(typed(""), "alarm channel create team --url "+webhook.URL).wantExit(1, "already exists", `"queues alarm channel update"`)
	w.run(typed(""), "alarm channel update other --url "+webhook.URL).wantExit(1, "no channel named other")
	w.run(typed(""), "alarm channel update team --url "+webhook.URL).wantExit(0)
	w.run(typed(""), "alarm channel update team --rotate-secret").wantExit(0, "whsec_", "new secret at once")

	w.run(typed(""), "alarm silence backlog --for 0").wantExit(1, "from 1 second to 30 days")
	w.run(typed(""), "alarm silence backlog").wantExit(0, "until it is resolved")
	w.run(typed(""), "alarm list").wantExit(0, "backlog is firing for jobs", "1 message is available.", "silenced by")
	w.run(typed(""), "alarm silence backlog --end").wantExit(0, "not silenced")

	w.run(typed(""), "alarm channel delete team -y").wantExit(1, "backlog notifies")
	w.run(piped(""), "alarm delete backlog --yes").wantExit(0, `"deleted":true`, "The alarm is firing")
	wantPost("Alarm backlog was deleted while it was firing")
	w.run(piped(""), "alarm channel list").wantExit(0, `"address":"`+webhook.URL+`"`)
}

func TestOverlongChannelURLIsRefused(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(piped("http://127.0.0.1/"+strings.Repeat("x", 2<<20)), "alarm channel create team --url -").wantExit(1, "too long for a URL")
}
