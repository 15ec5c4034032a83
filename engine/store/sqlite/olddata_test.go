package sqlite

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// makeOld makes a data folder as a program of an older schema left it, with what fill wrote
// then. The store over it is not open yet.
func makeOld(t *testing.T, schema int) *fixture {
	t.Helper()
	f := &fixture{t: t, clock: newTestClock()}
	f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
	overwrite(t, f.dataFile(), 0, readFile(t, schemaFile(schema)))
	return f
}

func readFile(t testing.TB, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// dataFile is the path of the data, also while the store is closed.
func (f *fixture) dataFile() string { return filepath.Join(f.o.Dir, DataName) }

// start opens the store. Its data is checked when the test ends.
func (f *fixture) start() {
	f.t.Helper()
	f.open()
	f.t.Cleanup(f.finish)
}

func (f *fixture) find(n string) *engine.Queue {
	f.t.Helper()
	q, err := f.FindQueue(f.t.Context(), name(n))
	if err != nil {
		f.t.Fatalf("%s: %v", n, err)
	}
	return q
}

// oldQueue returns an SQL expression for a column of queue_state.
func oldQueue(n, column string) string {
	return `(SELECT ` + column + ` FROM queue_state JOIN queues USING (number) WHERE name = '` + n + `')`
}

// Data from before fair queues takes messages with a group, and may have some already.
func TestOldDataWithGroups(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 3)
	meta := codec.EncodeMessage(&engine.Message{Group: "a"})
	execOn(t, f.o.Dir, fmt.Sprintf(`UPDATE messages SET meta = x'%x' WHERE body = 'attributes'`, meta))
	f.start()
	old := f.find("standard")
	f.sendGrouped(old, "a-1")
	f.expect(old, 10, time.Hour, "again fresh attributes a-1 late")
}

// A redrive policy from before there were dead letters takes effect.
func TestSourcesOfOldData(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 1)
	execOn(t, f.o.Dir, `UPDATE queues SET settings = json_set(settings, '$.redrive',
		json('{"account":"000000000000","region":"us-east-1","name":"dlq","max_receives":1}')) WHERE name = 'purged'`)
	f.start()
	dlq := f.create("dlq")
	r, err := f.ListSources(t.Context(), engine.ListSourcesParams{Target: name("dlq"), Limit: 10})
	if err != nil || len(r.Queues) != 1 || r.Queues[0].Name != name("purged") {
		t.Fatalf("the sources are %v, %v", r.Queues, err)
	}
	f.touch(r.Queues[0], 1)
	f.touch(r.Queues[0], 1)
	f.expect(dlq, 1, time.Hour, "after")
}

func TestOldFIFOQueueRemembers(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	execOn(t, f.o.Dir, `UPDATE groups SET turn = turn + 100 WHERE name = 'c'`)
	f.start()
	line := f.find("line.fifo")
	stored := f.peekAll(line)
	sent := f.sendGrouped(line, "a-1 e-1")
	if want := (engine.Sent{ID: stored[0].ID, Sequence: stored[0].Sequence, Duplicate: true}); sent[0] != want {
		t.Errorf("a repeated send gave %+v, want %+v", sent[0], want)
	}
	last := stored[len(stored)-1].Sequence
	if sent[1].Duplicate || sent[1].Sequence <= last {
		t.Errorf("a new send gave %+v, want a sequence number above %d", sent[1], last)
	}
	repeated := f.receiveAttempt(line, "attempt", 2)
	if got := bodies(repeated); !slices.Equal(got, []string{"a-1", "a-2"}) || repeated[0].Receives != 1 {
		t.Errorf("a repeated receive gave %v", got)
	}
	f.expect(line, 10, time.Hour, "d-1 c-1 c-2 e-1")

	// This queue has a deduplication window of an hour.
	sealed := f.find("sealed.fifo")
	for _, want := range []bool{true, false} {
		f.clock.advance(59 * time.Minute)
		if got := f.sendAll(sealed, engine.Message{Group: "a", Dedup: "2"})[0].Duplicate; got != want {
			t.Errorf("at %v: duplicate is %v, want %v", f.clock.Now(), got, want)
		}
	}
}

