// Package storetest is the conformance suite of [engine.Store]: what a store
// must do, written as tests, with a plain model to compare with.
//
// Principles:
//
//   - Outcomes only. Nothing is lost, nothing is held twice, the order is
//     right, an error has its code. How a store numbers, caches or lays out
//     things is its own affair.
//   - Time is a [ManualClock]. No test sleeps, so the suite runs as fast as the
//     store and finds the same faults on a slow machine.
//   - Spans of time are half open. A message is in flight until just before its
//     deadline and visible from it on; it is kept until just before its
//     retention is over and gone from then on.
//   - Where the contract leaves a choice the suite accepts any result: the
//     order of messages among those that were returned three times and more,
//     of groups that became available at one time, of dead letters that came
//     together, of groups that waited for a key; reports that promise too much, lower bounds that are too low.
//   - Twenty faults in faults_test.go prove that the suite can fail. "make check STEP=mutants"
//     shows which lines of the store it leaves unchecked.
//   - Numbers of the contract are constants of their own in the model and in the rules.
//   - [Run] closes the store after every test and calls the harness's Check, so
//     that a store can verify its files each time.
//
// A message's rank follows its receive count in its queue: from the third
// receive on it is offered after every message that was received less often. In
// a dead-letter queue messages rank by their arrival. A receive that only moved
// dead letters may be empty and say that there is more; the caller then
// retries. A task that moves messages keeps to its rate in any second, and does
// not catch up after a pause. A reference whose receive was released has no
// defined effect until the message is received again; then it is stale.
//
// The [Model] is the oracle of the random walk, and a store for the tests of
// the layers above that need no files.
package storetest
