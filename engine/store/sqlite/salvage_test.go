package sqlite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// salvageInto salvages the data directory from into a new directory, which it returns.
func salvageInto(t *testing.T, from string, clock *testClock) (to string, _ Salvaged, _ error) {
	t.Helper()
	before := contentsOfDir(t, from)

	to = filepath.Join(t.TempDir(), "salvaged")
	report, err := Salvage(t.Context(), from, Options{Dir: to, Clock: clock, Sync: Off}, nil)

	if !cmp.Equal(before, contentsOfDir(t, from), cmp.Comparer(bytes.Equal)) {
		t.Error("Salvage changed the damaged directory")
	}
	if _, statErr := os.Stat(to); err != nil && statErr == nil {
		t.Errorf("Salvage failed with %v, and left its directory", err)
	}
	return to, report, err
}

func contentsOfDir(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	all := map[string][]byte{}
	for name := range filesIn(t, dir) {
		all[name] = readFile(t, filepath.Join(dir, name))
	}
	return all
}

// salvage replaces the stopped store with the salvaged store.
func (f *fixture) salvage() Salvaged {
	t := f.t.(*testing.T)
	t.Helper()
	to, report, err := salvageInto(t, f.o.Dir, f.clock)
	if err != nil {
		t.Fatalf("Salvage: %v", err)
	}

	f.o.Dir = to
	f.open()
	return report
}

// drain receives and deletes all messages of a queue, and returns their bodies.
func (f *fixture) drain(q *engine.Queue) (all []string) {
	f.t.Helper()
	for {
		got := f.receive(q, 500)
		if len(got) == 0 {
			return all
		}
		all = append(all, bodies(got)...)
		f.ack(q, got...)
	}
}

// zeroPages overwrites pages of the stopped store with zeros. The first page is 1.
func (f *fixture) zeroPages(pages ...int) {
	f.t.Helper()
	for _, page := range pages {
		overwrite(f.t.(*testing.T), f.dataFile(), int64(page-1)*pageSize, make([]byte, pageSize))
	}
}

// rootPage returns the first page of a table or an index of the stopped store.
func (f *fixture) rootPage(name string) int {
	f.t.Helper()
	c, err := sqlitedb.OpenAs(sqlitedb.Immutable, f.dataFile())
	if err != nil {
		f.t.Fatal(err)
	}

	page, err := c.Int("SELECT rootpage FROM sqlite_schema WHERE name = ?", name)
	if err := errors.Join(err, c.Close()); err != nil {
		f.t.Fatal(err)
	}
	return int(page)
}

// pageWith returns the last page of the stopped store that contains text.
func (f *fixture) pageWith(text string) int {
	f.t.Helper()
	at := bytes.LastIndex(readFile(f.t, f.dataFile()), []byte(text))
	if at < 0 {
		f.t.Fatalf("the data file does not contain %q", text)
	}
	return at/pageSize + 1
}

// numbered returns the bodies of n messages in three groups, which sort in the order of sending.
func numbered(n int) (words []string) {
	for i := range n {
		words = append(words, fmt.Sprintf("%c-%05d-%s", 'a'+i%3, i, strings.Repeat("x", 100)))
	}
	return words
}

// wantSurvivors checks that got has want messages of sent, each once, and in the order of their groups.
func wantSurvivors(t *testing.T, got, sent []string, want int64) {
	t.Helper()
	byGroup := slices.Clone(got)
	slices.SortStableFunc(byGroup, func(a, b string) int { return int(a[0]) - int(b[0]) })
	if !slices.IsSorted(byGroup) {
		t.Error("a group was reordered")
	}

	known := slices.DeleteFunc(slices.Compact(byGroup), func(body string) bool { return !slices.Contains(sent, body) })
	if len(known) != len(got) || int64(len(got)) != want {
		t.Errorf("received %d messages, of which %d are different messages that were stored; want %d", len(got), len(known), want)
	}
}

