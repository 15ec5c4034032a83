package compat

import (
	"time"

	"queues/engine"
	"queues/protocol"
)

// RangeLiftedDelay is the range of a delay, in seconds, that some tag and retention allow.
var RangeLiftedDelay = Range{Min: 0, Max: RangeRetention.Max - 1}

// DelayRange returns the delays, in seconds, that a message of the queue may have.
func DelayRange(q *engine.Queue) Range { return Range{Min: 0, Max: int64(q.MaxDelay() / time.Second)} }

func delayIn(allowed Range) attribute {
	return seconds("DelaySeconds", allowed, func(s *engine.Settings) *time.Duration { return &s.Delay })
}

// parseDelay gives AWS's error unless a tag lifts the limit. The engine then checks the
// delay against the tag and the retention, which the same request may change.
func parseDelay(r *attributeReader, value string) (setting, *protocol.Error) {
	if r.liftsDelay {
		return delayIn(RangeLiftedDelay).Parse(r, value)
	}
	return delayIn(rangeDelaySeconds).Parse(r, value)
}

func liftsDelay(tags map[string]string) bool { return tags[engine.TagMaxDelay] != "" }
