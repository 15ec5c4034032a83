// Package datafile keeps the files of the embedded store: a folder with one
// SQLite database, its WAL and a lock. It knows files, the schema and SQL, and
// neither queues nor the writer.
//
// Principles:
//
//   - A folder belongs to one process. The lock file says which, and how the
//     previous owner left the data.
//   - Nothing is touched before it has been examined. Data that is damaged,
//     missing, foreign, too new or too old is refused and left unchanged. The error says
//     what to do.
//   - Data and directory entries are synced before anything relies on them.
//   - A full disk never prevents removing messages: the files have preallocated
//     space beyond their ends, which no other program can take.
//   - A copy is a store at an earlier time. It is marked, and the first open
//     renews it.
//
// Start reading at [Own] and [Folder.Open].
//
// # Change the SQLite schema
//
//  1. Add a file to engine/store/sqlite/internal/datafile/migrations. Never edit a released migration.
//  2. Extend "fill" and schemaQueues in engine/store/sqlite/schemas_test.go to cover the new data.
//  3. Run "go test ./engine/store/sqlite -run TestOldSchemas -sqlite.schemas" once, and commit the
//     database it writes.
//  4. Add a test that kills the server during the migration, and checks that the next start finds every
//     message.
package datafile
