package datafile

import (
	"fmt"
	"time"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// A copy is the same store at an earlier time. It would reuse ids that the
// original has issued since, so a receipt handle could name the wrong message.
// Every copy is therefore marked. The first open renews it: it replaces the mark by
// the time, from which each queue's ids skip past all that the original or another copy can
// have issued.
const (
	// metaCopied is the mark; its value is when the copy was made.
	metaCopied = "copied"
	// metaRenewed is the time of the last renewal.
	metaRenewed = "renewed"
)

// markCopy marks a database as a copy, so that the next open renews it.
func markCopy(c *sqlitedb.Conn, at time.Time) error { return putNumber(c, metaCopied, at.UnixMilli()) }

// renew turns a copy into an independent store. It ignores other databases.
//
// It uses no WAL, so a WAL next to a marked file is always foreign. This
// exposes a WAL left behind when somebody replaced a damaged file with a copy.
func renew(c *sqlitedb.Conn, now time.Time) error {
	copied, err := readNumber(c, metaCopied)
	if err != nil || copied == 0 {
		return err
	}
	if err := c.Exec("PRAGMA journal_mode = DELETE; PRAGMA synchronous = FULL"); err != nil {
		return err
	}
	before, err := readNumber(c, metaRenewed)
	if err != nil {
		return err
	}
	committed, err := c.Int("SELECT max(committed) FROM (SELECT committed FROM counters UNION ALL SELECT committed FROM states)")
	if err != nil {
		return err
	}
	if err := inTransaction(c,
		fmt.Sprintf("REPLACE INTO meta VALUES ('%s', x'%016x')", metaRenewed, max(before+1, committed, now.UnixMilli())),
		fmt.Sprintf("DELETE FROM meta WHERE key = '%s'", metaCopied)); err != nil {
		return err
	}
	return enterWAL(c)
}
