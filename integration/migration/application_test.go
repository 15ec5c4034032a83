//go:build external

package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/engine/upstream/upstreamtest"
)

// release has the queues that subscribe to each topic in one version of the application.
type release map[string][]string

// noTopic is the key of a release's queues that get only direct sends.
const noTopic = ""

var (
	firstRelease = release{"orders": {"billing", "shipping"}, "payments.fifo": {"ledger.fifo"}}
	// secondRelease adds a queue to an old topic, and an old queue to a new topic, which changes that queue's policy.
	secondRelease = release{"orders": {"billing", "shipping", "audit"}, "payments.fifo": {"ledger.fifo"}, "refunds": {"billing", "audit"}}
)

func (r release) topics() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(topic string) bool { return topic == noTopic })
}

func (r release) topicsOf(queue string) []string {
	return slices.DeleteFunc(r.topics(), func(topic string) bool { return !slices.Contains(r[topic], queue) })
}

func (r release) queues() []string {
	all := slices.Concat(slices.Collect(maps.Values(r))...)
	slices.Sort(all)
	return slices.Compact(all)
}

func hasFIFOName(name string) bool { return strings.HasSuffix(name, ".fifo") }

func deadLetterQueueOf(queue string) string {
	if base, isFIFO := strings.CutSuffix(queue, ".fifo"); isFIFO {
		return base + "-dlq.fifo"
	}
	return queue + "-dlq"
}

// application declares its resources at start-up, publishes to each topic, and sends to and consumes each queue.
type application struct {
	*operator
	// loads has the traffic of each queue, and lastSent the number of each group's last message. Both outlive restarts.
	loads    map[string]*load
	lastSent map[string]*int
	// subscriptions has the ARN that Subscribe first returned for each topic and queue.
	subscriptions map[[2]string]string
	// fifoPause is locked to pause everything that sends to the FIFO topic or its FIFO queue.
	fifoPause sync.RWMutex
	producers workers
	consumers workers
	// returnsMessages is set if the test kills the server while it returns messages to AWS.
	returnsMessages bool
}

// workers has the functions that stop running goroutines.
type workers []func()

func (w *workers) stop() {
	for _, stop := range *w {
		stop()
	}
	*w = nil
}

func newApplication(o *operator) *application {
	var queues []string
	for _, queue := range append(secondRelease.queues(), mixedRelease[noTopic]...) {
		queues = append(queues, queue, deadLetterQueueOf(queue))
	}
	o.deleteAfterTest(queues, secondRelease.topics())
	return &application{operator: o, loads: map[string]*load{}, lastSent: map[string]*int{}, subscriptions: map[[2]string]string{}}
}

func (o *operator) createQueue(sdk *sqs.Client, name string, attributes map[string]string) (url string) {
	o.t.Helper()
	all := map[string]string{"VisibilityTimeout": "30"}
	maps.Copy(all, attributes)
	if hasFIFOName(name) {
		all["FifoQueue"] = "true"
	}
	out, err := sdk.CreateQueue(o.t.Context(), &sqs.CreateQueueInput{QueueName: new(o.prefix + name), Attributes: all})
	check(o.t, err)
	return *out.QueueUrl
}

func (o *operator) redrivePolicy(queue string, maxReceiveCount int) string {
	return fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, o.arn("sqs", deadLetterQueueOf(queue)), maxReceiveCount)
}

// queuePolicy allows only the given topics to send to a queue.
func (o *operator) queuePolicy(queue string, topics []string) string {
	const statement = `{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:SendMessage","Resource":%q,` +
		`"Condition":{"ArnEquals":{"aws:SourceArn":%q}}}`
	var statements []string
	for _, topic := range topics {
		statements = append(statements, fmt.Sprintf(statement, o.arn("sqs", queue), o.arn("sns", topic)))
	}
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

// declare makes the application's start-up calls, and returns the URL of each queue.
func (a *application) declare(r release, settings aws.Config) map[string]string {
	sdk := sqs.NewFromConfig(settings)
	urls := map[string]string{}
	for _, queue := range r.queues() {
		a.createQueue(sdk, deadLetterQueueOf(queue), nil)
		urls[queue] = a.createQueue(sdk, queue, map[string]string{"RedrivePolicy": a.redrivePolicy(queue, switchTestMaxReceiveCount)})
		if len(r.topicsOf(queue)) == 0 {
			continue
		}
		policy := map[string]string{"Policy": a.queuePolicy(queue, r.topicsOf(queue))}
		_, err := sdk.SetQueueAttributes(a.t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: new(urls[queue]), Attributes: policy})
		check(a.t, err)
	}
	before := len(a.subscriptions)
	for _, topic := range r.topics() {
		a.declareTopic(sns.NewFromConfig(settings), topic, r[topic])
	}
	if len(a.subscriptions) > before {
		time.Sleep(a.account.lag) // SNS drops messages until the new policies apply
	}
	return urls
}

