package system

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// NoFollow is the flag of [OpenFile] that does not follow a symbolic link.
const NoFollow = windows.FILE_FLAG_OPEN_REPARSE_POINT

// ErrLocked says that another open file has the lock.
const ErrLocked = windows.ERROR_LOCK_VIOLATION

var diskFullErrors = []error{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, syscall.ENOSPC}

const (
	// lockOffset is far beyond any file's end, because nobody else can read a locked byte.
	lockOffset = 1 << 62
	noWait     = windows.LOCKFILE_FAIL_IMMEDIATELY
)

// TryLock locks a file for one holder, or fails with [ErrLocked]. Others can still read and write it.
func TryLock(file *os.File) error { return lockByte(file, lockOffset, noWait) }

// Lock is [TryLock], but waits for the lock.
func Lock(file *os.File) error { return lockByte(file, lockOffset, 0) }

// Unlock releases the lock. After only a Close, Windows may take its time.
func Unlock(file *os.File) error { return unlockByte(file, lockOffset) }

// ByteHolder reports whether another process has locked a byte of a file, as SQLite does.
// pid is zero: Windows does not tell.
func ByteHolder(file *os.File, offset int64) (locked bool, pid int, err error) {
	err = lockByte(file, offset, noWait)
	switch {
	case errors.Is(err, ErrLocked):
		return true, 0, nil
	case err != nil:
		return false, 0, err
	}
	return false, 0, unlockByte(file, offset)
}

func lockByte(file *os.File, offset int64, flags uint32) error {
	return windows.LockFileEx(windows.Handle(file.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|flags, 0, 1, 0, at(offset))
}

func unlockByte(file *os.File, offset int64) error {
	return windows.UnlockFileEx(windows.Handle(file.Fd()), 0, 1, 0, at(offset))
}

func at(offset int64) *windows.Overlapped {
	return &windows.Overlapped{Offset: uint32(offset), OffsetHigh: uint32(offset >> 32)}
}

// RemoveLocked calls release, which closes a locked file, and remove, which removes it. If
// another process has opened the file by then, it stays.
func RemoveLocked(remove, release func() error) error {
	if err := release(); err != nil {
		return err
	}
	if err := remove(); !isAny(err, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED, fs.ErrNotExist) {
		return err
	}
	return nil
}

// OpenFile is [os.OpenFile] for a file that another process may be removing.
func OpenFile(path string, flag int, mode fs.FileMode) (file *os.File, err error) {
	err = whileInUse(func() error {
		file, err = os.OpenFile(path, flag, mode)
		return err
	})
	return file, err
}

// Rename is [os.Rename] for files that another process may be reading, such as a virus scanner.
func Rename(from, to string) error {
	return whileInUse(func() error { return os.Rename(from, to) })
}

// whileInUse repeats a call for up to two seconds. Nothing signals that a file is free again.
func whileInUse(call func() error) error {
	for wait := time.Millisecond; ; wait *= 2 {
		err := call()
		if wait > 1024*time.Millisecond || !isAny(err, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED) {
			return err
		}
		time.Sleep(wait) //nolint:forbidigo // files wait in real time
	}
}

// Unlink makes a file vanish when it is closed or the process ends. It returns the file
// to read instead, and closes the given one.
func Unlink(file *os.File) (*os.File, error) {
	if err := file.Close(); err != nil {
		return nil, err
	}
	return OpenFile(file.Name(), os.O_RDWR|windows.FILE_FLAG_DELETE_ON_CLOSE, 0o600)
}

// SyncFolder makes new names in a folder durable. Only a user who may add files can flush a
// folder, and not on every file system. Otherwise the names depend on that system's journal.
func SyncFolder(path string) error {
	folder, err := os.OpenFile(path, os.O_WRONLY|windows.FILE_FLAG_BACKUP_SEMANTICS, 0o600)
	if err == nil {
		err = errors.Join(folder.Sync(), folder.Close())
	}
	if isAny(err, windows.ERROR_ACCESS_DENIED, windows.ERROR_SHARING_VIOLATION, windows.ERROR_INVALID_FUNCTION, windows.ERROR_NOT_SUPPORTED) {
		return nil
	}
	return err
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// Mode returns a file's mode without permissions for others. Go makes those up: an ACL decides.
func Mode(info fs.FileInfo) fs.FileMode { return info.Mode() &^ 0o077 }

// Owner returns zeros and false: files have no numeric owner.
func Owner(fs.FileInfo) (user, group int, ok bool) { return 0, 0, false }

// Restrict closes a new file or folder to all but this user, the system and the
// administrators. Files made in such a folder inherit that.
func Restrict(path string) error {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	// P: inherit nothing. Each entry allows (A) all access (FA), also to files (OI) and folders (CI) within.
	private, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;" + user.User.Sid.String() + ")(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)")
	if err != nil {
		return err
	}
	return setACL(path, private)
}

// CopyACL lets the same users use a file as another.
func CopyACL(from, to string) error {
	descriptor, err := windows.GetNamedSecurityInfo(from, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return &fs.PathError{Op: "read the ACL of", Path: from, Err: err}
	}
	return setACL(to, descriptor)
}

func setACL(path string, descriptor *windows.SECURITY_DESCRIPTOR) error {
	control, _, controlErr := descriptor.Control()
	acl, _, err := descriptor.DACL()
	if errors.Is(err, windows.ERROR_OBJECT_NOT_FOUND) {
		return nil // the file system has no ACLs
	}
	inheritance := windows.SECURITY_INFORMATION(windows.UNPROTECTED_DACL_SECURITY_INFORMATION)
	if control&windows.SE_DACL_PROTECTED != 0 {
		inheritance = windows.PROTECTED_DACL_SECURITY_INFORMATION
	}
	if err = errors.Join(controlErr, err); err == nil {
		err = windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION|inheritance, nil, nil, acl, nil)
	}
	if err != nil && !isAny(err, windows.ERROR_INVALID_FUNCTION, windows.ERROR_NOT_SUPPORTED) {
		return &fs.PathError{Op: "set the ACL of", Path: path, Err: err}
	}
	return nil
}
