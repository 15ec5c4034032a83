package cli_test

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/dev"
	"queues/cmd/queues/server"
	"queues/engine/base/polltest"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/engine/store/storetest"
	"queues/gateway/gatewaytest"
)

var update = flag.Bool("update", false, "write the golden files")

// fixture is a real server whose clock stands still. Commands reach it through a proxy,
// which keeps its address over a restart.
type fixture struct {
	t      *testing.T
	clock  *storetest.ManualClock
	config server.Config
	app    atomic.Pointer[server.Server]
	stop   func()
	proxy  *httptest.Server
	// pollsUpstreams makes stop abort the server, because a graceful stop would wait for its open polls.
	pollsUpstreams bool
	// modify, if set, changes responses in transit.
	modify atomic.Pointer[func(*http.Response)]
	// token and sqsPath authenticate commands and SQS calls. They are empty without access keys.
	token   string
	sqsPath string
}

func newFixture(t *testing.T, c server.Config, queues ...string) *fixture {
	t.Helper()
	c.Dev = true
	return startFixture(t, c, queues...)
}

// startFixture is like newFixture, but does not enable development mode.
func startFixture(t *testing.T, c server.Config, queues ...string) *fixture {
	t.Helper()
	w := &fixture{t: t, clock: storetest.NewManualClock(time.Date(2026, 6, 15, 1, 0, 0, 0, time.UTC))}
	c.Listen = "127.0.0.1:0"
	c.Admin = "127.0.0.1:0"
	c.PublicURL = "http://sqs.example.com"
	c.Data = sqlitetest.Dir(t)
	if c.Clock == nil {
		c.Clock = w.clock
	}
	w.config = c
	w.start()

	w.proxy = httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: "localhost"})
			if w.token != "" {
				r.Out.Header.Set("Authorization", "Bearer "+w.token)
			}
		},
		Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext: func(context.Context, string, string) (net.Conn, error) {
				if a := w.app.Load(); a != nil {
					return net.Dial("tcp", a.AdminAddr())
				}
				return nil, net.ErrClosed
			},
		},
		ModifyResponse: func(r *http.Response) error {
			if modify := w.modify.Load(); modify != nil {
				(*modify)(r)
			}
			return nil
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	})
	t.Cleanup(func() {
		w.stop()
		w.proxy.Close()
	})

	for _, name := range queues {
		w.sqs("CreateQueue", `{"QueueName":%q}`, name)
	}
	return w
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) start() {
	f.t.Helper()
	a, err := dev.New(dev.Config{Config: f.config})
	f.must(err)

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- a.Run(ctx) }()
	f.app.Store(a)
	f.stop = sync.OnceFunc(func() {
		f.app.Store(nil)
		cancel()

		// OnceFunc would turn t.Fatal into a panic.
		if f.pollsUpstreams {
			if err := a.Close(); err != nil {
				f.t.Errorf("closing the server: %v", err)
			}
		}
		if err := <-ended; err != nil {
			f.t.Errorf("stopping the server: %v", err)
		}
	})
}

type received struct {
	Body          string
	ReceiptHandle string
	MessageID     string
	Attributes    map[string]string
}

// sqs calls the SQS API, and returns the messages of its response.
func (f *fixture) sqs(action, format string, args ...any) []received {
	f.t.Helper()
	req, err := http.NewRequest(http.MethodPost, "http://"+f.app.Load().Addr()+f.sqsPath, strings.NewReader(fmt.Sprintf(format, args...)))
	f.must(err)
	req.Close = true
	req.Header = http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}}

	resp, err := f.proxy.Client().Do(req)
	f.must(err)
	a := gatewaytest.ReadResponse(f.t, resp)
	if a.StatusCode != http.StatusOK {
		f.t.Fatalf("%s returned %d %s, want 200", action, a.StatusCode, a.Text)
	}

	var answer struct{ Messages []received }
	f.must(json.Unmarshal([]byte(cmp.Or(a.Text, "{}")), &answer))
	return answer.Messages
}

// receive receives all available messages of a queue.
func (f *fixture) receive(queue string) (all []received) {
	f.t.Helper()
	for {
		got := f.sqs("ReceiveMessage", `{"QueueUrl":%q,"MaxNumberOfMessages":10,"AttributeNames":["All"]}`, queue)
		all = append(all, got...)
		if len(got) == 0 {
			return all
		}
	}
}

