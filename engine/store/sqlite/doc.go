// Package sqlite is the embedded [engine.Store]: one SQLite database in one
// folder, owned by one process.
//
// Principles:
//
//   - One goroutine writes, on one connection. It runs all waiting requests in
//     one transaction and answers after the commit, so that one sync serves
//     many calls. It never waits to fill a batch.
//   - Memory is a cache of the database. It changes with the transaction: when
//     a transaction fails, the queues it touched are reloaded before their next
//     use. Nothing is kept in memory for each message.
//   - Messages are written once and removed once. The state in between is in a
//     small row of its own, and only messages that were received or delayed
//     have one.
//   - Nothing costs more because a queue is deep or because there are many
//     queues. Expiry moves a watermark in the sequence, a purge is a new epoch,
//     and both take effect at once; rows leave later, a bounded number at a
//     time.
//   - Requests check first and write last. One that fails after it has written
//     fails its whole transaction, and the others run again without it.
//   - Each transaction reads the clock once. Its time is never earlier than the
//     last stored time.
//
// # Messages
//
// The life of a row in deliveries: delayed (1) when a message is sent with a
// delay; in flight (2) when it is received; again (3) when it became visible
// and keeps its place; late (4) when that happened after its third receive or a
// later one. A message without a row is fresh (0): sent without a delay and
// never received.
//
// A FIFO queue is read through its groups. Each has a row: waiting while the
// delay of its first message lasts, in line when that can be received, locked
// while it is in flight. A receive goes along the line and never sees locked
// groups, however many there are. Only the first message of a group determines
// its state, so a call to any other costs nothing more. The delay of a FIFO
// queue is not stored with its messages: the cursor points at the last one
// whose delay is over, and moves back when the delay grows.
//
// A message moves to another queue by being written there under a new id and
// removed from its own, inside the database and in one transaction. A dead
// letter has a row in moved, which says where it comes from. A receive moves
// the dead letters that it meets instead of returning them; a move task goes
// through the visible messages in steps. All moves of one transaction are
// bounded together.
//
// A large body lies in pieces beside its message, and follows it through a move. A
// message that a receive cannot decrypt is set aside until one can: see aside.go.
//
// # Files
//
// A file calls those below it in this list, which is also the order to read them
// in.
//
// To open, copy and close a store:
//
//   - backup.go, export.go, open.go, check.go, fifo_check.go, fair_check.go,
//     bodies_check.go, health.go
//
// The methods of the contract, each with its code for standard queues:
//
//   - send.go, receive.go, release.go, acknowledge.go, visibility.go, counts.go, pieces.go
//   - edit.go, peek.go, view.go, stats.go: chosen messages, and looking without the writer
//   - queues.go, settings.go, list.go, moves.go, sweep.go, records.go, leases.go
//
// The implementations of the kind interface:
//
//   - fair_receive.go: standard queues that have messages with a group
//   - standard.go: standard queues
//   - fifo_receive.go, fifo_move.go, fifo_search.go, fifo_attempts.go, fifo_send.go,
//     fifo_dedup.go, fifo_promote.go, fifo_expire.go, fifo.go: FIFO queues.
//     fifo_search.go chooses the messages of a receive, fifo_receive.go claims them
//
// Rules that all kinds share, and how messages are found:
//
//   - move_step.go, pick.go, aside.go, dead_letters.go, receipt.go
//   - expire.go, expire_moved.go, bodies.go
//   - fair_walk.go, walk.go: visible messages, oldest first
//   - fair_groups.go, fifo_groups.go, fifo_line.go: message groups
//
// The machinery:
//
//   - writer.go: requests, in transactions that they share
//   - wal.go, fulldisk.go, copier.go: file maintenance
//   - registry.go, readers.go: queues by name, reads beside the writer
//   - totals.go, revisions.go: counters and change notification
//   - failure.go, inbox.go, clock.go, tx.go, queue.go, statements.go
//   - options.go, errors.go
//
// These calls go the other way:
//
//   - fair_receive.go to receive.go: all standard queues share the check for
//     remaining messages.
//   - inbox.go to writer.go: a caller that is alone is the writer itself.
//   - tx.go to fifo_groups.go, fair_groups.go, totals.go and revisions.go:
//     their rows are written once, at the end of a request and of a
//     transaction, whatever has changed them.
package sqlite
