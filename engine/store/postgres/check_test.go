//go:build postgres

package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/postgres/internal/audit"
	"queues/engine/store/postgres/pgtest"
)

// Each damage is SQL, or a change to the state of the FIFO queue.
var damages = []struct {
	want string
	do   any
}{
	{"corrupt queue settings", `update queue set settings = '{'`},
	{"a queue without a state", `delete from state`},
	{"a state without a queue", `delete from queue`},
	{"corrupt queue state", `update state set data = '\x01'`},
	{"several states", `insert into state select queue, version + 1, token, epoch, latest, bytes, data from state`},
	{"differs from its columns", `update state set bytes = 0`},
	{"an epoch used twice", `insert into garbage (epoch) select epoch from state`},
	{"state revision differs", `update queue set revision = revision + 1`},
	{"number exceeds the last allocated number", `alter sequence number restart`},
	{"a sweep without a queue", `insert into alarm values (1, 999)`},
	{"several sweeps", `insert into alarm select at + 1, queue from alarm`},
	{"a sweep that differs", `delete from alarm`},
	{"a sweep that is too late", func(s *rules.State) { s.SweepAt++ }},
	{"counters that differ", `delete from delivery where place = 2`},
	{"bytes that differ", `update message set body = body || 'x'`},
	{"recorded oldest message", func(s *rules.State) { s.Oldest++ }},
	{"a list that differs", func(s *rules.State) { s.Lists[rules.AllList].Floor = 2 }},
	{"a list that differs", func(s *rules.State) { s.Lists[rules.ReadyGroupList].Size-- }},
	{"a list that differs", `update delivery set due = 1 where due is not null`},
	{"message belongs to no queue", `update message set epoch = epoch + 999`},
	{"a delivery without its message", `delete from message where id = 1`},
	{"a message that cannot be read", `update message set meta = 'x'`},
	{"a message that cannot be read", `update message set origin = '\xff'`},
	{"message ID or timestamp is out of range", func(s *rules.State) { s.LastID-- }},
	{"message arrival times are out of order", `update message set arrived = arrived - id`},
	{"message has an inconsistent send time", `update message set sent = 1`},
	{"the wrong group", `update message set grp = null`},
	{"the wrong group", `update delivery set grp = null`},
	{"invalid delivery state", `update delivery set due = null`},
	{"invalid delivery state", `update delivery set place = 9 where place = 3`},
	{"invalid delivery state", `update delivery set place = 2 where place = 3`},
	{"the wrong list", `update delivery set list = null`},
	{"message group belongs to no queue", `update grp set epoch = epoch + 999`},
	{"the wrong version", `insert into grp select epoch, grp, version - 1, head, members, hidden from grp`},
	{"a group that differs", `delete from grp where turn is null`},
	{"a group that differs", `update grp set hidden = 0`},
	{"a group that differs", `update grp set head = 99`},
	{"wrongly as empty", `update grp set emptied = 1`},
	{"missing from the ready-group list", `update grp set turn = null`},
	{"has no receivable message", `update grp set turn = 1 where turn is null`},
	{"invalid position", func(s *rules.State) { s.LastPosition = 1 }},
	{"invalid position", `update grp set turn = 2 where turn > 2 and grp in (select grp from message)`},
	{"invalid position", `update grp set turn = turn + 9 where grp in (select grp from delivery)`},
	{"invalid deduplication entry", `update memo set generation = 1`},
	{"invalid deduplication entry", `update memo set until = at + 7200000`},
	{"a body without its message", `delete from upload`},
	{"a body without its message", `delete from message where body = ''`},
	{"without its whole body", `delete from piece where n = 1`},
	{"without its whole body", `update piece set n = 2 where n = 1`},
	{"several owners", `insert into upload (body, until) select body, 1 from piece where n = 1`},
	{"an upload that differs", `update upload set pieces = 2`},
	{"parked messages that differ", `update delivery set place = 3 where place = 11`},
	{"parked messages that differ", func(s *rules.State) { s.Parked = "\x07\x03\x01\x01" }},
	{"the wrong list", `update delivery set list = null where place = 11`},
	{"corrupt history block", `insert into history values (1, 1, 0, 'x')`},
	{"corrupt per-minute statistics", `insert into minute values (1, 1, 'x')`},
	{"without its source", `update move set queue = 999`},
	{"tasks that cannot be read", `update move set tasks = '['`},
	{"contradicts its schedule", `delete from moving`},
}

