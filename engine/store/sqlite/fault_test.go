package sqlite

import (
	"context"
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// faults decides at which point a store fails. It remembers all points asked.
type faults struct {
	mu     sync.Mutex
	at     string
	err    error
	points []string
	// stop, when set, is called at every point.
	stop func(point string)
}

func (f *faults) ask(point string) error {
	f.mu.Lock()
	stop := f.stop
	f.points = append(f.points, point)
	var err error
	if point == f.at {
		err = f.err
	}
	f.mu.Unlock()
	if stop != nil {
		stop(point)
	}
	return err
}

// arm lets the store fail at a point; an empty one disarms.
func (f *faults) arm(point string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.at = point
	f.err = err
	f.points = nil
}

// asked returns the points since the last arm, each once, in the order in which
// they were first asked.
func (f *faults) asked() (points []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, point := range f.points {
		if !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	return points
}

// since returns the points from the first of this name since the last arm on, in
// their order.
func (f *faults) since(point string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := slices.Index(f.points, point)
	if at < 0 {
		return nil
	}
	return slices.Clone(f.points[at:])
}

func withFaults(f *faults) func(*Options) { return func(o *Options) { o.Fault = f.ask } }

var errDisk = sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrWrite}

// stage is a store whose queue has messages of every class.
type stage struct {
	*fixture
	q, other               *engine.Queue
	held, again, late, due []engine.Ref
	*deadStage
}

func newStage(t *testing.T, fs *faults) *stage {
	t.Helper()
	s := &stage{fixture: open(t, withFaults(fs))}
	s.deadStage = newDeadStage(s.fixture)
	s.q = s.create("q")
	s.other = s.create("other")
	short := s.create("short", func(q *engine.Settings) { q.Retention = time.Minute })
	s.send(short, 3)
	zero := time.Duration(0)
	receive := func(visibility time.Duration) []engine.Ref {
		r, err := s.Receive(t.Context(), engine.ReceiveParams{Queue: s.q.ID, Max: 1, Visibility: &visibility})
		if err != nil {
			t.Fatal(err)
		}
		return refs(r.Messages)
	}
	s.send(s.q, 1)
	for range 3 {
		s.late = receive(zero)
	}
	s.send(s.q, 1)
	s.due = receive(10 * time.Second)
	s.send(s.q, 2)
	s.held = append(receive(time.Hour), receive(time.Hour)...)
	s.send(s.q, 1)
	s.again = receive(zero)
	s.send(s.q, 3)
	for _, delay := range []time.Duration{10 * time.Second, time.Hour} {
		p := engine.SendParams{Queue: s.q.ID, Messages: []engine.NewMessage{{Delay: &delay}}}
		if _, err := s.Send(t.Context(), p); err != nil {
			t.Fatal(err)
		}
	}
	s.clock.advance(2 * time.Minute)
	return s
}

// memory is the writer's in-memory state.
type memory struct {
	Epoch, Cursor, Cut, Purged int64
	Count                      [classes]int64
	Moved, Groups              int64
	Snapshot                   *engine.Queue
	Tasks                      []engine.MoveTask
	// Grouped holds the other rows of a queue with groups, as text.
	Grouped []string
	Bytes   int64
	Ledger  string
}

// remembered returns the writer's memory, and checks that it is what is on disk.
func (f *fixture) remembered() map[string]memory {
	f.t.Helper()
	all := f.readState()
	f.checkRows()
	return all
}

// readState is remembered without checkRows.
func (f *fixture) readState() map[string]memory {
	f.t.Helper()
	all := make(map[string]memory)
	err := f.do(context.Background(), &request{name: "a look", run: func(t *tx) error {
		for id, q := range t.w.byID {
			if _, err := t.queue(id); err != nil {
				return err
			}
			m := memory{
				Epoch:    q.epoch,
				Cursor:   q.cursor,
				Cut:      q.watermark,
				Purged:   q.purged,
				Count:    q.count,
				Moved:    q.moved,
				Groups:   q.groups,
				Snapshot: q.snapshot,
				Tasks:    nil,
				Grouped:  nil,
				Bytes:    q.bytes,
				Ledger:   string(q.ledger),
			}
			err := t.run(t.w.lastMove, func(r sqlitedb.Row) error {
				task, err := readMove(r)
				m.Tasks = append(m.Tasks, task.MoveTask)
				return err
			}, q.number, int64(100))
			if err != nil {
				return err
			}
			stored := storedFair
			if q.fifo != nil {
				stored = storedFIFO
			}
			if m.Grouped, err = stored(t, q); err != nil {
				return err
			}
			all[q.snapshot.Name.Name] = m
			m.Tasks = nil
			m.Grouped = nil
			if t.w.byName[q.snapshot.Name] != q || f.registry.find(q.snapshot.Name) != q.snapshot {
				f.t.Errorf("queue %s is not the same by id, by name and for readers", q.snapshot.Name.Name)
			}
			onDisk := &queue{}
			err = t.run(t.w.readState, func(r sqlitedb.Row) error {
				onDisk.setState(r, 0)
				onDisk.bytes = r.Int(len(r) - 2)
				onDisk.ledger = r.Blob(len(r) - 1)
				return nil
			}, q.number)
			if err != nil {
				return err
			}
			if d := cmp.Diff(m, memory{
				Epoch:    onDisk.epoch,
				Cursor:   onDisk.cursor,
				Cut:      onDisk.watermark,
				Purged:   q.purged,
				Count:    onDisk.count,
				Moved:    onDisk.moved,
				Groups:   onDisk.groups,
				Snapshot: q.snapshot,
				Tasks:    nil,
				Grouped:  nil,
				Bytes:    onDisk.bytes,
				Ledger:   string(onDisk.ledger),
			}); d != "" {
				f.t.Errorf("queue %s differs (-memory +disk):\n%s", q.snapshot.Name.Name, d)
			}
		}
		if len(t.w.byName) != len(t.w.byID) {
			f.t.Errorf("%d queues by name, %d by id", len(t.w.byName), len(t.w.byID))
		}
		return nil
	}})
	if err != nil {
		f.t.Fatal(err)
	}
	return all
}

// checkRows checks the invariants of the data. It is slow: it compiles every rule.
func (f *fixture) checkRows() {
	f.t.Helper()
	c, err := sqlitedb.Open(f.path(), "query_only = ON")
	if err != nil {
		f.t.Fatal(err)
	}
	if err := errors.Join(c.Exec("BEGIN"), rowRules().All(context.Background(), c, true), c.Exec("COMMIT"), c.Close()); err != nil {
		f.t.Errorf("the data is broken: %v", err)
	}
}

// TestFailingStatements lets every statement of every call fail, and the
// commit: the call must have done nothing, in memory and on disk.
func TestFailingStatements(t *testing.T) {
	t.Parallel()
	calls := maps.Clone(calls)
	maps.Copy(calls, deadCalls)
	failEverywhere(t, newStage, calls)
}

// staged is a store made ready for calls.
type staged interface {
	remembered() map[string]memory
	readState() map[string]memory
	sweep() engine.SweepResult
	reopen()
}

func failEverywhere[S staged](t *testing.T, newStage func(*testing.T, *faults) S, calls map[string]func(S, context.Context) error) {
	t.Helper()
	for name, call := range calls {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := &faults{}
			s := newStage(t, fs)
			fs.arm("", nil)
			if err := call(s, t.Context()); err != nil {
				t.Fatal(err)
			}
			// Reserve maintenance is independent of the call.
			points := slices.DeleteFunc(fs.asked(), func(point string) bool { return point == "reserve" })
			if !slices.Contains(points, "commit") {
				t.Fatalf("the call asks for no fault at its commit: %v", points)
			}
			// Each point fails in its own store. With -short a store is reused until
			// earlier failures keep the call from reaching the next point.
			for len(points) > 0 {
				fs := &faults{}
				s := newStage(t, fs)
				before := s.readState()
				failed := 0
				done := false
				for _, point := range points {
					fs.arm(point, errDisk)
					err := call(s, t.Context())
					if done = err == nil && failed > 0; done {
						break
					}
					wantCode(t, point, err, engine.Unavailable)
					fs.arm("", nil)
					if d := cmp.Diff(before, s.readState()); d != "" {
						t.Errorf("%s failed and changed (-before +after):\n%s", point, d)
					}
					failed++
					if !testing.Short() {
						break
					}
				}
				fs.arm("", nil)
				if !done {
					s.remembered()
					if err := call(s, t.Context()); err != nil {
						t.Errorf("after %s had failed: %v", points[:failed], err)
					}
				}
				s.remembered()
				s.sweep()
				after := s.readState()
				s.reopen() // checks the rows, as the end of the test does
				if d := cmp.Diff(after, s.readState()); d != "" {
					t.Errorf("%s: a restart changed (-before +after):\n%s", points[:failed], d)
				}
				points = points[failed:]
			}
		})
	}
}

