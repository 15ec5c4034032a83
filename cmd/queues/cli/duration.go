package cli

import (
	"errors"
	"time"

	"queues/engine"
)

// Seconds is a duration flag in whole seconds, written as 30, 30s, 10m or 3d.
type Seconds int

// UnmarshalText parses a duration. It rejects negative values and fractions of a second.
func (s *Seconds) UnmarshalText(text []byte) error {
	d, err := engine.ParseSeconds(string(text))
	if err != nil || d < 0 || d%time.Second != 0 {
		return errors.New("expected a duration in whole seconds, such as 30s, 10m or 3d")
	}
	*s = Seconds(d / time.Second)
	return nil
}
