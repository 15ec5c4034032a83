package upstream

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"queues/compat"
	"queues/engine"
	"queues/engine/upstream"
	"queues/gateway/internal/wire"
)

// The limits of a batch in SQS.
const (
	maxEntries    = 10
	maxBatchBytes = 1 << 20
)

const traceAttribute = "AWSTraceHeader"

type attribute struct {
	DataType    string
	StringValue string `json:",omitempty"`
	BinaryValue []byte `json:",omitempty"`
}

func seconds(d time.Duration) int64 { return int64(d.Round(time.Second) / time.Second) }

// idOf converts an upstream's MessageId to a message ID. It hashes the text if it is not a UUID.
func idOf(text string) engine.MessageID {
	id, err := uuid.Parse(text)
	if err != nil {
		id = uuid.NewSHA1(uuid.Nil, []byte(text))
	}
	return engine.MessageID(id)
}

// Send sends messages to the upstream in as many batches as SQS's limits require. After an error, some of
// the messages may have been sent.
func (c *client) Send(ctx context.Context, messages []engine.NewMessage) ([]engine.Sent, error) {
	var sent []engine.Sent
	for rest := messages; len(rest) > 0; {
		n := 1
		for size := rest[0].Size(); n < min(len(rest), maxEntries) && size+rest[n].Size() <= maxBatchBytes; n++ {
			size += rest[n].Size()
		}

		taken, err := c.sendBatch(ctx, rest[:n])
		sent = append(sent, taken...) // a batch can fail in part
		if err != nil {
			if failure, hasFailed := errors.AsType[*engine.Error](err); hasFailed && len(sent) > 0 {
				failure.Text += fmt.Sprintf("; it accepted %d of the %d messages", len(sent), len(messages))
			}
			return nil, err
		}

		rest = rest[n:]
	}
	return sent, nil
}

// sendBatch makes one SendMessageBatch call. It returns the results of the accepted messages even if it
// also returns an error.
func (c *client) sendBatch(ctx context.Context, messages []engine.NewMessage) ([]engine.Sent, error) {
	entries := make([]map[string]any, len(messages))
	for i := range messages {
		entries[i] = entryOf(i, &messages[i])
	}

	var out struct {
		Successful []struct {
			ID             string `json:"Id"`
			MessageID      string `json:"MessageId"`
			SequenceNumber string
		}
		Failed []failedEntry
	}
	if _, err := c.call(ctx, "SendMessageBatch", 0, map[string]any{"Entries": entries}, &out); err != nil {
		return nil, err
	}

	byEntry := map[string]engine.Sent{}
	for _, s := range out.Successful {
		byEntry[s.ID] = engine.Sent{ID: idOf(s.MessageID), UpstreamSequence: s.SequenceNumber}
	}
	var sent []engine.Sent
	for i := range messages {
		if s, isTaken := byEntry[strconv.Itoa(i)]; isTaken {
			sent = append(sent, s)
		}
	}

	switch {
	case len(out.Failed) > 0:
		return sent, out.Failed[0].err()
	case len(sent) < len(messages):
		return sent, upstreamFailed("the upstream's response lacks the result for a message", nil)
	}
	return sent, nil
}

func entryOf(index int, m *engine.NewMessage) map[string]any {
	entry := map[string]any{"Id": strconv.Itoa(index), "MessageBody": m.Body}
	if m.Delay != nil {
		entry["DelaySeconds"] = seconds(*m.Delay)
	}
	if m.Group != "" {
		entry["MessageGroupId"] = m.Group
	}
	if m.Dedup != "" {
		entry["MessageDeduplicationId"] = m.Dedup
	}
	if m.Trace != "" {
		entry["MessageSystemAttributes"] = map[string]attribute{traceAttribute: {DataType: "String", StringValue: m.Trace}}
	}

	attributes := map[string]attribute{}
	for _, a := range m.Attributes {
		// SQS would reject the whole message because of an option that has no meaning in a queue.
		if compat.IsPublishOption(a.Name) {
			continue
		}

		attributes[a.Name] = attribute{DataType: a.Type, StringValue: string(a.Value)}
		if wire.IsBinary(a.Type) {
			attributes[a.Name] = attribute{DataType: a.Type, BinaryValue: a.Value}
		}
	}
	if len(attributes) > 0 {
		entry["MessageAttributes"] = attributes
	}
	return entry
}

type message struct {
	ID                string `json:"MessageId"`
	ReceiptHandle     string
	Body              string
	Attributes        map[string]string
	MessageAttributes map[string]attribute
}

