//go:build !unix

package gateway

import "syscall"

// peekHungUp cannot detect a disconnect on this platform.
func peekHungUp(syscall.Conn) bool { return false }

// writeAtOnce is a no-op on this platform.
func writeAtOnce(syscall.Conn, []byte) {}
