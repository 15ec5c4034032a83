package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"queues/engine"
)

// transferBytes is the memory of one streamed body: a chunk, and the store's copy of it.
const transferBytes = 2 * engine.ChunkBytes

// ErrRejected is returned by the reader of [Exchange.Upload] if the upload fails. [Exchange.Rejection]
// returns the reason.
var ErrRejected = errors.New("the server has rejected the request")

// Rejection returns why the server has rejected the request; nil if it has not.
func (ex *Exchange) Rejection() *Rejection { return ex.rejection }

// BeginTransfer reserves memory for a streamed upload or download of length bytes. A negative length means
// unknown. Call it instead of Body, and only after authentication, because signatures are not verified
// against streamed bodies.
func (ex *Exchange) BeginTransfer(length int64) *Rejection {
	needed := int64(transferBytes)
	if length >= 0 {
		needed = 2 * min(length, engine.ChunkBytes)
	}
	if ex.rejection == nil && !ex.server.memory.reserveBody(needed) {
		ex.rejection = noMemory
	}

	if ex.rejection == nil {
		ex.reservedBytes += needed
		ex.markAccepted()
		ex.HoldConnection() // the transfer proceeds even if the connection must close afterwards
		ex.Waiting(false)
	}
	return ex.rejection
}

// Upload returns a reader for the request body, which fails with [ErrRejected] if the body is empty,
// incomplete or too slow. The client has Limits.BodyTimeout for each MiB. The first read responds to
// "Expect: 100-continue". Call done before responding.
func (ex *Exchange) Upload() (body io.Reader, done func()) {
	u := &upload{exchange: ex, control: http.NewResponseController(ex.w)}
	// A deadline in the past interrupts a blocked read. A closed connection rejects it, but has no read to
	// interrupt.
	return u, ex.onAbort(func() { _ = u.control.SetReadDeadline(time.Unix(1, 0)) })
}

// onAbort arranges for abort to be called if shutdown cancels streamed transfers before done is called.
func (ex *Exchange) onAbort(abort func()) (done func()) {
	called := make(chan struct{})
	stop := context.AfterFunc(ex.server.transfers, func() {
		defer close(called)
		abort()
	})
	return func() {
		if !stop() {
			<-called // the connection may soon serve another request
		}
	}
}

// upload reads a streamed request body with a timeout for each MiB.
type upload struct {
	exchange *Exchange
	control  *http.ResponseController
	// waited is the time spent waiting for the current MiB, and bytes is how much of it has arrived.
	waited time.Duration
	bytes  int
	begun  bool
}

func (u *upload) Read(p []byte) (int, error) {
	x := u.exchange
	began := time.Now()
	if !x.unread {
		return 0, u.end()
	}

	_ = u.control.SetReadDeadline(began.Add(x.server.limits.BodyTimeout - u.waited))
	n := 0
	err := x.server.transfers.Err() // check after setting the deadline, which could undo an abort
	if err == nil {
		x.Waiting(true)
		n, err = x.Request.Body.Read(p)
		x.Waiting(false)
	}

	u.begun = u.begun || n > 0
	u.bytes += n
	u.waited += time.Since(began)
	if u.bytes >= 1<<20 {
		u.bytes = 0
		u.waited = 0
		x.worked = 0 // do not log a long transfer as a slow request
	}

	switch {
	case err == nil:
		return n, nil
	case errors.Is(err, io.EOF):
		_ = u.control.SetReadDeadline(time.Time{}) // as in readBody
		x.unread = false
		return n, u.end()
	case x.server.transfers.Err() != nil:
		x.rejection = transferAborted
	case errors.Is(err, os.ErrDeadlineExceeded):
		x.rejection = slowBody
	default:
		x.rejection = brokenBody
	}
	return n, ErrRejected
}

// end returns io.EOF, or rejects the request and returns ErrRejected if the body was empty.
func (u *upload) end() error {
	if u.begun {
		return io.EOF
	}
	u.exchange.rejection = emptyBody
	return ErrRejected
}

// Download streams a response that write produces in pieces of up to 1 MiB. The client has
// Limits.WriteTimeout for each piece. The first write calls begin, which sets the headers and returns the
// status. If write fails before then, Download returns the error for the API to report. If it fails later,
// Download panics with [http.ErrAbortHandler] to close the connection.
func (ex *Exchange) Download(begin func() (status int), write func(io.Writer) error) error {
	defer ex.onAbort(func() {
		if ex.conn != nil {
			_ = ex.conn.Close()
		}
	})()

	err := write(&download{exchange: ex, w: ex.Stream(), begin: begin})
	if err == nil || !ex.written {
		return err
	}

	ex.clientGone = ex.clientGone || ex.Request.Context().Err() != nil
	if !ex.clientGone {
		ex.Entry.Code = "cut_off"
		ex.Entry.Text = "The body could not be read to its end."
		ex.Entry.Cause = err
		if engine.ErrorCode(err) == engine.Internal {
			ex.status = http.StatusInternalServerError // for the log
		}
	}
	panic(http.ErrAbortHandler)
}

// download writes a streamed response, and delays the header until the first write.
type download struct {
	exchange *Exchange
	w        http.ResponseWriter
	begin    func() int
}

func (d *download) Write(p []byte) (int, error) {
	if !d.exchange.written {
		d.w.WriteHeader(d.begin())
	}
	d.exchange.Waiting(true)
	defer d.exchange.Waiting(false)
	d.exchange.worked = 0 // do not log a long transfer as a slow request
	n, err := d.w.Write(p)
	d.exchange.clientGone = err != nil
	return n, err
}
