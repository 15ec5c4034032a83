package sns_test

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

var deduplicateByContent = Attributes{"ContentBasedDeduplication": "true"}

func sha256Hex(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// wantDuplicateOf checks that a publish returned the message ID and sequence number of the original.
func wantDuplicateOf(t *testing.T, duplicate, original *sns.PublishOutput) {
	t.Helper()
	WantEqual(t, "the duplicate's MessageId", duplicate.MessageId, original.MessageId)
	WantEqual(t, "the duplicate's SequenceNumber", duplicate.SequenceNumber, original.SequenceNumber)
}

func TestFIFODeduplication(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("AnswersDuplicateLikeOriginal", AWSTest("sns/fifo_deduplication_collapses_duplicate_publish"), func(t *testing.T, e *Env) {
		topic, queue := fifoTopicWithQueue(t, e, rawDelivery)

		original := e.PublishWith(t, topic, fifoMessage("original", "g", "d"))
		duplicate := e.PublishWith(t, topic, fifoMessage("duplicate", "g", "d"))
		next := e.PublishWith(t, topic, fifoMessage("next", "g", "e"))

		wantDuplicateOf(t, duplicate, original)
		wantIncreasing(t, aws.ToString(original.SequenceNumber), aws.ToString(next.SequenceNumber))
		if id := aws.ToString(next.MessageId); id == aws.ToString(original.MessageId) {
			t.Errorf("two deduplication IDs share the MessageId %q", id)
		}
		wantDelivered(t, e, queue, "original", "next")
	})

	s.Portable("AnswersDuplicateInAnotherGroupLikeOriginal", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, deduplicateByContent)
		queue := subscribeStandardQueue(t, e, topic)

		original := e.PublishWith(t, topic, fifoMessage("original", "g", "d"))
		duplicate := e.PublishWith(t, topic, fifoMessage("duplicate", "other", "d"))

		wantDuplicateOf(t, duplicate, original)
		wantDelivered(t, e, queue, "original")
	})

	s.Portable("DeliversOneOfConcurrentDuplicates", AWSTest(
		"sns/fifo_concurrent_duplicate_publish_dedup",
		"sns/fifo_topic_preserves_publish_order_and_deduplicates_by_id",
	), func(t *testing.T, e *Env) {
		topic, queue := fifoTopicWithQueue(t, e, nil)
		var publishers [][]sns.PublishInput
		for _, message := range numberedNames("m", 5) {
			publishers = append(publishers, []sns.PublishInput{fifoMessage(message, "g", "d")})
		}

		outputs := publishConcurrently(t, e, topic, publishers)

		for _, other := range outputs[1:] {
			wantDuplicateOf(t, other[0], outputs[0][0])
		}
		WantMatch(t, "Message", consumeEnvelopes(t, e, queue, 1)[0].Message, "m[1-5]")
	})

	s.Action("PublishBatch").Portable("FindsDuplicateOfEarlierBatch", AWSTest(
		"sns/publish_batch_fifo_orders_entries_and_dedups_across_batches",
	), func(t *testing.T, e *Env) {
		topic, queue := fifoTopicWithQueue(t, e, rawDelivery)

		publishEntries(t, e, topic, batchEntry("a", fifoMessage("original", "g", "d")))
		publishEntries(t, e, topic, batchEntry("b", fifoMessage("duplicate", "g", "d")), batchEntry("c", fifoMessage("next", "g", "e")))

		wantDelivered(t, e, queue, "original", "next")
	})

	s.Portable("RemembersIDOfFilteredMessage", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)
		queue := e.CreateQueueFor(t, topic, nil)
		e.Subscribe(t, topic, queue, bodyFilter(`{"k":["v"]}`))

		e.PublishWith(t, topic, fifoMessage(`{}`, "g", "d"))
		e.PublishWith(t, topic, fifoMessage(`{"k":"v"}`, "g", "d"))

		e.WantNoMessage(t, queue)
	})

	s.Portable("FIFOQueueDeduplicatesAgain", Inferred, func(t *testing.T, e *Env) {
		first, second := e.CreateFIFOTopic(t, deduplicateByContent), e.CreateFIFOTopic(t, deduplicateByContent)
		name := e.NewName() + ".fifo"
		queue := e.CreateNamedQueue(t, name, Attributes{"FifoQueue": "true", "Policy": TopicPolicy(e.ARN("sqs", name), first, second)})
		e.Subscribe(t, first, queue, rawDelivery)
		e.Subscribe(t, second, queue, rawDelivery)

		e.PublishWith(t, first, fifoMessage("first", "g", "d"))
		wantDelivered(t, e, queue, "first")

		e.PublishWith(t, second, fifoMessage("second", "g", "d"))
		e.WantNoMessage(t, queue)
	})

	s.SimulatedTime().Local("LastsFiveMinutesFromOriginal", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)
		queue := subscribeStandardQueue(t, e, topic)
		e.PublishWith(t, topic, fifoMessage("original", "g", "d"))

		time.Sleep(5*time.Minute - time.Second)
		e.PublishWith(t, topic, fifoMessage("duplicate", "g", "d"))

		time.Sleep(2 * time.Second)
		e.PublishWith(t, topic, fifoMessage("new", "g", "d"))

		e.WantMessages(t, queue, "original", "new")
	})

	s.Local("RecreatedTopicForgetsIDs", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for _, message := range []string{"first", "second"} {
			topic := e.CreateNamedTopic(t, "t.fifo", Attributes{"FifoTopic": "true", "ContentBasedDeduplication": "true"})
			e.Subscribe(t, topic, queue, rawDelivery)
			e.PublishWith(t, topic, fifoMessage(message, "g", "d"))
			deleteTopic(t, e, topic)
		}

		e.WantMessages(t, queue, "first", "second")
	})
}

