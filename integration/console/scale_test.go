//go:build external

package console

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/go-rod/rod/lib/proto"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/monitor/diagnose"
	"queues/engine/store/sqlite"
)

var (
	manyQueues   = flag.Int("queues", 1000, "queues of TestScale")
	manyMessages = flag.Int("messages", 200_000, "messages in the deep queue of TestScale")
	cpuWindow    = flag.Duration("cpu-window", 3*time.Second, "for how long CPU time is measured")
)

// seedLargeStore returns a data directory with many queues and one large queue that is at the in-flight limit. It
// writes directly to the store, which is much faster than the API.
func seedLargeStore(t *testing.T) (data string) {
	t.Helper()
	data = t.TempDir()
	ctx := t.Context()
	store, err := sqlite.Open(ctx, sqlite.Options{Dir: data, Clock: engine.NewSystemClock(), Sync: sqlite.Off})
	check(t, err)
	defer func() { check(t, store.Close()) }()

	create := func(name string, messages int) engine.QueueID {
		made, err := store.CreateQueue(ctx, engine.CreateQueueParams{
			Name:     engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name},
			Settings: engine.Settings{Retention: 96 * time.Hour, VisibilityTimeout: 12 * time.Hour, MaxMessageBytes: 1 << 20},
		})
		check(t, err)
		for sent := 0; sent < messages; {
			batch := make([]engine.NewMessage, min(1000, messages-sent))
			for i := range batch {
				sent++
				batch[i].Body = fmt.Sprintf(`{"type":"charge.capture","order":"A-%08d"}`, sent)
			}
			_, err := store.Send(ctx, engine.SendParams{Queue: made.Queue.ID, Messages: batch})
			check(t, err)
		}
		return made.Queue.ID
	}

	for i := 1; i < *manyQueues; i++ {
		create(fmt.Sprintf("tenant-%06d", i), 1)
	}
	deep := create("deep", *manyMessages)
	for range 120 {
		_, err := store.Receive(ctx, engine.ReceiveParams{Queue: deep, Max: 1000})
		check(t, err)
	}
	return data
}

func TestScale(t *testing.T) {
	s := start(t, seedLargeStore(t))
	t.Run("Pages", func(t *testing.T) {
		p := open(t, s.console, "/dead")
		begun := time.Now()
		shows := func(what string, patterns ...string) {
			t.Helper()
			p.see(patterns...)
			t.Logf("%s: %v", what, time.Since(begun).Round(time.Millisecond))
			if n := eval[int](p, `() => document.querySelectorAll('tbody tr').length`); n > 200 {
				t.Errorf("%s: %d rows in the page, want 200 at most", what, n)
			}
			begun = time.Now()
		}

		p.visit("/")
		shows("queues", "1 queue needs attention", "All "+diagnose.Number(int64(*manyQueues)), "120,000 .*are in flight, which is the limit")
		p.click("link", "Next 100")
		shows("next page", "tenant-000150")
		last := fmt.Sprintf("tenant-%06d", *manyQueues-1)
		p.fill("searchbox", "Filter queues", last)
		shows("filter", last)
		p.visit("/topology")
		shows("topology", "deep")

		p.visit("/q/deep")
		shows("deep queue", "In flight 120,000", "A-00000100")
		p.click("link", "Available .*")
		shows("first that waits", "A-00120001")
		last = fmt.Sprintf("A-%08d", *manyMessages)
		p.fill("searchbox", "Search bodies and attributes", last)
		shows("search for the last", "order "+last)
		p.click("link", ".*"+last+".*")
		shows("its reason", `Why is this message still in the queue\? 120,000 .*are in flight, which is the limit`)
	})

	t.Run("OpenAndHidden", func(t *testing.T) {
		p := open(t, s.console, "/")
		p.see("tenant-000001")
		s.wantCPU(t, "open", 1)

		// Another tab hides this one.
		_, err := p.tab.Browser().Page(proto.TargetCreateTarget{})
		check(t, err)
		p.waitUntil("a hidden page", `() => document.hidden`)
		s.wantCPU(t, "hidden", idleCPU)
		p.take(&p.requests)
		s.forTest(t).call("DeleteQueue", "tenant-000001", map[string]any{})
		time.Sleep(*cpuWindow) // an open page asks again within a second
		if asked := p.take(&p.requests); len(asked) > 0 {
			t.Errorf("the hidden page asked for %q", asked)
		}

		_, err = p.tab.Activate()
		check(t, err)
		p.seeNo("tenant-000001")
	})

	t.Run("Closed", func(t *testing.T) { s.wantCPU(t, "closed", idleCPU) })
}

// idleCPU is the allowance for an idle Go runtime, in percent of a core.
const idleCPU = 0.02

// wantCPU waits until the server's CPU usage is below limit, in percent of a core.
func (p *process) wantCPU(t *testing.T, state string, limit float64) {
	t.Helper()
	used := func() time.Duration {
		d, err := p.CPUTime()
		check(t, err)
		return d
	}
	polltest.Succeeds(t, func() error {
		before := used()
		time.Sleep(*cpuWindow)
		percent := 100 * (used() - before).Seconds() / cpuWindow.Seconds()
		t.Logf("page %s: the server uses %.3f %% of a core", state, percent)
		if percent >= limit {
			return fmt.Errorf("want less than %v %%", limit)
		}
		return nil
	})
}
