// Package integration holds black-box tests: what users of the real AWS SDK,
// of old clients and of plain HTTP see of a running server.
//
// Principles:
//
//   - A test body runs in both protocols, and against the server in two places:
//     in the test's own process inside a time bubble, where every wait is over
//     at once and time is exact, and as the real binary in a process of its
//     own. Tests that wait long run in bubbles only.
//   - Tests speak to the server through its sockets alone.
//   - Nothing sleeps outside a bubble. A test that waits, waits for an event.
//   - Names of accounts and queues are the test's own, so that tests can share
//     a server and run in any order.
//   - With -short the protocols take turns, loops are shorter, and tests that
//     need no clock share one server.
//
// A file's name begins with its subject:
//
//   - sqs_: an action or feature of SQS, with its facts, bug reports, known
//     differences and other tests.
//   - queuesapi_: the capabilities of the Queues API, most of them also over SQS.
//   - server_: starting, stopping, crashing and overloading the server.
//   - access_, push_, subscription_, lambda_: these features.
//   - storm_: all actions at once, against a model.
//   - wireforms_: requests as clients send them that cannot be run here.
//   - catalog_: the numbered lists of bug reports, demands and capabilities. They run
//     the entries that the other files hold.
//   - helpers_: servers, clients and checks. They hold no test.
package integration

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"
)

var (
	targetURL = flag.String("target-url", "", "run against the server at this URL in place of the binary built from this tree")
	seedFlag  = flag.Uint64("seed", 0, "seed of the randomised tests; 0 takes a new one")
)

// atOnce is how many tests run at once: most wait for a server, or for time to
// pass there.
const atOnce = "8"

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", atOnce) // the command line has the last word
	flag.Parse()
	os.Exit(run(m))
}

// run runs the tests and then looks for what they left behind.
func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "queues-integration-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binaryDir = dir
	var code int
	if *storeURL == "" {
		code = m.Run()
	} else if code, err = runOverStore(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	if err := errors.Join(shared.stop(), sharedInProcess.stop()); err != nil {
		fmt.Fprintln(os.Stderr, "stopping the shared servers:", err)
		code = max(code, 1)
	}
	if err := goleak.Find(); err != nil && code == 0 {
		fmt.Fprintln(os.Stderr, "goroutines left behind:", err)
		code = 1
	}
	return code
}
