package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/jackc/pgx/v5/pgconn"

	"queues/engine"
	"queues/engine/store"
)

// The SQLSTATE codes that the driver handles specially.
const (
	stateReadOnly              = "25006"
	stateIdleTooLong           = "25P03"
	stateBadPassword           = "28P01"
	stateInsufficientPrivilege = "42501"
	stateNoTable               = "42P01"
	stateDiskFull              = "53100"
	stateLockTimeout           = "55P03"
)

const textMissingPermission = "this node's role lacks a permission in the database; see the node's log"

var errDiskFull = fmt.Errorf("%w; nothing was done, free some space for the database", engine.ErrDiskFull)

// sqlState returns the SQLSTATE code of a PostgreSQL error, or "" for any other error.
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// sqlClass returns the first two characters of [sqlState].
func sqlClass(err error) string {
	state := sqlState(err)
	return state[:min(2, len(state))]
}

// isConnectionError reports whether the connection has failed, rather than a statement.
func isConnectionError(err error) bool {
	_, network := errors.AsType[net.Error](err)
	return network || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, pgconn.ErrConnClosed)
}

// retryable reports whether nothing happened and a retry on a new connection
// may succeed. It accepts errors from inside [driver.withConn] and those it returns.
// Timeouts are not retried.
func retryable(err error) bool {
	if e, ok := errors.AsType[*engine.Error](err); ok && e.Code != engine.Unavailable {
		return false
	}
	if errors.Is(err, errNoConnection) || errors.Is(err, context.DeadlineExceeded) {
		return false
	}

	switch sqlClass(err) {
	case "08", "40", "57": // connection, deadlock, shutdown
		return true
	}
	return isConnectionError(err) || sqlState(err) == stateReadOnly || sqlState(err) == stateIdleTooLong
}

// isOutage reports whether err shows that the database is unhealthy. That excludes retryable errors,
// locked queues, and errors without a cause, which are this node's own rejections or conflicts with other
// nodes.
func isOutage(err error) bool {
	e, ok := errors.AsType[*engine.Error](err)
	if !ok || isLocked(err) {
		return false
	}
	if e.Code == engine.OutcomeUnknown {
		return true
	}
	return e.Code == engine.Unavailable && e.Err != nil && !retryable(err)
}

// classify wraps a database error in an [engine.Error] with the code Unavailable or Internal. It returns
// nil and existing engine errors unchanged. The failed operation must have had no effect.
func classify(err error) error {
	if _, ok := errors.AsType[*engine.Error](err); ok || err == nil {
		return err
	}

	switch sqlState(err) {
	case stateDiskFull:
		return fmt.Errorf("%w: %w", errDiskFull, err)
	case stateReadOnly, stateIdleTooLong, stateInsufficientPrivilege, stateNoTable:
		return unavailable(err)
	}
	switch sqlClass(err) {
	case "08", "28", "3D", "40", "53", "55", "57", "58":
		return unavailable(err)
	case "XX":
		return unavailable(fmt.Errorf("%w: %w", store.ErrCorrupt, err))
	}

	if isConnectionError(err) || errors.Is(err, context.Canceled) {
		return unavailable(err)
	}
	return &engine.Error{Code: engine.Internal, Text: "the store has failed", Err: err}
}

// unavailable wraps err in an Unavailable error whose text is safe to show to clients. Host and role names
// appear only in the cause.
func unavailable(err error) error {
	text := "the database is temporarily unavailable; nothing was done, try again"
	switch {
	case sqlClass(err) == "28":
		text = "the database rejected this node's login; check its password and pg_hba.conf"
	case sqlState(err) == stateInsufficientPrivilege:
		text = textMissingPermission
	case errors.Is(err, errNoConnection):
		text = "this node has no connection to the database; see the node's log"
	}

	if retryable(err) || isConnectionError(err) || errors.Is(err, errNoConnection) {
		err = store.UnreachableError{Err: err}
	}
	return &engine.Error{Code: engine.Unavailable, Text: text, Err: err}
}

func outcomeUnknown(text string, err error) error {
	return &engine.Error{Code: engine.OutcomeUnknown, Text: text, Err: err}
}

func unusable(text string, err error) error {
	return &engine.Error{Code: engine.DataUnusable, Text: text, Err: err}
}

func internal(format string, args ...any) error {
	return &engine.Error{Code: engine.Internal, Text: fmt.Sprintf(format, args...)}
}
