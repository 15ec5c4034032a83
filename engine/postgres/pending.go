package postgres

import (
	"context"

	"queues/engine"
)

// pending stands in for what is not built yet. A method of Store hides the one here.
type pending struct{ engine.Store }

func (pending) accountBytes(context.Context, *entry, int64) (int64, error) { return 0, nil }
