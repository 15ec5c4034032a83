// Package rules implements queue semantics: ordering, visibility, message groups, deduplication, dead
// letters, expiry, fairness, floods and archives. It contains no SQL, reads no clock and takes no locks.
//
// A [Queue] holds the [State] of one queue and a working set, which is the subset of its rows that is in
// memory. Operations modify both, and [Queue.Changes] returns what to write. Each ordered list in the
// working set tracks how much of it is loaded and reads more on demand, so the end of the working set is
// never mistaken for the end of the queue. [Prefetch] is only an optimization.
//
// A Queue can be reused after its commit until someone else writes to that queue. It must be discarded
// after a failed transaction. An operation that returns an error leaves the Queue valid, but a failed read
// aborts the whole transaction; see [Run].
//
// Read the files in this order:
//
//   - time.go, rows.go, state.go, dedup.go: what is stored
//   - query.go, list.go, workingset.go, prefetch.go: how rows come into memory
//   - tx.go, queue.go, ready_groups.go, partition.go: how rows change
//   - settle.go: expiry, delays and visibility timeouts
//   - send.go, receive.go, claim.go, receipt.go, deadletter.go, movetask.go, edit.go, manage.go: the calls
//   - scan.go, merge.go, late.go, parked.go, flood.go: the order in which receives get messages
//   - archive.go, archive_gaps.go: the copies of deleted messages, and what an archive lacks
//   - history.go, changes.go: statistics, and what a commit writes
//   - view.go, peek.go: reading without changing anything
package rules
