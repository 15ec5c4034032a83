package apitypes

import (
	"queues/compat"
	"queues/gateway/internal/jsonapi"
)

// Settings are a queue's settings in the format of the Queues API. Settings that a request omits stay
// unchanged.
type Settings struct {
	compat.Values
	// Redrive is null for none.
	Redrive jsonapi.Optional[Redrive] `json:"redrive,omitzero"`
}

// Redrive is a queue's redrive policy. A request may omit a field to keep its value.
type Redrive struct {
	// DeadLetterQueue is the name of a queue in the same account and region.
	DeadLetterQueue *string `json:"deadLetterQueue,omitempty"`
	MaxReceiveCount *int    `json:"maxReceiveCount,omitempty"`
}

// ExtendedLimits holds the limits that a queue's tags have changed, in seconds and bytes.
type ExtendedLimits struct {
	MaxDelaySeconds    int   `json:"maxDelaySeconds,omitempty"`
	MaxSize            int64 `json:"maxSize,omitempty"`
	DedupWindowSeconds int   `json:"dedupWindowSeconds,omitempty"`
}
