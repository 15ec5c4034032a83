package sqlite

import (
	"context"
	"errors"
	"fmt"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const textDiskFull = "the disk is full; nothing was done, free some space and try again"

// errWrongRow means that an index is damaged. SQLite itself does not compare an index entry with its row.
var errWrongRow = fmt.Errorf("an index leads to the wrong row: %w", rules.ErrMissing)

// errShortRow means that a row's header is damaged, so that SQLite reads its last columns as NULL. Without its content,
// the message would look deleted.
var errShortRow = fmt.Errorf("%w: a message's row ends before its body", rules.ErrCorrupt)

// errEmptyGroup means that a group's row is damaged, because a commit deletes the row of an empty group. A new message
// would overtake the group's other messages.
var errEmptyGroup = fmt.Errorf("%w: a stored group counts no messages", rules.ErrCorrupt)

// storageError wraps the failure of a database operation. Callers outside the store see it only as the
// cause of an [engine.Error].
type storageError struct {
	// point names what failed, such as "commit" or "statement:messages.insert".
	point string
	err   error
}

func (e *storageError) Error() string { return e.point + ": " + e.err.Error() }

func (e *storageError) Unwrap() error { return e.err }

// Is matches [store.ErrCorrupt] for corruption and [engine.ErrDiskFull] for a full disk. The store checks
// for these errors because they may affect only one of the calls in a transaction.
func (e *storageError) Is(target error) bool {
	if target == store.ErrCorrupt {
		return datafile.IsCorrupt(e.err)
	}
	return target == engine.ErrDiskFull && sqlitedb.IsDiskFull(e.err)
}

// isCorruption reports whether SQLite has found a damaged page, or the driver or the rules have found a damaged row.
func isCorruption(err error) bool { return datafile.IsCorrupt(err) || errors.Is(err, store.ErrCorrupt) }

// isRejection reports whether err is a rejected or canceled request, as opposed to a storage failure.
func isRejection(err error) bool {
	if errors.As(err, new(*storageError)) {
		return false
	}
	return errors.As(err, new(*engine.Error)) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// severityOf classifies a failure. An error that did not come from the database, such as a recovered
// panic, is attributed to the call, unless it shows corruption.
func severityOf(err error) sqlitedb.Severity {
	if isCorruption(err) {
		return sqlitedb.Transient
	}
	if !errors.As(err, new(*storageError)) {
		return sqlitedb.CallAtFault
	}
	return sqlitedb.SeverityOf(err)
}

// unavailable wraps a database failure in an Unavailable error, which tells the caller that nothing
// changed and a retry is safe.
func unavailable(err error) error {
	text := "the store is temporarily unavailable; nothing was done, try again"
	if e, ok := errors.AsType[sqlite3.Error](err); ok {
		switch e.Code {
		case sqlite3.ErrFull:
			text = textDiskFull
		case sqlite3.ErrBusy:
			text = "another program has locked the data file; nothing was done, stop that program and try again"
		}
	}
	if isCorruption(err) {
		text = "the server's data is corrupt; nothing was done, see the server's log"
	}
	return &engine.Error{Code: engine.Unavailable, Text: text, Err: err}
}

// outcomeUnknown returns the error for a call that may or may not have been committed.
func outcomeUnknown(text string, err error) error {
	return &engine.Error{Code: engine.OutcomeUnknown, Text: text, Err: err}
}

func internal(err error) error {
	return &engine.Error{Code: engine.Internal, Text: "the store has failed; nothing was done", Err: err}
}
