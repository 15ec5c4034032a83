package app

import (
	"queues/engine"
	"queues/gateway/admin/testbench"
)

// benchStore returns the store as the engine sees it. Only the test bench puts anything
// between the two.
func (a *App) benchStore() engine.Store {
	var s engine.Store = a.store
	if !a.config.TestBench {
		return s
	}
	return a.faults.Store(s)
}

// testBench makes what the admin port serves under /test/; nil under "queues serve".
func (a *App) testBench() *testbench.Bench {
	if !a.config.TestBench {
		return nil
	}
	o := testbench.Options{
		Engine: a.engine, Home: engine.Namespace{Account: a.config.Account, Region: a.config.Region}, Endpoint: a.endpoint, Log: a.log,
		Faults: a.faults,
	}
	o.Clock, o.KeepTime = a.config.testClock(), a.keepTime
	return testbench.New(o)
}
