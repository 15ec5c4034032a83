package figures

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/cmd/queues/server"
	"queues/engine/base/envtest"
	"queues/engine/base/polltest"
	"queues/engine/store/storetest"
)

func TestMain(m *testing.M) {
	envtest.Isolate()
	os.Exit(m.Run())
}

const arnPrefix = "arn:aws:sqs:us-east-1:000000000000:"

// cluster is one or more servers on the same data and clock. Its methods make an SQS call, through each node in turn,
// and enter the expected effect into the ledger.
type cluster struct {
	t      *testing.T
	config server.Config
	clock  *storetest.ManualClock
	http   *http.Client
	// nodes has nil for a stopped node.
	nodes []*node
	calls int

	ledger  *ledger
	handles map[string]*string
}

type node struct {
	*server.Server
	sqs  *sqs.Client
	sns  *sns.Client
	stop func()
	// ledger has what the node has seen since it started.
	ledger *nodeLedger
}

func newCluster(t *testing.T, config server.Config, nodes int) *cluster {
	c := &cluster{
		t:       t,
		config:  config,
		clock:   storetest.NewManualClock(start),
		http:    &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
		nodes:   make([]*node, nodes),
		ledger:  &ledger{now: start, queues: map[string]*queue{}, isUp: map[int]bool{}},
		handles: map[string]*string{},
	}
	c.config.Listen = "127.0.0.1:0"
	c.config.Admin = "127.0.0.1:0"
	c.config.Clock = c.clock

	t.Cleanup(c.stop)
	c.start()
	return c
}

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) start() {
	for i := range c.nodes {
		s, err := server.New(c.config)
		c.check(err)

		ctx, cancel := context.WithCancel(context.WithoutCancel(c.t.Context()))
		ended := make(chan error)
		go func() { ended <- s.Run(ctx) }()

		seen := newNodeLedger(c)
		config := aws.Config{
			BaseEndpoint: new("http://" + s.Addr()),
			Region:       "us-east-1",
			Credentials:  credentials.NewStaticCredentialsProvider("test", "test", ""),
			HTTPClient:   seen,
			Retryer:      func() aws.Retryer { return aws.NopRetryer{} },
		}
		c.nodes[i] = &node{
			Server: s,
			sqs:    sqs.NewFromConfig(config),
			sns:    sns.NewFromConfig(config),
			ledger: seen,
			stop: func() {
				cancel()
				if err := <-ended; err != nil {
					c.t.Errorf("Run() = %v, want a clean shutdown", err)
				}
			},
		}
		seen.node = c.nodes[i]

		// A node that answers has finished its startup.
		_, err = c.nodes[i].sqs.ListQueues(c.t.Context(), &sqs.ListQueuesInput{})
		c.check(err)
	}
	c.ledger.isUp[minuteNumber(c.ledger.now)] = true
	c.awaitAlarms()
}

func (c *cluster) stop() {
	for i, n := range c.nodes {
		if n != nil {
			n.stop()
			c.nodes[i] = nil
		}
	}
}

// next returns the node whose turn it is.
func (c *cluster) next() *node {
	c.calls++
	return c.nodes[c.calls%len(c.nodes)]
}

// useNode gives the next turn to the node with this index.
func (c *cluster) useNode(i int) { c.calls = len(c.nodes) + i - 1 }

func urlOf(q *queue) *string { return new("/000000000000/" + q.name) }

// observe follows each change of the ledger's messages.
func (c *cluster) observe() {
	c.ledger.observe(minuteNumber(c.ledger.now))
	c.awaitAlarms()
}

// advanceTo moves the clock to a time such as "1m30s" after the start. It stops at each deadline and each change of an
// alarm on the way, so that the effect falls into the right minute.
func (c *cluster) advanceTo(elapsed string) {
	d, err := time.ParseDuration(elapsed)
	c.check(err)

	isUp := c.nodes[0] != nil
	for c.ledger.now.Before(start.Add(d)) {
		if c.ledger.tick() {
			c.applyDeadlines()
		}
		if isUp {
			c.ledger.isUp[minuteNumber(c.ledger.now)] = true
			c.awaitAlarms()
		}
	}
	c.clock.Set(c.ledger.now)
}

// applyDeadlines moves the clock to the ledger's time, and makes the servers apply what is due in each queue.
func (c *cluster) applyDeadlines() {
	c.clock.Set(c.ledger.now)
	for _, q := range c.ledger.queues {
		in := &sqs.GetQueueAttributesInput{QueueUrl: urlOf(q), AttributeNames: []types.QueueAttributeName{"All"}}
		_, err := c.next().sqs.GetQueueAttributes(c.t.Context(), in)
		c.check(err)
	}
}

func (c *cluster) create(q queue) *queue {
	attributes := map[string]string{"MessageRetentionPeriod": strconv.Itoa(int(q.retention / time.Second))}
	if q.target != nil {
		attributes["RedrivePolicy"] = fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, arnPrefix+q.target.name, q.maxReceives)
	}
	if q.isFIFO() {
		attributes["FifoQueue"] = "true"
	}
	_, err := c.next().sqs.CreateQueue(c.t.Context(), &sqs.CreateQueueInput{QueueName: &q.name, Attributes: attributes})
	c.check(err)

	q.messages = map[string]*message{}
	q.minutes = map[int]*minute{}
	c.ledger.queues[q.name] = &q
	return &q
}

