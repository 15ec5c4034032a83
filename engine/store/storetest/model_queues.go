package storetest

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/google/uuid"

	"queues/engine"
)

// CreateQueue makes a queue, or finds the one that has the name.
func (m *Model) CreateQueue(ctx context.Context, p engine.CreateQueueParams) (engine.CreateQueueResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	now, err := m.begin(ctx)
	if err != nil {
		return engine.CreateQueueResult{}, err
	}

	if q := cmp.Or(m.data.named(p.Name), m.data.named(p.ConflictingQueueName())); q != nil {
		return engine.CreateQueueResult{Queue: copyQueue(q.Queue)}, nil
	}
	if m.data.lacks(p.Requires) {
		return engine.CreateQueueResult{}, engine.ErrNoTarget
	}
	if at, ok := m.data.deleted[p.Name]; ok && now.Sub(at) < p.Cooldown {
		return engine.CreateQueueResult{}, &engine.Error{Code: engine.QueueDeletedRecently, Text: "the name is blocked", RetryAfter: p.Cooldown - now.Sub(at)}
	}

	inNamespace := 0
	for _, q := range m.data.queues {
		if q.Name.Namespace == p.Name.Namespace {
			inNamespace++
		}
	}
	if err := p.CheckQuotas(len(m.data.queues), inNamespace); err != nil {
		return engine.CreateQueueResult{}, err
	}

	q := &engine.Queue{
		ID:            engine.QueueID(uuid.New()),
		Slug:          engine.NewSlug(),
		Name:          p.Name,
		Kind:          p.Kind,
		DedupPerGroup: p.DedupPerGroup,
		Settings:      p.Settings.Clone(),
		Tags:          maps.Clone(p.Tags),
		Created:       now,
		Modified:      now,
	}
	if err := p.MaxMemory.Check(m.data.memory(), nil, q); err != nil {
		return engine.CreateQueueResult{}, err
	}
	if err := m.data.checkArchiveSizes(p.MaxBytes, &engine.Queue{}, q); err != nil {
		return engine.CreateQueueResult{}, err
	}

	m.data.queues[q.ID] = &modelQueue{
		Queue:    q,
		groups:   make(map[string]*modelGroup),
		sends:    make(map[string]modelSend),
		attempts: make(map[string]modelAttempt),
	}
	m.data.change(q.ID)
	return engine.CreateQueueResult{Queue: copyQueue(q), Created: true}, nil
}

// named returns the queue that has the name, or nil.
func (d *modelData) named(name engine.QueueName) *modelQueue {
	for _, q := range d.queues {
		if q.Name == name {
			return q
		}
	}
	return nil
}

// memory returns the estimated memory of all queues, in bytes.
func (d *modelData) memory() (sum int64) {
	for _, q := range d.queues {
		sum += q.ResidentBytes()
	}
	return sum
}

// lacks reports whether a required queue is missing.
func (d *modelData) lacks(required engine.QueueName) bool {
	return required != (engine.QueueName{}) && d.named(required) == nil
}

// FindQueue returns the queue that has the name.
func (m *Model) FindQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return nil, err
	}
	q := m.data.named(name)
	if q == nil {
		return nil, fail(engine.QueueNotFound, "no queue has that name")
	}
	return copyQueue(q.Queue), nil
}

// LookupQueue returns the queue that has the key.
func (m *Model) LookupQueue(ctx context.Context, key engine.QueueKey) (*engine.Queue, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return nil, err
	}
	if ref, ok := m.data.refs[key.Ref]; ok {
		key.ID = ref.queue
	}
	for _, q := range m.data.queues {
		if q.ID == key.ID || q.Slug == key.Slug {
			return copyQueue(q.Queue), nil
		}
	}
	return nil, fail(engine.QueueNotFound, "no queue has that key")
}

// Namespaces returns the namespaces that have a queue of the name.
func (m *Model) Namespaces(ctx context.Context, name string, limit int) ([]engine.Namespace, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return nil, err
	}
	var spaces []engine.Namespace
	for _, q := range m.data.queues {
		if q.Name.Name == name && len(spaces) < limit {
			spaces = append(spaces, q.Name.Namespace)
		}
	}
	return spaces, nil
}

// ListQueues returns one page of a namespace's queues.
func (m *Model) ListQueues(ctx context.Context, p engine.ListQueuesParams) (engine.ListQueuesResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return engine.ListQueuesResult{}, err
	}
	var all []*engine.Queue
	for _, q := range m.data.queues {
		if p.OnlyArchives && !q.IsArchive() {
			continue
		}
		if q.Name.Namespace == p.Namespace && strings.HasPrefix(q.Name.Name, p.Prefix) && q.Name.Name > p.After {
			all = append(all, copyQueue(q.Queue))
		}
	}
	slices.SortFunc(all, func(a, b *engine.Queue) int { return cmp.Compare(a.Name.Name, b.Name.Name) })
	n := min(p.Limit, len(all))
	return engine.ListQueuesResult{Queues: all[:n], More: n < len(all)}, nil
}

