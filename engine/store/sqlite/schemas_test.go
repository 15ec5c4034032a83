package sqlite

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// makeSchemas writes the current schema's file of testdata if it is missing. Existing files
// must not be rewritten once their version is released.
var makeSchemas = flag.Bool("sqlite.schemas", false, "write the missing database of testdata for the current schema")

// schemaFile is the database of a schema version.
func schemaFile(version int) string {
	return filepath.Join("testdata", fmt.Sprintf("schema-%04d.db", version))
}

// keptForever is a retention that keeps the test data from expiring.
const keptForever = 100 * 365 * 24 * time.Hour

// schemaQueues lists the databases' queues, each with its first schema version
// and the messages receivable after all deadlines.
var schemaQueues = map[string]struct {
	since int
	want  string
}{
	"standard":    {1, "again fresh attributes delayed held late"},
	"purged":      {1, "after"},
	"paused":      {1, "hidden shown"},
	"line.fifo":   {1, "a-1 a-2 b-1 c-1 c-2 d-1"},
	"slow.fifo":   {1, "a-1 b-1"},
	"source":      {1, "stays"},
	"letters":     {1, "dead-1 dead-2 moving-1 moving-2"},
	"target":      {1, ""},
	"shared":      {1, "a-1 a-2 b-1 plain"},
	"counted":     {1, "first second"},
	"sealed":      {1, "large unreadable \x00\xff"},
	"sealed.fifo": {1, "unreadable behind"},
	"compressed":  {1, compressibleBody},
	"reduced":     {2, "kept"},
	"checked":     {3, "tagged"},
	"timed":       {4, ""},
	"remembering": {5, ""},
	"pulled":      {5, "from-upstream sent"},
}

// rememberedSettings are the settings that the queue named remembering has saved.
var rememberedSettings = engine.Settings{
	RemovedPolicy: engine.RemovedPolicy{Document: `{"Id":"removed"}`, At: time.Unix(1_700_000_000, 0).UTC()},
	ListedTags:    map[string]bool{engine.TagArchiveSize: true, engine.TagMaxSize: false},
	FormerSources: []engine.FormerSource{{
		Name:      "payments",
		IsDeleted: true,
		Policy:    `{"Id":"<é>"}`,
		Tags:      map[string]string{"class": "secret"},
	}},
}

