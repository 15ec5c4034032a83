// Package postgres is the [engine.Store] of several nodes over one PostgreSQL schema. Its rules
// are in package window. DESIGN.md has the design.
//
// Where things are:
//
//   - messages.go, lane.go, exchange.go, cache.go: from a call to its commit
//   - read.go, write.go, arrays.go: the SQL of an exchange
//   - queues.go, queue_changes.go, list.go, registry.go, spread.go, records.go: all but messages
//   - peek.go, view.go, stats.go, revisions.go, account.go: looking without a lock
//   - sweep.go, garbage.go, moves.go, move_step.go, overdue.go: background work
//   - pieces.go, loose.go, upgrade.go: large bodies, their sweep, and what must wait for an upgrade
//   - intake.go, arrival.go: messages that applications send in SQL
//   - node.go, beat.go, news.go, bulletin.go, listen.go: the other nodes
//   - open.go, dial.go, pool.go, conn.go, errors.go: connections, and what a failure means
//   - health.go, watchdog.go, holdup.go, clock.go, meta.go: watching the database
//   - check.go, import.go, import_rows.go: "queues check" and "queues move"
package postgres
