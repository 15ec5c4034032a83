package gateway

import (
	"sync/atomic"

	"queues/engine"
)

// budget counts the bytes of bodies and responses in memory.
type budget struct {
	limit    int64
	used     atomic.Int64
	limitLog *engine.LimitLog
}

// reserve reserves n bytes if they fit, and reports whether they did.
func (b *budget) reserve(n int64) bool { return b.reserveWithin(b.limit, n) }

// reserveBody reserves n bytes of memory for a request body, and reports whether they fit. Large bodies
// may use only half the limit. Otherwise busy senders would starve receives and deletes, and queues would
// only grow. The smallest bodies always fit, so that receives cannot starve deletes. The connection limit
// bounds their memory.
func (b *budget) reserveBody(n int64) bool {
	if n <= firstBufferBytes {
		b.force(n)
		return true
	}
	if n > largeBodyBytes {
		return b.reserveWithin(b.limit/2, n)
	}
	return b.reserve(n)
}

func (b *budget) reserveWithin(limit, n int64) bool {
	if b.used.Add(n) > limit {
		b.used.Add(-n)
		b.limitLog.Record(engine.LimitMemory)
		return false
	}
	return true
}

// force reserves n bytes even over the limit, for memory that is already allocated.
// They count against later reservations.
func (b *budget) force(n int64) { b.used.Add(n) }

// release frees n reserved bytes.
func (b *budget) release(n int64) { b.used.Add(-n) }

// ReserveMemory counts bytes that are held outside any request against Limits.MaxRequestMemory, and reports whether
// they fit. They may fill only half the limit, which leaves memory for the requests that consume them.
func (s *Server) ReserveMemory(bytes int64) bool {
	return s.memory.reserveWithin(s.memory.limit/2, bytes)
}

// ForceMemory is like ReserveMemory for bytes that are already allocated, so it counts them even if they do not fit.
func (s *Server) ForceMemory(bytes int64) { s.memory.force(bytes) }

// ReleaseMemory frees bytes that ReserveMemory or ForceMemory has reserved.
func (s *Server) ReleaseMemory(bytes int64) { s.memory.release(bytes) }
