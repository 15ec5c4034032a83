package api_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/engine/store/sqlite"
	"queues/gateway/admin/api"
	"queues/gateway/requestlog"
)

// elapse moves the clock and does what the sweeper would.
func (e *env) elapse(d time.Duration) {
	e.t.Helper()
	e.clock.Advance(d)
	all, err := e.store.Stats(e.t.Context(), engine.StatsParams{})
	e.must(err)
	for _, q := range all.Queues {
		_, err := e.store.Counts(e.t.Context(), q.Queue.ID)
		e.must(err)
	}
}

func (e *env) sendMany(name string, n int) []engine.Sent {
	return e.send(name, slices.Repeat([]string{"m"}, n)...)
}

// consume receives and deletes n messages.
func (e *env) consume(name string, n int) {
	e.t.Helper()
	for _, d := range e.receive(name, n) {
		_, err := e.open(name, engine.ActionAcknowledge).Acknowledge(e.t.Context(), engine.SettleParams{Handles: []string{d.Handle}})
		e.must(err)
	}
}

// letDie makes n dead letters in a queue that allows one receive.
func (e *env) letDie(name string, n int) {
	e.sendMany(name, n)
	e.receive(name, n)
	e.elapse(30 * time.Second)
	e.receive(name, n)
}

// stored returns the setup with the real store.
func (s setup) stored(t testing.TB) setup {
	if *overPostgres {
		return s
	}
	s.store = func(_ engine.Store, clock engine.Clock, w *engine.Wakeups) engine.Store {
		store, err := sqlite.Open(t.Context(), sqlite.Options{
			Dir: t.TempDir(), Clock: clock, Report: w.Report, Log: slog.New(slog.DiscardHandler), Sync: sqlite.Off,
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { store.Close() })
		return store
	}
	return s
}

func TestEachNoticeIsBroughtAbout(t *testing.T) {
	t.Parallel()
	const q = "/api/queues/q"
	for name, test := range map[string]func(*env){
		"Full": func(e *env) {
			for range 2 {
				e.get(q).has("notice", nil)
				e.send("q", strings.Repeat("m", 40_000))
			}
			e.get(q).has("notice.code", "full", "notice.link", "/q/q")
			e.consume("q", 1)
			e.get(q).has("notice", nil)
		},
		"Expiring": func(e *env) {
			e.letDie("q", 1)
			e.send("q", "m")
			e.elapse(95*time.Hour - 31*time.Second)
			e.get("/api/queues?show=main").has("queues.*.name", "[q]", "queues.0.notice.code", "no_consumer")
			e.clock.Advance(time.Second)
			e.get("/api/queues?show=main").has("queues.0.name", "dlq", "queues.0.notice.code", "expiring",
				"queues.0.notice.text", "Messages are lost from 2026-03-08T03:00:00Z on: the oldest has been here for 3 d 23 h.")
		},
		"FailingThenDeadLetters": func(e *env) {
			e.sendMany("q", 2)
			e.consume("q", 2)
			e.letDie("q", 19)
			e.get(q).has("notice.code", "failing", "notice.link", "/q/dlq", "notice.since", "2026-03-04T03:00:00.000Z", "notice.text",
				"Messages fail: 19 of the last 21 receives ended by visibility timeout, not by a delete. 19 became dead letters since 2026-03-04T03:00:00Z.")
			e.clock.Advance(2 * time.Minute)
			e.get(q).has("notice.code", "dead_letters", "notice.text", "19 messages became dead letters in the last hour.", "died", 0, "diedHour", 19)
			e.clock.Advance(59 * time.Minute)
			e.get(q).has("notice.text", "19 messages became dead letters since 2026-03-04T03:00:30Z.", "diedHour", 0, "deadLetters.count", 19)
		},
		"DeadLettersUntilHandled": func(e *env) {
			e.letDie("q", 12)
			e.elapse(2 * time.Minute)
			e.get(q).has("notice.code", "dead_letters")
			e.do("POST", "/api/queues/dlq/purge", `{"confirm":"dlq"}`).status(200)
			e.get(q).has("notice", nil, "diedHour", 12)
			e.letDie("q", 10)
			e.elapse(2 * time.Minute)
			e.get(q).has("notice.code", "dead_letters")
			e.consume("dlq", 10)
			e.get(q).has("notice", nil)
		},
		"NoConsumer": func(e *env) {
			e.sendMany("q", 4)
			e.clock.Advance(time.Hour - time.Second)
			e.get(q).has("notice", nil, "pace.text", "idle")
			e.clock.Advance(13 * time.Second)
			e.get(q).has("notice.text", "No active consumer: no message was ever received from this queue. 4 messages are visible.")
			e.consume("q", 1)
			e.clock.Advance(5*time.Minute - time.Second)
			e.get(q).has("notice", nil)
			e.clock.Advance(time.Second)
			e.get(q).has("notice.text", "No active consumer: the last receive was at 2026-03-04T04:00:12Z, 5 min ago. 3 messages are visible.", "notice.link", "/q/q")
			e.do("PATCH", q, `{"onHold":true}`).status(200).has("queue.notice", nil, "queue.pace.text", "on hold")
		},
		"GroupBlocked": func(e *env) {
			e.create("q.fifo")
			head := e.sendMany("q.fifo", 4)[0].Sequence
			for range 5 {
				e.get(q+".fifo").has("notice", nil)
				e.receive("q.fifo", 1)
				e.elapse(time.Minute)
			}
			e.get(q+".fifo").has("notice.link", fmt.Sprint("/q/q.fifo/m/", head),
				"notice.text", "Message group g is blocked: its first message was received 5 times, and 3 wait behind it.")
			e.consume("q.fifo", 1)
			e.get(q+".fifo").has("notice", nil)
		},
		"InFlightLimit": func(e *env) {
			e.sendMany("q", 21)
			e.receive("q", 19)
			e.get(q).has("notice", nil)
			e.receive("q", 1)
			e.get(q).has("notice.text", "20 messages are in flight, which is the limit. Receives get OverLimit.")
		},
		"TooSlowThenEmptying": func(e *env) {
			for range 11 {
				e.get(q).has("notice", nil)
				e.sendMany("q", 7)
				e.consume("q", 2)
				e.clock.Advance(time.Minute)
			}
			e.get(q).has("notice.text", "Consumers are too slow: 7 messages are sent a minute, and 2 deleted.",
				"notice.since", "2026-03-04T03:00:00.000Z", "pace.text", "+5 a min", "pace.growth", 5)
			for range 5 {
				e.consume("q", 5)
				e.clock.Advance(time.Minute)
			}
			e.get(q).has("notice", nil, "pace.text", "empty in 6 min", "pace.emptyIn", 360)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := setup{engine: engine.Options{InFlightLimit: 20, MaxBytes: engine.ByteLimits{Queue: 100_000}}}.stored(t).start(t)
			e.create("dlq")
			e.create("q", redrive("dlq", 1))
			test(e)
		})
	}
}

