package testserver

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"testing"

	"queues/integration/internal/balancer"
	"queues/integration/internal/harness"
)

// Binary returns the path of the server's executable, which the first call builds. It has the race detector
// if the tests have it. QUEUES_TEST_BINARY names an executable to use instead, because linking costs more than most tests.
func Binary(t *testing.T) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

var build = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("QUEUES_TEST_BINARY"); path != "" {
		return path, nil
	}

	ctx := context.Background()
	if err := dependOnSources(ctx); err != nil {
		return "", err
	}

	var flags []string
	if RaceEnabled() {
		flags = append(flags, "-race")
	}
	path := filepath.Join(tempDir, "queues")
	return path, harness.Build(ctx, ".", path, flags...)
})

// RaceEnabled reports whether the tests were built with the race detector.
func RaceEnabled() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// dependOnSources makes go test run the package again after any edit of the server. Its cache does not see
// what go build reads, but it does see the files that a test looks at.
func dependOnSources(ctx context.Context) error {
	sources, err := harness.Sources(ctx)
	if err != nil {
		return err
	}

	for _, path := range sources {
		if _, err := os.Stat(path); err != nil {
			return err
		}
	}
	return nil
}

// Command returns a server's process, ready to start. Its temporary files are removed even if it is killed.
func Command(program string, args ...string) *harness.Process {
	return &harness.Process{
		Args: harness.WithDefaults(append([]string{program}, args...), "--log-format=json"),
		Env:  []string{"GORACE=halt_on_error=1", "TMPDIR=" + tempDir},
	}
}

// SharedBinary returns the URL of a "queues dev" that all tests share. On PostgreSQL, the URL leads to a load
// balancer with two nodes.
func SharedBinary(t *testing.T) string {
	t.Helper()
	url, err := sharedBinary()
	if err != nil {
		t.Fatalf("starting the shared binary: %v", err)
	}
	return url
}

var sharedBinary = sync.OnceValues(func() (string, error) {
	path, err := build()
	if err != nil {
		return "", err
	}
	if StoreURL() != "" {
		return startNodes(path)
	}

	process := Command(path, "dev", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0")
	if err := process.Serve(); err != nil {
		return "", err
	}
	atExit(process.Stop)
	return process.URL(), nil
})

func startNodes(binary string) (url string, err error) {
	front, err := balancer.New()
	if err != nil {
		return "", err
	}
	atExit(front.Close)

	for _, address := range front.Nodes() {
		args := append([]string{"dev", "--listen=" + address, "--admin=127.0.0.1:0"}, StoreFlags(tempDir)...)
		node := Command(binary, args...)
		if err := node.Serve(); err != nil {
			return "", err
		}
		atExit(func() error { return errors.Join(node.Stop(), node.LoggedError()) })
	}
	return front.URL(), nil
}