// fill uses every feature of the current schema.
func fill(f *fixture) {
	create := func(n string, change ...func(*engine.Settings)) *engine.Queue {
		return f.create(n, append([]func(*engine.Settings){func(s *engine.Settings) {
			s.Retention = keptForever
			s.MaxMessageBytes = 1 << 20
		}}, change...)...)
	}
	send := func(q *engine.Queue, delay time.Duration, list ...string) {
		for _, body := range list {
			m := engine.NewMessage{Message: engine.Message{Body: body, Sender: "000000000000"}, Delay: &delay}
			if _, err := f.Send(f.t.Context(), engine.SendParams{Queue: q.ID, Messages: []engine.NewMessage{m}}); err != nil {
				f.t.Fatal(err)
			}
		}
	}

	standard := create("standard", func(s *engine.Settings) { s.Extra = map[string]string{"x": "é"} })
	send(standard, 0, "late")
	for range 3 {
		f.wantReceiveUpTo(standard, 1, 0, "late")
	}
	send(standard, 0, "again", "held")
	again := f.wantReceiveUpTo(standard, 1, time.Hour, "again")
	f.wantReceiveUpTo(standard, 1, time.Hour, "held")
	if _, err := f.ChangeVisibility(f.t.Context(), engine.ChangeVisibilityParams{Queue: standard.ID, Changes: []engine.Change{{Ref: again[0].Ref}}}); err != nil {
		f.t.Fatal(err)
	}

	zero := time.Duration(0)
	attributes := engine.NewMessage{
		Message: engine.Message{
			Body:       "attributes",
			Sender:     "000000000000",
			Trace:      "Root=1-5759e988-bd862e3fe1be46a994272793",
			Attributes: []engine.Attribute{{Name: "s", Type: "String.x", Value: []byte("\t<é>")}, {Name: "b", Type: "Binary", Value: []byte{0, 255}}, {Name: "n", Type: "Number", Value: []byte("-1e3")}},
		},
		Delay: &zero,
	}
	send(standard, 0, "fresh")
	if _, err := f.Send(f.t.Context(), engine.SendParams{Queue: standard.ID, Messages: []engine.NewMessage{attributes}}); err != nil {
		f.t.Fatal(err)
	}
	send(standard, time.Hour, "delayed")

	purged := create("purged")
	deleted := create("deleted")
	send(purged, 0, "before")
	send(deleted, 0, "gone")
	if err := errors.Join(
		f.PurgeQueue(f.t.Context(), engine.PurgeQueueParams{Queue: purged.ID}),
		f.DeleteQueue(f.t.Context(), engine.DeleteQueueParams{Queue: deleted.ID}),
	); err != nil {
		f.t.Fatal(err)
	}
	send(purged, 0, "after")

	paused := create("paused", func(s *engine.Settings) { s.Delay = 10 * time.Minute })
	f.sendSlow(paused, "hidden")
	send(paused, 0, "shown")
	fillFIFO(f)
	fillDeadLetters(f, create, send)

	shared := create("shared")
	f.sendGrouped(shared, "a-1 a-2 b-1")
	f.wantReceiveUpTo(shared, 1, time.Hour, "a-1")
	f.wantReceiveUpTo(shared, 1, 0, "a-2")
	send(shared, 0, "plain")

	counted := create("counted")
	send(counted, 0, "first")
	f.clock.advance(time.Minute)
	send(counted, 0, "second")
	fillSealed(f, create("sealed"))
	send(create("compressed"), 0, compressibleBody)

	checked := f.createFIFO("checked", func(p *engine.CreateQueueParams) {
		p.Kind = engine.Standard
		p.Settings.Retention = keptForever
		p.Settings.Extra = map[string]string{engine.ExtraKey: "prod", engine.ExtraPolicy: `{"Id":"<é>"}`}
		p.Tags = map[string]string{"team": "<é>"}
	})
	send(checked, 0, "tagged")

	timed := create("timed")
	send(timed, 0, "processed")
	processed := f.wantReceiveUpTo(timed, 1, time.Hour, "processed")
	f.clock.advance(150 * time.Millisecond)
	f.ack(timed, processed...)

	pulled := create("pulled")
	send(pulled, 0, "sent")
	fromUpstream := engine.NewMessage{Message: engine.Message{Body: "from-upstream"}, UpstreamOrigin: &engine.UpstreamOrigin{Sent: f.clock.Now()}}
	if _, err := f.Send(f.t.Context(), engine.SendParams{Queue: pulled.ID, Messages: []engine.NewMessage{fromUpstream}}); err != nil {
		f.t.Fatal(err)
	}

	create("remembering", func(s *engine.Settings) {
		s.RemovedPolicy = rememberedSettings.RemovedPolicy
		s.ListedTags = rememberedSettings.ListedTags
		s.FormerSources = rememberedSettings.FormerSources
	})

	reduced := create("reduced")
	send(reduced, 0, "kept")
	_, err := f.UpdateQueue(f.t.Context(), engine.UpdateQueueParams{
		Queue:      reduced.ID,
		KeepStored: true,
		Change: func(q *engine.Queue) error {
			q.Retention = time.Minute
			return nil
		},
	})
	if err != nil {
		f.t.Fatal(err)
	}
}

func fillSealed(f *fixture, sealed *engine.Queue) {
	line := f.createFIFO("sealed.fifo", func(p *engine.CreateQueueParams) {
		p.Settings.Retention = keptForever
		p.Tags = map[string]string{engine.TagDedupWindow: "1h"}
	})
	f.sendAll(sealed, engine.Message{Body: "unreadable", Key: 7})
	f.sendAll(line, engine.Message{Body: "unreadable", Key: 7, Group: "a", Dedup: "1"}, engine.Message{Body: "behind", Group: "a", Dedup: "2"})
	f.receiveWithoutKeys(sealed, 1, 7)
	f.receiveWithoutKeys(line, 1, 7)
	f.sendAll(sealed, engine.Message{Body: "large", Large: f.upload(sealed, 1)}, engine.Message{Body: "\x00\xff"})
	f.upload(sealed, 1)
}

// sendSlow sends a message with the queue's own delay.
func (f *fixture) sendSlow(q *engine.Queue, body string) {
	f.t.Helper()
	if _, err := f.Send(f.t.Context(), engine.SendParams{Queue: q.ID, Messages: messages(1, body)}); err != nil {
		f.t.Fatal(err)
	}
}

