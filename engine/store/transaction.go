package store

import (
	"errors"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Transaction is one attempt to run calls on locked queues. A driver error aborts it through
// [rules.Abort].
type Transaction struct {
	store  *Store
	driver Tx
	rules  rules.Tx
	// cache is nil for a transaction outside the workers.
	cache *cache
	// rolledBack is copied from [Moment]. diskFullErr is the error for new data while the disk is full, or nil.
	rolledBack  rules.Time
	diskFullErr error

	// numbers are the queues to lock, in ascending order.
	numbers []rules.Number
	queues  []*rules.Queue
	// byNumber and byName have nil for a queue that is gone or corrupt.
	byNumber map[rules.Number]*rules.Queue
	byName   map[engine.QueueName]*rules.Queue
	corrupt  []QueueState

	catalogLocked bool
	// addedMemory is how many bytes the changes to the catalog add to the memory of all queues.
	addedMemory int64
	changes     Changes
	// collectAt is when a sweep will find chunks to remove or archives to shrink, or zero.
	collectAt rules.Time
	// deletedWithQueues counts the messages that this transaction deletes along with their queues.
	deletedWithQueues int64
}

func newTransaction(s *Store, tx Tx, numbers []rules.Number) *Transaction {
	t := &Transaction{
		store:    s,
		driver:   tx,
		numbers:  numbers,
		byNumber: make(map[rules.Number]*rules.Queue, len(numbers)),
	}
	t.rules = rules.Tx{
		Reader:        tx,
		QueueByName:   t.queueByName,
		QueueByNumber: t.Queue,
		Limits:        s.options.Limits,
	}
	return t
}

// must returns result if err is nil, and otherwise aborts the transaction.
func must[T any](result T, err error) T {
	rules.Abort(err)
	return result
}

// Driver returns the underlying database transaction.
func (t *Transaction) Driver() Tx { return t.driver }

// begin locks the queues that the calls name.
func (t *Transaction) begin() {
	t.rules.FreeSpace, t.diskFullErr = t.driver.FreeSpace()
	t.lock(t.numbers)
}

// lock locks the queues and adds them to the transaction. It removes them from the cache, so that their
// modified working sets are discarded if the transaction fails.
func (t *Transaction) lock(numbers []rules.Number) {
	locks := make([]Lock, len(numbers))
	cached := make([]*rules.Queue, len(numbers))
	for i, number := range numbers {
		locks[i].Number = number
		cached[i] = t.cache.take(number)
		if q := cached[i]; q != nil {
			locks[i].State = q.Stored()
			locks[i].Warm = q.Warm()
		}
	}

	if len(locks) > 0 {
		rules.Abort(t.driver.Lock(locks))
	}
	if t.rules.Now == 0 {
		t.readClock()
	}

	for i, lock := range locks {
		if q := cached[i]; q != nil && lock.State == q.Stored() {
			t.use(q)
		} else {
			t.add(lock.QueueState)
		}
	}
}

// readClock sets the transaction's time. It is called after waiting for locks, so that the wait does not
// shorten visibility timeouts.
func (t *Transaction) readClock() {
	moment := t.store.driver.Now()
	t.rules.Now = moment.Now
	t.rules.MayExpire = moment.MayExpire
	t.rules.Skew = moment.Skew
	t.rolledBack = moment.RolledBack
}

// add adds a queue to the transaction, given the state that the driver has read. If the queue is deleted
// or corrupt, it records that instead.
func (t *Transaction) add(stored QueueState) {
	t.byNumber[stored.Number] = nil
	if stored.Corrupt {
		t.corrupt = append(t.corrupt, stored)
		t.store.registry.traffic(stored.Number).sawCorruption.Store(true)
		return
	}

	// If the queue was deleted, this refreshes the registry, so that a new queue with its name can be
	// found.
	if e := must(t.store.registry.current(t.driver, stored)); e != nil {
		t.use(rules.New(e.Queue, stored.Number, *stored.State))
	}
}

// use attaches a locked queue to the transaction.
func (t *Transaction) use(q *rules.Queue) {
	q.Begin(&t.rules)
	q.SkipLostIDs(t.rolledBack)
	if q.AddedPartitions > 0 {
		q.LastIDElsewhere = t.store.registry.traffic(q.Number).observeID(q.State.LastID)
	}
	t.byNumber[q.Number] = q
	t.queues = append(t.queues, q)
}

// Queue returns the queue with the given number. If the queue is not yet part of the transaction, Queue
// locks it and applies its due expirations and timeouts. A missing or corrupt queue is an error that
// leaves the transaction usable.
func (t *Transaction) Queue(number rules.Number) (*rules.Queue, error) {
	if t.lacks(number) {
		t.lockAdditional(number)
	}

	q := t.byNumber[number]
	switch {
	case q != nil:
		return q, nil
	case t.corruptState(number) != nil:
		return nil, errCorruptState
	}
	return nil, ErrQueueNotFound
}

// partitionOrFirst returns a partition of a queue. A database failover can lose the commit that added the
// partition. In that case it returns partition 0.
func (t *Transaction) partitionOrFirst(number rules.Number) (*rules.Queue, error) {
	q, err := t.Queue(number)
	if number.Index() > 0 && errors.Is(err, ErrQueueNotFound) {
		return t.Queue(number.Queue())
	}
	return q, err
}

// lacks reports whether the transaction has not yet tried to lock the queue.
func (t *Transaction) lacks(number rules.Number) bool {
	_, known := t.byNumber[number]
	return !known
}

// storedState locks a partition and returns its state as stored in the database, even if that state is
// corrupt.
func (t *Transaction) storedState(number rules.Number) (stored QueueState, found bool) {
	if q, err := t.Queue(number); err == nil {
		return QueueState{Number: number, State: q.Stored()}, true
	}
	if damaged := t.corruptState(number); damaged != nil {
		return *damaged, true
	}
	return stored, false
}

// forget takes a deleted partition out of the transaction.
func (t *Transaction) forget(number rules.Number) {
	t.byNumber[number] = nil
	t.queues = slices.DeleteFunc(t.queues, func(q *rules.Queue) bool { return q.Number == number })
	t.corrupt = slices.DeleteFunc(t.corrupt, func(s QueueState) bool { return s.Number == number })
}

func (t *Transaction) corruptState(number rules.Number) *QueueState {
	i := slices.IndexFunc(t.corrupt, func(s QueueState) bool { return s.Number == number })
	if i < 0 {
		return nil
	}
	return &t.corrupt[i]
}

// lockAdditional locks another queue during the transaction, and applies its due expirations and timeouts.
// It also adds the queue to t.numbers, so that a retry after a conflict takes all locks in ascending
// order.
func (t *Transaction) lockAdditional(number rules.Number) {
	i, _ := slices.BinarySearch(t.numbers, number)
	t.numbers = slices.Insert(slices.Clone(t.numbers), i, number)
	t.lock([]rules.Number{number})
	if q := t.byNumber[number]; q != nil {
		q.Settle()
	}
}

// queueByName returns the queue with the given name, locking it if necessary, or nil if it does not exist.
func (t *Transaction) queueByName(name engine.QueueName) (*rules.Queue, error) {
	if q, known := t.byName[name]; known {
		return q, nil
	}

	if err := t.store.registry.Refresh(t.driver); err != nil {
		return nil, err
	}
	var q *rules.Queue
	if e := t.store.registry.ByName(name); e != nil {
		var err error
		q, err = t.Queue(e.Number)
		if err != nil && engine.ErrorCode(err) != engine.QueueNotFound {
			return nil, err
		}
	}

	if t.byName == nil {
		t.byName = make(map[engine.QueueName]*rules.Queue)
	}
	t.byName[name] = q
	return q, nil
}

// prefetch loads the rows that calls have registered through the Expect methods of [rules.Queue].
func (t *Transaction) prefetch() { rules.Prefetch(t.queues, t.driver.Optimistic()) }

// expect lets a call register the rows to prefetch from one of its queues.
func (t *Transaction) expect(c *call, number rules.Number) {
	if q := t.byNumber[number]; q != nil && c.expect != nil {
		c.expect(q)
	}
}

func (t *Transaction) runCall(c *call) {
	var q *rules.Queue
	c.err = nil
	if c.queue != 0 {
		q, c.err = t.partitionOrFirst(c.queue)
		if c.err != nil {
			return
		}
	}

	c.err = c.run(t, q)
}

// otherBytes returns the size of an account excluding the given queue, including this transaction's
// uncommitted changes. It subtracts all of the account's exempt bytes, so the result can be negative. If the account has no
// limit, size is nil and the result is zero.
func (t *Transaction) otherBytes(size AccountSize, account string, queue rules.Number) int64 {
	if size == nil {
		return 0
	}
	bytes := size.Without(queue)
	for _, q := range t.queues {
		if q.Number != queue && q.Name.Account == account {
			bytes += q.State.Bytes - q.Stored().Bytes
		}
	}

	return bytes - t.store.registry.ExemptBytes(account, func(partition rules.Number) int64 {
		q := t.byNumber[partition]
		switch {
		case q == nil:
			return size.Of(partition)
		case partition == queue: // the caller adds this size
			return q.State.Bytes
		}
		return size.Of(partition) + q.State.Bytes - q.Stored().Bytes
	})
}

// scheduleCollection schedules a sweep for the given time, to delete the chunks of a large body. The next regular
// sweep could be half a minute away, and the body may use a lot of space.
func (t *Transaction) scheduleCollection(at rules.Time) {
	if t.collectAt == 0 || at < t.collectAt {
		t.collectAt = at
	}
}

func (t *Transaction) commit() error {
	all := &t.changes
	all.Queues = make([]rules.Changes, len(t.queues))
	for i, q := range t.queues {
		c := &all.Queues[i]
		*c = q.Changes(t.store.options.inCluster())
		if c.After != nil || c.Report.Ready > 0 {
			all.Reports = append(all.Reports, c.Report)
		}
		for _, body := range c.Bodies {
			if body.Orphaned {
				t.scheduleCollection(c.Now)
			}
		}
	}

	if len(all.Reports) > 0 && t.store.archivesMustShrink() {
		t.scheduleCollection(t.rules.Now)
	}
	return t.driver.Commit(all)
}

// announce applies a successful commit to the registry and the change log, and wakes this node's waiting
// receivers.
func (t *Transaction) announce() {
	s := t.store
	if len(t.changes.Catalog) > 0 {
		s.registry.Apply(catalog{t}.update())
	}
	for _, q := range t.queues {
		if q.AddedPartitions > 0 {
			s.registry.traffic(q.Number).observeID(q.State.LastID)
		}
	}

	s.deletedWithQueues.Add(t.deletedWithQueues)
	s.changes.noteCommit(t.changes.Queues, t.rules.Now)

	reports := t.changes.Reports
	if t.collectAt != 0 {
		reports = append(slices.Clip(reports), engine.Report{Due: t.collectAt.UTC()})
	}
	if len(reports) > 0 {
		s.options.Report(reports)
	}
}
