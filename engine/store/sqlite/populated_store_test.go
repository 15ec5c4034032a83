package sqlite

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"queues/engine"
)

// populatedStore is a store with queues of all kinds, whose messages are in every state.
type populatedStore struct {
	*fixture
	// mixed are a plain, a fair and a FIFO queue, with deliveries in flight.
	mixed []populatedQueue
	// letters has dead letters and a move task. other is empty.
	letters *engine.Queue
	other   *engine.Queue
	task    engine.MoveTask
	// sealed has a large body in flight, an upload, and messages of the keys 7 and 8.
	sealed  populatedQueue
	pending *engine.LargeBody
}

type populatedQueue struct {
	*engine.Queue
	held []engine.Delivery
}

func newPopulatedStore(t *testing.T) *populatedStore {
	t.Helper()
	f := open(t)
	s := &populatedStore{fixture: f, letters: f.create("letters"), other: f.create("other")}
	f.createFIFO("letters.fifo")
	for _, q := range []*engine.Queue{
		f.create("plain", redriveTo("letters", 4)),
		f.create("fair", redriveTo("letters", 4)),
		f.createFIFO("q.fifo", settingsOf(redriveTo("letters.fifo", 4))),
	} {
		s.mixed = append(s.mixed, s.mix(q))
	}

	s.startTask()
	s.seal()

	purged := f.createFIFO("purged.fifo")
	f.sendAll(purged, engine.Message{Group: "a", Dedup: "a", Large: f.upload(purged, 1)})
	if err := f.PurgeQueue(t.Context(), engine.PurgeQueueParams{Queue: purged.ID}); err != nil {
		t.Fatal(err)
	}

	short := f.createFIFO("short.fifo", settingsOf(func(s *engine.Settings) { s.Retention = time.Minute }))
	f.sendGrouped(short, "a-1 b-1")
	if _, err := f.PutRecord(t.Context(), engine.Record{Kind: "kind", Key: "old", Value: []byte("v")}); err != nil {
		t.Fatal(err)
	}

	f.clock.advance(2 * time.Minute)
	return s
}

// mix fills a queue. Once the store is populated, two messages are dead letters, one is due, one has
// come back three times, two are in flight, and the others were never received.
func (s *populatedStore) mix(q *engine.Queue) populatedQueue {
	send := func(words string, delay *time.Duration) {
		all := grouped(words)
		for i := range all {
			all[i].Delay = delay
			if q.Name.Name == "plain" {
				all[i].Group = ""
			}
		}
		if _, err := s.Send(s.t.Context(), engine.SendParams{Queue: q.ID, Messages: all}); err != nil {
			s.t.Fatal(err)
		}
	}

	send("held-1 held-2", nil)
	held := s.receiveAttempt(q, "attempt", 2)
	for _, m := range []struct {
		words   string
		returns int
	}{{"dead-1 dead-2", 3}, {"late-1", 2}, {"due-1", 0}} {
		send(m.words, nil)
		for range m.returns {
			s.touch(q, 10)
		}
		s.receiveFor(q, 10, time.Minute)
	}

	send("a-1 a-2 b-1 held-3", nil)
	send("soon-1", new(time.Minute))
	send("later-1", new(time.Hour))
	return populatedQueue{Queue: q, held: held}
}

// startTask creates dead letters that were sent before they arrived, and starts a move task that returns
// them to their source.
func (s *populatedStore) startTask() {
	source := s.create("source", redriveTo("letters", 1))
	s.send(source, 3)
	s.touch(source, 3)
	s.clock.advance(time.Second)
	s.touch(source, 3)
	s.task = s.startMove(s.letters, "", 0)
}

func (s *populatedStore) seal() {
	f := s.fixture
	q := f.create("sealed")
	f.sendAll(q, engine.Message{Large: f.upload(q, 2)})
	s.sealed = populatedQueue{Queue: q, held: f.receiveFor(q, 1, time.Hour)}
	f.sendAll(q, engine.Message{Body: "parked", Key: 7})
	f.receiveWithoutKeys(q, 1, 7)
	f.sendAll(q, engine.Message{Body: "unreadable", Key: 8})
	s.pending = f.upload(q, 1)
}

// clone opens a copy of the populated store's files, as a crash would leave them.
func (s *populatedStore) clone(t *testing.T, fs *faults) *populatedStore {
	t.Helper()
	c := *s
	c.fixture = open(t, withFaults(fs), func(o *Options) {
		o.Dir = copyData(t, s.o.Dir)
		o.Clock = s.clock
	})
	c.clock = s.clock
	return &c
}

// totals formats the statistics of each queue, omitting random values.
func (f *fixture) totals() map[string]string {
	f.t.Helper()
	r, err := f.Stats(f.t.Context(), engine.StatsParams{Minutes: true})
	if err != nil {
		f.t.Fatalf("Stats: %v", err)
	}
	all := make(map[string]string)
	for _, s := range r.Queues {
		all[s.Queue.Name.Name] = fmt.Sprintf("%v %v %+v %+v %d %+v", s.Queue.Retention, s.Queue.Delay, s.Counts, s.Totals, s.Bytes, s.Minutes)
	}
	return all
}

// visible formats everything that a caller can read without side effects, omitting random values.
func (f *fixture) visible() map[string]string {
	f.t.Helper()
	ctx := f.t.Context()
	all := f.totals()
	for n := range maps.Clone(all) {
		q, err := f.FindQueue(ctx, name(n))
		if err != nil {
			f.t.Fatal(err)
		}
		for _, m := range f.peekAll(q) {
			all[fmt.Sprint(n, " message ", m.Sequence)] = fmt.Sprint(m.Body, m.Bytes, m.State, m.Until, m.Sent, m.Receives, m.Source)
		}

		tasks, err := f.ListMoves(ctx, engine.ListMovesParams{Source: q.ID, Limit: 10})
		if err != nil {
			f.t.Fatal(err)
		}
		for i, task := range tasks {
			all[fmt.Sprint(n, " task ", i)] = fmt.Sprint(task.Status, task.Moved, task.ToMove)
		}
	}

	records, err := f.Records(ctx, engine.ListRecordsParams{Kind: "kind", Limit: 10})
	if err != nil {
		f.t.Fatal(err)
	}
	for _, r := range records {
		all["record "+r.Key] = fmt.Sprint(r)
	}
	return all
}
