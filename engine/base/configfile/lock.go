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

// lock waits until nobody else changes the file at path. Whoever can open a file or
// a folder can lock it, so the lock is a file beside it that only its owner
// can open.
func lock(path string) (unlock func() error, err error) {
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lock")
	for {
		file, err := system.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		switch {
		case err == nil:
			// The folder's owner must be able to wait for root too.
			if err := chownToFolderOwner(file); err != nil {
				return nil, errors.Join(err, file.Close())
			}
		case errors.Is(err, fs.ErrExist):
			file, err = system.OpenFile(name, os.O_RDWR|system.NoFollow, 0)
			if errors.Is(err, fs.ErrNotExist) {
				continue
			}
		}
		if err != nil {
			return nil, fmt.Errorf("%s cannot be changed: %w", path, err)
		}
		held, err := tryLock(file)
		if held {
			remove := func() error { return os.Remove(name) }
			return func() error { return system.RemoveLocked(remove, file.Close) }, nil
		}
		if err := errors.Join(err, file.Close()); err != nil {
			return nil, fmt.Errorf("%s cannot be locked: %w", path, err)
		}
	}
}

// tryLock locks a file. False without an error means retry: usually the previous
// holder has removed the file.
func tryLock(file *os.File) (bool, error) {
	// This rejects a file that another user has put into a folder like /tmp.
	if _, err := resolve(file.Name()); err != nil {
		return false, err
	}
	err := system.Lock(file)
	if errors.Is(err, syscall.EINTR) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	locked, err := file.Stat()
	if err != nil {
		return false, err
	}
	current, err := os.Lstat(file.Name())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && os.SameFile(locked, current), err
}
