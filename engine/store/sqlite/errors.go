package sqlite

import (
	"errors"
	"fmt"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
)

// storageError is a failure of the database in the middle of a transaction. It
// never leaves the package: the writer turns it into a domain error.
type storageError struct {
	// point names what failed, such as "commit" or "statement:send.messages".
	point string
	err   error
}

func (e *storageError) Error() string { return e.point + ": " + e.err.Error() }

func (e *storageError) Unwrap() error { return e.err }

// unavailable is the error of a call that did nothing because the database
// failed.
func unavailable(err error) error {
	text := "the store cannot do it just now; nothing was done, try again"
	if e, ok := errors.AsType[sqlite3.Error](err); ok {
		switch e.Code {
		case sqlite3.ErrFull:
			text = "the disk is full; nothing was done, free some space and try again"
		case sqlite3.ErrBusy:
			text = "another program has locked the data file; nothing was done, end that program and try again"
		}
	}
	return &engine.Error{Code: engine.Unavailable, Text: text, Err: err}
}

// outcomeUnknown returns the error of a call that may or may not have happened.
func outcomeUnknown(text string, err error) error {
	return &engine.Error{Code: engine.OutcomeUnknown, Text: text, Err: err}
}

func errClosed() error {
	return &engine.Error{Code: engine.Closed, Text: "the store is closed"}
}

func errQueueNotFound() error {
	return &engine.Error{Code: engine.QueueNotFound, Text: "the queue does not exist"}
}

func errMessageGone() error {
	return &engine.Error{Code: engine.MessageGone, Text: "the queue has no such message"}
}

func internal(format string, args ...any) error {
	return &engine.Error{Code: engine.Internal, Text: fmt.Sprintf(format, args...)}
}
