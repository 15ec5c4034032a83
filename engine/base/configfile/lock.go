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

// lock waits for an exclusive cross-process lock for editing the file at path. It uses a separate lock
// file that only its owner can open, because any user who can open a file can also lock it.
func lock(path string) (unlock func() error, err error) {
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".lock")
	for {
		file, err := system.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		switch {
		case err == nil:
			// If root holds the lock, the directory's owner must still be able to open it and wait.
			if err := chownToDirectoryOwner(file); err != nil {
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

		held, err := lockIfCurrent(file)
		if err != nil {
			return nil, fmt.Errorf("%s cannot be locked: %w", path, errors.Join(err, file.Close()))
		}
		if held {
			remove := func() error { return os.Remove(name) }
			return func() error { return system.RemoveLocked(remove, file.Close) }, nil
		}

		if err := file.Close(); err != nil {
			return nil, fmt.Errorf("%s cannot be locked: %w", path, err)
		}
	}
}

// lockIfCurrent waits for the lock on an open lock file. It returns false and no error if the caller must reopen
// the file and retry, usually because the previous holder deleted it.
func lockIfCurrent(file *os.File) (bool, error) {
	// This rejects a file that another user has put into a directory like /tmp.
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
	if err != nil {
		return false, err
	}
	return os.SameFile(locked, current), nil
}