// sizeOf returns the size that SQS counts for a message of this test: the body, and its attribute's name, type and value.
func sizeOf(body string) int64 { return int64(len(body + "kind" + "String" + "order")) }

// send sends messages with one attribute each. Their bodies must be unique, except in a FIFO queue, where the body
// is also the deduplication ID.
func (c *cluster) send(q *queue, delay time.Duration, bodies ...string) {
	for _, body := range bodies {
		in := &sqs.SendMessageInput{
			QueueUrl:          urlOf(q),
			MessageBody:       &body,
			DelaySeconds:      int32(delay / time.Second),
			MessageAttributes: map[string]types.MessageAttributeValue{"kind": {DataType: new("String"), StringValue: new("order")}},
		}
		if q.isFIFO() {
			in.MessageGroupId = new("g")
			in.MessageDeduplicationId = &body
		}
		n := c.next()
		_, err := n.sqs.SendMessage(c.t.Context(), in)
		c.check(err)

		n.ledger.count(q, "sends", 1)
		if q.messages[body] != nil {
			q.deduplicated++
			continue
		}
		c.ledger.send(q, body, sizeOf(body), delay)
		c.observe()
	}
}

// numbered returns n different bodies.
func numbered(n int) (bodies []string) {
	for i := range n {
		bodies = append(bodies, strconv.Itoa(i))
	}
	return bodies
}

// measureOverhead learns how many bytes the store keeps with the only message of q, apart from what SQS counts, and
// applies that to the similar queues too. It depends on the sender, the type of the queue and encryption.
func (c *cluster) measureOverhead(q *queue, similar ...*queue) {
	var detail queueDetail
	c.get(c.nodes[0], "/api/queues/"+q.name, &detail)
	q.overhead = detail.Bytes - q.storedBytes()
	if q.overhead < 16 || q.overhead > 200 {
		c.t.Fatalf("a message of %s is stored with %d more bytes, want between 16, for its ID, and 200", q.name, q.overhead)
	}

	for _, other := range similar {
		other.overhead = q.overhead
	}
}

// sendToMissingQueue makes a call that fails.
func (c *cluster) sendToMissingQueue() {
	in := &sqs.SendMessageInput{QueueUrl: urlOf(&queue{name: "missing"}), MessageBody: new("lost")}
	if _, err := c.next().sqs.SendMessage(c.t.Context(), in); err == nil {
		c.t.Fatal("SendMessage to a missing queue succeeded, want an error")
	}
}

// receive receives all visible messages, of which there must be at most ten.
func (c *cluster) receive(q *queue, timeout time.Duration) {
	c.t.Helper()
	in := &sqs.ReceiveMessageInput{QueueUrl: urlOf(q), MaxNumberOfMessages: 10, VisibilityTimeout: int32(timeout / time.Second)}
	n := c.next()
	out, err := n.sqs.ReceiveMessage(c.t.Context(), in)
	c.check(err)
	n.ledger.count(q, "receives", len(out.Messages))

	handles := map[string]*string{}
	for _, m := range out.Messages {
		handles[*m.Body] = m.ReceiptHandle
	}
	maps.Copy(c.handles, handles)

	got := slices.Sorted(maps.Keys(handles))
	if want := c.ledger.receive(q, timeout); !slices.Equal(got, want) {
		c.t.Fatalf("ReceiveMessage(%s) = %q, want %q", q.name, got, want)
	}
	c.observe()
}

// consume receives any ten messages of a longer queue, and deletes them.
func (c *cluster) consume(q *queue) {
	n := c.next()
	out, err := n.sqs.ReceiveMessage(c.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: urlOf(q), MaxNumberOfMessages: 10, VisibilityTimeout: 60})
	c.check(err)
	n.ledger.count(q, "receives", len(out.Messages))

	for _, m := range out.Messages {
		c.handles[*m.Body] = m.ReceiptHandle
		c.ledger.deliver(q, q.messages[*m.Body], time.Minute)
	}
	c.observe()

	for _, m := range out.Messages {
		c.delete(q, *m.Body)
	}
}

func (c *cluster) delete(q *queue, bodies ...string) {
	for _, body := range bodies {
		n := c.next()
		_, err := n.sqs.DeleteMessage(c.t.Context(), &sqs.DeleteMessageInput{QueueUrl: urlOf(q), ReceiptHandle: c.handles[body]})
		c.check(err)
		n.ledger.count(q, "deletes", 1)
		c.ledger.process(q, body)
		c.observe()
	}
}

func (c *cluster) purge(q *queue) {
	_, err := c.next().sqs.PurgeQueue(c.t.Context(), &sqs.PurgeQueueInput{QueueUrl: urlOf(q)})
	c.check(err)
	clear(q.messages)
	c.ledger.mark(q, "purged")
	c.observe()
}

// redrive moves the dead letters of q back, and waits until they have arrived.
func (c *cluster) redrive(q *queue) {
	source := new(arnPrefix + q.target.name)
	_, err := c.next().sqs.StartMessageMoveTask(c.t.Context(), &sqs.StartMessageMoveTaskInput{SourceArn: source})
	c.check(err)

	polltest.Until(c.t, "the move task to complete", func() bool {
		out, err := c.nodes[0].sqs.ListMessageMoveTasks(c.t.Context(), &sqs.ListMessageMoveTasksInput{SourceArn: source})
		c.check(err)
		return len(out.Results) > 0 && *out.Results[0].Status == "COMPLETED"
	})
	c.ledger.redrive(q)
	c.observe()
}
