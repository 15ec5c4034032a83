package subscription

import (
	"encoding/json"
	"maps"
)

// Hidden replaces header values in the service's results. In a [Change] it keeps the
// header's current value.
const Hidden = "(hidden)"

// Change holds the fields to set. A nil field keeps its value, or gets the default in a new
// subscription.
type Change struct {
	Endpoint *string `json:"endpoint,omitzero"`
	Format   *Format `json:"format,omitzero"`
	// Headers replace all headers; an empty map removes them.
	Headers map[string]string `json:"headers,omitzero"`
	// SigningSecret immediately replaces all secrets with one that the receiver already has.
	SigningSecret         *string     `json:"signingSecret,omitzero"`
	BatchSize             *int        `json:"batchSize,omitzero"`
	BatchTimeoutSeconds   *int        `json:"batchTimeoutSeconds,omitzero"`
	MaxConcurrency        *int        `json:"maxConcurrency,omitzero"`
	MaxRetries            NullableInt `json:"maxRetries,omitzero"`
	RetryDelaySeconds     NullableInt `json:"retryDelaySeconds,omitzero"`
	RetryBackoff          *Backoff    `json:"retryBackoff,omitzero"`
	MaxRetryDelaySeconds  *int        `json:"maxRetryDelaySeconds,omitzero"`
	RequestTimeoutSeconds *int        `json:"requestTimeoutSeconds,omitzero"`
	OnExhausted           *Exhaustion `json:"onExhausted,omitzero"`
}

// NullableInt distinguishes a null field from an absent one.
type NullableInt struct {
	Given bool
	Value *int
}

// UnmarshalJSON takes a number or null.
func (n *NullableInt) UnmarshalJSON(data []byte) error {
	n.Given = true
	return json.Unmarshal(data, &n.Value)
}

// MarshalJSON writes a number or null.
func (n NullableInt) MarshalJSON() ([]byte, error) { return json.Marshal(n.Value) }

// appliedTo returns the changed subscription, unchecked.
func (c Change) appliedTo(old Subscription) Subscription {
	s := old
	set(&s.Endpoint, c.Endpoint)
	if set(&s.Format, c.Format); s.Format == FormatSQSD {
		s.BatchSize = 1
	}
	set(&s.BatchSize, c.BatchSize)
	set(&s.BatchTimeoutSeconds, c.BatchTimeoutSeconds)
	set(&s.MaxConcurrency, c.MaxConcurrency)
	set(&s.RetryBackoff, c.RetryBackoff)
	set(&s.MaxRetryDelaySeconds, c.MaxRetryDelaySeconds)
	set(&s.RequestTimeoutSeconds, c.RequestTimeoutSeconds)
	set(&s.OnExhausted, c.OnExhausted)
	if c.MaxRetries.Given {
		s.MaxRetries = c.MaxRetries.Value
	}
	if c.RetryDelaySeconds.Given {
		s.RetryDelaySeconds = c.RetryDelaySeconds.Value
	}
	if c.SigningSecret != nil {
		s.Secrets = []Secret{{Value: *c.SigningSecret}}
	}
	if s.Headers = maps.Clone(c.Headers); s.Headers == nil {
		s.Headers = hide(old.Headers)
	}
	// Hidden values do not follow the endpoint to another host, whose owner could read them.
	for name, value := range old.Headers {
		if s.Headers[name] == Hidden && origin(s.Endpoint) == origin(old.Endpoint) {
			s.Headers[name] = value
		}
	}
	return s
}

func set[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// hide returns the headers without their values.
func hide(headers map[string]string) map[string]string {
	hidden := make(map[string]string, len(headers))
	for name := range headers {
		hidden[name] = Hidden
	}
	return hidden
}
