//go:build !unix

package app

// openFiles returns zero, because the limit is unknown on this platform.
func openFiles() int { return 0 }
