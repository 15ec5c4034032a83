//go:build !linux

package gateway

import "syscall"

// peerClosed detects a closed peer only if no unread data is pending.
func peerClosed(c syscall.Conn) bool { return peekHungUp(c) }
