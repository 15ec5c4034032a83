package postgres

import (
	"context"

	"queues/engine"
)

// pending stands in for what is not built yet. A method of Store hides the one here.
type pending struct{ engine.Store }

func (pending) startNode(context.Context) error { return nil }

func (pending) stopNode() {}

func (pending) queuesChanged() {}

func (pending) accountBytes(context.Context, *entry, int64) (int64, error) { return 0, nil }

func (s *Store) committed(_ []int64, reports []engine.Report) {
	if s.o.Report != nil && len(reports) > 0 {
		s.o.Report(reports)
	}
}
