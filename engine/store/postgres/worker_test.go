//go:build postgres

package postgres

import (
	"bytes"
	"context"
	"errors"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgproto3"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

// manualWorker is a store with one worker, which lets the test choose the calls that share a transaction.
type manualWorker struct {
	*driver
	b     *manualNode
	store *store.Store
	// gate takes a value when the worker is held up, and another one to let it go on.
	gate   chan struct{}
	closed atomic.Bool
	// contentReads counts the reads of contents outside its transactions.
	contentReads atomic.Int64
}

func (mn *manualNode) manualWorker() *manualWorker {
	w := &manualWorker{driver: mn.driver, b: mn, gate: make(chan struct{})}
	o := mn.driver.storeOptions()
	o.Workers = 1
	w.store = store.New(w, o)
	w.store.Start()
	mn.t.Cleanup(func() { w.store.Close() })
	return w
}

// Update gives up the transaction that meets the closed gate.
func (w *manualWorker) Update(ctx context.Context, o store.TxOptions, fn func(store.Tx) error) error {
	if !w.closed.Swap(false) {
		return w.driver.Update(ctx, o, fn)
	}
	<-w.gate
	<-w.gate
	return errors.New("the gate was closed")
}

func (w *manualWorker) View(ctx context.Context, p store.Purpose, fn func(store.Reader) error) error {
	if p == store.ForMessages {
		w.contentReads.Add(1)
	}
	return w.driver.View(ctx, p, fn)
}

// Close leaves the driver to its own store.
func (w *manualWorker) Close() error { return nil }

// together runs functions that each make one store call, so that the calls share a transaction in the
// given order.
func (w *manualWorker) together(calls ...func(engine.Store)) {
	var callers sync.WaitGroup
	w.closed.Store(true)
	callers.Go(func() { _, _ = w.store.Counts(w.b.t.Context(), w.driver.store.Registry().All()[0].ID) })
	w.gate <- struct{}{}
	for i, c := range calls {
		callers.Go(func() { c(w.store) })
		for n := i; n == i; n, _ = w.store.Waiting() {
			runtime.Gosched()
		}
	}
	w.gate <- struct{}{}
	callers.Wait()
}

// receiveTogether receives once from each queue, in one transaction.
func (mn *manualNode) receiveTogether(queues ...*store.Entry) []engine.ReceiveResult {
	results := make([]engine.ReceiveResult, len(queues))
	var calls []func(engine.Store)
	for i, q := range queues {
		calls = append(calls, func(s engine.Store) {
			var err error
			if results[i], err = s.Receive(mn.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1}); err != nil {
				mn.t.Errorf("Receive: %v", err)
			}
		})
	}
	mn.manualWorker().together(calls...)
	return results
}

// repeat sends a message n times.
func (mn *manualNode) repeat(q *store.Entry, n int, m engine.Message, delay *time.Duration) {
	mn.t.Helper()
	for ; n > 0; n -= 1000 {
		p := engine.SendParams{Queue: q.ID}
		for range min(n, 1000) {
			if q.Kind == engine.FIFO {
				m.Dedup = uuid.NewString()
			}
			p.Messages = append(p.Messages, engine.NewMessage{Message: m, Delay: delay})
		}
		_, err := mn.Send(mn.t.Context(), p)
		mn.wantOK(err)
	}
}

func (mn *manualNode) receive(q *store.Entry, most int, visibility time.Duration) engine.ReceiveResult {
	mn.t.Helper()
	r, err := mn.Receive(mn.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: most, Visibility: &visibility})
	mn.wantOK(err)
	return r
}

// traffic stops the node's heartbeat, and returns how many round trips fn makes and how many rows it
// reads.
func (mn *manualNode) traffic(fn func()) (trips, rows int) {
	mn.driver.node.stop()
	mn.driver.node.running.Wait()
	mn.awaitIdleConnections()
	c, err := mn.driver.pool.take(mn.t.Context())
	mn.wantOK(err)

	var trace bytes.Buffer
	c.PgConn().Frontend().Trace(&trace, pgproto3.TracerOptions{SuppressTimestamps: true})
	defer c.PgConn().Frontend().Untrace()
	mn.driver.pool.put(c) // the pool hands out the last one first

	fn()
	mn.awaitIdleConnections()
	return bytes.Count(trace.Bytes(), []byte("\tReadyForQuery")), bytes.Count(trace.Bytes(), []byte("\tDataRow"))
}

