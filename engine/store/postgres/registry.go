package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
)

const (
	queueColumns = `number, revision, id, slug, account, region, name, kind, dedup_per_group, settings, tags, created, modified`

	// catalogChangesSQL returns what has changed after a revision. A row without
	// a slug is a deleted queue. A row that also lacks a number marks the result
	// as the full list of queues.
	catalogChangesSQL = `with since as (select horizon, case when horizon > $1 then 0 else $1 end as revision from meta where one)
		select ` + queueColumns + ` from queue where revision > 0 and revision > (select revision from since)
		union all
		select number, revision, '00000000000000000000000000000000', '', '', '', '', 0::smallint, false, '', '', 0, 0 from (
			select number, revision from dropped where revision > $1
			union all select 0, horizon from since where horizon > $1) gone`
)

// entry is a queue as of one revision. It never changes.
type entry struct {
	*engine.Queue
	// revision is what the queue's state calls Settings.
	number, revision int64
}

// registry has all queues in memory, as they were at one revision.
type registry struct {
	store *Store

	mu       sync.RWMutex
	revision int64
	numbers  map[int64]*entry
	ids      map[engine.QueueID]*entry
	slugs    map[string]*entry
	names    map[string]map[engine.Namespace]*entry
}

func newRegistry(s *Store) *registry {
	return &registry{
		store: s, numbers: map[int64]*entry{}, ids: map[engine.QueueID]*entry{},
		slugs: map[string]*entry{}, names: map[string]map[engine.Namespace]*entry{},
	}
}

// known returns the queue of a number from memory; nil for none.
func (r *registry) known(number int64) *entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.numbers[number]
}

// knownID is [registry.known] by id.
func (r *registry) knownID(id engine.QueueID) *entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.ids[id]
}

// knownName is [registry.known] by name.
func (r *registry) knownName(name engine.QueueName) *entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.names[name.Name][name.Namespace]
}

// knownKey is [registry.known] by a key.
func (r *registry) knownKey(key engine.QueueKey) *entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if ref, ok := codec.DecodeRef(key.Ref); ok {
		return r.numbers[ref.Queue]
	}
	return cmp.Or(r.ids[key.ID], r.slugs[key.Slug])
}

// eachName yields the names of the queues in memory.
func (r *registry) eachName(yield func(engine.QueueName) bool) {
	for _, e := range r.all() {
		if !yield(e.Name) {
			return
		}
	}
}

// all returns the queues in memory, in no order.
func (r *registry) all() []*entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Collect(maps.Values(r.numbers))
}

// extent returns how many queues there are in memory, and as of which revision.
func (r *registry) extent() (queues int, revision int64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.numbers), r.revision
}

func (r *registry) namespaces(name string, limit int) (found []engine.Namespace) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for space := range r.names[name] {
		if len(found) >= limit {
			break
		}
		found = append(found, space)
	}
	return found
}

// byID returns a queue or QueueNotFound. Only a miss asks the database.
func (r *registry) byID(ctx context.Context, id engine.QueueID) (*entry, error) {
	return r.find(ctx, func() *entry { return r.knownID(id) })
}

func (r *registry) find(ctx context.Context, look func() *entry) (*entry, error) {
	if e := look(); e != nil {
		return e, nil
	}
	if err := r.store.with(ctx, r.refresh); err != nil {
		return nil, err
	}
	if e := look(); e != nil {
		return e, nil
	}
	return nil, errQueueNotFound()
}

// load returns a queue as the database has it; nil for none.
func (r *registry) load(ctx context.Context, c *conn, number int64) (*entry, error) {
	err := r.refresh(ctx, c)
	return r.known(number), err
}

// loadName is [registry.load] by name.
func (r *registry) loadName(ctx context.Context, c *conn, name engine.QueueName) (*entry, error) {
	err := r.refresh(ctx, c)
	return r.knownName(name), err
}

// refresh catches up with the other nodes, in one statement that mostly finds nothing.
func (r *registry) refresh(ctx context.Context, c *conn) error {
	if c.onCommit != nil {
		return nil // c holds the catalog's lock, and would see what it has not committed
	}
	var b pgx.Batch
	r.queueRefresh(&b)
	return c.SendBatch(ctx, &b).Close()
}

// queueRefresh is [registry.refresh] as a part of a batch.
func (r *registry) queueRefresh(b *pgx.Batch) {
	_, revision := r.extent()
	b.Queue(catalogChangesSQL, revision).Query(func(rows pgx.Rows) error {
		changes, err := pgx.CollectRows(rows, r.scan)
		if err == nil && len(changes) > 0 {
			r.apply(changes...)
		}
		return err
	})
}

// scan reads [queueColumns]. The entry of a deleted queue has no Queue.
func (r *registry) scan(row pgx.CollectableRow) (*entry, error) {
	var (
		e                 entry
		q                 engine.Queue
		settings, tags    []byte
		created, modified int64
	)
	err := row.Scan(&e.number, &e.revision, (*[16]byte)(&q.ID), &q.Slug, &q.Name.Account, &q.Name.Region, &q.Name.Name,
		(*uint8)(&q.Kind), &q.DedupPerGroup, &settings, &tags, &created, &modified)
	if err != nil || q.Slug == "" {
		return &e, err
	}
	if known := r.knownID(q.ID); known != nil && known.revision == e.revision {
		return known, nil
	}
	e.Queue = &q
	q.Created = time.UnixMilli(created).UTC()
	q.Modified = time.UnixMilli(modified).UTC()
	if err := codec.DecodeSettings(string(settings), string(tags), &q); err != nil {
		return nil, fmt.Errorf("queue %s: %w", q.ID, err)
	}
	return &e, nil
}

// apply applies changes. They must continue, without gaps, from a revision that
// the registry has seen.
func (r *registry) apply(changes ...*entry) {
	var revision int64
	var whole bool
	for _, e := range changes {
		revision = max(revision, e.revision)
		whole = whole || e.number == 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if revision <= r.revision {
		return // somebody has looked later
	}
	r.revision = revision
	r.store.tellEngine(engine.QueueChanges) // a notified node waits for the lock
	if whole {
		clear(r.numbers)
		clear(r.ids)
		clear(r.slugs)
		clear(r.names)
	}
	// A name may have passed from one queue to another, so remove all old entries
	// before adding any.
	for _, e := range changes {
		if old := r.numbers[e.number]; old != nil {
			delete(r.numbers, old.number)
			delete(r.ids, old.ID)
			delete(r.slugs, old.Slug)
			delete(r.names[old.Name.Name], old.Name.Namespace)
			if len(r.names[old.Name.Name]) == 0 {
				delete(r.names, old.Name.Name)
			}
		}
	}
	for _, e := range changes {
		if e.Queue == nil {
			continue
		}
		if r.names[e.Name.Name] == nil {
			r.names[e.Name.Name] = map[engine.Namespace]*entry{}
		}
		r.numbers[e.number] = e
		r.ids[e.ID] = e
		r.slugs[e.Slug] = e
		r.names[e.Name.Name][e.Name.Namespace] = e
	}
}
