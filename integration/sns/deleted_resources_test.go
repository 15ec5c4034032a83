package sns_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestDeliveryToDeletedQueue(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("KeepsSubscriptionAndServesOtherQueues", AWSTest(
		"sns/publish_still_delivers_to_siblings_when_a_subscribed_queue_is_deleted",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, rawDelivery)
		deleted, orphan := e.SubscribeNewQueue(t, topic, nil)
		e.DeleteQueue(t, deleted)

		e.Publish(t, topic, "first")
		e.Publish(t, topic, "second")

		wantDelivered(t, e, queue, "first", "second")
		e.WantSubscriptionAttributes(t, orphan, Attributes{"PendingConfirmation": "false", "Endpoint": deleted.ARN})
		wantSubscriptions(t, e, topic, subscription, orphan)
	})

	s.SimulatedTime().Local("ResumesWithoutReplayWhenQueueIsRecreated", AWSTest(
		"sns/recreated_queue_with_the_same_name_resumes_delivery_on_the_old_subscription",
	), func(t *testing.T, e *Env) {
		topic, other := topicWithQueue(t, e, rawDelivery)
		queue, subscription := e.SubscribeNewQueue(t, topic, rawDelivery)

		e.DeleteQueue(t, queue)
		e.Publish(t, topic, "dropped")
		deadLetters := addDeadLetterQueue(t, e, topic, subscription)
		e.Publish(t, topic, "dead-lettered")

		time.Sleep(time.Minute) // until the name can be used again
		recreated := e.CreateNamedQueue(t, queue.Name, nil)
		e.Publish(t, topic, "delivered")

		e.WantQueueAttributes(t, recreated, Attributes{"QueueArn": queue.ARN})
		e.WantSubscriptionAttributes(t, subscription, Attributes{"PendingConfirmation": "false", "Endpoint": queue.ARN})
		e.WantMessages(t, recreated, "delivered")
		e.WantMessages(t, deadLetters, "dead-lettered")
		e.WantMessages(t, other, "dropped", "dead-lettered", "delivered")
	})
}

func TestPublishToDeletedTopic(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("RejectsStandardMessage", AWSTest(
		"sns/publish_to_deleted_topic_not_found",
		"sns/overlapping_filters_fan_one_message_to_every_matching_queue_and_the_deleted_topic_refuses_publish_and_listing",
		"sns/e2e_topic_fanout_filter_teardown_flow",
		"sns__sqs/sns_to_sqs_envelope_carries_the_subject_and_typed_message_attributes",
		"sns__sqs/sns_publish_batch_delivers_one_envelope_per_entry_to_the_subscribed_queue",
	), func(t *testing.T, e *Env) {
		topic, _ := topicWithQueue(t, e, rawDelivery)
		e.Publish(t, topic, "before")
		deleteTopic(t, e, topic)

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m")})
		e.WantError(t, err, noSuchTopic)

		wantTopicUnlisted(t, e, topic)
		e.Publish(t, e.CreateTopic(t, nil), "another topic")
	})

	s.Portable("RejectsFIFOMessage", AWSTest(
		"sns/fifo_topic_fans_filtered_messages_to_fifo_queues_in_group_order_and_the_deleted_topic_refuses_publish",
	), func(t *testing.T, e *Env) {
		topic, _ := fifoTopicWithQueue(t, e, rawDelivery)
		e.PublishWith(t, topic, fifoMessage("before", "g", "before"))
		deleteTopic(t, e, topic)

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})
		e.WantError(t, err, noSuchTopic)

		wantTopicUnlisted(t, e, topic)
	})

	s.Action("PublishBatch").Portable("RejectsBatch", AWSTest("sns/publish_batch_to_a_deleted_topic_not_found"), func(t *testing.T, e *Env) {
		topic, other := e.CreateTopic(t, nil), e.CreateTopic(t, nil)
		name := e.NewName()
		queue := e.CreateNamedQueue(t, name, Attributes{"Policy": TopicPolicy(e.ARN("sqs", name), topic, other)})
		e.Subscribe(t, topic, queue, nil)
		e.Subscribe(t, other, queue, nil)
		publishEntries(t, e, topic, batchOf("before")...)
		consume(t, e, queue, 1)
		deleteTopic(t, e, topic)

		_, err := e.SNS.PublishBatch(t.Context(), &sns.PublishBatchInput{TopicArn: &topic.ARN, PublishBatchRequestEntries: batchOf("a", "b")})
		e.WantError(t, err, noSuchTopic)

		publishEntries(t, e, other, batchOf("c")...)
		WantEqual(t, "TopicArn", consumeEnvelopes(t, e, queue, 1)[0].TopicARN, other.ARN)
	})
}

// wantTopicUnlisted checks that neither ListSubscriptionsByTopic nor ListTopics knows a topic.
func wantTopicUnlisted(t *testing.T, e *Env, topic Topic) {
	t.Helper()
	wantSettledError(t, e, noSuchTopic, func() error {
		_, err := e.SNS.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN})
		return err
	})

	e.WantSettled(t, func() error {
		for pages := sns.NewListTopicsPaginator(e.SNS, &sns.ListTopicsInput{}); pages.HasMorePages(); {
			page, err := pages.NextPage(t.Context())
			e.WantSuccess(t, err)
			if slices.ContainsFunc(page.Topics, func(listed types.Topic) bool { return aws.ToString(listed.TopicArn) == topic.ARN }) {
				return fmt.Errorf("ListTopics still returns %s", topic.ARN)
			}
		}
		return nil
	})
}

func TestTeardownAfterDelivery(t *testing.T) {
	s := SNS(t, "Unsubscribe")

	s.Portable("LeavesNoSubscriptionOrQueue", AWSTest(
		"sns/e2e_topic_fanout_filter_teardown_flow",
		"sns__sqs/sns_to_sqs_envelope_carries_the_subject_and_typed_message_attributes",
		"sns__sqs/sns_publish_batch_delivers_one_envelope_per_entry_to_the_subscribed_queue",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		e.Publish(t, topic, "m")
		consume(t, e, queue, 1)

		unsubscribe(t, e, subscription)
		wantNoSubscription(t, e, subscription)
		wantSubscriptions(t, e, topic)
		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("RawMessageDelivery"),
			AttributeValue:  new("true"),
		})
		e.WantError(t, err, noSuchSubscription)

		e.DeleteQueue(t, queue)
		wantSettledError(t, e, e.NoSuchQueue(), func() error {
			_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue.Name})
			return err
		})
		wantSettledError(t, e, e.NoSuchQueue(), func() error {
			_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("m")})
			return err
		})
		e.WantSettled(t, func() error {
			listed, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{QueueNamePrefix: &queue.Name})
			e.WantSuccess(t, err)
			return Diff("the listed queues", listed.QueueUrls, nil)
		})
	})
}
