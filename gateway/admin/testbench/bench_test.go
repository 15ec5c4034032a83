package testbench_test

import (
	"testing"

	"queues/cmd/queues/dev"
)

func TestInvalidRequestsAreRejected(t *testing.T) {
	e := start(t)
	e.call("GET /test/openapi.yaml", "").want(200, "Queues test bench")
	e.call("GET /test/openapi.yaml?x=1", "").want(400, "no parameter")
	e.header.Set("Origin", "https://evil.example")
	e.call("GET /test/openapi.yaml", "").want(403, "another site")
}

func TestServeHasNoBench(t *testing.T) {
	e := start(t, func(c *dev.Config) { c.TestBench = false })
	e.call("GET /test/openapi.yaml", "").want(404, "queues dev")
}
