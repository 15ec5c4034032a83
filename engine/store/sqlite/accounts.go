package sqlite

import (
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const sizesSQL = `SELECT q.number, q.account, s.bytes, s.committed FROM queues AS q JOIN states AS s ON s.queue = q.number`

// sizes tracks the committed message bytes of each queue and account in memory. It implements
// [store.AccountSize].
type sizes struct {
	queues map[rules.Number]queueSize
	// accounts omits accounts that store no bytes.
	accounts map[string]int64
}

type queueSize struct {
	account string
	bytes   int64
}

// load reads the size of every queue from the database. It also returns the time of the latest commit to
// any queue, in Unix milliseconds.
func (s *sizes) load(c *sqlitedb.Conn) (committed int64, err error) {
	*s = sizes{queues: map[rules.Number]queueSize{}, accounts: map[string]int64{}}
	var account string
	err = c.Query(sizesSQL, func(r sqlitedb.Row) error {
		if r.Text(1) != account { // consecutive queues usually share one account string
			account = r.Text(1)
		}
		number := rules.Number(r.Int(0))
		s.queues[number] = queueSize{account: account}
		s.set(number, r.Int(2))
		committed = max(committed, r.Int(3))
		return nil
	})
	return committed, err
}

// set records the size of a queue and adjusts the total of its account.
func (s *sizes) set(queue rules.Number, bytes int64) {
	q := s.queues[queue]
	if q.bytes == bytes {
		return
	}
	s.accounts[q.account] += bytes - q.bytes
	if s.accounts[q.account] == 0 {
		delete(s.accounts, q.account)
	}
	s.queues[queue] = queueSize{account: q.account, bytes: bytes}
}

// apply updates the sizes with the changes of a committed transaction.
func (s *sizes) apply(c *store.Changes) {
	for _, change := range c.Catalog {
		e := change.Entry
		switch change.Op {
		case store.Created:
			s.queues[e.Number] = queueSize{account: e.Name.Account}
		case store.Deleted:
			s.set(e.Number, 0)
			delete(s.queues, e.Number)
		}
	}

	for i := range c.Queues {
		if q := &c.Queues[i]; q.After != nil && q.After.Bytes != q.Before.Bytes {
			s.set(q.Queue, q.After.Bytes)
		}
	}
}

// Without returns the bytes stored by all other queues in the given queue's account.
func (s *sizes) Without(queue rules.Number) int64 {
	q := s.queues[queue]
	return s.accounts[q.account] - q.bytes
}

// Of returns the bytes stored by a queue.
func (s *sizes) Of(queue rules.Number) int64 { return s.queues[queue].bytes }
