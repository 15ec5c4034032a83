package queuestest_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"go.uber.org/goleak"

	"queues/cmd/queues/queuestest"
	"queues/engine/base/envtest"
)

func TestMain(m *testing.M) {
	envtest.Isolate()

	before := processState()
	goleak.VerifyTestMain(m, goleak.Cleanup(func(code int) {
		if processState() != before {
			fmt.Println("a server changed the environment or the runtime's settings")
			code = 1
		}
		os.Exit(code)
	}))
}

func processState() string {
	percent := debug.SetGCPercent(100)
	debug.SetGCPercent(percent)
	return fmt.Sprint(os.Environ(), percent, debug.SetMemoryLimit(-1))
}

// spy records what a test would show.
type spy struct {
	testing.TB
	log     bytes.Buffer
	failure string
}

func (s *spy) Output() io.Writer { return &s.log }

func (s *spy) Fatalf(format string, args ...any) {
	s.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func wantFailure(t *testing.T, want string, f func(testing.TB)) {
	t.Helper()
	s := &spy{TB: t}
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(s)
	}()
	<-done
	if !strings.Contains(s.failure, want) {
		t.Errorf("the failure is %q, want %q in it", s.failure, want)
	}
}

func TestFailuresSayWhy(t *testing.T) {
	t.Parallel()
	q := queuestest.Start(t).CreateQueue(t, "orders", nil)
	q.Send(t, "one")
	q.Timeout = 0
	wantFailure(t, "Saw visible=1", q.WaitEmpty)
	wantFailure(t, "Waited 0s", func(t testing.TB) { q.WaitForMessage(t, queuestest.Match{Body: "two"}) })
	wantFailure(t, "must be one of", func(t testing.TB) { q.Inject(t, queuestest.Fault{Kind: "typo"}) })
	wantFailure(t, "none.yaml", func(t testing.TB) { queuestest.Start(t, queuestest.ConfigFile("none.yaml")) })
}

func TestServerEndsWithTheTest(t *testing.T) {
	tmp := t.TempDir()
	t.Setenv("TMPDIR", tmp)
	var test spy
	polled := make(chan struct{})

	t.Run("user", func(t *testing.T) {
		test.TB = t
		s := queuestest.Start(&test, queuestest.LogRequests())
		q := s.CreateQueue(t, "orders", nil)
		s.Freeze(t)
		go func() { // a consumer that the user forgot to stop
			defer close(polled)
			s.Client.ReceiveMessage(context.WithoutCancel(t.Context()), &sqs.ReceiveMessageInput{QueueUrl: &q.URL, WaitTimeSeconds: 20}, once)
		}()
		for clock := (struct{ Waiting int }{}); clock.Waiting == 0; {
			s.Call(t, "GET /test/clock", nil, &clock)
		}
		t.Cleanup(func() { s.Queue(t, "orders").WaitEmpty(t) })
	})
	<-polled

	if log := test.log.String(); !strings.Contains(log, "GetQueueUrl") || strings.Contains(log, "SQS and SNS  ") || strings.Contains(log, "level=ERROR") {
		t.Errorf("want the last request, no banner and no error in the log:\n%s", log)
	}
	if left, err := os.ReadDir(tmp); err != nil || len(left) > 0 {
		t.Errorf("after the test, ReadDir(TMPDIR) = %v, %v; want no files", left, err)
	}
}

func once(o *sqs.Options) { o.RetryMaxAttempts = 1 }

func TestStartReadsArgsButNotVariables(t *testing.T) {
	data := t.TempDir()
	t.Setenv("QUEUES_DATA", data)
	t.Setenv("QUEUES_STORE", "postgres://production.invalid")
	t.Setenv("QUEUES_REGION", "ap-south-1")
	t.Setenv("QUEUES_MAX_QUEUES", "invalid")
	t.Setenv("QUEUES_ACCESS_KEY_ID", "AKIAIOSFODNN7EXAMPLE")
	t.Setenv("QUEUES_SECRET_ACCESS_KEY", strings.Repeat("s", 40))

	for region, options := range map[string][]queuestest.Option{
		"us-east-1": nil,
		"eu-west-1": {queuestest.Args("--region", "eu-west-1")},
	} {
		s := queuestest.Start(t, options...)
		s.CreateQueue(t, "orders", nil)
		if s.Region != region {
			t.Errorf("Start(%v) has the region %s, want %s", options, s.Region, region)
		}
	}

	files, err := os.ReadDir(data)
	if err != nil {
		t.Fatal(err)
	}
	if len(files) > 0 {
		t.Errorf("QUEUES_DATA contains %v, want no files", files)
	}
}

func TestInvalidArgsFailTheTest(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--demo":                  "unknown flag --demo",
		"--help":                  "unknown flag --help",
		"--dry-run":               "needs a running server",
		"--admin off":             "with an admin port",
		"--max-queues 0":          "at least 1",
		"--declare a --declare b": "more than once",
	} {
		wantFailure(t, want, func(t testing.TB) { queuestest.Start(t, queuestest.Args(strings.Fields(args)...)) })
	}
}

func TestEnvironment(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_SQS", "http://production.invalid")
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true")
	n := queuestest.Start(t).NewNamespace(t)
	q := n.CreateQueue(t, "orders", nil)
	for _, variable := range n.Env() {
		name, value, _ := strings.Cut(variable, "=")
		t.Setenv(name, value)
	}

	c, err := config.LoadDefaultConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	client := sqs.NewFromConfig(c)
	if got := client.Options().BaseEndpoint; got == nil {
		t.Fatalf("with the variables of Env(), the client would call AWS, want %s", n.Endpoint)
	}
	if _, err := client.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &q.Name}); err != nil {
		t.Errorf("GetQueueUrl with the variables of Env() returned %v, want no error", err)
	}
}

// scope ends a server after each round of a benchmark.
type scope struct {
	testing.TB
	cleanups []func()
}

func (s *scope) Output() io.Writer { return io.Discard }
func (s *scope) Cleanup(f func())  { s.cleanups = append([]func(){f}, s.cleanups...) }

func BenchmarkStartAndStop(b *testing.B) {
	for b.Loop() {
		s := &scope{TB: b}
		queuestest.Start(s).CreateQueue(s, "orders", nil)
		for _, cleanup := range s.cleanups {
			cleanup()
		}
	}
}
