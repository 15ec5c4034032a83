package image

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"
)

// MiniStackServices are the services of MiniStack that health checks list, under LocalStack's names.
var MiniStackServices = []string{
	"acm", "apigateway", "cloudformation", "cloudwatch", "config", "dynamodb", "dynamodbstreams", "ec2", "es", "events",
	"firehose", "iam", "kinesis", "kms", "lambda", "logs", "opensearch", "resource-groups", "resourcegroupstaggingapi",
	"route53", "s3", "s3control", "scheduler", "secretsmanager", "ses", "ssm", "stepfunctions", "sts", "transcribe",
}

// saveTimeout limits how long MiniStack may take to save its data. Docker's default limit is shorter.
const saveTimeout = time.Minute

// MiniStackOptions configure [MiniStack].
type MiniStackOptions struct {
	// Launcher is the path of an executable that serves HTTP on the listening socket that it
	// inherits as file descriptor 3.
	Launcher string
	// Env is the launcher's environment, as NAME=VALUE.
	Env []string
	// StateDir is where MiniStack saves its data when it gets SIGTERM. If it is empty, nothing is saved.
	StateDir string
	// Output receives everything that the launcher prints.
	Output io.Writer
	Log    *slog.Logger
}

// MiniStack is the emulator's process, which starts on first use. It is never restarted, because a new process
// would look healthy but lack the resources that the hooks have created. It is safe for concurrent use.
type MiniStack struct {
	options MiniStackOptions
	// listener is opened in advance, so that requests wait in its backlog while Python starts.
	listener *net.TCPListener
	watching sync.WaitGroup

	mu      sync.Mutex
	process *process
	err     error
}

// NewMiniStack reserves a loopback port for MiniStack.
func NewMiniStack(o MiniStackOptions) (*MiniStack, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("cannot open a port for MiniStack: %w", err)
	}
	return &MiniStack{options: o, listener: listener}, nil
}

// URL returns MiniStack's endpoint.
func (m *MiniStack) URL() *url.URL { return &url.URL{Scheme: "http", Host: m.listener.Addr().String()} }

// Start starts MiniStack on the first call, without waiting for it. It returns [MiniStack.Err].
func (m *MiniStack) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != nil || m.err != nil {
		return m.err
	}

	m.options.Log.Info("starting MiniStack, which emulates the services other than SQS and SNS")
	p, err := m.launch()
	if err != nil {
		m.fail(err.Error(), "")
		return m.err
	}

	m.process = p
	m.watching.Go(func() {
		output, _ := p.wait() // every exit is a failure
		p.kill()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.fail(p.cmd.ProcessState.String(), output)
	})
	return nil
}

// Resume starts MiniStack if it has saved data, because its mappings and schedules must work without a request.
func (m *MiniStack) Resume() {
	// A directory that is missing or unreadable has no data to resume.
	if saved, _ := os.ReadDir(m.options.StateDir); len(saved) > 0 {
		_ = m.Start() // it logs a failure
	}
}

func (m *MiniStack) launch() (*process, error) {
	// Only MiniStack may keep the socket open, so that waiting requests fail if MiniStack exits.
	defer func() { _ = m.listener.Close() }()
	socket, err := m.listener.File()
	if err != nil {
		return nil, err
	}
	defer func() { _ = socket.Close() }()

	cmd := exec.Command(m.options.Launcher) //nolint:noctx // Close kills it
	cmd.Env = append(slices.Clip(m.options.Env), "STATE_DIR="+m.options.StateDir)
	cmd.ExtraFiles = []*os.File{socket}
	return startProcess(cmd, m.options.Output)
}

// fail records why MiniStack is not running, unless Close has stopped it. The caller holds m.mu.
func (m *MiniStack) fail(reason, output string) {
	if m.err != nil {
		return
	}
	m.err = fmt.Errorf("MiniStack has stopped (%s), so only SQS and SNS work: restart the container", reason)
	m.options.Log.Error("MiniStack has stopped", slog.Any("error", m.err), slog.String("output", output))
}

// Started reports whether MiniStack has been started.
func (m *MiniStack) Started() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process != nil
}

// Err returns nil while MiniStack is running or has not been needed yet.
func (m *MiniStack) Err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.err
}

// Close lets MiniStack save its data and release the messages of running functions, and then kills those functions.
// It may be called repeatedly.
func (m *MiniStack) Close() {
	m.mu.Lock()
	m.err = errors.New("the server is shutting down")
	p := m.process
	m.mu.Unlock()

	_ = m.listener.Close() // launch may have closed it
	if p == nil {
		return
	}

	if p.cmd.Process.Signal(syscall.SIGTERM) != nil {
		p.kill()
	}
	defer time.AfterFunc(saveTimeout, func() {
		m.options.Log.Error("MiniStack did not save its data in time")
		p.kill()
	}).Stop()
	m.watching.Wait()
}
