package sqlitedb

import (
	"errors"

	"github.com/mattn/go-sqlite3"

	"queues/engine/base/system"
)

// Severity classifies a failure by its consequences.
type Severity uint8

const (
	// Transient means that the transaction is undone and the next one may succeed.
	Transient Severity = iota
	// CallAtFault means that one request of the transaction is at fault, not the database.
	CallAtFault
	// OutcomeUnknown means that the transaction may be on disk although it failed.
	OutcomeUnknown
	// Fatal means that the state on disk is unknown.
	Fatal
)

// SeverityOf classifies an error by its type and SQLite code.
func SeverityOf(err error) Severity {
	if errors.As(err, new(*SyncError)) {
		return Fatal
	}

	e, ok := errors.AsType[sqlite3.Error](err)
	if !ok {
		return Transient
	}
	switch e.ExtendedCode {
	case sqlite3.ErrIoErrFsync, sqlite3.ErrIoErrDirFsync:
		return Fatal
	case sqlite3.ErrIoErrSHMMap, sqlite3.ErrIoErrSHMSize, sqlite3.ErrIoErrSHMLock, sqlite3.ErrIoErrSHMOpen:
		return OutcomeUnknown
	}

	switch e.Code {
	case sqlite3.ErrTooBig, sqlite3.ErrConstraint, sqlite3.ErrMismatch, sqlite3.ErrRange, sqlite3.ErrMisuse:
		return CallAtFault
	case sqlite3.ErrNomem:
		return OutcomeUnknown
	}
	return Transient
}

// IsDuplicateKey reports whether err means that a primary key or a unique index already has a row's key.
func IsDuplicateKey(err error) bool {
	e, ok := errors.AsType[sqlite3.Error](err)
	return ok && (e.ExtendedCode == sqlite3.ErrConstraintPrimaryKey || e.ExtendedCode == sqlite3.ErrConstraintUnique)
}

// IsDiskFull reports whether err means that the disk or the quota is full.
func IsDiskFull(err error) bool {
	e, ok := errors.AsType[sqlite3.Error](err)
	reportedBySQLite := ok && (e.Code == sqlite3.ErrFull || system.IsDiskFull(e.SystemErrno))
	return reportedBySQLite || system.IsDiskFull(err)
}

// SyncError wraps the failure of an fsync that we called directly, rather than through SQLite. Its
// severity is [Fatal].
type SyncError struct{ Err error }

func (e *SyncError) Error() string { return e.Err.Error() }

func (e *SyncError) Unwrap() error { return e.Err }