func TestOnlyADismissalEndsANoticeWhoseCauseRemains(t *testing.T) {
	t.Parallel()
	const q = "/api/queues/q"
	for code, cause := range map[string]func(*env){
		"dead_letters": func(e *env) { e.letDie("q", 12) },
		"no_consumer": func(e *env) {
			e.sendMany("q", 2)
			e.consume("q", 1)
		},
		"expired": func(e *env) {
			e.sendMany("q", 2)
			e.elapse(96 * time.Hour)
		},
	} {
		t.Run(code, func(t *testing.T) {
			t.Parallel()
			e := setup{}.stored(t).start(t)
			e.create("dlq")
			e.create("q", redrive("dlq", 1))
			dismissal := `{"code":"` + code + `"}`
			e.do("POST", q+"/dismiss", dismissal).fails(409, "no_notice")
			for range 2 { // a new cause brings it back
				cause(e)
				e.elapse(25 * time.Hour)
				e.get(q).has("notice.code", code, "notice.dismissible", true)
				if got := e.noticeOnNewNode("q"); got == nil || string(got.Code) != code {
					t.Errorf("a new node has the notice %v, want %s", got, code)
				}
				e.do("POST", q+"/dismiss", dismissal).status(200).has("notice", nil)
				e.elapse(time.Hour)
				e.get(q).has("notice", nil)
				if got := e.noticeOnNewNode("q"); got != nil {
					t.Errorf("a new node has the notice %v, want none", got)
				}
			}
		})
	}
}

// noticeOnNewNode judges a queue with nothing but the store, as after a restart.
func (e *env) noticeOnNewNode(name string) *diagnose.Notice {
	e.t.Helper()
	view, err := monitor.New(e.engine, requestlog.New(e.clock), e.consumers.List, slog.New(slog.DiscardHandler)).Read(e.t.Context())
	e.must(err)
	return view.Find(named(name)).Notice
}

