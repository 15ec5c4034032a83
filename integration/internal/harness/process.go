package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"queues/engine/base/envtest"
)

// StartTimeout bounds the start of a server on a busy machine, and StopTimeout its
// graceful stop.
const (
	StartTimeout = time.Minute
	StopTimeout  = time.Minute
)

// ErrStopTimeout says that Stop had to kill a process.
var ErrStopTimeout = errors.New("it did not stop within " + StopTimeout.String() + " of SIGTERM")

// Process is a program that runs beside a test. Set its fields, then call Start.
// On Linux it is killed when the test's process ends.
type Process struct {
	// Args are the program and its arguments.
	Args []string
	// Env are variables to add to [Environ], as NAME=value.
	Env []string
	// Group gives it a process group. Its children then get its signals, and end with it.
	Group bool
	// OnLine sees each line of its output, and reports whether Log shall keep the line.
	// Nothing more is read while it runs. Nil keeps all lines.
	OnLine func(line string) (keep bool)
	// LogFile sends the output straight to a file, so that a benchmark spends no CPU on
	// reading it. OnLine and Await then do not work.
	LogFile string

	cmd     *exec.Cmd
	started time.Time
	// files become its file descriptors from 3 on.
	files []*os.File
	// output is the end of the pipe from which the log is read; nil with LogFile.
	output *os.File
	// serving holds a token after the server has said where it listens.
	serving chan struct{}
	exited  chan struct{}
	done    chan struct{}
	err     error

	mu        sync.Mutex
	log       strings.Builder
	addresses Addresses
	stopped   bool
}

// Environ returns this process's environment without the settings of AWS and Queues, so that
// only flags and defaults apply.
func Environ() []string { return append(envtest.Environ(), "AWS_REGION=us-east-1") }

// Start starts the process. It does not wait for it to serve.
func (p *Process) Start() error {
	log, err := p.openLog()
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the process has its own copy

	p.cmd = exec.CommandContext(context.Background(), p.Args[0], p.Args[1:]...) // Stop and Kill end it
	p.cmd.Env = append(Environ(), p.Env...)
	p.cmd.ExtraFiles = p.files
	p.cmd.Stdout = log
	p.cmd.Stderr = log
	p.cmd.SysProcAttr = attributes(p.Group)

	p.serving = make(chan struct{}, 1)
	p.exited = make(chan struct{})
	p.done = make(chan struct{})
	p.started = time.Now()

	started := make(chan error)
	go p.run(started)
	if err := <-started; err != nil {
		p.CloseLog()
		return fmt.Errorf("starting %s: %w", p.Args[0], err)
	}

	go func() {
		defer close(p.done)
		p.readLog()
		<-p.exited
	}()
	return nil
}

// run starts the process, reports how that went, and waits for its exit.
func (p *Process) run(started chan<- error) {
	// Linux kills the process when the thread that started it ends, so keep that thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	err := p.cmd.Start()
	started <- err
	if err != nil {
		return
	}

	p.err = p.cmd.Wait()
	if p.Group {
		_ = p.Signal(syscall.SIGKILL) // what is left of its group, usually nothing
	}
	close(p.exited)
}

// PID returns the process's ID.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Started returns when the process was started.
func (p *Process) Started() time.Time { return p.started }

// Exited is closed when the process has exited. An OnLine that blocks must return then.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Done is closed when the process has exited and its log is complete.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err returns the error of a process that is done; nil if its exit status was 0.
func (p *Process) Err() error { return p.err }

// State returns how a process ended that is done.
func (p *Process) State() *os.ProcessState { return p.cmd.ProcessState }

// Signal sends a signal to the process, or to its group if it has one.
// Windows has only SIGKILL, and for a group SIGTERM, which it gets as Ctrl-Break.
func (p *Process) Signal(s syscall.Signal) error {
	if p.Group {
		return signalGroup(p.cmd.Process, s)
	}
	return p.cmd.Process.Signal(s)
}

// Kill ends the process at once, and waits until it is done. It may have ended before.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // it fails only if the process has exited
	<-p.done
}

// Stop sends SIGTERM, and waits until the process is done. It is an error if the process
// had ended without a Stop, exits with a status other than 0, or takes too long.
func (p *Process) Stop() error {
	p.mu.Lock()
	first := !p.stopped
	p.stopped = true
	p.mu.Unlock()

	running := p.Signal(syscall.SIGTERM) == nil
	select {
	case <-p.done:
	case <-time.After(StopTimeout):
		p.Kill()
		return p.WithLog(ErrStopTimeout)
	}

	switch {
	case first && !running:
		return p.WithLog(fmt.Errorf("the server ended by itself: %s", p.State()))
	case p.err != nil:
		return p.WithLog(fmt.Errorf("the server did not end well: %w", p.err))
	}
	return nil
}
