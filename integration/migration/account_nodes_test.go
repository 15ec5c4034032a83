//go:build external

package migration

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/fakeaws"
)

// startAttachedNodes starts two encrypting nodes over PostgreSQL, and attaches an empty account through the first.
func startAttachedNodes(t *testing.T) *cluster {
	c := newCluster(t, startFakeWith(t, fakeaws.Options{}), true)
	c.encrypt()
	c.start()
	in := apitypes.AttachAccount{Endpoint: *c.origin.fake.Config().BaseEndpoint}
	check(t, c.call(t.Context(), http.MethodPut, c.nodes[0].Load().AdminURL()+"/api/migration/account", in, nil))
	return c
}

// Each step uses the other node than the step before, without waiting.
func TestNodesAgreeOnTheAttachedAccount(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := startAttachedNodes(t)
	node := 0
	next := func() aws.Config {
		node = 1 - node
		return aws.Config{
			BaseEndpoint:     new(c.nodes[node].Load().URL()),
			Region:           region,
			RetryMaxAttempts: 1,
			Credentials:      credentials.StaticCredentialsProvider{Value: c.key},
		}
	}
	switchTo := func(resource string, to upstream.Stage) {
		node = 1 - node
		check(t, c.postSwitch(c.nodes[node].Load().AdminURL()+"/api/"+resource+"/upstream", apitypes.Switch{To: to, Force: true, SendersPaused: to == upstream.Local}))
	}

	const policy = `{"Statement":[{"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:SendMessage","Resource":"*"}]}`
	queue, err := sqs.NewFromConfig(next()).CreateQueue(ctx, &sqs.CreateQueueInput{
		QueueName:  new("jobs.fifo"),
		Attributes: map[string]string{"FifoQueue": "true", "Policy": policy},
	})
	check(t, err)
	topic, err := sns.NewFromConfig(next()).CreateTopic(ctx, &sns.CreateTopicInput{
		Name:       new("news.fifo"),
		Attributes: map[string]string{"FifoTopic": "true", "ContentBasedDeduplication": "true"},
	})
	check(t, err)
	_, err = sns.NewFromConfig(next()).Subscribe(ctx, &sns.SubscribeInput{
		TopicArn:   topic.TopicArn,
		Protocol:   new("sqs"),
		Endpoint:   new(queueARN("jobs.fifo")),
		Attributes: map[string]string{"RawMessageDelivery": "true"},
	})
	check(t, err)

	publish := func(body string) {
		_, err := sns.NewFromConfig(next()).Publish(ctx, &sns.PublishInput{TopicArn: topic.TopicArn, Message: &body, MessageGroupId: new("g")})
		check(t, err)
	}

	switchTo("queues/jobs.fifo", upstream.Pull)
	switchTo("queues/jobs.fifo", upstream.Local)
	switchTo("topics/news.fifo", upstream.Local)
	publish("1")
	publish("2")
	switchTo("queues/jobs.fifo", upstream.Proxy)
	publish("3")
	publish("4")

	wantEqual(t, "forwarded publishes", c.origin.fake.Calls()["Publish"], 2)
	for want := 1; want <= 4; want++ {
		got, err := sqs.NewFromConfig(next()).ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue.QueueUrl, WaitTimeSeconds: 20})
		if err != nil || len(got.Messages) != 1 {
			t.Fatalf("ReceiveMessage returned %v, %v; want message %d", got, err, want)
		}
		wantEqual(t, "body", *got.Messages[0].Body, fmt.Sprint(want))
		_, err = sqs.NewFromConfig(next()).DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: queue.QueueUrl, ReceiptHandle: got.Messages[0].ReceiptHandle})
		check(t, err)
	}
}
