// Package sqlitedb is the thin SQL layer that the embedded store needs: a
// connection, prepared statements, rows, and error classification. It knows
// nothing of queues.
package sqlitedb
