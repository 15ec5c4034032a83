package storetest

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"queues/engine"
)

// Harness connects the suite to a store.
type Harness struct {
	// Open opens the store over the data of that name, which is new to it at
	// first. The name is that of an existing empty folder, for a store that lives in
	// files. The suite closes the store. It may be opened again, under another clock,
	// and with Features.Nodes more than once at a time.
	Open func(t testing.TB, data string, clock engine.Clock, report engine.ReportFunc) engine.Store
	// Check verifies the data that a closed store left, and fails the test when
	// something is wrong. It is called after every test. Nil for no check.
	Check func(t testing.TB, data string)
	// Features are what the store can do beyond the contract.
	Features Features
}

// Features select the optional parts of the suite.
type Features struct {
	// Persistent: the data is there again when it is opened again. The Reopen area
	// and the restarts of the walk need it.
	Persistent bool
	// Nodes is how many nodes the suite opens over the same data, if more than one.
	// Each call goes to the next of them.
	Nodes int
	// AboutLimits: concurrent receives may slightly exceed the in-flight limit.
	AboutLimits bool
	// TextOnly: names, ids and bodies without a key are valid UTF-8 without zero bytes,
	// which is all that the wires let through.
	TextOnly bool
	// NoLargeTests leaves out the tests whose point is more messages than a store handles in
	// one step. It is for the model, which is slow at that size.
	NoLargeTests bool
	// Bounded: a call does a bounded amount of work, however large its queue is. The areas
	// Bounds and Costs need it.
	Bounded bool
	// Partitioned: every standard queue has several partitions. The suite then leaves out [onePartitionTests].
	Partitioned bool
}

// largeTests are the names of the tests that [Features].NoLargeTests leaves out.
var largeTests = []string{"DeepGroup", "Many", "ManyBehindALock", "ManyDeadlinesAtOnce", "ManyDueAtOnce", "SkippedNothingElse"}

// area is one part of the contract.
type area struct {
	name  string
	tests []test
}

// test is one test with a store of its own.
type test struct {
	name string
	run  func(t testing.TB, e *env)
}

// areas lists the whole suite without the walk.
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
		{"MovePace", movePaceTests()},
		{"MoveLocks", moveLockTests()},
		{"MoveTasks", moveTaskTests()},
		{"Peek", peekTests()},
		{"Edit", editTests()},
		{"Hold", holdTests()},
		{"Fair", fairTests()},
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
		all = append(all, area{"Bounds", boundTests(f)}, area{"Costs", costTests()})
	}
	if f.Nodes > 1 {
		all = append(all, area{"Nodes", nodeTests()})
	}
	if f.Persistent {
		all = append(all, area{"Reopen", reopenTests()}, area{"ReopenFIFO", reopenFIFOTests()})
	}
	return all
}

// Run runs the whole suite, each test with a store in a folder of its own.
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
	t.Run("Walk", func(t *testing.T) {
		t.Parallel()
		for _, seed := range walkSeeds() {
			t.Run(fmt.Sprintf("Seed%d", seed), func(t *testing.T) {
				t.Parallel()
				Walk(t, h, seed)
			})
		}
	})
}

// Walk runs only the walk of one seed: random calls, whose results it compares with a model's.
// The flag that names a seed overrides it.
func Walk(t *testing.T, h Harness, seed uint64) {
	steps := *walkSteps
	if testing.Short() {
		steps /= 3
	}
	runWalk(t, h, cmp.Or(*walkSeed, seed), steps)
}

// SixteenMonths runs only the test of that name, which checks a long history. It opens the data five times,
// so a harness can put a restore between the months.
func SixteenMonths(t *testing.T, h Harness) {
	runTest(t, h, test{run: testPointsOfSixteenMonths})
}

// runTest runs one test from the opening of its store to the check.
func runTest(t testing.TB, h Harness, tc test) {
	e := newEnv(t, h)
	defer e.finish()
	tc.run(t, e)
}