func fillFIFO(f *fixture) {
	keep := func(p *engine.CreateQueueParams) {
		p.Settings.Retention = keptForever
		p.Settings.MaxMessageBytes = 1 << 20
	}
	line := f.createFIFO("line.fifo", keep)
	f.sendGrouped(line, "a-1 a-2 b-1 c-1 c-2 d-1")
	f.receiveAttempt(line, "attempt", 2)
	f.wantReceiveUpTo(line, 1, time.Hour, "b-1")
	slow := f.createFIFO("slow.fifo", keep, func(p *engine.CreateQueueParams) { p.Settings.Delay = 10 * time.Minute })
	f.sendGrouped(slow, "a-1 b-1")
}

func fillDeadLetters(f *fixture, create func(string, ...func(*engine.Settings)) *engine.Queue, send func(*engine.Queue, time.Duration, ...string)) {
	letters := create("letters")
	source := create("source", redriveTo("letters", 1))
	create("target")

	send(source, 0, "dead-1", "dead-2")
	f.wantReceiveUpTo(source, 2, 0, "dead-1 dead-2")
	f.wantReceiveUpTo(source, 2, 0, "")
	send(source, 0, "stays")

	cancelled := f.startMove(letters, "target", 0)
	if _, err := f.CancelMove(f.t.Context(), engine.CancelMoveParams{Source: letters.ID, Task: cancelled.ID}); err != nil {
		f.t.Fatal(err)
	}
	f.step()

	send(letters, 0, "moving-1", "moving-2")
	f.startMove(letters, "target", 1)
}

// makeSchema writes the database of the current schema.
func makeSchema(t *testing.T) {
	t.Helper()
	f := &fixture{t: t, clock: newTestClock()}
	f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
	f.open()
	fill(f)
	f.finish()
	execOn(t, f.o.Dir, "VACUUM; PRAGMA wal_checkpoint(TRUNCATE)")
	overwrite(t, schemaFile(SchemaVersion()), 0, readFile(t, f.dataFile()))
}

// TestSavedSchemas opens the saved database of each schema version. It must migrate intact, and
// every message must be receivable and removable.
func TestSavedSchemas(t *testing.T) {
	t.Parallel()
	newest := SchemaVersion()
	for version := 1; version <= newest; version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			_, err := os.Stat(schemaFile(version))
			if err != nil && *makeSchemas && version == newest {
				makeSchema(t)
			} else if err != nil {
				t.Fatalf("%v: write it with make test PKG=./engine/store/sqlite ARGS='-run TestSavedSchemas -sqlite.schemas', once, and keep it", err)
			}
			wantOldSchema(t, version)
		})
	}
}

// inFlightSQL selects the messages in flight: the name of the queue, and the
// parts of a reference.
const inFlightSQL = `SELECT q.name, q.number, d.epoch, d.id, d.stamp FROM deliveries AS d
		JOIN states AS s ON s.epoch = d.epoch JOIN queues AS q ON q.number = s.queue WHERE d.place = 2`

func wantOldSchema(t *testing.T, version int) {
	t.Helper()
	f := makeOld(t, version)
	if err := Check(t.Context(), f.o.Dir); err != nil {
		t.Errorf("Check of the old data: %v", err)
	}

	secret := make([]byte, 0)
	handles := make(map[string][]engine.Ref) // by queue
	c, err := sqlitedb.OpenAs(sqlitedb.Immutable, f.dataFile())
	if err != nil {
		t.Fatal(err)
	}
	if got, err := c.Int("PRAGMA user_version"); err != nil || got != int64(version) {
		t.Fatalf("the data has schema %d, %v, want %d", got, err, version)
	}

	err = errors.Join(c.Query("SELECT value FROM meta WHERE key = 'secret'", func(r sqlitedb.Row) error {
		secret = slices.Clone(r.Blob(0))
		return nil
	}),
		c.Query(inFlightSQL,
			func(r sqlitedb.Row) error {
				handles[r.Text(0)] = append(handles[r.Text(0)], codec.Ref{Queue: r.Int(1), Epoch: r.Int(2), Message: r.Int(3), Stamp: r.Int(4)}.Encode())
				return nil
			}), c.Close())
	if err != nil {
		t.Fatal(err)
	}
	if len(handles["standard"]) != 1 || len(handles["line.fifo"]) != 3 {
		t.Fatalf("the data has the handles %v, want 1 for standard and 3 for line.fifo", handles)
	}

	f.clock.advance(time.Minute)
	f.open()
	if f.Secret() != [32]byte(secret) {
		t.Error("the secret changed")
	}
	f.reopen() // which checks it
	wantOldTotals(f, version)
	if version >= schemaQueues["remembering"].since {
		q := f.find("remembering")
		got := engine.Settings{RemovedPolicy: q.RemovedPolicy, ListedTags: q.ListedTags, FormerSources: q.FormerSources}
		if diff := cmp.Diff(rememberedSettings, got); diff != "" {
			t.Errorf("the settings of remembering differ (-want +got):\n%s", diff)
		}
	}

	f.clock.advance(24 * time.Hour)
	for name, want := range schemaQueues {
		if want.since > version {
			continue
		}
		wantQueue(f, name, want.want, handles[name])
	}
	f.sweep()
	f.move()
	f.finish()
}

