package push

import (
	"bytes"
	"crypto/x509"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"queues/engine"
	"queues/engine/base/envtest"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/gateway/push/verify"
)

var update = flag.Bool("update", false, "write the golden files")

func TestMain(m *testing.M) {
	envtest.Isolate()
	goleak.VerifyTestMain(m)
}

const (
	secretA = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	secretB = "whsec_ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA="
)

func sample() consumer.Batch {
	now := time.Unix(1797465600, 0)
	name := engine.QueueName{Namespace: engine.Namespace{Account: "000000000000", Region: "us-east-1"}, Name: "orders.fifo"}
	return consumer.Batch{
		ID:       "7f6f0a52-6d1c-4f0f-9a0e-3a0e6e1b2c11",
		Sent:     now,
		Deadline: now.Add(time.Minute),
		Queue:    &engine.Queue{ID: engine.QueueID{9}, Slug: "que_000000000009", Name: name, Kind: engine.FIFO},
		Backlog:  engine.Counts{Visible: 812, Oldest: now.Add(-14 * time.Second)},
		Messages: []engine.Delivery{{
			Handle:        "handle",
			Sequence:      7,
			Receives:      2,
			Sent:          now.Add(-14 * time.Second),
			FirstReceived: now.Add(-time.Second),
			Deadline:      now.Add(75 * time.Second),
			Message: engine.Message{
				ID:     engine.MessageID{1},
				Body:   `{"a":"<é>"}`,
				Sender: "me",
				Group:  "g",
				Dedup:  "d",
				Attributes: []engine.Attribute{
					{Name: "n", Type: "Number.int", Value: []byte("6")},
					{Name: "b", Type: "Binary", Value: []byte("1100")},
					{Name: "lines", Type: "String", Value: []byte("a\r\nEvil: 1")},
					{Name: "beanstalk.sqsd.path", Type: "String", Value: []byte("/other")},
				},
			},
		}},
	}
}

func subscribed(endpoint string, trusted bool) subscription.Subscription {
	return subscription.Subscription{
		Slug:     "qsb_000000000001",
		Endpoint: endpoint,
		Trusted:  trusted,
		Secrets:  []subscription.Secret{{Value: secretA}},
	}
}

// wantResult delivers the sample batch and checks the result.
func wantResult(t testing.TB, p *Pusher, s subscription.Subscription, kind consumer.ResultKind, text string) {
	t.Helper()
	slot, _ := p.Target(s).Reserve(t.Context())
	if r := slot.Deliver(t.Context(), sample()); r.Kind != kind || !strings.Contains(r.Text, text) || strings.Contains(r.Text, "hush") || p.quota.used != 0 {
		t.Errorf("Deliver() to %s = %s %q with %d slots in use, want %s %q with no secret and no slots", s.Endpoint, r.Kind, r.Text, p.quota.used, kind, text)
	}
}

func TestSignatureVectors(t *testing.T) {
	const first = `{"type":"queues.batch","messages":[{"body":"hello"}]}`
	for _, c := range []struct {
		secrets string
		body    string
		want    string
	}{
		{secretA + " " + secretB, first, "v1,MuRI+quPEvyfEaYC4LmY6BLeSVzAcP786AwGWcMd8aI= v1,qDkw5/crs1MNcfrxOeIQ9hJzGY7HTBED65HHplPCoFk="},
		{secretA, "", "v1,04Sog4Y2/xXXzwYe01lYcJojIywvCwkts4Uy6tybcvA="},
		{secretA, "héllo ✓ <a&b>\n", "v1,ytpxjCxD5v4uwqjC2prhwye+kX9kBCrBvepbHGJUOQI="},
	} {
		h := http.Header{}
		if err := sign(h, strings.Fields(c.secrets), sample().ID, sample().Sent, []byte(c.body)); err != nil || h.Get("webhook-signature") != c.want {
			t.Errorf("sign(%q) = %q, %v; want %q", c.body, h.Get("webhook-signature"), err, c.want)
		}
	}
}

// The bubble's wall clock is years from the batch's, and signatures have the former.
func TestGoldenRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, format := range map[string]subscription.Format{"queues": "queues", "ping": "queues", "lambda": "lambda", "sqsd": "sqsd"} {
			s := subscribed("https://example.com/jobs?a=1", false)
			b := sample()
			s.Format = format
			s.Headers = map[string]string{"x-env": "prod"}
			b.Test = name == "ping"

			r, err := New(Options{}).Target(s).(*target).request(t.Context(), &b)
			if err != nil {
				t.Fatal(err)
			}
			var sent bytes.Buffer
			r.Write(&sent)
			got := strings.ReplaceAll(sent.String(), "\r\n", "\n") + "\n"

			file := "testdata/" + name + ".http"
			if *update {
				os.WriteFile(file, []byte(got), 0o644)
			}
			if want, _ := os.ReadFile(file); got != string(want) {
				t.Errorf("the request differs from %s: got\n%swant\n%s", file, got, want)
			}
		}
	})
}

// receiver returns an unstarted server that verifies push signatures, and its connection count.
func receiver(t testing.TB) (*httptest.Server, *atomic.Int32) {
	var connections atomic.Int32
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := verify.Push(r, secretA, verify.DefaultMaxBytes); err != nil {
			t.Errorf("verify.Push() = %v, want a valid signature", err)
		}
		io.WriteString(w, "OK")
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	t.Cleanup(s.Close)
	return s, &connections
}

