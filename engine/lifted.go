package engine

import (
	"strconv"
)

// TagMaxSize is the queue tag that replaces MaxMessageBytes.
const TagMaxSize = "queues:max-size"

// MaxSize returns the largest [Message.Size] that the queue takes; zero for no limit.
func (q *Queue) MaxSize() int64 {
	if n, err := strconv.ParseInt(q.Tags[TagMaxSize], 10, 64); err == nil && n > 0 {
		return min(n, MaxBodyBytes)
	}
	return int64(q.MaxMessageBytes)
}
