//go:build unix

package procgroup

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"syscall"
)

// group is a process group. Errors from signaling it are ignored, because they mean that it has already
// exited.
type group struct {
	id      int
	program *os.Process
	// dismiss stops the shell started by startGuard.
	dismiss func()
}

// startGroup starts cmd in a new process group, so that it can be killed together with its descendants.
func startGroup(cmd *exec.Cmd) (*group, error) {
	id, dismiss, err := startGuard()
	if err != nil {
		return nil, err
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: id}
	if err := cmd.Start(); err != nil {
		dismiss()
		return nil, err
	}
	return &group{id: cmp.Or(id, cmd.Process.Pid), program: cmd.Process, dismiss: dismiss}, nil
}

// startGuard starts a shell that leads a new process group and kills that group when this process exits or
// dismiss is called. It returns the group's ID, or zero if /bin/sh does not exist.
func startGuard() (group int, dismiss func(), err error) {
	guard := exec.Command("/bin/sh", "-c", "trap '' HUP INT TERM; read line; kill -s KILL 0") //nolint:noctx // its input ends it
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := guard.StdinPipe()
	if err != nil {
		return 0, nil, err
	}

	err = guard.Start()
	if errors.Is(err, fs.ErrNotExist) {
		return 0, func() {}, nil
	}
	if err != nil {
		return 0, nil, err
	}

	return guard.Process.Pid, func() {
		_ = pipe.Close()
		_ = guard.Wait() // it always dies of a signal
	}, nil
}

func (g *group) terminate() { _ = syscall.Kill(-g.id, syscall.SIGTERM) }

func (g *group) kill() {
	_ = syscall.Kill(-g.id, syscall.SIGKILL)
	_ = g.program.Kill() // it may have left the group
}

// close kills the group's remaining processes.
func (g *group) close() {
	g.kill()
	g.dismiss()
}
