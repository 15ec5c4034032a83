package storetest

import (
	"context"

	"queues/engine"
)

// Stats returns the figures of queues.
func (m *Model) Stats(context.Context, engine.StatsParams) (engine.StatsResult, error) {
	return engine.StatsResult{}, &engine.Error{Code: engine.Unavailable, Text: "this store keeps no totals"}
}

// Changed returns a channel that is closed by the first change after the revision.
func (m *Model) Changed(engine.Revision) <-chan struct{} { return nil }
