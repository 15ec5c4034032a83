package postgres

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"queues/engine/store"
	"queues/engine/store/internal/rules"
)

const accountBytesSQL = `select p.number, s.bytes from (
		select number from queues where account = $1 and kind >= 0
		union all select number from ` + addedPartitionsSQL + ` a where (select account from queues where number = a.number % ` + firstAddedSQL + `) = $1
	) p cross join lateral (select bytes from states where queue = p.number order by version desc limit 1) s where s.bytes > 0`

const (
	// minCachedHeadroom is how many bytes an account must have left before its limit for a node to use a
	// cached size.
	minCachedHeadroom = 16 << 20
	// A node may use 1/headroomShares of an account's remaining capacity before it rereads the size. The rest
	// is left for other nodes, which may be doing the same.
	headroomShares = 8
	// accountSizeMS is how long a node caches the size of an account, in milliseconds.
	accountSizeMS = 1000
)

// accounts caches the sizes of recently used accounts.
type accounts struct {
	mu     sync.Mutex
	byName map[string]*account
	pruned int64
}

// account caches the size of one account, and lets concurrent callers share a single read of it.
type account struct {
	reading chan struct{}
	// reads counts the reads that have begun.
	reads atomic.Int64
	size  atomic.Pointer[accountSize]
	// admitted sums the bytes of all calls that have started on this node, and finished the bytes of the
	// calls that have returned.
	admitted atomic.Int64
	finished atomic.Int64
}

// accountSize is the size of an account as of one database read.
type accountSize struct {
	read  int64
	at    int64
	total int64
	// exempt is the part of total that does not count toward the limit.
	exempt int64
	// finished is the value of [account].finished before the read. The size includes those calls.
	finished int64
	byQueue  map[rules.Number]int64
	err      error
}

func (s *accountSize) recent(now int64) bool { return now >= s.at && now < s.at+accountSizeMS }

// admit returns the cache entry of an account, and records that a call may store up to adds more bytes in
// it. Once per second it also evicts unused entries.
func (all *accounts) admit(name string, now, adds int64) *account {
	all.mu.Lock()
	defer all.mu.Unlock()

	if period := now / accountSizeMS; period != all.pruned {
		all.pruned = period
		maps.DeleteFunc(all.byName, func(_ string, a *account) bool {
			return len(a.reading) == 0 && a.admitted.Load() == a.finished.Load() && !a.size.Load().recent(now)
		})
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

	a.admitted.Add(adds)
	return a
}

// Without returns the bytes that the account stores outside the given queue.
func (s *accountSize) Without(queue rules.Number) int64 { return s.total - s.byQueue[queue] }

// Of returns the bytes that a queue stores.
func (s *accountSize) Of(queue rules.Number) int64 { return s.byQueue[queue] }

// WithAccountSize calls fn with the stored size of an account, to which fn may add up to p.Adds bytes.
// Near the account's quota, the size includes everything committed before the call. Far below the quota,
// the size may be a second old.
func (d *driver) WithAccountSize(ctx context.Context, p store.AccountParams, fn func(store.AccountSize) error) error {
	a := d.accounts.admit(p.Account, d.now(), p.Adds)
	defer a.finished.Add(p.Adds)
	z, err := d.accountSize(ctx, a, p)
	if err != nil {
		return err
	}
	return fn(z)
}

// accountSize returns the cached size of an account if it is recent and far below the limit. Otherwise it
// waits for a database read that started after this call.
func (d *driver) accountSize(ctx context.Context, a *account, p store.AccountParams) (*accountSize, error) {
	begun := a.reads.Load()
	usable := func(z *accountSize) bool {
		headroom := p.Limit - z.total + z.exempt
		unseen := a.admitted.Load() - z.finished
		ample := !p.Exact && headroom > minCachedHeadroom && unseen <= headroom/headroomShares
		if z.read > begun {
			return true // the read started after this call
		}
		return z.err == nil && z.recent(d.now()) && ample
	}

	if !usable(a.size.Load()) {
		select {
		case a.reading <- struct{}{}:
			defer func() { <-a.reading }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if !usable(a.size.Load()) {
			// Other callers share the result, so this caller must not cancel the
			// read.
			a.size.Store(d.readAccount(context.WithoutCancel(ctx), p.Account, a))
		}
	}

	z := a.size.Load()
	return z, z.err
}

func (d *driver) readAccount(ctx context.Context, name string, a *account) *accountSize {
	z := &accountSize{read: a.reads.Add(1), at: d.now(), finished: a.finished.Load()}
	z.err = d.withConn(ctx, func(ctx context.Context, c *conn) error {
		z.total = 0
		z.byQueue = make(map[rules.Number]int64)
		var number, bytes int64
		// pgx reports a failed query again when the rows are read.
		rows, _ := c.Query(ctx, accountBytesSQL, name)
		_, err := pgx.ForEachRow(rows, []any{&number, &bytes}, func() error {
			z.total += bytes
			z.byQueue[rules.Number(number)] = bytes
			return nil
		})
		return err
	})
	z.exempt = d.store.Registry().ExemptBytes(name, z.Of)
	return z
}
