package store

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Entry returns the registry entry of the queue with the given ID, or [ErrQueueNotFound].
func (s *Store) Entry(ctx context.Context, id engine.QueueID) (*Entry, error) {
	return s.find(ctx, func() *Entry { return s.registry.ByID(id) })
}

// find returns the entry that look finds in the registry. After a miss, it refreshes the registry and
// tries once more before returning [ErrQueueNotFound].
func (s *Store) find(ctx context.Context, look func() *Entry) (*Entry, error) {
	if e := look(); e != nil {
		return e, nil
	}
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}
	if e := look(); e != nil {
		return e, nil
	}
	return nil, ErrQueueNotFound
}

// refresh loads other nodes' catalog changes into the registry.
func (s *Store) refresh(ctx context.Context) error {
	if !s.options.inCluster() {
		return nil
	}
	return s.driver.View(ctx, ForOther, s.registry.Refresh)
}

func (s *Store) findQueue(ctx context.Context, look func() *Entry) (*engine.Queue, error) {
	if err := s.Enter(ctx); err != nil {
		return nil, err
	}
	defer s.Leave()
	e, err := s.find(ctx, look)
	if err != nil {
		return nil, err
	}
	return e.Queue, nil
}

// FindQueue returns the queue with the given name, or [ErrQueueNotFound].
func (s *Store) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	return s.findQueue(ctx, func() *Entry { return s.registry.ByName(name) })
}

// LookupQueue finds a queue by ID, slug or delivery reference, or returns [ErrQueueNotFound].
func (s *Store) LookupQueue(ctx context.Context, key engine.QueueKey) (*engine.Queue, error) {
	return s.findQueue(ctx, func() *Entry { return s.registry.byKey(key) })
}

// Namespaces returns up to limit namespaces that contain a queue with the given name.
func (s *Store) Namespaces(ctx context.Context, name string, limit int) ([]engine.Namespace, error) {
	return withOpenStore(ctx, s, func(found *[]engine.Namespace) error {
		*found = s.registry.namespacesOf(name, limit)
		return nil
	})
}

// ListQueues returns one page of a namespace's queues.
func (s *Store) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	return s.listQueues(ctx, p, func(e *Entry) bool { return !p.OnlyArchives || e.IsArchive() })
}

// ListSources returns one page of the queues that use p.Target as their dead-letter queue.
func (s *Store) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	page := engine.ListQueuesParams{Namespace: p.Target.Namespace, After: p.After, Limit: p.Limit}
	return s.listQueues(ctx, page, func(e *Entry) bool { return p.Selects(e.Queue) })
}

func (s *Store) listQueues(ctx context.Context, p engine.ListQueuesParams, pass func(*Entry) bool) (engine.ListQueuesResult, error) {
	return withOpenStore(ctx, s, func(page *engine.ListQueuesResult) error {
		if err := s.refresh(ctx); err != nil {
			return err
		}
		*page = s.registry.page(p, pass)
		return nil
	})
}

// CreateQueue creates a queue. If the name is taken, it returns the existing queue.
func (s *Store) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	return withOpenStore(ctx, s, func(result *engine.CreateQueueResult) error {
		return s.submit(ctx, &call{
			name:    "the creation of a queue",
			purpose: ForCatalog,
			run: func(t *Transaction, _ *rules.Queue) (err error) {
				*result, err = t.lockCatalog().createQueue(&p)
				return err
			},
		})
	})
}

