package compat_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/protocol/sqs"
)

// batchEntry returns an entry of a batch with the contents of a single send.
func batchEntry(id string, in sqs.SendMessageInput) sqs.SendMessageBatchRequestEntry {
	return sqs.SendMessageBatchRequestEntry{
		ID:                      &id,
		MessageBody:             in.MessageBody,
		DelaySeconds:            in.DelaySeconds,
		MessageAttributes:       in.MessageAttributes,
		MessageSystemAttributes: in.MessageSystemAttributes,
		MessageDeduplicationID:  in.MessageDeduplicationID,
		MessageGroupID:          in.MessageGroupID,
	}
}

func TestSendMessageBatch(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	in := &sqs.SendMessageBatchInput{
		QueueURL: url,
		Entries: []sqs.SendMessageBatchRequestEntry{
			batchEntry("one", sqs.SendMessageInput{MessageBody: new("hello")}),
			batchEntry("two", sqs.SendMessageInput{
				MessageBody:             new("a1"),
				MessageAttributes:       attrs{"timestamp": number("1493147359900")},
				MessageSystemAttributes: attrs{"AWSTraceHeader": text(traceHeader)},
				MessageGroupID:          new("g"),
			}),
		},
	}

	out := do[*sqs.SendMessageBatchOutput](e, sqs.SendMessageBatch, in)
	got := e.receive(url)
	if bodies(got) != "hello a1" {
		t.Fatalf("received %q, want the entries in their order", bodies(got))
	}

	want := &sqs.SendMessageBatchOutput{Successful: []sqs.SendMessageBatchResultEntry{
		{ID: new("one"), MessageID: got[0].MessageID, MD5OfMessageBody: new("5d41402abc4b2a76b9719d911017c592")},
		{
			ID:                           new("two"),
			MessageID:                    got[1].MessageID,
			MD5OfMessageBody:             new("8a8bb7cd343aa2ad99b7d762030857a2"),
			MD5OfMessageAttributes:       new("235c5c510d26fb653d073faed50ae77c"),
			MD5OfMessageSystemAttributes: new("5ae4d5d7636402d80f4eb6d213245a88"),
		},
	}}
	if diff := cmp.Diff(want, out); diff != "" {
		t.Errorf("SendMessageBatch (-want +got):\n%s", diff)
	}
}

// A bad entry fails by itself; the good ones around it are stored.
func TestSendMessageBatchErrors(t *testing.T) {
	t.Parallel()
	good := sqs.SendMessageInput{MessageBody: new("good")}
	for name, test := range invalidSends() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			url := e.create("q")
			in := &sqs.SendMessageBatchInput{
				QueueURL: url,
				Entries: []sqs.SendMessageBatchRequestEntry{
					batchEntry("a", good), batchEntry("b", test.in), batchEntry("c", good),
				},
			}
			out := do[*sqs.SendMessageBatchOutput](e, sqs.SendMessageBatch, in)

			wanted := test.text
			if test.batchText != "" {
				wanted = test.batchText
			}
			code := test.code
			if code == missingMember {
				code = "EmptyValue"
			}
			if diff := cmp.Diff([]outcome{{"b", code, wanted}}, outcomes(out.Failed)); diff != "" {
				t.Errorf("failed entries (-want +got):\n%s", diff)
			}
			if len(out.Successful) != 2 || *out.Successful[0].ID != "a" || *out.Successful[1].ID != "c" {
				t.Errorf("successful entries: %+v, want a and c", out.Successful)
			}
			e.wantCounts(url, counts{Visible: 2})
		})
	}
}

func TestSendMessageBatchAllFail(t *testing.T) {
	t.Parallel()
	e := newEnv(t, engine.Options{})
	url := e.create("q")
	in := &sqs.SendMessageBatchInput{QueueURL: url, Entries: []sqs.SendMessageBatchRequestEntry{batchEntry("a", sqs.SendMessageInput{})}}
	out := do[*sqs.SendMessageBatchOutput](e, sqs.SendMessageBatch, in)
	if out.Successful != nil || len(out.Failed) != 1 {
		t.Errorf("SendMessageBatch = %+v, want one failure and no list of successes", out)
	}
	e.wantCounts(url, counts{})
}

func TestSendMessageBatchSize(t *testing.T) {
	t.Parallel()
	const tooLong = "AWS.SimpleQueueService.BatchRequestTooLong"
	half := 1 << 19
	tests := map[string]struct {
		limit      string
		sizes      []int
		attributes attrs
		code       string
		text       string
		failed     []outcome
		counts     counts
	}{
		"Exact":          {"", []int{half, half}, nil, "", "", nil, counts{Visible: 2}},
		"OneOver":        {"", []int{half, half + 1}, nil, tooLong, "Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes.", nil, counts{}},
		"AttributesOver": {"", []int{half, half - 7}, attrs{"k": text("x")}, tooLong, "Batch requests cannot be longer than 1048576 bytes. You have sent 1048585 bytes.", nil, counts{}},
		"OneEntryOver":   {"", []int{1<<20 + 1}, nil, tooLong, "Batch requests cannot be longer than 1048576 bytes. You have sent 1048577 bytes.", nil, counts{}},
		"OverOwnLimit":   {"1024", []int{1024, 1025}, nil, "", "", []outcome{{"b", badValue, "One or more parameters cannot be validated. Reason: Message must be shorter than 1024 bytes."}}, counts{Visible: 1}},
		"TotalOverOwn":   {"2048", []int{2048, 1}, nil, "", "", nil, counts{Visible: 2}},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, engine.Options{})
			var given []string
			if test.limit != "" {
				given = []string{"MaximumMessageSize", test.limit}
			}
			url := e.create("q", given...)
			in := &sqs.SendMessageBatchInput{QueueURL: url}
			for i, size := range test.sizes {
				in.Entries = append(in.Entries, batchEntry(string(rune('a'+i)), sqs.SendMessageInput{
					MessageBody:       new(strings.Repeat("x", size)),
					MessageAttributes: test.attributes,
				}))
			}

			if test.code != "" {
				e.wantError(sqs.SendMessageBatch, in, test.code, test.text)
			} else if diff := cmp.Diff(test.failed, outcomes(do[*sqs.SendMessageBatchOutput](e, sqs.SendMessageBatch, in).Failed)); diff != "" {
				t.Errorf("failed entries (-want +got):\n%s", diff)
			}
			e.wantCounts(url, test.counts)
		})
	}
}
