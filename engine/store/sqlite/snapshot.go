package sqlite

import (
	"context"
	"errors"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// The bounds of one snapshot.
const (
	MaxSnapshotBytes = 128 << 20
	maxSnapshotRows  = 1_000_000
)

// ErrSnapshotSize is the error of a state that is too large for a snapshot.
var ErrSnapshotSize = errors.New("a snapshot holds at most 128 MiB and a million rows")

// Snapshot is the state of a store at one moment, in memory, for the test bench. It lacks
// the store's secret, purged messages, uploads and the figures of single minutes.
type Snapshot struct {
	Saved            time.Time
	Queues, Messages int64
	// Records are apart from the rows, because only their features know what is secret.
	Records []engine.Record

	nextID int64
	rows   []byte
}

// Bytes returns about how much memory the snapshot takes.
func (s *Snapshot) Bytes() int {
	n := len(s.rows)
	for _, r := range s.Records {
		n += len(r.Value)
	}
	return n
}

// solo runs a request in a transaction that no other request shares.
func (s *Store) solo(ctx context.Context, name string, run func(*tx) error) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	w := s.writer
	r := &request{name: name, run: run}
	w.turn.Lock()
	defer w.turn.Unlock()
	r.Begin()
	w.work([]*request{r})
	w.inbox.Nudge()
	return r.Err()
}

// Snapshot saves the state. Writes wait meanwhile.
func (s *Store) Snapshot(ctx context.Context) (snap *Snapshot, err error) {
	err = s.solo(ctx, "a snapshot", func(t *tx) error {
		snap = &Snapshot{Saved: fromMS(t.now), Queues: int64(len(t.w.byID)), nextID: t.w.nextID}
		var bytes int64
		for _, q := range t.w.byID {
			snap.Messages += q.rows()
			bytes += q.bytes
		}
		if bytes > MaxSnapshotBytes {
			return ErrSnapshotSize
		}
		snap.rows = make([]byte, 0, bytes+32*snap.Messages+512*snap.Queues)
		if err := snap.dump(t.w.conn); err != nil {
			return err
		}
		return (&export{conn: t.w.conn}).Records(func(r engine.Record) error {
			snap.Records = append(snap.Records, r)
			return nil
		})
	})
	return snap, err
}

// Replace makes a snapshot the whole state, in one transaction. All its times move by its
// age. Every queue gets a new epoch, so earlier references are as after a purge. The
// caller must prompt the background work, and refresh what it has cached of records.
func (s *Store) Replace(ctx context.Context, snap *Snapshot) error {
	return s.solo(ctx, "the restore of a snapshot", func(t *tx) error {
		if err := t.room(); err != nil {
			return err
		}
		if err := t.begin(); err != nil {
			return err
		}
		if err := t.replace(snap); err != nil {
			return t.fail("replace", err)
		}
		return nil
	})
}

func (t *tx) replace(snap *Snapshot) error {
	w := t.w
	if w.inserts == nil {
		w.inserts = prepareInserts(w.conn)
	}
	l := loader{shift: t.now - toMS(snap.Saved), next: &w.nextNumber, live: w.byID}
	if err := l.load(w.conn, w.inserts, snap.rows); err != nil {
		return err
	}
	for _, r := range snap.Records {
		if _, err := t.storeRecord(r); err != nil {
			return err
		}
	}
	t.writes++
	t.movedBytes += int64(len(snap.rows))
	w.nextID = max(w.nextID, snap.nextID)

	// The queues are read aside, so that a failure leaves memory as it was.
	aside := &writer{
		store: w.store, conn: w.conn,
		byID: map[engine.QueueID]*queue{}, byName: map[engine.QueueName]*queue{}, accountBytes: map[string]int64{},
	}
	names := newRegistry()
	t.publish = append(t.publish, func() { w.adopt(aside, names) })
	return aside.loadQueues(names)
}

// adopt replaces the queues in memory, and wakes all who wait for one.
func (w *writer) adopt(from *writer, names *registry) {
	var reports []engine.Report
	for id, old := range w.byID {
		q := from.byID[id]
		// One receive is enough: it wakes the next, and learns what falls due.
		reports = append(reports, engine.Report{Queue: id, Ready: 1, Deleted: q == nil || q.snapshot.Name != old.snapshot.Name})
	}
	w.byID = from.byID
	w.byName = from.byName
	w.accountBytes = from.accountBytes
	w.agenda = from.agenda
	w.nextForget = 0
	w.store.registry.replace(names)
	w.store.revisions.start(w.revision, w.latest)
	w.store.revisions.publish(w.revision, w.latest, nil)
	if report := w.store.o.Report; report != nil {
		report(reports)
	}
}

// EndCooldowns lets the chosen queues be created and purged again at once.
func (s *Store) EndCooldowns(ctx context.Context, chosen func(engine.QueueName) bool) error {
	return s.solo(ctx, "the end of cooldowns", func(t *tx) error {
		var names []engine.QueueName
		err := t.w.conn.Query(exportNamesSQL, func(r sqlitedb.Row) error {
			names = append(names, engine.QueueName{Namespace: engine.Namespace{Account: r.Text(0), Region: r.Text(1)}, Name: r.Text(2)})
			return nil
		})
		for _, name := range names {
			if err == nil && chosen(name) {
				err = t.run(t.w.forgetName, nil, name.Account, name.Region, name.Name)
			}
		}
		for name, q := range t.w.byName {
			if err == nil && q.purged > 0 && chosen(name) {
				err = t.run(t.w.purgeQueue, nil, q.number, nil)
				t.publish = append(t.publish, func() { q.purged = 0 })
			}
		}
		return err
	})
}
