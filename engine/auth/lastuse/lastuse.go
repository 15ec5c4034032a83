// Package lastuse records when each access key and token was last used.
//
// Requests only update memory. At most once per [Resolution] for each key, a background goroutine writes
// the time to a record in the store, which all nodes can read.
package lastuse

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"sync"
	"time"

	"queues/engine"
)

// Resolution is the precision of the recorded times. A key may have been used up to this long after its
// recorded time.
const Resolution = 15 * time.Minute

const (
	// writeTimeout keeps a failing store from delaying shutdown.
	writeTimeout = 3 * time.Second
	retryDelay   = time.Minute
)

// use is the record of one key, under its ID.
type use struct {
	At time.Time `json:"at"`
	id string
}

var uses = engine.Records[use]{
	Kind: engine.KeyUseRecord,
	Decode: func(r engine.Record) use {
		u := use{id: r.Key}
		_ = json.Unmarshal(r.Value, &u) // the next use replaces a corrupt record
		return u
	},
}

// Recorder records the uses on one node. It is safe for concurrent use.
type Recorder struct {
	mu sync.RWMutex
	// noted maps each key ID to its last recorded use. unwritten holds the entries that are not stored
	// yet.
	noted     map[string]time.Time
	unwritten map[string]time.Time
	wake      chan struct{}
}

// New returns a recorder of when each key was last used. It writes nothing before [Recorder.Start].
func New() *Recorder {
	return &Recorder{noted: map[string]time.Time{}, unwritten: map[string]time.Time{}, wake: make(chan struct{}, 1)}
}

// Note records that a key was just used, without waiting for the store. The caller must have verified the
// key's secret, or an unauthenticated client could make any key look used.
func (r *Recorder) Note(id string) {
	now := time.Now() //nolint:forbidigo // as for the expiry of keys, the test clock does not count
	r.mu.RLock()
	last := r.noted[id]
	r.mu.RUnlock()
	if now.Sub(last) < Resolution {
		return
	}

	r.mu.Lock()
	r.noted[id] = now
	r.unwritten[id] = now
	r.mu.Unlock()

	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// List maps the ID of each key that has been used to its last use on any node.
func (r *Recorder) List(ctx context.Context, store engine.RecordStore) (map[string]time.Time, error) {
	r.mu.RLock()
	last := maps.Clone(r.noted)
	r.mu.RUnlock()

	stored, err := uses.List(ctx, store)
	if err != nil {
		return nil, err
	}

	for _, u := range stored {
		last[u.id] = engine.Latest(last[u.id], u.At)
	}
	return last, nil
}

// Start writes recorded uses to the store in the background. The stop function flushes pending uses and
// waits for the writer to exit.
func (r *Recorder) Start(store engine.RecordStore, log *slog.Logger) (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		var retry <-chan time.Time
		for last := false; !last; {
			select {
			case <-r.wake:
			case <-retry:
			case <-stopped:
				last = true
			}

			retry = nil
			if err := r.write(store); err != nil {
				log.Info("the last use of a key cannot be recorded now", slog.Any("error", err))
				retry = time.After(retryDelay) //nolint:forbidigo // the store recovers in real time
			}
		}
	})

	return func() {
		close(stopped)
		running.Wait()
	}
}

// write stores the last-use times that have not been saved yet. It stops at the first error and keeps the
// remaining times for the next call.
func (r *Recorder) write(store engine.RecordStore) error {
	r.mu.RLock()
	unwritten := maps.Clone(r.unwritten)
	r.mu.RUnlock()

	for id, at := range unwritten {
		if err := writeOne(store, id, at); err != nil {
			return err
		}

		r.mu.Lock()
		if r.unwritten[id].Equal(at) {
			delete(r.unwritten, id)
		}
		r.mu.Unlock()
	}
	return nil
}

// writeOne stores a key's last use, unless a later use is already stored.
func writeOne(store engine.RecordStore, id string, at time.Time) error {
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	_, err := uses.Update(ctx, store, id, func(stored use) (*use, error) {
		return &use{At: engine.Latest(stored.At, at).UTC()}, nil
	})
	return err
}
