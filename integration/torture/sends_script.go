//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/gateway/admin"
	"queues/gateway/admin/apitypes"
	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// The queues of the script. Nobody consumes from keptQueue, and nothing is sent to emptyQueue.
// An archive sorts before its source, because package contents archives the messages that it reads.
const (
	workQueue    = "work"
	workArchive  = "archive-of-work"
	copiedQueue  = "copied"
	copyArchive  = "archive-of-copied"
	failingQueue = "failing"
	deadQueue    = "failing-dead"
	fifoQueue    = "orders.fifo"
	keptQueue    = "kept"
	emptyQueue   = "empty"
)

// scriptClient makes one call at a time. After a failure it makes no more calls, and keeps the error.
type scriptClient struct {
	ctx    context.Context
	client *wire.Client
	admin  string
	err    error
}

func (c *scriptClient) call(action, queue string, in wire.Args) (res wire.Response) {
	if c.err != nil {
		return res
	}
	if queue != "" {
		in["QueueUrl"] = wire.QueueURL(queue)
	}

	res = c.client.Call(c.ctx, action, in)
	if res.Outcome != history.Done {
		c.err = fmt.Errorf("%s %s: status %d %s %s", action, queue, res.Status, res.Code, res.Message)
	}
	return res
}

// post calls the admin port, and decodes the response into out unless that is nil. A command would start so slowly that
// the server's timer could sync first.
func (c *scriptClient) post(path string, in, out any) {
	if c.err == nil {
		c.err = postJSON(c.ctx, c.admin+path, in, out)
	}
}

func postJSON(ctx context.Context, url string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }()

	text, err := io.ReadAll(res.Body)
	switch {
	case err != nil:
		return err
	case res.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("POST %s: status %d %.300s", url, res.StatusCode, text)
	case out == nil:
		return nil
	}
	return json.Unmarshal(text, out)
}

func (c *scriptClient) createQueues() {
	withArchive := func(name string) map[string]string { return map[string]string{engine.TagArchive: name} }
	asArchive := map[string]string{engine.TagArchiveSize: "16MiB"}
	redriveTo := func(name string) map[string]string {
		return map[string]string{"RedrivePolicy": fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":1}`, wire.QueueARN(name))}
	}

	for _, in := range []wire.Args{
		{"QueueName": workArchive, "tags": asArchive},
		{"QueueName": workQueue, "tags": withArchive(workArchive)},
		{"QueueName": copyArchive, "tags": asArchive},
		{"QueueName": copiedQueue, "tags": withArchive(copyArchive)},
		{"QueueName": deadQueue},
		{"QueueName": failingQueue, "Attributes": redriveTo(deadQueue)},
		{"QueueName": fifoQueue, "Attributes": map[string]string{"FifoQueue": "true"}},
		{"QueueName": emptyQueue},
		{"QueueName": keptQueue, "Attributes": redriveTo(emptyQueue)}, // only a dead-letter queue can be redriven
	} {
		c.call("CreateQueue", "", in)
	}
}

func (c *scriptClient) send(queue, key string) {
	in := wire.Args{
		"MessageBody":       load.Body(key),
		"MessageAttributes": map[string]wire.Args{load.AttributeName: {"DataType": "String", "StringValue": load.Attribute(key)}},
	}
	if strings.HasSuffix(queue, ".fifo") {
		in["MessageGroupId"] = "g"
		in["MessageDeduplicationId"] = key
	}
	c.call("SendMessage", queue, in)
}

// receive hides the visible messages of a queue for the rest of the run, and returns the handle of the message key.
func (c *scriptClient) receive(queue, key string) string {
	res := c.call("ReceiveMessage", queue, wire.Args{"MaxNumberOfMessages": 10, "VisibilityTimeout": 3600, "WaitTimeSeconds": 20})
	at := slices.IndexFunc(res.Messages, func(m wire.Message) bool { return m.Body == load.Body(key) })
	if at < 0 {
		c.err = errors.Join(c.err, fmt.Errorf("a receive from %s did not return %s", queue, key))
		return ""
	}
	return res.Messages[at].ReceiptHandle
}

// consume sends, receives and deletes a message.
func (c *scriptClient) consume(queue, key string) {
	c.send(queue, key)
	c.call("DeleteMessage", queue, wire.Args{"ReceiptHandle": c.receive(queue, key)})
}

func (c *scriptClient) peek(queue string) {
	status, body, err := httpGet(c.ctx, http.DefaultClient, c.admin+"/api/queues/"+queue+"/messages", "")
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("listing the messages of %s: status %d %.300s", queue, status, body)
	}
	c.err = errors.Join(c.err, err)
}

// eraseNothing runs an erasure that finds no match.
func (c *scriptClient) eraseNothing() {
	in := apitypes.EraseRequest{Consent: apitypes.Consent{DryRun: true}, Queues: workQueue, Where: []string{"customer=c7"}}
	var preview apitypes.Erasure
	c.post("/api/erase", in, &preview)

	in.DryRun = false
	in.Plan = preview.Plan
	in.Confirm = workQueue
	c.post("/api/erase", in, nil)
}

// scriptStep handles one message. The power fails right after its last response.
type scriptStep struct {
	name string
	// run returns the receipt handle that a consumer still holds for the message in the queue to, if any.
	run func(c *scriptClient, key string) (handle string)
	// The step moves the message from one queue to another, or deletes it if to is empty.
	from string
	to   string
	// mayUndo is true if the power loss may leave the message in from.
	mayUndo bool
}