// TestOneAtFault lets one request of a batch fail by its own fault: the others
// must not be affected.
func TestOneAtFault(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]func(*tx, *queue) error{
		"Panic": func(*tx, *queue) error { panic("a fault") },
		"RefusalTooLate": func(tx *tx, q *queue) error {
			tx.ready(q, 1)
			return errors.New("too late")
		},
		"Constraint": func(tx *tx, q *queue) error {
			return tx.run(tx.w.addGarbage, nil, "no number")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := &faults{}
			f := open(t, withFaults(fs))
			q := f.create("q")
			h := fs.hold("commit")
			var wg sync.WaitGroup
			wg.Go(func() { f.send(q, 1) }) // occupies the writer
			<-h.reached
			bad := &request{name: "a bad one", run: func(tx *tx) error {
				q, err := tx.queue(q.ID)
				if err != nil {
					return err
				}
				tx.add(tx.w.insertMessages, tx.w.nextID, q.epoch, int64(1), tx.now, nil, []byte{}, "unwanted")
				return tc(tx, q)
			}}
			good := func() {
				p := engine.SendParams{Queue: q.ID, Messages: messages(1, "")}
				if _, err := f.Send(context.Background(), p); err != nil {
					t.Errorf("a good one: %v", err)
				}
			}
			wg.Go(good)
			wg.Go(func() { wantInternal(t, f.do(context.Background(), bad)) })
			wg.Go(good)
			f.waitFor(3)
			close(h.resume)
			wg.Wait()
			if c := f.counts(q); c.Visible != 3 {
				t.Errorf("%d messages, want 3", c.Visible)
			}
			f.remembered()
		})
	}
}

