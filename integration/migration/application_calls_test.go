//go:build external

package migration

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/fakeaws"
)

func TestApplicationCallsInEveryStage(t *testing.T) {
	b := switchTestBehavior()
	b.DuplicateRate = 0 // the test follows single messages
	overFakeAndMoto(t, b, callInEveryStage)
}

// callInEveryStage configures, redrives, purges and deletes a queue in each stage.
func callInEveryStage(t *testing.T, acct *account) {
	o := newOperator(t, acct, false)
	o.attach()
	sdk := sqs.NewFromConfig(o.throughQueues())
	for _, stage := range []upstream.Stage{upstream.Proxy, upstream.Pull, upstream.Local} {
		t.Log("in", stage)
		name := string(stage)
		o.deleteAfterTest([]string{name, deadLetterQueueOf(name)}, nil)
		deadURL := o.createQueue(sdk, deadLetterQueueOf(name), nil)
		queue := sdkClient{sdk, o.createQueue(sdk, name, map[string]string{"RedrivePolicy": o.redrivePolicy(name, 1000)})}
		check(t, o.switchByAPI("queues", name, apitypes.Switch{To: stage}))
		check(t, o.switchByAPI("queues", deadLetterQueueOf(name), apitypes.Switch{To: stage}))

		o.configure(name, queue)
		o.deadLetter(queue, deadURL)
		if stage != upstream.Proxy || !acct.lacksMoveTasks {
			o.redrive(name, queue)
		}
		o.purgeAndDelete(name, queue)
	}
}

func (o *operator) configure(name string, queue sdkClient) {
	_, err := queue.sdk.SetQueueAttributes(o.t.Context(), &sqs.SetQueueAttributesInput{
		QueueUrl: &queue.url,
		Attributes: map[string]string{
			"MessageRetentionPeriod": "7200",
			"Policy":                 o.queuePolicy(name, []string{"orders"}),
			"RedrivePolicy":          o.redrivePolicy(name, 3),
		},
	})
	check(o.t, err)
	time.Sleep(o.account.lag)
	for _, side := range []sdkClient{queue, {o.account.sdk, o.urlOnAWS(name)}} {
		got := attributesOf(o.t, side.sdk, side.url)
		wantEqual(o.t, "retention of "+side.url, got["MessageRetentionPeriod"], "7200")
		wantContains(o.t, got["Policy"], o.arn("sns", "orders"))
		wantContains(o.t, strings.ReplaceAll(got["RedrivePolicy"], " ", ""), `"maxReceiveCount":3`)
	}
}

// deadLetter sends a message, and rejects it until it is in the dead-letter queue.
func (o *operator) deadLetter(queue sdkClient, deadURL string) {
	ctx := o.t.Context()
	_, err := queue.send(ctx, "poison", nil, nil)
	check(o.t, err)
	receives := 0
	polltest.Until(o.t, "the message is a dead letter", func() bool {
		messages, err := queue.receive(ctx, 1)
		check(o.t, err)
		for _, m := range messages {
			receives++
			_, err := queue.sdk.ChangeMessageVisibility(ctx, &sqs.ChangeMessageVisibilityInput{QueueUrl: &queue.url, ReceiptHandle: &m.Handle})
			check(o.t, err)
		}
		return countMessages(o.t, queue.sdk, deadURL) == 1
	})
	wantEqual(o.t, "receives before the dead-letter queue", receives, 3)
}

func (o *operator) redrive(name string, queue sdkClient) {
	ctx := o.t.Context()
	source := o.arn("sqs", deadLetterQueueOf(name))
	_, err := queue.sdk.StartMessageMoveTask(ctx, &sqs.StartMessageMoveTaskInput{SourceArn: &source})
	check(o.t, err)
	polltest.Until(o.t, "the move task is completed", func() bool {
		tasks, err := queue.sdk.ListMessageMoveTasks(ctx, &sqs.ListMessageMoveTasksInput{SourceArn: &source})
		check(o.t, err)
		return len(tasks.Results) == 1 && *tasks.Results[0].Status == "COMPLETED"
	})
	var messages []received
	polltest.Until(o.t, "the dead letter returns", func() bool {
		messages, err = queue.receive(ctx, 1)
		check(o.t, err)
		return len(messages) > 0
	})
	wantEqual(o.t, "redriven message", messages[0].Body, "poison")
	check(o.t, queue.delete(ctx, messages[0].Handle))
}

