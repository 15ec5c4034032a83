//go:build postgres

package postgres

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
	"queues/engine/store/sqlite"
	"queues/engine/store/storetest"
	"queues/engine/store/transfer"
)

// importFixture is a SQLite data directory and the schema into which a test imports it.
type importFixture struct {
	t   testing.TB
	dir string
	o   Options
	// opens counts down to the move.
	opens int
}

func newImportFixture(t testing.TB) *importFixture {
	return &importFixture{t: t, dir: t.TempDir(), o: Options{Clock: storetest.NewManualClock(time.Time{})}}
}

func (f *importFixture) wantOK(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *importFixture) embedded() engine.Store {
	s, err := sqlite.Open(context.Background(), sqlite.Options{Dir: f.dir, Clock: f.o.Clock, Report: f.o.Report, Sync: sqlite.Off})
	f.wantOK(err)
	return s
}

func (f *importFixture) options() Options {
	if f.o.Schema == "" {
		f.o.URL = pgtest.URL(f.t)
		f.o.Schema = pgtest.Schema(f.t)
	}
	return f.o
}

func (f *importFixture) node() engine.Store {
	s, err := Open(context.Background(), f.options())
	f.wantOK(err)
	return s
}

func (f *importFixture) try(wrap func(transfer.Source) transfer.Source, progress func(Imported)) error {
	return sqlite.Export(context.Background(), f.dir, func(from transfer.Source) error {
		_, err := Import(context.Background(), f.options(), wrap(from), progress)
		return err
	})
}

func (f *importFixture) tryPlainly() error {
	return f.try(func(from transfer.Source) transfer.Source { return from }, func(Imported) {})
}

// move imports the directory, and compares what both stores then show.
func (f *importFixture) move() {
	f.t.Helper()
	f.wantOK(f.tryPlainly())
	if d := cmp.Diff(f.contents(f.embedded()), f.contents(f.node())); d != "" {
		f.t.Fatalf("the contents differ after Import (-SQLite +PostgreSQL):\n%s", d)
	}
}

// contents returns the observable data of each queue, and closes the store.
func (f *importFixture) contents(s engine.Store) map[engine.QueueID][]any {
	defer s.Close()
	ctx := context.Background()
	all := map[engine.QueueID][]any{{}: {s.Secret()}}
	stats, err := s.Stats(ctx, engine.StatsParams{})
	f.wantOK(err)

	for _, q := range stats.Queues {
		id := q.Queue.ID
		tasks, err := s.ListMoves(ctx, engine.ListMovesParams{Source: id, Limit: 10})
		f.wantOK(err)
		// The import may have counted some as expired.
		q.Totals.Expired += q.Counts.Visible + q.Counts.InFlight + q.Counts.Delayed
		all[id] = []any{q.Queue, q.Totals, q.LastSend, q.LastReceive, append([]engine.MoveTask{}, tasks...)}

		for p := (engine.PeekParams{Queue: id, Limit: engine.MaxPeek, BodyBytes: engine.WholeBody}); ; {
			page, err := s.Peek(ctx, p)
			f.wantOK(err)
			for _, m := range page.Messages {
				large := m.Large
				m.Large = nil // it would print as an address
				all[id] = append(all[id], fmt.Sprintf("%+v", m), large)
				for i := 0; large != nil && i < large.Chunks(); i++ {
					data, err := s.Chunk(ctx, large.ID, i)
					f.wantOK(err)
					all[id] = append(all[id], crc32.ChecksumIEEE(data))
				}
			}
			if p.After = page.Next; p.After == 0 {
				break
			}
		}
	}
	return all
}

// Each case starts on SQLite and is imported into PostgreSQL at its first restart. A randomized test may
// restart a few more times first.
func TestImportSuite(t *testing.T) {
	var folders sync.Map
	// The data of these cases is imported at their end, if no restart has done it.
	atEnd := regexp.MustCompile(".")
	if testing.Short() {
		atEnd = regexp.MustCompile("/Randomized/|/Bodies/(Cycle|Moves)")
	}

	storetest.Run(t, storetest.Harness{
		Open: func(t testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store {
			found, known := folders.LoadOrStore(data, &importFixture{t: t, dir: data, opens: 2})
			f := found.(*importFixture)
			f.o.Clock = clock
			f.o.Report = report
			if !known && strings.Contains(t.Name(), "/Randomized/") {
				f.opens += int(crc32.ChecksumIEEE([]byte(t.Name())) % 6)
			}
			if !known && atEnd.MatchString(t.Name()) {
				t.Cleanup(func() {
					if f.opens > 0 {
						f.move()
					}
				})
			}

			f.opens--
			switch {
			case f.opens > 0:
				return f.embedded()
			case f.opens == 0:
				f.move()
			}
			return f.node()
		},
		Check: func(t testing.TB, data string) {
			found, _ := folders.Load(data)
			if f := found.(*importFixture); f.opens <= 0 {
				f.wantOK(Check(t.Context(), f.o))
			}
		},
		Features: storetest.Features{Persistent: true},
	})
}

// fill makes a queue if need be, and sends it n messages in seven groups.
func (f *importFixture) fill(s engine.Store, kind engine.Kind, n int, body string) engine.QueueID {
	r, err := s.CreateQueue(f.t.Context(), engine.CreateQueueParams{
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "r"}, Name: fmt.Sprint("q", kind)},
		Kind:     kind,
		Settings: engine.Settings{Retention: time.Hour, VisibilityTimeout: 2 * time.Hour},
	})
	f.wantOK(err)
	p := engine.SendParams{Queue: r.Queue.ID, Messages: make([]engine.NewMessage, n)}
	for i := range n {
		p.Messages[i].Message = engine.Message{Body: body, Group: fmt.Sprint(i % 7), Dedup: fmt.Sprint(i)}
	}
	_, err = s.Send(f.t.Context(), p)
	f.wantOK(err)
	return p.Queue
}