func TestDeadLettersCountForTheirOwnSource(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	for _, name := range []string{"early", "flood", "mended"} {
		e.create(name, redrive("dlq", 1))
	}
	e.letDie("early", 12)
	for range 110 {
		e.letDie("flood", 10)
	}
	e.letDie("mended", 12)
	e.elapse(2 * time.Hour)
	e.get("/api/queues/mended").has("notice.code", "dead_letters")
	e.do("POST", "/api/queues/dlq/delete", `{"from":["mended"],"confirm":"dlq"}`).status(200)
	e.elapse(time.Minute)
	e.get("/api/queues/mended").has("notice", nil)
	e.get("/api/queues/flood").has("notice.code", "dead_letters")
	e.get("/api/queues/early").has("notice.text", "At least 12 messages became dead letters since 2026-03-04T03:00:30Z.")
}

func TestAResendDoesNotHideThatMessagesFail(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("dlq")
	e.create("q", redrive("dlq", 100))
	e.sendMany("dlq", 90)
	e.sendMany("q", 12)
	// In each half minute the same 12 fail, and n others get done.
	work := func(n int, arrive func()) answer {
		e.receive("q", 12)
		arrive()
		e.consume("q", n)
		e.elapse(30 * time.Second)
		return e.get("/api/queues/q")
	}
	for range 4 {
		work(0, func() {}).has("notice.code", "failing")
	}
	work(90, func() { e.do("POST", "/api/queues/dlq/resend", `{"all":true,"to":"q"}`).status(200) }).has("deleted", 90, "notice.code", "failing")
	for range 5 {
		work(0, func() {}).has("notice.code", "failing")
	}
	work(200, func() { e.sendMany("q", 200) }).has("notice", nil) // no resend explains so many
}

func TestAFullAccountShowsOnItsLargestQueue(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{MaxBytes: engine.ByteLimits{Account: 100_000}}}.start(t)
	e.create("large")
	e.create("small")
	bodies := slices.Repeat([]string{strings.Repeat("m", 10_100)}, 6)
	e.send("large", bodies...)
	e.get("/api/queues").has("summary.needYou", 0)
	e.send("small", bodies[:3]...)
	e.get("/api/queues").has("summary.needYou", 1, "queues.0.name", "large", "queues.0.notice.code", "full", "queues.0.notice.text",
		"The account is 91 % full, and this queue holds 66 % of that: sends that do not fit get OverLimit, in all its queues. Make room, or raise --max-account-bytes.")
	e.consume("small", 1)
	e.get("/api/queues").has("summary.needYou", 0)
}

func TestADelayIsNotWaiting(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("delayed")
	e.create("plain")
	e.do("PATCH", "/api/queues/delayed", `{"settings":{"delaySeconds":900}}`).status(200)
	e.send("delayed", "m")
	e.elapse(10 * time.Minute)
	e.send("plain", "m")
	e.get("/api/queues/delayed").has("delayed", 1, "oldest", nil, "firstExpires", "2026-03-08T03:00:00.000Z")
	e.elapse(6 * time.Minute)
	e.get("/api/queues?order=oldest").has("queues.*.name", "[plain delayed]", "queues.1.oldest", "2026-03-04T03:15:00.000Z")
}

func TestStoreTroubleIsOnEveryPage(t *testing.T) {
	t.Parallel()
	var trouble error
	e := setup{api: func(o *api.Options) {
		o.Store = func() engine.StoreStatus { return engine.StoreStatus{Err: trouble} }
	}}.start(t)
	for _, path := range []string{"/api/server", "/api/queues", "/api/changes?view=wiring"} {
		trouble = nil
		e.get(path).has("trouble", nil)
		trouble = engine.ErrDiskFull
		e.get(path).has("trouble.text", "Nothing new can be stored: the disk is full. Receiving, deleting and purging work, and make room.")
		trouble = errors.New("/data/queues.db is gone")
		e.get(path).has("trouble.text", "Nothing new can be stored safely: the server's data is damaged or gone. Its log says what to do.")
	}
}

func TestTroubleOfADatabase(t *testing.T) {
	t.Parallel()
	status := engine.StoreStatus{Nodes: map[string]int{"1": 2}, VacuumBlocker: &engine.VacuumBlocker{Kind: "transaction", Who: "process 7", Remedy: "End it"}}
	e := setup{keys: true, api: func(o *api.Options) { o.Store = func() engine.StoreStatus { return status } }}.start(t)
	operator := e.as("sqs:*", "queue:Operate")
	user := e.as("sqs:*")
	operator.get("/api/server").has("trouble.text",
		"The database cannot reuse the space of deleted messages. A transaction has held it for over a minute: process 7. End it.")
	user.get("/api/server").has("trouble", nil)
	status.Err = errors.New("db.internal is read-only")
	user.get("/api/server").has("trouble.text", "Nothing new can be stored: the database is unreachable or read-only. This node's log says why.")
}