// awaitIdleConnections waits for the workers, which answer before they release their connections.
func (mn *manualNode) awaitIdleConnections() {
	p := mn.driver.pool
	for idle := false; !idle; runtime.Gosched() {
		p.change(func() { idle = !p.dialing && len(p.idle) == len(p.all) })
	}
}

func redriveTo(target *store.Entry, receives int) func(*engine.CreateQueueParams) {
	return func(p *engine.CreateQueueParams) {
		p.Settings.Redrive = &engine.Redrive{Target: target.Name, MaxReceives: receives}
	}
}

func keepFor(retention time.Duration) func(*engine.CreateQueueParams) {
	return func(p *engine.CreateQueueParams) { p.Settings.Retention = retention }
}

func TestWorkerWritesNothingForAnEmptyReceive(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	for _, q := range []*store.Entry{b.create("q"), b.create("q.fifo")} {
		b.fill(q, 3, nil)
		b.receive(q, 3, time.Hour)
		const versions = "states, generate_series(1, version)"
		before := b.sql.count(versions)
		for range 5 {
			b.time.Advance(time.Minute)
			b.receive(q, 1, time.Hour)
			b.receiveTogether(q) // without a kept working set
		}
		b.wantRows(before, versions)
	}
}

func TestWorkerTakesOneTripForAWarmCall(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	for _, q := range []*store.Entry{b.create("q"), b.create("q.fifo")} {
		// The first cycles warm up, and a slow machine makes a transaction begin again.
		for cycle, trips := 0, 0; trips != 4; cycle++ {
			if cycle == 50 {
				t.Fatalf("%s: a send, a receive, a delete and an empty receive take %d trips; want 4", q.Name.Name, trips)
			}
			trips, _ = b.traffic(func() {
				b.repeat(q, 1, engine.Message{Body: "m", Group: "g"}, nil)
				b.consume(q)
			})
		}
	}
}

func TestWorkerLeavesLargeContentsToTheCaller(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	for size, want := range map[int]int64{7 << 10: 0, 9 << 10: 1} {
		body := strings.Repeat("x", size)
		b.repeat(q, 1, engine.Message{Body: body}, nil)
		w := b.manualWorker()
		r, err := w.store.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
		if err != nil || len(r.Messages) != 1 || r.Messages[0].Body != body {
			t.Fatalf("%d bytes: got %d messages and %v, want the whole body", size, len(r.Messages), err)
		}
		if got := w.contentReads.Load(); got != want {
			t.Errorf("%d bytes: %d reads after the commit, want %d", size, got, want)
		}
	}
}

func TestWorkerFailsOnlyTheCallsThatNeedACorruptRow(t *testing.T) {
	for name, damage := range map[string]string{
		"content": `update messages set meta = '\xff' where id = 2`,
		"origin":  `update messages set origin = '\xff' where id = 2`,
		"page": `create function torn() returns trigger language plpgsql as 'begin raise data_corrupted; end';
			create trigger torn before insert on deliveries for each row when (new.id = 2) execute function torn()`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newManualNode(t)
			q := b.create("q")
			other := b.create("other")
			b.fill(q, 2, nil)
			b.sql.do(damage)

			var errs [4]error
			send := func(i int, q *store.Entry) func(engine.Store) {
				return func(s engine.Store) {
					_, errs[i] = s.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}}}})
				}
			}
			var received [4]engine.ReceiveResult
			receive := func(i int) func(engine.Store) {
				return func(s engine.Store) {
					received[i], errs[i] = s.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1})
				}
			}

			b.manualWorker().together(send(0, q), receive(1), receive(2), send(3, other))

			// A receive leaves out a message that it cannot decode. Only the database's error fails it.
			for i, err := range errs {
				if (err != nil) != (i == 2 && name == "page") {
					t.Errorf("call %d returned %v, want an error only from the receive that hits the corrupt page", i, err)
				}
			}
			if len(received[1].Messages) != 1 || len(received[2].Messages) != 0 {
				t.Errorf("received %+v, want only the first message", received)
			}

			b.wantRows(4, "messages")
			b.time.Advance(q.Retention)
			b.sweepAll()
			b.wantRows(0, "messages")
		})
	}
}