// TestSalvageOfEveryPage damages each page in turn, in two ways. The salvage must refuse or account for every message.
func TestSalvageOfEveryPage(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	standard := f.create("q")
	fifo := f.createFIFO("q.fifo")
	stored := numbered(160)
	for _, q := range []*engine.Queue{standard, fifo} {
		f.sendGrouped(q, strings.Join(append([]string{"d-deleted"}, stored...), " "))
		f.ack(q, f.wantReceiveUpTo(q, 1, time.Minute, "d-deleted")...)
		f.receiveFor(q, 5, time.Minute)
	}
	f.stop()

	original := readFile(t, f.dataFile())
	mayRefuse := []int{1, f.pageWith("CREATE TABLE deleted_names"), f.pageWith("CREATE TABLE groups"), f.pageWith("CREATE TABLE meta"), f.pageWith("CREATE TABLE history")}
	for _, table := range []string{"meta", "counters", "queues", "states", "records"} {
		mayRefuse = append(mayRefuse, f.rootPage(table))
	}
	messagesRoot := f.rootPage("messages")

	for page := 1; page <= len(original)/pageSize; page += sized(1, 3) {
		t.Run(fmt.Sprint(page), func(t *testing.T) {
			t.Parallel()
			damaged := &fixture{t: t, clock: newTestClock()}
			damaged.o = Options{Dir: t.TempDir(), Clock: damaged.clock, Sync: Off}
			overwrite(t, damaged.dataFile(), 0, original)
			damaged.zeroPages(page)

			to, report, err := salvageInto(t, damaged.o.Dir, damaged.clock)
			if err != nil {
				if !slices.Contains(mayRefuse, page) || !strings.Contains(err.Error(), adviceRestore) {
					t.Errorf("Salvage = %v; want success, or the advice to restore for one of the pages %v", err, mayRefuse)
				}
				return
			}

			const messagesInPage = 30
			if report.Kept+report.Lost != 2*int64(len(stored)) || report.Lost > messagesInPage && page != messagesRoot {
				t.Errorf("Salvage kept %d messages and lost %d, want %d in all and at most %d lost", report.Kept, report.Lost, 2*len(stored), messagesInPage)
			}

			damaged.o.Dir = to
			damaged.clock.advance(time.Hour)
			damaged.open()
			defer damaged.finish()

			kept := map[string]int64{"q": int64(len(stored)), "q.fifo": int64(len(stored))}
			for _, loss := range report.Queues {
				kept[loss.Queue.Name] -= loss.Lost
			}
			wantSurvivors(t, damaged.drain(fifo), stored, kept["q.fifo"])
			wantSurvivors(t, slices.Sorted(slices.Values(damaged.drain(standard))), stored, kept["q"])
		})
	}
}

func TestSalvageFindsMessagesBetweenDamagedPages(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	stored := numbered(600)
	f.sendGrouped(q, strings.Join(stored, " "))
	f.stop()

	f.zeroPages(f.rootPage("messages_all"), f.pageWith(stored[100]), f.pageWith(stored[300]), f.pageWith(stored[599]))
	report := f.salvage()

	const messagesInThreePages = 60
	if report.Lost == 0 || report.Lost > messagesInThreePages {
		t.Errorf("Salvage lost %d messages, want 1 to %d", report.Lost, messagesInThreePages)
	}
	wantSurvivors(t, f.drain(q), stored, 600-report.Lost)
}

func TestSalvageReportsWhenTheLostMessagesArrived(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	var times []time.Time
	for _, word := range []string{"a-first", "a-before", "a-changes", "a-after", "a-last"} {
		f.clock.advance(time.Second)
		f.sendGrouped(q, word)
		times = append(times, f.clock.Now().UTC())
	}
	f.changeOnDisk("a-changes")

	want := Salvaged{Kept: 4, Lost: 1, Queues: []QueueLoss{{Queue: q.Name, Kept: 4, Lost: 1, From: times[1], Until: times[3]}}}
	if diff := cmp.Diff(want, f.salvage()); diff != "" {
		t.Errorf("Salvage gave another report (-want +got):\n%s", diff)
	}

	// Only the lost message can be sent again.
	f.sendGrouped(q, "a-first a-changes")
	f.wantReceiveUpTo(q, 10, time.Minute, "a-first a-before a-after a-last a-changes")
}

