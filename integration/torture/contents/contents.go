// Package contents reads all messages from a data directory or database without running a server.
//
// It reads through the store, because only messages that the store finds can reach a client. It sets the
// clock hours ahead, so that in-flight and delayed messages are visible, then receives and deletes
// everything, and checks that a sweep leaves no chunks of large bodies. This destroys the data, so callers
// pass a copy.
package contents

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"queues/engine"
	"queues/engine/store/postgres"
	"queues/engine/store/sqlite"
	"queues/integration/torture/history"
)

// ahead is how far the clock is advanced. It exceeds the maximum visibility timeout but not the default
// retention period.
const ahead = 13 * time.Hour

// Found is what a data directory holds.
type Found struct {
	// Messages has the messages of each queue, in the order in which they are
	// received.
	Messages map[string][]history.Stored
	// Stats has the statistics of each queue from before its messages were read.
	Stats map[string]engine.QueueStats
	// Total is the number of messages.
	Total int
	// Large is how many of them have their body in chunks.
	Large int
	// Orphaned is the number of orphaned chunks that had not been swept yet.
	Orphaned int
	// Corrupt lists the messages that could not be read. Only [Keys.OfDamaged] allows them.
	Corrupt []engine.CorruptMessage
}

// Keys is the path of a server's key file; empty for a server that does not encrypt.
type Keys string

// Of is [Keys.Of] for a server that does not encrypt.
func Of(ctx context.Context, dir string) (Found, error) { return Keys("").Of(ctx, dir) }

// Of reads and deletes all messages in a data directory that no process has open. It fails if the store's
// integrity check fails, or if k is set and the files contain plaintext.
func (k Keys) Of(ctx context.Context, dir string) (Found, error) {
	return withoutCorrupt(k.OfDamaged(ctx, dir))
}

// withoutCorrupt returns its arguments, but fails if a message was corrupt.
func withoutCorrupt(found Found, err error) (Found, error) {
	if err == nil && len(found.Corrupt) > 0 {
		err = &engine.CorruptMessagesError{Messages: found.Corrupt}
	}
	return found, err
}

// OfDamaged is like [Keys.Of], but allows corrupt messages. It leaves them in the store, and so does not get the
// messages that they hold back.
func (k Keys) OfDamaged(ctx context.Context, dir string) (found Found, err error) {
	if k != "" {
		if err := ScanFiles(dir); err != nil {
			return found, err
		}
	}

	clock := &manualClock{at: time.Now().UTC().Truncate(time.Millisecond)}
	open := func() (engine.Store, error) {
		return sqlite.Open(ctx, sqlite.Options{Dir: dir, Clock: clock, Sync: sqlite.Off})
	}

	s, err := open()
	if err != nil {
		return found, fmt.Errorf("the data cannot be opened: %w", err)
	}
	// Opening has recovered the WAL. The check needs exclusive access.
	if err := s.Close(); err != nil {
		return found, fmt.Errorf("the data cannot be closed: %w", err)
	}

	if err := sqlite.Check(ctx, dir); err != nil && !errors.As(err, new(*engine.CorruptMessagesError)) {
		return found, fmt.Errorf("the data is corrupt: %w", err)
	}

	clock.at = clock.at.Add(ahead)
	return k.readAll(ctx, clock, chunksInFile(filepath.Join(dir, "queues.db")), open)
}

// OfDatabase reads and deletes all messages in a PostgreSQL schema that no node has open.
func (k Keys) OfDatabase(ctx context.Context, url, schema string) (Found, error) {
	clock := &manualClock{at: time.Now().UTC().Truncate(time.Millisecond).Add(ahead)}
	return withoutCorrupt(k.readAll(ctx, clock, chunksInSchema(url, schema), func() (engine.Store, error) {
		return postgres.Open(ctx, postgres.Options{URL: url, Schema: schema, Clock: clock, NoListen: true})
	}))
}

// reader takes the messages out of a store.
type reader struct {
	Found
	store engine.Store
	// engine opens large bodies.
	engine *engine.Engine
	// encrypted is true if the store encrypts. Every message then has an attribute.
	encrypted bool
}

func (r *reader) read(ctx context.Context) error {
	s := r.store
	r.Messages = make(map[string][]history.Stored)
	list, err := listQueues(ctx, s)
	if err != nil {
		return err
	}

	stats, err := s.Stats(ctx, engine.StatsParams{})
	if err != nil {
		return err
	}
	r.Stats = make(map[string]engine.QueueStats)
	for _, q := range stats.Queues {
		r.Stats[q.Queue.Name.Name] = q
	}

	for _, q := range list {
		if err := removeRedrivePolicy(ctx, s, q); err != nil {
			return err
		}
	}

	for _, q := range list {
		r.Messages[q.Name.Name] = nil
		if err := r.readQueue(ctx, q); err != nil {
			return fmt.Errorf("%s: %w", q.Name.Name, err)
		}
	}
	return nil
}

func listQueues(ctx context.Context, s engine.Store) ([]*engine.Queue, error) {
	list, err := s.ListQueues(ctx, engine.ListQueuesParams{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Limit: 1000})
	return list.Queues, err
}

// removeRedrivePolicy keeps the receives of a reader from turning messages into dead letters.
func removeRedrivePolicy(ctx context.Context, s engine.Store, q *engine.Queue) error {
	_, err := s.UpdateQueue(ctx, engine.UpdateQueueParams{
		Queue: q.ID,
		Change: func(q *engine.Queue) error {
			q.Redrive = nil
			return nil
		},
	})
	return err
}

func (r *reader) readQueue(ctx context.Context, q *engine.Queue) error {
	s := r.store
	hidden := time.Hour
	for {
		got, err := s.Receive(ctx, engine.ReceiveParams{Queue: q.ID, Max: 100, Visibility: &hidden})
		if err != nil {
			return err
		}
		for _, m := range got.Corrupt {
			m.Queue = q.Name
			r.Corrupt = append(r.Corrupt, m)
		}
		if len(got.Messages) == 0 && !got.More {
			return got.KeyError
		}

		refs := make([]engine.Ref, len(got.Messages))
		for i, m := range got.Messages {
			stored, err := r.identify(ctx, q, m.Message)
			refs[i] = m.Ref
			if errors.Is(err, engine.ErrMessageCorrupt) {
				r.Corrupt = append(r.Corrupt, engine.CorruptMessage{Queue: q.Name, Sequence: m.Sequence, ID: m.ID})
				continue
			}
			if err != nil {
				return err
			}

			r.Total++
			r.Messages[q.Name.Name] = append(r.Messages[q.Name.Name], stored)
		}

		gone, err := s.Acknowledge(ctx, engine.AcknowledgeParams{Queue: q.ID, Refs: refs, ByOperator: true})
		if err := errors.Join(err, errors.Join(gone...)); err != nil {
			return err
		}
	}
}

// Copy copies the files of a data directory into a new directory.
func Copy(from, to string) error {
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}

	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if entry.Name() == "reserve" {
			continue // it holds nothing
		}

		data, err := os.ReadFile(filepath.Join(from, entry.Name()))
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(to, entry.Name()), data, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// manualClock is a clock that is set by hand.
type manualClock struct{ at time.Time }

func (c *manualClock) Now() time.Time                  { return c.at }
func (c *manualClock) Trusted() bool                   { return true }
func (c *manualClock) NewTimer(time.Time) engine.Timer { return neverTimer{} }

// neverTimer is a timer that does not fire; stores do not wait.
type neverTimer struct{}

func (neverTimer) C() <-chan struct{} { return nil }
func (neverTimer) Stop()              {}
