package datafile

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"queues/engine"
	"queues/engine/base/system"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// Restore creates the data directory o.Dir from the backup file at the path from, which it does not
// modify. It rejects a directory that has data.
//
// On success the data is checked and on disk. On failure nothing is left behind. The data is marked as
// coming from a backup, so receipt handles issued after the backup was taken do not work on it.
func Restore(ctx context.Context, from string, o Options) error {
	return restoreFrom(ctx, source{"the file " + from, func() (io.ReadCloser, error) {
		if err := checkBackupFile(from, "restore one made by \"queues backup create\""); err != nil {
			return nil, err
		}
		file, err := os.Open(from)
		if err != nil {
			return nil, unusable("the file "+from+" cannot be copied into "+o.Dir, err)
		}
		return file, nil
	}}, o)
}

// RestoreStream is like [Restore], but reads the backup from r.
func RestoreStream(ctx context.Context, r io.Reader, o Options) error {
	return restoreFrom(ctx, source{"the input", func() (io.ReadCloser, error) { return io.NopCloser(r), nil }}, o)
}

// source is a backup to restore. name describes it in error messages.
type source struct {
	name string
	open func() (io.ReadCloser, error)
}

func restoreFrom(ctx context.Context, from source, o Options) error {
	return restoreInto(o, func(d *Directory) error { return d.restore(ctx, from) })
}

// restoreInto locks the directory o.Dir, which must have no data, and calls fill to create its data file. If that
// fails, it removes the directories and the lock file that it has created.
func restoreInto(o Options, fill func(*Directory) error) error {
	newDirs, err := missingDirs(o.Dir)
	if err != nil {
		return unusable("the data directory cannot be opened: check the path", err)
	}

	f, err := Lock(o)
	if err != nil {
		return err
	}

	err = f.requireNoData()
	if err == nil {
		err = fill(f)
	}
	if err != nil {
		if !f.createdLock {
			return errors.Join(err, f.release())
		}
		remove := func() error {
			err := os.Remove(f.lock.Name())
			for _, path := range newDirs {
				_ = os.Remove(path) // fails harmlessly if the directory is no longer empty
			}
			return err
		}
		return errors.Join(err, system.RemoveLocked(remove, f.release))
	}

	// Record a clean close, so that the next start expects no WAL.
	err = f.markClosed()
	return errors.Join(err, f.release())
}

// missingDirs returns the directories along path that do not exist, innermost first.
func missingDirs(path string) (paths []string, err error) {
	for ; ; path = filepath.Dir(path) {
		_, err := os.Lstat(path)
		switch {
		case errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path): // on Windows even the root may be missing
			paths = append(paths, path)
		default:
			return paths, err
		}
	}
}

// requireNoData returns an error if the directory has data files.
func (d *Directory) requireNoData() error {
	dir := d.options.Dir
	if existing := existingDataFiles(filepath.Join(dir, DataName)); len(existing) > 0 {
		return unusable("there is data in "+dir+" already, which is not overwritten: restore into an empty directory, or move "+
			strings.Join(existing, " and ")+" away", nil)
	}
	return nil
}

// restore copies a backup into the directory, and verifies it.
func (d *Directory) restore(ctx context.Context, from source) error {
	in, err := from.open()
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it was only read

	return d.install(func(staged string) error {
		if err := writeFile(ctx, d.withProgress(in), staged); err != nil {
			if sqlitedb.IsDiskFull(err) {
				return unusable("there is not enough disk space for "+from.name, err)
			}
			return unusable(from.name+" cannot be copied into "+d.options.Dir, err)
		}

		err := d.prepareRestored(ctx, staged)
		if err == nil || errors.As(err, new(*engine.Error)) {
			return err
		}
		return unusable(from.name+" is incomplete or corrupt and was not restored: use another backup", err)
	})
}

// install lets create write a temporary file in the directory, and renames it to the data file. After a failure,
// it removes all temporary files.
func (d *Directory) install(create func(staged string) error) (err error) {
	if err := d.removeLeftovers(); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.removeLeftovers())
		}
	}()

	dir := d.options.Dir
	staged := filepath.Join(dir, restoreName)
	if err := create(staged); err != nil {
		return err
	}

	if err := system.Rename(staged, filepath.Join(dir, DataName)); err != nil {
		return err
	}
	return system.SyncDirectory(dir)
}

// withProgress returns a reader that also passes the bytes of r to RestoreProgress.
func (d *Directory) withProgress(r io.Reader) io.Reader {
	if d.options.RestoreProgress == nil {
		return r
	}
	return io.TeeReader(r, d.options.RestoreProgress)
}

// existingDataFiles returns the existing files of a database. A lone WAL index does not count.
func existingDataFiles(path string) (existing []string) {
	for _, file := range []string{path, path + "-wal", path + "-journal", path + "-shm"} {
		if _, err := os.Lstat(file); err == nil && (file != path+"-shm" || len(existing) > 0) {
			existing = append(existing, file)
		}
	}
	return existing
}

// prepareRestored prepares the temporary file of a restore for use. It verifies the file, migrates its
// schema, runs OnRestore and marks the file as a backup.
func (d *Directory) prepareRestored(ctx context.Context, path string) (err error) {
	size, err := sizeOf(path)
	if err != nil {
		return err
	}
	if size == 0 {
		return errors.New("it is empty")
	}
	if err := checkLength(path, size, 0); err != nil {
		return err
	}

	c, err := sqlitedb.Open(path, "synchronous = FULL")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()

	// Leave WAL mode: only this one file is moved into place.
	if err := c.Exec("PRAGMA journal_mode = DELETE"); err != nil {
		return err
	}

	// Check first: a migration would build on any corruption.
	if err := checkAll(ctx, c, d.options.Rules); err != nil {
		return err
	}

	if err := c.Exec(unmarkCopySQL); err != nil {
		return err
	}
	if err := d.migrateCopy(ctx, c); err != nil {
		return err
	}
	if d.options.OnRestore != nil {
		if err := d.options.OnRestore(ctx, c); err != nil {
			return err
		}
	}

	return markCopy(c, d.options.Now(), func(int64) error { return ctx.Err() })
}

// migrateCopy upgrades the schema of a backup that is being restored, and then checks its consistency. It
// does nothing if the schema is current.
func (d *Directory) migrateCopy(ctx context.Context, c *sqlitedb.Conn) error {
	version, err := identify(c)
	if err != nil {
		return err
	}
	if version == int64(SchemaVersion()) {
		return nil
	}

	if err := migrate(c); err != nil {
		return err
	}
	return checkAll(ctx, c, d.options.Rules)
}

// writeFile copies in to a new file and syncs it.
func writeFile(ctx context.Context, in io.Reader, to string) (err error) {
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()

	// Sync in small steps, because one large sync could stall a server that uses the same disk.
	w := system.NewSyncingWriter(out)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		_, err := io.CopyN(w, in, 64<<20)
		switch {
		case errors.Is(err, io.EOF):
			return out.Sync()
		case err != nil:
			return err
		}
	}
}