func wantInternal(t *testing.T, err error) {
	t.Helper()
	if err == nil || engine.ErrorCode(err) != engine.Internal {
		t.Errorf("the fault gave %v, want Internal", err)
	}
}

// held is a pause of the writer. It closes reached and waits until resume is
// closed.
type held struct{ reached, resume chan struct{} }

// hold stops the writer at a point, once.
func (f *faults) hold(at string) held {
	h := held{make(chan struct{}), make(chan struct{})}
	var once sync.Once
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stop = func(point string) {
		if point == at {
			once.Do(func() {
				close(h.reached)
				<-h.resume
			})
		}
	}
	return h
}

// waitFor returns when n requests wait for the writer.
func (f *fixture) waitFor(n int) {
	f.t.Helper()
	b := f.writer.inbox
	for deadline := time.Now().Add(patience); ; {
		waiting, _ := b.Len()
		if waiting >= n {
			return
		}
		if time.Now().After(deadline) {
			f.t.Fatalf("%d requests wait, want %d", waiting, n)
		}
		runtime.Gosched()
	}
}

func TestPanicInChange(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.create("q")
	_, err := f.UpdateQueue(t.Context(), engine.UpdateQueueParams{Queue: q.ID, Change: func(*engine.Queue) error { panic("x") }})
	wantInternal(t, err)
	f.send(q, 1)
}
