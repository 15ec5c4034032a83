package gateway

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"queues/engine"
	"queues/engine/base/realtime"
)

const (
	// firstBufferBytes is the initial size of a body's buffer. Most bodies fit.
	firstBufferBytes = 8 << 10
	// largeBodyBytes is the body size above which an overloaded server rejects a request without reading
	// it.
	largeBodyBytes = 64 << 10
	// maxPayloadBytes is the largest part of a body that is queued for the store at one time. The rest of
	// the body is encoding overhead, or is stored in later chunks.
	maxPayloadBytes = 1 << 20
	// lingerTimeout bounds the reading of a body after its request was rejected.
	lingerTimeout = 5 * time.Second
	// maxUnreservedBytes is the largest response that is sent even over the memory budget.
	maxUnreservedBytes = 64 << 10
)

// Body reads the whole body. APIs must call it even for a request without one, because
// it marks the start of the server's work. Only the first call returns the body, so
// that it can be freed after decoding.
func (ex *Exchange) Body() ([]byte, *Rejection) {
	body, rejection := ex.PeekBody()
	ex.body = nil
	return body, rejection
}

// PeekBody reads the whole request body, verifies any signature, and keeps the body for a later call of
// Body. It is meant for routing. A rejected request has no body.
func (ex *Exchange) PeekBody() ([]byte, *Rejection) {
	if ex.read || ex.rejection != nil {
		return ex.body, ex.rejection
	}

	body, rejection := ex.readBody()
	if rejection == nil {
		rejection = ex.verify(body)
	}

	ex.rejection = rejection
	if rejection == nil {
		ex.body = body
		ex.read = true
		ex.markAccepted()
		ex.Waiting(false)
	}
	return ex.body, rejection
}

// readBody reads the whole body. It reserves memory in growing steps ahead of each
// read, so a peer holds at most a few times what it has sent.
func (ex *Exchange) readBody() ([]byte, *Rejection) {
	length := ex.Request.ContentLength
	limit := ex.server.limits.MaxBody
	if length == 0 {
		return nil, nil
	}
	if length > limit {
		return nil, tooLarge(limit)
	}

	// Reject early. Reading and decoding a megabyte on every retry would take CPU from
	// other requests.
	if length > largeBodyBytes && ex.server.options.Busy != nil && ex.server.options.Busy(min(length, maxPayloadBytes)) {
		ex.server.options.LimitLog.Record(engine.LimitPendingWrites)
		return nil, busy
	}

	body, err := ex.readAll(length, limit)
	if err != nil {
		return nil, err
	}

	// net/http now reads ahead to detect a disconnect, and would mistake an expired
	// deadline for one.
	_ = http.NewResponseController(ex.w).SetReadDeadline(time.Time{})
	ex.unread = false
	return body, nil
}

// readAll reads a body of known length, or of at most limit bytes when the length is
// negative. The buffer's memory stays reserved until the request ends.
func (ex *Exchange) readAll(length, limit int64) ([]byte, *Rejection) {
	maxBytes := length
	if length < 0 {
		maxBytes = limit + 1 // the extra byte detects an oversized body
	}

	unverified := ex.isUnverified()
	var body []byte
	var counted int64 // bytes of the memory budget reserved for the buffer
	count := func(size int64) bool {
		if size <= counted {
			return true
		}
		if !ex.server.memory.reserveBody(size) {
			return false
		}
		ex.server.memory.release(counted)
		ex.reservedBytes += size - counted
		counted = size
		return true
	}

	rc := http.NewResponseController(ex.w)
	remaining := ex.server.limits.BodyTimeout // counts only the time spent waiting for the client
	for filled := int64(0); ; {
		if filled == int64(len(body)) {
			needed := min(maxBytes, max(firstBufferBytes, 4*filled))
			var fits bool
			switch {
			case filled > 0 && ex.server.limits.WaitForMemory:
				// Reserve the whole length at once, or partly read bodies could deadlock.
				fits = ex.retryUntil(func() bool { return count(maxBytes) })
			case !unverified:
				fits = count(needed)
			case filled == 0:
				// As with headers, the connection limit bounds the memory of first buffers. The buffer is
				// counted only after it is read, so small requests never compete with stalled requests.
				fits = true
			default:
				// Reserve the whole length at once, or partly read bodies could deadlock.
				fits = ex.reserveUnverified(max(needed, length)) && count(needed)
			}
			if !fits {
				return nil, noMemory
			}
			body = append(make([]byte, 0, needed), body...)[:needed]
		}

		timeout, buffer := remaining, body[filled:]
		if unverified {
			timeout = min(remaining, stallTimeout)
		}
		if length < 0 { // a read of a chunked body returns only when the buffer is full or the chunk ends
			buffer = buffer[:min(len(buffer), firstBufferBytes)]
		}
		began := time.Now()
		_ = rc.SetReadDeadline(began.Add(timeout))
		n, err := ex.Request.Body.Read(buffer)
		filled += int64(n) // a read can return both bytes and an error

		switch {
		case filled > limit:
			return nil, tooLarge(limit)
		case filled == length, err == io.EOF && length < 0:
			if counted == 0 && !count(int64(len(body))) {
				return nil, noMemory
			}
			return body[:filled], nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil, slowBody
		case err != nil:
			return nil, brokenBody
		}
		remaining -= time.Since(began)
	}
}

