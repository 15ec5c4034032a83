package storetest

import (
	"fmt"
	"slices"
	"testing"

	"queues/engine"
	"queues/engine/base/seedtest"
)

// Harness connects the suite to a store.
type Harness struct {
	// Open opens a store for the data set with the given name. The name is the path of an initially empty
	// directory, which a file-based store can use. The suite closes the store. It may reopen the same data
	// with another clock, or open it several times at once if Features.Nodes is set.
	Open func(t testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store
	// Check verifies the data that a closed store left, and fails the test when
	// something is wrong. It is called after every test. Nil for no check.
	Check func(t testing.TB, data string)
	// Features are what the store can do beyond the contract.
	Features Features
}

// Features select the optional parts of the suite.
type Features struct {
	// Persistent is true if data survives closing and reopening the store. It enables the restart tests.
	Persistent bool
	// Nodes, if greater than one, is how many stores the suite opens on the same data. Calls go to them in
	// round-robin order.
	Nodes int
	// ApproximateLimits is true if concurrent receives may slightly exceed the in-flight limit.
	ApproximateLimits bool
	// TextOnly is true if names, IDs and unencrypted bodies must be valid UTF-8 without NUL bytes, which
	// is all that the APIs accept.
	TextOnly bool
	// NoLargeTests skips the tests that need more messages than a store handles in one step. It is for the
	// model, which is slow at that size.
	NoLargeTests bool
	// Bounded is true if each call does a bounded amount of work regardless of the queue's size. It
	// enables the Bounds tests.
	Bounded bool
	// Partitioned is true if every standard queue has several partitions. The suite then skips
	// [onePartitionTests].
	Partitioned bool
}

// largeTests are the names of the tests that [Features].NoLargeTests leaves out.
var largeTests = []string{"DeepGroup", "Many", "ManyBehindALock", "ManyDeadlinesAtOnce", "ManyDueAtOnce", "SkippedNothingElse"}

// area groups the tests for one part of the contract.
type area struct {
	name  string
	tests []test
}

// test is one test with a store of its own.
type test struct {
	name string
	run  func(t testing.TB, e *env)
}

// areas lists the whole suite without the randomized test.
func areas(f Features) []area {
	all := []area{
		{"Queues", queueTests()},
		{"Lookup", lookupTests()},
		{"Lists", listTests()},
		{"Update", updateTests()},
		{"Send", sendTests()},
		{"Publish", publishTests()},
		{"Receive", receiveTests()},
		{"Order", orderTests()},
		{"Delay", delayTests()},
		{"Visibility", visibilityTests()},
		{"Acknowledge", acknowledgeTests()},
		{"Stale", staleTests()},
		{"Release", releaseTests()},
		{"Purge", purgeTests()},
		{"Expiry", expiryTests()},
		{"KeptRetention", keptRetentionTests()},
		{"Counts", countsTests()},
		{"Totals", totalsTests()},
		{"Stats", statsTests()},
		{"Points", pointsTests()},
		{"ByteLimits", byteLimitTests()},
		{"Reports", reportsTests()},
		{"Sweep", sweepTests()},
		{"FIFO", fifoTests()},
		{"FIFOLocks", fifoLockTests()},
		{"FIFODelay", fifoDelayTests()},
		{"FIFOReports", fifoReportTests()},
		{"Dedup", dedupTests()},
		{"Attempts", attemptTests()},
		{"Redrive", redriveTests()},
		{"RedriveRule", redriveRuleTests()},
		{"RedriveFIFO", redriveFIFOTests()},
		{"Sources", sourceTests()},
		{"Moves", moveTests()},
		{"MoveRate", moveRateTests()},
		{"MoveLocks", moveLockTests()},
		{"MoveTasks", moveTaskTests()},
		{"Peek", peekTests()},
		{"Edit", editTests()},
		{"Pause", pauseTests()},
		{"Fair", fairTests()},
		{"Flood", floodTests(f)},
		{"Archive", archiveTests()},
		{"Uploads", uploadTests()},
		{"Bodies", bodyTests()},
		{"Unreadable", unreadableTests()},
		{"UnreadableFIFO", unreadableFIFOTests()},
		{"ExtendedLimits", extendedLimitTests()},
		{"Concurrent", concurrentTests()},
		{"FIFOConcurrent", fifoConcurrentTests()},
		{"Context", contextTests()},
		{"Records", recordTests()},
		{"Pulled", pulledTests()},
		{"Leases", leaseTests()},
	}

	if !f.NoLargeTests {
		all = append(all, area{"Steps", stepTests()})
	}
	if f.Bounded {
		all = append(all, area{"Bounds", boundTests(f)})
	}
	if f.Nodes > 1 {
		all = append(all, area{"Nodes", nodeTests()})
	}
	if f.Persistent {
		all = append(all, area{"Reopen", reopenTests()}, area{"ReopenFIFO", reopenFIFOTests()})
	}
	return all
}

// Run runs the whole suite, each test with a store in a directory of its own.
func Run(t *testing.T, h Harness) {
	for _, a := range areas(h.Features) {
		t.Run(a.name, func(t *testing.T) {
			t.Parallel()
			for _, tc := range a.tests {
				tooLarge := h.Features.NoLargeTests && slices.Contains(largeTests, tc.name)
				relaxed := h.Features.Partitioned && slices.Contains(onePartitionTests, a.name+"/"+tc.name)
				if tooLarge || relaxed {
					continue
				}
				t.Run(tc.name, func(t *testing.T) {
					t.Parallel()
					runTest(t, h, tc)
				})
			}
		})
	}

	t.Run("Randomized", func(t *testing.T) {
		t.Parallel()
		for _, seed := range []uint64{1, 2, 3, 4} {
			t.Run(fmt.Sprintf("Seed%d", seed), func(t *testing.T) {
				t.Parallel()
				RunRandomized(t, h, seed)
			})
		}
	})
}

// RunRandomized runs only the randomized test, which makes random calls and compares their results with the
// model's. The variable QUEUES_TEST_SEED overrides seed.
func RunRandomized(t *testing.T, h Harness, seed uint64) {
	steps := *stepsFlag
	if testing.Short() {
		steps /= 3
	}
	runRandomTest(t, h, seedtest.Seed(t, seed), steps)
}

// RunLongHistory runs only the test of a 16-month statistics history. The test opens the data five times,
// so a harness can restore a backup in between.
func RunLongHistory(t *testing.T, h Harness) {
	runTest(t, h, test{run: testPointsSixteenMonths})
}

// runTest opens a store, runs one test, and then closes and checks the store.
func runTest(t testing.TB, h Harness, tc test) {
	e := newEnv(t, h)
	defer e.finish()
	tc.run(t, e)
}
