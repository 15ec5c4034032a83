package handlekey

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
)

// Options configure a [Service]. All are required.
type Options struct {
	// Material returns the node's present secrets. It must not block.
	Material func() Material
	// StoreSecret is the result of [engine.Store].Secret.
	StoreSecret [32]byte
	Log         *slog.Logger
}

// Service supplies one engine with its handle keys.
type Service struct {
	engine  *engine.Engine
	options Options
	// mu serializes changes to the record and to keys.
	mu   sync.Mutex
	keys []key

	stop    context.CancelFunc
	running sync.WaitGroup
}

// Changes returns the notification channel that makes a [Service] reload the stored receipt handle keys
// and the [Material] that encrypts them.
func Changes() engine.Channel { return engine.RecordsOf(recordKind) }

// Start loads or creates the keys that sign receipt handles, installs them in the engine, and keeps them
// up to date until Stop. Call it before the engine's first receive. It fails only if the store cannot be
// read.
func Start(ctx context.Context, e *engine.Engine, o Options) (*Service, error) {
	s := &Service{engine: e, options: o}
	notifications := s.notifications()

	// Replace weak keys only at startup. Otherwise nodes with and without an encryption key file would
	// replace each other's keys forever.
	err := s.refresh(ctx, s.needsStrongerWrapping)
	// A full disk must not prevent startup, because the server is needed to delete messages.
	if s.keys == nil {
		return nil, err
	}

	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	s.running.Go(func() { s.watch(ctx, notifications, err) })
	return s, nil
}

// Stop stops watching for changes to the receipt handle keys. The engine keeps its current keys.
func (s *Service) Stop() {
	s.stop()
	s.running.Wait()
}

// Rotate replaces the signing key on all nodes. It returns the time at which handles signed with earlier
// keys stop working: 12 hours from now, plus 15 minutes in a cluster.
func (s *Service) Rotate(ctx context.Context) (time.Time, error) {
	ctx, cancel := engine.Detach(ctx)
	defer cancel()

	s.mu.Lock()
	defer s.mu.Unlock()

	keys, err := s.reconcile(ctx, always)
	if err != nil {
		return time.Time{}, err
	}

	s.install(keys)
	last := slices.MaxFunc(keys, func(a, b key) int { return a.Until.Compare(b.Until) })
	return last.Until, nil
}

// needsStrongerWrapping reports whether an active key is wrapped with access keys although this node has an
// encryption key file. A client with a backup could then forge handles and read encrypted messages.
func (s *Service) needsStrongerWrapping(keys []key) bool {
	weak := slices.ContainsFunc(keys, func(k key) bool { return !k.retired() && !k.Encryption })
	return weak && s.options.Material().Encryption
}

// refresh brings the stored receipt handle keys up to date, rotating them if rotate asks for that. It
// installs the resulting keys in the engine even if the write fails.
func (s *Service) refresh(ctx context.Context, rotate rotation) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys, err := s.reconcile(ctx, rotate)
	if keys != nil {
		s.install(keys)
	}
	return err
}

// install installs the keys that this node has unwrapped in the engine, with current keys before retired keys
// and newest first.
func (s *Service) install(keys []key) {
	s.keys = keys

	var current, retired []engine.HandleKey
	for _, k := range slices.Backward(keys) {
		if k.secret == nil {
			continue
		}
		usable := engine.HandleKey{Secret: [secretBytes]byte(k.secret), From: k.From, Until: k.Until}
		if k.retired() {
			retired = append(retired, usable)
		} else {
			current = append(current, usable)
		}
	}

	s.engine.SetHandleKeys(append(current, retired...))
}

// notifications returns two channels that call for a refresh. The first is closed when the record or the
// material changes, and the second when the database recovers and may have lost commits.
func (s *Service) notifications() engine.Signals {
	return engine.Signals{records.Watch(s.engine), s.engine.Notified(engine.FreeLeases)}
}

// watch refreshes the keys after each notification until ctx is canceled. err is the result of the initial refresh.
func (s *Service) watch(ctx context.Context, notifications engine.Signals, err error) {
	background.Follow(ctx, notifications, err, s.notifications, func() error { return s.refresh(ctx, never) }, func(err error) {
		s.options.Log.Warn("cannot update the receipt handle secret; retrying", slog.Any("error", err))
	})
}
