package datafile

import (
	"errors"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// Advice for error messages.
const (
	adviceRestore = "restore a backup with \"queues backup restore\""
	// AdviceCorrupt tells the operator what to do about the corrupt data of a stopped server. It begins with a
	// verification, because a failed read looks like corruption too.
	AdviceCorrupt = `run "queues backup verify DIR", and start the server again if that finds nothing; ` +
		`otherwise copy the intact messages with "queues backup restore --salvage DIR --data NEW_DIR", and restore a backup only if that refuses`
	adviceEmpty = "to start without data, use another directory or empty this one"
)

// unusable returns a DataUnusable error.
func unusable(text string, err error) error {
	return &engine.Error{Code: engine.DataUnusable, Text: text, Err: err}
}

// corrupt returns a DataCorrupt error.
func corrupt(text string, err error) *engine.Error {
	return &engine.Error{Code: engine.DataCorrupt, Text: text, Advice: AdviceCorrupt, Err: err}
}

// Incomplete returns the error for a data file that lacks required data.
func Incomplete(path string, err error) error {
	return corrupt("the data in "+path+" is incomplete", err)
}

// errWrongType is SQLITE_CONSTRAINT_DATATYPE. Our statements bind only the types of their columns, so it means that an
// update has found another type in a row whose header is damaged.
//
// https://www.sqlite.org/rescode.html#constraint_datatype
var errWrongType = sqlite3.ErrConstraint.Extend(12)

// IsCorrupt reports whether a failure means that the data is corrupt.
func IsCorrupt(err error) bool {
	e, ok := errors.AsType[sqlite3.Error](err)
	return ok && (e.Code == sqlite3.ErrCorrupt || e.Code == sqlite3.ErrNotADB || e.ExtendedCode == errWrongType)
}

// openError converts a failure to open the data file at path to an [engine.Error] that says what to do.
func openError(path string, err error) error {
	if errors.As(err, new(*engine.Error)) {
		return err
	}

	text := "the data in " + path + " cannot be used: check that this user may read and write there and that the disk has free space"
	if sqlitedb.IsDiskFull(err) {
		text = "the disk is full, and opening the data in " + path + " needs free space: free some space, then restart the server"
	}
	if e, ok := errors.AsType[sqlite3.Error](err); ok {
		switch e.Code {
		case sqlite3.ErrNotADB:
			text = "the file " + path + " is not a database, or its header is corrupt: use another directory, or " + adviceRestore
		case sqlite3.ErrCorrupt:
			return corrupt("the file "+path+" is corrupt", err)
		case sqlite3.ErrBusy, sqlite3.ErrLocked:
			text = "the file " + path + " is locked by another program: stop that program"
		}
	}
	return unusable(text, err)
}
