package datafile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"queues/engine"
	"queues/engine/base/system"
)

// openByte is the byte of SQLite's shared memory file that every open
// connection locks (UNIX_SHM_DMS and WIN_SHM_DMS in its source).
const openByte = 128

// checkNotOpenElsewhere fails with DataInUse when another process has the data open
// without owning the directory: a server whose lock file was removed under it, or
// another program. Opening the data would then write to a WAL that is in use.
// Call it only while this process has no connection: closing the file drops all
// of the process's locks on it.
func checkNotOpenElsewhere(path string) error {
	file, err := os.Open(path + "-shm")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	locked, pid, err := system.ByteHolder(file, openByte)
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	if !locked {
		return nil
	}

	owner := ""
	if pid > 0 {
		owner = fmt.Sprintf(" (pid %d)", pid)
	}
	return &engine.Error{
		Code: engine.DataInUse,
		Text: "the data file " + path + " is open in another program" + owner +
			", a server whose lock file was removed or a tool such as sqlite3: stop that program",
	}
}
