//go:build consumers

package consumers

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

const mappingPatience = time.Minute

// mapping is the built server with one function, its queue and a dead-letter queue.
type mapping struct {
	t                      *testing.T
	server                 *os.Process
	queue, api, runtimeAPI string
	// log has the lines of the server, and batches what the workers got.
	log, batches chan string
}

func startMapping(t *testing.T, queue, settings string) *mapping {
	t.Parallel()
	m := &mapping{t: t, queue: queue, log: make(chan string, 1000), batches: make(chan string, 1000)}
	m.server = m.run("", m.log, "../../bin/queues", "serve", "--data", t.TempDir(), "--sync=off", "--listen=127.0.0.1:0", "--admin=off",
		"--log-format=json", "--lambda", "fn="+queue+"@127.0.0.1:0"+settings)
	m.awaitServing()
	attributes := map[string]string{"VisibilityTimeout": "1"}
	if strings.HasSuffix(queue, ".fifo") {
		attributes["FifoQueue"], attributes["ContentBasedDeduplication"] = "true", "true"
	}
	m.call("CreateQueue", map[string]any{"QueueName": "dead-" + queue, "Attributes": attributes})
	attributes["RedrivePolicy"] = `{"maxReceiveCount":2,"deadLetterTargetArn":"arn:aws:sqs:us-east-1:000000000000:dead-` + queue + `"}`
	m.call("CreateQueue", map[string]any{"QueueName": queue, "Attributes": attributes})
	return m
}

// run starts a program for the rest of the test, and passes on its lines that have the prefix.
func (m *mapping) run(prefix string, to chan<- string, command ...string) *os.Process {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "AWS_LAMBDA_RUNTIME_API="+m.runtimeAPI, "no_proxy=127.0.0.1")
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		m.t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			m.t.Log(lines.Text())
			if rest, ok := strings.CutPrefix(lines.Text(), prefix); ok {
				to <- rest
			}
		}
	}()
	m.t.Cleanup(func() { cmd.Process.Kill(); <-ended; cmd.Wait() })
	return cmd.Process
}

func (m *mapping) work(command ...string) { m.run("batch ", m.batches, command...) }

func (m *mapping) await(lines <-chan string) string {
	m.t.Helper()
	select {
	case line := <-lines:
		return line
	case <-time.After(mappingPatience):
		m.t.Fatal("nothing came")
		return ""
	}
}

func (m *mapping) awaitServing() {
	var said struct {
		Msg, Endpoint string
		RuntimeAPI    string `json:"runtime_api"`
	}
	for said.Msg != "serving" {
		json.Unmarshal([]byte(m.await(m.log)), &said)
	}
	m.api, m.runtimeAPI = said.Endpoint, said.RuntimeAPI
}

// call calls SQS, and returns the attributes of the answer.
func (m *mapping) call(action string, in map[string]any) map[string]string {
	m.t.Helper()
	body, _ := json.Marshal(in)
	r, _ := http.NewRequest(http.MethodPost, m.api, bytes.NewReader(body))
	r.Header, r.Close = http.Header{"X-Amz-Target": {"AmazonSQS." + action}, "Content-Type": {"application/x-amz-json-1.0"}}, true
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		m.t.Fatal(err)
	}
	defer answer.Body.Close()
	var out struct{ Attributes map[string]string }
	if err := json.NewDecoder(answer.Body).Decode(&out); err != nil || answer.StatusCode != http.StatusOK {
		m.t.Fatalf("%s: %s, %v", action, answer.Status, err)
	}
	return out.Attributes
}

func (m *mapping) url(queue string) string { return m.api + "/000000000000/" + queue }

func (m *mapping) send(bodies ...string) {
	for _, body := range bodies {
		m.call("SendMessage", map[string]any{"QueueUrl": m.url(m.queue), "MessageBody": body, "MessageGroupId": "g"})
	}
}

func (m *mapping) count(queue string) int {
	a := m.call("GetQueueAttributes", map[string]any{"QueueUrl": m.url(queue), "AttributeNames": []string{"All"}})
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
