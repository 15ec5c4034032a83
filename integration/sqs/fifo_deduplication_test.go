package sqs_test

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

var contentBased = Attributes{"ContentBasedDeduplication": "true"}

// contentID returns the deduplication ID that SQS derives from a body.
func contentID(body string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(body))) }

// sendByContent sends a message without a deduplication ID.
func sendByContent(t *testing.T, e *Env, queue Queue, body, group string) *sqs.SendMessageOutput {
	t.Helper()
	return e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: &body, MessageGroupId: &group})
}

// wantDuplicateOf checks that a send returned the IDs of an earlier message. The SDK has already checked that
// the digest belongs to the duplicate's own body.
func wantDuplicateOf(t *testing.T, first, again *sqs.SendMessageOutput) {
	t.Helper()
	WantEqual(t, "the duplicate's MessageId", again.MessageId, first.MessageId)
	WantEqual(t, "the duplicate's SequenceNumber", again.SequenceNumber, first.SequenceNumber)
	WantMatch(t, "the duplicate's MD5OfMessageBody", aws.ToString(again.MD5OfMessageBody), "[0-9a-f]{32}")
}

// wantNewMessageAfter checks that a send to the same group stored another message.
func wantNewMessageAfter(t *testing.T, first, next *sqs.SendMessageOutput) {
	t.Helper()
	if aws.ToString(next.MessageId) == aws.ToString(first.MessageId) {
		t.Errorf("SendMessage returned the earlier ID %s; want a new message", aws.ToString(first.MessageId))
	}
	wantIncreasing(t, aws.ToString(first.SequenceNumber), aws.ToString(next.SequenceNumber))
}

