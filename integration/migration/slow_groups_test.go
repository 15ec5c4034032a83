//go:build external

package migration

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

var older = flag.String("older", binary, "the program that begins the migration in the test of an upgrade")

const slowGroups = 200

// groupedQueue sends numbered messages to FIFO groups, and checks that each group's messages arrive in order.
type groupedQueue struct {
	*cluster
	name string
	// direct sends to the upstream.
	direct sdkClient
	// sent and processed have the number of each group's last message.
	sent      map[string]int
	processed map[string]int
}

// declareGrouped declares a FIFO queue with a dead-letter queue.
func (c *cluster) declareGrouped() (q *groupedQueue, dead string) {
	name, url, dead := c.declareWithDeadLetters(true, switchTestMaxReceiveCount)
	return &groupedQueue{cluster: c, name: name, direct: sdkClient{c.origin.sdk, url}, sent: map[string]int{}, processed: map[string]int{}}, dead
}

func (q *groupedQueue) send(to sdkClient, group string) {
	q.sent[group]++
	body := fmt.Sprint(group, " ", q.sent[group], " ", strings.Repeat("x", backlogBodySize))
	_, err := to.send(q.t.Context(), body, &group, new(fmt.Sprint(group, "-", q.sent[group])))
	check(q.t, err)
}

// sendToGroups sends the upstream one message for each of count numbered groups.
func (q *groupedQueue) sendToGroups(count int) {
	for i := range count {
		q.send(q.direct, fmt.Sprint("group", i))
	}
}

// receive returns the next count messages, which stay hidden for an hour. It passes each to handle at once.
func (q *groupedQueue) receive(count int, handle func(received)) {
	// The timeout is for each message, because a busy machine can take long for all of them.
	for lastArrival := time.Now(); count > 0; {
		if time.Since(lastArrival) > 3*time.Minute {
			q.t.Fatalf("%d messages of %s have not arrived", count, q.name)
		}

		c := q.sdkClient(q.name)
		out, err := c.sdk.ReceiveMessage(q.t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &c.url, MaxNumberOfMessages: 10, WaitTimeSeconds: 1, VisibilityTimeout: 3600})
		check(q.t, err)
		for _, m := range out.Messages {
			handle(received{Body: *m.Body, Handle: *m.ReceiptHandle})
			count--
			lastArrival = time.Now()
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

// passSlowGroups checks that a new message of another group is the next to arrive.
func (q *groupedQueue) passSlowGroups() {
	q.send(q.sdkClient(q.name), "fast")
	q.receive(1, q.process)
}

// jump takes a FIFO queue to a stage at once. That keeps its order only if its upstream is empty.
func (c *cluster) jump(name string, to upstream.Stage) {
	if to == upstream.Local {
		check(c.t, c.requestStage(name, upstream.Pull))
	}
	check(c.t, c.postSwitch(c.upstreamURL(name), apitypes.Switch{To: to, SendersPaused: to == upstream.Local}))
}

// failOnEveryMessage receives from the queue without deleting, until the test ends.
func (q *groupedQueue) failOnEveryMessage() {
	ctx, cancel := context.WithCancel(q.t.Context())
	var consumer sync.WaitGroup
	consumer.Go(func() {
		for ; ctx.Err() == nil; jitter(50 * time.Millisecond) {
			_, _ = q.sdkClient(q.name).receive(ctx, 10) // the node may be dead
		}
	})
	q.t.Cleanup(func() {
		cancel()
		consumer.Wait()
	})
}

// useBystander sends half of the limit to the queue bystander, and consumes it.
func (c *cluster) useBystander() {
	const count = maxQueueBytes / 2 / backlogBodySize
	for range count {
		_, err := c.sdkClient("bystander").send(c.t.Context(), strings.Repeat("x", backlogBodySize), nil, nil)
		check(c.t, err)
	}

	bystander := &groupedQueue{cluster: c, name: "bystander"}
	bystander.receive(count, func(m received) { check(c.t, c.sdkClient("bystander").delete(c.t.Context(), m.Handle)) })
}

// The test makes its calls between the kills, so none of them may fail.
func TestRandomSwitchesWithSlowGroupsAndFailingConsumers(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior()), overPostgres)
		c.encrypt()
		c.limitStorage()
		slow, slowDead := c.declareGrouped()
		failing, dead := c.declareGrouped()
		c.queueFile.WriteString("  bystander: {}\n")
		c.start()

		failing.failOnEveryMessage()

		c.jump(slow.name, upstream.Pull)
		slow.sendToGroups(slowGroups)
		var held []received
		slow.receive(slowGroups, func(m received) { held = append(held, m) })

		// The route has each stage twice, in a random order.
		route := []upstream.Stage{upstream.Proxy, upstream.Proxy, upstream.Pull, upstream.Pull, upstream.Local, upstream.Local}
		rand.Shuffle(len(route), func(i, j int) { route[i], route[j] = route[j], route[i] })
		t.Logf("the route is %v", route)
		for round, stage := range route {
			c.jump(slow.name, stage)
			c.jump(failing.name, stage)
			c.jump(dead, upstream.Local) // it follows each rollback of its source
			failing.sendToGroups(backlogMessages)
			slow.sendToGroups(slowGroups)

			if round%2 == 0 {
				node := rand.IntN(len(c.nodes))
				c.kill(node)
				check(t, c.startNode(node))
			} else {
				c.restartAfter(func() {})
			}

			slow.passSlowGroups()
			c.useBystander()
			slow.awaitBehindSlowGroups((round + 2) * slowGroups)
		}

		for _, m := range held {
			slow.process(m)
		}
		slow.receive(len(route)*slowGroups, slow.process)
		wantEqual(t, "dead letters of the slow groups upstream", countMessages(t, c.origin.sdk, c.deadLetterQueues[slowDead]), 0)

		c.awaitLocalMessages(dead, int64(len(route)*backlogMessages))
		c.useBystander()
	})
}

