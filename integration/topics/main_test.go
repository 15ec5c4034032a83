// Package topics tests the SNS API from outside: through the AWS SDK, and with forms that no SDK
// can send. The expected texts are AWS's.
//
// The compatibility report counts the tests by their names:
//
//   - TestSNS…/Action/Name checks one documented or recorded behavior of SNS.
//   - TestStartUp/Client replays the calls that a client makes at startup.
//   - TestDiffNN checks a row of differences.md.
//
// The tests share one server, and each has its own account. The server's clock is frozen, and a test that
// advances it must not run in parallel. With -short, only a sample of the cases runs.
package topics

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"time"

	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
)

var (
	shared *testServer
	// endpoints stands for every HTTP subscriber at endpointHost.
	endpoints *httptest.Server
	// posts has a chan post for each URL path that a test watches.
	posts sync.Map
)

const endpointHost = "subscriber.test"

func TestMain(m *testing.M) {
	if err := run(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(m *testing.M) (err error) {
	endpoints = httptest.NewServer(http.HandlerFunc(takePost))
	defer endpoints.Close()
	if shared, err = start(server.Config{Dev: true, TestBench: true, Admin: "127.0.0.1:0"}); err != nil {
		return err
	}
	if err = shared.bench("clock", `{"freeze":true}`); err == nil {
		m.Run()
	}
	return errors.Join(err, shared.stop())
}

// post is a request that a subscriber got.
type post struct {
	header http.Header
	body   string
}

func takePost(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // a test notices a short one
	if watcher, ok := posts.Load(r.URL.Path); ok {
		watcher.(chan post) <- post{header: r.Header, body: string(body)}
	}
}

// dialEndpoint keeps the server's requests on this machine.
func dialEndpoint(ctx context.Context, network, address string) (net.Conn, error) {
	if address != endpointHost+":80" {
		return nil, errors.New("no such host")
	}
	return new(net.Dialer).DialContext(ctx, network, endpoints.Listener.Addr().String())
}

type testServer struct {
	url, adminURL string
	http          *http.Client
	stop          func() error
}

func start(c server.Config) (*testServer, error) {
	c.Listen = "127.0.0.1:0"
	c.Sync = "off"
	c.PushDial = dialEndpoint
	running, err := newServer(c)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- running.Run(ctx) }()
	s := &testServer{
		url: "http://" + running.Addr(), adminURL: "http://" + running.AdminAddr(),
		http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}, Timeout: time.Minute},
	}
	s.stop = func() error {
		s.http.CloseIdleConnections()
		cancel()
		return <-ended
	}
	return s, nil
}

// bench posts to a route of the test bench.
func (s *testServer) bench(route, body string) error {
	r, err := s.request(http.MethodPost, s.adminURL+"/test/"+route, http.Header{"Content-Type": {"application/json"}}, body)
	if err == nil && r.status >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %d %s", route, r.status, r.body)
	}
	return err
}

// newServer opens a server, through package dev if it has the test bench.
func newServer(c server.Config) (*server.Server, error) {
	if c.TestBench {
		return dev.New(dev.Config{Config: c})
	}
	return server.New(c)
}
