//go:build external

package migration

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"queues/engine/store/postgres/pgtest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/harness"
)

// httpClient drops idle connections before a server closes the unused ones, which would fail a racing request.
var httpClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 200, IdleConnTimeout: 4 * time.Second}}

// cluster is one server over SQLite, or two over PostgreSQL. It has access keys.
type cluster struct {
	t         testing.TB
	origin    *origin
	args      []string
	keys      string
	key       aws.Credentials
	token     string
	schema    string
	nodes     []atomic.Pointer[harness.Process]
	queueFile strings.Builder
	// killsNodes makes travel kill nodes at random, and tolerate failed calls.
	killsNodes bool
	// deadLetterQueues has the upstream URL of each dead-letter queue, by name.
	deadLetterQueues map[string]string

	mu    sync.Mutex
	kills []time.Time
	// started has every process of the nodes, including those that a restart has replaced.
	started []*harness.Process
}

// withoutSync keeps a slow disk from outlasting the shortened waits. A kill loses nothing without syncs.
const withoutSync = "--sync=off"

const operatorRights = `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "*", "Action": ["sqs:*", "sns:*", "queue:Operate"]}]}`

func newCluster(t testing.TB, o *origin, overPostgres bool) *cluster {
	c := &cluster{t: t, origin: o, keys: filepath.Join(t.TempDir(), "keys.yaml"), nodes: make([]atomic.Pointer[harness.Process], 1)}
	c.deadLetterQueues = map[string]string{}
	c.key = newKey(t, c.keys, "root")
	policy := save(t, "policy.json", []byte(operatorRights))
	c.token = strings.TrimSpace(run(t, "key", "create", "operator", "--token", "--keys", c.keys, "--policy", policy))
	c.args = []string{binary, "serve", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--log-format=json", "--keys", c.keys}
	if overPostgres {
		c.schema = pgtest.Schema(t)
		c.args = append(c.args, "--store", pgtest.URL(t), "--store-schema", c.schema)
		c.nodes = make([]atomic.Pointer[harness.Process], 2)
	} else {
		c.args = append(c.args, withoutSync, "--data", t.TempDir())
	}
	return c
}

func (c *cluster) encrypt() {
	file := filepath.Join(c.t.TempDir(), "encryption.yaml")
	run(c.t, "admin", "encryption", "create", "--encryption-keys", file)
	c.args = append(c.args, "--encryption-keys", file)
}

// declare makes a queue at the origin, and one that has it as its upstream.
func (c *cluster) declare(isFIFO bool) (name, upstreamURL string) {
	name, upstreamURL = c.origin.create(c.t, isFIFO, nil)
	c.declareLocally(name, upstreamURL)
	return name, upstreamURL
}

func (c *cluster) declareLocally(name, upstreamURL string) {
	fmt.Fprintf(&c.queueFile, "  %s:\n    attributes: {VisibilityTimeout: %.0f}\n    upstream: {url: %q, region: %s}\n",
		name, visibility.Seconds(), upstreamURL, c.origin.sdk.Options().Region)
}

// declareWithDeadLetters is like declare, and adds a dead-letter queue on both sides. The origin must be the fake.
func (c *cluster) declareWithDeadLetters(isFIFO bool, maxReceiveCount int) (name, upstreamURL, dead string) {
	dead, deadURL := c.declare(isFIFO)
	c.deadLetterQueues[dead] = deadURL
	policy := fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, queueARN(dead), maxReceiveCount)
	name, upstreamURL = c.origin.create(c.t, isFIFO, map[string]string{"RedrivePolicy": policy})
	c.declareLocally(name, upstreamURL)
	fmt.Fprintf(&c.queueFile, "    redrive: {deadLetterQueue: %s, maxReceiveCount: %d}\n", dead, maxReceiveCount)
	return name, upstreamURL, dead
}

func (c *cluster) wantNoDeadLetters() {
	c.t.Helper()
	for name, url := range c.deadLetterQueues {
		wantEqual(c.t, "dead letters upstream", countMessages(c.t, c.origin.sdk, url), 0)
		local, err := c.status(name)
		check(c.t, err)
		wantEqual(c.t, "local dead letters", local.LocalMessages, 0)
		if c.t.Failed() { // a dead letter also explains a missing or overtaken message
			found, _ := c.client(0, name).receive(c.t.Context(), 10)
			c.t.Logf("%s holds %v", name, deliveries(found))
		}
	}
}

// useRealWaits gives the nodes the waits of production. Call it before start.
func (c *cluster) useRealWaits() {
	c.origin.env = slices.DeleteFunc(c.origin.env, func(variable string) bool { return variable == shortWaits })
}

func (c *cluster) start() {
	c.args = slices.Concat(c.args, c.origin.args)
	if c.queueFile.Len() > 0 {
		c.args = append(c.args, "--config", save(c.t, "queues.yaml", []byte("queues:\n"+c.queueFile.String())))
	}
	c.t.Cleanup(c.showLogsAfterFailure)
	for i := range c.nodes {
		check(c.t, c.startNode(i))
		c.t.Cleanup(func() { check(c.t, c.nodes[i].Load().Stop()) })
	}
}

func (c *cluster) showLogsAfterFailure() {
	if !c.t.Failed() {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.started {
		c.t.Logf("the log of the server on %s, started at %s:\n%s", p.Addresses().API, p.Started().Format(time.TimeOnly), p.Log())
	}
}

func (c *cluster) startNode(i int) error {
	p := &harness.Process{Args: c.args, Env: c.origin.env}
	if err := p.Serve(); err != nil {
		return err
	}
	c.nodes[i].Store(p)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.started = append(c.started, p)
	return nil
}

func (c *cluster) anyNode() *harness.Process { return c.nodes[rand.IntN(len(c.nodes))].Load() }

// call makes a call in JSON, with the token. in and out may be nil.
func (c *cluster) call(ctx context.Context, method, url string, in, out any) error {
	var body []byte
	if in != nil {
		body, _ = json.Marshal(in) // plain values
	}
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header = http.Header{"Authorization": {"Bearer " + c.token}, "Content-Type": {"application/json"}}
	data, _, err := do(r)
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(data, out)
}

// do returns an error for any status but a success.
func do(r *http.Request) ([]byte, http.Header, error) {
	response, err := httpClient.Do(r)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s: %s: %s", r.URL.Path, response.Status, data)
	}
	return data, response.Header, err
}

func (c *cluster) upstreamURL(name string) string {
	return c.anyNode().AdminURL() + "/api/queues/" + name + "/upstream"
}

func (c *cluster) status(name string) (u apitypes.Upstream, err error) {
	err = c.call(c.t.Context(), http.MethodGet, c.upstreamURL(name), nil, &u)
	return u, err
}

func (c *cluster) requestStage(name string, to upstream.Stage) error {
	return c.postSwitch(c.upstreamURL(name), apitypes.Switch{To: to})
}

// postSwitch requests a switch. It forces the switch if no consumer has started yet.
func (c *cluster) postSwitch(upstreamURL string, in apitypes.Switch) error {
	stoppedConsumer := "consumer:" + path.Base(path.Dir(upstreamURL))
	in.Accept = []string{upstream.CodeConsumers, upstream.CodeSendersPaused, stoppedConsumer}
	post := func(in apitypes.Switch) error {
		return c.call(c.t.Context(), http.MethodPost, upstreamURL+"/switch", in, nil)
	}
	err := post(in)
	if err == nil || !strings.Contains(err.Error(), "No consumer has polled") {
		return err
	}
	in.Force = true
	return post(in)
}
