//go:build postgres

package postgres

import (
	"bytes"
	"context"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgproto3"

	"queues/engine"
	"queues/engine/store/internal/batch"
	"queues/engine/store/internal/rules"
)

// handLane is a lane whose exchanges the test puts together.
type handLane struct{ lane }

func (b *backstage) handLane() *handLane {
	return &handLane{lane{s: b.Store, inbox: batch.New[*call](), cache: windowCache{kept: map[int64]*rules.Window{}, limit: int(b.o.CacheBytes)}}}
}

// together makes one exchange of functions that each call the store once, in their order.
func (l *handLane) together(calls ...func()) {
	own := l.s.lanes
	l.s.lanes = []*lane{&l.lane}
	var callers sync.WaitGroup
	for i, c := range calls {
		callers.Go(c)
		for n := i; n == i; n, _ = l.inbox.Len() {
			runtime.Gosched()
		}
	}
	_ = l.serve(l.inbox.Take(nil)) // each caller gets the error
	callers.Wait()
	l.s.lanes = own
}

// receiveTogether receives once from each queue, in one exchange.
func (b *backstage) receiveTogether(queues ...*entry) []engine.ReceiveResult {
	results := make([]engine.ReceiveResult, len(queues))
	var calls []func()
	for i, q := range queues {
		calls = append(calls, func() {
			var err error
			if results[i], err = b.Receive(b.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1}); err != nil {
				b.t.Error(err)
			}
		})
	}
	b.handLane().together(calls...)
	return results
}

// repeat sends a message n times.
func (b *backstage) repeat(q *entry, n int, m engine.Message, delay *time.Duration) {
	b.t.Helper()
	for ; n > 0; n -= 1000 {
		p := engine.SendParams{Queue: q.ID}
		for range min(n, 1000) {
			if q.Kind == engine.FIFO {
				m.Dedup = uuid.NewString()
			}
			p.Messages = append(p.Messages, engine.NewMessage{Message: m, Delay: delay})
		}
		_, err := b.Send(b.t.Context(), p)
		b.ok(err)
	}
}

func (b *backstage) receive(q *entry, most int, visibility time.Duration) engine.ReceiveResult {
	b.t.Helper()
	r, err := b.Receive(b.t.Context(), engine.ReceiveParams{Queue: q.ID, Max: most, Visibility: &visibility})
	b.ok(err)
	return r
}

// traffic stops the node's beat, and returns how many trips fn takes and how many rows it gets.
func (b *backstage) traffic(fn func()) (trips, rows int) {
	b.node.stop()
	b.node.running.Wait()
	c, err := b.pool.take(b.t.Context())
	b.ok(err)
	var trace bytes.Buffer
	c.PgConn().Frontend().Trace(&trace, pgproto3.TracerOptions{SuppressTimestamps: true})
	defer c.PgConn().Frontend().Untrace()
	b.pool.put(c) // the pool hands out the last one first
	fn()
	return bytes.Count(trace.Bytes(), []byte("\tReadyForQuery")), bytes.Count(trace.Bytes(), []byte("\tDataRow"))
}

func redriveTo(target *entry, receives int) func(*engine.CreateQueueParams) {
	return func(p *engine.CreateQueueParams) {
		p.Settings.Redrive = &engine.Redrive{Target: target.Name, MaxReceives: receives}
	}
}

func keepFor(retention time.Duration) func(*engine.CreateQueueParams) {
	return func(p *engine.CreateQueueParams) { p.Settings.Retention = retention }
}

func TestLaneWritesNothingForAnEmptyReceive(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	for _, q := range []*entry{b.create("q"), b.create("q.fifo")} {
		b.fill(q, 3, nil)
		b.receive(q, 3, time.Hour)
		const versions = "state, generate_series(1, version)"
		before := b.sql.count(versions)
		for range 5 {
			b.time.Advance(time.Minute)
			b.receive(q, 1, time.Hour)
			b.receiveTogether(q) // without a kept window
		}
		b.wantRows(before, versions)
	}
}

func TestLaneTakesOneTripForAWarmCall(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	for _, q := range []*entry{b.create("q"), b.create("q.fifo")} {
		// The first cycles warm up, and a slow machine makes an exchange begin again.
		for cycle, trips := 0, 0; trips != 4; cycle++ {
			if cycle == 50 {
				t.Fatalf("%s: a send, a receive, a delete and an empty receive take %d trips", q.Name.Name, trips)
			}
			trips, _ = b.traffic(func() {
				b.repeat(q, 1, engine.Message{Body: "m", Group: "g"}, nil)
				b.consume(q)
			})
		}
	}
}

