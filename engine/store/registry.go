package store

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Entry is an immutable description of a queue at one catalog revision.
type Entry struct {
	*engine.Queue
	Number rules.Number
	// Revision is the catalog revision of the queue's last change. The queue's state stores it too.
	Revision int64
}

// Registry is an in-memory index of all queues at one revision of the catalog. Its lookups return nil for
// an unknown queue. It is safe for concurrent use.
type Registry struct {
	changes *ChangeLog
	// cluster is nil if the registry is always up to date.
	cluster Cluster

	mu       sync.RWMutex
	revision int64
	numbers  map[rules.Number]*Entry
	ids      map[engine.QueueID]*Entry
	slugs    map[string]*Entry
	// namespaces lists each namespace's queues, ordered by name. namesakes lists the queues that share a
	// name across namespaces.
	namespaces map[engine.Namespace][]*Entry
	namesakes  map[string][]*Entry
	// exempt has the queues with an exemption of their own, and exemptions has all [engine.Exemptions] by account.
	exempt     map[rules.Number]*engine.Queue
	exemptions map[string]map[*Entry]int64
	archives   map[rules.Number]*Entry
	// memoryBytes is the sum of [engine.Queue.ResidentBytes].
	memoryBytes int64
	// traffics maps queue numbers to [*traffic], for queues that are busy, corrupt or partitioned.
	traffics sync.Map
}

func newRegistry(changes *ChangeLog, cluster Cluster) *Registry {
	return &Registry{
		changes:    changes,
		cluster:    cluster,
		numbers:    map[rules.Number]*Entry{},
		ids:        map[engine.QueueID]*Entry{},
		slugs:      map[string]*Entry{},
		namespaces: map[engine.Namespace][]*Entry{},
		namesakes:  map[string][]*Entry{},
		exempt:     map[rules.Number]*engine.Queue{},
		archives:   map[rules.Number]*Entry{},
	}
}

// Revision returns the last revision that the registry has applied.
func (r *Registry) Revision() int64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.revision
}

// ByNumber returns the queue with the given queue number or partition number.
func (r *Registry) ByNumber(number rules.Number) *Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.numbers[number.Queue()]
}

// ByID returns the queue with the given ID.
func (r *Registry) ByID(id engine.QueueID) *Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.ids[id]
}

// ByName returns the queue with the given name.
func (r *Registry) ByName(name engine.QueueName) *Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	sorted := r.namespaces[name.Namespace]
	if i, found := indexOf(sorted, name.Name); found {
		return sorted[i]
	}
	return nil
}

func indexOf(sorted []*Entry, name string) (int, bool) {
	return slices.BinarySearchFunc(sorted, name, func(e *Entry, name string) int { return strings.Compare(e.Name.Name, name) })
}

func (r *Registry) byKey(key engine.QueueKey) *Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if ref, ok := codec.DecodeRef(key.Ref); ok {
		return r.numbers[rules.Number(ref.Queue).Queue()]
	}
	return cmp.Or(r.ids[key.ID], r.slugs[key.Slug])
}

// All returns all queues in unspecified order.
func (r *Registry) All() []*Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Collect(maps.Values(r.numbers))
}

// Archives returns all archives in unspecified order.
func (r *Registry) Archives() []*Entry {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Collect(maps.Values(r.archives))
}

// traffic returns the load observations for the queue that a partition belongs to, creating them on first
// use.
func (r *Registry) traffic(number rules.Number) *traffic {
	t, found := r.traffics.Load(number.Queue())
	if !found {
		t, _ = r.traffics.LoadOrStore(number.Queue(), newTraffic())
	}
	return t.(*traffic)
}

// count returns how many queues there are, and how many of them are in a namespace.
func (r *Registry) count(space engine.Namespace) (all, inSpace int) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.numbers), len(r.namespaces[space])
}

// memory returns the estimated memory of all queues, in bytes.
func (r *Registry) memory() int64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.memoryBytes
}

// namespacesOf returns up to limit namespaces that contain a queue with the given name.
func (r *Registry) namespacesOf(name string, limit int) (found []engine.Namespace) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	all := r.namesakes[name]
	for _, e := range all[:min(len(all), max(limit, 0))] {
		found = append(found, e.Name.Namespace)
	}
	return found
}