func (c catalog) createQueue(params *engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	tx := c.t
	sameName := c.byName(params.Name)
	conflicting := c.byName(params.ConflictingQueueName())
	if entry := cmp.Or(sameName, conflicting); entry != nil {
		tx.changes.Confirm = true
		return engine.CreateQueueResult{Queue: entry.Queue}, nil
	}

	if err := c.require(params.Requires); err != nil {
		return engine.CreateQueueResult{}, err
	}
	if tx.diskFullErr != nil {
		return engine.CreateQueueResult{}, tx.diskFullErr
	}

	deleted := c.deletedAt(params.Name)
	tx.readClock()
	now := tx.rules.Now
	if deleted != 0 && max(now, deleted) < deleted.Add(params.Cooldown) {
		left := deleted.Add(params.Cooldown).Sub(now)
		return engine.CreateQueueResult{}, &engine.Error{
			Code:       engine.QueueDeletedRecently,
			Text:       "a queue of that name was deleted a moment ago",
			RetryAfter: left,
		}
	}

	if err := params.CheckQuotas(c.count(params.Name.Namespace)); err != nil {
		return engine.CreateQueueResult{}, err
	}
	wanted := &engine.Queue{Name: params.Name, Settings: params.Settings, Tags: params.Tags}
	if err := params.MaxMemory.Check(c.memory(), nil, wanted); err != nil {
		return engine.CreateQueueResult{}, err
	}
	if err := c.checkArchiveSizes(params.MaxBytes, &engine.Queue{}, wanted); err != nil {
		return engine.CreateQueueResult{}, err
	}

	number := must(tx.driver.NextNumber())
	entry := &Entry{
		Number:   rules.Number(number),
		Revision: number,
		Queue: &engine.Queue{
			ID:            engine.QueueID(uuid.New()),
			Slug:          engine.NewSlug(),
			Name:          params.Name,
			Kind:          params.Kind,
			DedupPerGroup: params.Kind == engine.FIFO && params.DedupPerGroup,
			Settings:      params.Settings.Clone(),
			Tags:          maps.Clone(params.Tags),
			Created:       now.UTC(),
			CreatedAhead:  tx.rules.Skew.Ahead,
			Modified:      tx.rules.Wall(now).UTC(),
		},
	}

	state := rules.NewState(rules.Epoch(number), entry.Revision, now)
	entry.AddedPartitions = tx.partitionsFor(entry.Queue, 1) - 1
	added := tx.newPartitions(entry, 1, 0, now)
	c.add(CatalogChange{
		Op:         Created,
		Entry:      entry,
		State:      QueueState{Number: entry.Number, State: &state},
		Partitions: added,
		At:         now,
	})
	return engine.CreateQueueResult{Queue: entry.Queue, Created: true}, nil
}

// UpdateQueue applies p.Change to a queue's settings and tags, and returns the updated queue.
func (s *Store) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	return s.updateQueue(ctx, p, 1)
}

// updateQueue changes a queue's settings and tags, and gives it at least the given number of partitions if
// it can be partitioned.
func (s *Store) updateQueue(ctx context.Context, p engine.UpdateQueueParams, partitions int) (*engine.Queue, error) {
	return onQueue(ctx, s, p.Queue, func(e *Entry, updated **engine.Queue) error {
		return s.submit(ctx, &call{
			// The caller's Change must not run after the call has returned.
			name:       "the update of a queue",
			purpose:    ForCatalog,
			queue:      e.Number,
			others:     e.otherPartitions(),
			mustFinish: true,
			run: func(t *Transaction, q *rules.Queue) (err error) {
				*updated, err = t.lockCatalog().updateQueue(q, &p, partitions)
				return err
			},
		})
	})
}

func (c catalog) updateQueue(queue *rules.Queue, params *engine.UpdateQueueParams, partitions int) (*engine.Queue, error) {
	if err := c.require(params.Requires); err != nil {
		return nil, err
	}

	edited := withSettingsOf(queue.Queue, queue.Queue)
	if err := params.Change(edited); err != nil {
		return nil, err
	}

	updated := withSettingsOf(queue.Queue, edited)
	if err := params.MaxMemory.Check(c.memory(), queue.Queue, updated); err != nil {
		return nil, err
	}
	if err := c.checkArchiveSizes(params.MaxBytes, queue.Queue, updated); err != nil {
		return nil, err
	}

	updated.DedupScopeChange = queue.NextDedupScopeChange(updated, queue.Now().UTC())
	if updated.Retention < queue.Retention {
		updated.EarlierRetention = engine.EarlierRetention{}
		if params.KeepStored {
			updated.EarlierRetention = rules.RetentionToKeep(queue)
		}
	}
	if updated.Retention != queue.Retention {
		updated.Damage = engine.NoDamage
	}
	if params.Touch {
		updated.Modified = c.t.rules.Wall(queue.Now()).UTC()
	}

	updated.AddedPartitions = c.t.partitionsFor(updated, partitions) - 1
	if reflect.DeepEqual(updated, queue.Queue) {
		c.t.changes.Confirm = true
		return updated, nil
	}

	entry := &Entry{Queue: updated, Number: queue.Number, Revision: must(c.t.driver.NextNumber())}
	if params.Touch && !reflect.DeepEqual(updated.Settings, queue.Settings) {
		queue.History().Mark(engine.Configured)
	}

	existing := rules.AllPartitions(queue)
	for _, partition := range existing {
		partition.Configure(updated, entry.Revision)
	}

	added := c.t.newPartitions(entry, len(existing), rules.AlignIDs(existing), queue.Now())
	c.add(CatalogChange{Op: Updated, Entry: entry, Partitions: added, At: queue.Now()})
	return updated, nil
}