func TestFIFODeduplicationByContent(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("IgnoresSubjectAndAttributes", SNSReference("Publish"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, deduplicateByContent)
		queue := subscribeStandardQueue(t, e, topic)

		e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), MessageGroupId: new("g")})
		e.PublishWith(t, topic, sns.PublishInput{
			Message:           new("m"),
			MessageGroupId:    new("g"),
			Subject:           new("s"),
			MessageAttributes: messageAttributes{"a": stringValue("v")},
		})

		wantDelivered(t, e, queue, "m")
	})

	s.Portable("ExplicitIDOverridesAndMatchesDigest", SNSReference("Publish"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, deduplicateByContent)
		queue := subscribeStandardQueue(t, e, topic)

		e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), MessageGroupId: new("g")})
		e.PublishWith(t, topic, fifoMessage("m", "g", "d"))
		e.PublishWith(t, topic, fifoMessage("other", "g", sha256Hex("m")))

		wantDelivered(t, e, queue, "m", "m")
	})

	s.Portable("CanBeEnabledLater", AWSTest("sns__sqs/fifo_missing_dedup_id_rejected_until_content_based_dedup_enabled"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, Attributes{"ContentBasedDeduplication": "false"})
		queue, _ := e.SubscribeNewQueue(t, topic, rawDelivery)

		setTopicAttribute(t, e, topic, "ContentBasedDeduplication", "true")
		e.WantTopicAttributes(t, topic, deduplicateByContent)

		e.PublishWith(t, topic, sns.PublishInput{Message: new("single"), MessageGroupId: new("g")})
		publishEntries(t, e, topic, batchEntry("a", sns.PublishInput{Message: new("batched"), MessageGroupId: new("g")}))
		wantDelivered(t, e, queue, "single", "batched")
	})

	repeated := sns.PublishInput{Message: new("m"), MessageGroupId: new("g")}

	s.Action("PublishBatch").Portable("FindsDuplicateWithinBatch", AWSTest(
		"sns/publish_batch_content_based_dedup_collapses_duplicate_bodies_in_one_call",
	), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, deduplicateByContent)
		queue, _ := e.SubscribeNewQueue(t, topic, rawDelivery)
		other := sns.PublishInput{Message: new("other"), MessageGroupId: new("g")}

		publishEntries(t, e, topic, batchEntry("a", repeated), batchEntry("b", repeated), batchEntry("c", other))

		wantDelivered(t, e, queue, "m", "other")
	})

	s.Action("PublishBatch").Portable("AnswersDuplicateWithinBatchLikeOriginal", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, deduplicateByContent)
		queue := subscribeStandardQueue(t, e, topic)

		results := publishEntries(t, e, topic, batchEntry("a", repeated), batchEntry("b", repeated))

		WantEqual(t, "the duplicate's MessageId", results[1].MessageId, results[0].MessageId)
		wantDelivered(t, e, queue, "m")
	})
}

