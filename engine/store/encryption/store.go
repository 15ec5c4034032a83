package encryption

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"queues/engine"
	"queues/engine/internal/background"
)

// Options configure a [Store].
type Options struct {
	// Keys is nil without a key file.
	Keys *Keys
	// Wakeups must be the instance that receives the underlying store's reports.
	Wakeups *engine.Wakeups
	Log     *slog.Logger
}

// Store encrypts what is written to another store, and decrypts what is read.
type Store struct {
	engine.Store
	options Options
	ring    atomic.Pointer[keyRing]
	// changing serializes updates to the key ring. It is never held during database calls.
	changing sync.Mutex
	// onUnreadable is guarded by changing. It may be nil.
	onUnreadable func()
	// keyLock holds a token while a call reads or writes data keys. Only calls that lack a
	// key wait for it.
	keyLock chan struct{}
	// reloaded holds a token after the key file was read.
	reloaded chan struct{}
	stats    unreadableStats
	stop     context.CancelFunc
	done     chan struct{}
}

// Wrap adds encryption to a store. It loads the data keys, and watches them and the key file until
// [Store.Stop].
func Wrap(ctx context.Context, store engine.Store, o Options) (*Store, error) {
	s := &Store{
		Store:    store,
		options:  o,
		keyLock:  make(chan struct{}, 1),
		reloaded: make(chan struct{}, 1),
		done:     make(chan struct{}),
	}
	s.ring.Store(newKeyRing(nil, map[engine.KeyID]*dataKey{}))
	if o.Keys != nil {
		o.Keys.watch(s.reload)
		<-s.reloaded
	}

	notifications := s.notifications()
	if err := s.withKeyLock(ctx, s.loadDataKeys); err != nil {
		return nil, err
	}

	// A full disk must not prevent startup, because the server is needed to delete messages. The watcher
	// retries.
	err := s.withKeyLock(ctx, s.ensureDataKeys, s.sealSubscriptions)

	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	go s.watch(ctx, notifications, err)
	return s, nil
}

// Stop ends the background work. It does not close the store.
func (s *Store) Stop() {
	s.stop()
	<-s.done
}

// Close stops the background work and closes the underlying store.
func (s *Store) Close() error {
	s.Stop()
	return s.Store.Close()
}

// OnUnreadable sets a callback for when a data key becomes unusable, for example because its key was
// disabled. Components that cache plaintext use it to discard their copies. f must not call the store.
func (s *Store) OnUnreadable(f func()) {
	s.changing.Lock()
	defer s.changing.Unlock()
	s.onUnreadable = f
}

// reload switches to a new key file, and wakes the background watcher.
func (s *Store) reload(f *File) {
	s.updateRing(func(r *keyRing) *keyRing { return r.withFile(f) })
	select {
	case s.reloaded <- struct{}{}:
	default:
	}
}

// updateRing replaces the key ring with the result of next, and logs keys that have become unusable. It wakes
// receivers if messages have become readable, and notifies the readers of subscriptions if the common data
// key has changed.
func (s *Store) updateRing(next func(*keyRing) *keyRing) {
	s.changing.Lock()
	defer s.changing.Unlock()

	old := s.ring.Load()
	r := next(old)
	s.ring.Store(r)
	s.stats.forgetReadable(r)

	for _, id := range r.unreadable {
		if !slices.Contains(old.unreadable, id) {
			if s.onUnreadable != nil {
				s.onUnreadable()
			}
			s.options.Log.Warn("messages under a data key cannot be read", slog.String("data_key", r.keys[id].record().Key), slog.Any("error", r.keys[id].err))
		}
	}
	if err := r.checkKeyFile(); err != nil && old.checkKeyFile() == nil {
		s.options.Log.Error("the key of the encrypted data is missing, so nothing that needs it is stored", slog.Any("error", err))
	}

	if slices.ContainsFunc(old.unreadable, func(id engine.KeyID) bool { return !r.cannotRead(id) }) {
		s.wake(s.options.Wakeups.Waiting()...)
	}
	if secret := r.commonSecret(); secret != nil && !bytes.Equal(secret, old.commonSecret()) {
		for _, kind := range subscriptionKinds {
			s.options.Wakeups.Notify(engine.RecordsOf(kind))
		}
	}
}

// wake makes one waiting receiver of each queue try again. That receiver wakes the next if more messages
// are available.
func (s *Store) wake(queues ...engine.QueueID) {
	reports := make([]engine.Report, len(queues))
	for i, id := range queues {
		reports[i] = engine.Report{Queue: id, Ready: 1, Remote: true}
	}
	s.options.Wakeups.Report(reports)
}

// notifications returns channels that signal that the stored data keys may have changed, through the key
// file or another node, or because the database has reconnected and may have lost commits.
func (s *Store) notifications() engine.Signals {
	return engine.Signals{s.options.Wakeups.Notified(engine.RecordsOf(recordKind)), s.options.Wakeups.Notified(engine.FreeLeases), s.reloaded}
}

// watch keeps the key ring and the stored data keys in sync until ctx is done. err is the result of the initial attempt.
func (s *Store) watch(ctx context.Context, notifications engine.Signals, err error) {
	defer close(s.done)
	refresh := func() error { return s.withKeyLock(ctx, s.loadDataKeys, s.ensureDataKeys, s.sealSubscriptions) }
	background.Follow(ctx, notifications, err, s.notifications, refresh, func(err error) {
		s.options.Log.Warn("cannot bring the data keys up to date; trying again", slog.Any("error", err))
	})
}
