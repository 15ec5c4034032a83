package datafile

import (
	"context"
	"errors"

	"queues/engine/store/sqlite/internal/sqlitedb"
)

// Contents gives read-only access to a data directory. Its fields have the same meanings as in [File].
type Contents struct {
	Conn    *sqlitedb.Conn
	Path    string
	Secret  [32]byte
	Renewed int64
}

// Read locks a data directory, checks it as [Check] does, and calls use with its contents. It rejects data
// that this version has not yet opened since an upgrade or restore.
func Read(ctx context.Context, dir string, rules Rules, use func(Contents) error) (err error) {
	f, err := lockDirectory(Options{Dir: dir, Rules: rules}, createLockFile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.release()) }()

	if err := f.check(ctx); err != nil {
		return errors.Join(unusable("the data in "+dir+" did not pass its check", nil), err)
	}

	c, err := openReadOnly(f.path())
	if err != nil {
		return f.openError(err)
	}
	defer func() { err = errors.Join(err, c.Close()) }()

	version, err := identify(c)
	if err != nil {
		return f.openError(err)
	}

	copied, err := readNumber(c, metaCopied)
	if err != nil {
		return f.openError(err)
	}

	renewed, err := readNumber(c, metaRenewed)
	if err != nil {
		return f.openError(err)
	}

	secret, err := readSecret(c)
	if err != nil {
		return f.openError(err)
	}

	// Both a migration and a renewal would change the directory.
	if version < int64(SchemaVersion()) || copied != 0 {
		return unusable("this version has not yet served the data in "+dir+": start the server on it once, stop it, and try again", nil)
	}

	return use(Contents{Conn: c, Path: f.path(), Secret: secret, Renewed: renewed})
}
