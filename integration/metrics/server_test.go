// Package metrics_test checks /metrics, its guide, the alert rules and the dashboard against a real
// server. The tests that need promtool run with "make check SUITE=console/metrics".
package metrics_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/store/storetest"
)

// waitTimeout is how long a test waits for what must happen, on a busy machine.
const waitTimeout = 2 * time.Minute

// testServer is a whole server whose clock and disk the test controls.
type testServer struct {
	*server.Server
	t      *testing.T
	data   string
	clock  *storetest.ManualClock
	client *http.Client
	fault  atomic.Pointer[func(point string) error]
}

func start(t *testing.T, changes ...func(*server.Config)) *testServer {
	t.Helper()
	s := &testServer{
		t:      t,
		data:   t.TempDir(),
		clock:  storetest.NewManualClock(time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)),
		client: &http.Client{Timeout: waitTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: workers, DisableCompression: true}},
	}
	s.onDisk(func(string) error { return nil })
	c := server.Config{
		Listen: "127.0.0.1:0",
		Admin:  "127.0.0.1:0",
		Data:   s.data,
		Sync:   "off",
		Clock:  s.clock,
		Fault:  func(point string) error { return (*s.fault.Load())(point) },
	}
	for _, change := range changes {
		change(&c)
	}
	s.Server = must(server.New(c))
	ended := make(chan error)
	go func() { ended <- s.Run(t.Context()) }()
	t.Cleanup(func() {
		s.client.CloseIdleConnections()
		<-ended
	})
	return s
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// onDisk lets f see, delay or fail each step of the store's writer.
func (s *testServer) onDisk(f func(point string) error) { s.fault.Store(&f) }

func (s *testServer) request(method, url, body string, header http.Header) (int, string) {
	r := must(http.NewRequest(method, "http://"+url, strings.NewReader(body)))
	r.Header = header
	resp := must(s.client.Do(r))
	defer resp.Body.Close()
	return resp.StatusCode, string(must(io.ReadAll(resp.Body)))
}

// try calls the SQS API. members are JSON without braces.
func (s *testServer) try(action, queue string, members ...string) (int, string) {
	members = append(members, fmt.Sprintf(`"QueueName":%q,"QueueUrl":"/000000000000/%[1]s"`, queue))
	return s.request("POST", s.Addr(), "{"+strings.Join(members, ",")+"}",
		http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}})
}

func (s *testServer) do(action, queue string, members ...string) string {
	s.t.Helper()
	status, answer := s.try(action, queue, members...)
	if status != http.StatusOK {
		s.t.Errorf("%s: got %d %s, want 200", action, status, answer)
	}
	return answer
}

const redrive = `"RedrivePolicy":"{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":1}"`

func (s *testServer) create(queue string, attributes ...string) {
	s.do("CreateQueue", queue, `"Attributes":{`+strings.Join(attributes, ",")+"}")
}

// send sends up to ten messages.
func (s *testServer) send(queue string, n int, members ...string) {
	var entries []string
	for i := range n {
		entries = append(entries, "{"+strings.Join(append(members, fmt.Sprintf(`"Id":"%d","MessageBody":"%[1]d"`, i)), ",")+"}")
	}
	s.do("SendMessageBatch", queue, `"Entries":[`+strings.Join(entries, ",")+"]")
}

func (s *testServer) receive(queue string, n int) string {
	return s.do("ReceiveMessage", queue, `"MaxNumberOfMessages":`+strconv.Itoa(n))
}

// consume receives and deletes messages.
func (s *testServer) consume(queue string, n int) {
	var out struct {
		Messages []struct{ ReceiptHandle string }
	}
	must(0, json.Unmarshal([]byte(s.receive(queue, n)), &out))
	for _, m := range out.Messages {
		s.do("DeleteMessage", queue, `"ReceiptHandle":"`+m.ReceiptHandle+`"`)
	}
}

// advance moves the clock, and lets a queue catch up without waiting for the sweeper.
func (s *testServer) advance(d time.Duration, queue string) {
	s.scrape() // an earlier call gets its time after its response, which must happen before the clock moves
	s.clock.Advance(d)
	s.do("GetQueueAttributes", queue, `"AttributeNames":["All"]`)
}

// abandon makes a queue with a message whose receiver is gone.
func (s *testServer) abandon(queue string) {
	s.create(queue)
	s.send(queue, 2)
	s.consume(queue, 1)
	s.advance(6*time.Minute, queue)
}

const workers = 16

func inParallel(n int, f func(i int)) {
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := w; i < n; i += workers {
				f(i)
			}
		})
	}
	wg.Wait()
}

// scrape is the text of /metrics.
type scrape string

func (s *testServer) scrapeNow() scrape {
	s.t.Helper()
	status, text := s.request("GET", s.AdminAddr()+"/metrics", "", http.Header{})
	if status != http.StatusOK {
		s.t.Fatalf("GET /metrics = %d %s, want status 200", status, text)
	}
	return scrape(text)
}

// scrape waits until all requests are counted, which happens after their responses.
func (s *testServer) scrape() scrape {
	s.t.Helper()
	for deadline := time.Now().Add(waitTimeout); s.scrapeNow().values()["queues_requests_running"] > 0; {
		if time.Now().After(deadline) {
			s.t.Fatal("requests do not end")
		}
	}
	return s.scrapeNow()
}

// values returns the value of each series.
func (s scrape) values() map[string]float64 {
	values := map[string]float64{}
	for line := range strings.Lines(string(s)) {
		i := strings.LastIndexByte(line, ' ')
		if line[0] != '#' {
			values[line[:i]] = must(strconv.ParseFloat(strings.TrimSpace(line[i:]), 64))
		}
	}
	return values
}

func (s scrape) wantValues(t *testing.T, want map[string]float64) {
	t.Helper()
	values := s.values()
	for series, want := range want {
		if got, ok := values[series]; !ok || got != want {
			t.Errorf("%s: got %v (present: %v), want %v", series, got, ok, want)
		}
	}
}

// all returns the groups of each match in the lines of a text, joined by spaces.
func all[T ~string](pattern string, text T) (found []string) {
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(string(text), -1) {
		found = append(found, strings.Join(match[1:], " "))
	}
	return found
}

// shipped returns a file below cmd/queues.
func shipped(path string) string { return string(must(os.ReadFile("../../cmd/queues/" + path))) }
