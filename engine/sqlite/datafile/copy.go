package datafile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"queues/engine/sqlite/sqlitedb"
)

// Copies under way, in a data folder. What a crash leaves of them is removed by
// the next start.
const (
	copyName    = "backup.tmp"
	restoreName = "restore.tmp"
)

// leftovers are what a copy or a restore can leave behind that was cut off.
var leftovers = []string{copyName + "*", restoreName + "*"}

// PartialCopy is the pattern of the names, as for [os.CreateTemp], under which
// whoever takes a copy keeps it until it is whole and on disk.
const PartialCopy = ".queues-backup-*.tmp"

// copyStep is how many pages are copied between two questions whether to go on.
const copyStep = 256

// Copy copies the database as it is at one moment, through a connection that
// holds its view of it meanwhile: the WAL cannot start over until then. The copy
// is a file in the folder that has no name any more when Copy returns, so that
// nothing is left of it whatever happens. mayGoOn is asked again and again, with
// the size of the copy in bytes.
func (f *File) Copy(from *sqlitedb.Conn, mayGoOn func(size int64) error) (_ *os.File, err error) {
	path := filepath.Join(f.folder.o.Dir, copyName)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() {
		// The file itself stays for as long as it is open.
		if err = errors.Join(err, os.Remove(path)); err != nil {
			err = errors.Join(err, file.Close())
		}
	}()
	to, err := sqlitedb.Open(path, "journal_mode = OFF", "synchronous = OFF")
	if err != nil {
		return nil, err
	}
	err = copyPages(from, to, mayGoOn)
	if err == nil {
		err = markCopy(to, f.folder.o.Now())
	}
	if err := errors.Join(err, to.Close()); err != nil {
		return nil, err
	}
	return file, nil
}

// copyPages copies everything in one view of the database. Its writer goes on
// meanwhile.
func copyPages(from, to *sqlitedb.Conn, mayGoOn func(size int64) error) (err error) {
	if err := from.Exec("BEGIN"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Exec("COMMIT")) }()
	if _, err := from.Int("SELECT count(*) FROM meta"); err != nil { // the view begins
		return err
	}
	b, err := to.Raw().Backup("main", from.Raw(), "main")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Finish()) }()
	for {
		if err := mayGoOn(int64(b.PageCount()) * pageSize); err != nil {
			return err
		}
		before := b.Remaining()
		done, err := b.Step(copyStep)
		if done || err != nil {
			return err
		}
		if b.Remaining() == before && before > 0 {
			return errors.New("the copy does not go on: something else has opened " + copyName)
		}
	}
}

// HasRoom reports whether the disk has so many bytes beside the data, as far as
// the system says.
func (f *File) HasRoom(size int64) bool {
	free, ok := freeSpace(f.folder.o.Dir)
	return !ok || free >= size
}

// refusePartial refuses a copy that is still named as one under way. After a
// power cut it can pass every check and have lost a part of a message: what was
// not on disk yet may be missing anywhere.
func refusePartial(path string) error {
	for _, pattern := range append([]string{PartialCopy}, leftovers...) {
		if ok, err := filepath.Match(pattern, filepath.Base(path)); ok || err != nil {
			return errors.Join(err, unusable("the file "+path+" is a copy that was never finished, and nothing tells whether it is whole: take one made by \"queues backup\"", nil))
		}
	}
	return nil
}

// removeLeftovers removes what copies have left in the folder.
func (f *Folder) removeLeftovers() error {
	var errs []error
	for _, pattern := range leftovers {
		paths, err := filepath.Glob(filepath.Join(escapeGlob(f.o.Dir), pattern))
		errs = append(errs, err)
		for _, path := range paths {
			errs = append(errs, os.Remove(path))
		}
	}
	return errors.Join(errs...)
}

// escapeGlob makes letters of what has a meaning in a pattern.
func escapeGlob(path string) string {
	var b []byte
	for i := range len(path) {
		if bytes.IndexByte([]byte(`*?[\`), path[i]) >= 0 {
			b = append(b, '\\')
		}
		b = append(b, path[i])
	}
	return string(b)
}

// FreeSpace returns the bytes that are free on the data's disk, or -1 if the system does
// not say.
func (f *File) FreeSpace() int64 {
	if free, ok := freeSpace(f.folder.o.Dir); ok {
		return free
	}
	return -1
}
