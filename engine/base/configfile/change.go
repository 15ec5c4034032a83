package configfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"queues/engine/base/system"
)

// Change replaces a file atomically with the result of edit. A missing file starts as
// the template, unless that is empty. Concurrent calls run one at a time.
func Change(path, template string, edit func(data []byte) ([]byte, error)) (err error) {
	resolved, err := resolve(path)
	if err != nil {
		return err
	}

	unlock, err := lock(resolved.file())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()

	dir, err := os.Open(filepath.Dir(resolved.file())) // fail before the change if it cannot be synced
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()

	data, _, err := resolved.read(path)
	if template != "" && errors.Is(err, fs.ErrNotExist) {
		data = []byte(template)
		err = nil
	}
	if err != nil {
		return err
	}

	if data, err = edit(data); err != nil {
		return err
	}

	if err := replace(resolved.file(), data); err != nil {
		return fmt.Errorf("%s was not changed: %w", path, err)
	}
	return system.SyncDirectory(dir.Name())
}

// replace atomically writes data to path through a temporary file, preserving the owner and permissions of
// an existing file.
func replace(path string, data []byte) (err error) {
	file, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(file.Name()))
		}
	}()

	if err := system.Restrict(file.Name()); err != nil {
		return errors.Join(err, file.Close())
	}
	if _, err := file.Write(data); err != nil {
		return errors.Join(err, file.Close())
	}
	if err := copyOwnerAndMode(file, path); err != nil {
		return errors.Join(err, file.Close())
	}

	syncErr := file.Sync()
	closeErr := file.Close()
	if err := errors.Join(syncErr, closeErr); err != nil {
		return err
	}

	err = system.Rename(file.Name(), path)
	if errors.Is(err, syscall.EBUSY) {
		return fmt.Errorf("the file is a mount point, so edit the source of the mount: %w", err)
	}
	return err
}

// copyOwnerAndMode copies the owner and mode of the file at path to file.
func copyOwnerAndMode(file *os.File, path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return chownToDirectoryOwner(file)
	}
	if err != nil {
		return err
	}

	if user, group, ok := system.Owner(info); ok {
		if err := file.Chown(user, group); err != nil {
			return fmt.Errorf("it belongs to user %d and group %d: do this as that user: %w", user, group, err)
		}
	}

	aclErr := system.CopyACL(path, file.Name())
	modeErr := file.Chmod(info.Mode().Perm())
	return errors.Join(aclErr, modeErr)
}

// chownToDirectoryOwner transfers a file that root created to the owner of its
// directory. That is usually the server's user, who could replace the file anyway.
func chownToDirectoryOwner(file *os.File) error {
	if os.Geteuid() != 0 {
		return nil
	}

	dir, err := os.Stat(filepath.Dir(file.Name()))
	if err != nil {
		return err
	}

	user, group, ok := system.Owner(dir)
	if !ok || user == 0 || dir.Mode()&fs.ModeSticky != 0 {
		return nil
	}
	return file.Chown(user, group)
}