// wantQueue receives, checks and removes all messages of a queue. It uses the
// given handles where there are any.
func wantQueue(f *fixture, n, want string, handles []engine.Ref) {
	f.t.Helper()
	q := f.find(n)
	// Of a FIFO queue only what is locked comes first.
	outcomes, err := f.ChangeVisibility(context.Background(), engine.ChangeVisibilityParams{Queue: q.ID, Changes: changes(handles)})
	if err != nil || slices.ContainsFunc(outcomes, func(err error) bool { return err != nil }) {
		f.t.Errorf("%s: ChangeVisibility with the old handles = %v, %v; want no errors", n, outcomes, err)
	}

	f.clock.advance(time.Hour)
	var got []string
	for range 100 {
		ds := f.receive(q, 10)
		if len(ds) == 0 {
			break
		}
		for _, d := range ds {
			got = append(got, d.Body)
			if d.Body == "attributes" && (len(d.Attributes) != 3 || string(d.Attributes[1].Value) != "\x00\xff" || !strings.HasPrefix(d.Trace, "Root=")) {
				f.t.Errorf("%s: the message came as %+v; want 3 attributes, the second with the bytes 00 ff, and a trace header", n, d.Message)
			}
			if d.Body == "large" {
				if got, err := f.Chunk(context.Background(), d.Large.ID, 0); err != nil || !strings.HasSuffix(string(got), " 0") {
					f.t.Errorf("%s: the large body is %q, %v; want chunk 0", n, got, err)
				}
			}
			if strings.HasPrefix(d.Body, "dead") && (d.Source.Name != "source" || d.Receives != 2) {
				f.t.Errorf("%s: the dead letter %s is of %q, received %d times; want the queue named source, and 2 receives",
					n, d.Body, d.Source.Name, d.Receives)
			}
		}
		f.ack(q, ds...)
	}

	slices.Sort(got)
	sorted := strings.Fields(want)
	slices.Sort(sorted)
	if d := cmp.Diff(sorted, got); d != "" && len(sorted)+len(got) > 0 {
		f.t.Errorf("%s gave (-want +got):\n%s", n, d)
	}
	if c := f.counts(q); c != (engine.Counts{}) {
		f.t.Errorf("%s has %+v left, want no messages", n, c)
	}
}

// changes hides messages for another minute.
func changes(refs []engine.Ref) (all []engine.Change) {
	for _, ref := range refs {
		all = append(all, engine.Change{Ref: ref, Timeout: time.Minute})
	}
	return all
}

// wantOldTotals checks that stored totals are read.
func wantOldTotals(f *fixture, version int) {
	f.t.Helper()
	s := f.stats(f.find("counted"))
	if s.Totals.Sent != 2 || len(s.Minutes) != 2 || s.Minutes[0].Last.Visible != 1 {
		f.t.Errorf("Stats returned %+v, want one send in each of two minutes", s)
	}

	if version >= schemaQueues["pulled"].since {
		if got := f.stats(f.find("pulled")); got.PulledBytes <= 0 || got.PulledBytes >= got.Bytes {
			f.t.Errorf("Stats returned %d pulled bytes of %d, want the size of one of the two messages", got.PulledBytes, got.Bytes)
		}
	}

	if version >= schemaQueues["timed"].since {
		if got := f.stats(f.find("timed")).Totals; got.Processed != 1 || got.ProcessingMS != 150 {
			f.t.Errorf("Stats returned the totals %+v, want one message processed in 150 ms", got)
		}
	}
}
