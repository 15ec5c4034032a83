package datafile

import (
	"encoding/binary"
	"errors"
	"fmt"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

const putMetaSQL = `REPLACE INTO meta (key, value) VALUES (?, ?)`

// putNumber stores an integer under key in the meta table.
func putNumber(c *sqlitedb.Conn, key string, value int64) error {
	return c.Prepare("meta.put", putMetaSQL).Run(nil, key, binary.BigEndian.AppendUint64(nil, uint64(value)))
}

// readNumber returns the integer under key in the meta table, or zero if the key is absent.
func readNumber(c *sqlitedb.Conn, key string) (n int64, err error) {
	err = c.Query("SELECT value FROM meta WHERE key = ?", func(r sqlitedb.Row) error {
		if b := r.Blob(0); len(b) == 8 {
			n = int64(binary.BigEndian.Uint64(b))
			return nil
		}
		return fmt.Errorf("the value of %s is corrupt", key)
	}, key)
	return n, err
}

// readSecret returns the random secret that was generated when the store was created.
func readSecret(c *sqlitedb.Conn) ([32]byte, error) {
	var secret [32]byte
	n := 0
	err := c.Query("SELECT value FROM meta WHERE key = 'secret'", func(r sqlitedb.Row) error {
		n = copy(secret[:], r.Blob(0))
		return nil
	})
	if err != nil {
		return [32]byte{}, err
	}

	if n != len(secret) {
		return [32]byte{}, corrupt("the data has lost the secret of its receipt handles", nil)
	}
	return secret, nil
}

// checkMeta verifies that the secret and the backup and restore times in the meta table can be decoded.
func checkMeta(c *sqlitedb.Conn) error {
	_, err := readSecret(c)
	for _, key := range []string{metaCopied, metaRenewed} {
		_, wrong := readNumber(c, key)
		err = errors.Join(err, wrong)
	}
	return err
}

func checkCounters(c *sqlitedb.Conn) error {
	// No counter can reach these limits, and no time is after the year 9999.
	n, err := c.Int("SELECT count(*) FROM counters WHERE last_number BETWEEN 0 AND 1 << 62 AND committed BETWEEN 0 AND 253402300799999")
	if err != nil {
		return err
	}

	if n != 1 {
		return errors.New("the counters of the store are missing or invalid")
	}
	return nil
}
