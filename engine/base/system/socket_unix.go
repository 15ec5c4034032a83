//go:build unix

package system

import (
	"errors"
	"runtime"
	"syscall"
)

// Portable socket errors. The constants in package syscall do not match socket errors on Windows.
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

// Readable reports whether a read would return immediately with data, EOF or an error.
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

// Listens reports whether a file descriptor is a listening socket, and returns an error if it is not a
// socket. macOS does not support the query, so there it returns true for any socket.
func Listens(descriptor int) (bool, error) {
	option := syscall.SO_ACCEPTCONN
	if runtime.GOOS == "darwin" {
		option = syscall.SO_TYPE // never zero
	}
	value, err := syscall.GetsockoptInt(descriptor, syscall.SOL_SOCKET, option)
	if err != nil {
		return false, err
	}
	return value != 0, nil
}
