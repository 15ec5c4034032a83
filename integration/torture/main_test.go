//go:build linux

package main

import (
	"context"
	"os"
	"sync"
	"testing"

	"queues/engine/base/envtest"
)

// builtBinary builds the real server once for all tests.
var builtBinary func() (string, error)

func TestMain(m *testing.M) {
	envtest.ResetUmask()

	dir, err := os.MkdirTemp("", "queues-torture-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	builtBinary = sync.OnceValues(func() (string, error) { return build(context.Background(), dir) })
	m.Run()
}

// serverBinary returns the path of the real server.
func serverBinary(t *testing.T) string {
	t.Helper()
	path, err := builtBinary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}
