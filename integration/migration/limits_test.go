//go:build external

package migration

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
	"queues/gateway/admin/apitypes"
)

// Each backlog of these tests exceeds maxQueueBytes.
const (
	maxQueueBytes   = 64 << 10
	maxAccountBytes = 160 << 10
	backlogMessages = 72
	backlogBodySize = 1 << 10
)

// sendBacklog sends a backlog directly to an upstream, and tells ledger. Its FIFO groups share their deduplication IDs.
func sendBacklog(t testing.TB, direct client, isFIFO bool, ledger *upstreamtest.Checker) {
	const groups = 4
	round := rand.Uint32()
	for i := range backlogMessages {
		m := upstreamtest.Message{Group: fmt.Sprint("backlog", round, "-", i%groups), N: 1 + i/groups}
		var groupID, dedupID *string
		if isFIFO {
			groupID = &m.Group
			dedupID = new(fmt.Sprint(round, "-", m.N))
		}

		id, err := direct.send(t.Context(), m.Body()+" "+strings.Repeat("x", backlogBodySize), groupID, dedupID)
		if err != nil {
			t.Errorf("a send to the upstream has failed: %v", err)
			return
		}
		ledger.Sent(m, id)
	}
}

func (t *switchTest) setOnUpstream(attributes map[string]string) {
	in := &sqs.SetQueueAttributesInput{QueueUrl: new(t.direct.(sdkClient).url), Attributes: attributes}
	if _, err := t.origin.sdk.SetQueueAttributes(t.t.Context(), in); err != nil {
		t.t.Errorf("the upstream's settings cannot be changed: %v", err)
	}
}

// disturbUpstream changes the upstream's settings without telling the server, and sends it a backlog.
func (t *switchTest) disturbUpstream() {
	t.setOnUpstream(map[string]string{
		"VisibilityTimeout":      strconv.Itoa(1 + rand.IntN(10)),
		"MessageRetentionPeriod": strconv.Itoa(3600 + rand.IntN(3600)),
	})
	if t.isFIFO {
		t.setOnUpstream(map[string]string{"DeduplicationScope": "messageGroup"})
		time.Sleep(engine.DedupScopeDelay)
		defer t.setOnUpstream(map[string]string{"DeduplicationScope": "queue"}) // a queue leaves proxy only if the scopes agree
	}
	sendBacklog(t.t, t.direct, t.isFIFO, &t.ledger)
}

// pullUnconsumed switches queues that nobody consumes, and waits until they have pulled their backlogs.
func (c *cluster) pullUnconsumed(names []string) {
	for _, name := range names {
		check(c.t, c.requestStage(name, upstream.Local))
		c.awaitLocalMessages(name, backlogMessages)
	}
}

func (c *cluster) awaitLocalMessages(name string, want int64) {
	c.t.Helper()
	var got apitypes.Upstream
	if !polltest.Poll(3*time.Minute, func() bool {
		got, _ = c.status(name) // zero after an error
		return got.LocalMessages == want
	}) {
		c.t.Fatalf("%s has the status %+v, want %d local messages", name, got, want)
	}
}

func TestStageSwitchesWithLimitsAndChangingSettings(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior()), overPostgres)
		c.encrypt()
		c.args = append(c.args, fmt.Sprint("--max-queue-bytes=", maxQueueBytes), fmt.Sprint("--max-account-bytes=", maxAccountBytes))

		var unconsumed []string
		for range 4 {
			name, url := c.declare(false)
			sendBacklog(t, sdkClient{c.origin.sdk, url}, false, new(upstreamtest.Checker))
			unconsumed = append(unconsumed, name)
		}
		tests := []*switchTest{c.newSwitchTest(true), c.newSwitchTest(false)}
		for _, test := range tests {
			test.beforeSwitch = test.disturbUpstream
		}

		c.start()
		c.pullUnconsumed(unconsumed)
		c.runStartedSwitchTests(tests, everyChange, 5*time.Minute)

		for _, name := range unconsumed {
			got, err := c.status(name)
			check(t, err)
			if got.Stage != upstream.Pull || !got.Blocked || got.LocalMessages != backlogMessages {
				t.Errorf("%s has the status %+v, want it blocked in pull with %d messages", name, got, backlogMessages)
			}
		}
	})
}

const slowGroups = 200

