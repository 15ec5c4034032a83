// Package datafile manages the files of the embedded store: a directory with one SQLite database, its
// write-ahead log (WAL) and a lock file. It handles opening, schema migration, backup and restore, and
// knows nothing about queues.
//
// It follows these principles:
//   - One process owns a directory. The lock file records its process ID and whether the previous owner
//     shut down cleanly.
//   - Files are checked before they are modified. Data that is corrupt, incomplete, from another program,
//     or too new is rejected and left unchanged.
//   - Data and directory entries are synced before anything relies on them.
//   - Messages can be deleted on a full disk, because space is preallocated past the ends of the files,
//     where no other program can take it.
//   - A backup is marked as a copy, so that the restored store does not reuse message IDs.
//
// Start reading at [Lock] and [Directory.Open].
//
// # Change the SQLite schema
//
// Each migration raises the format number. A change that an older release would misread or erase needs a
// migration, even if no table changes. See "Stored data" in CONTRIBUTING.md.
//
//  1. Add a file to engine/store/sqlite/internal/datafile/migrations. Never edit a released migration. A restore
//     checks a backup before it migrates it, so the consistency check must keep working on every earlier schema.
//  2. Extend "fill" and schemaQueues in engine/store/sqlite/schemas_test.go to cover the new data.
//  3. Run "make test PKG=./engine/store/sqlite ARGS='-run TestSavedSchemas -sqlite.schemas'" once, and commit the
//     database it writes.
//  4. Add a test that kills the server during the migration, and checks that the next start finds every
//     message.
package datafile
