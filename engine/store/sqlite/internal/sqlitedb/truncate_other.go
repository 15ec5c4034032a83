//go:build !linux

package sqlitedb

// TruncateLess reports false: only Linux supports it.
func TruncateLess() bool { return false }
