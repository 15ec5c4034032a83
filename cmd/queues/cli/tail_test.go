package cli_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"queues/cmd/queues/server"
)

func TestTailSurvivesARestart(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	p := w.run(typed(""), "tail jobs")
	p.err.Wait(t, "Watching")
	w.send("jobs", "before")
	p.out.Wait(t, "before")

	w.stop()
	p.err.Wait(t, "No response since")
	w.start()
	p.err.Wait(t, "Messages sent in the meantime are not shown.")
	w.send("jobs", "after")
	p.out.Wait(t, "after")

	p.interrupt()
	if got := p.wantExit(0).out.String(); strings.Count(got, "\n") != 2 {
		t.Errorf("want each message once, got\n%s", got)
	}
	w.wantVisible("jobs", 2)
}

func TestTailWarnsAboutOtherNodes(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.modify.Store(new(func(r *http.Response) {
		if strings.HasSuffix(r.Request.URL.Path, "/tail") && !r.Request.URL.Query().Has("after") {
			r.Body.Close()
			r.Header.Del("Content-Length")
			r.Header.Del("Content-Encoding")
			r.Body = io.NopCloser(strings.NewReader(`{"otherNodes":2}`))
		}
	}))

	p := w.run(typed(""), "tail jobs")
	p.err.Wait(t, "This is one of 3 nodes.")
	p.interrupt()
	p.wantExit(0)
}

func TestTailFollowsARecreatedQueue(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	p := w.run(typed(""), "tail jobs --count 2")
	p.err.Wait(t, "Watching")
	w.send("jobs", "before")
	p.out.Wait(t, "before")

	w.sqs("DeleteQueue", `{"QueueUrl":"jobs"}`)
	w.sqs("CreateQueue", `{"QueueName":"jobs"}`)
	p.err.Wait(t, "jobs was deleted and created again.")
	w.send("jobs", "after")
	p.wantExit(0, "after")
}
