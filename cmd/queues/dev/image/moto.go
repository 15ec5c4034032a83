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
	"sync"
)

// MotoServices are the services of moto that health checks list, under LocalStack's names.
var MotoServices = []string{
	"acm", "apigateway", "cloudformation", "cloudwatch", "config", "dynamodb", "dynamodbstreams", "ec2", "es", "events",
	"firehose", "iam", "kinesis", "kms", "lambda", "logs", "opensearch", "redshift", "resource-groups", "resourcegroupstaggingapi",
	"route53", "route53resolver", "s3", "s3control", "scheduler", "secretsmanager", "ses", "ssm", "stepfunctions", "sts",
	"support", "swf", "transcribe",
}

// MotoOptions configure [Moto].
type MotoOptions struct {
	// Launcher is the path of an executable that serves HTTP on the listening socket that it
	// inherits as file descriptor 3.
	Launcher string
	// Env is the launcher's environment, as NAME=VALUE.
	Env []string
	// Output receives everything that the launcher prints.
	Output io.Writer
	Log    *slog.Logger
}

// Moto is a moto process that starts on first use. It is never restarted, because a new process
// would look healthy but lack the resources that the hooks have created. It is safe for concurrent use.
type Moto struct {
	o MotoOptions
	// listener is opened in advance, so that requests wait in its backlog while Python starts.
	listener *net.TCPListener
	watching sync.WaitGroup

	mu      sync.Mutex
	process *process
	err     error
}

// NewMoto reserves a loopback port for moto.
func NewMoto(o MotoOptions) (*Moto, error) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("cannot open a port for moto: %w", err)
	}
	return &Moto{o: o, listener: listener}, nil
}

// URL returns moto's endpoint.
func (m *Moto) URL() *url.URL { return &url.URL{Scheme: "http", Host: m.listener.Addr().String()} }

// Start starts moto on the first call, without waiting for it. It returns [Moto.Err].
func (m *Moto) Start() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process != nil || m.err != nil {
		return m.err
	}
	m.o.Log.Info("starting moto, which emulates the services other than SQS and SNS")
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

func (m *Moto) launch() (*process, error) {
	// Only moto may keep the socket open, so that waiting requests fail if moto exits.
	defer func() { _ = m.listener.Close() }()
	socket, err := m.listener.File()
	if err != nil {
		return nil, err
	}
	defer func() { _ = socket.Close() }()
	cmd := exec.Command(m.o.Launcher) //nolint:noctx // Close kills it
	cmd.Env = m.o.Env
	cmd.ExtraFiles = []*os.File{socket}
	return startProcess(cmd, m.o.Output)
}

// fail records why moto is not running, unless Close has stopped it. The caller holds m.mu.
func (m *Moto) fail(reason, output string) {
	if m.err != nil {
		return
	}
	m.err = fmt.Errorf("moto has stopped (%s), so only SQS and SNS work: restart the container", reason)
	m.o.Log.Error("moto has stopped", slog.Any("error", m.err), slog.String("output", output))
}

// Started reports whether moto has been started.
func (m *Moto) Started() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process != nil
}

// Err returns nil while moto is running or has not been needed yet.
func (m *Moto) Err() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.err
}

// Close kills moto, which has no state to save. It may be called repeatedly.
func (m *Moto) Close() {
	m.mu.Lock()
	m.err = errors.New("the server is shutting down")
	p := m.process
	m.mu.Unlock()
	_ = m.listener.Close() // launch may have closed it
	if p != nil {
		p.kill()
	}
	m.watching.Wait()
}
