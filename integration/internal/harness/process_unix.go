//go:build unix

package harness

import (
	"os"
	"syscall"
)

func signalGroup(leader *os.Process, s syscall.Signal) error { return syscall.Kill(-leader.Pid, s) }