// withDeadLetters returns a fixture whose queue "dead" has dead letters from "jobs": n with the
// provider acme, and one with another provider.
func withDeadLetters(t *testing.T, n int) *fixture {
	t.Helper()
	w := newFixture(t, server.Config{}, "dead")
	w.sqs("CreateQueue", `{"QueueName":"jobs","Attributes":{"RedrivePolicy":%q}}`, `{"maxReceiveCount":1,"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead"}`)
	lines := ""
	for i := range n {
		lines += fmt.Sprintf(`{"order": %d, "provider": "acme"}`+"\n", i)
	}
	w.run(piped(lines+`{"provider": "it's other"}`), "send jobs --lines -a app=shop").wantExit(0)
	w.receive("jobs")
	w.clock.Advance(3 * time.Minute)
	polltest.Until(t, "the dead letters", func() bool {
		w.receive("jobs")
		return w.visible("dead") == n+1
	})
	return w
}

func (f *fixture) visible(queue string) int {
	f.t.Helper()
	var view struct{ Queue struct{ Visible int } }
	f.run(piped(""), "show -n0 "+queue).wantExit(0).decode(&view)
	return view.Queue.Visible
}

func (f *fixture) wantVisible(queue string, want int) {
	f.t.Helper()
	if got := f.visible(queue); got != want {
		f.t.Errorf("the queue %s has %d visible messages, want %d", queue, got, want)
	}
}

// piped returns the environment of a command in a script, with input as its standard input.
func piped(input string) cli.Env { return cli.Env{In: strings.NewReader(input)} }

// typed returns the environment of a command in a terminal, where the user types input.
func typed(input string) cli.Env {
	return cli.Env{In: strings.NewReader(input), OutWidth: 100, ErrWidth: 100, Interactive: true}
}

// commandTimeout only ends a test that would otherwise hang. It is long enough for a busy machine.
const commandTimeout = 3 * time.Minute

// process is a running command.
type process struct {
	w         *fixture
	command   string // for failure messages
	out       gatewaytest.Log
	err       gatewaytest.Log
	interrupt func()
	exit      chan int
	awaited   bool // by wantExit
}

// run starts a command. Arguments with spaces follow the line.
func (f *fixture) run(env cli.Env, line string, more ...string) *process {
	f.t.Helper()
	run, err := cli.ParseClientCommand(append(strings.Fields(line+" --server "+f.proxy.URL), more...))
	f.must(err)

	ctx, cancel := context.WithTimeout(f.t.Context(), commandTimeout)
	command := strings.Join(append([]string{"queues", line}, more...), " ")
	p := &process{w: f, command: command, interrupt: cancel, exit: make(chan int, 1)}
	env.Out = &p.out
	env.Err = &p.err
	env.Zone = time.FixedZone("", 2*60*60)

	go func() {
		defer cancel()
		p.exit <- run(ctx, env)
	}()
	f.t.Cleanup(func() {
		if f.t.Failed() && !p.awaited {
			f.t.Logf("%s printed:\n%s%s", command, &p.out, &p.err)
		}
	})
	return p
}

// wantExit waits for the command to exit, and checks its exit code and that its output contains the texts.
func (p *process) wantExit(want int, texts ...string) *process {
	p.w.t.Helper()
	got := <-p.exit
	p.awaited = true
	said := p.out.String() + p.err.String()
	if got != want {
		p.w.t.Fatalf("%s: exit %d, want %d:\n%s", p.command, got, want, said)
	}
	for _, text := range texts {
		if !gatewaytest.Mentions(said, text) {
			p.w.t.Errorf("%s printed\n%s\nwant %q in it", p.command, said, text)
		}
	}
	return p
}

func (p *process) decode(into any) {
	p.w.t.Helper()
	p.w.must(json.Unmarshal([]byte(p.out.String()), into))
}

var uuid = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}`)

// wantGolden compares standard output with a file.
func (p *process) wantGolden(name string) {
	p.w.t.Helper()
	p.wantGoldenBytes(name, uuid.ReplaceAll([]byte(p.out.String()), []byte("UUID")))
}

// wantGoldenWithout is wantGolden for output that varies where it matches a pattern.
func (p *process) wantGoldenWithout(name, pattern string) {
	p.w.t.Helper()
	p.wantGoldenBytes(name, regexp.MustCompile(pattern).ReplaceAll([]byte(p.out.String()), []byte("…")))
}

func (p *process) wantGoldenBytes(name string, got []byte) {
	p.w.t.Helper()
	path := "testdata/" + name + ".txt"
	if *update {
		p.w.must(os.WriteFile(path, got, 0o644))
	}

	want, err := os.ReadFile(path)
	p.w.must(err)
	if diff := gocmp.Diff(string(want), string(got)); diff != "" {
		p.w.t.Errorf("the output of %s differs from %s (-want +got):\n%s", p.command, path, diff)
	}
}
