package system

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"
)

// defaultColumns is the assumed width of a terminal that does not report its size.
const defaultColumns = 80

// IsDiskFull reports whether err says that the disk or the quota is full.
func IsDiskFull(err error) bool {
	return slices.ContainsFunc(diskFullErrors, func(full error) bool { return errors.Is(err, full) })
}

// SamePath compares two clean paths, ignoring case on macOS and Windows. It does not access the disk.
func SamePath(a, b string) bool {
	if runtime.GOOS == "linux" {
		return a == b
	}
	return strings.EqualFold(a, b)
}

// Environ is like [os.Environ], but converts the names to upper case on Windows, where [os.Getenv] ignores
// case.
func Environ() []string {
	entries := os.Environ()
	if runtime.GOOS != "windows" {
		return entries
	}
	for i, entry := range entries {
		if name, value, ok := strings.Cut(entry, "="); ok {
			entries[i] = strings.ToUpper(name) + "=" + value
		}
	}
	return entries
}

// InSubvolume separates the inode number from the subvolume, in a [FileIdentity] on Btrfs.
const InSubvolume = " in subvolume "
