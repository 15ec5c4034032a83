// Command awsrun runs the suite "aws" for .ci/check, in the account that the AWS SDK is configured for:
//
//	awsrun PARTS COMMAND...
//
// PARTS is a list such as "aws/conformance aws/migration", and COMMAND runs those parts. Before the command, awsrun
// checks the credentials and says what will happen. It copies the output to a file in bin, without anything that
// identifies the account or its user. After the command, or after Ctrl-C, it deletes the queues and topics that
// this run has left. It deletes nothing else, because another run may be using the same account.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"queues/engine/base/envtest"
	"queues/integration/internal/harness"
	"queues/integration/internal/tempname"
)

const migration = "aws/migration"

// durations are estimates.
var durations = map[string]time.Duration{
	"aws/conformance": 20 * time.Minute,
	migration:         2 * time.Hour,
}

// timeToObject is the pause between the announcement and the start.
const timeToObject = 10 * time.Second

var errInterrupted = errors.New("the run was interrupted")

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: awsrun PARTS COMMAND...")
		os.Exit(2)
	}
	if err := run(strings.Fields(os.Args[1]), os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "awsrun:", err)
		os.Exit(1)
	}
}

func run(parts, command []string) (err error) {
	// Ctrl-C also ends a program such as tee that reads our output, and that must not end the cleanup.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	ctx, stop := untilInterrupt()
	defer stop()

	a, err := connect(ctx)
	if err != nil {
		return fmt.Errorf("nothing was created, because %w", err)
	}
	if err := a.announce(ctx, os.Stdout, parts); err != nil {
		return fmt.Errorf("nothing was created, because %w", err)
	}
	fmt.Printf("The tests start in %v. Press Ctrl-C to stop.\n", timeToObject)
	if !sleep(ctx, timeToObject) {
		return errInterrupted
	}

	// Each run has its own file, so that a repeat cannot erase the result of two hours.
	file, err := os.Create(time.Now().Format("bin/aws-20060102-150405.log"))
	if err != nil {
		return err
	}
	log := &logWriter{file: file, redactor: newRedactor(a.id, a.privateWords())}
	defer func() {
		err = errors.Join(err, log.err, file.Close())
		fmt.Printf("\nThe file %s has this output, without your credentials, account ID or user name.\n", file.Name())
	}()

	commit, _ := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty").Output() // an archive has no commit
	printf(log, "%s in %s, at commit %s, with %s on %s/%s\n",
		strings.Join(command[1:], " "), a.region, strings.TrimSpace(string(commit)), runtime.Version(), runtime.GOOS, runtime.GOARCH)

	runID := tempname.NewRunID()
	reported, testErr := runTests(ctx, log, command, []string{"AWS_REGION=" + a.region, tempname.RunVariable + "=" + runID})
	if a.endpoint != "" {
		return testErr
	}

	// The first Ctrl-C stops the tests, and the second stops the cleanup.
	cleaning, stopCleaning := untilInterrupt()
	defer stopCleaning()
	return errors.Join(testErr, a.cleanUp(cleaning, log, runID, reported))
}

// untilInterrupt returns a context that ends at the next signal.
func untilInterrupt() (context.Context, context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	return signal.NotifyContext(context.Background(), signals...)
}

// sleep reports whether it has waited for the whole duration.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// runTests runs the command until it ends or ctx does. It returns the resources that the tests could not delete.
func runTests(ctx context.Context, out io.Writer, command, env []string) (reported []string, err error) {
	// Killed tests cannot remove their temporary files.
	temp, err := os.MkdirTemp("", "queues-aws-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(temp)) }()

	tests := &harness.Process{
		Args:  command,
		Env:   slices.Concat(envtest.RealAWS(), os.Environ(), env, []string{"TMPDIR=" + temp}),
		Group: true,
		OnLine: func(line string) bool {
			printf(out, "%s\n", line)
			if resource := tempname.FindLeftBehind(line); resource != "" {
				reported = append(reported, resource)
			}
			return false
		},
	}
	if err := tests.Start(); err != nil {
		return nil, err
	}

	select {
	case <-tests.Done():
	case <-ctx.Done():
		tests.Kill()
		printf(out, "\nInterrupted.\n")
		return reported, errInterrupted
	}
	if tests.Err() != nil {
		return reported, errors.New("the tests failed")
	}
	return reported, nil
}

// printf ignores errors, because a closed terminal must not stop the cleanup, and a logWriter keeps its own.
func printf(out io.Writer, format string, args ...any) { _, _ = fmt.Fprintf(out, format, args...) }

// logWriter writes to the terminal, and a redacted copy to a file. Each write must consist of whole lines.
type logWriter struct {
	file     io.Writer
	redactor *redactor
	// err is the last error of the file.
	err error
}

func (w *logWriter) Write(lines []byte) (int, error) {
	if _, err := io.WriteString(w.file, w.redactor.redact(string(lines))); err != nil {
		w.err = err
	}
	return os.Stdout.Write(lines)
}
