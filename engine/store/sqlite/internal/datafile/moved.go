package datafile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"queues/engine/base/system"
)

// movedName is the file that marks a folder whose messages are in another store too. Its
// text names that store.
const movedName = "moved"

// MarkMoved makes [Folder.Open] refuse a folder, until undo is called or somebody removes
// the mark. The caller must own the folder. An earlier mark stays as it is, also after undo.
func MarkMoved(dir, to string) (undo func() error, err error) {
	path := filepath.Join(dir, movedName)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return func() error { return nil }, nil
	}
	if err != nil {
		return nil, err
	}
	undo = func() error { return errors.Join(os.Remove(path), system.SyncFolder(dir)) }
	_, err = file.WriteString(to + "\n")
	if err := errors.Join(err, file.Sync(), file.Close(), system.SyncFolder(dir)); err != nil {
		return nil, errors.Join(err, undo())
	}
	return undo, nil
}

// refuseMoved fails with DataUnusable for a folder that [MarkMoved] has marked.
func (f *Folder) refuseMoved() error {
	path := filepath.Join(f.o.Dir, movedName)
	to, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return unusable("the data in "+f.o.Dir+" was moved to "+strings.TrimSpace(string(to))+
		", and serving both would deliver its messages twice: start with --store; "+
		"if the move did not finish, or that database will not be served, remove "+path, nil)
}