func TestDeduplicationByID(t *testing.T) {
	s := SQS(t, "SendMessage")
	reported := s.BugReport(BugDeduplication)

	s.Portable("DuplicateReturnsFirstMessage", AWSTest(
		"sqs/fifo_dedup",
		"sqs/fifo_exactly_once_multiple_sends",
		"sqs/fifo_dedup_replay_pins_original_payload_then_fresh_id_advances",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		first := sendFIFO(t, e, queue, "first", "g", "d")

		for range 4 {
			wantDuplicateOf(t, first, sendFIFO(t, e, queue, "first", "g", "d"))
		}
		wantDuplicateOf(t, first, sendFIFO(t, e, queue, "another body", "g", "d"))

		message := e.WantMessages(t, queue, "first")[0]
		WantEqual(t, "MessageId", message.MessageId, first.MessageId)
		WantEqual(t, "MD5OfBody", message.MD5OfBody, first.MD5OfMessageBody)
	})

	for _, tt := range []struct {
		name            string
		evidence        Evidence
		attributes      Attributes
		deduplicationID *string
	}{
		{
			name:            "DuplicateIDKeepsFirstAttributes",
			evidence:        AWSTest("sqs/fifo_dedup_replay_pins_original_payload_then_fresh_id_advances"),
			deduplicationID: new("d"),
		},
		{
			name:       "DuplicateContentKeepsFirstAttributes",
			evidence:   AWSTest("sqs/fifo_content_based_dedup_ignores_attributes"),
			attributes: contentBased,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, tt.attributes)
			blue := messageAttributes{"color": textAttribute("String", "blue")}
			in := sqs.SendMessageInput{
				MessageBody:            new("b"),
				MessageGroupId:         new("g"),
				MessageDeduplicationId: tt.deduplicationID,
				MessageAttributes:      blue,
			}
			first := e.SendWith(t, queue, in)

			in.MessageAttributes = messageAttributes{
				"color": textAttribute("String", "red"),
				"size":  textAttribute("Number", "7"),
			}
			again := e.SendWith(t, queue, in)

			wantDuplicateOf(t, first, again)
			if got := aws.ToString(again.MD5OfMessageAttributes); got == "" || got == aws.ToString(first.MD5OfMessageAttributes) {
				t.Errorf("the duplicate's MD5OfMessageAttributes = %q; want the digest of its own attributes", got)
			}
			WantEqual(t, "the message attributes", e.ReceiveOne(t, queue).MessageAttributes, blue)
		})
	}

	s.Portable("RemembersIDOfDeletedMessage", AWSTest(
		"sqs/fifo_dedup_survives_consumer_delete",
		"sqs/fifo_dedup_replay_pins_original_payload_then_fresh_id_advances",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, hideForAnHour)
		first := sendFIFO(t, e, queue, "first", "g", "d")
		message := e.ReceiveOne(t, queue)
		wantSystemAttributes(t, message, Attributes{"MessageDeduplicationId": "d"})
		e.Delete(t, queue, message)

		wantDuplicateOf(t, first, sendFIFO(t, e, queue, "retry", "g", "d"))
		next := sendFIFO(t, e, queue, "next", "g", "other")

		wantNewMessageAfter(t, first, next)
		WantEqual(t, "MessageId", e.WantMessages(t, queue, "next")[0].MessageId, next.MessageId)
	})

	reported.SimulatedTime().Portable("DropsDuplicatesSecondsApart", AWSTest(
		"sqs/fifo_dedup_id_reusable_after_dedup_window_elapses",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		first := sendFIFO(t, e, queue, "1", "g", "d")

		for _, body := range []string{"2", "3"} {
			time.Sleep(time.Second)
			wantDuplicateOf(t, first, sendFIFO(t, e, queue, body, "g", "d"))
		}
		e.WantMessages(t, queue, "1")
	})

	s.Action("SendMessageBatch").Portable("KeepsFirstOfDuplicateEntries", AWSTest(
		"sqs/fifo_send_message_batch_shared_dedup_id_first_entry_wins",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)

		// The position decides, although the IDs sort the other way.
		results := sendEntries(t, e, queue, []types.SendMessageBatchRequestEntry{
			{Id: new("z"), MessageBody: new("g-1"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
			{Id: new("a"), MessageBody: new("g-2"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")},
		})
		WantEqual(t, "the second entry's MessageId", results[1].MessageId, results[0].MessageId)
		WantEqual(t, "the second entry's SequenceNumber", results[1].SequenceNumber, results[0].SequenceNumber)

		sendEntries(t, e, queue, groupedEntries(queue, "g-3"))
		e.WantMessages(t, queue, "g-1", "g-3")
	})

	s.AlsoOnBinary().Portable("StoresOneOfConcurrentDuplicates", AWSTest("sqs/concurrent_fifo_dedup_race"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		rounds := fullOrShortRun(200, 20)
		if e.Remote() {
			rounds = 5
		}

		for _, id := range series("round", rounds) {
			var sent [4]*sqs.SendMessageOutput
			runWorkers(t, len(sent), func(i int) { sent[i] = sendFIFO(t, e, queue, strconv.Itoa(i), "g", id) })

			for _, again := range sent[1:] {
				wantDuplicateOf(t, sent[0], again)
			}
		}
		e.WantCounts(t, queue, Counts{Visible: rounds})
	})
}

func TestDeduplicationByContent(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Portable("DropsRepeatedBody", AWSTest(
		"sqs/fifo_content_based_dedup",
		"sqs/fifo_content_based_dedup_ignores_attributes",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)
		first := sendByContent(t, e, queue, "same", "g")

		wantDuplicateOf(t, first, sendByContent(t, e, queue, "same", "g"))
		wantNewMessageAfter(t, first, sendByContent(t, e, queue, "other", "g"))

		WantEqual(t, "MessageId", e.WantMessages(t, queue, "same", "other")[0].MessageId, first.MessageId)
	})

	s.Portable("UsesSHA256OfBodyAsID", SQSReference("SendMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)
		first := sendByContent(t, e, queue, "same", "g")

		again := e.SendWith(t, queue, sqs.SendMessageInput{
			MessageBody:       new("same"),
			MessageGroupId:    new("h"),
			MessageAttributes: messageAttributes{"k": textAttribute("String", "v")},
		})

		wantDuplicateOf(t, first, again)
		wantSystemAttributes(t, e.ReceiveOne(t, queue), Attributes{"MessageDeduplicationId": contentID("same")})
	})

	s.Portable("ExplicitIDOverridesContent", AWSTest("sqs/content_based_deduplication_toggled_on_live_fifo_queue"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)

		sendByContent(t, e, queue, "same", "g")
		own := sendFIFO(t, e, queue, "same", "g", "own")
		wantNewMessageAfter(t, own, sendFIFO(t, e, queue, "same", "g", "other"))

		messages := e.WantMessages(t, queue, "same", "same", "same")
		wantSystemAttributes(t, messages[1], Attributes{"MessageDeduplicationId": "own"})
	})

	s.BugReport(BugDeduplication).Portable("ExplicitIDMatchesLowercaseHash", AWSTest(
		"sqs/content_based_dedup_id_is_the_sha256_of_the_body",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)

		hashed := sendByContent(t, e, queue, "hashed", "g")
		wantDuplicateOf(t, hashed, sendFIFO(t, e, queue, "other", "g", contentID("hashed")))

		explicit := sendFIFO(t, e, queue, "explicit", "g", contentID("later"))
		wantDuplicateOf(t, explicit, sendByContent(t, e, queue, "later", "g"))

		uppercase := sendFIFO(t, e, queue, "uppercase", "g", strings.ToUpper(contentID("last")))
		wantNewMessageAfter(t, uppercase, sendByContent(t, e, queue, "last", "g"))

		e.WantMessages(t, queue, "hashed", "explicit", "uppercase", "last")
	})

	s.Action("SetQueueAttributes").Portable("CanBeSwitchedOnAndOff", AWSTest(
		"sqs/content_based_deduplication_toggled_on_live_fifo_queue",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		in := &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("b"), MessageGroupId: new("g")}
		_, err := e.SQS.SendMessage(t.Context(), in)
		e.WantError(t, err, missingDeduplicationID)

		e.SetQueueAttributes(t, queue, contentBased)
		e.WantQueueAttributes(t, queue, contentBased)
		var first *sqs.SendMessageOutput
		e.WantSettled(t, func() error {
			first, err = e.SQS.SendMessage(t.Context(), in)
			return err
		})
		wantDuplicateOf(t, first, sendByContent(t, e, queue, "b", "g"))

		e.SetQueueAttributes(t, queue, Attributes{"ContentBasedDeduplication": "false"})
		e.WantSettled(t, func() error {
			_, err = e.SQS.SendMessage(t.Context(), in)
			return Diff("the error code of SendMessage", ErrorCode(err), InvalidParameterValue)
		})
		e.WantError(t, err, missingDeduplicationID)
		e.WantMessages(t, queue, "b")
	})
}