func TestNoticeOfOldData(t *testing.T) {
	t.Parallel()
	status := engine.StoreStatus{OldDataFile: "/data/queues.db.schema-9"}
	e := setup{keys: true, api: func(o *api.Options) { o.Store = func() engine.StoreStatus { return status } }}.start(t)
	operator := e.as("sqs:*", "queue:Operate")
	operator.get("/api/server").has("trouble.code", "old_data", "trouble.text",
		"The data from before the upgrade is still on the disk. Remove /data/queues.db.schema-9 once you need no way back to the previous version.")
	e.as("sqs:*").get("/api/server").has("trouble", nil)
	status.OldDataFile = ""
	operator.get("/api/server").has("trouble", nil)
}

func TestTailTellsOfOtherNodes(t *testing.T) {
	t.Parallel()
	e := setup{engine: engine.Options{Nodes: func() int { return 3 }}}.start(t)
	e.create("q")
	e.get("/api/queues/q/tail").has("otherNodes", 2)
}

func TestTheLastMinute(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("one")
	e.create("steady")
	e.send("one", "m")
	e.get("/api/queues/one").has("sent", 1, "history.sent.59", 1, "history.visible.58", 0, "history.deleted", "[]")
	for i := range 15 {
		if i >= 6 {
			e.get("/api/queues/steady").has("sent", 12, "received", 12, "deleted", 12, "pace.text", "keeps up")
		}
		e.sendMany("steady", 2)
		e.consume("steady", 2)
		e.clock.Advance(10 * time.Second)
	}
	e.get("/api/queues/one").has("sent", 0, "history.sent.57", 1, "history.sent.59", 0, "history.visible.56", 0, "history.visible.58", 1)
}

func TestTheLastMinuteHasAllOfAFirstBurst(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("old")
	e.clock.Advance(time.Hour + 50*time.Second)
	e.create("new")
	e.sendMany("old", 5)
	e.sendMany("new", 5)
	e.consume("new", 5)
	e.clock.Advance(41 * time.Second)
	e.get("/api/queues/old").has("sent", 5)
	e.get("/api/queues/new").has("sent", 5, "deleted", 5)
	e.clock.Advance(30 * time.Second)
	e.get("/api/queues").has("queues.0.sent", 0, "queues.1.sent", 0)
}

func TestTheRestOfABatchIsNotBlamedForItsFirstMessage(t *testing.T) {
	t.Parallel()
	const q = "/api/queues/q.fifo"
	for name, test := range map[string]struct {
		inFlight bool
		remove   func(e *env, head uint64)
	}{
		"Moved":   {inFlight: true, remove: func(e *env, head uint64) { e.do("POST", pathOf("q.fifo", head)+"/dead-letter", nil).status(204) }},
		"Deleted": {inFlight: true, remove: func(e *env, head uint64) { e.do("DELETE", pathOf("q.fifo", head), nil).status(204) }},
		"Chosen":  {remove: func(e *env, head uint64) { e.do("POST", q+"/delete", fmt.Sprintf(`{"ids":["%d"]}`, head)).status(200) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := setup{}.stored(t).start(t)
			e.create("dlq.fifo")
			e.create("q.fifo", redrive("dlq.fifo", 100))
			sent := e.sendMany("q.fifo", 4)
			for range 3 {
				e.receive("q.fifo", 4)
				e.elapse(2 * time.Minute)
			}
			if test.inFlight {
				e.receive("q.fifo", 4)
			}
			e.get(q).has("notice.link", fmt.Sprint("/q/q.fifo/m/", sent[0].Sequence))
			test.remove(e, sent[0].Sequence)
			e.get(q).has("notice", nil, "inFlight", 0, "visible", 3)
			e.receive("q.fifo", 3)
			e.elapse(10 * time.Second)
			e.get(q).has("notice", nil, "inFlight", 3)
			e.elapse(time.Minute)
			e.get(q).has("notice.link", fmt.Sprint("/q/q.fifo/m/", sent[1].Sequence))
		})
	}
}

func TestRemovingALaterMessageReleasesNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("q.fifo")
	sent := e.sendMany("q.fifo", 4)
	e.receive("q.fifo", 4)
	e.do("DELETE", pathOf("q.fifo", sent[1].Sequence), nil).status(204)
	e.get("/api/queues/q.fifo").has("inFlight", 3)
}
