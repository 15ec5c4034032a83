package limits

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"queues/integration/internal/harness"
)

var binary = flag.String("binary", "", "the server's executable; by default this checkout is built")

const (
	containerMiB = 512
	busyAccount  = "111111111111"
	otherAccount = "222222222222"
)

var key = aws.Credentials{AccessKeyID: "AKIAIOSFODNN7EXAMPLE", SecretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}

// client reuses the connections of concurrent calls.
var client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}

var errThrottled = errors.New("the request was throttled")

// server is a "queues serve" process with its own data directory.
type server struct {
	*harness.Process
	b      *testing.B
	binary string
	data   string
}

func (s *server) check(err error) {
	s.b.Helper()
	if err != nil {
		s.b.Fatal(err)
	}
}

// start uses the limits that the server derives in a container of containerMiB.
func (s *server) start(env ...string) {
	s.Process = &harness.Process{
		Args: []string{s.binary, "serve", "--data=" + s.data, "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--max-request-memory=220MiB", "--max-connections=2048"},
		Env:  append(env, "GOMEMLIMIT=368MiB"),
	}
	s.check(s.Serve())
	s.b.Cleanup(s.Kill)
}

// startWithKey starts a server that requires the access key of [server.signedCall] and enforces policies.
func (s *server) startWithKey() {
	s.start("QUEUES_ACCOUNT="+busyAccount, "QUEUES_ACCESS_KEY_ID="+key.AccessKeyID, "QUEUES_SECRET_ACCESS_KEY="+key.SecretAccessKey)
}

func executable(b *testing.B) string {
	if *binary != "" {
		return *binary
	}
	built := filepath.Join(b.TempDir(), "queues")
	if err := harness.Build(b.Context(), ".", built); err != nil {
		b.Fatal(err)
	}
	return built
}

// call posts a form in the Query protocol. Without access keys, the key ID selects the account.
func (s *server) call(ctx context.Context, account, service, form string) error {
	return s.post(ctx, form, func(request *http.Request) error {
		request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+account+"/20260101/us-east-1/"+service+"/aws4_request, SignedHeaders=host, Signature=00")
		return nil
	})
}

// signedCall posts a signed SQS form in the Query protocol.
func (s *server) signedCall(form string) error {
	ctx := s.b.Context()
	return s.post(ctx, form, func(request *http.Request) error {
		return v4.NewSigner().SignHTTP(ctx, key, request, fmt.Sprintf("%x", sha256.Sum256([]byte(form))), "sqs", "us-east-1", time.Now())
	})
}

func (s *server) post(ctx context.Context, form string, sign func(*http.Request) error) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL(), strings.NewReader(form))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if err := sign(request); err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return err
	}
	if response.StatusCode == http.StatusServiceUnavailable || strings.Contains(string(body), "Throttl") {
		return errThrottled
	}
	return fmt.Errorf("%d %.500s", response.StatusCode, body)
}

func (s *server) sns(form string) error { return s.call(s.b.Context(), busyAccount, "sns", form) }

func topicARN(name string) string { return "arn:aws:sns:us-east-1:" + busyAccount + ":" + name }

// createTopic creates a topic and subscribes a number of queues, with a body filter unless it is empty.
func (s *server) createTopic(name string, queues int, filter string) {
	s.check(s.sns("Action=CreateTopic&Name=" + name))
	for i := range queues {
		s.check(s.call(s.b.Context(), busyAccount, "sqs", fmt.Sprint("Action=CreateQueue&QueueName=q", i)))
		form := fmt.Sprintf("Action=Subscribe&TopicArn=%s&Protocol=sqs&Endpoint=arn:aws:sqs:us-east-1:%s:q%d", topicARN(name), busyAccount, i)
		if filter != "" {
			form += "&Attributes.entry.1.key=FilterPolicyScope&Attributes.entry.1.value=MessageBody" +
				"&Attributes.entry.2.key=FilterPolicy&Attributes.entry.2.value=" + url.QueryEscape(filter)
		}
		s.check(s.sns(form))
	}
}

func (s *server) procFile(name string) string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", s.PID(), name))
	s.check(err)
	return string(text)
}

// peakMiB returns the server's peak resident memory, or zero if the server has exited.
func (s *server) peakMiB() int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PID()))
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	_, _ = fmt.Sscan(line, &kib)
	return kib >> 10
}

func (s *server) reportPeakMemory(unit string) {
	peak := s.peakMiB()
	s.b.ReportMetric(float64(peak), unit)
	if peak == 0 || peak > containerMiB {
		s.b.Errorf("got a peak of %d MiB, want a running server with at most %d", peak, containerMiB)
	}
}

func (s *server) cpuSeconds() float64 {
	const ticksPerSecond = 100
	_, afterName, _ := strings.Cut(s.procFile("stat"), ") ")
	var user, system float64
	_, err := fmt.Sscan(strings.Join(strings.Fields(afterName)[11:], " "), &user, &system)
	s.check(err)
	return (user + system) / ticksPerSecond
}

// every calls f at fixed intervals for a duration, and then waits for all calls. Slow calls do not
// delay later calls, because that would hide most of a stall from the percentiles.
func every(interval, duration time.Duration, f func()) {
	var calls sync.WaitGroup
	start := time.Now()
	for at := time.Duration(0); at < duration; at += interval {
		time.Sleep(time.Until(start.Add(at)))
		calls.Go(f)
	}
	calls.Wait()
}

// reportLatency sends 50 messages per second as the other account.
func (s *server) reportLatency(label string, duration time.Duration) {
	var mu sync.Mutex
	var milliseconds []float64
	every(20*time.Millisecond, duration, func() {
		start := time.Now()
		err := s.call(s.b.Context(), otherAccount, "sqs", "Action=SendMessage&MessageBody=m&QueueUrl="+s.URL()+"/"+otherAccount+"/other")
		if err != nil {
			s.b.Errorf("the other account's send failed: %v", err)
		}
		mu.Lock()
		defer mu.Unlock()
		milliseconds = append(milliseconds, 1000*time.Since(start).Seconds())
	})
	slices.Sort(milliseconds)
	s.b.ReportMetric(milliseconds[len(milliseconds)/2], label+"-p50-ms")
	s.b.ReportMetric(milliseconds[len(milliseconds)*99/100], label+"-p99-ms")
}
