// Package rules has the rules of the PostgreSQL store. It has no SQL and no clock.
//
// A [Window] holds the state of one queue and some of its rows. The rules
// change them in memory, and [Window.Changes] returns what to write. Each
// ordered list in a window knows how far it is complete and reads on when a
// rule asks for more, so no rule can mistake the end of the window for the end
// of the queue. [Prefetch] only saves round trips.
//
// A window stays valid after its commit for as long as nobody else writes the
// queue. After an error it must be dropped.
//
// Read the files in this order:
//
//   - state.go, rows.go: what is stored
//   - list.go, read.go, prefetch.go: how rows come into a window
//   - window.go, group.go: how rows change
//   - settle.go, work.go: what time does, and how much at once
//   - send.go, offer.go, merge.go, receive.go, receipt.go, move.go, edit.go, queue.go: the calls
//   - aside.go, bodies.go: messages that a receive cannot read, and who owns a large body
//   - changes.go: how rows leave a window
package rules
