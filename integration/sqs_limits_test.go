package integration

import (
	"fmt"
	"strings"
	"testing"
)

var reportsOfLimits = []bugReport{
	{8, "EmptyBodies", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		for _, in := range []args{{"QueueUrl": u}, {"QueueUrl": u, "MessageBody": ""}} {
			e.call(t, "SendMessage", in).wantStatus(t, 400).wantCode(t, "MissingParameter").wantShape(t, coralShape+"MissingRequiredParameterException").
				wantMessage(t, "The request must contain the parameter MessageBody.")
		}
		e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": " "}).wantOK(t)
		e.call(t, "SendMessageBatch", args{"QueueUrl": u, "Entries": list{args{"Id": "a", "MessageBody": ""}, args{"Id": "b", "MessageBody": "\t"}}}).
			wantOutcome(t, outcome{OK: []string{"b"}, Failed: []string{"a MissingParameter"}})
		wantBodies(t, e.receive(t, u), " ", "\t")
	}, nil},
	{8, "SizeOfTheQueue", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"MaximumMessageSize": "1024"})
		k := map[string]args{"k": {"DataType": "String", "StringValue": "x"}}
		for _, tt := range []struct {
			body string
			with map[string]args
			ok   bool
		}{
			{strings.Repeat("x", 1024), nil, true},
			{strings.Repeat("x", 1025), nil, false},
			{strings.Repeat("x", 1017), k, false},
			{strings.Repeat("x", 1016), k, true},
			{strings.Repeat("é", 512), nil, true},
			{strings.Repeat("é", 513), nil, false},
		} {
			r := e.call(t, "SendMessage", args{"QueueUrl": u, "MessageBody": tt.body, "MessageAttributes": tt.with})
			if tt.ok {
				r.wantOK(t)
				continue
			}
			r.wantStatus(t, 400).wantCode(t, "InvalidParameterValue").wantMessage(t, "One or more parameters are invalid. Reason: Message must be shorter than 1024 bytes.")
		}
		e.call(t, "SendMessage", args{
			"QueueUrl": u, "MessageBody": strings.Repeat("x", 1024), "MessageSystemAttributes": map[string]args{"AWSTraceHeader": {"DataType": "String", "StringValue": trace}},
		}).wantOK(t)
		e.wantCounts(t, u, counts{Visible: "4", InFlight: "0", Delayed: "0"})
	}, nil},
	{8, "NumberOfMessages", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		e.sendBatch(t, u, "1", "2")
		for _, n := range []int{0, -1, 11, 1000} {
			e.call(t, "ReceiveMessage", args{"QueueUrl": u, "MaxNumberOfMessages": n}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue").
				wantMessage(t, fmt.Sprintf("Value %d for parameter MaxNumberOfMessages is invalid. Reason: Must be between 1 and 10, if provided.", n))
		}
		e.wantCounts(t, u, counts{Visible: "2", InFlight: "0", Delayed: "0"})
		if n := len(e.call(t, "ReceiveMessage", args{"QueueUrl": u}).messages(t)); n != 1 {
			t.Errorf("%d messages", n)
		}
	}, nil},
	{8, "HugeTimeouts", func(t *testing.T, e *env) {
		u := e.create(t, attrs{"VisibilityTimeout": "77"})
		for _, v := range []string{"43201", "9223372036854775807", "9223372036854775808", "1e9", "", " 5", "5.0", "-1"} {
			e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{"VisibilityTimeout": v}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue")
			e.call(t, "CreateQueue", args{"QueueName": "new", "Attributes": attrs{"VisibilityTimeout": v}}).wantStatus(t, 400).wantCode(t, "InvalidAttributeValue")
		}
		if got := e.attributes(t, u, "VisibilityTimeout")["VisibilityTimeout"]; got != "77" {
			t.Errorf("the timeout is %s", got)
		}
		e.call(t, "GetQueueUrl", args{"QueueName": "new"}).wantCode(t, noQueue)
		e.send(t, u, "b")
		wantBodies(t, e.receive(t, u), "b")
	}, nil},
	{8, "Names", func(t *testing.T, e *env) {
		e.createNamed(t, strings.Repeat("n", 80), nil)
		longest := strings.Repeat("n", 75) + ".fifo"
		for _, name := range []string{strings.Repeat("n", 81), "a b", "a/b", "a.b", "x.fifo", "", longest} {
			e.call(t, "CreateQueue", args{"QueueName": name}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		}
		for _, name := range []string{"x", strings.Repeat("n", 76) + ".fifo"} {
			e.call(t, "CreateQueue", args{"QueueName": name, "Attributes": attrs{"FifoQueue": "true"}}).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		}
		e.createNamed(t, longest, attrs{"FifoQueue": "true"})
	}, nil},
}

// TestByteLimits fills a queue and then its account. Sends are rejected there alone, and
// work again when there is room.
func TestByteLimits(t *testing.T) {
	t.Parallel()
	const accountFull = "The queues of this account would hold more bytes than the account's quota allows. " +
		"Receive and delete their messages, purge one, or raise the server's --max-account-bytes."
	body := strings.Repeat("x", 4000) // a queue holds two, the account three
	p := startBinary(t, append(serveArgs(t.TempDir()), "--max-queue-bytes=10KiB", "--max-account-bytes=14KiB")...)
	for _, w := range wires {
		e := newEnv(t, p.testServer(), w)
		name := freshName()
		full := e.createNamed(t, name, nil)
		other := e.create(t, nil)
		queueFull := "The queue " + name + " would hold more bytes than its quota allows. " +
			"Receive and delete its messages, purge it, or raise the server's --max-queue-bytes."
		one := func(url string) *reply { return e.call(t, "SendMessage", args{"QueueUrl": url, "MessageBody": body}) }
		two := func(url string) *reply {
			return e.call(t, "SendMessageBatch", args{"QueueUrl": url, "Entries": list{args{"Id": "a", "MessageBody": body}, args{"Id": "b", "MessageBody": body}}})
		}
		one(full).wantOK(t)
		two(full).wantExactly(t, 403, "OverLimit", queueFull)
		one(full).wantOK(t)
		one(full).wantExactly(t, 403, "OverLimit", queueFull)
		two(other).wantExactly(t, 403, "OverLimit", accountFull)
		one(other).wantOK(t)
		one(other).wantExactly(t, 403, "OverLimit", accountFull)

		got := e.receive(t, full)
		if len(got) != 2 {
			t.Fatalf("received %d messages, want 2", len(got))
		}
		e.call(t, "DeleteMessage", args{"QueueUrl": full, "ReceiptHandle": *got[0].ReceiptHandle}).wantOK(t)
		one(full).wantOK(t)
		e.call(t, "PurgeQueue", args{"QueueUrl": full}).wantOK(t)
		two(full).wantOK(t)
		for _, url := range []string{full, other} {
			e.call(t, "DeleteQueue", args{"QueueUrl": url}).wantOK(t)
		}
	}
}