func TestWorkerDeletesBesideASendThatFillsTheDisk(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q")
	b.fill(q, 1, nil)
	held := b.receive(q, 1, time.Hour).Messages[0]
	b.sql.do(`create function no_room() returns trigger language plpgsql as 'begin raise disk_full; end';
		create trigger no_room before insert on messages for each row execute function no_room()`)

	var sendErr, deleteErr error
	b.manualWorker().together(func(s engine.Store) {
		_, sendErr = s.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}}}})
	}, func(s engine.Store) {
		_, deleteErr = s.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{held.Ref}})
	})

	if !errors.Is(sendErr, engine.ErrDiskFull) || deleteErr != nil {
		t.Errorf("the send got %v and the delete %v, want a full disk and nil", sendErr, deleteErr)
	}
	b.wantRows(0, "messages")
}

func TestWorkerDeliversNoDeadLetterThatArrivesExpired(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	dead := b.create("dead", keepFor(time.Minute))
	q := b.create("q", redriveTo(dead, 1))
	b.fill(q, 1, nil)
	b.receive(q, 1, 0)
	b.time.Advance(time.Minute)
	if got := b.receiveTogether(q, dead)[1].Messages; len(got) > 0 {
		t.Errorf("received %+v, want no message because the dead letter has expired", got)
	}
}

func TestSweepReportsDeadLettersThatHaveLostTheirTarget(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	dead := b.create("dead")
	q := b.create("q", redriveTo(dead, 1))
	b.fill(q, 105, nil)
	b.receive(q, 105, 0)
	if r := b.receive(q, 1, 0); len(r.Messages) > 0 || r.More || !r.Sweep {
		t.Fatalf("Receive = %+v, want no messages, no More, and Sweep", r)
	}

	b.wantOK(b.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: dead.ID}))
	o := b.o
	ready := 0
	o.Report = func(reports []engine.Report) {
		for _, r := range reports {
			if !r.Remote {
				ready += r.Ready
			}
		}
	}

	openManualNode(t, o).sweepAll()
	if ready < 5 {
		t.Errorf("the sweep reported %d ready messages, want at least 5", ready)
	}
}

// Each try finds one more dead-letter queue that another node has locked.
func TestTransactionOutlastsManyBusyTargets(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	const targets = 12
	first := b.create("q").Number
	var busy rules.Number
	b.wantOK(b.driver.store.Transact(t.Context(), []rules.Number{first}, func(tx *store.Transaction) error {
		if busy == targets {
			return nil
		}
		busy++
		b.sql.do("select pg_advisory_lock($1)", b.driver.lockKey(first+busy))
		defer b.sql.do("select pg_advisory_unlock_all()")
		_, err := tx.Queue(first + busy)
		return err
	}))
}

// cancelingReceiver cancels its receive in the middle of the transaction.
type cancelingReceiver func()

func (r cancelingReceiver) Take(int64) bool {
	r()
	return true
}

func (cancelingReceiver) Waiting(bool) {}

func TestWorkerUndoesAReceiveButNotItsRepetition(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q.fifo")
	b.repeat(q, 1, engine.Message{Body: "m", Group: "g"}, nil)
	p := engine.ReceiveParams{Queue: q.ID, Max: 1, AttemptID: "a", Visibility: new(time.Hour)}

	for want := range int64(2) {
		ctx, cancel := context.WithCancel(t.Context())
		left := make(chan struct{})
		abandoned := p
		abandoned.Receiver = cancelingReceiver(func() {
			cancel()
			<-left
		})

		if _, err := b.Receive(ctx, abandoned); err == nil {
			t.Error("a canceled Receive succeeded, want an error")
		}
		close(left)

		counts, err := b.Counts(t.Context(), q.ID)
		b.wantOK(err)
		if counts.InFlight != want {
			t.Errorf("Counts returned %d in flight, want %d", counts.InFlight, want)
		}
		_, err = b.Receive(t.Context(), p)
		b.wantOK(err)
	}
}

// Each receive ends within a group, and together they want more than one read of a list returns.
func TestWorkerReadsTheGroupsOfAllReceivesTogether(t *testing.T) {
	t.Parallel()
	b := newManualNode(t)
	q := b.create("q.fifo")
	const receives = 120
	for group := range 2 * receives {
		b.repeat(q, 7, engine.Message{Body: "m", Group: strconv.Itoa(group)}, nil)
	}

	receive := func(s engine.Store) {
		if r, err := s.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 10}); err != nil || len(r.Messages) != 10 {
			t.Errorf("Receive returned %d messages and %v, want 10", len(r.Messages), err)
		}
	}

	// Each new statement takes a trip to prepare.
	trips, _ := b.traffic(func() { b.manualWorker().together(slices.Repeat([]func(engine.Store){receive}, receives)...) })
	if trips > 15 {
		t.Errorf("%d receives took %d trips, want at most 15", receives, trips)
	}
}