// The directory has rows that have expired, and a delay that has not reached all its messages.
func TestImportUnfinishedWork(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]time.Duration{"Expiry": 0, "Delay": time.Hour} {
		t.Run(name, func(t *testing.T) {
			f := newImportFixture(t)
			s := f.embedded()
			clock := f.o.Clock.(*storetest.ManualClock)

			for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
				q := f.fill(s, kind, 5000, "old")
				_, err := s.Receive(t.Context(), engine.ReceiveParams{Queue: q, Max: 2000})
				f.wantOK(err)
				clock.Advance(59 * time.Minute)
				f.fill(s, kind, 3000, "")
				clock.Advance(time.Minute)
				_, err = s.UpdateQueue(t.Context(), engine.UpdateQueueParams{
					Queue: q,
					Change: func(q *engine.Queue) error {
						q.Retention = 100 * time.Hour
						q.Delay = delay
						return nil
					},
				})
				f.wantOK(err)
			}
			f.wantOK(s.Close())

			f.wantOK(sqlite.Export(t.Context(), f.dir, func(from transfer.Source) error {
				rows := 0
				err := from.Rows(func(row transfer.Row) error {
					if _, ok := row.(transfer.Message); ok {
						rows++
					}
					return nil
				})
				if rows <= 2*3000 {
					t.Errorf("%d messages, want 3000 in each queue and some expired ones", rows)
				}
				return err
			}))

			f.move()
		})
	}
}

func TestImportRejectsASchemaInUse(t *testing.T) {
	t.Parallel()
	f := newImportFixture(t)
	refused := func(want string) {
		t.Helper()
		if err := f.tryPlainly(); err == nil || engine.ErrorCode(err) != engine.DataInUse || !strings.Contains(err.Error(), want) {
			t.Fatalf("Import returned %v, want %q", err, want)
		}
	}

	s := f.embedded()
	f.fill(s, engine.FIFO, 3, "moves")
	f.wantOK(s.Close())

	s = f.node()
	q := f.fill(s, engine.FIFO, 9, "tried")
	refused("already has queues")

	f.wantOK(s.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: q}))
	_, err := s.PutRecord(t.Context(), engine.Record{Kind: "handle-keys", Key: "all", Value: []byte("[]")}) // no data
	f.wantOK(err)
	refused("nodes are running")

	f.wantOK(s.Close())
	f.move() // the deleted queue's rows have the same epoch
	refused("already has queues")
}

// withFault returns a source that gets one part wrong.
func withFault(from transfer.Source, part string) transfer.Source {
	return transfer.Source{
		Header: from.Header,
		Rows: func(yield func(transfer.Row) error) error {
			err := from.Rows(func(row transfer.Row) error {
				_, isMessage := row.(transfer.Message)
				_, isGroup := row.(transfer.Group)
				if isMessage && part == "messages" || isGroup && part == "groups" {
					return nil
				}
				return yield(row)
			})
			if err == nil && part == "disk" {
				return errors.New("the disk has failed")
			}
			return err
		},
	}
}

func TestImportIsAllOrNothing(t *testing.T) {
	t.Parallel()
	f := newImportFixture(t)
	s := f.embedded()
	f.fill(s, engine.FIFO, 9, strings.Repeat("x", 1<<20))
	f.wantOK(s.Close())
	empty := f.contents(f.node())

	for part, want := range map[string]string{"messages": "counters that differ", "groups": "did not pass its check", "disk": "the disk has failed"} {
		flushes := 0
		err := f.try(func(from transfer.Source) transfer.Source { return withFault(from, part) }, func(Imported) { flushes++ })
		if err == nil || !strings.Contains(err.Error(), want) || part == "disk" && flushes != 2 {
			t.Errorf("Import returned %v after %d flushes, want %q", err, flushes, want)
		}
		f.wantOK(Check(t.Context(), f.o))
		if d := cmp.Diff(empty, f.contents(f.node())); d != "" {
			t.Fatalf("a failed Import changed the database (-before +after):\n%s", d)
		}
	}

	f.move()
}
