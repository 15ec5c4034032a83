package queuefile

import (
	"regexp"
	"strings"

	"queues/engine"
)

// durationPattern is the form of a duration, for the parser and the JSON Schema alike.
var durationPattern = regexp.MustCompile(`^([0-9]+(\.[0-9]+)?(d|h|m|s|ms))+$`)

// asSeconds converts a duration such as 10m to seconds, without checking its range. It returns false if
// text is not a duration, or if the configuration key that s describes does not accept durations.
func (s *shape) asSeconds(text string) (seconds float64, ok bool) {
	if !s.seconds || !durationPattern.MatchString(text) {
		return 0, false
	}

	d, err := engine.ParseDuration(text)
	if err != nil {
		return 0, false
	}
	return d.Seconds(), true
}

// withoutUnit returns the key in the file for a field of the JSON APIs, such as "retryDelay"
// for "retryDelaySeconds".
func withoutUnit(field string) string { return strings.TrimSuffix(field, "Seconds") }
