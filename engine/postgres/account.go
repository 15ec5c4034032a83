package postgres

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
)

const accountBytesSQL = `select q.number, s.bytes from queue q
	cross join lateral (select bytes from state where queue = q.number order by version desc limit 1) s
	where q.account = $1 and q.kind >= 0 and s.bytes > 0`

const (
	// ampleRoom is more than a node stores while it reuses the size of an account.
	ampleRoom = 512 << 20
	// accountSizeMS is how long a node reuses the size of an account.
	accountSizeMS = 1000
)

// accounts caches the sizes of recently used accounts.
type accounts struct {
	mu     sync.Mutex
	byName map[string]*account
	pruned int64
}

// account lets the callers that need a new size share one read.
type account struct {
	reading chan struct{}
	// reads counts the reads that have begun.
	reads atomic.Int64
	size  atomic.Pointer[accountSize]
}

// accountSize is the result of one read.
type accountSize struct {
	read, at, total int64
	byQueue         map[int64]int64
	err             error
}

func (z *accountSize) recent(now int64) bool { return now >= z.at && now < z.at+accountSizeMS }

func (all *accounts) get(name string, now int64) *account {
	all.mu.Lock()
	defer all.mu.Unlock()
	if period := now / accountSizeMS; period != all.pruned {
		all.pruned = period
		maps.DeleteFunc(all.byName, func(_ string, a *account) bool { return len(a.reading) == 0 && !a.size.Load().recent(now) })
	}
	if all.byName == nil {
		all.byName = make(map[string]*account)
	}
	a := all.byName[name]
	if a == nil {
		a = &account{reading: make(chan struct{}, 1)}
		a.size.Store(&accountSize{at: now - accountSizeMS})
		all.byName[name] = a
	}
	return a
}

// forget makes the next call read the size of an account again.
func (all *accounts) forget(name string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	delete(all.byName, name)
}

// accountBytes returns the size of the other queues of a queue's account. Near
// the limit it includes everything committed before the call. Far from it, it
// may be a second old.
func (s *Store) accountBytes(ctx context.Context, e *entry, limit int64) (others int64, err error) {
	a := s.accounts.get(e.Name.Account, s.now())
	begun := a.reads.Load()
	usable := func(z *accountSize) bool {
		return z.read > begun || z.err == nil && z.recent(s.now()) && limit-z.total > ampleRoom
	}
	if !usable(a.size.Load()) {
		select {
		case a.reading <- struct{}{}:
			defer func() { <-a.reading }()
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		if !usable(a.size.Load()) {
			// Other callers share the result, so this caller must not cancel the
			// read.
			a.size.Store(s.readAccount(context.WithoutCancel(ctx), e.Name.Account, a.reads.Add(1)))
		}
	}
	z := a.size.Load()
	return z.total - z.byQueue[e.number], z.err
}

func (s *Store) readAccount(ctx context.Context, name string, read int64) *accountSize {
	z := &accountSize{read: read, at: s.now()}
	z.err = s.with(ctx, func(ctx context.Context, c *conn) error {
		z.total, z.byQueue = 0, make(map[int64]int64)
		var number, bytes int64
		rows, _ := c.Query(ctx, accountBytesSQL, name) // the rows have the error
		_, err := pgx.ForEachRow(rows, []any{&number, &bytes}, func() error {
			z.total, z.byQueue[number] = z.total+bytes, bytes
			return nil
		})
		return err
	})
	return z
}
