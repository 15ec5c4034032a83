package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"sync"
	"time"

	"github.com/google/uuid"

	"queues/gateway/calls"
)

// undoTimeout bounds how long giving back a claim may take. The client is gone
// by then, so its context does not count.
const undoTimeout = 5 * time.Second

// Exchange is one request and its answer: all that a door needs to serve it. It
// must not be used when Serve has returned, but for Take.
type Exchange struct {
	// Request is the request as it came. Its body is read by Body.
	Request *http.Request
	// ID is the request id, a UUID.
	ID string
	// Caller is who sends the request.
	Caller Caller
	// Entry is what the log says of the request. The door fills it in as it finds
	// things out.
	Entry Entry
	// Undo takes back what the request claimed for its answer, if that cannot be
	// written; nil for nothing to take back. What cannot be taken back, such as the
	// removal of a message, belongs after Write.
	Undo func(context.Context)
	// State is the door's own. It lets Refuse know what Serve had found out.
	State any

	s *Server
	w http.ResponseWriter
	// conn is the connection that the request came on; nil in tests without one.
	conn  *countedConn
	start time.Time
	peer  peer
	// refusal is why the front refused the request; nil for not, or not yet.
	refusal *Refusal
	// body is what Peek has read and Body has not returned.
	body []byte
	// resumed is when the server last began to work on the request, and worked for how
	// long it did before.
	resumed, worked time.Duration
	// room guards held, prepaid and ended for what a store still asks when the
	// request has ended: a receive goes on for a while after its client is gone.
	room sync.Mutex
	// held is how many bytes of the memory budget the request holds, and prepaid how
	// many of them are for the encoded answer.
	held, prepaid int64
	// headers are values of the answer's headers, and set how many; see SetHeader.
	headers [5]string
	set     int
	// status is that of the answer.
	status int
	// trace follows the request for Options.Calls; see traced.
	trace calls.Trace

	// listed is true for a page whose origin is listed.
	listed bool
	// unread is true while there may be a body on the wire that nobody read, and read
	// once it has been read whole.
	unread, read bool
	// working is true while the server works on the request.
	working bool
	// written is true once the answer has begun, and gone when nobody was there for it.
	written, gone bool
	// ended is true once held was given back; nothing may be added any more.
	ended bool
}

// ServeHTTP takes every request through the same steps, whatever its path.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.begin()
	defer s.end()
	x := &Exchange{
		Request: r,
		ID:      uuid.NewString(),
		s:       s, w: w,
		conn:   connOf(r),
		start:  time.Now(),
		unread: r.ContentLength != 0,
	}
	defer x.finish()
	defer x.rescue()
	x.peer = s.peerOf(r)
	if s.o.Signatures == nil {
		x.Caller = x.callerOf(credentialOf(r))
	}
	refusal := x.admit()
	switch {
	case refusal != nil:
	case s.o.Signatures != nil:
		refusal = s.readSignature(x)
	case s.o.Tokens != nil:
		refusal = s.readToken(x)
	}
	if refusal != nil {
		x.refuse(refusal)
		return
	}
	s.o.Door.Serve(x)
}

// admit refuses what must be refused before it costs anything.
func (x *Exchange) admit() *Refusal {
	s := x.s
	if !s.o.DoorChecksPages {
		if !x.admitOrigin() && !followsLink(x.Request) {
			return foreignPage
		}
		if !IsHost(x.peer.host) {
			return badHost
		}
	}
	if s.draining.Load() && !s.portStays.Load() {
		return stopping
	}
	if c := x.conn; c != nil && c.over && s.conns.full() {
		x.w.Header().Set("Connection", "close")
		return full
	}
	if len(x.Request.RequestURI) > s.limits.MaxHeader {
		return longURL(s.limits.MaxHeader)
	}
	if x.isExposed() {
		return exposed
	}
	return nil
}

// refuse lets the door say no.
func (x *Exchange) refuse(r *Refusal) {
	x.refusal = r
	x.s.o.Door.Refuse(x, r)
}

// Host is the host, with its port if it has one, by which the caller knows the
// server.
func (x *Exchange) Host() string { return x.peer.host }

// BaseURL is what URLs of this server begin with for the caller, for example
// "http://localhost:9324", without a slash at the end.
func (x *Exchange) BaseURL() string { return x.conn.baseURLOf(x.s, x.peer) }

// Waiting is told when the server has nothing to do for the request, true, since
// that waits for messages, and when it has again.
func (x *Exchange) Waiting(waits bool) {
	if x.working != waits {
		return
	}
	x.working = !waits
	now := x.s.work.now()
	if waits {
		x.worked += now - x.resumed
		x.s.work.leave(now)
		return
	}
	x.resumed = now
	x.s.work.enter(now)
}

// Unwatch says, before the body is read, that the request claims nothing and does
// not wait for messages: it goes on when its client hangs up, and costs less.
func (x *Exchange) Unwatch() {
	if x.Request.ContentLength != 0 {
		x.conn.unwatch(x.start)
	}
}

// GiveWay lets the connection of the request make room for a new one from here on,
// as if it had no request.
func (x *Exchange) GiveWay() { x.conn.giveWay() }

// Stay ends GiveWay.
func (x *Exchange) Stay() { x.conn.stay() }

// takeBack undoes what the request claimed, once.
func (x *Exchange) takeBack() {
	undo := x.Undo
	if undo == nil {
		return
	}
	x.Undo = nil
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.Request.Context()), undoTimeout)
	defer cancel()
	undo(ctx)
}

// rescue turns a panic into one failed request.
func (x *Exchange) rescue() {
	v := recover()
	if v == nil {
		return
	}
	if err, ok := v.(error); ok && errors.Is(err, http.ErrAbortHandler) { // the door cuts its own answer off
		x.takeBack()
		panic(v)
	}
	x.s.log.LogAttrs(context.WithoutCancel(x.Request.Context()), slog.LevelError, "request panicked",
		slog.String("request_id", x.ID),
		slog.String("action", x.Entry.Action),
		slog.String("region", x.Caller.Region),
		slog.String("account", x.Caller.Account),
		slog.Any("panic", v),
		slog.String("stack", string(debug.Stack())))
	// A second panic, in taking back or in the answer, is left to net/http,
	// which closes the connection.
	x.takeBack()
	if x.written {
		panic(http.ErrAbortHandler)
	}
	x.refuse(internal)
}

// finish gives back what the request held, and logs it.
func (x *Exchange) finish() {
	x.conn.watch()
	x.Waiting(true) // a panic came in between
	x.room.Lock()
	x.ended = true
	x.s.memory.release(x.held)
	x.room.Unlock()
	x.record()
	x.log()
	if x.gone {
		// Otherwise net/http would make up a success without a body, and a
		// client that has closed only its own side would believe it.
		panic(http.ErrAbortHandler)
	}
}
