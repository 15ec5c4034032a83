package gateway

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// peerClosed reports whether the peer has closed its side or the connection is broken,
// even if unread data is pending.
func peerClosed(c syscall.Conn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	closed := false
	err = raw.Control(func(fd uintptr) {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		closed = err == nil && n > 0
	})
	return closed || err != nil
}
