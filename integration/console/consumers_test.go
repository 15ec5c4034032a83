//go:build external

package console

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/dev/demo"
	"queues/cmd/queues/server"
	"queues/compat/eventsource"
	"queues/engine"
)

func TestConsumerLifecycle(t *testing.T) {
	var gone atomic.Bool
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if gone.Load() {
			w.WriteHeader(http.StatusGone)
		}
	}))
	defer endpoint.Close()

	functions := []eventsource.Function{{Name: "resize", Queue: engine.QueueName{Name: "images"}, Listen: anyPort}}
	s, err := serveAt(server.Config{Listen: anyPort, Admin: anyPort, Functions: functions}, time.Now())
	check(t, err)
	t.Cleanup(func() { check(t, s.Close()) })
	c := client{t: t, Caller: s.As("shop"), console: s.Console}

	c.create("images")
	c.send("images", "a", "b")
	s.Clock.Advance(2 * time.Minute)
	s.RunClock()
	c.create("jobs")
	c.send("jobs", "a", "b", "c")

	p := open(t, s.Console, "/q/jobs")
	p.click("button", "Push to a URL")
	p.fill("textbox", "URL", "ftp://127.0.0.1/")
	p.click("button", "Subscribe")
	p.has("alert", ".*")

	p.fill("textbox", "URL", endpoint.URL+"/jobs")
	p.fill("textbox", "Batch timeout", "0")
	p.fill("textbox", "Retry delay", "1")
	p.picture("form")
	p.click("button", "Subscribe")
	p.see("whsec_")
	p.click("button", "Done")
	p.see("succeeded, 200 3 processed")
	p.seeNo("whsec_")

	gone.Store(true)
	c.send("jobs", "d", "e", "f", "g", "h")
	p.see(`to retry, due again at \d`)

	p.click("link", "Queues")
	p.see("2 queues need attention", "has been failing since", "resize has no workers. 2 messages are available")
	p.run("List", func(_ *testing.T, p *page) { p.audit() })
	p.click("link", "jobs")
	p.click("link", "http.*/jobs")
	p.see("410 Gone")

	p.click("button", "Pause")
	p.see("paused since")
	gone.Store(false)
	p.click("button", "Send test")
	p.see("Test: succeeded, 200")
	p.run("Subscription", func(_ *testing.T, p *page) { p.audit() })

	p.click("button", "Resume")
	c.awaitCount("jobs", 0)
	p.seeNo("Resume") // the page moves when that button goes

	p.click("button", "Edit")
	p.fill("spinbutton", "Batch size", "7")
	p.click("button", "Save")
	p.see("Batch size 7 messages")

	p.click("button", "Unsubscribe")
	p.confirmDialog("The messages stay in the queue")
	p.has("button", "Push to a URL")

	p.visit("/q/images")
	p.see("function resize no workers")
	p.picture("queue")
	p.click("link", "View consumer")
	p.see(`docker run .*AWS_LAMBDA_RUNTIME_API=127\.0\.0\.1:\d+`)

	check(t, demo.StartWorker(t.Context(), s.Console, "images", "resize"))
	p.see("2 processed", "1 worker")
	p.click("button", "Pause")
	p.see("paused since")
	p.picture("function")
}
