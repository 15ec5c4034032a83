package conformance

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// Attributes are the attributes of a queue, topic or subscription, by name.
type Attributes = map[string]string

// Queue identifies a queue.
type Queue struct {
	Name string
	URL  string
	ARN  string
}

// IsFIFO reports whether q is a FIFO queue.
func (q Queue) IsFIFO() bool { return strings.HasSuffix(q.Name, ".fifo") }

// CreateQueue creates a standard queue with a new name.
func (e *Env) CreateQueue(t *testing.T, attributes Attributes) Queue {
	t.Helper()
	return e.CreateNamedQueue(t, e.NewName(), attributes)
}

// CreateFIFOQueue creates a FIFO queue with a new name.
func (e *Env) CreateFIFOQueue(t *testing.T, attributes Attributes) Queue {
	t.Helper()
	all := Attributes{"FifoQueue": "true"}
	maps.Copy(all, attributes)
	return e.CreateNamedQueue(t, e.NewName()+".fifo", all)
}

// CreateNamedQueue creates a queue with exactly this name and these attributes.
func (e *Env) CreateNamedQueue(t *testing.T, name string, attributes Attributes) Queue {
	t.Helper()
	out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes})
	e.WantSuccess(t, err)

	queue := Queue{Name: name, URL: aws.ToString(out.QueueUrl), ARN: e.ARN("sqs", name)}
	if e.Remote() {
		// On AWS, a new queue can take a second to appear.
		e.WantSettled(t, func() error {
			out, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &queue.URL, AttributeNames: []types.QueueAttributeName{"QueueArn"}})
			if err == nil {
				queue.ARN = out.Attributes["QueueArn"]
			}
			return err
		})
	}
	return queue
}

// MissingQueue returns a queue that was never created.
func (e *Env) MissingQueue() Queue {
	name := e.NewName()
	return Queue{Name: name, URL: e.endpoint.sqsURL + "/" + e.Account + "/" + name, ARN: e.ARN("sqs", name)}
}

// DeleteQueue deletes a queue, and waits until it is gone.
func (e *Env) DeleteQueue(t *testing.T, queue Queue) {
	t.Helper()
	_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})
	e.WantSuccess(t, err)

	e.WantSettled(t, func() error {
		_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue.Name})
		return Diff("the error code of GetQueueUrl for a deleted queue", ErrorCode(err), NonExistentQueue)
	})
}

// QueueAttributes returns all attributes of a queue.
func (e *Env) QueueAttributes(t *testing.T, queue Queue) Attributes {
	t.Helper()
	out, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &queue.URL, AttributeNames: []types.QueueAttributeName{"All"}})
	e.WantSuccess(t, err)
	return out.Attributes
}

// SetQueueAttributes changes a queue's attributes. On AWS, the change can take a minute to have an effect.
func (e *Env) SetQueueAttributes(t *testing.T, queue Queue, attributes Attributes) {
	t.Helper()
	_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: attributes})
	e.WantSuccess(t, err)
}

// Absent is the expected value of an attribute that must not be returned.
const Absent = "(absent)"

// DiffAttributes is like [Diff], but compares only the attributes that want names. A value may be [Absent].
func DiffAttributes(what string, got, want Attributes) error {
	selected := Attributes{}
	for name := range want {
		value, present := got[name]
		if !present {
			value = Absent
		}
		selected[name] = value
	}
	return Diff(what, selected, want)
}

// WantQueueAttributes checks the attributes that want names. A value may be [Absent].
func (e *Env) WantQueueAttributes(t *testing.T, queue Queue, want Attributes) {
	t.Helper()
	e.WantSettled(t, func() error { return DiffAttributes("the queue's attributes", e.QueueAttributes(t, queue), want) })
}

// Counts are the numbers of messages in a queue.
type Counts struct {
	Visible  int
	InFlight int
	Delayed  int
}

// WantCounts checks a queue's counts. On AWS they can lag by a minute, so the state must last that long.
func (e *Env) WantCounts(t *testing.T, queue Queue, want Counts) {
	t.Helper()
	e.WantQueueAttributes(t, queue, Attributes{
		"ApproximateNumberOfMessages":           strconv.Itoa(want.Visible),
		"ApproximateNumberOfMessagesNotVisible": strconv.Itoa(want.InFlight),
		"ApproximateNumberOfMessagesDelayed":    strconv.Itoa(want.Delayed),
	})
}

// RedrivePolicy returns a value for a queue's attribute RedrivePolicy.
func RedrivePolicy(deadLetterQueue Queue, maxReceiveCount int) string {
	return fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, deadLetterQueue.ARN, maxReceiveCount)
}

// Snapshot has the attributes and counts of all queues in an account, by URL.
type Snapshot map[string]Attributes

// Snapshot reads the account's queues for [Env.WantUnchanged]. It is empty in a remote run, where the account is
// shared and counts lag.
func (e *Env) Snapshot(t *testing.T) Snapshot {
	t.Helper()
	if e.Remote() {
		return nil
	}

	out, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{})
	e.WantSuccess(t, err)

	snapshot := Snapshot{}
	for _, url := range out.QueueUrls {
		snapshot[url] = e.QueueAttributes(t, Queue{URL: url})
	}
	return snapshot
}

// WantUnchanged checks that no queue was created, deleted or changed since the snapshot.
func (e *Env) WantUnchanged(t *testing.T, before Snapshot) {
	t.Helper()
	WantEqual(t, "the account's queues", e.Snapshot(t), before)
}