// Receive makes one ReceiveMessage call to the upstream, requesting all attributes.
func (c *client) Receive(ctx context.Context, p upstream.Poll) ([]upstream.Received, error) {
	all := []string{"All"}
	in := map[string]any{
		"MaxNumberOfMessages":   p.Max,
		"WaitTimeSeconds":       seconds(p.Wait),
		"VisibilityTimeout":     seconds(p.Visibility),
		"AttributeNames":        all,
		"MessageAttributeNames": all,
	}
	if p.AttemptID != "" {
		in["ReceiveRequestAttemptId"] = p.AttemptID
	}

	var out struct{ Messages []message }
	now, err := c.call(ctx, "ReceiveMessage", p.Wait, in, &out)
	if err != nil {
		return nil, err
	}
	if len(out.Messages) > p.Max {
		return nil, upstreamFailed("the upstream's response has more messages than were asked for", nil)
	}

	received := make([]upstream.Received, len(out.Messages))
	for i, m := range out.Messages {
		if m.ID == "" || m.ReceiptHandle == "" {
			return nil, upstreamFailed("the upstream's response has a message without an id or a receipt handle", nil)
		}
		received[i] = m.toReceived(now)
		received[i].IsPointer = !c.isAWS && engine.LooksLikePointer(m.Body)
	}
	return received, nil
}

// toReceived converts an upstream's message to a delivery. Missing timestamps default to now.
func (m message) toReceived(now time.Time) upstream.Received {
	timeOf := func(name string) time.Time {
		ms, _ := strconv.ParseInt(m.Attributes[name], 10, 64) // 0 if missing
		if ms <= 0 {
			ms = now.UnixMilli()
		}
		return time.UnixMilli(ms).UTC()
	}

	receives, _ := strconv.ParseInt(m.Attributes["ApproximateReceiveCount"], 10, 32) // 0 if missing
	source, _ := compat.ParseQueueARN(m.Attributes["DeadLetterQueueSourceArn"])      // zero if missing
	d := engine.Delivery{
		Message: engine.Message{
			ID:     idOf(m.ID),
			Body:   m.Body,
			Sender: m.Attributes["SenderId"],
			Trace:  m.Attributes[traceAttribute],
			Group:  m.Attributes["MessageGroupId"],
			Dedup:  m.Attributes["MessageDeduplicationId"],
		},
		Handle:           m.ReceiptHandle,
		UpstreamSequence: m.Attributes["SequenceNumber"],
		Receives:         max(1, int(receives)),
		Source:           source,
		Sent:             timeOf("SentTimestamp"),
		FirstReceived:    timeOf("ApproximateFirstReceiveTimestamp"),
	}

	for _, name := range slices.Sorted(maps.Keys(m.MessageAttributes)) {
		a := m.MessageAttributes[name]
		value := []byte(a.StringValue)
		if wire.IsBinary(a.DataType) {
			value = a.BinaryValue
		}
		d.Attributes = append(d.Attributes, engine.Attribute{Name: name, Type: a.DataType, Value: value})
	}
	return upstream.Received{Delivery: d, Age: max(0, now.Sub(d.Sent))}
}

// Delete deletes messages from the upstream, and returns an error or nil for each handle.
func (c *client) Delete(ctx context.Context, handles []string) ([]error, error) {
	entries := make([]map[string]any, len(handles))
	for i, handle := range handles {
		entries[i] = map[string]any{"ReceiptHandle": handle}
	}
	return c.settle(ctx, upstream.ActionDelete, entries)
}

// ChangeVisibility changes visibility timeouts on the upstream, and returns an error or nil for each
// change.
func (c *client) ChangeVisibility(ctx context.Context, changes []engine.HandleChange) ([]error, error) {
	entries := make([]map[string]any, len(changes))
	for i, change := range changes {
		entries[i] = map[string]any{"ReceiptHandle": change.Handle, "VisibilityTimeout": seconds(change.Timeout)}
	}
	return c.settle(ctx, upstream.ActionChangeVisibility, entries)
}

// settle deletes messages or changes their visibility, and returns an error or nil for each entry. For a
// single entry it uses the non-batch action, whose error codes differ from the codes of a batch entry.
func (c *client) settle(ctx context.Context, action upstream.Action, entries []map[string]any) ([]error, error) {
	if len(entries) == 1 {
		_, err := c.call(ctx, string(action), 0, entries[0], &struct{}{})
		if err != nil && !slices.Contains(handleErrors, engine.ErrorCode(err)) {
			return nil, err
		}
		return []error{err}, nil
	}

	for i, entry := range entries {
		entry["Id"] = strconv.Itoa(i)
	}
	var out struct{ Failed []failedEntry }
	if _, err := c.call(ctx, string(action)+"Batch", 0, map[string]any{"Entries": entries}, &out); err != nil {
		return nil, err
	}

	outcomes := make([]error, len(entries))
	for _, e := range out.Failed {
		if i, err := strconv.Atoi(e.ID); err == nil && i >= 0 && i < len(outcomes) {
			outcomes[i] = e.handleErr()
		}
	}
	return outcomes, nil
}
