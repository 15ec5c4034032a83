package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/mattn/go-sqlite3"

	"queues/engine"
	"queues/engine/base/shell"
	"queues/engine/store/sqlite"
)

// maxFindings limits the lines below the summary.
const maxFindings = 10

// notChecked wraps err with the exit code exitNotChecked, which means that verification could not run, not
// that the data is corrupt.
func notChecked(err error) error { return &exitError{err, exitNotChecked} }

// explainCheckError turns the error from verifying a backup file or data directory into a summary with
// advice, followed by the findings. It returns err itself if that is nil or only lists corrupt messages.
func explainCheckError(path string, isDirectory bool, err error) error {
	switch {
	case err == nil, errors.As(err, new(*engine.CorruptMessagesError)):
		return err
	case errors.Is(err, context.Canceled):
		return notChecked(fmt.Errorf("%s: the check was interrupted", path))
	case isDirectory && noData(path, err):
		return notChecked(fmt.Errorf("there is no data in %s", path))
	case preventedCheck(err), !isDirectory && hasWAL(path):
		return notChecked(fmt.Errorf("%s could not be checked: %w", path, err))
	}

	var head string
	switch {
	case isDirectory && isCorruption(err):
		head = `is corrupt; copy its intact messages with "queues backup restore --salvage ` + shell.Quote(path) + ` --data NEW_DIR", and restore a backup only if that refuses`
	case isDirectory:
		head = "is incomplete, and a server cannot start with it"
	case isCorruption(err):
		head = `is corrupt and cannot be restored; create a new backup, and if that is corrupt too, see "queues help backups" to salvage the server's data`
	default:
		head = "is not a complete backup and cannot be restored; create a new backup"
	}
	return withFindings(path+" "+head, err)
}

// withFindings returns an error with the summary head, followed by up to maxFindings findings from err.
func withFindings(head string, err error) error {
	lines := findings(err)
	if more := len(lines) - maxFindings; more > 0 {
		lines = append(lines[:maxFindings], fmt.Sprintf("and %d more", more))
	}
	return fmt.Errorf("%s\n  %s", head, strings.Join(lines, "\n  "))
}

// preventedCheck reports whether err prevented the check, rather than being a finding.
func preventedCheck(err error) bool {
	switch engine.ErrorCode(err) {
	case engine.DataInUse, engine.DataNewer, engine.DataForeign:
		return true
	}
	if errors.Is(err, fs.ErrPermission) {
		return true
	}

	e, ok := errors.AsType[sqlite3.Error](err)
	if !ok {
		return false
	}
	switch e.Code {
	case sqlite3.ErrBusy, sqlite3.ErrLocked, sqlite3.ErrCantOpen, sqlite3.ErrPerm, sqlite3.ErrAuth,
		sqlite3.ErrReadonly, sqlite3.ErrNomem, sqlite3.ErrFull, sqlite3.ErrIoErr:
		return true
	}
	return false
}

// isCorruption reports whether err means corrupt data: a finding, which has no code, or
// SQLite's own corruption error.
func isCorruption(err error) bool {
	if e, ok := errors.AsType[sqlite3.Error](err); ok && e.Code == sqlite3.ErrCorrupt {
		return true
	}
	e, ok := errors.AsType[*engine.Error](err)
	return !ok || e.Code == engine.DataCorrupt
}

// noData reports whether err is SQLite's "cannot open" error and dir has no data file.
func noData(dir string, err error) bool {
	if _, err := os.Lstat(filepath.Join(dir, sqlite.DataName)); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	e, ok := errors.AsType[sqlite3.Error](err)
	return ok && e.Code == sqlite3.ErrCantOpen
}

// hasWAL reports whether path has a non-empty WAL. Such a file must be checked with its
// directory.
func hasWAL(path string) bool {
	info, err := os.Stat(path + "-wal")
	return err == nil && info.Size() > 0
}

// findings flattens the possibly joined errors of a check into lines of text.
func findings(err error) []string {
	if all, ok := err.(interface{ Unwrap() []error }); ok {
		var lines []string
		for _, one := range all.Unwrap() {
			lines = append(lines, findings(one)...)
		}
		return lines
	}

	text := err.Error()
	if e, ok := err.(*engine.Error); ok { //nolint:errorlint // this very one
		// Omit the error's advice, which is to run this check.
		text = e.Text
		if e.Err != nil {
			text += ": " + e.Err.Error()
		}
	}
	return strings.Split(strings.TrimSpace(text), "\n")
}
