package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
)

// The exit codes.
const (
	exitOK = 0
	// exitFailed means that the command failed, or that a check found corruption.
	exitFailed = 1
	// exitUsage means that the command line or the environment is wrong. Nothing was changed.
	exitUsage = 2
	// exitNotChecked means that a check could not run.
	exitNotChecked = 3
)

// exitError is a failure with an exit code of its own.
type exitError struct {
	error
	code int
}

func (e *exitError) Unwrap() error { return e.error }

// exitCode returns the exit code for the result of a command.
func exitCode(err error) int {
	if err == nil {
		return exitOK
	}
	if e, ok := errors.AsType[*exitError](err); ok {
		return e.code
	}
	return exitFailed
}

// usage returns a formatted error with the exit code exitUsage.
func usage(format string, args ...any) error {
	return &exitError{error: fmt.Errorf(format, args...), code: exitUsage}
}

// require returns the formatted error unless ok.
func require(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// printLines prints each line of the texts after the program's name. It escapes them, because errors
// can quote an untrusted project. It ignores write errors, because there is nowhere to report them.
func printLines(w io.Writer, texts ...string) {
	for _, text := range texts {
		for line := range strings.Lines(text) {
			line = strings.TrimSuffix(line, "\n")
			line = strings.ReplaceAll(line, "\t", "  ")
			_, _ = fmt.Fprintf(w, "queues: %s\n", terminal.Escape(line))
		}
	}
}
