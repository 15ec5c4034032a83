package datafile

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// metaChecksum is the checksum of a backup's other rows, because SQLite does not notice a changed byte inside a value.
// Live data has none.
const metaChecksum = "checksum"

// unmarkCopySQL undoes [markCopy]. It must run before a backup's rows are changed.
const unmarkCopySQL = "DELETE FROM meta WHERE key IN ('" + metaCopied + "', '" + metaChecksum + "')"

// checksumOf returns the sum of the CRC-32 of each row, which does not depend on the order of the rows. It passes
// each row's size in bytes to onRow, and stops if onRow returns an error.
func checksumOf(c *sqlitedb.Conn, onRow func(size int64) error) (sum int64, err error) {
	var tables []string
	err = c.Query("SELECT name FROM main.sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*'", func(r sqlitedb.Row) error {
		tables = append(tables, r.Text(0))
		return nil
	})
	if err != nil {
		return 0, err
	}

	var encoded []byte
	for _, table := range tables {
		err := c.Query(fmt.Sprintf("SELECT * FROM main.%q", table), func(r sqlitedb.Row) error {
			if table == "meta" && r.Text(0) == metaChecksum {
				return nil
			}

			encoded = encoded[:0]
			for i := range r { // a column has at most one of the three types
				encoded = binary.AppendVarint(encoded, r.Int(i))
				encoded = append(encoded, r.Text(i)...)
				encoded = append(encoded, r.Blob(i)...)
			}
			sum += int64(crc32.ChecksumIEEE(encoded))
			return onRow(int64(len(encoded)))
		})
		if err != nil {
			return 0, err
		}
	}

	return sum, nil
}

// verifyChecksum returns an error if the database is marked as a backup or has a checksum, unless that checksum
// matches its rows.
func verifyChecksum(ctx context.Context, c *sqlitedb.Conn) error {
	copied, _ := readNumber(c, metaCopied) // checkMeta reports the error
	want, err := readNumber(c, metaChecksum)
	if err != nil {
		return err
	}

	isLive := copied == 0 && want == 0
	if isLive {
		return nil
	}

	got, err := checksumOf(c, func(int64) error { return ctx.Err() })
	if err != nil {
		return err
	}

	if got != want {
		return errors.New("the checksum does not match, so the backup was changed after it was written")
	}
	return nil
}
