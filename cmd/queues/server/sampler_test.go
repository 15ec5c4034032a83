package server

import (
	"regexp"
	"strings"
	"testing"

	"queues/engine/base/polltest"
)

const (
	getCommonValues = "GET /api/queues/dead/shared"
	noSample        = `"processed":0`
)

// runWithSample starts a server whose encrypted queue "q" has a sample, and a dead letter in "dead".
func runWithSample(t *testing.T) *running {
	t.Helper()
	r := run(t, withEncryptionKeys(t))
	const policy = `"{\"maxReceiveCount\":1,\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\"}"`
	r.WantSQS(t, "CreateQueue", `{"QueueName":"dead"}`, 200, "")
	r.WantSQS(t, "CreateQueue", `{"QueueName":"q","Attributes":{"KmsMasterKeyId":"own","RedrivePolicy":`+policy+`}}`, 200, "")

	r.sendAndReceive(t)
	r.WantAdmin(t, "POST /test/clock", `{"advance":"1m"}`, 200, "")
	polltest.Until(t, "a sample", func() bool {
		r.WantSQS(t, "DeleteMessage", r.sendAndReceive(t), 200, "")
		return !strings.Contains(r.WantAdmin(t, getCommonValues, "", 200, ""), noSample)
	})
	return r
}

// sendAndReceive puts a new message of "q" in flight, and returns the request that deletes it.
func (r *running) sendAndReceive(t *testing.T) string {
	t.Helper()
	r.WantSQS(t, "SendMessage", `{"QueueUrl":"q","MessageBody":"secret"}`, 200, "")
	_, response := r.Call(t, "ReceiveMessage", `{"QueueUrl":"q","WaitTimeSeconds":20}`)
	return `{"QueueUrl":"q",` + regexp.MustCompile(`"ReceiptHandle":"[^"]+"`).FindString(response) + `}`
}

func TestDisabledKeyDiscardsTheSampleAndFailsNoDelete(t *testing.T) {
	t.Parallel()
	r := runWithSample(t)
	request := r.sendAndReceive(t)

	r.changeKeys(t, "disable", "own")
	r.AwaitOutput(t, "messages under a data key cannot be read")
	r.WantSQS(t, "DeleteMessage", request, 200, "")
	r.WantAdmin(t, "GET /api/queues/q/messages", "", 200, `"messages":[]`)

	r.changeKeys(t, "enable", "own")
	r.WantAdmin(t, getCommonValues, "", 200, noSample)
}

func TestResetDiscardsTheSample(t *testing.T) {
	t.Parallel()
	r := runWithSample(t)

	r.WantAdmin(t, "POST /test/reset", `{"queue":"q","keepQueues":true}`, 204, "")
	r.WantAdmin(t, getCommonValues, "", 200, noSample)
}