// withSettingsOf returns a copy of q with a deep copy of the settings and tags of from.
func withSettingsOf(q, from *engine.Queue) *engine.Queue {
	copied := *q
	copied.Settings = from.Settings.Clone()
	copied.Tags = maps.Clone(from.Tags)
	return &copied
}

// DeleteQueue removes the queue and all its messages. It works on a corrupt queue too.
func (s *Store) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	_, err := onQueue(ctx, s, p.Queue, func(e *Entry, _ *noResult) error {
		return s.submit(ctx, &call{
			name:    "the deletion of a queue",
			purpose: ForCatalog,
			others:  e.Numbers(),
			run:     func(t *Transaction, _ *rules.Queue) error { return t.lockCatalog().deleteQueue(e, p) },
		})
	})
	return err
}

func (c catalog) deleteQueue(entry *Entry, params engine.DeleteQueueParams) error {
	tx := c.t
	now := tx.rules.Now
	if q := tx.byNumber[entry.Number]; q != nil {
		now = q.Now()
	}

	first, found := tx.storedState(entry.Number)
	if !found {
		return ErrQueueNotFound
	}
	if params.IfUnused && c.hasSource(entry.Queue) {
		return engine.ErrQueueInUse
	}
	if params.Until != nil {
		q, err := tx.Queue(entry.Number)
		if err != nil {
			return err
		}
		if rules.HasMessageAfter(rules.AllPartitions(q), *params.Until) {
			return engine.ErrNewMessages
		}
	}

	deleted := &Entry{Queue: entry.Queue, Number: entry.Number, Revision: must(tx.driver.NextNumber())}
	change := CatalogChange{Op: Deleted, Entry: deleted, State: first, At: now}
	for _, number := range tx.store.registry.ByNumber(entry.Number).otherPartitions() { // partitions may have been added since entry was read
		if stored, found := tx.storedState(number); found {
			change.Partitions = append(change.Partitions, stored)
		}
		tx.forget(number)
	}

	for _, stored := range append(change.Partitions, first) {
		if !stored.Corrupt && !entry.Name.Hidden() {
			tx.deletedWithQueues += stored.State.Messages()
		}
	}

	c.add(change)
	tx.forget(entry.Number)
	tx.changes.Reports = append(tx.changes.Reports, engine.Report{Queue: entry.ID, Deleted: true})
	return nil
}

// DeletedWithQueues returns the value of [engine.StoreStatus].DeletedWithQueues.
func (s *Store) DeletedWithQueues() int64 { return s.deletedWithQueues.Load() }

// PurgeQueue removes all messages of a queue. It returns PurgeInProgress if the last purge was less than
// p.Cooldown ago.
func (s *Store) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	_, err := onQueue(ctx, s, p.Queue, func(e *Entry, _ *noResult) error {
		return s.submit(ctx, &call{
			name:    "a purge",
			purpose: ForCatalog,
			queue:   e.Number,
			others:  e.otherPartitions(),
			run: func(t *Transaction, q *rules.Queue) error {
				if p.KeepMessages {
					q.MarkPurged()
					return nil
				}
				return t.purge(rules.AllPartitions(q), p.Cooldown)
			},
		})
	})
	return err
}

func (t *Transaction) purge(partitions []*rules.Queue, cooldown time.Duration) error {
	for _, q := range partitions {
		epoch := rules.Epoch(must(t.driver.NextNumber()))
		if err := q.Purge(epoch, cooldown); err != nil {
			return err
		}
		cooldown = 0 // only the first partition checks the cooldown
	}
	return nil
}
