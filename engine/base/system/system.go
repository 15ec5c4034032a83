package system

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"
)

// defaultColumns is the width of a terminal that tells none.
const defaultColumns = 80

// IsDiskFull reports whether err says that the disk or the quota is full.
func IsDiskFull(err error) bool {
	return slices.ContainsFunc(diskFullErrors, func(full error) bool { return errors.Is(err, full) })
}

// SamePath reports whether two clean paths may name one file. It does not look at the disk.
func SamePath(a, b string) bool {
	if runtime.GOOS == "linux" {
		return a == b
	}
	return strings.EqualFold(a, b)
}

// Environ is [os.Environ]. Where names have no case, it returns them in upper case, so
// that a comparison with a name finds what [os.Getenv] would.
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
