// Package procgroup runs a program so that neither it nor its descendants outlive the parent.
//
// The program gets a process group of its own. A shell leads that group and waits for
// the end of a pipe from the parent, then kills the group. So even kill -9 of the parent
// ends "npx" and the "node" below it, which Linux's parent-death signal would not.
package procgroup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os/exec"
	"syscall"
	"time"
)

// lastOutput is how long the output stays open for processes that the program left behind.
const lastOutput = 200 * time.Millisecond

// Process is a program that was started.
type Process struct {
	cmd   *exec.Cmd
	group int
	alive context.Context
}

// Start starts a program in a folder, or in the current one if that is empty. It writes both
// of its outputs to one writer.
func Start(folder string, args, env []string, output io.Writer) (*Process, error) {
	group, dismiss, err := startGuard()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(args[0], args[1:]...) //nolint:noctx // Stop ends the whole group
	cmd.Dir = folder
	cmd.Env = env
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.WaitDelay = lastOutput
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	if err := cmd.Start(); err != nil {
		dismiss()
		return nil, err
	}
	if group == 0 {
		group = cmd.Process.Pid
	}
	alive, end := context.WithCancel(context.Background())
	p := &Process{cmd: cmd, group: group, alive: alive}
	go func() {
		_ = cmd.Wait() // Exit reports the status
		p.signal(syscall.SIGKILL)
		dismiss()
		end()
	}()
	return p, nil
}

// startGuard starts the shell and returns its group, or zero where there is no shell.
func startGuard() (group int, dismiss func(), err error) {
	guard := exec.Command("/bin/sh", "-c", "trap '' HUP INT TERM; read line; kill -s KILL 0") //nolint:noctx // its input ends it
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := guard.StdinPipe()
	if err == nil {
		err = guard.Start()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return 0, func() {}, nil
	}
	if err != nil {
		return 0, nil, err
	}
	return guard.Process.Pid, func() {
		_ = pipe.Close()
		_ = guard.Wait()
	}, nil // it always dies of a signal
}

// Alive ends when the program has exited and its group is killed.
func (p *Process) Alive() context.Context { return p.alive }

// Exit waits for the program to exit and returns its status, such as "exit status 1".
func (p *Process) Exit() string {
	<-p.alive.Done()
	return p.cmd.ProcessState.String()
}

// Stop asks the program to exit, kills it after grace, and waits for it.
func (p *Process) Stop(grace time.Duration) {
	p.signal(syscall.SIGTERM)
	select {
	case <-p.alive.Done():
	case <-time.After(grace):
		p.Kill()
	}
}

// Kill kills the program and waits for its end.
func (p *Process) Kill() {
	p.signal(syscall.SIGKILL)
	<-p.alive.Done()
}

// signal signals the group. That fails only if it has ended.
func (p *Process) signal(s syscall.Signal) {
	select {
	case <-p.alive.Done(): // the number may be another group's by now
	default:
		_ = syscall.Kill(-p.group, s)
		if s == syscall.SIGKILL {
			_ = p.cmd.Process.Kill() // it may have left the group
		}
	}
}
