package datafile

import (
	"encoding/binary"
	"fmt"
	"time"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// A restored backup would reuse IDs that the original store has issued since, so an old receipt handle
// could refer to the wrong message. Every backup is therefore marked. The first open renews it by
// replacing the mark with the current time. Each queue derives its next ID from that time, and so skips
// all IDs that the original or another copy could have issued.
const (
	// metaCopied is the mark; its value is when the copy was made.
	metaCopied = "copied"
	// metaRenewed is the time of the last renewal.
	metaRenewed = "renewed"
)

// markCopy marks a database as a backup taken at the given time, so that the next open treats it as
// restored and makes message IDs skip ahead. It also stores the checksum; see [checksumOf] for onRow.
func markCopy(c *sqlitedb.Conn, at time.Time, onRow func(size int64) error) error {
	if err := putNumber(c, metaCopied, at.UnixMilli()); err != nil {
		return err
	}
	sum, err := checksumOf(c, onRow)
	if err != nil {
		return err
	}
	return putNumber(c, metaChecksum, sum)
}

// renew replaces the backup mark of a database with the time of the restore, which makes message IDs skip
// ahead. It does nothing if the database is not marked.
//
// It uses no WAL, so a WAL next to a marked file is always foreign. This
// exposes a WAL left behind when somebody replaced a corrupt file with a copy.
func renew(c *sqlitedb.Conn, now time.Time) error {
	copied, err := readNumber(c, metaCopied)
	if err != nil {
		return err
	}
	if copied == 0 {
		return nil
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

	if err := inTransaction(c, unmarkCopySQL,
		fmt.Sprintf("REPLACE INTO meta VALUES ('%s', x'%016x')", metaRenewed, max(before+1, committed, now.UnixMilli()))); err != nil {
		return err
	}
	return enterWAL(c)
}

// RenewalRow returns the row of the table meta that stores a new value of [File].Renewed.
func RenewalRow(at int64) (key string, value []byte) {
	return metaRenewed, binary.BigEndian.AppendUint64(nil, uint64(at))
}
