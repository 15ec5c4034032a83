package integration

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestExpiredTimeoutsGiveMessagesBackOldestFirst(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		for deadline := time.Now().Add(patience); ; {
			url := e.create(t, attrs{"VisibilityTimeout": "1"})
			e.sendBatch(t, url, "1", "2", "3")
			start := time.Now()
			wantBodies(t, e.receive(t, url), "1", "2", "3")
			e.send(t, url, "4")
			got := e.receive(t, url, hideFor(600))
			if time.Since(start) >= time.Second && time.Now().Before(deadline) {
				continue // they may have been back by then
			}
			// "4" was there at once; the others come back in the order they were sent.
			for len(got) < 4 && time.Now().Before(deadline) {
				got = append(got, e.receive(t, url, waitFor(5), hideFor(600))...)
			}
			wantBodies(t, got, "4", "1", "2", "3")
			return
		}
	})
}

// With timeout 0 a message appears once in an answer, however many are asked
// for.
func TestNoMessageStandsTwiceInAnAnswer(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, attrs{"VisibilityTimeout": "0"})
		e.send(t, url, "only")
		for range 20 {
			wantBodies(t, e.receive(t, url), "only")
		}
		e.wantCounts(t, url, counts{"1", "0", "0"})
		if m := e.receiveOne(t, url); receiveCount(m) != "21" {
			t.Errorf("receive count %s, want 21", receiveCount(m))
		}
	})
}

func TestVisibilityZeroGivesAMessageBack(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "b")
		m := e.receiveOne(t, url)
		e.changeVisibility(t, url, m, 0)
		e.wantCounts(t, url, counts{"1", "0", "0"})
		e.delete(t, url, m)
		e.wantCounts(t, url, counts{"0", "0", "0"})
		e.wantNothing(t, url)
	})
}

func TestHandlesOfDeletedMessages(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, nil)
		e.send(t, url, "b")
		m := e.receiveOne(t, url)
		for range 3 {
			e.delete(t, url, m)
		}
		_, err := e.sqs.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{QueueUrl: &url, ReceiptHandle: m.ReceiptHandle, VisibilityTimeout: 1})
		e.wantError(t, err, "InvalidParameterValue", 400)
		e.call(t, "ChangeMessageVisibility", args{"QueueUrl": url, "ReceiptHandle": *m.ReceiptHandle, "VisibilityTimeout": 1}).
			wantText(t, "Message does not exist or is not available for visibility timeout change.")
		// In a batch AWS has another code for it, which gocloud.dev's driver
		// takes for a nack that came too late.
		out, err := e.sqs.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &url, Entries: []types.ChangeMessageVisibilityBatchRequestEntry{{Id: aws.String("0"), ReceiptHandle: m.ReceiptHandle, VisibilityTimeout: 1}},
		})
		if err != nil {
			t.Fatal(err)
		}
		want := []types.BatchResultErrorEntry{{
			Id: aws.String("0"), Code: aws.String("ReceiptHandleIsInvalid"), SenderFault: true,
			Message: aws.String("Message does not exist or is not available for visibility timeout change"),
		}}
		if diff := cmp.Diff(want, out.Failed, cmpopts.IgnoreUnexported(types.BatchResultErrorEntry{})); diff != "" || len(out.Successful) != 0 {
			t.Errorf("failed entries (-want +got):\n%s", diff)
		}
	})
}

// Handles need no URL escaping and stay below the length that AWS promises.
func TestHandlesAreShortAndPlain(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		url := e.create(t, attrs{"VisibilityTimeout": "0"})
		e.send(t, url, "b")
		seen := map[string]bool{}
		for range 50 {
			h := aws.ToString(e.receiveOne(t, url).ReceiptHandle)
			if len(h) == 0 || len(h) > 1024 || seen[h] {
				t.Fatalf("handle %q, seen before: %v", h, seen[h])
			}
			seen[h] = true
			for _, c := range []byte(h) {
				plain := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' || c == '.'
				if !plain {
					t.Fatalf("handle %q has %q in it", h, c)
				}
			}
		}
	})
}
