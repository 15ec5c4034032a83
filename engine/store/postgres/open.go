package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"queues/engine"
	"queues/engine/store/postgres/internal/schema"
)

// Store is one node of an [engine.Store] in PostgreSQL.
type Store struct {
	o      Options
	log    *slog.Logger
	secret [32]byte
	// lockBase keeps the advisory locks of this schema apart from all others.
	lockBase atomic.Int64

	dialer *dialer
	pool   *pool
	// shared is a semaphore for the connections used outside the lanes.
	shared chan struct{}
	// pieceWrites and pieceReads leave some of those to other calls.
	pieceWrites, pieceReads chan struct{}
	lanes                   []*lane
	// writeTexts has the result of writeStatement for each set of parts.
	writeTexts sync.Map

	watchdog  watchdog
	condition condition
	history   history
	// upgraded is true once the schema is known to admit no node that lacks large and encrypted messages.
	upgraded atomic.Bool

	clock    clock
	registry *registry
	node     *node
	accounts accounts
	sweeps   sweeps
	intake   *intake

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
	d := &dialer{url: o.URL, schema: o.Schema}
	s := &Store{o: o, log: o.Log, dialer: d, shared: make(chan struct{}, sharedConnections)}
	s.pieceWrites = make(chan struct{}, pieceWriters)
	s.pieceReads = make(chan struct{}, pieceReaders)
	s.pool = newPool(o.Lanes+sharedConnections+1, d.dial) // one for the watchdog
	s.registry = newRegistry(s)
	s.node = newNode(s)
	s.intake = newIntake(s)
	return s, nil
}

// Open joins the nodes of a schema. It creates or migrates the schema if needed
// and permitted. It returns Unavailable if a retry may succeed.
func Open(ctx context.Context, o Options) (*Store, error) {
	s, err := newStore(o)
	if err != nil {
		return nil, err
	}
	c, err := s.dialer.dial(ctx)
	if err != nil {
		return nil, openingError(err)
	}
	if err := s.start(ctx, c); err != nil {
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
	s.intake.start()
	return s, nil
}

// start readies the schema and the node over the first connection.
func (s *Store) start(ctx context.Context, c *conn) error {
	if err := schema.Migrate(ctx, c.Conn, s.o.Schema, Roles{}); err != nil {
		return err
	}
	for _, step := range []func(context.Context, *conn) error{s.attach, s.startClock, s.follow, s.measure} {
		if err := step(ctx, c); err != nil {
			return err
		}
	}
	if s.dialer.unnamed.Load() {
		s.log.Warn("the connection pooler keeps no prepared statements, so the database plans each one every time; use pgbouncer 1.21 or later with max_prepared_statements")
	}
	s.pool.dial = s.join
	return nil
}

// Migrate creates the schema or brings it up to date, and grants the roles
// their rights. The role of the URL owns what it creates.
func Migrate(ctx context.Context, o Options, roles Roles) error {
	return alone(ctx, o, (*dialer).connect, func(s *Store, c *conn) error { return schema.Migrate(ctx, c.Conn, s.o.Schema, roles) })
}

// Probe returns the error that [Open] would, and changes nothing.
func Probe(ctx context.Context, o Options) error {
	return alone(ctx, o, (*dialer).dial, func(s *Store, c *conn) error { return schema.Probe(ctx, c.Conn, s.o.Schema) })
}

// alone runs fn with one connection and a store that does not join the cluster.
func alone(ctx context.Context, o Options, dial func(*dialer, context.Context) (*conn, error), fn func(*Store, *conn) error) error {
	s, err := newStore(o)
	if err != nil {
		return err
	}
	c, err := dial(s.dialer, ctx)
	if err != nil {
		return openingError(err)
	}
	defer c.close()
	err = fn(s, c)
	return openingError(cmp.Or(err, c.unconfirmed))
}

// openingError distinguishes an unavailable database from an unusable one.
func openingError(err error) error {
	e, ok := errors.AsType[*engine.Error](err)
	if err == nil || ok && e.Code != engine.OutcomeUnknown {
		return err
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return unusable("the database's certificate is not what sslmode and sslrootcert ask for", err)
	}
	if sqlState(err) == stateNoTable {
		return unusable("the schema holds no store", err)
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
	if err := s.condition.failed.Load(); err != nil {
		return *err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	s.calls.Add(1)
	return nil
}

// Close completes submitted calls, refuses new ones with Closed and closes the
// connections.
func (s *Store) Close() error {
	s.closed.Do(func() {
		s.mu.Lock()
		s.closing = true
		s.mu.Unlock()
		s.calls.Wait()
		s.stopLanes()
		s.intake.stop()
		s.stopNode()
		s.pool.close()
	})
	return nil
}

// Secret returns the 32 random bytes made with the schema.
func (s *Store) Secret() [32]byte { return s.secret }

// lockKey returns the key of a queue's advisory lock. The number 0 stands for the catalog.
func (s *Store) lockKey(number int64) int64 { return s.lockBase.Load() + number }