func TestLaneFailsOnlyTheCallsThatNeedADamagedRow(t *testing.T) {
	for name, damage := range map[string]string{
		"content": `update message set meta = '\xff' where id = 2`,
		"origin":  `update message set origin = '\xff' where id = 2`,
		"page": `create function torn() returns trigger language plpgsql as 'begin raise data_corrupted; end';
			create trigger torn before insert on delivery for each row when (new.id = 2) execute function torn()`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBackstage(t)
			q := b.create("q")
			other := b.create("other")
			b.fill(q, 2, nil)
			b.sql.do(damage)
			var errs [4]error
			send := func(i int, q *entry) func() {
				return func() {
					_, errs[i] = b.Send(t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{{Message: engine.Message{Body: "m"}}}})
				}
			}
			receive := func(i int) func() {
				return func() { _, errs[i] = b.Receive(t.Context(), engine.ReceiveParams{Queue: q.ID, Max: 1}) }
			}
			b.handLane().together(send(0, q), receive(1), receive(2), send(3, other))
			for i, err := range errs {
				if (err != nil) != (i == 2) {
					t.Errorf("call %d: %v", i, err)
				}
			}
			b.wantRows(4, "message")
			b.time.Advance(q.Retention)
			b.sweepAll()
			b.wantRows(0, "message")
		})
	}
}

func TestLaneDeliversNoDeadLetterThatArrivesExpired(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	dead := b.create("dead", keepFor(time.Minute))
	q := b.create("q", redriveTo(dead, 1))
	b.fill(q, 1, nil)
	b.receive(q, 1, 0)
	b.time.Advance(time.Minute)
	if got := b.receiveTogether(q, dead)[1].Messages; len(got) > 0 {
		t.Errorf("received %+v", got)
	}
}

func TestSweepReportsDeadLettersThatHaveLostTheirTarget(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	dead := b.create("dead")
	q := b.create("q", redriveTo(dead, 1))
	b.fill(q, 105, nil)
	b.receive(q, 105, 0)
	if r := b.receive(q, 1, 0); len(r.Messages) > 0 || r.More || !r.Sweep {
		t.Fatalf("got %+v, want a receiver that waits beside dead letters", r)
	}
	b.ok(b.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: dead.ID}))
	o := b.o
	ready := 0
	o.Report = func(reports []engine.Report) {
		for _, r := range reports {
			if !r.Remote {
				ready += r.Ready
			}
		}
	}
	openBackstage(t, o).sweepAll()
	if ready < 5 {
		t.Errorf("%d of 5 messages were reported", ready)
	}
}

// Each try finds one more dead-letter queue that another node has locked.
func TestExchangeOutlastsManyBusyTargets(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	const targets = 12
	b.ok(b.transact(t.Context(), []int64{b.create("q").number}, func(x *exchange) error {
		if len(x.numbers) <= targets {
			next := x.numbers[len(x.numbers)-1] + 1
			b.sql.do("select pg_advisory_lock($1)", b.lockKey(next))
			defer b.sql.do("select pg_advisory_unlock_all()")
			x.window(next)
		}
		return nil
	}))
}

// leavingReceiver makes its caller leave in the middle of the exchange.
type leavingReceiver func()

func (leave leavingReceiver) Take(int64) bool {
	leave()
	return true
}

func (leavingReceiver) Waiting(bool) {}

func TestLaneUndoesAReceiveButNotItsRepetition(t *testing.T) {
	t.Parallel()
	b := newBackstage(t)
	q := b.create("q.fifo")
	b.repeat(q, 1, engine.Message{Body: "m", Group: "g"}, nil)
	p := engine.ReceiveParams{Queue: q.ID, Max: 1, AttemptID: "a", Visibility: new(time.Hour)}
	for want := range int64(2) {
		ctx, cancel := context.WithCancel(t.Context())
		left := make(chan struct{})
		abandoned := p
		abandoned.Receiver = leavingReceiver(func() {
			cancel()
			<-left
		})
		if _, err := b.Receive(ctx, abandoned); err == nil {
			t.Error("a receive whose caller has left has succeeded")
		}
		close(left)
		counts, err := b.Counts(t.Context(), q.ID)
		b.ok(err)
		if counts.InFlight != want {
			t.Errorf("got %d in flight, want %d", counts.InFlight, want)
		}
		_, err = b.Receive(t.Context(), p)
		b.ok(err)
	}
}
