// Package state resets, saves and restores the state of "queues dev".
//
// The application under test usually keeps running, so resets and restores modify the open store in place.
// Long polls continue on any queue that still exists afterwards. Old receipt handles behave as after a
// purge, so that a slow worker from one test cannot delete a message of the next test.
//
// A restore shifts the timestamps in the data instead of changing the clock, which never runs backwards.
package state
