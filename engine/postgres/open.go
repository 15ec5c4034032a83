package postgres

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"queues/engine"
	"queues/engine/postgres/schema"
)

const identitySQL = `select secret, (select oid::bigint from pg_namespace where nspname = $1), ` + databaseNow + ` from meta where one`

// Store is one node of an [engine.Store] in PostgreSQL.
type Store struct {
	pending

	o      Options
	log    *slog.Logger
	secret [32]byte
	// lockBase keeps the advisory locks of this schema apart from all others.
	lockBase atomic.Int64

	dialer *dialer
	pool   *pool
	// shared has an element for each connection that others than the lanes use.
	shared chan struct{}
	lanes  []*lane
	// writeTexts has the result of writeStatement for each set of parts.
	writeTexts sync.Map

	clock    clock
	registry *registry

	mu      sync.RWMutex
	closing bool
	calls   sync.WaitGroup
	closed  sync.Once
}

var _ engine.Store = (*Store)(nil)

// newStore returns a store that has no connection yet and runs nothing.
func newStore(o Options) (*Store, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	d, err := newDialer(o)
	if err != nil {
		return nil, err
	}
	s := &Store{o: o, log: o.Log, dialer: d, shared: make(chan struct{}, sharedConnections)}
	s.pool = newPool(o.Lanes+sharedConnections, d.dial)
	s.registry = newRegistry(s)
	return s, nil
}

// Open joins the nodes of a schema. It makes or migrates the schema if that is needed and its
// role may. It returns Unavailable if a later try may work.
func Open(ctx context.Context, o Options) (*Store, error) {
	s, err := newStore(o)
	if err != nil {
		return nil, err
	}
	c, err := s.dialer.dial(ctx)
	if err != nil {
		return nil, openingError(err)
	}
	if err = schema.Migrate(ctx, c.Conn, s.o.Schema, Roles{}); err == nil {
		err = s.attach(ctx, c)
	}
	if err != nil {
		c.close()
		return nil, openingError(err)
	}
	s.pool.put(c)
	s.startLanes()
	if err := s.startNode(ctx); err != nil {
		s.stopLanes()
		s.pool.close()
		return nil, openingError(err)
	}
	return s, nil
}

// attach reads what a node keeps in memory.
func (s *Store) attach(ctx context.Context, c *conn) error {
	var secret []byte
	var oid, now int64
	if err := c.QueryRow(ctx, identitySQL, s.o.Schema).Scan(&secret, &oid, &now); err != nil {
		return err
	}
	copy(s.secret[:], secret)
	s.lockBase.Store(oid << 32)
	s.sawTime(now)
	return s.registry.refresh(ctx, c)
}

// Migrate makes the schema or brings it up to date, and grants the roles their rights. The
// role of the URL owns what it makes.
func Migrate(ctx context.Context, o Options, roles Roles) error {
	s, err := newStore(o)
	if err != nil {
		return err
	}
	c, err := s.dialer.connect(ctx)
	if err != nil {
		return openingError(err)
	}
	defer c.close()
	return openingError(schema.Migrate(ctx, c.Conn, s.o.Schema, roles))
}

// openingError tells a database that is away from one that will not do.
func openingError(err error) error {
	if _, ok := errors.AsType[*engine.Error](err); ok || err == nil {
		return err
	}
	switch sqlClass(err) {
	case "", "08", "40", "53", "55", "57":
		return &engine.Error{Code: engine.Unavailable, Text: "the database is not available", Err: err}
	}
	return unusable("the database cannot be used", err)
}

// enter begins a call. Close waits until each has called s.calls.Done.
func (s *Store) enter(ctx context.Context) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closing {
		return errClosed()
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	s.calls.Add(1)
	return nil
}

// Close finishes what was handed over, refuses everything else with Closed and ends the connections.
func (s *Store) Close() error {
	s.closed.Do(func() {
		s.mu.Lock()
		s.closing = true
		s.mu.Unlock()
		s.calls.Wait()
		s.stopLanes()
		s.stopNode()
		s.pool.close()
	})
	return nil
}

// Secret returns the 32 random bytes made with the schema.
func (s *Store) Secret() [32]byte { return s.secret }

// lockKey returns the key of a queue's advisory lock. The number 0 stands for the catalog.
func (s *Store) lockKey(number int64) int64 { return s.lockBase.Load() + number }
