//go:build unix

package gateway

import (
	"errors"
	"syscall"
)

// peekHungUp reports whether the peer has closed its side or the connection is broken.
// It consumes no data.
func peekHungUp(c syscall.Conn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	gone := false
	err = raw.Control(func(fd uintptr) {
		var b [1]byte
		n, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		closed := n == 0 && err == nil
		broken := err != nil && !errors.Is(err, syscall.EAGAIN) && !errors.Is(err, syscall.EINTR)
		gone = closed || broken
	})
	return gone || err != nil
}

// writeAtOnce writes as much of p as the socket accepts without blocking.
func writeAtOnce(c syscall.Conn, p []byte) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Write(func(fd uintptr) bool {
			_, _ = syscall.Write(int(fd), p) // best effort
			return true
		})
	}
}
