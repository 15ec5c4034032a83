package gateway

import (
	"context"
	"time"

	"queues/engine"
)

const (
	// unverifiedShare is the divisor of Limits.MaxRequestMemory that limits the bodies of unverified callers. A
	// signature covers the body, so a forged request cannot be recognized before its last byte.
	unverifiedShare = 8
	// memoryTimeout is how long an unverified body waits for memory. It is shorter than the SDKs' socket
	// timeouts, so that the client gets a retryable response.
	memoryTimeout = 20 * time.Second
	// stallTimeout is how long an unverified caller may send no part of its body.
	stallTimeout = 5 * time.Second
	// assumedBodyBytes is first reserved for a body of unknown length.
	assumedBodyBytes = 2 * maxPayloadBytes
)

// isUnverified reports whether the server authenticates callers and has not authenticated this caller so
// far.
func (ex *Exchange) isUnverified() bool {
	return (ex.server.options.Signatures != nil || ex.server.options.Tokens != nil) && ex.Caller.Identity() == nil
}

// markAccepted gives the request all of Limits.StopTimeout during a shutdown, unless its caller is unverified.
func (ex *Exchange) markAccepted() {
	if ex.conn != nil && !ex.isUnverified() {
		ex.conn.isAccepted.Store(true)
	}
}

// reserveUnverified grows the request's part of the memory for unverified bodies to at least size bytes, and
// reports whether it succeeded. Requests wait in the order of their arrival. A body that exceeds the whole
// share must be signed, and is read alone.
func (ex *Exchange) reserveUnverified(size int64) bool {
	share := ex.server.limits.MaxRequestMemory / unverifiedShare
	isSigned := ex.Caller.proof != nil
	if size > share && !isSigned {
		return false
	}

	if ex.Request.ContentLength < 0 {
		size = max(size, assumedBodyBytes)
	}

	more := min(size, share) - ex.unverifiedBytes
	if more <= 0 {
		return true
	}

	if !ex.server.unverified.TryAcquire(more) {
		ex.server.options.LimitLog.Record(engine.LimitMemory)
		// A request that already holds memory must not wait for more, or partly read bodies would block each other.
		if ex.unverifiedBytes > 0 {
			return false
		}
		ctx, cancel := context.WithTimeout(ex.Request.Context(), memoryTimeout)
		defer cancel()
		if ex.server.unverified.Acquire(ctx, more) != nil {
			return false
		}
	}
	ex.unverifiedBytes += more
	return true
}

// releaseUnverified frees what reserveUnverified has reserved.
func (ex *Exchange) releaseUnverified() {
	if ex.unverifiedBytes > 0 {
		ex.server.unverified.Release(ex.unverifiedBytes)
		ex.unverifiedBytes = 0
	}
}