// groupedQueue sends numbered messages to FIFO groups, and checks that each group's messages arrive in order.
type groupedQueue struct {
	*cluster
	name string
	// sent and processed have the number of each group's last message.
	sent      map[string]int
	processed map[string]int
}

func (q *groupedQueue) send(group string) {
	q.sent[group]++
	body := fmt.Sprint(group, " ", q.sent[group], " ", strings.Repeat("x", backlogBodySize))
	_, err := q.sdkClient(q.name).send(q.t.Context(), body, &group, new(fmt.Sprint(group, "-", q.sent[group])))
	check(q.t, err)
}

func (q *groupedQueue) sendToSlowGroups() {
	for i := range slowGroups {
		q.send(fmt.Sprint("slow", i))
	}
}

// receive returns the next count messages, which stay hidden for an hour. It passes each to handle at once.
func (q *groupedQueue) receive(count int, handle func(received)) {
	for deadline := time.Now().Add(3 * time.Minute); count > 0; {
		if time.Now().After(deadline) {
			q.t.Fatalf("%d messages of %s have not arrived", count, q.name)
		}

		c := q.sdkClient(q.name)
		out, err := c.sdk.ReceiveMessage(q.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &c.url, MaxNumberOfMessages: 10, WaitTimeSeconds: 1, VisibilityTimeout: 3600})
		check(q.t, err)
		for _, m := range out.Messages {
			handle(received{Body: *m.Body, Handle: *m.ReceiptHandle})
			count--
		}
	}
}

func (q *groupedQueue) process(m received) {
	var group string
	var n int
	_, err := fmt.Sscan(m.Body, &group, &n)
	check(q.t, err)
	if q.processed[group]++; n != q.processed[group] {
		q.t.Fatalf("the group %s has delivered its message %d, want %d", group, n, q.processed[group])
	}
	check(q.t, q.sdkClient(q.name).delete(q.t.Context(), m.Handle))
}

func TestSlowGroupsAndFailingConsumersBeyondTheLimits(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior()), overPostgres)
		c.encrypt()
		c.args = append(c.args, fmt.Sprint("--max-queue-bytes=", maxQueueBytes), fmt.Sprint("--max-account-bytes=", maxAccountBytes))
		q := &groupedQueue{cluster: c, sent: map[string]int{}, processed: map[string]int{}}
		q.name, _, _ = c.declareWithDeadLetters(true, switchTestMaxReceiveCount)
		failing, failingURL, dead := c.declareWithDeadLetters(true, switchTestMaxReceiveCount)
		c.queueFile.WriteString("  bystander: {}\n")
		c.start()

		// Consumers fail on a whole backlog, whose dead-letter queue is local.
		check(t, c.requestStage(failing, upstream.Pull))
		check(t, c.requestStage(dead, upstream.Pull))
		check(t, c.postSwitch(c.upstreamURL(dead), apitypes.Switch{To: upstream.Local, SendersPaused: true}))
		for i := range slowGroups {
			id := new(strconv.Itoa(i))
			_, err := sdkClient{c.origin.sdk, failingURL}.send(t.Context(), strings.Repeat("x", backlogBodySize), id, id)
			check(t, err)
		}
		polltest.Poll(3*time.Minute, func() bool {
			_, err := c.sdkClient(failing).receive(t.Context(), 10)
			check(t, err)
			got, err := c.status(dead)
			return err == nil && got.LocalMessages == slowGroups
		})
		c.awaitLocalMessages(dead, slowGroups)

		check(t, c.requestStage(q.name, upstream.Pull))
		q.sendToSlowGroups()
		var held []received
		q.receive(slowGroups, func(m received) { held = append(held, m) })

		route := []upstream.Stage{upstream.Local, upstream.Proxy, upstream.Proxy, upstream.Pull}
		for _, to := range route {
			check(t, c.requestStage(q.name, to))
			q.sendToSlowGroups()
			q.send("fast")
			q.receive(1, q.process)

			for range 8 {
				_, err := c.sdkClient("bystander").send(t.Context(), strings.Repeat("x", backlogBodySize), nil, nil)
				check(t, err)
			}
			c.restartAfter(func() {})
		}

		for _, m := range held {
			q.process(m)
		}
		q.receive(len(route)*slowGroups, q.process)
		wantEqual(t, "messages upstream in the dead-letter queue", countMessages(t, c.origin.sdk, c.deadLetterQueues[dead]), 0)
	})
}
