package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
)

const (
	configFile = "queues.yaml"
	// deadLetterQueue is the dead-letter queue of every tenth queue of declareQueues.
	deadLetterQueue = "failed"
)

// declareQueues returns the section of a configuration file that has count numbered queues and their dead-letter queue.
func declareQueues(count int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "queues:\n  %s: {}\n", deadLetterQueue)
	for i := range count {
		fmt.Fprintf(&b, "  %s:\n    attributes: {VisibilityTimeout: 1m}\n", numberedQueue(i))
		if i%10 == 0 {
			fmt.Fprintf(&b, "    redrive: {deadLetterQueue: %s, maxReceiveCount: 5}\n", deadLetterQueue)
		}
	}
	return b.String()
}

// detailedQueue declares a queue as a production file would. Its argument is the queue's name.
const detailedQueue = `  %[1]s:
    attributes: {VisibilityTimeout: 90, MessageRetentionPeriod: 14d}
    tags: {service: %[1]s, team: checkout, stage: production, cost-center: "4711", repository: shop/backend}
    policy:
      Version: "2012-10-17"
      Statement:
        - Effect: Allow
          Principal: {AWS: "arn:aws:iam::000000000000:role/%[1]s"}
          Action: [sqs:SendMessage, sqs:ReceiveMessage]
          Resource: arn:aws:sqs:us-east-1:000000000000:%[1]s
`

// declareDetailedQueues returns the section that has count numbered queues like detailedQueue. Each queue with an odd
// number has the previous queue as its dead-letter queue. The server's limit on YAML tokens allows about 1,800 of them.
func declareDetailedQueues(count int) string {
	var b strings.Builder
	b.WriteString("queues:\n")
	for i := range count {
		fmt.Fprintf(&b, detailedQueue, numberedQueue(i))
		if i%2 == 1 {
			fmt.Fprintf(&b, "    redrive: {deadLetterQueue: %s, maxReceiveCount: 5}\n", numberedQueue(i-1))
		}
	}
	return b.String()
}

// declareTopic returns the section that has a topic, to which the first count numbered queues subscribe.
func declareTopic(count int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "topics:\n  %s:\n    subscriptions:\n", ordersTopic)
	for i := range count {
		fmt.Fprintf(&b, "      - {queue: %s}\n", numberedQueue(i))
	}
	return b.String()
}

func (r *jobRun) apply(ctx context.Context, sections string, flags ...string) error {
	if err := os.WriteFile(r.server.path(configFile), []byte("owner: benchmark\n"+sections), 0o600); err != nil {
		return err
	}
	return r.command(ctx, append([]string{"config", "apply", configFile}, flags...)...)
}

func (r *jobRun) wantNumberedQueues(ctx context.Context, want int) error {
	var list struct{ Total int }
	if err := r.admin(ctx, http.MethodGet, "/queues?find=queue-", &list); err != nil {
		return err
	}
	return wantEqual("queues", list.Total, want)
}

func (r *jobRun) applyQueues(ctx context.Context) error {
	if err := r.measure(ctx, func() error { return r.apply(ctx, declareQueues(r.size)) }); err != nil {
		return err
	}
	return r.wantNumberedQueues(ctx, r.size)
}

func (r *jobRun) applyDetailedQueues(ctx context.Context) error {
	if err := r.measure(ctx, func() error { return r.apply(ctx, declareDetailedQueues(r.size)) }); err != nil {
		return err
	}

	for i := range r.size {
		if err := r.wantDetailedQueue(i); err != nil {
			return err
		}
	}
	return r.wantNumberedQueues(ctx, r.size)
}

// wantDetailedQueue checks one queue of declareDetailedQueues through SQS, which every release answers alike.
func (r *jobRun) wantDetailedQueue(i int) error {
	name := numberedQueue(i)
	attributes, tags, err := r.client(name).describeQueue()
	if err != nil {
		return err
	}

	switch {
	case attributes["VisibilityTimeout"] != "90" || attributes["MessageRetentionPeriod"] != "1209600":
		return fmt.Errorf("%s has the attributes %v, want a visibility timeout of 90 seconds and a retention of 14 days", name, attributes)
	case len(tags) != 5 || tags["service"] != name:
		return fmt.Errorf("%s has the tags %v, want five that include service=%[1]s", name, tags)
	case !strings.Contains(attributes["Policy"], ":role/"+name+`"`):
		return fmt.Errorf("%s has the policy %q, want a policy for the role %[1]s", name, attributes["Policy"])
	case i%2 == 1 && !strings.Contains(attributes["RedrivePolicy"], ":"+numberedQueue(i-1)+`"`):
		return fmt.Errorf("%s has the redrive policy %q, want the dead-letter queue %s", name, attributes["RedrivePolicy"], numberedQueue(i-1))
	}
	return nil
}

// describeQueue returns the attributes and tags of the client's queue.
func (c *queuesClient) describeQueue() (attributes, tags map[string]string, err error) {
	var response struct {
		Attributes map[string]string
		Tags       map[string]string
	}

	c.beginRequest()
	c.appendf(`"AttributeNames":["All"]}`)
	if err := c.call("GetQueueAttributes"); err != nil {
		return nil, nil, err
	}
	if err := json.Unmarshal(c.response.Bytes(), &response); err != nil {
		return nil, nil, err
	}

	c.beginRequest()
	c.request[len(c.request)-1] = '}' // replaces the comma, because the URL is the only field
	if err := c.call("ListQueueTags"); err != nil {
		return nil, nil, err
	}
	if err := json.Unmarshal(c.response.Bytes(), &response); err != nil {
		return nil, nil, err
	}
	return response.Attributes, response.Tags, nil
}

func (r *jobRun) pruneQueues(ctx context.Context) error {
	if err := r.apply(ctx, declareQueues(r.size)); err != nil {
		return err
	}
	if err := r.measure(ctx, func() error { return r.apply(ctx, declareQueues(0), "--prune") }); err != nil {
		return err
	}
	return r.wantNumberedQueues(ctx, 0)
}

// applySubscribers applies a file that has a topic and the queues that subscribe to it.
func (r *jobRun) applySubscribers(ctx context.Context) error {
	if err := r.measure(ctx, func() error { return r.apply(ctx, declareQueues(r.size)+declareTopic(r.size)) }); err != nil {
		return err
	}
	return r.wantSubscriptions(ctx, r.size)
}