func TestNameIsCheckedAgainWhenDialed(t *testing.T) {
	s, connections := receiver(t)
	s.Start()
	endpoint := strings.Replace(s.URL, "127.0.0.1", "localhost", 1)
	p := New(Options{Allowed: networksOf("10.0.0.0/8")})
	p.lookup = resolveTo("10.0.0.1")
	if err := p.CheckEndpoint(endpoint, false); err != nil {
		t.Fatal(err)
	}

	// The connection that this leaves open must not serve the others.
	wantResult(t, p, subscribed(endpoint, true), consumer.Answered, "")
	wantResult(t, p, subscribed(endpoint, false), consumer.Unreached, "not public")
	wantResult(t, p, subscribed(strings.Replace(endpoint, "http", "https", 1), false), consumer.Unreached, "not public")
	wantResult(t, p, subscribed(strings.Replace(endpoint, "localhost", "0.0.0.0", 1), true), consumer.Unreached, "never")

	own := New(Options{Own: func() []net.Addr { return []net.Addr{s.Listener.Addr()} }})
	wantResult(t, own, subscribed(s.URL, true), consumer.Unreached, "port of this server")
	if n := connections.Load(); n != 1 {
		t.Errorf("%d connections, want 1", n)
	}

	wantResult(t, New(Options{Allowed: networksOf("127.0.0.0/8")}), subscribed(endpoint, false), consumer.Answered, "")
}

// Setting HTTP_PROXY would show nothing: Go reads it once, and earlier tests have dialed.
func TestProxyOfTheEnvironmentIsIgnored(t *testing.T) {
	for _, transport := range New(Options{}).transports {
		if transport.Proxy != nil {
			t.Error("a transport uses a proxy")
		}
	}
}

func TestPrivateAuthority(t *testing.T) {
	s, _ := receiver(t)
	s.StartTLS()

	// The system's verifier rejects the certificate too, but macOS may give another reason.
	wantResult(t, New(Options{}), subscribed(s.URL, true), consumer.Unreached, "the certificate")
	wantResult(t, New(Options{Roots: x509.NewCertPool()}), subscribed(s.URL, true), consumer.Unreached, "--push-ca")

	roots := x509.NewCertPool()
	roots.AddCert(s.Certificate())
	p := New(Options{Roots: roots})
	wantResult(t, p, subscribed(s.URL, true), consumer.Answered, "")
	wantResult(t, p, subscribed(strings.Replace(s.URL, "127.0.0.1", "localhost", 1), true), consumer.Unreached, "another host")
}

func TestBrokenEndpoints(t *testing.T) {
	for _, c := range []struct {
		response string
		kind     consumer.ResultKind
		text     string
	}{
		{"", consumer.Crashed, "closed"},
		{"hush\r\n\r\n", consumer.Crashed, "HTTP"},
		{"HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{", consumer.Crashed, "closed"},
		{"HTTP/1.1 200 OK\r\nA: " + strings.Repeat("hush", maxHeaderBytes) + "\r\n\r\n", consumer.Crashed, "no complete response"},
		{"HTTP/1.1 307 hush\r\nLocation: /hush\r\n\r\n", consumer.Failed, "redirects"},
		{"HTTP/1.1 101 hush\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n", consumer.Failed, "101"},
		{"HTTP/1.1 500 Error\r\n\r\nhush", consumer.Failed, "500"},
		{"HTTP/1.1 200 OK\r\n\r\n" + `{"results":[{"messageId":"hush","outcome":"ack"}]}`, consumer.Failed, "results[0]"},
		{"HTTP/1.1 200 OK\r\n\r\n" + `{"batchItemFailures":[{"itemIdentifier":"hush"}]}`, consumer.Failed, "batchItemFailures[0]"},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			conn, _, _ := http.NewResponseController(w).Hijack()
			io.WriteString(conn, c.response)
			conn.Close()
		}))
		wantResult(t, New(Options{}), subscribed(s.URL+"/?hush", true), c.kind, c.text)
		s.Close()
	}

	wantResult(t, New(Options{}), subscribed("http://127.0.0.1:1/hush", true), consumer.Unreached, "refused")
	wantResult(t, New(Options{}), subscribed("hush", true), consumer.Unreached, "write a URL")
}

// The largest text that goes whole, with every byte escaped and a MiB of attributes, is
// within the receivers' default limit.
func TestLargestPushIsVerified(t *testing.T) {
	t.Parallel()
	s, _ := receiver(t)
	s.Start()
	defer s.Close()
	p := New(Options{})
	defer p.Close()
	b := sample()
	b.Messages[0].Body = strings.Repeat(`"`, engine.DefaultMaxInline)
	b.Messages[0].Attributes = []engine.Attribute{{Name: "a", Type: "String", Value: []byte(strings.Repeat(`"`, 1<<20))}}

	for _, format := range []subscription.Format{subscription.FormatQueues, subscription.FormatLambda} {
		sub := subscribed(s.URL, true)
		sub.Format = format
		slot, err := p.Target(sub).Reserve(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if r := slot.Deliver(t.Context(), b); r.Status != http.StatusOK {
			t.Errorf("%s: got %d %q, want 200", format, r.Status, r.Text)
		}
	}
}
