package server_test

import (
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/dev"
	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/engine/base/envtest"
)

// net/http waits half a second when it closes a connection, to deliver the last
// response.
func TestMain(m *testing.M) {
	envtest.Isolate()
	profiles, _ := filepath.Abs("testdata/aws-config")
	os.Setenv("AWS_CONFIG_FILE", profiles)

	servertest.Main = cli.Execute
	server.AddTestBench = func(c server.Config) (server.Config, error) { return dev.Config{Config: c}.Build() }
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}
