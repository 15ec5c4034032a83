//go:build unix

package system

import (
	"errors"
	"runtime"
	"syscall"
)

// The errors of sockets. Windows has other numbers than those of package syscall.
const (
	ErrAddressInUse      = syscall.EADDRINUSE
	ErrConnectionRefused = syscall.ECONNREFUSED
	ErrConnectionReset   = syscall.ECONNRESET
)

// AtEnd reports whether the peer has closed its side or the connection is broken.
// It consumes no data, and may miss an end behind unread data.
func AtEnd(c syscall.Conn) bool {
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

// Readable reports whether a read would return at once: with data, the end or an error.
func Readable(c syscall.Conn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	var peeked error
	err = raw.Control(func(fd uintptr) {
		var b [1]byte
		_, _, peeked = syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK)
	})
	return err != nil || !errors.Is(peeked, syscall.EAGAIN)
}

// WriteAtOnce writes as much of p as the socket accepts without blocking.
func WriteAtOnce(c syscall.Conn, p []byte) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Write(func(fd uintptr) bool {
			_, _ = syscall.Write(int(fd), p) // best effort
			return true
		})
	}
}

// Listens reports whether a descriptor is a socket that listens, and fails if it is no socket.
// macOS refuses the question, so there any socket passes.
func Listens(descriptor int) (bool, error) {
	option := syscall.SO_ACCEPTCONN
	if runtime.GOOS == "darwin" {
		option = syscall.SO_TYPE // never zero
	}
	value, err := syscall.GetsockoptInt(descriptor, syscall.SOL_SOCKET, option)
	return value != 0, err
}
