package gateway

import (
	"errors"
	"net/http"
	"strconv"
	"time"
)

// Response is a complete response, except for API-specific headers.
type Response struct {
	Status int
	// ContentType is empty for an answer without a body.
	ContentType string
	Body        []byte
}

// SetHeader sets a response header. Unlike http.Header.Set, it keeps the name's
// spelling and avoids allocating a slice per value.
func (x *Exchange) SetHeader(name, value string) {
	if x.set == len(x.headers) {
		x.w.Header()[name] = []string{value}
		return
	}
	x.headers[x.set] = value
	x.set++
	x.w.Header()[name] = x.headers[x.set-1 : x.set : x.set]
}

// Write sends a complete response. If the client is gone, it undoes the request's
// claim. It cannot detect a client that disconnects between this write and its own
// read. If there is no memory for the response, it calls the door's Reject instead.
func (x *Exchange) Write(a Response) {
	if x.refusal == nil { // a refusal is short, and its connection may linger
		if refusal := x.ReserveResponse(len(a.Body)); refusal != nil {
			x.refuse(refusal)
			return
		}
	}
	x.Waiting(true) // now waiting for the client
	if x.isUnverified() && x.conn != nil {
		x.AllowEviction() // a client that never reads or keeps sending holds a connection too
		x.conn.servedStranger.Store(true)
	}
	x.status = a.Status
	if x.losesAnswer {
		x.gone = true
		return
	}
	// A body timeout also cancels the context, though the client is still there. If
	// messages were claimed, it is worth checking the socket too.
	if x.Request.Context().Err() != nil && x.refusal != slowBody && x.refusal != cutOff || x.Undo != nil && x.conn.hungUp() {
		x.gone = true
		x.takeBack()
		return
	}
	if a.Status != http.StatusNoContent {
		x.SetHeader("Content-Length", strconv.Itoa(len(a.Body)))
	}
	if a.ContentType != "" {
		x.SetHeader("Content-Type", a.ContentType)
	}
	x.addRetryAfter(a.Status)
	rc := http.NewResponseController(x.w)
	if x.unread {
		// Respond without waiting for the body. The connection cannot be reused, because
		// the start of the next request is unknown.
		_ = rc.EnableFullDuplex()
	}
	if x.unread || x.s.draining.Load() {
		x.SetHeader("Connection", "close")
	}
	x.written = true
	x.w.WriteHeader(a.Status)
	var err error
	if len(a.Body) > 0 && x.Request.Method != http.MethodHead {
		_, err = x.w.Write(a.Body)
	}
	// net/http buffers small responses until the handler returns, which is too late to
	// notice a failed write.
	if flushed := rc.Flush(); !errors.Is(flushed, http.ErrNotSupported) {
		err = errors.Join(err, flushed)
	}
	if err != nil {
		x.gone = true
		x.takeBack()
		return
	}
	x.Undo = nil
	if x.unread && x.refusal != cutOff {
		x.linger()
	}
}

// Stream returns a writer for a streamed response, which does not count against the
// memory budget. Limits.WriteTimeout applies to each write.
func (x *Exchange) Stream() http.ResponseWriter {
	if x.unread {
		// net/http drains any unread body before it responds.
		_ = http.NewResponseController(x.w).SetReadDeadline(time.Now().Add(x.s.limits.BodyTimeout))
	}
	return &stream{x.w, x}
}

// stream records the status of a response.
type stream struct {
	http.ResponseWriter
	x *Exchange
}

// WriteHeader begins the answer.
func (s *stream) WriteHeader(status int) {
	if !s.x.written && status >= http.StatusOK {
		s.x.addRetryAfter(status)
		s.x.status, s.x.written = status, true
	}
	s.ResponseWriter.WriteHeader(status)
}

// Write sends the header first if necessary.
func (s *stream) Write(p []byte) (int, error) {
	if !s.x.written {
		s.WriteHeader(http.StatusOK)
	}
	return s.ResponseWriter.Write(p)
}

// Unwrap is for [http.ResponseController].
func (s *stream) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// EntryOf returns the log entry of the request that w answers, or nil if w does not come
// from [Exchange.Stream].
func EntryOf(w http.ResponseWriter) *Entry {
	if s, ok := w.(*stream); ok {
		return &s.x.Entry
	}
	return nil
}
