package datafile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"queues/engine/base/system"
)

// movedName is the marker file in a directory whose messages were moved to another store. It contains a
// description of that store.
const movedName = "moved"

// MarkMoved records that the data in dir was moved to another store, whose description is to.
// [Directory.Open] rejects the directory until undo is called or the marker file is removed. The caller must
// own the directory. If a marker already exists, neither MarkMoved nor undo changes it.
func MarkMoved(dir, to string) (undo func() error, err error) {
	path := filepath.Join(dir, movedName)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return func() error { return nil }, nil
	}
	if err != nil {
		return nil, err
	}

	undo = func() error {
		removeErr := os.Remove(path)
		return errors.Join(removeErr, system.SyncDirectory(dir))
	}

	_, writeErr := file.WriteString(to + "\n")
	syncErr := file.Sync()
	closeErr := file.Close()
	syncDirErr := system.SyncDirectory(dir)
	if err := errors.Join(writeErr, syncErr, closeErr, syncDirErr); err != nil {
		return nil, errors.Join(err, undo())
	}
	return undo, nil
}

// checkNotMoved fails with DataUnusable for a directory that [MarkMoved] has marked.
func (d *Directory) checkNotMoved() error {
	path := filepath.Join(d.options.Dir, movedName)
	to, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return unusable("the data in "+d.options.Dir+" was moved to "+strings.TrimSpace(string(to))+
		", and serving both would deliver its messages twice: start with --store; "+
		"if the move did not finish, or that database will not be served, remove "+path, nil)
}
