package sqlite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// makeOld makes a data folder as a program of an older schema left it. The
// store over it is not open yet.
func makeOld(t *testing.T, schema int) *fixture {
	t.Helper()
	f := &fixture{t: t, clock: newTestClock()}
	f.o = Options{Dir: t.TempDir(), Clock: f.clock, Sync: Off}
	path := filepath.Join(f.o.Dir, DataName)
	overwrite(t, path, 0, nil)
	c, err := sqlitedb.Open(path, "auto_vacuum = 2", "journal_mode = WAL")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob("internal/datafile/migrations/*.sql")
	for _, file := range files[:schema] {
		text, wrong := os.ReadFile(file)
		err = errors.Join(err, wrong, c.Exec(string(text)))
	}
	err = errors.Join(err, c.Exec("INSERT INTO meta VALUES ('secret', randomblob(32))"),
		c.Exec(fmt.Sprintf("PRAGMA application_id = 0x51554555; PRAGMA user_version = %d", schema)), c.Close())
	if err != nil {
		t.Fatal(err)
	}
	return f
}