func (o *operator) purgeAndDelete(name string, queue sdkClient) {
	ctx := o.t.Context()
	for _, side := range []sdkClient{queue, {o.account.sdk, o.urlOnAWS(name)}} {
		// The delay keeps the message on the side that has accepted it.
		_, err := side.sdk.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: &side.url, MessageBody: new("obsolete"), DelaySeconds: 900})
		check(o.t, err)
	}
	_, err := queue.sdk.PurgeQueue(ctx, &sqs.PurgeQueueInput{QueueUrl: &queue.url})
	check(o.t, err)
	o.awaitEmptyOnAWS(name)
	polltest.Until(o.t, "the purged queue is empty", func() bool { return countMessages(o.t, queue.sdk, queue.url) == 0 })

	_, err = queue.sdk.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: &queue.url})
	check(o.t, err)
	for _, sdk := range []*sqs.Client{o.account.sdk, queue.sdk} {
		polltest.Until(o.t, "the queue is deleted", func() bool {
			_, err := sdk.GetQueueUrl(ctx, &sqs.GetQueueUrlInput{QueueName: new(o.prefix + name)})
			return isNotFound(err)
		})
	}
}

func TestFirstPolicyMigratesButChangesNothing(t *testing.T) {
	t.Parallel()
	a := newApplication(newOperator(t, startFakeAccount(t, fakeaws.Behavior{}, runbookPolicies(t)[:1]), false))
	urls := a.declare(firstRelease, a.account.direct)
	a.attach()
	sdk := sqs.NewFromConfig(a.throughQueues())
	for _, url := range urls { // a switch needs a consumer
		_, err := sdk.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url})
		check(t, err)
	}
	a.switchQueues()
	a.switchTopics()

	url := urls["billing"]
	_, err := sdkClient{sdk, url}.send(t.Context(), "kept", nil, nil)
	check(t, err)
	denied := map[string]error{}
	_, denied["sqs:PurgeQueue"] = sdk.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: &url})
	_, denied["sqs:DeleteQueue"] = sdk.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &url})
	_, denied["sns:CreateTopic"] = sns.NewFromConfig(a.throughQueues()).CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(a.prefix + "orders")})
	for permission, err := range denied {
		wantContains(t, fmt.Sprint(err), "StatusCode: 403")
		wantContains(t, strings.ToLower(fmt.Sprint(err)), strings.ToLower(permission))
	}
	wantEqual(t, "messages after the denied calls", countMessages(t, sdk, url), 1)
}

func TestCallerWithTheWrongEndpointGetsAdvice(t *testing.T) {
	t.Parallel()
	o := newOperator(t, startFakeAccount(t, fakeaws.Behavior{}, runbookPolicies(t)), false)
	o.attach()
	role := aws.Credentials{AccessKeyID: "ASIAROLEOFTHESHOP000", SecretAccessKey: "secret", SessionToken: "session"}
	_, err := newSDK(o.anyNode().URL(), role, httpClient).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("jobs")})
	wantEqual(t, "a role without the endpoint token", errorCode(err), "InvalidClientTokenId")
	wantEqual(t, "forwarded calls", o.origin.fake.Calls()["CreateQueue"], 0)

	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, *o.throughQueues().BaseEndpoint+"/bucket/key", nil)
	check(t, err)
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+role.AccessKeyID+"/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=00")
	body, _, _ := do(r)
	wantContains(t, string(body), "AWS_ENDPOINT_URL_SQS and AWS_ENDPOINT_URL_SNS")
}
