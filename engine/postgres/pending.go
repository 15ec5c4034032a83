package postgres

import (
	"queues/engine"
)

// pending stands in for what is not built yet. A method of Store hides the one here.
type pending struct{ engine.Store }
