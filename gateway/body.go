package gateway

import (
	"errors"
	"io"
	"net/http"
	"os"
	"time"
)

const (
	// firstRoom is the room reserved for a body of which nothing has come yet,
	// in bytes. Most are no longer.
	firstRoom = 8 << 10
	// largeBody is the size, in bytes, from which a body may be refused unread.
	largeBody = 64 << 10
	// mostPayload is what a large body stands for at most, in bytes: the rest of
	// it is how the messages are written.
	mostPayload = 1 << 20
	// lingerTimeout bounds the reading of a body after its request was refused.
	lingerTimeout = 5 * time.Second
	// maxUnheld is the size of an answer, in bytes, that is always let out.
	maxUnheld = 64 << 10
)

// Body reads the whole body. Doors call it for every request, also for one without
// a body: from here on the server works on the request. It returns the body once: what is decoded of it need
// not be in memory twice.
func (x *Exchange) Body() ([]byte, *Refusal) {
	body, refusal := x.Peek()
	x.body = nil
	return body, refusal
}

// Peek is Body for those who only look whose the request is: Body still returns it
// afterwards. A refused request has no body.
func (x *Exchange) Peek() ([]byte, *Refusal) {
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

// readBody reads the whole body. Room for it is reserved before a byte is
// read, a little at first and more as the body comes: a peer holds no more than
// a few times what it has sent.
func (x *Exchange) readBody() ([]byte, *Refusal) {
	length, limit := x.Request.ContentLength, x.s.limits.MaxBody
	if length == 0 {
		return nil, nil
	}
	if length > limit {
		return nil, tooLarge(limit)
	}
	// To find out after a megabyte has been read and decoded costs the others
	// the time of the processor, again and again.
	if isBusy := x.s.o.Busy; length > largeBody && isBusy != nil && isBusy(min(length, mostPayload)) {
		return nil, busy
	}
	if x.s.o.Signatures != nil {
		// Until the body is there nobody has shown a key, and ids of keys are no secret:
		// bodies that do not come must not take all connections.
		x.GiveWay()
		defer x.conn.stay()
	}
	rc := http.NewResponseController(x.w)
	_ = rc.SetReadDeadline(time.Now().Add(x.s.limits.BodyTimeout))
	body, err := x.readAll(length, limit)
	if err != nil {
		return nil, err
	}
	// From here on net/http reads ahead to notice when the client closes the
	// connection; a deadline would look like that.
	_ = rc.SetReadDeadline(time.Time{})
	x.unread = false
	return body, nil
}

// isStranger reports whether the caller has no signature or token where others do.
func (x *Exchange) isStranger() bool {
	return (x.s.o.Signatures != nil || x.s.o.Tokens != nil) && x.Caller.proof == nil
}

// readAll reads a body of known length, or of at most limit bytes when the
// length is negative. The room of the buffer is held until the request ends.
func (x *Exchange) readAll(length, limit int64) ([]byte, *Refusal) {
	most := length
	if length < 0 {
		most = limit + 1 // one byte more tells that it is too long
	}
	reserve := x.s.memory.reserveBody
	if x.isStranger() {
		reserve = x.s.memory.reserveUnsigned
	}
	var body []byte
	for n := int64(0); ; {
		if n == int64(len(body)) {
			room := min(most, max(firstRoom, 4*n))
			if !reserve(room) {
				return nil, noMemory
			}
			x.held += room - n
			body = append(make([]byte, 0, room), body...)[:room]
			x.s.memory.release(n)
		}
		m, err := x.Request.Body.Read(body[n:])
		n += int64(m)
		switch {
		case n > limit:
			return nil, tooLarge(limit)
		case n == length, err == io.EOF && length < 0:
			return body[:n], nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil, slowBody
		case err != nil:
			return nil, brokenBody
		}
	}
}

// Skip reads what is left of the body, up to so many bytes, and drops it: many
// clients look at the answer only when they have sent everything, and a connection
// closed in their face takes the answer with it.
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

// answerCopies is how often the messages of an answer are in memory at once:
// as they were read, as they are encoded, and grown or escaped on the way.
const answerCopies = 3

// Take reserves memory for the messages of an answer before they are read. It
// reports false when there is no room, or nobody to answer any more.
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

// HoldAnswer reserves memory for an answer of that size, as far as Take has not.
// Write does so too: it is for those who know the size before they make the answer.
// When there is no room it takes back what the request claimed. An answer that is
// small, or whose effect cannot be taken back, always has room.
func (x *Exchange) HoldAnswer(size int) *Refusal {
	n := max(0, int64(size)-x.prepaid)
	if n > maxUnheld && x.Undo != nil {
		if !x.s.memory.reserve(n) {
			x.takeBack()
			x.refusal = noMemory
			return noMemory
		}
	} else {
		x.s.memory.force(n)
	}
	x.held += n
	x.prepaid += n
	return nil
}

// Borrow reserves memory for what is needed for a while; Return gives it back.
func (x *Exchange) Borrow(n int64) *Refusal {
	if !x.s.memory.reserve(n) {
		x.refusal = noMemory
		return noMemory
	}
	x.held += n
	return nil
}

// Return gives back what Borrow reserved.
func (x *Exchange) Return(n int64) {
	x.held -= n
	x.s.memory.release(n)
}
