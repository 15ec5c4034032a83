package engine_test

import (
	"context"
	"log/slog"
	"testing"

	"queues/engine"
	"queues/engine/store/storetest"
)

// blind is a store that cannot look queues up.
type blind struct{ engine.Store }

func (blind) FindQueue(context.Context, engine.QueueName) (*engine.Queue, error) {
	return nil, &engine.Error{Code: engine.Unavailable, Text: "the disk is away"}
}

// TestTargetCannotBeLookedUp checks that a store that fails is not taken for a
// target that is not there.
func TestTargetCannotBeLookedUp(t *testing.T) {
	t.Parallel()
	clock := engine.NewSystemClock()
	e := engine.New(blind{storetest.NewModel(clock, nil)}, engine.Options{Clock: clock, Log: slog.New(slog.DiscardHandler), Wakeups: engine.NewWakeups(clock)})
	name := engine.QueueName{Name: "q"}
	if err := e.CheckRedrive(t.Context(), name, engine.Standard, name); engine.ErrorCode(err) != engine.Unavailable {
		t.Errorf("got %v, want what the store says", err)
	}
}
