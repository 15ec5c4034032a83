package gateway

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"
)

const (
	// firstRoom is the initial size of a body's buffer, in bytes. Most bodies fit.
	firstRoom = 8 << 10
	// largeBody is the size, in bytes, from which a body may be refused unread.
	largeBody = 64 << 10
	// mostPayload is the most of a body that waits for the store at once, in bytes. The
	// rest is encoding overhead, or follows piece by piece.
	mostPayload = 1 << 20
	// lingerTimeout bounds the reading of a body after its request was refused.
	lingerTimeout = 5 * time.Second
	// maxUnheld is the largest response, in bytes, that is sent even over the memory
	// budget.
	maxUnheld = 64 << 10
)

// Body reads the whole body. Doors must call it even for a request without one, because
// it marks the start of the server's work. Only the first call returns the body, so
// that it can be freed after decoding.
func (x *Exchange) Body() ([]byte, *Rejection) {
	body, refusal := x.Peek()
	x.body = nil
	return body, refusal
}

// Peek is like Body but leaves the body for a later call. It is meant for routing. A
// refused request has no body.
func (x *Exchange) Peek() ([]byte, *Rejection) {
	if x.read || x.refusal != nil {
		return x.body, x.refusal
	}
	body, refusal := x.readBody()
	if refusal == nil {
		refusal = x.verify(body)
	}
	if x.refusal = refusal; refusal == nil {
		x.body, x.read = body, true
		x.Waiting(false)
	}
	return x.body, refusal
}

// readBody reads the whole body. It reserves memory in growing steps ahead of each
// read, so a peer holds at most a few times what it has sent.
func (x *Exchange) readBody() ([]byte, *Rejection) {
	length, limit := x.Request.ContentLength, x.s.limits.MaxBody
	if length == 0 {
		return nil, nil
	}
	if length > limit {
		return nil, tooLarge(limit)
	}
	// Reject early. Reading and decoding a megabyte on every retry would take CPU from
	// other requests.
	if isBusy := x.s.o.Busy; length > largeBody && isBusy != nil && isBusy(min(length, mostPayload)) {
		return nil, busy
	}
	if !x.s.o.APIChecksOrigin && x.Caller.Identity() == nil {
		// Stalled bodies must not use up all connections. A signature is no help: it cannot be
		// verified without the body, and key ids are not secret.
		x.AllowEviction()
		defer x.conn.stay()
	}
	rc := http.NewResponseController(x.w)
	_ = rc.SetReadDeadline(time.Now().Add(x.s.limits.BodyTimeout))
	body, err := x.readAll(length, limit)
	if err != nil {
		return nil, err
	}
	// net/http now reads ahead to detect a disconnect, and would mistake an expired
	// deadline for one.
	_ = rc.SetReadDeadline(time.Time{})
	x.unread = false
	return body, nil
}

// isStranger reports whether the port authenticates callers and this one has sent no
// credentials.
func (x *Exchange) isStranger() bool {
	return (x.s.o.Signatures != nil || x.s.o.Tokens != nil) && x.Caller.proof == nil
}

// readAll reads a body of known length, or of at most limit bytes when the length is
// negative. The buffer's memory stays reserved until the request ends.
func (x *Exchange) readAll(length, limit int64) ([]byte, *Rejection) {
	most := length
	if length < 0 {
		most = limit + 1 // the extra byte detects an oversized body
	}
	unverified := x.isUnverified()
	var body []byte
	var counted int64 // how much of the budget the buffer holds
	count := func(size int64) bool {
		if !x.s.memory.reserveBody(size) {
			return false
		}
		x.s.memory.release(counted)
		x.held += size - counted
		counted = size
		return true
	}
	for n := int64(0); ; {
		if n == int64(len(body)) {
			room := min(most, max(firstRoom, 4*n))
			var fits bool
			switch {
			case !unverified, length > 0 && x.reservation != nil:
				fits = count(room)
			case n == 0:
				// Like the headers, the first buffer is bounded by the connections. It counts
				// only once it is complete, so small calls never compete with stalled ones.
				fits = true
			default:
				// Take the whole length at once, or half-read bodies would wait for each other.
				fits = x.reserveUnverified(max(room, length)) && count(room)
			}
			if !fits {
				return nil, noMemory
			}
			body = append(make([]byte, 0, room), body...)[:room]
		}
		m, err := x.Request.Body.Read(body[n:])
		n += int64(m)
		switch {
		case n > limit:
			return nil, tooLarge(limit)
		case n == length, err == io.EOF && length < 0:
			if counted == 0 && !count(int64(len(body))) {
				return nil, noMemory
			}
			return body[:n], nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil, slowBody
		case err != nil:
			return nil, brokenBody
		}
	}
}

// Skip discards up to most bytes of the remaining body. Many clients read the response
// only after sending everything, and would lose it if the connection closed early.
func (x *Exchange) Skip(most int64) { x.skip(most, x.s.limits.BodyTimeout) }

func (x *Exchange) skip(most int64, within time.Duration) {
	if !x.unread {
		return
	}
	rc := http.NewResponseController(x.w)
	_ = rc.SetReadDeadline(time.Now().Add(within))
	if _, err := io.CopyN(io.Discard, x.Request.Body, most); errors.Is(err, io.EOF) {
		_ = rc.SetReadDeadline(time.Time{})
		x.unread = false
	}
}

// linger is Skip after the answer.
func (x *Exchange) linger() {
	if most := 4 * x.s.limits.MaxBody; x.Request.Header.Get("Expect") == "" && x.Request.ContentLength <= most {
		x.skip(most, min(lingerTimeout, x.s.limits.BodyTimeout))
	}
}

// answerCopies is the number of copies of a response's messages in memory at once: as
// read, as encoded, and an allowance for growth and escaping.
const answerCopies = 3

// Take reserves memory for a response's messages before they are read. It returns false
// if the budget is exhausted or the request has ended.
func (x *Exchange) Take(size int64) bool {
	x.room.Lock()
	defer x.room.Unlock()
	if x.ended {
		return false
	}
	room := answerCopies * size
	if !x.s.memory.reserve(room) {
		return false
	}
	x.held += room
	x.prepaid += room - size
	return true
}

// ReserveResponse reserves memory for a response of the given size, beyond what Take has
// reserved. Write calls it; call it earlier if the size is known before encoding. On
// failure it undoes the request's claim. It never fails for a small response or for a
// request that cannot be undone.
func (x *Exchange) ReserveResponse(size int) *Rejection {
	if x.hold(int64(size)) {
		return nil
	}
	x.takeBack()
	x.refusal = noMemory
	return noMemory
}

// hold takes the lock because a store may still call Take for a receive that was abandoned.
func (x *Exchange) hold(size int64) bool {
	x.room.Lock()
	defer x.room.Unlock()
	n := max(0, size-x.prepaid)
	if n <= maxUnheld || x.Undo == nil {
		x.s.memory.force(n)
	} else if !x.s.memory.reserve(n) {
		return false
	}
	x.held += n
	x.prepaid += n
	return true
}

// Borrow reserves n bytes of the memory budget until Return.
func (x *Exchange) Borrow(n int64) *Rejection {
	if !x.s.memory.reserve(n) {
		x.refusal = noMemory
		return noMemory
	}
	x.held += n
	return nil
}

// Return releases memory reserved by Borrow.
func (x *Exchange) Return(n int64) {
	x.held -= n
	x.s.memory.release(n)
}
