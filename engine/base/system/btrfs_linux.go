package system

import (
	"fmt"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"
)

// btrfsGetSubvolInfo is the request BTRFS_IOC_GET_SUBVOL_INFO, which needs Linux 4.18 and no privileges.
const btrfsGetSubvolInfo = 0x81f8943c

// btrfsSubvolInfo is the struct btrfs_ioctl_get_subvol_info_args.
type btrfsSubvolInfo struct {
	_    [296]byte
	uuid [16]byte
	_    [192]byte
}

// btrfsSubvolume returns [InSubvolume] and the UUID of the subvolume that has the file, or "" if that is unknown.
// Every subvolume numbers its inodes from the same start. The UUID, unlike the device number, survives a remount.
func btrfsSubvolume(path string) string {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return ""
	}

	// Closing the file itself would release this process's locks on it.
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return ""
	}
	defer func() { _ = dir.Close() }() // nothing was written

	var info btrfsSubvolInfo
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, dir.Fd(), btrfsGetSubvolInfo, uintptr(unsafe.Pointer(&info))); errno != 0 {
		return ""
	}
	return fmt.Sprintf("%s%x", InSubvolume, info.uuid)
}
