//go:build unix

package server

import "syscall"

// openFiles returns the open file limit, or zero if unknown. Go raises the soft limit
// to the hard limit at startup.
func openFiles() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 0
	}
	return int(min(uint64(limit.Cur), 1<<30)) //nolint:unconvert // a signed number on some systems
}
