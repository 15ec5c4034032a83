//go:build external

package migration

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/integration/internal/harness"
)

// TestSpringApplicationMigrates follows the runbook with a Spring Cloud AWS application, whose two
// deployments differ only in the endpoint variables.
func TestSpringApplicationMigrates(t *testing.T) {
	t.Parallel()
	acct := startMoto(t)
	a := newApplication(newOperator(t, acct, false))
	a.declare(firstRelease, acct.direct)
	shop := &springShop{
		operator:  a.operator,
		classPath: compileShop(t),
		sent:      map[string]bool{},
		received:  map[string]int{},
		mayReturn: map[string]bool{},
	}
	old := shop.start("old", acct.endpoint, acct.endpoint)
	shop.awaitTraffic("old")

	acct.endpoint = forbidSecret(t, acct.endpoint, a.endpointToken)
	a.attach()
	current := shop.start("new", *a.throughQueues().BaseEndpoint, a.anyNode().URL()+"/?EndpointToken="+a.endpointToken)
	shop.awaitTraffic("new")
	shop.stop("old", old)
	for _, command := range []string{
		"queues migrate check",
		"queues migrate switch billing --to local --yes",
		"queues migrate switch --queue '*' --to local --yes",
		"queues migrate switch --topic orders --to local",
		"queues migrate switch ledger.fifo --to proxy",
		"queues migrate switch billing --to proxy",
	} {
		a.run(command)
		shop.awaitTraffic("new")
	}
	a.wantStage(upstream.Local, "shipping")
	if strings.Contains(a.anyNode().Log()+current.Log(), a.endpointToken) {
		t.Error("a log contains the endpoint token, which must stay secret")
	}

	shop.mu.Lock()
	defer shop.mu.Unlock()
	for message, times := range shop.received {
		if times == 2 && shop.mayReturn[message] {
			continue
		}
		wantEqual(t, "deliveries of "+message, times, 1)
	}
	if strings.Contains(current.Log(), " ERROR ") {
		t.Error("the application logged an error")
	}
}

// forbidSecret returns the URL of a proxy for an endpoint, which fails the test if a request contains the secret.
func forbidSecret(t *testing.T, endpoint, secret string) string {
	target, err := url.Parse(endpoint)
	check(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, _ := httputil.DumpRequest(r, true) // the proxy reports a broken body
		if strings.Contains(string(request), secret) {
			t.Error("a request to AWS contains the endpoint token, which must stay secret")
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// compileShop compiles testdata/Shop.java with the libraries of the Spring client, and returns its class path.
func compileShop(t *testing.T) string {
	dir := t.TempDir()
	classPath := dir + ":" + filepath.Join(dir, "*")
	for _, argv := range [][]string{
		{"mvn", "--batch-mode", "--quiet", "--file=../clients/java/pom.xml", "-Pspring4", "dependency:copy-dependencies", "-DoutputDirectory=" + dir},
		{"javac", "-parameters", "-proc:none", "-cp", classPath, "-d", dir, "testdata/Shop.java"},
	} {
		if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", argv[0], err, out)
		}
	}
	return classPath
}

// springShop runs instances of testdata/Shop.java. A message is recorded as "QUEUE SOURCE NUMBER".
type springShop struct {
	*operator
	classPath string

	mu       sync.Mutex
	sent     map[string]bool
	received map[string]int
	// stopping is the name of the instance that has been asked to stop, if any.
	stopping string
	// mayReturn has the messages that an instance received while it was stopping. Spring Cloud AWS 4.1.0
	// sometimes exits without deleting such a message, and logs no warning.
	mayReturn map[string]bool
}

func (s *springShop) start(instance, sqsEndpoint, snsEndpoint string) *harness.Process {
	role, err := s.account.direct.Credentials.Retrieve(s.t.Context())
	check(s.t, err)
	p := &harness.Process{
		Args: []string{
			"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", s.classPath, "Shop", "--prefix=" + s.prefix, "--instance=" + instance,
			"--spring.cloud.aws.sqs.listener.poll-timeout=2s", // the server's waits are shortened for such polls
		},
		Env: []string{
			"AWS_ENDPOINT_URL_SQS=" + sqsEndpoint, "AWS_ENDPOINT_URL_SNS=" + snsEndpoint, "AWS_REGION=" + s.account.direct.Region,
			"AWS_ACCESS_KEY_ID=" + role.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + role.SecretAccessKey, "AWS_SESSION_TOKEN=" + role.SessionToken,
		},
		OnLine: func(line string) bool { return s.record(instance, line) },
	}
	check(s.t, p.Start())
	s.t.Cleanup(func() {
		p.Kill()
		if s.t.Failed() {
			s.t.Logf("log of the %s instance:\n%s", instance, p.Log())
		}
	})
	return p
}

// stop asks an instance to stop, and waits until it has exited.
func (s *springShop) stop(instance string, p *harness.Process) {
	s.mu.Lock()
	s.stopping = instance
	s.mu.Unlock()

	check(s.t, p.Signal(syscall.SIGTERM))
	<-p.Done()
}

func (s *springShop) record(instance, line string) (keep bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch verb, message, _ := strings.Cut(strings.TrimSpace(line), " "); verb {
	case "sent":
		s.sent[message] = true
	case "received":
		s.received[message]++
		if instance == s.stopping {
			s.mayReturn[message] = true
		}
	default:
		return true
	}
	return false
}

// sentBy returns the messages that an instance has sent so far. The empty name stands for all instances.
func (s *springShop) sentBy(instance string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(s.sent)), func(message string) bool { return !strings.Contains(message, " "+instance) })
}

// awaitTraffic waits until an instance has sent a few more messages, and all messages up to then have arrived.
func (s *springShop) awaitTraffic(instance string) {
	s.t.Helper()
	goal := len(s.sentBy(instance)) + 16
	polltest.Until(s.t, "the application has sent more messages", func() bool { return len(s.sentBy(instance)) >= goal })
	missing := s.sentBy("")
	polltest.Until(s.t, "every sent message has arrived", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		missing = slices.DeleteFunc(missing, func(message string) bool { return s.received[message] > 0 })
		return len(missing) == 0
	})
}
