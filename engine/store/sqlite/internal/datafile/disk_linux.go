package datafile

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Copy-on-write file systems, where preallocation does not help.
const (
	bcachefs = 0xca451a4e
	zfs      = 0x2fc12fc1
)

// inPlace is FS_NOCOW_FL, which package unix lacks.
const inPlace = 0x00800000

// writeInPlace turns off copy-on-write for new files in a btrfs directory. With
// it, a write to SQLite's shared memory kills the process on a full disk.
func writeInPlace(dir string) {
	folder, err := os.Open(dir)
	if err != nil {
		return
	}
	defer func() { _ = folder.Close() }()

	if system, err := fileSystem(folder); err != nil || system != unix.BTRFS_SUPER_MAGIC {
		return
	}
	if flags, err := unix.IoctlGetUint32(int(folder.Fd()), unix.FS_IOC_GETFLAGS); err == nil {
		// A failure must not prevent startup, because the flag is only a precaution for a full disk.
		_ = unix.IoctlSetPointerInt(int(folder.Fd()), unix.FS_IOC_SETFLAGS, int(flags|inPlace))
	}
}

// fileSystem returns the kind of file system that a file is on.
func fileSystem(file *os.File) (uint32, error) {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(file.Fd()), &system); err != nil {
		return 0, err
	}

	return uint32(system.Type), nil
}

// allocated returns the disk space of a file, including blocks beyond its end.
func allocated(file *os.File) (int64, error) {
	var stat unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &stat); err != nil {
		return 0, err
	}

	return stat.Blocks * 512, nil
}

// allocateBeyond preallocates disk space up to length without changing the
// file's size. It returns [errors.ErrUnsupported] if the file system cannot.
func allocateBeyond(file *os.File, length int64) error {
	system, err := fileSystem(file)
	if err != nil {
		return err
	}

	switch system {
	case bcachefs, zfs:
		return errors.ErrUnsupported
	case unix.BTRFS_SUPER_MAGIC:
		if flags, err := unix.IoctlGetUint32(int(file.Fd()), unix.FS_IOC_GETFLAGS); err != nil || flags&inPlace == 0 {
			return errors.ErrUnsupported
		}
	}

	info, err := file.Stat()
	if err != nil {
		return err
	}
	if info.Size() >= length {
		return nil
	}

	return unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_KEEP_SIZE, info.Size(), length-info.Size())
}

// allocate extends a file to size and reserves the disk space.
func allocate(file *os.File, size int64) error {
	err := unix.Fallocate(int(file.Fd()), 0, 0, size)
	if err == unix.EOPNOTSUPP {
		return writeZeros(file, size)
	}
	return err
}

// syncData flushes the data and the metadata needed to read it back.
func syncData(file *os.File) error {
	for {
		if err := unix.Fdatasync(int(file.Fd())); err != unix.EINTR {
			return err
		}
	}
}
