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

	"queues/engine"
	"queues/gateway/requestlog"
)

// undoTimeout limits a call to Exchange.Undo. The request's context cannot be used, because it is canceled
// when the client disconnects.
const undoTimeout = 5 * time.Second

// Exchange is one request and its response. After Serve returns, only Take may be
// called.
type Exchange struct {
	// Request is the original request. Use Body to read its body.
	Request *http.Request
	// ID is the request ID, a UUID.
	ID string
	// Caller identifies the sender.
	Caller Caller
	// Entry is the request's log entry. The API fills it in.
	Entry Entry
	// Undo, if set, releases the received messages when the response cannot be written. Irreversible
	// steps, such as deleting a message, must come after Write.
	Undo func(context.Context)
	// State lets the API pass its own data from Serve to Reject.
	State any

	server *Server
	w      http.ResponseWriter
	// conn is the connection that the request came on; nil in tests without one.
	conn  *countedConn
	start time.Time
	peer  peer
	// rejection is set once the server has rejected the request.
	rejection *Rejection
	// refusal is nil unless the server has rejected the credentials or the rate of the request.
	refusal *refusal
	// body is what Peek has read and Body has not returned.
	body []byte
	// resumed is when work on the request last resumed. worked is the total working time
	// before that.
	resumed time.Duration
	worked  time.Duration
	// memoryMu guards reservedBytes, responseBytes and ended. A store may call Take after the request has
	// ended, because a receive can briefly outlive its client.
	memoryMu sync.Mutex
	// reservedBytes is how many bytes of the memory budget the request holds, and responseBytes how
	// many of them are for the encoded response.
	reservedBytes int64
	responseBytes int64
	// unverifiedBytes is how much of Server.unverified the request holds.
	unverifiedBytes int64
	// headers backs the response's header values, and headerCount counts them; see SetHeader.
	headers     [5]string
	headerCount int
	// status is the response's HTTP status.
	status int
	// trace collects the request's activity for Options.Calls. Access it through [Exchange.requestTrace].
	trace requestlog.Trace
	// injected is nil unless the test bench has injected a fault.
	injected *requestlog.Injected
	// audit is nil without an audit log.
	audit *auditDetails

	// originAllowed is true if the request's origin is in Options.AllowOrigins.
	originAllowed bool
	// unread is true while body bytes may remain on the wire. read is true once the whole
	// body has been read.
	unread bool
	read   bool
	// working is true while the server works on the request.
	working bool
	// written is true once the response has begun. clientGone is true if the client
	// disconnected before getting it.
	written    bool
	clientGone bool
	// ended is true once reservedBytes has been released. Later calls to Take fail.
	ended bool
	// dropsResponse simulates a lost response: Write closes the connection without calling Undo.
	dropsResponse bool
	// closesConnection is true if the API wants the connection closed after the response.
	closesConnection bool
	// aborted is true if the API has cut off its response.
	aborted bool
	// hasEndpointToken is true if a token was removed from the URL or the form of Request.
	hasEndpointToken bool
}

// ServeHTTP checks and authenticates a request, passes it to the API, and logs it.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.begin()
	defer s.end()

	r, endpointToken := s.cutEndpointToken(r)
	if s.forward(w, r, endpointToken != "") {
		return
	}
	if s.basePath != "" {
		r = withoutBasePath(r, s.basePath)
	}

	x := &Exchange{
		Request: r,
		ID:      uuid.NewString(),
		server:  s,
		w:       w,
		conn:    connOf(r),
		start:   time.Now(),
		unread:  r.ContentLength != 0,
	}
	x.hasEndpointToken = endpointToken != ""
	defer x.finish()
	defer x.recoverPanic()

	if rejection := s.accept(x, endpointToken); rejection != nil {
		x.reject(rejection)
		return
	}

	if !x.unread || x.Caller.Identity() != nil {
		x.markAccepted()
	}
	s.options.API.Serve(x)
}

// accept identifies the caller, and returns nil if the request may reach the API. It is a separate function
// to keep the stack of a long poll small.
func (s *Server) accept(x *Exchange, endpointToken string) *Rejection {
	x.peer = s.peerOf(x.Request)
	if s.options.StrictTLS && x.peer.scheme == "https" {
		x.w.Header().Set("Strict-Transport-Security", hstsPolicy)
	}

	x.beginAudit()
	if s.options.Signatures == nil {
		x.Caller = x.callerOf(credentialOf(x.Request))
	}

	if rejection := x.admit(); rejection != nil {
		if rejection == tlsRequired {
			x.examinePlaintext(endpointToken)
		}
		return rejection
	}

	endpointToken, rejection := x.cutFormToken(endpointToken)
	if rejection != nil {
		return rejection
	}
	return s.authenticate(x, endpointToken)
}