func TestCheckFindsCorruption(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	ctx := t.Context()
	standard := b.create("q")
	fifo := b.create("q.fifo")
	for _, q := range []*store.Entry{standard, fifo} {
		b.fill(q, 4, nil)
		_, err := b.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 1})
		b.ok(err)
	}
	other := b.create("other")
	b.upload(other, 1)
	b.sendKeyed(other, 1, func(int) engine.Message { return engine.Message{Key: 7} })
	b.receiveWithout(other, 1, 7)
	b.ok(b.sendLarge(other, b.upload(other, 2)))
	_, err := b.StartMove(ctx, engine.StartMoveParams{Source: standard.ID})
	b.ok(errors.Join(err, b.Close(), Check(ctx, b.o)))
	for _, d := range damages {
		b.sql.do("begin; set local jit = off")
		switch do := d.do.(type) {
		case string:
			b.sql.do(do)
		case func(*rules.State):
			var data []byte
			b.ok(b.sql.QueryRow(ctx, "select data from state where queue = $1", fifo.Number).Scan(&data))
			st, _ := rules.DecodeState(data)
			do(&st)
			b.sql.do("update state set data = $2 where queue = $1", fifo.Number, st.Encode())
		}
		if findings, err := audit.Run(ctx, b.sql.Conn); err != nil || !strings.Contains(fmt.Sprint(findings), d.want) {
			t.Errorf("%v: found %v, %v; want %q", d.do, findings, err, d.want)
		}
		b.sql.do("rollback")
	}
	for _, damage := range []string{"delete from alarm", "drop table alarm"} {
		b.sql.do(damage)
		if err := Check(ctx, b.o); err == nil || errors.As(err, new(*engine.Error)) {
			t.Errorf("%s: got %v, want a finding", damage, err)
		}
	}
}

func TestCheckFailsWithoutReadableStore(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]engine.Code{pgtest.URL(t): engine.DataUnusable, "postgres://127.0.0.1:1/none": engine.Unavailable} {
		if err := Check(t.Context(), Options{URL: url, Schema: pgtest.Schema(t)}); err == nil || engine.ErrorCode(err) != want {
			t.Errorf("got %v, want code %d", err, want)
		}
	}
}

func TestCheckAndPeekBesideTraffic(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q.fifo")
	looking, done := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		defer done()
		for range 10 {
			page, err := b.Peek(t.Context(), engine.PeekParams{Queue: q.ID, Limit: 10, BodyBytes: 1})
			n := len(page.Messages)
			if err = errors.Join(err, Check(t.Context(), b.o)); err != nil || n > 0 && (n != 3 || page.Messages[2].Body != "2") {
				t.Errorf("%v; the peek found %+v", err, page)
			}
		}
	})
	for looking.Err() == nil {
		b.fill(q, 3, nil)
		b.consume(q)
	}
}

func TestCorruptQueueHidesNoOther(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	bad := b.create("bad.fifo")
	good := b.create("good")
	b.fill(bad, 3, nil)
	b.fill(good, 2, nil)
	_, err := b.Receive(t.Context(), engine.ReceiveParams{Queue: bad.ID, Max: 1})
	b.ok(err)
	before, err := b.Stats(t.Context(), engine.StatsParams{})
	b.ok(err)
	b.sql.do("update state set data = '' where queue = $1", bad.Number)

	changed, err := b.Stats(t.Context(), engine.StatsParams{Since: before.Revision})
	b.ok(err)
	if len(changed.Queues) != 1 || !changed.Queues[0].Corrupt {
		t.Errorf("the changes are %+v, want the damaged queue", changed.Queues)
	}
	all, err := b.Stats(t.Context(), engine.StatsParams{Minutes: true})
	b.ok(err)
	if q := all.Queues; len(q) != 2 || !q[0].Corrupt || q[1].Corrupt || q[1].Counts.Visible != 2 {
		t.Errorf("got %+v, want the first damaged and the second with 2 messages", q)
	}
	if _, err := b.Stats(t.Context(), engine.StatsParams{Queue: bad.ID}); err == nil {
		t.Error("the damaged queue has statistics of its own")
	}
	if err := Check(t.Context(), b.o); !FixableByDeletingQueues(err) {
		t.Errorf("got %v, want only findings that deleting cures", err)
	}
	b.sql.do("update state set bytes = 0 where queue = $1", good.Number)
	if err := Check(t.Context(), b.o); err == nil || FixableByDeletingQueues(err) {
		t.Errorf("got %v, want a finding that deleting does not cure", err)
	}
}