// awaitBehindSlowGroups waits until the server stores count messages, none of which a consumer may get. In proxy, only
// receives move them from the upstream.
func (q *groupedQueue) awaitBehindSlowGroups(count int) {
	var got apitypes.Upstream
	if !polltest.Poll(3*time.Minute, func() bool {
		got, _ = q.status(q.name) // zero after an error
		if got.LocalMessages == int64(count) {
			return true
		}

		messages, err := q.sdkClient(q.name).receive(q.t.Context(), 10)
		check(q.t, err)
		wantEqual(q.t, "messages that overtook their group", len(messages), 0)
		return false
	}) {
		q.t.Fatalf("%s has the status %+v, want %d local messages", q.name, got, count)
	}
}

// With -older, a release that locked slow groups upstream begins the migration.
func TestMigrationWithSlowGroupsContinuesAfterAnUpgrade(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior()), overPostgres)
		c.args[0] = *older
		c.limitStorage()
		q, dead := c.declareGrouped()
		c.queueFile.WriteString("  bystander: {}\n")
		c.start()

		const groups, length = 3, 60
		c.jump(q.name, upstream.Pull)
		q.passSlowGroups()
		check(t, c.requestStage(q.name, upstream.Local))
		for range length {
			q.sendToGroups(groups)
		}
		polltest.Until(t, "the pull has stored the backlog, or holds it back", func() bool {
			got, err := c.status(q.name)
			return err == nil && got.LocalMessages > groups
		})
		t.Logf("%s messages are in flight upstream", attributesOf(t, c.origin.sdk, q.direct.url)["ApproximateNumberOfMessagesNotVisible"])

		for i := range c.nodes {
			c.kill(i)
		}
		c.args[0] = binary
		for i := range c.nodes {
			// A new format cannot start while a killed node still counts as running.
			var err error
			polltest.Poll(time.Minute, func() bool {
				err = c.startNode(i)
				return err == nil
			})
			check(t, err)
		}

		c.awaitLocalMessages(q.name, groups*length)
		c.useBystander()
		q.receive(groups*length, q.process)
		polltest.Until(t, "the switch has completed", func() bool {
			got, err := c.status(q.name)
			return err == nil && got.Stage == upstream.Local && got.LocalMessages == 0
		})
		wantEqual(t, "dead letters upstream", countMessages(t, c.origin.sdk, c.deadLetterQueues[dead]), 0)
	})
}
