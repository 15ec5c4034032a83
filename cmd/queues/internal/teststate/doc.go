// Package teststate resets, saves and restores the state of "queues dev".
//
// The application under test usually keeps running meanwhile. So both change the open store
// in place: a queue that exists before and after keeps its waiting receives. Its old receipt
// handles are as after a purge, so that a slow worker of one test cannot delete a message of
// the next.
//
// A restore moves the times in the data and leaves the clock alone, which never runs backwards.
package teststate