func (a *application) declareTopic(sdk *sns.Client, topic string, queues []string) {
	in := &sns.CreateTopicInput{Name: new(a.prefix + topic)}
	if hasFIFOName(topic) {
		in.Attributes = map[string]string{"FifoTopic": "true"}
	}
	created, err := sdk.CreateTopic(a.t.Context(), in)
	check(a.t, err)
	for _, queue := range queues {
		out, err := sdk.Subscribe(a.t.Context(), &sns.SubscribeInput{
			TopicArn:   created.TopicArn,
			Protocol:   new("sqs"),
			Endpoint:   new(a.arn("sqs", queue)),
			Attributes: map[string]string{"RawMessageDelivery": "true"},
		})
		check(a.t, err)
		key := [2]string{topic, queue}
		if a.subscriptions[key] == "" {
			a.subscriptions[key] = *out.SubscriptionArn
		}
		wantEqual(a.t, "ARN of a repeated subscription", *out.SubscriptionArn, a.subscriptions[key])
	}
}

// deploy declares a release while the previous deployment still runs, and then replaces that deployment.
func (a *application) deploy(r release, settings aws.Config) {
	urls := a.declare(r, settings)
	a.producers.stop()
	a.consumers.stop()

	for queue, url := range urls {
		endpoint := sdkClient{sqs.NewFromConfig(settings), url}
		if a.loads[queue] == nil {
			a.loads[queue] = a.origin.newLoad(a.t, endpoint)
		}
		l := a.loads[queue]
		l.queue = endpoint
		l.callsMayFail = a.killsNodes || a.returnsMessages
		l.idsChange = a.returnsMessages
		l.ignoresViolations = a.returnsMessages && a.account.sharesGroups
		l.waitSeconds = a.account.pollSeconds
		l.timeoutSeconds = a.account.pollSeconds + 10
		a.consumers = append(a.consumers, l.consume(2))
		if a.killsNodes {
			dead := sdkClient{l.queue.sdk, a.prefix + deadLetterQueueOf(queue)}
			timeout := time.Duration(l.timeoutSeconds) * time.Second
			a.consumers = append(a.consumers, a.accountForDeadLetters(a.prefix+queue, func() client { return dead }, &l.ledger, timeout))
		}
		a.startProducer(l, queue, time.Second, l.send)
	}

	sdk := sns.NewFromConfig(settings)
	for _, topic := range r.topics() {
		var subscribers []*load
		for _, queue := range r[topic] {
			subscribers = append(subscribers, a.loads[queue])
		}
		a.startProducer(subscribers[0], topic, 500*time.Millisecond, func(m upstreamtest.Message) { a.publish(sdk, topic, subscribers, m) })
	}
}

func (a *application) startProducer(l *load, group string, longestPause time.Duration, send func(upstreamtest.Message)) {
	if a.lastSent[group] == nil {
		a.lastSent[group] = new(0)
	}
	n := a.lastSent[group]
	sendNext := func() {
		if strings.HasSuffix(l.queue.url, "ledger.fifo") {
			a.fifoPause.RLock()
			defer a.fifoPause.RUnlock()
		}
		*n++
		send(upstreamtest.Message{Group: group, N: *n})
	}
	a.producers = append(a.producers, l.runWorkers(1, func(ctx context.Context, _ int) {
		for ctx.Err() == nil {
			sendNext()
			jitter(longestPause)
		}
	}))
}

// publish repeats a publish until it is acknowledged. Every subscriber must then get the message.
func (a *application) publish(sdk *sns.Client, topic string, subscribers []*load, m upstreamtest.Message) {
	in := &sns.PublishInput{TopicArn: new(a.arn("sns", topic)), Message: new(m.Body())}
	in.MessageGroupId, in.MessageDeduplicationId = subscribers[0].fifoIDs(m)
	subscribers[0].repeat(func() error {
		if _, err := sdk.Publish(a.t.Context(), in); err != nil {
			return err
		}
		for _, l := range subscribers {
			l.ledger.Sent(m, upstreamtest.AnyID)
		}
		return nil
	})
}

// whileFIFOPaused stops the senders of the FIFO topic and its FIFO queue, and calls act once AWS has none of their messages left.
func (a *application) whileFIFOPaused(act func()) {
	a.fifoPause.Lock()
	defer a.fifoPause.Unlock()
	a.awaitEmptyOnAWS("ledger.fifo")
	act()
}

// awaitTraffic waits until a few more messages have been sent to every queue.
func (a *application) awaitTraffic() {
	a.t.Helper()
	goals := map[string]int{}
	for queue, l := range a.loads {
		goals[queue] = l.ledger.Summary().Sent + 8
	}
	for queue, l := range a.loads {
		polltest.Until(a.t, queue+" has new messages", func() bool { return l.ledger.Summary().Sent >= goals[queue] })
	}
}

// verify stops the application. It fails the test for any loss, repeat, reordering, dead letter or failed call.
func (a *application) verify() {
	a.producers.stop()
	for _, l := range a.loads {
		l.verify()
	}
	a.consumers.stop()
	if a.killsNodes { // each dead letter has been accounted for
		return
	}
	for queue := range a.loads {
		dead := deadLetterQueueOf(queue)
		a.deadLetterQueues[a.prefix+dead] = a.urlOnAWS(dead)
	}
	a.wantNoDeadLetters()
}
