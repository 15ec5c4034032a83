package awsapi_test

import (
	"log/slog"
	"testing"

	"go.uber.org/goleak"
)

// discard is the log of tests that read none.
var discard = slog.New(slog.DiscardHandler)

// net/http waits half a second when it closes a connection, to deliver the last
// response.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}
