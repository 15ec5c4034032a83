package compat_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/storetest"
	"queues/protocol/sqs"
)

// handleExpired returns the error text for an expired receipt handle.
func handleExpired(h *string) string {
	return "Value " + *h + " for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired."
}

// A FIFO message shows exactly these system attributes.
func TestFIFOSystemAttributes(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.createFIFO("q", "VisibilityTimeout", "0", "ContentBasedDeduplication", "true")
	sent := e.sendFIFO(url, "same", "g", "")

	at := strconv.FormatInt(storetest.Epoch.UnixMilli(), 10)
	for n := 1; n <= 2; n++ {
		got := e.receiveAs(&sqs.ReceiveMessageInput{QueueURL: url, MessageSystemAttributeNames: []string{"All"}})
		want := pairs(
			"ApproximateFirstReceiveTimestamp", at, "ApproximateReceiveCount", strconv.Itoa(n), "MessageGroupId", "g",
			"MessageDeduplicationId", "0967115f2813a3541eaef77de9d9d5773f1c0c04314b0bbfe4ff3b3b1c55b5d5",
			"SenderId", "AIDATESTUSER", "SentTimestamp", at, "SequenceNumber", *sent.SequenceNumber,
		)
		if diff := cmp.Diff(want, got[0].Attributes); diff != "" {
			t.Errorf("receive %d: attributes (-want +got):\n%s", n, diff)
		}
	}
}

// Repeating an attempt ID returns the same messages and handles. It restarts their
// timeout and does not count as a receive.
func TestReceiveRequestAttemptID(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.createFIFO("q")
	for _, body := range []string{"1", "2", "3"} {
		e.sendFIFO(url, body, "g", body)
	}

	in := &sqs.ReceiveMessageInput{
		QueueURL:                url,
		MaxNumberOfMessages:     new(int32(2)),
		ReceiveRequestAttemptID: new("try-1"),
		AttributeNames:          []string{"ApproximateReceiveCount"},
	}
	first := e.receiveAs(in)
	e.clock.Advance(20 * time.Second)
	if diff := cmp.Diff(first, e.receiveAs(in)); diff != "" {
		t.Fatalf("the receive repeated (-first +second):\n%s", diff)
	}

	e.clock.Advance(20 * time.Second)
	e.wantCounts(url, counts{Visible: 1, InFlight: 2})
	e.delete(url, first[0].ReceiptHandle)
	e.wantError(sqs.ReceiveMessage, in, badValue, "Value try-1 for parameter ReceiveRequestAttemptId is invalid. Reason: The receiveRequestAttemptId is not valid anymore since the receive call is not retryable.")

	e.delete(url, first[1].ReceiptHandle)
	in.ReceiveRequestAttemptID = new("try-2")
	if got := bodies(e.receiveAs(in)); got != "3" {
		t.Errorf("ReceiveMessage with a new attempt ID = %q, want \"3\"", got)
	}
}

func TestReceiveRequestAttemptIDErrors(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.createFIFO("q")
	e.sendFIFO(url, "b", "g", "d")

	for _, id := range []string{"", "a b", "ä", "\x01", strings.Repeat("x", 129)} {
		in := &sqs.ReceiveMessageInput{QueueURL: url, ReceiveRequestAttemptID: &id}
		e.wantError(sqs.ReceiveMessage, in, badValue, badID("ReceiveRequestAttemptId", id))
	}
	e.wantCounts(url, counts{Visible: 1})

	longest := strings.Repeat("!", 128)
	if got := e.receiveAs(&sqs.ReceiveMessageInput{QueueURL: url, ReceiveRequestAttemptID: &longest}); len(got) != 1 {
		t.Errorf("ReceiveMessage with the longest attempt ID returned %d messages, want 1", len(got))
	}
}

// A FIFO queue at its in-flight limit returns no messages and no error.
func TestFIFOInFlightLimit(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{InFlightLimit: 2})
	url := e.createFIFO("q")
	for _, group := range []string{"a", "b", "c"} {
		e.sendFIFO(url, group, group, group)
	}

	held := e.receive(url)
	if bodies(held) != "a b" {
		t.Fatalf("received %q, want as many as the limit leaves room for", bodies(held))
	}

	res := e.run(sqs.ReceiveMessage, &sqs.ReceiveMessageInput{QueueURL: url})
	if out := res.Output.(*sqs.ReceiveMessageOutput); out.Messages != nil || res.Undo != nil {
		t.Errorf("ReceiveMessage at the limit = %+v with Undo %t, want no list and no Undo", out, res.Undo != nil)
	}

	e.delete(url, held[0].ReceiptHandle)
	if got := bodies(e.receive(url)); got != "c" {
		t.Errorf("ReceiveMessage after a delete = %q, want \"c\"", got)
	}
}

