package system

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Memory returns the machine's RAM in bytes, and zero for unknown.
func Memory() int64 {
	text, _ := os.ReadFile("/proc/meminfo") // a chroot has no /proc
	return memoryIn(string(text))
}

// memoryIn returns MemTotal in bytes from the content of /proc/meminfo, or zero if it is missing.
func memoryIn(meminfo string) int64 {
	for line := range strings.Lines(meminfo) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "MemTotal:" {
			n, _ := strconv.ParseInt(f[1], 10, 64)
			return n << 10
		}
	}
	return 0
}

// Networked reports whether a directory is on a network file system.
func Networked(dir string) bool {
	var fs unix.Statfs_t
	if err := unix.Statfs(dir, &fs); err != nil {
		return false
	}
	switch fs.Type {
	case unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC,
		unix.CEPH_SUPER_MAGIC, unix.AFS_SUPER_MAGIC, unix.V9FS_MAGIC:
		return true
	}
	return false
}

// PeerClosed reports whether the peer has closed its side or the connection is broken,
// even if unread data is pending.
func PeerClosed(c syscall.Conn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	closed := false
	err = raw.Control(func(fd uintptr) {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		closed = err == nil && n > 0
	})
	return closed || err != nil
}

// Backlog returns how many connections wait to be accepted by a TCP listener. ok is false if that is unknown.
func Backlog(listener syscall.Conn) (n int, ok bool) {
	raw, err := listener.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Control(func(fd uintptr) { // ok stays false after an error
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			n, ok = int(info.Unacked), true // for a listener, the kernel reports its backlog in this field
		}
	})
	return n, ok
}
