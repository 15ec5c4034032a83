// Package tempname names the queues and topics that tests create in an account that may be real, and recognizes
// those names later.
//
// A name such as conformance-0123456789abcd-12-orders has the kind of test, a random ID, a number and an optional
// suffix. The ID is hexadecimal, so that no word in another team's name can pass for it. Its first eight digits
// identify the run, and the other six the process.
package tempname

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// RunVariable is the environment variable that gives several test processes the same result of [NewRunID].
const RunVariable = "QUEUES_TEST_RUN_ID"

var processID = cmp.Or(os.Getenv(RunVariable), NewRunID()) + NewRunID()[:6]

// Conformance and Migration start the names of this process. A number must follow them.
var (
	Conformance = "conformance-" + processID + "-"
	Migration   = "queues-test-" + processID + "-"
)

// NewRunID returns eight random hexadecimal digits.
func NewRunID() string {
	id := make([]byte, 4)
	_, _ = rand.Read(id) // it never fails
	return hex.EncodeToString(id)
}

var namePattern = regexp.MustCompile(`^(?:conformance|queues-test)-([0-9a-f]{8})[0-9a-f]{6}-[0-9]+(?:[-.][\w.-]*)?$`)

// RunOf returns the ID of the run that created a queue or topic, or "" if no test did. resource is a name, a URL or an ARN.
func RunOf(resource string) string {
	found := namePattern.FindStringSubmatch(resource[strings.LastIndexAny(resource, "/:")+1:])
	if found == nil {
		return ""
	}
	return found[1]
}

// LeftBehind returns the failure of a test that could not delete the queue or topic with this URL or ARN.
func LeftBehind(resource string, cause error) error {
	return fmt.Errorf("%s was left behind: %w", resource, cause)
}

var leftBehindPattern = regexp.MustCompile(`(\S+) was left behind: `)

// FindLeftBehind returns the URL or ARN in a line of output that has a [LeftBehind] error, and otherwise "".
func FindLeftBehind(line string) string {
	found := leftBehindPattern.FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	return found[1]
}
