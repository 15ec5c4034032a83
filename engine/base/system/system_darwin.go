package system

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// Memory returns the machine's RAM in bytes, and zero for unknown.
func Memory() int64 {
	size, _ := unix.SysctlUint64("hw.memsize") // zero on an error
	return int64(size)
}

// Networked reports whether a directory is on a network file system.
func Networked(dir string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(dir, &fs) == nil && fs.Flags&unix.MNT_LOCAL == 0
}

// PeerClosed reports whether the peer has closed its side or the connection is broken. On macOS it detects
// that only if no unread data is pending.
func PeerClosed(c syscall.Conn) bool { return AtEnd(c) }

// Backlog would return how many connections wait to be accepted by a TCP listener, but macOS does not say.
func Backlog(syscall.Conn) (n int, ok bool) { return 0, false }
