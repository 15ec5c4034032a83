package cli

import (
	"os"
	"path/filepath"
	"testing"

	"queues/cmd/queues/dev"
	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/gateway/gatewaytest"
)

// Short names for the helpers that most tests call.
var (
	execute  = servertest.Execute
	wantExit = servertest.WantExit
	noErrors = servertest.NoErrors
)

// running is a started server.
type running struct {
	*server.Server
	*servertest.Runner
}

// onFreePorts returns a configuration for tests.
func onFreePorts(t *testing.T) server.Config {
	t.Helper()
	return server.Config{
		Listen:   "127.0.0.1:0",
		Admin:    "127.0.0.1:0",
		Data:     filepath.Join(t.TempDir(), "data"),
		Sync:     "off",
		LogLevel: "debug",
	}
}

// run starts a server and stops it after the test.
func run(t *testing.T, c server.Config) *running {
	t.Helper()
	if c.Data != "" && !c.Dev { // copying an empty store is much quicker than migrating one
		noErrors(t, os.MkdirAll(c.Data, 0o700))
		sqlitetest.Prepare(t, c.Data)
	}

	out := &gatewaytest.Log{}
	c.Output = out
	a, err := newServer(c)
	if err != nil {
		t.Fatal(err)
	}

	return &running{Server: a, Runner: servertest.Start(t, a, out)}
}

func withConfigFile(t *testing.T, text string) server.Config {
	c := onFreePorts(t)
	c.ConfigFile = filepath.Join(t.TempDir(), "queues.yaml")
	noErrors(t, servertest.SaveText(c.ConfigFile, text))
	return c
}

// newServer opens a server, through package dev if it has the test bench.
func newServer(c server.Config) (*server.Server, error) {
	if c.TestBench {
		return dev.New(dev.Config{Config: c})
	}
	return server.New(c)
}
