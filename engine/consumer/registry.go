// Package consumer hands the messages of a queue to a [Target] in batches.
package consumer

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"queues/engine"
)

// ErrNotFound says that no consumer has the id.
var ErrNotFound = errors.New("there is no such consumer")

// RecordKind is the kind of the records that hold the consumers' states.
const RecordKind = "consumer"

// Options configure a [Registry]. Log is required.
type Options struct {
	Log *slog.Logger
	// Memory bounds the bytes of the messages that are out; zero means 128 MiB.
	Memory int64
	// AutoPause pauses a consumer that has been failing for so long; zero for never.
	AutoPause time.Duration
}

// Registry runs the consumers of one node.
type Registry struct{}

// New returns a registry without consumers.
func New(e *engine.Engine, o Options) *Registry { return &Registry{} }

// Start reads the stored states and lets the consumers work, also those put before.
func (r *Registry) Start(ctx context.Context) error { return nil }

// Stop ends all claiming, and waits for the batches that are out until the context ends.
func (r *Registry) Stop(ctx context.Context) {}

// Put adds a consumer, or changes the one that has the id. It does not block.
func (r *Registry) Put(s Spec) {}

// Remove ends a consumer on this node. It does not block. The stored state stays.
func (r *Registry) Remove(id string) {}

// Delete is Remove for good: it also deletes the stored state.
func (r *Registry) Delete(ctx context.Context, id string) error { return nil }

// Refresh reads the stored states now.
func (r *Registry) Refresh(ctx context.Context) error { return nil }

// List returns all consumers, ordered by id, from memory.
func (r *Registry) List() []Status { return nil }

// Status returns one consumer from memory.
func (r *Registry) Status(id string) (Status, bool) { return Status{}, false }

// Pause stops the consumer's claiming on all nodes, until Resume.
func (r *Registry) Pause(ctx context.Context, id string) error { return ErrNotFound }

// Resume ends a pause, closes the breaker, and gives stopped groups another try.
func (r *Registry) Resume(ctx context.Context, id string) error { return ErrNotFound }

// Test delivers a made-up message from this node, in any state.
func (r *Registry) Test(ctx context.Context, id string) (Record, error) { return Record{}, ErrNotFound }
