package system

import (
	"fmt"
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

// zfsMagic is the type of ZFS, which package unix lacks.
const zfsMagic = 0x2fc12fc1

// FileIdentity returns a text that stays the same for the life of a file, through renames, reboots and other
// mounts, and that differs for a copy. It returns "" unless the file system is known to guarantee that. For
// example, overlayfs replaces a file at its first write, and NFS and FUSE depend on their server.
func FileIdentity(path string) string {
	var fs unix.Statfs_t
	var stat unix.Statx_t
	if unix.Statfs(path, &fs) != nil || unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &stat) != nil {
		return ""
	}

	switch uint32(fs.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.TMPFS_MAGIC, zfsMagic:
		// The inode number would add nothing, and shrinking ext4 can change it.
		if stat.Mask&unix.STATX_BTIME != 0 && stat.Btime.Sec != 0 {
			return fmt.Sprintf("created %d.%09d", stat.Btime.Sec, stat.Btime.Nsec)
		}
	case unix.BTRFS_SUPER_MAGIC: // its birth time may not survive the recovery from a power loss
		return fmt.Sprint("inode ", stat.Ino) + btrfsSubvolume(path)
	}
	return ""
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
