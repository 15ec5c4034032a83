package dev_test

import (
	"testing"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/internal/servertest"
	"queues/engine/base/envtest"
)

// net/http waits half a second when it closes a connection, to deliver the last
// response.
func TestMain(m *testing.M) {
	envtest.Isolate()
	servertest.Main = cli.Execute
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}