// A handle of a FIFO message is good until its timeout ends: the one in force,
// not the first.
func TestFIFOHandles(t *testing.T) {
	t.Parallel()
	const (
		ok          = ""
		expired     = "expired"
		unavailable = "unavailable"
	)
	tests := map[string]struct {
		// before happens between the receive and the use of the handle.
		before func(e *env, url, handle *string)
		delete string
		change string
		counts counts // after a delete
	}{
		"InFlight":    {func(*env, *string, *string) {}, ok, ok, counts{}},
		"LastMoment":  {func(e *env, _, _ *string) { e.clock.Advance(30*time.Second - time.Millisecond) }, ok, ok, counts{}},
		"TimeoutOver": {func(e *env, _, _ *string) { e.clock.Advance(30 * time.Second) }, expired, expired, counts{Visible: 1}},
		"Extended": {func(e *env, url, h *string) {
			e.changeVisibility(url, h, 600)
			e.clock.Advance(time.Minute)
		}, ok, ok, counts{}},
		"Shortened": {func(e *env, url, h *string) {
			e.changeVisibility(url, h, 1)
			e.clock.Advance(time.Second)
		}, expired, expired, counts{Visible: 1}},
		"Freed": {func(e *env, url, h *string) { e.changeVisibility(url, h, 0) }, expired, expired, counts{Visible: 1}},
		"ReceivedAgain": {func(e *env, url, _ *string) {
			e.clock.Advance(time.Minute)
			e.receiveOne(url)
		}, expired, expired, counts{InFlight: 1}},
		"Deleted":       {func(e *env, url, h *string) { e.delete(url, h) }, ok, unavailable, counts{}},
		"RetentionOver": {func(e *env, _, _ *string) { e.clock.Advance(5 * 24 * time.Hour) }, ok, unavailable, counts{}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, change := range []bool{false, true} {
				e := newEnv(t, engine.Options{})
				url := e.createFIFO("q")
				e.sendFIFO(url, "b", "g", "d")
				h := e.receiveOne(url).ReceiptHandle
				test.before(e, url, h)

				op := sqs.DeleteMessage
				in := any(&sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: h})
				want := test.delete
				if change {
					op = sqs.ChangeMessageVisibility
					in = &sqs.ChangeMessageVisibilityInput{QueueURL: url, ReceiptHandle: h, VisibilityTimeout: new(int32(60))}
					want = test.change
				}

				switch want {
				case ok:
					e.run(op, in)
				case expired:
					e.wantError(op, in, badValue, handleExpired(h))
				case unavailable:
					e.wantError(op, in, badValue, gone(*h))
				}
				if !change {
					e.wantCounts(url, test.counts)
				}
			}
		})
	}
}

// A message received with a zero timeout cannot be deleted, but one with a timeout can.
func TestFIFOZeroTimeout(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.createFIFO("q", "VisibilityTimeout", "0")
	e.sendFIFO(url, "b", "g", "d")
	h := e.receiveOne(url).ReceiptHandle

	e.wantError(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: h}, badValue, handleExpired(h))
	out := do[*sqs.DeleteMessageBatchOutput](e, sqs.DeleteMessageBatch, &sqs.DeleteMessageBatchInput{
		QueueURL: url,
		Entries:  []sqs.DeleteMessageBatchRequestEntry{{ID: new("a"), ReceiptHandle: h}},
	})
	if diff := cmp.Diff([]outcome{{"a", badValue, handleExpired(h)}}, outcomes(out.Failed)); diff != "" {
		t.Errorf("failed entries (-want +got):\n%s", diff)
	}

	held := e.receiveAs(&sqs.ReceiveMessageInput{QueueURL: url, VisibilityTimeout: new(int32(30))})
	e.delete(url, held[0].ReceiptHandle)
	e.wantCounts(url, counts{})
}
