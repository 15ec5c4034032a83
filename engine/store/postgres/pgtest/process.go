//go:build linux

package pgtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// home is a server's directory and the user who owns it.
type home struct {
	path   string
	user   *syscall.Credential // nil for the current user
	log    serverLog
	remove func() error
}

func newHome(parent string) (h *home, err error) {
	h = &home{}
	if h.user, err = unprivileged(); err != nil {
		return nil, err
	}
	if h.path, err = os.MkdirTemp(parent, "queues-postgres-"); err != nil {
		return nil, err
	}

	// The janitor's stdin closes when this process exits, even by SIGKILL. The
	// server may then write for a moment longer.
	janitor := exec.CommandContext(context.Background(), "sh", "-c", `read -r _; rm -rf "$0" || { sleep 2; rm -rf "$0"; }`, h.path)
	janitor.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := janitor.StdinPipe()
	if err != nil {
		return nil, errors.Join(err, os.Remove(h.path))
	}

	if h.user != nil {
		if err := os.Chown(h.path, int(h.user.Uid), int(h.user.Gid)); err != nil {
			return nil, errors.Join(err, os.Remove(h.path))
		}
	}
	if err := janitor.Start(); err != nil {
		return nil, errors.Join(err, os.Remove(h.path))
	}

	h.remove = sync.OnceValue(func() error { return errors.Join(input.Close(), janitor.Wait()) })
	return h, nil
}

// unprivileged returns another user if we are root, since PostgreSQL rejects to
// run as root.
func unprivileged() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return nil, err
	}
	var c syscall.Credential
	_, err = fmt.Sscan(nobody.Uid+" "+nobody.Gid, &c.Uid, &c.Gid)
	if err != nil {
		return nil, err
	}

	return &c, nil
}

func (h *home) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = h.path
	cmd.Env = []string{"HOME=" + h.path, "PATH=" + os.Getenv("PATH"), "LD_LIBRARY_PATH=" + os.Getenv("LD_LIBRARY_PATH"), "TZ=UTC"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: h.user, Setpgid: true}
	return cmd
}

// serverLog is a log buffer that is safe for concurrent use.
type serverLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *serverLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *serverLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// postmaster is the parent process of a PostgreSQL server.
type postmaster struct {
	process *os.Process
	// ended is closed, and err set, when the last process has closed the log.
	ended chan struct{}
	err   error
}

func startPostmaster(cmd *exec.Cmd) (*postmaster, error) {
	p := &postmaster{ended: make(chan struct{})}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGQUIT // immediate shutdown
	started := make(chan error)
	go func() {
		// The signal is sent when the thread that started the process exits.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		p.err = cmd.Wait()
		close(p.ended)
	}()
	if err := <-started; err != nil {
		return nil, err
	}

	p.process = cmd.Process
	return p, nil
}

// kill kills all processes of the server and waits for them to exit. It suspends them all first so that,
// as in a power loss, none can notify its client.
func (p *postmaster) kill() {
	if p.process.Signal(syscall.SIGSTOP) == nil {
		p.awaitStop()
		all := append(childrenOf(p.process.Pid), p.process.Pid)
		for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
			for _, pid := range all {
				_ = syscall.Kill(pid, signal) // it may have exited already
			}
		}
	}
	<-p.ended
}

// awaitStop returns once the postmaster has stopped or ended. Until then it may finish a fork,
// and that child would outlive the kill.
func (p *postmaster) awaitStop() {
	for {
		err := unix.Waitid(unix.P_PID, p.process.Pid, new(unix.Siginfo), unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// childrenOf returns the IDs of a process's children. It reads /proc, because PostgreSQL puts each child
// in a separate process group.
func childrenOf(parent int) (children []int) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat") // fails only for a bad pattern
	for _, file := range files {
		stat, err := os.ReadFile(file)
		if err != nil {
			continue // it has ended
		}

		afterName := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if err == nil && len(afterName) > 1 && afterName[1] == strconv.Itoa(parent) {
			children = append(children, pid)
		}
	}
	return children
}

// freeSegment removes the System V memory that a killed server leaves.
func freeSegment(data string) error {
	text, err := os.ReadFile(filepath.Join(data, "postmaster.pid"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}

	const segmentLine = 6
	lines := strings.Split(string(text), "\n")
	if len(lines) <= segmentLine || lines[segmentLine] == "" {
		return nil
	}
	var key, id int
	if _, err := fmt.Sscan(lines[segmentLine], &key, &id); err != nil {
		return err
	}

	if _, err := unix.SysvShmCtl(id, unix.IPC_RMID, nil); !errors.Is(err, unix.EINVAL) {
		return err
	}
	return nil
}

// freePort returns an unused loopback port below the ephemeral range. An outgoing connection could take an
// ephemeral port while the server is down.
func freePort(ctx context.Context) (port int, err error) {
	for range 100 {
		port = 12000 + rand.IntN(20000)
		var l net.Listener
		if l, err = new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			return port, l.Close()
		}
	}
	return 0, err
}