// retryUntil calls done until it returns true, and reports whether it did before the request was canceled.
func (ex *Exchange) retryUntil(done func() bool) bool {
	for !done() {
		if !realtime.Sleep(ex.Request.Context(), 10*time.Millisecond) {
			return false
		}
	}
	return true
}

// DiscardBody discards up to maxBytes of the remaining body. Many clients read the response
// only after sending everything, and would lose it if the connection closed early.
func (ex *Exchange) DiscardBody(maxBytes int64) { ex.skip(maxBytes, ex.server.limits.BodyTimeout) }

func (ex *Exchange) skip(maxBytes int64, within time.Duration) {
	if !ex.unread {
		return
	}
	rc := http.NewResponseController(ex.w)
	_ = rc.SetReadDeadline(time.Now().Add(within))
	if _, err := io.CopyN(io.Discard, ex.Request.Body, maxBytes); errors.Is(err, io.EOF) {
		_ = rc.SetReadDeadline(time.Time{})
		ex.unread = false
	}
}

// linger briefly discards the unread body after the response was sent, so that the client can read the
// response before the connection closes.
func (ex *Exchange) linger() {
	maxBytes := 4 * ex.server.limits.MaxBody
	awaitsContinue := ex.Request.Header.Get("Expect") != ""
	if !awaitsContinue && ex.Request.ContentLength <= maxBytes {
		ex.skip(maxBytes, min(lingerTimeout, ex.server.limits.BodyTimeout))
	}
}

// responseCopies is the number of copies of a response's messages in memory at once: as
// read, as encoded, and an allowance for growth and escaping.
const responseCopies = 3

// Take reserves memory for a response's messages before they are read. It returns false
// if the budget is exhausted or the request has ended.
func (ex *Exchange) Take(size int64) bool {
	ex.memoryMu.Lock()
	defer ex.memoryMu.Unlock()

	if ex.ended {
		return false
	}

	needed := responseCopies * size
	if !ex.server.memory.reserve(needed) {
		return false
	}
	ex.reservedBytes += needed
	ex.responseBytes += needed - size
	return true
}

// ReserveResponse reserves memory for a response of size bytes, beyond what Take has reserved. Write calls
// it, but an API should call it earlier if it knows the size before encoding. On failure it calls ex.Undo
// to release the received messages, and returns a rejection. It never fails for a small response or if
// ex.Undo is nil.
func (ex *Exchange) ReserveResponse(size int) *Rejection {
	if ex.reserveForResponse(int64(size)) {
		return nil
	}
	ex.undo()
	ex.rejection = noMemory
	return noMemory
}

// reserveForResponse reserves the part of a response's size that Take has not reserved, and reports whether it
// succeeded. It locks because a store may still call Take for an abandoned receive.
func (ex *Exchange) reserveForResponse(size int64) bool {
	ex.memoryMu.Lock()
	defer ex.memoryMu.Unlock()

	n := max(0, size-ex.responseBytes)
	if n <= maxUnreservedBytes || ex.Undo == nil {
		ex.server.memory.force(n)
	} else if !ex.server.memory.reserve(n) {
		return false
	}

	ex.reservedBytes += n
	ex.responseBytes += n
	return true
}

// ReserveMemory reserves n bytes of the memory budget until [Exchange.ReleaseMemory] is called or the request ends. It
// returns a rejection if the budget is exhausted.
func (ex *Exchange) ReserveMemory(n int64) *Rejection {
	if !ex.server.memory.reserve(n) {
		ex.rejection = noMemory
		return noMemory
	}
	ex.reservedBytes += n
	return nil
}

// ReleaseMemory releases n bytes reserved by [Exchange.ReserveMemory].
func (ex *Exchange) ReleaseMemory(n int64) {
	ex.reservedBytes -= n
	ex.server.memory.release(n)
}
