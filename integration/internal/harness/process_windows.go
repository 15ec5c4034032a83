package harness

import (
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

func attributes(group bool) *syscall.SysProcAttr {
	if !group {
		return nil
	}
	// Ctrl-Break goes through a console that both processes share. This fails if we have one.
	_, _, _ = windows.NewLazySystemDLL("kernel32.dll").NewProc("AllocConsole").Call()
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

func signalGroup(leader *os.Process, s syscall.Signal) error {
	if s == syscall.SIGTERM {
		return windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(leader.Pid))
	}
	return leader.Signal(s)
}
