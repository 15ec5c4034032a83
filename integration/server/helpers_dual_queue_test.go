package server_test

import (
	"fmt"
	"maps"
	"strconv"
	"testing"

	"queues/engine/base/jsontest"
)

// dualQueue performs queue operations over the API that its client has selected.
// Settings and options have the names of the Queues API, and are translated for SQS.
type dualQueue struct {
	client *dualClient
	id     string
	name   string
	url    string
	arn    string
}

var sqsNames = map[string]string{
	"attributes":               "MessageAttributes",
	"body":                     "Body",
	"contentBasedDedup":        "ContentBasedDeduplication",
	"dedupId":                  "MessageDeduplicationId",
	"delaySeconds":             "DelaySeconds",
	"groupId":                  "MessageGroupId",
	"maxMessages":              "MaxNumberOfMessages",
	"messageId":                "MessageId",
	"messages":                 "Messages",
	"receiptHandle":            "ReceiptHandle",
	"receiveWaitSeconds":       "ReceiveMessageWaitTimeSeconds",
	"retentionSeconds":         "MessageRetentionPeriod",
	"visibilityTimeoutSeconds": "VisibilityTimeout",
	"waitSeconds":              "WaitTimeSeconds",
}

// sqsName translates a member name of the Queues API to SQS. It returns other names unchanged.
func sqsName(name string) string {
	if translated, ok := sqsNames[name]; ok {
		return translated
	}
	return name
}

func (c *dualClient) tryCreateQueue(t *testing.T, in args) jsonResponse {
	t.Helper()
	return c.call(t, "POST", queuesPath, in)
}

// createQueue creates a queue through the Queues API. It gets a fresh name unless settings has a name.
func (c *dualClient) createQueue(t *testing.T, settings args) dualQueue {
	t.Helper()
	in := args{"name": freshName()}
	maps.Copy(in, settings)
	return c.queueOf(t, c.tryCreateQueue(t, in))
}

// createFIFOQueue creates a FIFO queue with content-based deduplication.
func (c *dualClient) createFIFOQueue(t *testing.T) dualQueue {
	t.Helper()
	return c.createQueue(t, args{"type": "fifo", "contentBasedDedup": true})
}

// createWithDeadLetterQueue creates a queue and its dead-letter queue, both with the given settings.
func (c *dualClient) createWithDeadLetterQueue(t *testing.T, maxReceiveCount int, settings args) (q, dead dualQueue) {
	t.Helper()
	q = c.createQueue(t, settings)
	dead = c.createQueue(t, settings)
	q.setRedrive(t, dead, maxReceiveCount).wantOK(t)
	return q, dead
}

// queueOf returns the queue that a response of the Queues API describes.
func (c *dualClient) queueOf(t *testing.T, resp jsonResponse) dualQueue {
	t.Helper()
	resp.wantOK(t)
	return dualQueue{
		client: c,
		id:     resp.text(t, "id"),
		name:   resp.text(t, "name"),
		url:    resp.text(t, "sqs.url"),
		arn:    resp.text(t, "sqs.arn"),
	}
}

// call calls the Queues API at a path below the queue, such as "/purge".
func (q dualQueue) call(t *testing.T, method, path string, in args) jsonResponse {
	t.Helper()
	return q.client.call(t, method, queuesPath+"/"+q.id+path, in)
}

// callSQS calls an SQS action with the queue's URL.
func (q dualQueue) callSQS(t *testing.T, action string, in args) jsonResponse {
	t.Helper()
	withURL := args{"QueueUrl": q.url}
	maps.Copy(withURL, in)
	return q.client.callSQS(t, action, withURL)
}

// get returns the queue as the Queues API describes it.
func (q dualQueue) get(t *testing.T) jsonResponse {
	t.Helper()
	resp := q.call(t, "GET", "", nil)
	resp.wantOK(t)
	return resp
}

// attributes returns the queue's SQS attributes.
func (q dualQueue) attributes(t *testing.T) jsonResponse {
	t.Helper()
	resp := q.callSQS(t, "GetQueueAttributes", args{"AttributeNames": list{"All"}})
	resp.wantOK(t)

	resp.body = encodeJSON(t, jsontest.At(t, resp.body, "Attributes"))
	return resp
}

func (q dualQueue) purge(t *testing.T) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		return q.callSQS(t, "PurgeQueue", nil)
	}
	return q.call(t, "POST", "/purge", nil)
}

func (q dualQueue) delete(t *testing.T) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		return q.callSQS(t, "DeleteQueue", nil)
	}
	return q.call(t, "DELETE", "", nil)
}

func (q dualQueue) set(t *testing.T, name string, value any) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		return q.callSQS(t, "SetQueueAttributes", args{"Attributes": attrs{sqsName(name): fmt.Sprint(value)}})
	}
	return q.call(t, "PATCH", "", args{name: value})
}

// wantSetting checks a setting through both APIs.
func (q dualQueue) wantSetting(t *testing.T, name string, value any) {
	t.Helper()
	q.get(t).wantFields(t, name, value)
	q.attributes(t).wantFields(t, sqsName(name), fmt.Sprint(value))
}

func (q dualQueue) setRedrive(t *testing.T, dead dualQueue, maxReceiveCount int) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		return q.set(t, "RedrivePolicy", redriveTo(dead.arn, maxReceiveCount))
	}
	return q.set(t, "redrive", args{"deadLetterQueue": dead.id, "maxReceiveCount": maxReceiveCount})
}

func (q dualQueue) removeRedrive(t *testing.T) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		return q.set(t, "RedrivePolicy", "")
	}
	return q.set(t, "redrive", nil)
}

// messageCounts has the number of a queue's messages in each state.
type messageCounts struct {
	Visible  int
	InFlight int
	Delayed  int
}

// wantCounts checks the counts through both APIs.
func (q dualQueue) wantCounts(t *testing.T, want messageCounts) {
	t.Helper()
	q.call(t, "GET", "/counts", nil).wantFields(t,
		"visible", want.Visible,
		"inFlight", want.InFlight,
		"delayed", want.Delayed,
	)
	q.attributes(t).wantFields(t,
		"ApproximateNumberOfMessages", strconv.Itoa(want.Visible),
		"ApproximateNumberOfMessagesNotVisible", strconv.Itoa(want.InFlight),
		"ApproximateNumberOfMessagesDelayed", strconv.Itoa(want.Delayed),
	)
}
