//go:build postgres

package consumers

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

const built = "../../bin/queues"

// cluster is nodes over one schema, and an endpoint for their subscriptions.
type cluster struct {
	t        testing.TB
	schema   string
	endpoint *httptest.Server

	mu sync.Mutex
	// missing has the bodies that were sent and have not arrived.
	missing map[string]bool
	sent    int
}

// node is a server with the port of its function.
type node struct {
	*harness.Process
	runtimeAPI string
}

var bodyPattern = regexp.MustCompile(`body-\d+-end`)

func newCluster(t *testing.T) *cluster {
	t.Parallel()
	return startCluster(t)
}

func startCluster(t testing.TB) *cluster {
	c := &cluster{t: t, schema: pgtest.Schema(t), missing: map[string]bool{}}
	c.endpoint = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		batch, _ := io.ReadAll(r.Body)
		c.arrived(string(batch))
	}))
	t.Cleanup(c.endpoint.Close)
	return c
}

func (c *cluster) arrived(batch string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, body := range bodyPattern.FindAllString(batch, -1) {
		delete(c.missing, body)
	}
}

// start starts a node.
func (c *cluster) start(binary string, flags ...string) *node {
	return c.serve(binary, append(flags, "--store", pgtest.URL(c.t), "--store-schema", c.schema)...)
}

func (c *cluster) serve(binary string, flags ...string) *node {
	n := &node{}
	n.Process = &harness.Process{
		Args: append([]string{binary, "serve", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--log-format=json"}, flags...),
		Env:  []string{"AWS_ACCESS_KEY_ID=any", "AWS_SECRET_ACCESS_KEY=any", "no_proxy=127.0.0.1"},
		OnLine: func(line string) bool {
			var said struct {
				RuntimeAPI string `json:"runtime_api"`
			}
			if json.Unmarshal([]byte(line), &said) == nil && said.RuntimeAPI != "" {
				n.runtimeAPI = said.RuntimeAPI
			}
			return true
		},
	}
	c.check(n.Serve())
	c.t.Cleanup(n.Kill)
	return n
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// call returns the body and the header of a response. Any status but 2xx is an error.
func (c *cluster) call(method, url, body string) (string, http.Header, error) {
	r, _ := http.NewRequestWithContext(c.t.Context(), method, url, strings.NewReader(body))
	r.Header = http.Header{"Content-Type": {"application/json"}}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", method, url, response.Status, text)
	}
	return string(text), response.Header, err
}

func (c *cluster) admin(n *node, method, path, body string) string {
	c.t.Helper()
	text, _, err := c.call(method, n.AdminURL()+path, body)
	c.check(err)
	return text
}

// create creates some queues, and returns their names.
func (c *cluster) create(n *node, prefix string, count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprint(prefix, i))
		c.check(harness.Call(c.t.Context(), http.DefaultClient, n.URL(), "CreateQueue", request.Args{"QueueName": names[i]}, nil))
	}
	return names
}

func (c *cluster) subscribe(n *node, queues []string) {
	for _, name := range queues {
		c.admin(n, "POST", "/api/queues/"+name+"/subscription", `{"endpoint":"`+c.endpoint.URL+`","batchTimeoutSeconds":0}`)
	}
}

// send sends one message to each queue.
func (c *cluster) send(n *node, queues ...string) {
	for _, name := range queues {
		c.mu.Lock()
		c.sent++
		body := fmt.Sprintf("body-%d-end", c.sent)
		c.missing[body] = true
		c.mu.Unlock()
		in := request.Args{"QueueUrl": n.URL() + "/000000000000/" + name, "MessageBody": body}
		c.check(harness.Call(c.t.Context(), http.DefaultClient, n.URL(), "SendMessage", in, nil))
	}
}

func (c *cluster) await(what string, isDone func() bool) {
	c.t.Helper()
	began := time.Now()
	polltest.Within(c.t, 90*time.Second, what, isDone)
	c.t.Logf("%s: after %.1f s", what, time.Since(began).Seconds())
}

func (c *cluster) awaitAllMessages() {
	c.t.Helper()
	c.await("all messages", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.missing) == 0
	})
}

var runningPattern = regexp.MustCompile(`(?m)^queues_consumer_concurrency_limit\{.*\} [1-9]`)

// running returns how many consumers each node runs, by its metrics.
func (c *cluster) running(nodes ...*node) (counts []int) {
	for _, n := range nodes {
		counts = append(counts, len(runningPattern.FindAllString(c.admin(n, "GET", "/metrics", ""), -1)))
	}
	return counts
}

// awaitSpread waits until each node runs some of the consumers, and together they run each once.
func (c *cluster) awaitSpread(consumers int, nodes ...*node) {
	c.t.Helper()
	var counts []int
	c.await(fmt.Sprintf("consumers on %d nodes", len(nodes)), func() bool {
		counts = c.running(nodes...)
		sum := 0
		for _, n := range counts {
			sum += n
		}
		return sum == consumers && slices.Min(counts) > 0
	})
	c.t.Logf("they run %v", counts)
}