// afterDelete returns a step in which then must make a consumer's delete durable.
func afterDelete(name string, then func(c *scriptClient, key string)) scriptStep {
	return scriptStep{name: "a delete and " + name, from: workQueue, to: workArchive, run: func(c *scriptClient, key string) string {
		c.consume(workQueue, key)
		then(c, key)
		return ""
	}}
}

// scriptSteps returns one round of the script. restart ends the server with stop, and starts another.
func scriptSteps(restart func(stop func(*server) error) error) []scriptStep {
	restartAfter := func(stop func(*server) error) func(*scriptClient, string) {
		return func(c *scriptClient, _ string) { c.err = errors.Join(c.err, restart(stop)) }
	}

	return []scriptStep{
		{name: "an archived copy", from: copiedQueue, to: copyArchive, mayUndo: true, run: func(c *scriptClient, key string) string {
			c.consume(copiedQueue, key)
			return c.receive(copyArchive, key)
		}},
		{name: "a dead letter", from: failingQueue, to: deadQueue, mayUndo: true, run: func(c *scriptClient, key string) string {
			c.send(failingQueue, key)
			for range 2 {
				c.call("ReceiveMessage", failingQueue, wire.Args{"VisibilityTimeout": 0})
			}
			return c.receive(deadQueue, key)
		}},
		{name: "a FIFO delete", from: fifoQueue, run: func(c *scriptClient, key string) string {
			c.consume(fifoQueue, key)
			return ""
		}},
		{name: "an operator's delete", from: workQueue, to: workArchive, run: func(c *scriptClient, key string) string {
			c.send(workQueue, key)
			c.post("/api/queues/"+workQueue+"/acknowledge", apitypes.Acknowledgement{ReceiptHandles: []string{c.receive(workQueue, key)}}, nil)
			return ""
		}},
		afterDelete("a send", func(c *scriptClient, key string) { c.send(keptQueue, key+"-next") }),
		afterDelete("an erasure that finds nothing", func(c *scriptClient, _ string) { c.eraseNothing() }),
		afterDelete("a purge of another queue", func(c *scriptClient, _ string) { c.call("PurgeQueue", emptyQueue, wire.Args{}) }),
		afterDelete("a count", func(c *scriptClient, _ string) {
			c.call("GetQueueAttributes", workQueue, wire.Args{"AttributeNames": []string{"ApproximateNumberOfMessages"}})
		}),
		afterDelete("a peek", func(c *scriptClient, _ string) { c.peek(workQueue) }),
		afterDelete("a redrive that finds nothing", func(c *scriptClient, _ string) {
			c.call("StartMessageMoveTask", "", wire.Args{"SourceArn": wire.QueueARN(emptyQueue)})
		}),
		afterDelete("a backup", func(c *scriptClient, _ string) { c.post(admin.BackupPath, struct{}{}, nil) }),
		afterDelete("a pause", func(c *scriptClient, _ string) {
			c.err = errors.Join(c.err, pause(c.ctx, 2*time.Second)) // long enough for a busy machine
		}),
		afterDelete("a clean stop", restartAfter(func(s *server) error { return s.Stop() })),
		afterDelete("a kill", restartAfter(func(s *server) error {
			s.Kill()
			return nil
		})),
	}
}

// scriptCut is a step that has run.
type scriptCut struct {
	scriptStep
	key    string
	handle string
	// length is the length of the recording after the step.
	length int64
}

// checkScriptImage starts a server in a random mode on the image of a cut. There it sends another message to the step's
// destination, tries the old handle, and kills the server. It reports whether the power loss has undone the step.
func (r *recording) checkScriptImage(ctx context.Context, cut scriptCut, dir string) (undone bool, _ error) {
	mode := []string{sendsMode, "full", "normal"}[r.random.IntN(3)]
	s, err := r.startServer(dir, nil, "--sync="+mode)
	if err != nil {
		return false, err
	}
	defer s.Kill()
	if err := s.Await(); err != nil {
		return false, err
	}

	c := &scriptClient{ctx: ctx, client: wire.New()}
	c.client.Use(s.URL())
	later := cut.key + "-later"
	laterQueue := keptQueue
	if cut.handle != "" {
		laterQueue = cut.to
	}
	c.send(laterQueue, later)
	if cut.handle != "" {
		c.receive(laterQueue, later)
		c.call("DeleteMessage", laterQueue, wire.Args{"ReceiptHandle": cut.handle})
	}
	if c.err != nil {
		return false, c.err
	}
	s.Kill()

	found, err := r.contentsOf(ctx, dir)
	if err != nil {
		return false, fmt.Errorf("after a kill with sync=%s: %w", mode, err)
	}
	places := map[string][]string{}
	for queue, messages := range found.Messages {
		for _, m := range messages {
			places[m.Key] = append(places[m.Key], queue)
		}
	}

	if !slices.Equal(places[later], []string{laterQueue}) {
		return false, fmt.Errorf("a later send to %s is in %q", laterQueue, places[later])
	}

	got := strings.Join(places[cut.key], " and ")
	switch {
	case cut.mayUndo && got == cut.from:
		return true, nil
	case got == cut.to, got == "" && cut.handle != "": // the handle is still valid if the step has survived
		return false, nil
	}
	return false, fmt.Errorf("the message of %s is in %q, want %q", cut.from, got, cut.to)
}
