package api_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/gateway/admin/api"
)

// follower long-polls /api/changes like an open console page.
type follower struct {
	*env
	query   string
	rev     string
	answers chan response
}

func (e *env) openPage(query string) *follower {
	f := &follower{
		env:     e,
		query:   query,
		rev:     e.get("/api/changes?waitSeconds=25&" + query).at("rev"),
		answers: make(chan response, 1),
	}
	f.ask()
	return f
}

func (f *follower) ask() {
	go func() { f.answers <- f.do("GET", "/api/changes?waitSeconds=25&since="+f.rev+"&"+f.query, nil) }()
	synctest.Wait()
}

// wantAnswerAfter checks that the response arrives after the given number of seconds and no sooner.
func (f *follower) wantAnswerAfter(seconds int) response {
	f.t.Helper()
	for i := range seconds {
		synctest.Wait()
		if len(f.answers) > 0 {
			f.t.Fatalf("got an answer after %d s, want %d: %s", i, seconds, (<-f.answers).Body)
		}
		f.clock.Advance(time.Second)
	}
	a := <-f.answers // the bubble fails if none comes
	f.rev = a.at("rev")
	return a
}

func TestChangesComeOnceASecondWithChangedRowsOnly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		e.create("a")
		e.create("b")
		f := e.openPage("")
		f.wantAnswerAfter(25).wantFields("names", nil, "queues", nil, "now", "2026-03-04T03:00:25.000Z")

		f.ask()
		e.send("b", "m")
		f.wantAnswerAfter(0).wantFields("names", "[b a]", "queues.*.name", "[b]", "queues.0.visible", 1)

		f.ask()
		e.send("b", "m", "m")
		f.wantAnswerAfter(1).wantFields("queues.*.visible", "[3]")

		f.ask()
		e.do("DELETE", "/api/queues/b?confirm=b&accept=messages", nil).wantStatus(204)
		f.wantAnswerAfter(1).wantFields("names", "[a]", "queues", "[]", "total", 1)
	})
}

func TestChangesOfOneQueue(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		e.create("q")
		e.create("other")
		e.send("other", "m")
		f := e.openPage("queue=q")
		e.send("other", "m")
		f.wantAnswerAfter(25).wantFields("queue", nil)

		f.ask()
		e.send("q", "m")
		f.wantAnswerAfter(0).wantFields("queue.visible", 1)

		f.ask()
		e.do("DELETE", "/api/queues/q?confirm=q&accept=messages", nil).wantStatus(204)
		f.wantAnswerAfter(1).wantFields("gone", true)
	})
}

func TestChangesWithoutACommit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		e := setup{api: func(o *api.Options) {
			o.Status = func() monitor.ServerStatus {
				return monitor.ServerStatus{Store: engine.StoreStatus{Err: map[bool]error{true: engine.ErrDiskFull}[full.Load()]}}
			}
		}}.start(t)
		e.create("q")
		e.clock.Advance(20 * time.Second)
		e.sendMany("q", 12)
		e.consume("q", 1)
		e.clock.Advance(40 * time.Second)

		e.openPage("").wantAnswerAfter(5).wantFields("queues.0.sent", 11)
		e.clock.Advance(4 * time.Minute)
		e.openPage("").wantAnswerAfter(15).wantFields("queues.0.notice.code", "no_consumer")

		f := e.openPage("view=summary")
		e.clock.Advance(time.Second)
		synctest.Wait()
		full.Store(true)
		f.wantAnswerAfter(4).wantFields("serverNotice.code", "store")
	})
}

func TestRevisionOfAPlainGetIsCurrent(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 1))

	for _, page := range []struct {
		path  string
		query string
		field string
	}{
		{path: "queues", query: "view=queues", field: "queues"},
		{path: "queues/q", query: "view=queue&queue=q", field: "queue"},
		{path: "dead-letters", query: "view=dead_letters", field: "deadLetters"},
		{path: "topology", query: "view=topology", field: "topology"},
	} {
		changes := "/api/changes?" + page.query + "&since=" + e.get("/api/"+page.path).at("rev")
		e.get(changes).wantFields(page.field, nil)
		e.sendDeadLetters("q", 1)
		if e.get(changes).at(page.field) == "<nil>" {
			t.Errorf("GET %s has no field %s, want the changed page", changes, page.field)
		}
	}

	for _, query := range []string{"since=AAAA", "waitSeconds=26", "view=x", "view=queue", "view=topology&queue=q"} {
		e.do("GET", "/api/changes?"+query, nil).wantError(400, "invalid_request")
	}
}

func TestWaitingEndsAtShutdown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		waiting := e.openPage("")
		e.clock.Advance(time.Second)
		resting := e.openPage("")
		e.engine.Drain()
		waiting.wantAnswerAfter(0).wantError(503, "unavailable")
		e.must(e.server.Shutdown(t.Context()))
		resting.wantAnswerAfter(0).wantStatus(200)
		e.do("GET", "/api/queues", nil).wantError(503, "unavailable")
	})
}

// meteredStore counts the calls of Stats and the queues that they return.
type meteredStore struct {
	engine.Store
	calls  atomic.Int64
	queues atomic.Int64
}

func (s *meteredStore) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	res, err := s.Store.Stats(ctx, p)
	s.calls.Add(1)
	s.queues.Add(int64(len(res.Queues)))
	return res, err
}

func TestOpenPagesShareOneReadAndClosedOnesCostNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var store meteredStore
		e := setup{store: func(s engine.Store, _ engine.Clock, _ *engine.Wakeups) engine.Store {
			store.Store = s
			return &store
		}}.start(t)
		e.create("busy")
		e.create("quiet")
		pages := []*follower{e.openPage(""), e.openPage("queue=busy"), e.openPage("view=topology")}
		store.calls.Store(0)
		store.queues.Store(0)

		e.sendMany("busy", 5)
		e.clock.Advance(time.Second)
		for _, f := range pages {
			f.wantAnswerAfter(0).wantStatus(200)
		}

		timers := e.clock.Timers()
		e.send("busy", "m")
		e.clock.Advance(time.Hour)
		synctest.Wait()
		if store.calls.Load() != 1 || store.queues.Load() != 1 || timers != 0 {
			t.Errorf("got %d reads of %d queues and %d timers, want 1, 1 and 0", store.calls.Load(), store.queues.Load(), timers)
		}
	})
}
