// Package backup takes a server's scheduled backups, and finds the backups in a directory.
//
// A backup gets its final name only after it has been synced and verified. Old backups
// are removed only after that name is durable, so a failure never loses a good backup.
//
// The file names are the only state:
//
//	queues-SERIES-NUMBER-TIME.db
//
// Retention uses NUMBER instead of TIME, so a wrong clock cannot remove backups. A server removes only
// backups of its own SERIES, because the backups of a restored or copied server, or of a server that lost
// its volume and restarted empty, must not displace the backups of the original data.
package backup
