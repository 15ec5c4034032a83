//go:build !unix

package server

// openFiles returns zero, because the limit is unknown on this platform.
func openFiles() int { return 0 }
