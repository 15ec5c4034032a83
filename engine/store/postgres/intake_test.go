//go:build postgres

package postgres

import (
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/postgres/pgtest"
)

func (b *manualNode) runIntake() {
	b.t.Helper()
	_, err := b.driver.intake.drain(b.t.Context())
	b.ok(err)
}

func (b *manualNode) wantBodies(q *store.Entry, want string) {
	b.t.Helper()
	var got []string
	for _, m := range b.consume(q) {
		got = append(got, m.Body)
	}
	if got := strings.Join(got, " "); got != want {
		b.t.Fatalf("received %q, want %q", got, want)
	}
}

func (b *manualNode) wantArrived(q *store.Entry, want string) {
	b.t.Helper()
	b.runIntake()
	b.wantBodies(q, want)
}

func oneUpTo(n int) string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprint(i+1))
	}
	return strings.Join(all, " ")
}

func TestIntakeFollowsTransactions(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	app := b.session()
	for _, level := range []string{"read committed", "repeatable read", "serializable"} {
		begin := "begin isolation level " + level
		app.do(begin + "; select send('q', 'never'); rollback")
		app.do(begin + `; select send('q', 'a'); savepoint s; select send('q', 'undone'); rollback to s; select send('q', 'b'); release s`)
		b.sql.do(begin + "; select send('q', 'quick'); commit")
		b.wantArrived(q, "quick")
		app.do("select send('q', 'c'); commit")
		b.wantArrived(q, "a b c")
	}
	b.wantRows(0, "arrival", "undelivered")
}

func TestIntakeKeepsOrder(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q.fifo")
	// The transaction that sends last has the lowest ID, and the first needs several steps.
	last := b.session().do("begin; select pg_current_xact_id()")
	first := b.session().do("begin").do("select send('q.fifo', n::text, 'g') from generate_series(1, $1::int) n", 2*intakeRows+1)
	b.sql.do("select send('q.fifo', 'quick', 'g')")
	b.wantArrived(q, "quick")
	first.do("commit")
	last.do("select send('q.fifo', 'last', 'g'), send('q.fifo', 'last', 'g'); commit")
	_, err := b.driver.intake.step(t.Context())
	b.ok(err)
	b.wantRows(intakeRows, "message")
	b.wantArrived(q, oneUpTo(2*intakeRows+1)+" last")
}

func TestIntakeDeduplicatesByTheTimeOfTheCall(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q.fifo")
	for _, minutes := range [][2]string{{"{20,17,14}", "20 14"}, {"{11,2,0}", "2"}} {
		b.sql.do("select send('q.fifo', ago, 'g', 'same') from unnest($1::text::text[]) ago", minutes[0])
		b.sql.do("update arrival set sent = sent - body::int * interval '1 minute'")
		b.wantArrived(q, minutes[1])
	}
}