func TestDeduplicationInterval(t *testing.T) {
	s := SQS(t, "SendMessage").SimulatedTime()
	reported := s.BugReport(BugDeduplication)

	reported.Local("EndsFiveMinutesAfterFirstSend", AWSTest(
		"sqs/fifo_dedup_id_reusable_after_dedup_window_elapses",
		"sqs/fifo_dedup_survives_consumer_delete",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		first := sendFIFO(t, e, queue, "first", "g", "d")
		start := time.Now()
		e.Delete(t, queue, e.ReceiveOne(t, queue))

		for _, age := range []time.Duration{time.Second, 150 * time.Second, 290 * time.Second, 299 * time.Second} {
			time.Sleep(age - time.Since(start))
			wantDuplicateOf(t, first, sendFIFO(t, e, queue, "retry", "g", "d"))
			e.WantNoMessage(t, queue)
		}

		time.Sleep(time.Second)
		wantNewMessageAfter(t, first, sendFIFO(t, e, queue, "late", "g", "d"))
		e.WantMessages(t, queue, "late")
	})

	s.Local("EndsWhileFirstMessageIsWaiting", AWSTest("sqs/fifo_dedup_id_reusable_after_dedup_window_elapses"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		first := sendFIFO(t, e, queue, "first", "g", "d")

		time.Sleep(5 * time.Minute)
		wantNewMessageAfter(t, first, sendFIFO(t, e, queue, "late", "g", "d"))
		e.WantMessages(t, queue, "first", "late")
	})

	s.Local("IsNotExtendedByDelay", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DelaySeconds": "200"})
		first := sendFIFO(t, e, queue, "first", "g", "d")

		time.Sleep(299 * time.Second)
		wantDuplicateOf(t, first, sendFIFO(t, e, queue, "retry", "g", "d"))

		time.Sleep(2 * time.Second)
		wantNewMessageAfter(t, first, sendFIFO(t, e, queue, "late", "g", "d"))
	})

	s.Action("DeleteQueue").Local("EndsWhenQueueIsDeleted", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		sendFIFO(t, e, queue, "old", "g", "d")

		e.DeleteQueue(t, queue)
		time.Sleep(61 * time.Second)
		e.CreateNamedQueue(t, queue.Name, Attributes{"FifoQueue": "true"})

		sendFIFO(t, e, queue, "new", "g", "d")
		e.WantMessages(t, queue, "new")
	})

	// On AWS, a purge may also delete what is sent in the next minute.
	reported.Action("PurgeQueue").Local("PurgeForgetsExplicitIDs", LocalStackRecording(
		"sqs/test_sqs.py", "test_purge_queue_clears_fifo_deduplication_cache",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		first := sendFIFO(t, e, queue, "old", "g", "d")

		purgeQueue(t, e, queue)

		wantNewMessageAfter(t, first, sendFIFO(t, e, queue, "new", "g", "d"))
		e.WantMessages(t, queue, "new")
	})

	s.Action("PurgeQueue").Local("PurgeForgetsContent", AWSTest("sqs/purge_queue_resets_the_fifo_dedup_cache"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, contentBased)
		early := sendByContent(t, e, queue, "early", "g")
		late := sendByContent(t, e, queue, "late", "g")
		wantDuplicateOf(t, early, sendByContent(t, e, queue, "early", "g"))

		purgeQueue(t, e, queue)
		wantNewMessageAfter(t, early, sendByContent(t, e, queue, "early", "g"))

		time.Sleep(time.Minute)
		resent := sendByContent(t, e, queue, "late", "g")
		wantNewMessageAfter(t, late, resent)
		WantEqual(t, "MessageId", e.WantMessages(t, queue, "early", "late")[1].MessageId, resent.MessageId)
	})
}
