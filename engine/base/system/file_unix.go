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

// TryLock takes an exclusive advisory lock on a file without waiting, or returns [ErrLocked].
func TryLock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// Lock waits for an exclusive advisory lock on a file. A signal can interrupt it with [syscall.EINTR].
func Lock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_EX) }

// Unlock releases the lock. Closing the file is not enough: a child between fork and exec
// shares the descriptor, and would keep the lock.
func Unlock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_UN) }

// ByteHolder reports whether another process has locked a byte of a file, as SQLite does.
// pid is zero or less if the process is unknown.
func ByteHolder(file *os.File, offset int64) (locked bool, pid int, err error) {
	probe := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart, Start: offset, Len: 1}
	if err := unix.FcntlFlock(file.Fd(), unix.F_GETLK, &probe); err != nil {
		return false, 0, err
	}
	return probe.Type != unix.F_UNLCK, int(probe.Pid), nil
}

// RemoveLocked deletes a locked file by calling remove, and then closes it by calling release. This order
// ensures that the file is never deleted while another process holds its lock.
func RemoveLocked(remove, release func() error) error {
	removeErr := remove()
	releaseErr := release()
	return errors.Join(removeErr, releaseErr)
}

// OpenFile calls [os.OpenFile]. The Windows version also retries while the file is in use.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag, mode)
}

// Rename calls [os.Rename]. The Windows version also retries while the file is in use.
func Rename(from, to string) error { return os.Rename(from, to) }

// Unlink arranges for an open file to be deleted when it is closed or the process exits. The caller must
// use the returned file from then on. On an error, Unlink closes the file.
func Unlink(file *os.File) (*os.File, error) {
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// SyncDirectory flushes a directory, so that files created or renamed in it survive a power loss.
func SyncDirectory(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}

	err = dir.Sync()
	return errors.Join(err, dir.Close())
}

// Mode returns a file's mode, for checks of who else can use it.
func Mode(info fs.FileInfo) fs.FileMode { return info.Mode() }

// Owner returns the IDs of a file's user and group, or zeros and false if it has none.
func Owner(info fs.FileInfo) (user, group int, ok bool) {
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, 0, false
	}
	return int(stat.Uid), int(stat.Gid), true
}

// Restrict makes a new file or directory private. It does nothing on Unix, where the creation mode is
// enough.
func Restrict(string) error { return nil }

// CopyACL copies the access control list from one file to another. It does nothing on Unix.
func CopyACL(_, _ string) error { return nil }