func TestIntakeOfAPreparedTransactionOverACrash(t *testing.T) {
	t.Parallel()
	server, err := pgtest.NewServer(t.Context(), pgtest.ServerOptions{Settings: []string{"fsync = off", "max_prepared_transactions = 1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	b := openManualNode(t, Options{URL: server.URL(), Schema: "queues"})
	q := b.create("q")
	b.sql.do("begin; select send('q', 'prepared'); prepare transaction 'p'").do("select send('q', 'first')")
	b.awaitRows(0, "arrival")
	b.ok(server.Kill())
	b.ok(server.Start(t.Context()))
	b.sql = b.session().do("commit prepared 'p'").do("select send('q', 'last')")
	b.awaitRows(0, "arrival")
	b.wantBodies(q, "first prepared last")
}

func TestIntakeSkipsALockedQueue(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	locked := b.create("locked")
	other := b.create("other")
	b.session().do("select pg_advisory_lock($1)", b.driver.lockKey(locked.Number))
	b.sql.do("select send('locked', 'kept'), send('other', 'a')")
	_, err := b.driver.intake.step(t.Context())
	wantError(t, err, engine.Unavailable, "locked")
	b.wantArrived(other, "a")
	b.wantRows(1, "arrival")
}

func TestIntakeBoundsBytes(t *testing.T) {
	b := newManualNode(t)
	b.create("q")
	b.sql.do("select send('q', repeat('x', 1 << 20)) from generate_series(1, 5)")
	_, err := b.driver.intake.step(t.Context())
	b.ok(err)
	b.wantRows(4, "message")
	b.runIntake()
	b.wantRows(5, "message")
}

// Writers take turns at a row, while three nodes race for their messages.
func TestIntakeOnSeveralNodes(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	b.create("noise")
	o := b.o
	o.NoListen = false
	for range 3 {
		openManualNode(t, o)
	}
	b.sql.do("create table turn as select 0 as n")
	var writers sync.WaitGroup
	for range 4 {
		app := b.session()
		writers.Go(func() {
			for i := range 100 {
				end := [...]string{"commit", "commit", "commit", "rollback"}[i%4]
				if _, err := app.Exec(t.Context(), `begin; select send('noise', 'x'); update turn set n = n + 1;
					select send('q', n::text), pg_sleep(0.001) from turn;`+end); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	b.awaitRows(0, "arrival")
	b.wantBodies(q, oneUpTo(300))
	b.wantRows(300, "message")
}

func TestIntakeAfterPurgeAndDeletion(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	open := b.session().do("begin; select send('q', 'open')")
	b.sql.do("select send('q', 'before')")
	b.ok(b.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: q.ID}))
	open.do("commit").do("select send('q', 'after')")
	b.wantArrived(q, "open after")
	res, err := b.Stats(t.Context(), engine.StatsParams{Queue: q.ID})
	b.ok(err)
	stats := res.Queues[0]
	if stats.Totals.Sent != 3 || stats.Lifetime.Purged != 1 {
		t.Errorf("got %+v and %+v, want three sent and one purged", stats.Totals, stats.Lifetime)
	}

	open.do("begin; select send('q', 'late')")
	b.sql.do("select send('q', 'before')")
	b.ok(b.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q.ID}))
	open.do("commit")
	b.wantArrived(b.create("q"), "")
	b.wantRows(1, "undelivered", "undelivered where body = 'late' and name = 'q'")
	if got, want := b.Status().DeletedWithQueues, stats.Messages()+1; got != want {
		t.Errorf("%d messages were deleted with the queue, want %d", got, want)
	}
	wantUndelivered := func(want int64) {
		t.Helper()
		b.ok(b.driver.withConn(t.Context(), b.driver.measure))
		if got := b.driver.status().Undelivered; got != want {
			t.Errorf("the status has %d undelivered messages, want %d", got, want)
		}
	}
	wantUndelivered(1)
	b.sql.do("delete from undelivered")
	wantUndelivered(0)
}

// intakeLog is a log writer that forwards the intake's lines to a channel.
type intakeLog chan string

func (l intakeLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "sent in SQL") {
		l <- string(line)
	}
	return len(line), nil
}

func TestIntakeLosesNothing(t *testing.T) {
	o := newManualNode(t)
	log := make(intakeLog, 10)
	logged := o.o
	logged.Log = slog.New(slog.NewTextHandler(log, nil))
	b := openManualNode(t, logged)
	b.driver.intake.stop()
	q := b.create("q.fifo")
	damaged := b.create("damaged")
	b.sql.do(`select send('damaged', 'waits'); select send('q.fifo', body, 'g') from unnest('{first,bad,worse,last}'::text[]) body;
		update arrival set attributes = '[1]' where body = 'bad'; update arrival set group_id = null where body = 'worse'`)
	b.sql.do("update state set data = data || 'x' where queue = $1", damaged.Number)
	_, err := b.UpdateQueue(t.Context(), engine.UpdateQueueParams{Queue: q.ID, Change: func(q *engine.Queue) error {
		q.MaxMessageBytes = 1
		q.ContentDedup = false
		return nil
	}})
	b.ok(err)
	b.wantArrived(q, "first last")
	b.wantRows(2, "undelivered")
	if len(log) != 2 {
		t.Errorf("%d lines in the log, want one for the rows and one for the queue", len(log))
	}
	b.sql.do("update state set data = substr(data, 1, length(data) - 1) where queue = $1", damaged.Number)
	b.sql.do("select send('damaged', 'behind')")
	b.wantArrived(damaged, "")
	o.time.Advance(time.Minute)
	b.wantArrived(damaged, "waits behind")
}

// A restore makes the tables again, with lower numbers and the transaction IDs
// of another cluster.
func TestIntakeAfterARestore(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	b.sql.do("select setval('arrival_number', 1000)")
	b.runIntake()
	b.sql.do(`select setval('arrival_number', 10); select send('q', 'low'), send('q', 'high');
		update arrival set xid = case body when 'low' then '5' else '99999999999' end::xid8;
		set constraints all immediate; alter table arrival rename to dumped`)
	b.sql.do(`create table arrival (like dumped including all); insert into arrival table dumped; drop table dumped`)
	b.sql.do("insert into cleared values ($1, '88888888888:88888888888:', 10, 1)", q.Number)
	b.sql.do("select send('q', 'new')")
	b.wantArrived(q, "low high new")
}

func TestIntakeWalksDeletedRowsOnce(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	const many = "select send('q', repeat('x', 1000)) from generate_series(1, 1000)"
	b.session().do("begin").do(many)
	long := b.session().do("begin; select send('q', 'long')")
	b.sql.do(many)
	look := func(at bookmark) int {
		return b.pages(findArrivalsSQL, at.number, at.snapshot, intakeRows, "{}", int64(rules.Never))
	}
	start := b.driver.intake.at
	b.runIntake()
	b.consume(q)
	long.do("commit")
	if all, next := look(start), look(b.driver.intake.at); all < 250 || next > all/5 {
		t.Errorf("a look reads %d pages, and %d from the start", next, all)
	}
	b.wantArrived(q, "long")
}

func TestIntakeScansInSmallerRangesAfterFailure(t *testing.T) {
	b := newManualNode(t)
	q := b.create("q")
	b.sql.do("select send('q', 'a'), setval('arrival_number', $1), send('q', 'b')", 3*cautiousSpan)
	b.sql.do("alter table arrival rename to away")
	if _, err := b.driver.intake.drain(t.Context()); err == nil {
		t.Fatal("no error without the table")
	}
	b.sql.do("alter table away rename to arrival")
	b.wantArrived(q, "a b")
}

func TestIntakeNotificationsAreRateLimited(t *testing.T) {
	b := openManualNode(t, Options{URL: pgtest.URL(t), Schema: pgtest.Schema(t)})
	b.driver.intake.stop()
	b.create("q")
	ear := b.session().do("listen " + b.driver.node.channel())
	start := time.Now()
	for range 200 {
		b.sql.do("select send('q', 'a')")
	}
	notifications := 0
	most := 2 + int(time.Since(start)/(20*time.Millisecond))
	b.sql.do("select pg_notify($1, 'end')", b.driver.node.channel())
	for {
		n, err := ear.WaitForNotification(t.Context())
		b.ok(err)
		if n.Payload == "end" {
			break
		}
		if n.Payload == arrivalPayload {
			notifications++
		}
	}
	if notifications < 1 || notifications > most {
		t.Errorf("%d notifications, want 1 to %d", notifications, most)
	}
	select {
	case <-b.driver.intake.notified:
	case <-time.After(time.Minute):
		t.Error("the node has not heard it")
	}
}