func TestFIFODeduplicationScope(t *testing.T) {
	s := SNS(t, "Publish")

	groupScope := Attributes{"FifoThroughputScope": "MessageGroup"}
	groupScopeQueue := Attributes{"FifoQueue": "true", "DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}

	s.Portable("MessageGroupScopeSeparatesGroups", SNSReference("Publish"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, groupScope)
		queue := subscribeStandardQueue(t, e, topic)

		e.PublishWith(t, topic, fifoMessage("original", "g", "d"))
		e.PublishWith(t, topic, fifoMessage("other group", "h", "d"))
		e.PublishWith(t, topic, fifoMessage("duplicate", "g", "d"))

		wantDelivered(t, e, queue, "original", "other group")
	})

	s.Portable("MessageGroupScopeHoldsForConcurrentPublishers", AWSTest(
		"sns/fifo_message_group_dedup_scope_holds_per_group_under_concurrent_publishers",
	), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, groupScope)
		e.WantTopicAttributes(t, topic, groupScope)
		queue := e.CreateQueueFor(t, topic, groupScopeQueue)
		e.Subscribe(t, topic, queue, rawDelivery)

		var publishers [][]sns.PublishInput
		want := map[string][]string{}
		for _, group := range numberedNames("g", 10) {
			publishers = append(publishers, []sns.PublishInput{fifoMessage("first", group, "d"), fifoMessage("second", group, "d"), fifoMessage("third", group, "d")})
			want[group] = []string{"first"}
		}
		publishConcurrently(t, e, topic, publishers)

		WantEqual(t, "the groups", bodiesByGroup(consume(t, e, queue, len(want))), want)
	})

	s.Portable("CanBeNarrowedFromTopicToMessageGroup", AWSTest(
		"sns/fifo_throughput_scope_message_group_narrows_the_deduplication_scope",
	), func(t *testing.T, e *Env) {
		topicScope := Attributes{"FifoThroughputScope": "Topic"}
		topic := e.CreateFIFOTopic(t, topicScope)
		e.WantTopicAttributes(t, topic, topicScope)
		queue := e.CreateQueueFor(t, topic, groupScopeQueue)
		e.Subscribe(t, topic, queue, rawDelivery)

		e.PublishWith(t, topic, fifoMessage("original", "g", "before"))
		e.PublishWith(t, topic, fifoMessage("other group", "h", "before"))
		wantDelivered(t, e, queue, "original")
		e.WantCounts(t, queue, Counts{})

		setTopicAttribute(t, e, topic, "FifoThroughputScope", "MessageGroup")
		e.WantTopicAttributes(t, topic, groupScope)

		e.PublishWith(t, topic, fifoMessage("original", "g", "after"))
		e.PublishWith(t, topic, fifoMessage("other group", "h", "after"))
		e.PublishWith(t, topic, fifoMessage("duplicate", "g", "after"))
		WantEqual(t, "the groups", bodiesByGroup(consume(t, e, queue, 2)), map[string][]string{"g": {"original"}, "h": {"other group"}})
	})
}
