package server_test

import (
	"maps"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
)

func (q dualQueue) send(t *testing.T, body string, options args) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		in := args{"MessageBody": body}
		for name, value := range options {
			in[sqsName(name)] = value
		}
		return q.callSQS(t, "SendMessage", in)
	}

	m := args{"body": body}
	maps.Copy(m, options)
	return q.call(t, "POST", "/messages", args{"messages": list{m}})
}

// sendWithAttributes sends a message whose named attributes all have the value "v".
func (q dualQueue) sendWithAttributes(t *testing.T, body string, names ...string) jsonResponse {
	t.Helper()
	attributes := args{}
	for _, name := range names {
		if q.client.overSQS {
			attributes[name] = args{"DataType": "String", "StringValue": "v"}
		} else {
			attributes[name] = "v"
		}
	}
	return q.send(t, body, args{"attributes": attributes})
}

func (q dualQueue) sendBatch(t *testing.T, bodies ...string) jsonResponse {
	t.Helper()
	entries := list{}
	if q.client.overSQS {
		for i, body := range bodies {
			entries = append(entries, args{"Id": strconv.Itoa(i), "MessageBody": body})
		}
		return q.callSQS(t, "SendMessageBatch", args{"Entries": entries})
	}

	for _, body := range bodies {
		entries = append(entries, args{"body": body})
	}
	return q.call(t, "POST", "/messages", args{"messages": entries})
}

// sendEach sends each body in its own call, which must succeed. On a FIFO queue, a body's first letter is
// its group ID.
func (q dualQueue) sendEach(t *testing.T, bodies ...string) {
	t.Helper()
	for _, body := range bodies {
		options := args{}
		if strings.HasSuffix(q.url, ".fifo") {
			options["groupId"] = body[:1]
		}
		q.send(t, body, options).wantOK(t)
	}
}

func (q dualQueue) receive(t *testing.T, options args) jsonResponse {
	t.Helper()
	if q.client.overSQS {
		in := args{"AttributeNames": list{"All"}, "MessageAttributeNames": list{"All"}}
		for name, value := range options {
			in[sqsName(name)] = value
		}
		return q.callSQS(t, "ReceiveMessage", in)
	}

	if options == nil {
		options = args{}
	}
	return q.call(t, "POST", "/messages/receive", options)
}

// startLongPoll begins a receive of 20 seconds, and returns once it waits.
func (q dualQueue) startLongPoll(t *testing.T) <-chan jsonResponse {
	response := make(chan jsonResponse, 1)
	go func() { response <- q.receive(t, args{"waitSeconds": 20}) }()
	synctest.Wait()
	return response
}

// wantMessages receives up to ten messages, which must have these bodies in order.
func (q dualQueue) wantMessages(t *testing.T, bodies ...string) []dualMessage {
	t.Helper()
	resp := q.receive(t, args{"maxMessages": 10})
	resp.wantBodies(t, bodies...)

	var messages []dualMessage
	for _, m := range resp.messages(t) {
		messages = append(messages, q.message(t, m))
	}
	return messages
}

func (q dualQueue) wantNoMessage(t *testing.T) {
	t.Helper()
	q.wantMessages(t)
}

// wantNext receives one message, which must have this body.
func (q dualQueue) wantNext(t *testing.T, body string) dualMessage {
	t.Helper()
	return q.wantNextWith(t, body, nil)
}

// wantNextWith is like wantNext, but takes options for the receive.
func (q dualQueue) wantNextWith(t *testing.T, body string, options args) dualMessage {
	t.Helper()
	resp := q.receive(t, options)
	resp.wantBodies(t, body)
	return q.message(t, resp.messages(t)[0])
}

// deadLetter dead-letters the only message of a queue whose maxReceiveCount is 1.
func (q dualQueue) deadLetter(t *testing.T, body string) dualMessage {
	t.Helper()
	m := q.wantNext(t, body)
	m.changeVisibility(t, 0).wantOK(t)
	q.wantNoMessage(t)
	return m
}

// dualMessage is a received message. Its operations use the API that the queue's client has selected.
type dualMessage struct {
	jsonResponse
	queue  dualQueue
	id     string
	handle string
}

func (q dualQueue) message(t *testing.T, m jsonResponse) dualMessage {
	t.Helper()
	return dualMessage{
		jsonResponse: m,
		queue:        q,
		id:           m.text(t, m.member("messageId")),
		handle:       m.text(t, m.member("receiptHandle")),
	}
}

func (m dualMessage) acknowledge(t *testing.T) jsonResponse {
	t.Helper()
	if m.queue.client.overSQS {
		return m.queue.callSQS(t, "DeleteMessage", args{"ReceiptHandle": m.handle})
	}
	return m.queue.client.call(t, "POST", "/live/v1/acknowledge", args{"receiptHandle": m.handle})
}

func (m dualMessage) changeVisibility(t *testing.T, seconds int) jsonResponse {
	t.Helper()
	if m.queue.client.overSQS {
		return m.queue.callSQS(t, "ChangeMessageVisibility", args{"ReceiptHandle": m.handle, "VisibilityTimeout": seconds})
	}
	return m.queue.client.call(t, "POST", "/live/v1/visibility", args{"receiptHandle": m.handle, "visibilityTimeoutSeconds": seconds})
}

func (m dualMessage) wantReceiveCount(t *testing.T, want int) {
	t.Helper()
	if m.fromSQS {
		m.wantFields(t, "Attributes.ApproximateReceiveCount", strconv.Itoa(want))
	} else {
		m.wantFields(t, "receiveCount", want)
	}
}

// distinctWords returns n different words.
func distinctWords(n int) []string {
	words := make([]string, n)
	for i := range words {
		words[i] = "w" + strconv.Itoa(i)
	}
	return words
}
