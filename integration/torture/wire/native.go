package wire

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"queues/integration/torture/history"
)

// Queues is the path of the queues on the Queues API.
const Queues = "/v1/projects/default/queues"

// nativeNames maps SQS parameter names to their names in the Queues API.
var nativeNames = map[string]string{
	"MessageBody":            "body",
	"MessageGroupId":         "groupId",
	"MessageDeduplicationId": "dedupId",
	"DelaySeconds":           "delaySeconds",
	"MaxNumberOfMessages":    "maxMessages",
	"VisibilityTimeout":      "visibilityTimeoutSeconds",
	"WaitTimeSeconds":        "waitSeconds",
	"ReceiptHandle":          "receiptHandle",
}

type nativeError struct {
	Code    string
	Message string
}

// Native posts in to a path of the Queues API, and decodes a successful response into out.
func (c *Client) Native(ctx context.Context, path string, in Args, out any) Response {
	body, err := json.Marshal(in)
	if err != nil {
		panic(err) // the arguments are ours
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base()+path, bytes.NewReader(body))
	if err != nil {
		return Response{Outcome: history.Refused, Message: err.Error()}
	}
	req.Header.Set("Content-Type", "application/json")
	return c.native(req, func(text []byte) error { return json.Unmarshal(text, out) })
}

// native sends a Queues API request, and passes the body of a successful response to read.
func (c *Client) native(req *http.Request, read func(text []byte) error) Response {
	c.count.Add(1)
	req.Header.Set("Authorization", "Bearer any")

	res, err := c.http.Do(req)
	if err != nil {
		return Response{Outcome: unanswered(err), Message: err.Error()}
	}
	defer func() { _ = res.Body.Close() }()

	text, err := io.ReadAll(res.Body)
	if err != nil {
		return Response{Message: err.Error()}
	}

	a := Response{Status: res.StatusCode}
	var failed struct{ Error nativeError }
	if a.Status < 300 {
		a.Outcome = history.Done
		err = read(text)
	} else {
		err = json.Unmarshal(text, &failed)
		if a.Status < 500 {
			a.Outcome = history.Refused
		}
	}
	if err != nil {
		return Response{Status: http.StatusInternalServerError, Message: fmt.Sprintf("a response of status %d that cannot be read: %.200s", a.Status, text)}
	}

	a.Code = failed.Error.Code
	a.Message = failed.Error.Message
	return a
}

// CallNative performs an SQS message action through the Queues API, on the queue with the given ID or
// name. It converts the response to SQS's form.
func (c *Client) CallNative(ctx context.Context, id, action string, in Args) Response {
	var out struct {
		Messages []struct {
			Message
			Sequence string
		}
		Results []struct {
			Index int
			OK    bool
			Error nativeError
		}
	}

	path, body := translate(id, action, in)
	a := c.Native(ctx, path, body, &out)

	for i, m := range out.Messages {
		a.MessageId = m.MessageId
		a.SequenceNumber = m.Sequence
		a.Messages = append(a.Messages, m.Message)
		a.Successful = append(a.Successful, Entry{Id: strconv.Itoa(i), MessageId: m.MessageId, SequenceNumber: m.Sequence})
	}

	for _, r := range out.Results {
		e := Entry{Id: strconv.Itoa(r.Index), Code: r.Error.Code}
		switch {
		case r.OK:
			a.Successful = append(a.Successful, e)
		case strings.HasSuffix(action, "Batch"):
			a.Failed = append(a.Failed, e)
		default:
			a.Outcome = history.Refused
			a.Code = e.Code
		}
	}

	return a
}

func translate(id, action string, in Args) (path string, body Args) {
	given, isBatch := in["Entries"].([]Args)
	if !isBatch {
		given = []Args{in}
	}

	entries := make([]Args, len(given))
	handles := make([]any, len(given))
	for i, entry := range given {
		entries[i] = Args{}
		handles[i] = entry["ReceiptHandle"]
		for name, value := range entry {
			if native, ok := nativeNames[name]; ok {
				entries[i][native] = value
			}
		}
	}

	switch strings.TrimSuffix(action, "Batch") {
	case "SendMessage":
		return Queues + "/" + id + "/messages", Args{"messages": entries}
	case "ReceiveMessage":
		return Queues + "/" + id + "/messages/receive", entries[0]
	case "DeleteMessage":
		return "/live/v1/acknowledge", Args{"receiptHandles": handles}
	case "ChangeMessageVisibility":
		return "/live/v1/visibility", Args{"entries": entries}
	}
	panic("no translation of " + action)
}
