package server

import (
	"queues/engine"
	"queues/engine/testbench/history"
	"queues/gateway/admin/testbench"
)

// benchStore returns the store as the engine sees it. The test bench is above the
// encryption, so that it sees plain text.
func (a *App) benchStore() engine.Store {
	if !a.config.TestBench {
		return a.encrypted
	}
	a.history = history.Wrap(a.encrypted, a.config.Clock)
	return a.faults.Store(a.history)
}

// testBench makes what the admin port serves under /test/; nil under "queues serve".
func (a *App) testBench() *testbench.Bench {
	if !a.config.TestBench {
		return nil
	}
	o := testbench.Options{
		Engine: a.engine, Home: a.Home(), Endpoint: a.endpoint, Log: a.log,
		Faults: a.faults,
	}
	o.Clock, o.KeepTime = a.config.testClock(), a.keepTime
	a.testState.File = a.follower
	o.History, o.Reset = a.history, a.testState.Reset
	if a.testState.Embedded != nil {
		o.Snapshots = a.testState
	}
	return testbench.New(o)
}
