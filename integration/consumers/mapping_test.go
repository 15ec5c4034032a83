//go:build external

package consumers

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

const mappingPatience = time.Minute

// mapping is the built server with one function, its queue and a dead-letter queue.
type mapping struct {
	t          *testing.T
	server     *harness.Process
	queue      string
	api        string
	runtimeAPI string
	// args and sockets are the same for every start of the server.
	args    []string
	sockets []harness.Socket
	// batches has what the workers got.
	batches chan string
}

func startMapping(t *testing.T, queue, settings string) *mapping {
	t.Parallel()
	api := harness.OpenSocket(t, "api", "127.0.0.1:0")
	function := harness.OpenSocket(t, "lambda", "127.0.0.1:0")
	m := &mapping{
		t:          t,
		queue:      queue,
		api:        "http://" + api.Addr,
		runtimeAPI: function.Addr,
		sockets:    []harness.Socket{api, function},
		batches:    make(chan string, 1000),
	}
	attributes := "VisibilityTimeout: 1"
	if strings.HasSuffix(queue, ".fifo") {
		attributes += ", ContentBasedDeduplication: true"
	}
	declared := fmt.Sprintf(`queues:
  dead-%[1]s: {attributes: {%[2]s}}
  %[1]s:
    attributes: {%[2]s}
    redrive: {deadLetterQueue: dead-%[1]s, maxReceiveCount: 2}
    functions: {fn: {listen: %[3]q, %[4]s}}
`, queue, attributes, function.Addr, settings)
	m.args = []string{"../../bin/queues", "serve", "--data", t.TempDir(), "--sync=off", "--admin=off", "--declare", declared}
	m.serve()
	return m
}

// run starts a program for the rest of the test, and passes on its lines that have the prefix.
func (m *mapping) run(prefix string, to chan<- string, command ...string) *harness.Process {
	p := &harness.Process{Args: command, Env: []string{"AWS_LAMBDA_RUNTIME_API=" + m.runtimeAPI, "no_proxy=127.0.0.1"}}
	p.OnLine = func(line string) bool {
		m.t.Log(line)
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			to <- rest
		}
		return false
	}
	if err := p.Start(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(p.Kill)
	return p
}

func (m *mapping) work(command ...string) { m.run("batch ", m.batches, command...) }

func (m *mapping) await(lines <-chan string) string {
	m.t.Helper()
	select {
	case line := <-lines:
		return line
	case <-time.After(mappingPatience):
		m.t.Fatalf("no line of output arrived within %v", mappingPatience)
		return ""
	}
}

func (m *mapping) serve() {
	m.server = &harness.Process{Args: m.args}
	m.server.OnLine = func(line string) bool {
		m.t.Log(line)
		return false
	}
	m.server.Inherit(m.sockets...)
	if err := m.server.Serve(); err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(m.server.Kill)
}

// call calls SQS, and returns the attributes of the response.
func (m *mapping) call(action string, in request.Args) map[string]string {
	m.t.Helper()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	var out struct{ Attributes map[string]string }
	if err := harness.Call(m.t.Context(), client, m.api, action, in, &out); err != nil {
		m.t.Fatal(err)
	}
	return out.Attributes
}

func (m *mapping) url(queue string) string { return m.api + "/000000000000/" + queue }

func (m *mapping) send(bodies ...string) {
	for _, body := range bodies {
		m.call("SendMessage", request.Args{"QueueUrl": m.url(m.queue), "MessageBody": body, "MessageGroupId": "g"})
	}
}

func (m *mapping) count(queue string) int {
	a := m.call("GetQueueAttributes", request.Args{"QueueUrl": m.url(queue), "AttributeNames": []string{"All"}})
	visible, _ := strconv.Atoi(a["ApproximateNumberOfMessages"])
	hidden, _ := strconv.Atoi(a["ApproximateNumberOfMessagesNotVisible"])
	return visible + hidden
}

func (m *mapping) wantBatch(want string) {
	m.t.Helper()
	if got := m.await(m.batches); got != want {
		m.t.Fatalf("the function got %q, want %q", got, want)
	}
}

// wantEnd waits until the queue is empty, and checks the dead letters and that no more came.
func (m *mapping) wantEnd(dead int) {
	m.t.Helper()
	for began := time.Now(); m.count(m.queue) > 0; time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > mappingPatience {
			m.t.Fatal("the queue does not get empty")
		}
	}
	if got := m.count("dead-" + m.queue); got != dead || len(m.batches) > 0 {
		m.t.Errorf("%d dead letters and %d more batches, want %d and none", got, len(m.batches), dead)
	}
}
