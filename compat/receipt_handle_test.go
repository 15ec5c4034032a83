package compat_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/protocol/sqs"
)

const noHandle = "ReceiptHandleIsInvalid"

func badHandle(h string) string {
	return `The input receipt handle "` + h + `" is not a valid receipt handle.`
}

func foreignHandle(h string) string {
	return `The receipt handle "` + h + `" is not valid for this queue.`
}

// gone returns the error text for changing the visibility of a deleted message.
func gone(h string) string {
	return "Value " + h + " for parameter ReceiptHandle is invalid. Reason: Message does not exist or is not available for visibility timeout change."
}

func (e *env) delete(url *string, handle *string) {
	e.t.Helper()
	if out := e.run(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: handle}).Output; out != nil {
		e.t.Errorf("DeleteMessage = %v, want no output", out)
	}
}

func (e *env) changeVisibility(url *string, handle *string, seconds int32) {
	e.t.Helper()
	in := &sqs.ChangeMessageVisibilityInput{QueueURL: url, ReceiptHandle: handle, VisibilityTimeout: &seconds}
	if out := e.run(sqs.ChangeMessageVisibility, in).Output; out != nil {
		e.t.Errorf("ChangeMessageVisibility = %v, want no output", out)
	}
}

// invalidHandles provides invalid receipt handles and the errors that they cause.
func invalidHandles() map[string]struct {
	handle *string
	code   string
	text   string
} {
	const missing = "The request must contain the parameter ReceiptHandle."
	long := strings.Repeat("A", 1025)
	return map[string]struct {
		handle *string
		code   string
		text   string
	}{
		"Absent":      {nil, missingMember, missing},
		"Empty":       {new(""), missingMember, missing},
		"Blank":       {new(" \t\n"), missingMember, missing},
		"Garbage":     {new("garbage"), noHandle, badHandle("garbage")},
		"Quotes":      {new(`a"b\`), noHandle, "The input receipt handle is invalid."},
		"Longest":     {&[]string{long[:1024]}[0], noHandle, badHandle(long[:1024])},
		"TooLong":     {&long, noHandle, badHandle(long[:1024] + "...")},
		"ForeignForm": {new("AQEBwJnKyrHigUMZj6rYigCgxlaS3SLy0a=="), noHandle, badHandle("AQEBwJnKyrHigUMZj6rYigCgxlaS3SLy0a==")},
	}
}

func TestDeleteMessageErrors(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	other := e.create("other")
	e.send(url, "b")
	held := e.receiveOne(url)

	for _, test := range invalidHandles() {
		e.wantError(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: test.handle}, test.code, test.text)
	}

	h := *held.ReceiptHandle
	e.wantError(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: other, ReceiptHandle: &h}, noHandle, foreignHandle(h))
	for _, bad := range []string{h + "A", h[:len(h)-1], strings.ToUpper(h), " " + h} {
		want := badHandle(bad)
		if strings.ContainsAny(bad, "-_ ") { // not base64
			want = "The input receipt handle is invalid."
		}
		e.wantError(sqs.DeleteMessage, &sqs.DeleteMessageInput{QueueURL: url, ReceiptHandle: &bad}, noHandle, want)
	}

	e.wantCounts(url, counts{InFlight: 1})
	e.delete(url, held.ReceiptHandle)
	e.wantCounts(url, counts{})
}

func TestDeleteMessage(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		// before happens between the receive and the delete.
		before func(e *env, url, handle *string)
		counts counts
	}{
		"InFlight":    {func(*env, *string, *string) {}, counts{}},
		"TimeoutOver": {func(e *env, _, _ *string) { e.clock.Advance(time.Minute) }, counts{}},
		"Freed":       {func(e *env, url, h *string) { e.changeVisibility(url, h, 0) }, counts{}},
		"Extended":    {func(e *env, url, h *string) { e.changeVisibility(url, h, 600) }, counts{}},
		"AlreadyDeleted": {func(e *env, url, h *string) {
			e.delete(url, h)
			e.delete(url, h)
		}, counts{}},
		"RetentionOver": {func(e *env, _, _ *string) { e.clock.Advance(5 * 24 * time.Hour) }, counts{}},
		"ReceivedAgain": {func(e *env, url, _ *string) {
			e.clock.Advance(time.Minute)
			e.receiveOne(url)
		}, counts{}},
		"ReceivedAndFreed": {func(e *env, url, h *string) {
			e.changeVisibility(url, h, 0)
			e.changeVisibility(url, e.receiveOne(url).ReceiptHandle, 0)
		}, counts{}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			url := e.create("q")
			e.send(url, "b")
			handle := e.receiveOne(url).ReceiptHandle
			test.before(e, url, handle)
			e.delete(url, handle)
			e.wantCounts(url, test.counts)
		})
	}
}

func TestDeleteMessageBatch(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	for i := range 3 {
		e.send(url, fmt.Sprint(i))
	}
	held := e.receive(url)
	entry := func(id string, handle *string) sqs.DeleteMessageBatchRequestEntry {
		return sqs.DeleteMessageBatchRequestEntry{ID: &id, ReceiptHandle: handle}
	}

	// Two entries with the same ID delete nothing at all.
	e.wantError(sqs.DeleteMessageBatch, &sqs.DeleteMessageBatchInput{
		QueueURL: url,
		Entries: []sqs.DeleteMessageBatchRequestEntry{
			entry("x", held[0].ReceiptHandle), entry("x", held[1].ReceiptHandle),
		},
	}, "AWS.SimpleQueueService.BatchEntryIdsNotDistinct", "Id x repeated.")
	e.wantCounts(url, counts{InFlight: 3})

	long := strings.Repeat("A", 1025)
	out := do[*sqs.DeleteMessageBatchOutput](e, sqs.DeleteMessageBatch, &sqs.DeleteMessageBatchInput{
		QueueURL: url,
		Entries: []sqs.DeleteMessageBatchRequestEntry{
			entry("a", new("garbage")), entry("b", held[0].ReceiptHandle), entry("c", nil), entry("d", held[2].ReceiptHandle), entry("e", new(" ")), entry("f", &long), entry("g", held[0].ReceiptHandle),
		},
	})
	want := &sqs.DeleteMessageBatchOutput{Successful: []sqs.DeleteMessageBatchResultEntry{{ID: new("b")}, {ID: new("d")}, {ID: new("g")}}, Failed: out.Failed}
	if diff := cmp.Diff(want, out); diff != "" {
		t.Errorf("DeleteMessageBatch (-want +got):\n%s", diff)
	}
	const missing = "The request must contain the parameter ReceiptHandle."
	failed := []outcome{{"a", noHandle, badHandle("garbage")}, {"c", missingMember, missing}, {"e", missingMember, missing}, {"f", noHandle, badHandle(long[:1024] + "...")}}
	if diff := cmp.Diff(failed, outcomes(out.Failed)); diff != "" {
		t.Errorf("failed entries (-want +got):\n%s", diff)
	}
	e.wantCounts(url, counts{InFlight: 1})

	all := do[*sqs.DeleteMessageBatchOutput](e, sqs.DeleteMessageBatch, &sqs.DeleteMessageBatchInput{QueueURL: url, Entries: []sqs.DeleteMessageBatchRequestEntry{entry("a", held[1].ReceiptHandle)}})
	if all.Failed != nil || len(all.Successful) != 1 {
		t.Errorf("DeleteMessageBatch = %+v, want one success and no list of failures", all)
	}
	e.wantCounts(url, counts{})
}

func TestChangeMessageVisibilityErrors(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	other := e.create("other")
	e.send(url, "b")
	h := e.receiveOne(url).ReceiptHandle
	wantError := func(handle *string, timeout *int32, code, text string) {
		t.Helper()
		e.wantError(sqs.ChangeMessageVisibility, &sqs.ChangeMessageVisibilityInput{QueueURL: url, ReceiptHandle: handle, VisibilityTimeout: timeout}, code, text)
	}

	for _, test := range invalidHandles() {
		wantError(test.handle, new(int32(0)), test.code, test.text)
	}
	const noTimeout = "The request must contain the parameter VisibilityTimeout."
	wantError(nil, nil, missingMember, "The request must contain the parameter ReceiptHandle.")
	wantError(h, nil, missingMember, noTimeout)
	wantError(new("garbage"), nil, missingMember, noTimeout)
	wantError(new(strings.Repeat("A", 1025)), nil, missingMember, noTimeout)

	for _, n := range []int32{-1, 43201, 2147483647, -2147483648} {
		text := fmt.Sprintf("Value %d for parameter VisibilityTimeout is invalid. Reason: VisibilityTimeout must be an integer between 0 and 43200.", n)
		wantError(h, &n, badValue, text)
		wantError(new("garbage"), &n, badValue, text)
	}

	in := &sqs.ChangeMessageVisibilityInput{QueueURL: other, ReceiptHandle: h, VisibilityTimeout: new(int32(0))}
	e.wantError(sqs.ChangeMessageVisibility, in, noHandle, foreignHandle(*h))
	e.wantCounts(url, counts{InFlight: 1})

	e.delete(url, h)
	wantError(h, new(int32(0)), badValue, gone(*h))
}

func TestChangeMessageVisibility(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q", "VisibilityTimeout", "10")
	e.send(url, "b")
	h := e.receiveOne(url).ReceiptHandle

	// The new timeout counts from the call, over and over.
	for range 8 {
		e.clock.Advance(9 * time.Second)
		e.changeVisibility(url, h, 10)
		e.wantCounts(url, counts{InFlight: 1})
	}
	e.clock.Advance(10 * time.Second)
	e.wantCounts(url, counts{Visible: 1})

	// A message that is visible again is hidden again.
	e.changeVisibility(url, h, 5)
	e.wantCounts(url, counts{InFlight: 1})
	e.clock.Advance(5 * time.Second)

	// The change was for that receive: the next has the queue's timeout.
	second := e.receiveOne(url).ReceiptHandle
	e.clock.Advance(10*time.Second - time.Millisecond)
	e.wantCounts(url, counts{InFlight: 1})

	// An older handle acts on the message although a newer receive holds it.
	e.changeVisibility(url, h, 0)
	e.wantCounts(url, counts{Visible: 1})
	e.changeVisibility(url, second, 7)
	e.wantCounts(url, counts{InFlight: 1})
	e.changeVisibility(url, second, 0)
	e.wantCounts(url, counts{Visible: 1})
}

func TestChangeMessageVisibilityTotal(t *testing.T) {
	t.Parallel()
	total := func(n int) string {
		return fmt.Sprintf("Value %d for parameter VisibilityTimeout is invalid. Reason: Total VisibilityTimeout for the message is beyond the limit [43200 seconds].", n)
	}
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	e.send(url, "b")
	h := e.receiveOne(url).ReceiptHandle
	e.clock.Advance(2 * time.Second)

	for _, n := range []int32{43200, 43199} {
		e.wantError(sqs.ChangeMessageVisibility, &sqs.ChangeMessageVisibilityInput{QueueURL: url, ReceiptHandle: h, VisibilityTimeout: &n}, badValue, total(int(n)))
	}
	out := do[*sqs.ChangeMessageVisibilityBatchOutput](e, sqs.ChangeMessageVisibilityBatch, &sqs.ChangeMessageVisibilityBatchInput{
		QueueURL: url,
		Entries: []sqs.ChangeMessageVisibilityBatchRequestEntry{
			{ID: new("a"), ReceiptHandle: h, VisibilityTimeout: new(int32(43200))},
		},
	})
	if diff := cmp.Diff([]outcome{{"a", badValue, total(43200)}}, outcomes(out.Failed)); diff != "" {
		t.Errorf("failed entries (-want +got):\n%s", diff)
	}

	// The rejected changes changed nothing: the first timeout still runs.
	e.clock.Advance(28*time.Second - time.Millisecond)
	e.wantCounts(url, counts{InFlight: 1})
	e.clock.Advance(time.Millisecond)
	e.wantCounts(url, counts{Visible: 1})
	e.changeVisibility(url, h, 43170)
	e.wantCounts(url, counts{InFlight: 1})
}

func TestChangeMessageVisibilityBatch(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	for i := range 3 {
		e.send(url, fmt.Sprint(i))
	}
	held := e.receive(url)
	e.delete(url, held[2].ReceiptHandle)
	entry := func(id string, handle *string, timeout *int32) sqs.ChangeMessageVisibilityBatchRequestEntry {
		return sqs.ChangeMessageVisibilityBatchRequestEntry{ID: &id, ReceiptHandle: handle, VisibilityTimeout: timeout}
	}

	zero := new(int32(0))
	out := do[*sqs.ChangeMessageVisibilityBatchOutput](e, sqs.ChangeMessageVisibilityBatch, &sqs.ChangeMessageVisibilityBatchInput{
		QueueURL: url,
		Entries: []sqs.ChangeMessageVisibilityBatchRequestEntry{
			entry("a", new("garbage"), zero), entry("b", held[0].ReceiptHandle, zero), entry("c", nil, zero), entry("d", held[1].ReceiptHandle, nil),
			entry("e", held[1].ReceiptHandle, new(int32(43201))), entry("f", held[2].ReceiptHandle, zero), entry("g", held[1].ReceiptHandle, new(int32(60))),
			entry("h", held[1].ReceiptHandle, new(int32(-1))),
		},
	})

	const timeout = "Value %d for parameter VisibilityTimeout is invalid. Reason: VisibilityTimeout must be an integer between 0 and 43200."
	failed := []outcome{
		{"a", noHandle, badHandle("garbage")},
		{"c", missingMember, "The request must contain the parameter ReceiptHandle."},
		{"d", missingMember, "The request must contain the parameter ChangeMessageVisibilityBatchRequestEntry.4.VisibilityTimeout."},
		{"e", badValue, fmt.Sprintf(timeout, 43201)},
		{"f", noHandle, "Message does not exist or is not available for visibility timeout change"},
		{"h", badValue, fmt.Sprintf(timeout, -1)},
	}
	if diff := cmp.Diff(failed, outcomes(out.Failed)); diff != "" {
		t.Errorf("failed entries (-want +got):\n%s", diff)
	}
	want := []sqs.ChangeMessageVisibilityBatchResultEntry{{ID: new("b")}, {ID: new("g")}}
	if diff := cmp.Diff(want, out.Successful); diff != "" {
		t.Errorf("successful entries (-want +got):\n%s", diff)
	}

	e.wantCounts(url, counts{Visible: 1, InFlight: 1})
	e.clock.Advance(59 * time.Second)
	e.wantCounts(url, counts{Visible: 1, InFlight: 1})
	e.clock.Advance(time.Second)
	e.wantCounts(url, counts{Visible: 2})
}
