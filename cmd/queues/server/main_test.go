package server_test

import (
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
)

// net/http waits half a second when it closes a connection, to deliver the last
// response.
func TestMain(m *testing.M) {
	// The developer's own region must not reach the commands.
	for _, name := range []string{"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"} {
		os.Unsetenv(name)
	}
	profiles, _ := filepath.Abs("testdata/aws-config")
	os.Setenv("AWS_CONFIG_FILE", profiles)
	os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // an upstream must not look for the machine's credentials
	server.Execute = cli.Execute
	server.AddTestBench = func(c server.Config) (server.Config, error) { return dev.Config{Config: c}.Build() }
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}