// page returns one page of the queues that match p and for which pass returns true.
func (r *Registry) page(p engine.ListQueuesParams, pass func(*Entry) bool) (page engine.ListQueuesResult) {
	r.mu.RLock()
	defer r.mu.RUnlock()

	sorted := r.namespaces[p.Namespace]
	first, _ := indexOf(sorted, max(p.Prefix, p.After))
	for _, e := range sorted[first:] {
		switch {
		case !strings.HasPrefix(e.Name.Name, p.Prefix):
			return page
		case e.Name.Name == p.After || !pass(e):
			continue
		case len(page.Queues) >= max(p.Limit, 1):
			page.More = true
			return page
		default:
			page.Queues = append(page.Queues, e.Queue)
		}
	}
	return page
}

// Refresh reads and applies the catalog changes that other nodes have made. It does nothing outside a
// cluster.
func (r *Registry) Refresh(from Reader) error {
	if r.cluster == nil {
		return nil
	}

	update, err := from.Catalog(r.Revision())
	if err != nil {
		return err
	}

	r.Apply(update)
	return nil
}

// current returns the registry entry of the queue whose state was read from the database. If the entry is
// missing or has a different revision, it refreshes the registry first. It returns nil if the queue was
// deleted.
func (r *Registry) current(from Reader, stored QueueState) (*Entry, error) {
	e := r.ByNumber(stored.Number)
	if e != nil && stored.State != nil && (stored.Corrupt || e.Revision == stored.State.Revision) {
		return e, nil
	}

	if err := r.Refresh(from); err != nil {
		return nil, err
	}
	if stored.State == nil {
		return nil, nil
	}

	return r.ByNumber(stored.Number), nil
}

// Apply applies a catalog update, unless the registry is already at that revision or later. The update
// must contain every change since a revision that the registry has already applied.
func (r *Registry) Apply(update CatalogUpdate) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if update.Revision <= r.revision {
		return // a concurrent refresh has already applied it
	}
	r.revision = update.Revision

	replaced := update.Deleted
	if update.Complete {
		replaced = slices.Collect(maps.Keys(r.numbers))
	}
	var changed []rules.Number
	for _, e := range update.Queues {
		changed = append(changed, e.Number)
	}

	// A name may have passed from one queue to another, so all old entries are removed first.
	var removed []engine.QueueID
	for _, number := range slices.Concat(replaced, changed) {
		if old := r.numbers[number]; old != nil {
			r.remove(old)
			removed = append(removed, old.ID)
		}
	}

	// Adding the entries in name order turns the insertions of a large update into appends.
	byName := func(a, b *Entry) int { return strings.Compare(a.Name.Name, b.Name.Name) }
	for _, e := range slices.SortedFunc(slices.Values(update.Queues), byName) {
		r.add(e)
	}
	for _, number := range replaced {
		r.traffics.Delete(number)
	}
	r.updateExemptions()

	deleted := slices.DeleteFunc(removed, func(id engine.QueueID) bool { return r.ids[id] != nil })
	r.changes.noteCatalog(replaced, changed, deleted)
	if r.cluster != nil {
		r.cluster.CatalogChanged()
	}
}

func (r *Registry) add(e *Entry) {
	r.memoryBytes += e.ResidentBytes()
	r.numbers[e.Number] = e
	r.ids[e.ID] = e
	r.slugs[e.Slug] = e
	if e.Exempt() > 0 {
		r.exempt[e.Number] = e.Queue
	}
	if e.IsArchive() {
		r.archives[e.Number] = e
	}
	sorted := r.namespaces[e.Name.Namespace]
	i, _ := indexOf(sorted, e.Name.Name)
	r.namespaces[e.Name.Namespace] = slices.Insert(sorted, i, e)
	r.namesakes[e.Name.Name] = append(r.namesakes[e.Name.Name], e)
}

func (r *Registry) remove(e *Entry) {
	r.memoryBytes -= e.ResidentBytes()
	delete(r.numbers, e.Number)
	delete(r.ids, e.ID)
	delete(r.slugs, e.Slug)
	delete(r.exempt, e.Number)
	delete(r.archives, e.Number)
	i, _ := indexOf(r.namespaces[e.Name.Namespace], e.Name.Name)
	removeAt(r.namespaces, e.Name.Namespace, i)
	removeAt(r.namesakes, e.Name.Name, slices.Index(r.namesakes[e.Name.Name], e))
}

// removeAt removes element i from lists[key], and deletes the key if the list becomes empty.
func removeAt[K comparable](lists map[K][]*Entry, key K, i int) {
	lists[key] = slices.Delete(lists[key], i, i+1)
	if len(lists[key]) == 0 {
		delete(lists, key)
	}
}
