//go:build postgres

package postgres

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/enginetest"
	"queues/engine/store"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/storetest"
)

// manualNode is a node whose background work the test runs manually, with a separate SQL session.
type manualNode struct {
	*Store
	o    Options
	t    testing.TB
	time *storetest.ManualClock
	sql  appSession
}

// appSession is a connection of an application or an operator.
type appSession struct {
	*pgx.Conn
	t testing.TB
}

func newManualNode(t testing.TB) *manualNode {
	clock := storetest.NewManualClock(time.Time{})
	b := openManualNode(t, Options{URL: pgtest.URL(t), Schema: pgtest.Schema(t), Clock: clock, NoListen: true})
	b.time = clock
	return b
}

func openManualNode(t testing.TB, o Options) *manualNode {
	t.Helper()
	s, err := Open(t.Context(), o)
	b := &manualNode{Store: s, t: t}
	b.wantOK(err)
	b.o = s.driver.options
	t.Cleanup(func() { s.Close() })
	b.sql = b.session()
	return b
}

func (mn *manualNode) wantOK(err error) {
	mn.t.Helper()
	if err != nil {
		mn.t.Fatal(err)
	}
}

// serving opens another node, with an engine that does the background work.
func (mn *manualNode) serving() *manualNode {
	o := mn.o
	o.Wakeups = engine.NewWakeups(o.Clock)
	o.Report = o.Wakeups.Report
	other := openManualNode(mn.t, o)
	enginetest.New(mn.t, enginetest.Options{Engine: engine.Options{Clock: o.Clock, Wakeups: o.Wakeups}, Store: other.Store}).Engine.Start()
	return other
}

func (mn *manualNode) session() appSession {
	c, err := pgx.Connect(mn.t.Context(), mn.o.URL)
	mn.wantOK(err)
	mn.t.Cleanup(func() { c.Close(context.Background()) })
	return appSession{c, mn.t}.do("set client_encoding = utf8; set search_path = " + pgx.Identifier{mn.o.Schema}.Sanitize())
}

func (s appSession) do(sql string, args ...any) appSession {
	s.t.Helper()
	if _, err := s.Exec(s.t.Context(), sql, args...); err != nil {
		s.t.Fatalf("%s: %v", sql, err)
	}
	return s
}

func (s appSession) count(rows string) (n int) {
	s.t.Helper()
	if err := s.QueryRow(s.t.Context(), "select count(*) from "+rows).Scan(&n); err != nil {
		s.t.Fatalf("%s: %v", rows, err)
	}
	return n
}

func (mn *manualNode) wantRows(n int, tables ...string) {
	mn.t.Helper()
	for _, table := range tables {
		if got := mn.sql.count(table); got != n {
			mn.t.Fatalf("%s: %d rows, want %d", table, got, n)
		}
	}
}

func (mn *manualNode) awaitRows(n int, table string) {
	mn.t.Helper()
	for end := time.Now().Add(time.Minute); mn.sql.count(table) != n && time.Now().Before(end); {
		time.Sleep(10 * time.Millisecond)
	}
	mn.wantRows(n, table)
}

func (mn *manualNode) create(name string, changes ...func(*engine.CreateQueueParams)) *store.Entry {
	p := engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: name},
		Settings: engine.Settings{Retention: 96 * time.Hour, VisibilityTimeout: time.Hour},
	}
	if strings.HasSuffix(name, ".fifo") {
		p.Kind = engine.FIFO
		p.Settings.ContentDedup = true
	}
	for _, change := range changes {
		change(&p)
	}
	r, err := mn.CreateQueue(mn.t.Context(), p)
	mn.wantOK(err)
	e, err := mn.driver.store.Entry(mn.t.Context(), r.Queue.ID)
	mn.wantOK(err)
	return e
}

// fill sends n messages, each in a group of its own.
func (mn *manualNode) fill(q *store.Entry, n int, delay *time.Duration) {
	p := engine.SendParams{Queue: q.ID}
	for i := range n {
		id := uuid.New()
		p.Messages = append(p.Messages, engine.NewMessage{
			Delay:   delay,
			Message: engine.Message{ID: engine.MessageID(id), Body: fmt.Sprint(i), Group: id.String(), Dedup: id.String()},
		})
	}
	_, err := mn.Send(mn.t.Context(), p)
	mn.wantOK(err)
}

// consume receives and deletes all that is visible.
func (mn *manualNode) consume(q *store.Entry) (all []engine.Message) {
	mn.t.Helper()
	for {
		r, err := mn.Receive(mn.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 200})
		mn.wantOK(err)
		if len(r.Messages) == 0 {
			return all
		}
		p := engine.AcknowledgeParams{Queue: q.ID}
		for _, d := range r.Messages {
			all = append(all, d.Message)
			p.Refs = append(p.Refs, d.Ref)
		}
		_, err = mn.Acknowledge(mn.t.Context(), p)
		mn.wantOK(err)
	}
}

// finish repeats a step of background work until it reports that no work remains.
func (mn *manualNode) finish(step func(context.Context) (engine.SweepResult, error)) (engine.SweepResult, error) {
	for range 1000 {
		if r, err := step(mn.t.Context()); !r.More {
			return r, err
		}
	}
	mn.t.Fatal("every step returned More, want the work to end")
	return engine.SweepResult{}, nil
}

func (mn *manualNode) sweepAll() {
	mn.t.Helper()
	_, err := mn.finish(mn.Sweep)
	mn.wantOK(err)
}

// pages returns how many pages a statement of the store reads once it is planned.
func (mn *manualNode) pages(sql string, args ...any) int {
	mn.t.Helper()
	var plans []struct{ Plan map[string]any }
	var values []string
	for _, arg := range args {
		values = append(values, fmt.Sprintf("'%v'", arg))
	}
	mn.wantOK(mn.driver.withConn(mn.t.Context(), func(ctx context.Context, c *conn) error {
		run := "execute measured(" + strings.Join(values, ",") + ")"
		if _, err := c.Exec(ctx, "prepare measured as "+sql+";"+run); err != nil {
			return err
		}
		defer c.Exec(ctx, "deallocate measured")
		return c.QueryRow(ctx, "explain (analyze, buffers, format json) "+run, pgx.QueryExecModeSimpleProtocol).Scan(&plans)
	}))
	return int(plans[0].Plan["Shared Hit Blocks"].(float64) + plans[0].Plan["Shared Read Blocks"].(float64))
}
