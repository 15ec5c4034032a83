package apitypes

import (
	"time"

	"queues/gateway/internal/wire"
)

// Time is written in RFC 3339, in UTC, with milliseconds. The zero time is an empty string.
type Time struct {
	time.Time
	// OnEngineClock marks a time that the server must convert to wall time before it encodes a response.
	OnEngineClock bool
}

// String returns the time in RFC 3339 format, in UTC with milliseconds, or "" for the zero time.
func (t Time) String() string {
	if t.IsZero() {
		return ""
	}
	return wire.Time(t.Time)
}

// MarshalJSON encodes the time as an RFC 3339 string, and the zero time as an empty string. See
// [Time.String].
func (t Time) MarshalJSON() ([]byte, error) { return []byte(`"` + t.String() + `"`), nil }

// UnmarshalJSON reads any time in RFC 3339, or an empty string.
func (t *Time) UnmarshalJSON(text []byte) error {
	if string(text) == `""` {
		*t = Time{}
		return nil
	}
	return t.Time.UnmarshalJSON(text)
}