func TestSalvageKeepsDeliveryStateUnlessItIsDamaged(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		damage    func(*fixture)
		wantReset int64
		want      counts
	}{
		"Intact": {
			damage: func(*fixture) {},
			want:   counts{InFlight: 1, Delayed: 1},
		},
		"DamagedPage": {
			damage:    func(f *fixture) { f.zeroPages(f.rootPage("deliveries")) },
			wantReset: 2,
			want:      counts{Visible: 2},
		},
		"MissingRows": {
			damage:    func(f *fixture) { execOn(f.t, f.o.Dir, "DELETE FROM deliveries") },
			wantReset: 2,
			want:      counts{Visible: 2},
		},
		"ChangedColumns": {
			damage: func(f *fixture) {
				execOn(f.t, f.o.Dir, "UPDATE deliveries SET place = 77 WHERE id = 1; UPDATE messages SET arrived = 1 << 50 WHERE id = 1")
			},
			wantReset: 1,
			want:      counts{Visible: 1, Delayed: 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := f.create("q", func(s *engine.Settings) { s.Delay = time.Minute })
			f.sendSlow(q, "received")
			f.clock.advance(time.Minute)
			f.receiveFor(q, 1, time.Hour)
			f.sendSlow(q, "delayed")
			f.stop()

			tc.damage(f)
			var reset int64
			for _, loss := range f.salvage().Queues {
				reset += loss.Reset
			}

			if reset != tc.wantReset {
				t.Errorf("Salvage reset %d messages, want %d", reset, tc.wantReset)
			}
			f.wantCounts(q, tc.want)
		})
	}
}

func TestSalvageDropsOnlyAChangedLargeBody(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.create("q")
	intact := f.uploadText(q, "intact")
	f.sendAll(q, engine.Message{Large: f.uploadText(q, "this changes")}, engine.Message{Large: intact})
	f.changeOnDisk("changes")
	f.zeroPages(f.rootPage("sqlite_autoindex_chunks_1"))

	if report := f.salvage(); report.Kept != 1 || report.Lost != 1 {
		t.Errorf("Salvage kept %d messages and lost %d, want 1 and 1", report.Kept, report.Lost)
	}
	if got, err := f.Chunk(t.Context(), intact.ID, 0); err != nil || string(got) != "intact" {
		t.Errorf(`Chunk = %q, %v; want "intact"`, got, err)
	}
}

func TestSalvageLeavesOutCorruptStatistics(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.create("q")
	for range 2 {
		f.send(q, 1)
		f.clock.advance(time.Minute)
	}
	f.stop()
	execOn(t, f.o.Dir, "UPDATE minutes SET data = x'ff'")

	if diff := cmp.Diff(Salvaged{Kept: 2, Incomplete: []string{"the last hour's statistics"}}, f.salvage()); diff != "" {
		t.Errorf("Salvage gave another report (-want +got):\n%s", diff)
	}
}

func TestSalvageReadsATruncatedFile(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	stored := numbered(200)
	f.sendGrouped(q, strings.Join(stored, " "))
	f.stop()
	truncate(t, f.dataFile(), int64(f.pageWith(stored[150]))*pageSize-100)

	report := f.salvage()
	if report.Kept < 100 {
		t.Errorf("Salvage kept %d messages, want at least 100", report.Kept)
	}
	wantSurvivors(t, f.drain(q), stored, 200-report.Lost)
}

