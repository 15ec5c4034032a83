// Package datafile keeps the files of the embedded store: a folder with one
// SQLite database, its WAL and a lock. It knows files, the schema and SQL, and
// neither queues nor the writer.
//
// Principles:
//
//   - A folder belongs to one process. The lock file says which, and how the
//     previous owner left the data.
//   - Nothing is touched before it has been examined. Data that is damaged,
//     missing, foreign or too new is refused and left unchanged. The error says
//     what to do.
//   - Data and directory entries are synced before anything relies on them.
//   - A full disk never prevents removing messages: the files have preallocated
//     space beyond their ends, which no other program can take.
//   - A copy is a store at an earlier time. It is marked, and the first open
//     renews it.
//   - Data of a schema before 10 is copied into a new file, and the old one is kept.
//
// Start reading at [Own] and [Folder.Open].
package datafile
