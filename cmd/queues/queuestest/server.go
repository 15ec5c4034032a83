package queuestest

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/dev"
	"queues/cmd/queues/internal/awsenv"
	"queues/gateway/admin/apitypes"
)

// Server is a running server. Its embedded Namespace is the default account.
type Server struct {
	*Namespace
	// AdminURL serves the console and the routes under /test/.
	AdminURL string

	http        *http.Client
	token       string
	environment apitypes.Environment
	hasFaults   atomic.Bool
}

// Start starts a server and waits until it is ready. The server logs to t and stops when the test ends.
// It ignores QUEUES_* environment variables, so pass settings with [Args].
func Start(t testing.TB, options ...Option) *Server {
	t.Helper()
	log := &testLog{to: t.Output()}
	t.Cleanup(log.close)

	c, err := configure(options)
	check(t, err)
	c.Output = log
	c.Stdout = log

	a, err := dev.New(*c)
	check(t, err)

	s := &Server{AdminURL: "http://" + a.AdminAddr(), http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}}
	for _, option := range options {
		s.token = cmp.Or(option.token, s.token)
	}

	ended := make(chan error)
	go func() { ended <- a.Run(contextOf(t)) }()
	t.Cleanup(func() {
		s.http.CloseIdleConnections()
		// A graceful stop would wait for clients. Run reports the error of Close.
		_ = a.Close()
		if err := <-ended; err != nil {
			t.Errorf("queuestest: %v", err)
		}
	})

	t.Cleanup(func() { s.verifyFaults(t) })

	s.Call(t, "GET /health/ready", nil, nil)
	t.Logf("queuestest: SQS on http://%s, console on %s", a.Addr(), s.AdminURL)

	s.Call(t, "GET "+apitypes.EnvironmentPath+"?key="+url.QueryEscape(os.Getenv(awsenv.KeyID)), nil, &s.environment)
	home := a.Home()
	s.Namespace = s.namespace("http://"+a.Addr(), home.Account, home.Region)
	return s
}

// Now returns the time on the server's clock.
func (s *Server) Now(t testing.TB) time.Time {
	t.Helper()
	var clock struct{ Now time.Time }
	s.Call(t, "GET /test/clock", nil, &clock)
	return clock.Now
}

// Advance moves the clock of all namespaces forward by d, and waits for the server to process the timeouts
// and delays that expire. It does not wait for polling consumers.
func (s *Server) Advance(t testing.TB, d time.Duration) {
	t.Helper()
	var clock struct{ Settled bool }
	s.Call(t, "POST /test/clock", object{"advance": d.String()}, &clock)
	if !clock.Settled {
		t.Log("queuestest: the clock has moved, but some work that fell due is still running")
	}
}

// RunOptions configures [Server.RunClock]. With the zero value, the clock runs until all queues are empty, except
// dead-letter queues without a consumer.
type RunOptions struct {
	// Queue, if set, ends the run when it has exactly the counts in Until.
	Queue *Queue
	Until Counts
	// HandlerTime is how long all queues must stay unchanged before the next step. Set it for consumers
	// that poll while they work or that stop polling. If it is zero, each step waits for the consumers'
	// next poll.
	HandlerTime time.Duration
	// Limit is the maximum time to advance the clock. Zero means 24 hours.
	Limit time.Duration
	// Timeout is the maximum real time to wait. Zero means 20 seconds.
	Timeout time.Duration
}

// RunClock advances the clock of all namespaces in steps, and lets consumers process messages between
// steps. It returns the total time advanced, and fails the test if it reaches run.Limit or run.Timeout.
func (s *Server) RunClock(t testing.TB, run RunOptions) time.Duration {
	t.Helper()
	in := object{"timeout": cmp.Or(run.Timeout, defaultTimeout).String()}
	if run.Queue != nil {
		in["queue"] = run.Queue.Name
		in["account"] = run.Queue.namespace.Account
	}
	if run.Until != (Counts{}) {
		in["until"] = object{"visible": run.Until.Visible, "inFlight": run.Until.InFlight, "delayed": run.Until.Delayed}
	}
	if run.HandlerTime != 0 {
		in["handlerTime"] = run.HandlerTime.String()
	}
	if run.Limit != 0 {
		in["limit"] = run.Limit.String()
	}

	var clock struct{ Moved string }
	s.Call(t, "POST /test/clock/run", in, &clock)
	moved, err := time.ParseDuration(clock.Moved)
	check(t, err)
	return moved
}

// Freeze stops the clock. [Server.Advance] still moves it.
func (s *Server) Freeze(t testing.TB) {
	t.Helper()
	s.Call(t, "POST /test/clock", object{"freeze": true}, nil)
}

// Unfreeze lets the clock run again.
func (s *Server) Unfreeze(t testing.TB) {
	t.Helper()
	s.Call(t, "POST /test/clock", object{"freeze": false}, nil)
}

// Reset deletes the queues, history and faults of all namespaces. Queues declared in a [ConfigFile] are
// emptied instead.
func (s *Server) Reset(t testing.TB) {
	t.Helper()
	s.Call(t, "POST /test/reset", nil, nil)
}

// testLog drops lines that come after the test has ended, when writing would panic.
type testLog struct {
	mu sync.Mutex
	to io.Writer
}

func (l *testLog) Write(lines []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.to.Write(lines)
}

func (l *testLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.to = io.Discard
}
