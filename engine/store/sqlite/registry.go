package sqlite

import (
	"cmp"
	"fmt"
	"sync"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	loadQueuesSQL = `SELECT ` + queueColumns + `, epoch, cursor, cut, fresh, delayed, in_flight, again, late, moved, fair_groups, bytes, ledger
		FROM queues JOIN queue_state USING (number)`
)

const (
	queueColumns = `number, id, slug, account, region, name, kind, created, modified, purged, settings, tags, dedup_per_group`
)

// registry is the queues by name, id, slug and number, as everybody but the writer sees them: it
// changes after a commit and before the answers.
type registry struct {
	mu      sync.RWMutex
	queues  map[string]namesakes
	ids     map[engine.QueueID]*engine.Queue
	slugs   map[string]*engine.Queue
	numbers map[int64]*engine.Queue
}

// namesakes are the queues that share a name, each in a namespace of its own.
// Most names have one queue, and cost no second map.
type namesakes struct {
	first  *engine.Queue // never nil in the registry
	others map[engine.Namespace]*engine.Queue
}

func newRegistry() *registry {
	return &registry{
		queues: map[string]namesakes{}, ids: map[engine.QueueID]*engine.Queue{},
		slugs: map[string]*engine.Queue{}, numbers: map[int64]*engine.Queue{},
	}
}

func (r *registry) put(number int64, q *engine.Queue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ids[q.ID] = q
	r.slugs[q.Slug] = q
	r.numbers[number] = q
	n := r.queues[q.Name.Name]
	if n.first == nil || n.first.Name == q.Name {
		n.first = q
	} else {
		if n.others == nil {
			n.others = make(map[engine.Namespace]*engine.Queue)
		}
		n.others[q.Name.Namespace] = q
	}
	r.queues[q.Name.Name] = n
}

func (r *registry) remove(number int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q := r.numbers[number]
	delete(r.ids, q.ID)
	delete(r.slugs, q.Slug)
	delete(r.numbers, number)
	name := q.Name
	n := r.queues[name.Name]
	if n.first == nil || n.first.Name != name {
		delete(n.others, name.Namespace)
		return
	}
	for space, next := range n.others {
		delete(n.others, space)
		n.first = next
		r.queues[name.Name] = n
		return
	}
	delete(r.queues, name.Name)
}

func (r *registry) replace(by *registry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queues = by.queues
	r.ids = by.ids
	r.slugs = by.slugs
	r.numbers = by.numbers
}

func (r *registry) find(name engine.QueueName) *engine.Queue {
	r.mu.RLock()
	defer r.mu.RUnlock()
	n := r.queues[name.Name]
	if n.first != nil && n.first.Name.Namespace == name.Namespace {
		return n.first
	}
	return n.others[name.Namespace]
}

func (r *registry) lookup(key engine.QueueKey) *engine.Queue {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if ref, ok := codec.DecodeRef(key.Ref); ok {
		return r.numbers[ref.Queue]
	}
	return cmp.Or(r.ids[key.ID], r.slugs[key.Slug])
}

// namespaces returns at most limit of the namespaces that have a queue of the name.
func (r *registry) namespaces(name string, limit int) []engine.Namespace {
	r.mu.RLock()
	defer r.mu.RUnlock()
	n := r.queues[name]
	if n.first == nil || limit < 1 {
		return nil
	}
	found := []engine.Namespace{n.first.Name.Namespace}
	for space := range n.others {
		if len(found) == limit {
			break
		}
		found = append(found, space)
	}
	return found
}

// rowName returns the name of a queue from its columns.
func rowName(r sqlitedb.Row) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: r.Text(3), Region: r.Text(4)}, Name: r.Text(5)}
}

// readQueue makes a snapshot from the columns of a queue.
func readQueue(r sqlitedb.Row) (*engine.Queue, error) {
	q := &engine.Queue{
		Slug: r.Text(2), Name: rowName(r),
		Kind: engine.Kind(r.Int(6)), DedupPerGroup: r.Int(12) != 0,
		Created: fromMS(r.Int(7)), Modified: fromMS(r.Int(8)),
	}
	if copy(q.ID[:], r.Blob(1)) != len(q.ID) {
		return q, fmt.Errorf("queue %d has no id", r.Int(0))
	}
	if err := codec.DecodeSettings(r.Text(10), r.Text(11), q); err != nil {
		return q, fmt.Errorf("queue %s: %w", q.ID, err)
	}
	return q, nil
}

// loadAll loads the in-memory state, which holds nothing per message.
func (w *writer) loadAll() error {
	err := w.conn.Query("SELECT epoch, cursor, cut, revision FROM queue_state WHERE number = 0", func(r sqlitedb.Row) error {
		w.nextNumber = r.Int(0)
		w.nextID = r.Int(1)
		w.latest = r.Int(2)
		w.revision = r.Int(3)
		return nil
	})
	if err != nil {
		return err
	}
	if w.nextNumber == 0 || w.nextID == 0 {
		return fmt.Errorf("the state of the store is missing")
	}
	w.store.revisions.start(w.revision, w.latest)
	if err := w.loadQueues(w.store.registry); err != nil {
		return err
	}
	dead, err := w.conn.Int("SELECT count(*) FROM garbage")
	w.garbage = dead > 0
	return err
}

func (w *writer) loadQueues(names *registry) error {
	var space engine.Namespace
	return w.conn.Query(loadQueuesSQL, func(r sqlitedb.Row) error {
		snapshot, err := readQueue(r)
		if err != nil {
			return datafile.NotWhole(w.store.file.Path(), err)
		}
		// Most queues can share the strings of the one before.
		if snapshot.Name.Namespace != space {
			space = snapshot.Name.Namespace
		}
		snapshot.Name.Namespace = space
		q := newQueue(r.Int(0), snapshot)
		q.purged = r.Int(9)
		q.setState(r, 13)
		if err := w.setTotals(q, r); err != nil {
			return datafile.NotWhole(w.store.file.Path(), fmt.Errorf("queue %s: %w", snapshot.ID, err))
		}
		q.forget()
		w.byID[snapshot.ID] = q
		w.byName[snapshot.Name] = q
		names.put(q.number, snapshot)
		w.agenda.update(q)
		return nil
	})
}
