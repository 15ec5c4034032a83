package dev_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/dev"
)

// net/http waits half a second when it closes a connection, to deliver the last
// response.
func TestMain(m *testing.M) {
	// The developer's own region must not reach the commands.
	for _, name := range []string{"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"} {
		os.Unsetenv(name)
	}
	os.Setenv("AWS_CONFIG_FILE", os.DevNull)
	dev.Execute = cli.Execute
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}
