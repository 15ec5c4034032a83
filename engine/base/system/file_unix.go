//go:build unix

package system

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// NoFollow is the flag of [OpenFile] that does not follow a symbolic link.
const NoFollow = unix.O_NOFOLLOW

// ErrLocked says that another open file has the lock.
const ErrLocked = unix.EWOULDBLOCK

var diskFullErrors = []error{unix.ENOSPC, unix.EDQUOT}

// TryLock locks a file for one holder, or fails with [ErrLocked]. Others can still read and write it.
func TryLock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// Lock is [TryLock], but waits for the lock. A signal can end the wait with [syscall.EINTR].
func Lock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX) }

// Unlock releases the lock. Closing the file is not enough: a child between fork and exec
// shares the descriptor, and would keep the lock.
func Unlock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_UN) }

// ByteHolder reports whether another process has locked a byte of a file, as SQLite does.
// pid is zero or less if the process is unknown.
func ByteHolder(file *os.File, offset int64) (locked bool, pid int, err error) {
	probe := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart, Start: offset, Len: 1}
	err = unix.FcntlFlock(file.Fd(), unix.F_GETLK, &probe)
	return probe.Type != unix.F_UNLCK, int(probe.Pid), err
}

// RemoveLocked calls remove, which removes a locked file, and release, which closes it. Their
// order ensures that the file is never removed under another holder.
func RemoveLocked(remove, release func() error) error { return errors.Join(remove(), release()) }

// OpenFile is [os.OpenFile] for a file that another process may be removing.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag, mode)
}

// Rename is [os.Rename] for files that another process may be reading.
func Rename(from, to string) error { return os.Rename(from, to) }

// Unlink makes a file vanish when it is closed or the process ends. It returns the file
// to read instead, and closes the given one on an error.
func Unlink(file *os.File) (*os.File, error) {
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// SyncFolder makes new names in a folder durable.
func SyncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}

// Mode returns a file's mode, for checks of who else can use it.
func Mode(info fs.FileInfo) fs.FileMode { return info.Mode() }

// Owner returns the ids of a file's user and group, or zeros and false if it has none.
func Owner(info fs.FileInfo) (user, group int, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return int(stat.Uid), int(stat.Gid), true
}

// Restrict closes a new file or folder to other users. Here the mode of its creation has done that.
func Restrict(string) error { return nil }

// CopyACL lets the same users use a file as another. Here its owner and mode do that.
func CopyACL(_, _ string) error { return nil }
