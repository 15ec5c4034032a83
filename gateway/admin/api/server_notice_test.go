package api_test

import (
	"context"
	"errors"
	"testing"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/gateway/admin/api"
)

func TestStoreNoticeIsOnEveryPage(t *testing.T) {
	t.Parallel()
	var storeErr error
	e := setup{api: func(o *api.Options) {
		o.Status = func() monitor.ServerStatus { return monitor.ServerStatus{Store: engine.StoreStatus{Err: storeErr}} }
	}}.start(t)
	for _, path := range []string{"/api/server", "/api/queues", "/api/changes?view=topology"} {
		storeErr = nil
		e.get(path).wantFields("serverNotice", nil)
		storeErr = engine.ErrDiskFull
		e.get(path).wantFields("serverNotice.text", "New messages cannot be stored because the disk is full. You can still receive, delete and purge messages to free space.")
		storeErr = errors.New("/data/queues.db is gone")
		e.get(path).wantFields("serverNotice.text", "New messages cannot be stored safely because the server's data cannot be written, or is missing. See the server log for the cause.")
	}
}

func TestDatabaseNotices(t *testing.T) {
	t.Parallel()
	status := engine.StoreStatus{Nodes: map[string]int{"1": 2}, VacuumBlocker: &engine.VacuumBlocker{Kind: "transaction", Who: "process 7", Remedy: "End it"}}
	e := setup{
		keys: true,
		api: func(o *api.Options) {
			o.Status = func() monitor.ServerStatus { return monitor.ServerStatus{Store: status} }
		},
	}.start(t)
	operator := e.as("sqs:*", "queue:Operate")
	user := e.as("sqs:*")

	operator.get("/api/server").wantFields("serverNotice.text",
		"The database cannot reuse the space of deleted messages. A transaction has held it for over a minute: process 7. End it.")
	user.get("/api/server").wantFields("serverNotice", nil)

	status.LockHolder = &engine.LockHolder{Queue: "jobs", Who: "process 8 of the role shop"}
	operator.get("/api/server").wantFields("serverNotice.code", "queue_locked", "serverNotice.text",
		"Calls to the queue jobs fail: process 8 of the role shop holds its lock in the database. End that session or transaction.")
	user.get("/api/server").wantFields("serverNotice", nil)

	status.Err = errors.New("db.internal is read-only")
	user.get("/api/server").wantFields("serverNotice.text", "New messages cannot be stored because the database is unreachable or read-only. See this node's log for the cause.")
}

func TestClockNotice(t *testing.T) {
	t.Parallel()
	var status monitor.ServerStatus
	e := setup{api: func(o *api.Options) { o.Status = func() monitor.ServerStatus { return status } }}.start(t)
	for state, fires := range map[engine.ClockState]bool{engine.ClockSuspect: true, engine.ClockUnconfirmed: false} {
		status.Store.Clock = state
		e.get("/api/server").wantFields("serverNotice.code", "clock")
		if got := status.AlarmNotices() != nil; got != fires {
			t.Errorf("state %d fires an alarm: %v, want %v", state, got, fires)
		}
	}
}

// withDurability makes the server report d, and records the codes that are dismissed.
func withDurability(d *engine.Durability, dismissed *[]diagnose.Code) func(*api.Options) {
	return func(o *api.Options) {
		o.Status = func() monitor.ServerStatus { return monitor.ServerStatus{Store: engine.StoreStatus{Durability: *d}} }
		o.Dismiss = func(_ context.Context, code diagnose.Code) error {
			*dismissed = append(*dismissed, code)
			return nil
		}
	}
}

func TestDurabilityNoticesCanBeDismissed(t *testing.T) {
	t.Parallel()
	durability := engine.Durability{Asynchronous: true}
	var dismissed []diagnose.Code
	e := setup{api: withDurability(&durability, &dismissed)}.start(t)
	e.get("/api/server").wantFields("serverNotice.code", "replication")
	e.do("POST", "/api/server/dismiss", `{"code":"commits_lost"}`).wantError(409, "no_notice")
	e.do("POST", "/api/server/dismiss", `{"code":"clock"}`).wantError(400, "invalid_request")

	durability.CommitsLost = e.clock.Now()
	e.get("/api/server").wantFields("serverNotice.code", "commits_lost")
	e.do("POST", "/api/server/dismiss", `{"code":"commits_lost"}`).wantStatus(204)
	if len(dismissed) != 1 || dismissed[0] != diagnose.CommitsLost {
		t.Errorf("dismissed %v, want only commits_lost", dismissed)
	}
}

func TestOnlyOperatorsSeeARejectedFile(t *testing.T) {
	t.Parallel()
	status := monitor.ServerStatus{KeysFile: errors.New("keys.yaml:3: first\nkeys.yaml:4: second"), TestBench: "The clock is frozen."}
	e := setup{keys: true, api: func(o *api.Options) { o.Status = func() monitor.ServerStatus { return status } }}.start(t)
	e.as("sqs:*", "queue:Operate").get("/api/server").wantFields("serverNotice.code", "keys_file", "serverNotice.text",
		"The keys file is not applied. Keys and permissions that you removed still work. keys.yaml:3: first (the log has more)")
	e.as("sqs:*").get("/api/server").wantFields("serverNotice.code", "test_bench")
}

func TestLastingServerNoticeDoesNotHideAnother(t *testing.T) {
	t.Parallel()
	status := monitor.ServerStatus{KeysFile: errors.New("keys.yaml:3: first"), Limits: []engine.Limit{engine.LimitMemory, engine.LimitKeyRate}}
	e := setup{keys: true, api: func(o *api.Options) { o.Status = func() monitor.ServerStatus { return status } }}.start(t)
	e.as("sqs:*", "queue:Operate").get("/api/server").wantFields("serverNotice.code", "keys_file", "serverNotice.text",
		"The keys file is not applied. Keys and permissions that you removed still work. keys.yaml:3: first. Also: "+engine.LimitMemory.Advice())
	e.as("sqs:*").get("/api/server").wantFields("serverNotice.text", engine.LimitMemory.Advice())
}
