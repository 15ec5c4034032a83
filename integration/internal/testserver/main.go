// Package testserver starts the servers of the integration and conformance tests: in the test's process or
// from the built binary, and on SQLite or, with the flag -store, on PostgreSQL.
//
// A package that uses testserver must call [Main] from its TestMain.
package testserver

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"queues/engine/base/envtest"
)

var (
	tempDir string

	cleanupsMu sync.Mutex
	cleanups   []func() error
)

// Main runs the tests, stops the shared servers, checks for leaked goroutines, and returns the exit status.
// On PostgreSQL it skips the tests that match one of the patterns in sqliteOnly.
func Main(m *testing.M, sqliteOnly ...string) int {
	envtest.ResetUmask() // not Isolate, because the conformance tests can run on AWS

	// The tests mostly wait, so more of them can run at once than there are CPUs.
	_ = flag.Set("test.parallel", "8")
	flag.Parse()

	status, err := run(m, sqliteOnly)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return status
}

func run(m *testing.M, sqliteOnly []string) (status int, err error) {
	if StoreURL() != "" {
		if err := skipTests(sqliteOnly); err != nil {
			return 0, err
		}
		atExit(dropSchemas)
	}
	if tempDir, err = os.MkdirTemp("", "queues-integration-"); err != nil {
		return 0, err
	}
	atExit(func() error { return os.RemoveAll(tempDir) })

	status = m.Run()

	for _, cleanup := range slices.Backward(cleanups) {
		err = errors.Join(err, cleanup())
	}
	if err != nil {
		return status, err
	}
	if status != 0 {
		return status, nil
	}
	return 0, goleak.Find()
}

// skipTests adds patterns to the flag -skip.
func skipTests(patterns []string) error {
	skip := flag.Lookup("test.skip").Value
	for _, pattern := range patterns {
		if skip.String() != "" {
			pattern += "|" + skip.String()
		}
		if err := skip.Set(pattern); err != nil {
			return err
		}
	}
	return nil
}

// atExit makes Main call cleanup after the last test, in reverse order of registration.
func atExit(cleanup func() error) {
	cleanupsMu.Lock()
	defer cleanupsMu.Unlock()
	cleanups = append(cleanups, cleanup)
}

// TempDir returns a directory that is removed after the last test.
func TempDir() string { return tempDir }