func TestSalvageReadsTheWALOfAKilledServer(t *testing.T) {
	t.Parallel()
	dir, _ := killedStore(t)
	if _, report, err := salvageInto(t, dir, newTestClock()); err != nil || report.Kept != 20 {
		t.Errorf("Salvage kept %d messages and returned %v, want 20 and nil", report.Kept, err)
	}
}

func TestSalvageReadsEverySavedFormat(t *testing.T) {
	t.Parallel()
	for version := 1; version <= SchemaVersion(); version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			f := makeOld(t, version)
			f.clock.advance(24 * time.Hour)
			report := f.salvage()
			defer f.finish()

			// Without a checksum, the one body that is not text looks changed.
			wantLost := int64(0)
			if version == 1 {
				wantLost = 1
			}
			if report.Lost != wantLost {
				t.Errorf("Salvage lost %+v, want %d messages", report.Queues, wantLost)
			}

			for name, q := range schemaQueues {
				if q.since <= version && name != "sealed" {
					wantQueue(f, name, q.want, nil)
				}
			}
		})
	}
}

func TestSalvageRefusesWithAdvice(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		source func(t *testing.T) string
		want   string
	}{
		"NoData": {
			source: func(t *testing.T) string { return t.TempDir() },
			want:   "is not a data directory",
		},
		"RunningServer": {
			source: func(t *testing.T) string { return open(t).o.Dir },
			want:   "is in use by another process",
		},
		"MissingWAL": {
			source: func(t *testing.T) string {
				dir, path := killedStore(t)
				remove(t, path+"-wal")
				return dir
			},
			want: "is missing",
		},
		"MovedToPostgres": {
			source: func(t *testing.T) string {
				dir, _ := closedStore(t)
				if _, err := MarkMoved(dir, "a database"); err != nil {
					t.Fatal(err)
				}
				return dir
			},
			want: "was moved",
		},
		"LostRecords": {
			source: func(t *testing.T) string {
				f := openDamageable(t)
				if _, err := f.PutRecord(t.Context(), engine.Record{Kind: "k", Key: "k", Value: []byte("v")}); err != nil {
					t.Fatal(err)
				}
				f.stop()

				emptyPage := readFile(t, f.dataFile())[(f.rootPage("garbage")-1)*pageSize:][:pageSize]
				overwrite(t, f.dataFile(), int64(f.rootPage("records")-1)*pageSize, emptyPage)
				return f.o.Dir
			},
			want: adviceRestore,
		},
		"OutdatedState": {
			source: func(t *testing.T) string {
				f := openDamageable(t)
				q := f.create("q")
				f.stop()
				outdateState := f.saveRootPage("states")

				f.open()
				f.send(q, 1)
				f.stop()
				outdateState()
				return f.o.Dir
			},
			want: adviceRestore,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, _, err := salvageInto(t, tc.source(t), newTestClock()); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("Salvage = %v, want an error with %q", err, tc.want)
			}
		})
	}
}

func TestSalvageRefusesItsOwnSource(t *testing.T) {
	t.Parallel()
	dir, _ := closedStore(t)
	_, err := Salvage(t.Context(), dir, Options{Dir: dir + string(filepath.Separator) + ".", Clock: newTestClock()}, nil)
	if err == nil || !strings.Contains(err.Error(), "specify a new directory") {
		t.Errorf("Salvage = %v, want the advice to specify a new directory", err)
	}
}

func TestInterruptedSalvageLeavesNothing(t *testing.T) {
	t.Parallel()
	dir, _ := closedStore(t)
	to := filepath.Join(t.TempDir(), "salvaged")

	ctx, cancel := context.WithCancel(t.Context())
	_, err := Salvage(ctx, dir, Options{Dir: to, Clock: newTestClock()}, func(_, _ int64) { cancel() })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("Salvage = %v, want context.Canceled", err)
	}
	if _, err := os.Stat(to); err == nil {
		t.Error("Salvage left its directory")
	}
}
