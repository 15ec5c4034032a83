package demo

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"queues/compat"
	"queues/engine"
)

// ErrRejected means that the server returned an error status or a failed batch entry.
var ErrRejected = errors.New("refused")

// userAgents are the User-Agent values of the simulated clients.
var userAgents = []string{"aws-sdk-go-v2/1.48.0", "Boto3/1.40.2", "aws-sdk-js/3.1175.0", "aws-sdk-java/2.31.6"}

// client uses no proxy, because the server is on this machine.
var client = &http.Client{Transport: &http.Transport{}}

// Args are the members of a request or of a structure in it.
type Args = map[string]any

// Caller is a simulated client. It sends Name as its access key ID, so the server must not require
// authentication.
type Caller struct {
	Endpoint string
	Name     string
	// Region is us-east-1 if empty.
	Region string
}

// Message is a received message.
type Message struct {
	MessageID     string
	Body          string
	ReceiptHandle string
	Attributes    struct {
		Receives int `json:"ApproximateReceiveCount,string"`
	}
}

// Response holds the fields of SQS responses that the demo uses.
type Response struct {
	Messages   []Message
	Attributes map[string]string
	Failed     []struct{ Message string }
}

// Call calls an SQS action. queue is a queue name, or empty if the action takes no queue.
func (c Caller) Call(ctx context.Context, action, queue string, in Args) (Response, error) {
	if queue != "" {
		in["QueueUrl"] = queue // a bare name refers to the server's default account
	}

	body, err := json.Marshal(in)
	if err != nil {
		return Response{}, err
	}

	header := c.header("sqs", "application/x-amz-json-1.0")
	header.Set("X-Amz-Target", "AmazonSQS."+action)

	var out Response
	if err := do(ctx, http.MethodPost, c.Endpoint, header, body, &out); err != nil {
		return Response{}, fmt.Errorf("%s %s: %w", action, queue, err)
	}
	if len(out.Failed) > 0 {
		return out, fmt.Errorf("%s %s: %w: %v", action, queue, ErrRejected, out.Failed)
	}
	return out, nil
}

// CallSNS calls an SNS action and discards the response.
func (c Caller) CallSNS(ctx context.Context, action string, in url.Values) error {
	body := "Action=" + action + "&Version=2010-03-31&" + in.Encode()
	if err := do(ctx, http.MethodPost, c.Endpoint, c.header("sns", "application/x-www-form-urlencoded"), []byte(body), nil); err != nil {
		return fmt.Errorf("%s: %w", action, err)
	}
	return nil
}

func (c Caller) header(service, contentType string) http.Header {
	n := int(crc32.ChecksumIEEE([]byte(c.Name)) >> 8)
	header := http.Header{"Content-Type": {contentType}}
	header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+c.Name+"/20260101/"+cmp.Or(c.Region, "us-east-1")+"/"+service+"/aws4_request")
	header.Set("User-Agent", userAgents[n%len(userAgents)])
	// The server uses this address only if it trusts loopback as a proxy, as it does for screenshots.
	header.Set("X-Forwarded-For", fmt.Sprintf("10.0.%d.%d", 1+n%5, 10+n%89))
	return header
}

// Batch assigns IDs to entries and passes them to an SQS batch action, 10 at a time.
func (c Caller) Batch(ctx context.Context, action, queue string, entries []Args) error {
	for part := range slices.Chunk(entries, 10) {
		for i, e := range part {
			e["Id"] = strconv.Itoa(i)
		}
		if _, err := c.Call(ctx, action, queue, Args{"Entries": part}); err != nil {
			return err
		}
	}
	return nil
}

// Receive receives up to n messages with a visibility timeout in seconds.
func (c Caller) Receive(ctx context.Context, queue string, n, seconds int) ([]Message, error) {
	out, err := c.Call(ctx, "ReceiveMessage", queue, Args{
		"MaxNumberOfMessages":         n,
		"VisibilityTimeout":           seconds,
		"MessageSystemAttributeNames": []string{"ApproximateReceiveCount"},
	})
	if err != nil {
		return nil, err
	}
	return out.Messages, nil
}

// Delete deletes received messages.
func (c Caller) Delete(ctx context.Context, queue string, messages []Message) error {
	var entries []Args
	for _, m := range messages {
		entries = append(entries, Args{"ReceiptHandle": m.ReceiptHandle})
	}
	return c.Batch(ctx, "DeleteMessageBatch", queue, entries)
}

// RedrivePolicy returns the JSON of a RedrivePolicy with the given dead-letter queue and maxReceiveCount.
func RedrivePolicy(target engine.QueueName, receives int) string {
	return fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":%d}`, compat.QueueARN(target), receives)
}

// Admin sends a request to the admin API URL target, and decodes the response into out unless out is nil.
func Admin(ctx context.Context, method, target, body string, out any) error {
	return do(ctx, method, target, http.Header{"Content-Type": {"application/json"}}, []byte(body), out)
}

func do(ctx context.Context, method, target string, header http.Header, body []byte, out any) error {
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = header

	resp, err := client.Do(req)
	if err != nil {
		return err
	}

	text, err := io.ReadAll(resp.Body)
	if err := errors.Join(err, resp.Body.Close()); err != nil {
		return err
	}

	switch {
	case resp.StatusCode >= 300:
		return fmt.Errorf("%w: %s: %s", ErrRejected, resp.Status, text)
	case out == nil || len(text) == 0:
		return nil
	}
	return json.Unmarshal(text, out)
}
