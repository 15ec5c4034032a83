package system

import (
	"errors"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Portable socket errors. The constants in package syscall do not match socket errors on Windows.
const (
	ErrAddressInUse      = windows.WSAEADDRINUSE
	ErrConnectionRefused = windows.WSAECONNREFUSED
	ErrConnectionReset   = windows.WSAECONNRESET
)

// The events of WSAPoll, which package windows lacks.
const (
	pollError  = 0x1
	pollHangUp = 0x2
	pollRead   = 0x100
)

var wsaPoll = windows.NewLazySystemDLL("ws2_32.dll").NewProc("WSAPoll")

// AtEnd reports whether the peer has closed its side or the connection is broken.
func AtEnd(c syscall.Conn) bool { return PeerClosed(c) }

// PeerClosed reports whether the peer has closed its side or the connection is broken,
// even if unread data is pending.
func PeerClosed(c syscall.Conn) bool { return poll(c)&(pollError|pollHangUp) != 0 }

// Readable reports whether a read would return immediately with data, EOF or an error.
func Readable(c syscall.Conn) bool { return poll(c) != 0 }

// poll returns a socket's events without waiting. A peek would block.
func poll(c syscall.Conn) int16 {
	raw, err := c.SyscallConn()
	if err != nil {
		return pollError
	}

	var request struct {
		socket uintptr
		wanted int16
		events int16
	}
	request.wanted = pollRead
	err = raw.Control(func(socket uintptr) {
		request.socket = socket
		_, _, _ = wsaPoll.Call(uintptr(unsafe.Pointer(&request)), 1, 0) // a failure leaves no events
	})
	if err != nil {
		return pollError
	}
	return request.events
}

// WriteAtOnce writes nothing, because any write may block.
func WriteAtOnce(syscall.Conn, []byte) {}

// Listens returns [errors.ErrUnsupported], because Windows processes do not inherit sockets by descriptor
// number.
func Listens(int) (bool, error) { return false, errors.ErrUnsupported }