// authenticate checks the request's endpoint token, signature or bearer token, depending on what the
// server accepts. A signature over a body is verified later, when the body is read.
func (s *Server) authenticate(x *Exchange, endpointToken string) *Rejection {
	switch {
	case x.hasEndpointToken && s.options.EndpointTokens != nil:
		return s.readEndpointToken(x, endpointToken)
	case s.options.Signatures != nil:
		return s.readSignature(x)
	case s.options.Tokens != nil:
		return s.checkToken(x)
	}
	return nil
}

// admit checks the origin, Host, TLS, URL length and shutdown state before any work is
// done. It returns nil if the request may proceed.
func (ex *Exchange) admit() *Rejection {
	s := ex.server
	if !s.options.APIChecksOrigin {
		if !ex.admitOrigin() && !followsLink(ex.Request) {
			return crossSite
		}
		if !IsHost(ex.peer.host) {
			return badHost
		}
	}

	if s.draining.Load() && !s.keepsPort.Load() {
		return stopping
	}
	if len(ex.Request.RequestURI) > s.limits.MaxHeader {
		return longURL(s.limits.MaxHeader)
	}
	if ex.lacksRequiredTLS() {
		return tlsRequired
	}

	if s.options.APIChecksOrigin {
		return nil
	}
	return ex.checkReadWithoutOrigin() // last, because an API may overrule it
}

// reject has the API write the rejection.
func (ex *Exchange) reject(r *Rejection) {
	ex.rejection = r
	ex.server.options.API.Reject(ex, r)
}

// Host returns the host[:port] that the caller used to reach the server.
func (ex *Exchange) Host() string { return ex.peer.host }

// BaseURL returns the prefix of this server's URLs for the caller, such as
// "http://localhost:9324", with no trailing slash.
func (ex *Exchange) BaseURL() string { return ex.conn.baseURLOf(ex.server, ex.peer) }

// Waiting records that the request starts or stops waiting, for example for messages.
// Waiting does not count as working time.
func (ex *Exchange) Waiting(waits bool) {
	if ex.working != waits {
		return
	}

	ex.working = !waits
	now := ex.server.work.now()
	if waits {
		ex.worked += now - ex.resumed
		ex.server.work.leave(now)
		return
	}
	ex.resumed = now
	ex.server.work.enter(now)
}

// IgnoreDisconnect disables disconnect detection for a request that neither receives nor waits for messages. This
// saves CPU time, but the request continues if the client disconnects. Call it before reading the body.
func (ex *Exchange) IgnoreDisconnect() {
	if ex.Request.ContentLength != 0 {
		ex.conn.unwatch(ex.start)
	}
}

// undo releases the messages that the request received by calling ex.Undo, if set, at most once. The call
// has its own timeout and runs even if the request was canceled.
func (ex *Exchange) undo() {
	release := ex.Undo
	if release == nil {
		return
	}
	ex.Undo = nil
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ex.Request.Context()), undoTimeout)
	defer cancel()
	release(ctx)
}

// recoverPanic logs a panic, undoes the request and responds with an internal error. If the response has
// already begun, it aborts the connection.
func (ex *Exchange) recoverPanic() {
	recovered := recover()
	if recovered == nil {
		return
	}

	ex.aborted = ex.written
	if err, ok := recovered.(error); ok && errors.Is(err, http.ErrAbortHandler) { // the API aborts its own response
		ex.undo()
		panic(recovered)
	}

	ex.server.log.LogAttrs(context.WithoutCancel(ex.Request.Context()), slog.LevelError, "request panicked",
		slog.String("request_id", ex.ID),
		slog.String("action", ex.Entry.Action),
		slog.String("region", ex.Caller.Region),
		slog.String("account", ex.Caller.Account),
		slog.Any("panic", recovered),
		slog.String("stack", string(debug.Stack())))

	// A second panic, in the undo or the rejection, is left to net/http, which closes the
	// connection.
	ex.undo()
	if ex.written {
		panic(http.ErrAbortHandler)
	}
	ex.reject(internal)
}

// finish releases the request's resources and logs it.
func (ex *Exchange) finish() {
	ex.conn.watch()
	if ex.conn != nil {
		ex.conn.isReused = true
	}
	ex.Waiting(true) // in case a panic skipped Write

	ex.memoryMu.Lock()
	ex.ended = true
	ex.server.memory.release(ex.reservedBytes)
	ex.memoryMu.Unlock()
	ex.releaseUnverified()

	// If the API wrote nothing, net/http sends an empty response, which needs this header too.
	if !ex.written && !ex.clientGone && !ex.keepsConnection() {
		ex.SetHeader("Connection", "close")
	}

	ex.server.options.LimitLog.Record(engine.LimitOf(ex.Entry.Cause))
	ex.record()
	ex.writeAudit()
	ex.writeLog()

	if ex.clientGone {
		// Otherwise net/http would send an empty 200, which a half-closed client would take
		// for success.
		panic(http.ErrAbortHandler)
	}
}