func TestOldTasksRecordsAndCooldownsGoOn(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	execOn(t, f.o.Dir, `INSERT INTO records VALUES ('kind', 'empty', 3, x''), ('kind', 'key', 4, x'01')`)
	f.start()
	for key, version := range map[string]int64{"empty": 3, "key": 4} {
		if r, err := f.Record(t.Context(), "kind", key); err != nil || r.Version != version {
			t.Errorf("got the record %+v, %v, want version %d", r, err, version)
		}
	}
	_, err := f.CreateQueue(t.Context(), engine.CreateQueueParams{Name: name("deleted"), Cooldown: time.Hour})
	wantCode(t, "CreateQueue", err, engine.QueueDeletedRecently)
	err = f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: f.find("purged").ID, Cooldown: time.Hour})
	wantCode(t, "PurgeQueue", err, engine.PurgeInProgress)

	letters := f.find("letters")
	f.send(letters, 1) // too late for the task
	for range 10 {
		f.clock.advance(time.Minute)
		f.move()
	}
	tasks, err := f.ListMoves(t.Context(), engine.ListMovesParams{Source: letters.ID, Limit: 10})
	if err != nil || len(tasks) != 2 || tasks[0].Status != engine.MoveCompleted || tasks[1].Status != engine.MoveCancelled {
		t.Errorf("got the tasks %+v, %v, want a completed and a cancelled one", tasks, err)
	}
	f.expect(f.find("target"), 10, time.Hour, "dead-1 dead-2 moving-1 moving-2")
	f.expect(letters, 10, time.Hour, "m0")
}

// The old store hid expired messages before it removed their rows.
func TestOldExpiredMessagesStayExpired(t *testing.T) {
	t.Parallel()
	f := makeOld(t, 9)
	execOn(t, f.o.Dir, `UPDATE moved SET sent = 0 WHERE id = (SELECT id FROM messages WHERE body = 'dead-2');
		UPDATE queue_state SET cut = (SELECT id FROM messages WHERE queue = epoch AND body = 'c-1') WHERE epoch = `+oldQueue("line.fifo", "epoch"))
	f.start()
	for queue, want := range map[string]struct {
		left    string
		expired int64
	}{"letters": {"dead-1 moving-1 moving-2", 1}, "line.fifo": {"c-2 d-1", 4}} {
		q := f.find(queue)
		f.expect(q, 10, time.Hour, want.left)
		if got := f.stats(q).Totals.Expired; got != want.expired {
			t.Errorf("%s: %d expired, want %d", queue, got, want.expired)
		}
	}
}

// A handle that is not the latest may come from another history of a restored store.
func TestOldRestoresStillCount(t *testing.T) {
	t.Parallel()
	const skipped = 1_700_000_000_000 << 14
	restored := fmt.Sprintf(`UPDATE queue_state SET cursor = %d + 5 WHERE number = 0; INSERT INTO meta VALUES ('renewed', x'%016[1]x');`, skipped)
	const backup = `INSERT INTO meta VALUES ('copied', x'0000000000000001');`
	renewed := uint64(newTestClock().Now().Add(time.Hour).UnixMilli())<<14 + 1
	for title, test := range map[string]struct {
		change    string
		staleActs bool
		// next is the sequence number of the next send.
		next uint64
	}{
		"Never":            {change: `UPDATE queue_state SET cursor = 1000 WHERE number = 0`, staleActs: true, next: 1000},
		"Restored":         {change: restored, next: skipped + 5},
		"Backup":           {change: backup, next: renewed},
		"BackupOfRestored": {change: restored + backup, next: renewed},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			f := makeOld(t, 9)
			execOn(t, f.o.Dir, test.change)
			f.clock.advance(time.Hour)
			f.start()
			q := f.find("purged")
			foreign, _ := codec.DecodeRef(f.touch(q, 1)[0].Ref)
			foreign.Stamp++ // a receive that this store never made
			outcomes, err := f.Acknowledge(t.Context(), engine.AcknowledgeParams{Queue: q.ID, Refs: []engine.Ref{foreign.Encode()}, Stale: engine.StaleActs})
			if err != nil || (outcomes[0] == nil) != test.staleActs {
				t.Errorf("a stale handle gave %v, %v; want it to act: %v", outcomes, err, test.staleActs)
			}
			if got := f.sendAll(q, engine.Message{Body: "new"})[0].Sequence; got != test.next {
				t.Errorf("the next sequence number is %d, want %d", got, test.next)
			}
		})
	}
}
