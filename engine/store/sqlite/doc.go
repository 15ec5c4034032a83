// Package sqlite is the store's embedded driver: one SQLite database in one folder, owned by
// one process. It has no queue rules; see package store. DESIGN.md has the reasons.
//
// Where things are:
//
//   - open.go, options.go, driver.go, clock.go, status.go: the store as a whole
//   - writer.go, tx.go, commit.go, collect.go: transactions on the one connection that writes
//   - session.go, read.go, queries.go, readers.go, write.go: the SQL
//   - catalog.go, records.go, uploads.go, history.go, accounts.go, leases.go: all but messages
//   - wal.go, checkpointer.go, fulldisk.go, failure.go, errors.go: the files and their failures
//   - backup.go, restore_records.go, check.go: backups and checks
//   - export.go, load.go, snapshot.go: all rows, out and in
package sqlite
