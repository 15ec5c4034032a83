package datafile

import (
	"fmt"
	"time"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// A copy is the same store at an earlier time. It would reuse ids that the
// original has issued since, so a receipt handle could name the wrong message.
// Every copy is therefore marked. The first open renews it: it removes the mark
// and skips past all ids that the original or another copy can have issued.
const (
	// metaCopied is the mark; its value is when the copy was made.
	metaCopied = "copied"
	// metaRenewed is the first id after the last renewal.
	metaRenewed = "renewed"
)

// renewalShift converts milliseconds to an id. To overtake it, a store would
// need 16 million messages a second since 1970. A row id still fits in eight
// bytes until the year 2109.
const renewalShift = 14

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
	var id, latest int64
	err = c.Query("SELECT cursor, cut FROM queue_state WHERE number = 0", func(r sqlitedb.Row) error {
		id = r.Int(0)
		latest = r.Int(1)
		return nil
	})
	if err != nil {
		return err
	}
	id = max(id, max(latest, now.UnixMilli())<<renewalShift)
	if err := inTransaction(c,
		fmt.Sprintf("UPDATE queue_state SET cursor = %d WHERE number = 0", id),
		fmt.Sprintf("REPLACE INTO meta VALUES ('%s', x'%016x')", metaRenewed, id),
		fmt.Sprintf("DELETE FROM meta WHERE key = '%s'", metaCopied)); err != nil {
		return err
	}
	return enterWAL(c)
}
