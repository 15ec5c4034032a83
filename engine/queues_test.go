package engine_test

import (
	"context"
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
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
	e := enginetest.New(t, enginetest.Options{Wrap: func(model engine.Store) engine.Store { return blind{model} }}).Engine
	name := engine.QueueName{Name: "q"}
	if err := e.CheckRedrive(t.Context(), name, engine.Standard, name); engine.ErrorCode(err) != engine.Unavailable {
		t.Errorf("got %v, want what the store says", err)
	}
}