// UpdateQueue changes settings and tags.
func (m *Model) UpdateQueue(ctx context.Context, p engine.UpdateQueueParams) (*engine.Queue, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return nil, err
	}
	if m.data.lacks(p.Requires) {
		return nil, engine.ErrNoTarget
	}

	changed := copyQueue(q.Queue)
	if err := p.Change(changed); err != nil {
		return nil, err
	}
	if err := p.MaxMemory.Check(m.data.memory(), q.Queue, changed); err != nil {
		return nil, err
	}
	if err := m.data.checkArchiveSizes(p.MaxBytes, q.Queue, changed); err != nil {
		return nil, err
	}

	report := m.settleAndReport(q, now)
	if changed.EndsUnarchivedPeriod(q.Queue, q.stats.Totals.Deleted) {
		q.addGap(engine.Gap{Cause: engine.GapNotSetUp, First: q.Created, Last: now})
	}
	if q.Paused && !changed.Paused {
		report.Ready = len(q.messages)
		report.Due = q.nextDue(now)
	}
	if p.Touch && !reflect.DeepEqual(changed.Settings.Clone(), q.Settings.Clone()) {
		q.marks |= engine.Configured
	}

	changed.DedupPerGroup = q.DedupPerGroup // only Settings and Tags may change
	q.DedupScopeChange = q.NextDedupScopeChange(changed, now)
	if changed.Retention < q.Retention {
		period := q.period()
		q.keepsEarlier = p.KeepStored && len(q.messages) > 0
		q.EarlierRetention = engine.EarlierRetention{}
		if q.keepsEarlier {
			q.EarlierRetention = engine.EarlierRetention{Period: period, Until: now}
		}
	}
	q.Settings = changed.Settings.Clone()
	q.Tags = maps.Clone(changed.Tags)
	if q.Kind == engine.FIFO {
		m.applyFIFOSettings(q, now)
		report.Ready = len(q.receivableInOrder(nil, now))
		report.Due = q.nextDue(now)
	}

	m.data.change(q.ID)
	m.data.commit(report)
	if p.Touch {
		q.Modified = now
	}
	return copyQueue(q.Queue), nil
}

// DeleteQueue removes the queue and all its messages.
func (m *Model) DeleteQueue(ctx context.Context, p engine.DeleteQueueParams) error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return err
	}

	for _, other := range m.data.queues {
		if p.IfUnused && other.IsSourceOf(q.Queue) {
			return engine.ErrQueueInUse
		}
	}
	for _, msg := range q.messages {
		if p.Until != nil && msg.sequence > *p.Until && !q.expired(msg, now) {
			return engine.ErrNewMessages
		}
	}

	delete(m.data.queues, q.ID)
	m.data.moves = slices.DeleteFunc(m.data.moves, func(t *modelMove) bool { return t.queue == q.ID })
	m.data.deleted[q.Name] = now
	m.data.change(q.ID)
	m.data.commit(engine.Report{Queue: q.ID, Deleted: true})
	return nil
}

// PurgeQueue removes all messages of the queue.
func (m *Model) PurgeQueue(ctx context.Context, p engine.PurgeQueueParams) error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Queue)
	if err != nil {
		return err
	}
	if p.KeepMessages {
		q.purged = now
		q.stats.LastPurge = now
		q.marks |= engine.Purged
		m.data.change(q.ID)
		m.data.commit(engine.Report{Queue: q.ID})
		return nil
	}
	if !q.purged.IsZero() && now.Sub(q.purged) < p.Cooldown {
		return &engine.Error{
			Code:       engine.PurgeInProgress,
			Text:       "the last purge is too recent",
			RetryAfter: p.Cooldown - now.Sub(q.purged),
		}
	}

	held := 0
	for _, msg := range q.messages {
		q.oldestRemoved = earlier(q.oldestRemoved, msg.sent)
		if msg.place == inFlight {
			held++
		}
	}

	q.recordPurge(now)
	q.uncommittedLifetime.Purged += int64(len(q.messages))
	q.messages = nil
	clear(q.groups)
	clear(q.sends)
	clear(q.attempts)
	q.purged = now
	q.stats.LastPurge = now
	q.marks |= engine.Purged

	m.data.change(q.ID) // even an empty queue has a new LastPurge
	m.data.commit(engine.Report{Queue: q.ID, Ready: held})
	return nil
}

// Counts returns the sizes of a queue.
func (m *Model) Counts(ctx context.Context, queue engine.QueueID) (engine.Counts, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	q, now, err := m.queue(ctx, queue)
	if err != nil {
		return engine.Counts{}, err
	}
	m.data.commit(m.settleAndReport(q, now))
	return q.stats.Counts, nil
}
