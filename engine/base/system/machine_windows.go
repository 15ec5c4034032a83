package system

import (
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/windows"
)

var globalMemoryStatus = windows.NewLazySystemDLL("kernel32.dll").NewProc("GlobalMemoryStatusEx")

// Memory returns the machine's RAM in bytes, and zero for unknown.
func Memory() int64 {
	var status struct {
		length   uint32
		_        uint32
		physical uint64
		_        [6]uint64
	}
	status.length = uint32(unsafe.Sizeof(status))
	_, _, _ = globalMemoryStatus.Call(uintptr(unsafe.Pointer(&status))) // a failure leaves zero
	return int64(status.physical)
}

// OpenFiles returns zero, because Windows has no practical limit on open files.
func OpenFiles() int { return 0 }

// FreeSpace returns the bytes available to this user on a directory's file system, or
// false if that is unknown.
func FreeSpace(dir string) (int64, bool) {
	// Windows requires a trailing backslash if dir is a network share.
	name, err := windows.UTF16PtrFromString(dir + `\`)
	if err != nil {
		return 0, false
	}

	var free uint64
	if err := windows.GetDiskFreeSpaceEx(name, &free, nil, nil); err != nil {
		return 0, false
	}
	return int64(free), true
}

// Networked reports whether a directory is on a network file system.
func Networked(dir string) bool {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return false
	}
	root, err := windows.UTF16PtrFromString(filepath.VolumeName(dir) + `\`)
	return err == nil && windows.GetDriveType(root) == windows.DRIVE_REMOTE
}

// FileIdentity returns "", because a file's identity is not determined on Windows.
func FileIdentity(string) string { return "" }

// Columns returns the width of a console and enables ANSI escape sequences on it. It returns zero if file
// is not a console or does not support them.
func Columns(file *os.File) int {
	console := windows.Handle(file.Fd())
	var mode uint32
	if windows.GetConsoleMode(console, &mode) != nil {
		return 0
	}

	var screen windows.ConsoleScreenBufferInfo
	if windows.GetConsoleScreenBufferInfo(console, &screen) != nil {
		// The file is the console's input, which has no screen buffer to measure.
		return defaultColumns
	}

	if windows.SetConsoleMode(console, mode|windows.ENABLE_PROCESSED_OUTPUT|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) != nil {
		return 0
	}
	return int(screen.Window.Right-screen.Window.Left) + 1
}
