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

// TryLock takes an exclusive advisory lock on a file without waiting, or returns [ErrLocked].
func TryLock(file *os.File) error { return lockByte(file, lockOffset, noWait) }

// Lock waits for an exclusive advisory lock on a file.
func Lock(file *os.File) error { return lockByte(file, lockOffset, 0) }

// Unlock releases the lock immediately. If the file is only closed, Windows may release the lock later.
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

// RemoveLocked closes a locked file by calling release, and then deletes the file by calling remove. If
// another process opens the file in between, the file remains and no error is returned.
func RemoveLocked(remove, release func() error) error {
	if err := release(); err != nil {
		return err
	}
	if err := remove(); !isAny(err, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED, fs.ErrNotExist) {
		return err
	}
	return nil
}

// OpenFile is like [os.OpenFile], but retries while another process is using or deleting the file.
func OpenFile(path string, flag int, mode fs.FileMode) (file *os.File, err error) {
	err = whileInUse(func() error {
		file, err = os.OpenFile(path, flag, mode)
		return err
	})
	return file, err
}

// Rename is like [os.Rename], but retries while another process, such as a virus scanner, has a file open.
func Rename(from, to string) error {
	return whileInUse(func() error { return os.Rename(from, to) })
}

// whileInUse retries call for up to two seconds while it fails because a file is in use. Windows does not
// signal when the file becomes free.
func whileInUse(call func() error) error {
	for wait := time.Millisecond; ; wait *= 2 {
		err := call()
		if wait > 1024*time.Millisecond || !isAny(err, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED) {
			return err
		}
		time.Sleep(wait) //nolint:forbidigo // files wait in real time
	}
}

// Unlink arranges for an open file to be deleted when it is closed or the process exits. It closes the
// given file, and returns the file to use from then on.
func Unlink(file *os.File) (*os.File, error) {
	if err := file.Close(); err != nil {
		return nil, err
	}
	return OpenFile(file.Name(), os.O_RDWR|windows.FILE_FLAG_DELETE_ON_CLOSE, 0o600)
}

// SyncDirectory flushes a directory, so that files created or renamed in it survive a power loss. If the
// user's permissions or the file system do not allow the flush, it returns nil and relies on the file
// system's journal.
func SyncDirectory(path string) error {
	dir, err := os.OpenFile(path, os.O_WRONLY|windows.FILE_FLAG_BACKUP_SEMANTICS, 0o600)
	if err == nil {
		syncErr := dir.Sync()
		err = errors.Join(syncErr, dir.Close())
	}
	if isAny(err, windows.ERROR_ACCESS_DENIED, windows.ERROR_SHARING_VIOLATION, windows.ERROR_INVALID_FUNCTION, windows.ERROR_NOT_SUPPORTED) {
		return nil
	}
	return err
}

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// Mode returns a file's mode without the group and other bits, which are meaningless on Windows.
func Mode(info fs.FileInfo) fs.FileMode { return info.Mode() &^ 0o077 }

// Owner returns zeros and false: files have no numeric owner.
func Owner(fs.FileInfo) (user, group int, ok bool) { return 0, 0, false }

// Restrict limits access to a new file or directory to the current user, SYSTEM and administrators. Files
// created in the directory inherit the restriction.
func Restrict(path string) error {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return err
	}
	// P: inherit nothing. Each entry allows (A) all access (FA), also to files (OI) and directories (CI) within.
	private, err := windows.SecurityDescriptorFromString("D:P(A;OICI;FA;;;" + user.User.Sid.String() + ")(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)")
	if err != nil {
		return err
	}
	return setACL(path, private)
}

// CopyACL copies the access control list from one file to another.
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
