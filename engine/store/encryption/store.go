package encryption

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
)

// Options configure a [Store].
type Options struct {
	// Keys is nil without a key file.
	Keys *Keys
	// Wakeups must be the one that receives the store's reports.
	Wakeups *engine.Wakeups
	Log     *slog.Logger
}

// Store encrypts what is written to another store, and decrypts what is read.
type Store struct {
	engine.Store
	o    Options
	ring atomic.Pointer[ring]
	// changing orders the changes of ring. It is never held over I/O.
	changing sync.Mutex
	// turn holds a token while somebody reads or writes data keys. Only calls that lack a
	// key wait for it.
	turn chan struct{}
	// reloaded holds a token after the key file was read.
	reloaded chan struct{}
	troubles troubles
	stop     context.CancelFunc
	done     chan struct{}
}

// Wrap reads the store's data keys, and follows them and the key file until Stop.
func Wrap(ctx context.Context, store engine.Store, o Options) (*Store, error) {
	s := &Store{Store: store, o: o, turn: make(chan struct{}, 1), reloaded: make(chan struct{}, 1), done: make(chan struct{})}
	s.ring.Store(newRing(nil, map[engine.KeyID]*dataKey{}))
	if o.Keys != nil {
		o.Keys.follow(s.reload)
		<-s.reloaded
	}
	news := s.news()
	if err := s.inTurn(ctx, s.load); err != nil {
		return nil, err
	}
	// A full disk must not prevent a start: deleting messages is the way out.
	err := s.inTurn(ctx, s.provide, s.sealSubscriptions)
	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	go s.follow(ctx, news, err)
	return s, nil
}

// Stop ends the background work. It does not close the store.
func (s *Store) Stop() {
	s.stop()
	<-s.done
}

// Close stops, and closes the store.
func (s *Store) Close() error {
	s.Stop()
	return s.Store.Close()
}

func (s *Store) reload(f *File) {
	s.change(func(r *ring) *ring { return r.withFile(f) })
	select {
	case s.reloaded <- struct{}{}:
	default:
	}
}

// change replaces the ring. It wakes all receivers if messages have become readable, and
// likewise those who read subscriptions.
func (s *Store) change(next func(*ring) *ring) *ring {
	s.changing.Lock()
	defer s.changing.Unlock()
	old := s.ring.Load()
	r := next(old)
	s.ring.Store(r)
	s.troubles.review(r)
	for _, id := range r.unreadable {
		if !slices.Contains(old.unreadable, id) {
			s.o.Log.Warn("messages under a data key cannot be read", slog.String("data_key", r.keys[id].record().Key), slog.Any("error", r.keys[id].err))
		}
	}
	if err := r.missing(); err != nil && old.missing() == nil {
		s.o.Log.Error("the key of the encrypted data is missing, so nothing that needs it is stored", slog.Any("error", err))
	}
	if slices.ContainsFunc(old.unreadable, func(id engine.KeyID) bool { return !r.cannotRead(id) }) {
		s.wake(s.o.Wakeups.Waiting()...)
	}
	if secret := r.commonSecret(); secret != nil && !bytes.Equal(secret, old.commonSecret()) {
		s.o.Wakeups.Notify(engine.RecordsOf(subscriptionKind))
	}
	return r
}

// wake makes one receiver of each queue look again. It wakes the next if there is more.
func (s *Store) wake(queues ...engine.QueueID) {
	reports := make([]engine.Report, len(queues))
	for i, id := range queues {
		reports[i] = engine.Report{Queue: id, Ready: 1, Remote: true}
	}
	s.o.Wakeups.Report(reports)
}

// news returns what announces a change of the data keys by others: another node's, or a
// database that comes back and may have lost commits.
func (s *Store) news() [2]<-chan struct{} {
	return [2]<-chan struct{}{s.o.Wakeups.Notified(engine.RecordsOf(recordKind)), s.o.Wakeups.Notified(engine.FreeLeases)}
}

// The pauses after the data keys could not be read or stored.
const firstPause, longestPause = time.Second, time.Minute

// follow keeps the ring up to date. err is the result of the last attempt.
func (s *Store) follow(ctx context.Context, news [2]<-chan struct{}, err error) {
	defer close(s.done)
	for pause := time.Duration(0); ctx.Err() == nil; {
		wait, cancel := ctx, func() {}
		if err == nil {
			pause = 0
		} else {
			if pause == 0 {
				s.o.Log.Warn("cannot bring the data keys up to date; trying again", slog.Any("error", err))
			}
			pause = min(max(2*pause, firstPause), longestPause)
			wait, cancel = context.WithTimeout(ctx, pause)
		}
		select {
		case <-wait.Done():
		case <-s.reloaded:
		case <-news[0]:
		case <-news[1]:
		}
		cancel()
		news = s.news()
		err = s.inTurn(ctx, s.load, s.provide, s.sealSubscriptions)
	}
}

// Replace runs a function that replaces all of the store's data, and then reads the data
// keys again. No send may be under way.
func (s *Store) Replace(ctx context.Context, replace func() error) error {
	return s.inTurn(ctx, func(ctx context.Context) error {
		if err := replace(); err != nil {
			return err
		}
		s.change((*ring).replaced)
		// The data is replaced whatever happens here. A send stores what it lacks.
		if s.load(ctx) != nil || s.provide(ctx) != nil || s.sealSubscriptions(ctx) != nil {
			s.o.Wakeups.Notify(engine.RecordsOf(recordKind))
		}
		return nil
	})
}
