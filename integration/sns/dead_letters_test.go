package sns_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

// addDeadLetterQueue gives a subscription a new dead-letter queue of the topic's type.
func addDeadLetterQueue(t *testing.T, e *Env, topic Topic, subscription string) Queue {
	t.Helper()
	var attributes Attributes
	if strings.HasSuffix(topic.Name, ".fifo") {
		attributes = Attributes{"FifoQueue": "true"}
	}
	queue := e.CreateQueueFor(t, topic, attributes)

	setSubscriptionAttribute(t, e, subscription, "RedrivePolicy", redriveTo(queue.ARN))
	e.WantSubscriptionAttributes(t, subscription, Attributes{"RedrivePolicy": redriveTo(queue.ARN)})
	return queue
}

// subscribeDeletedQueue creates a subscription whose queue is gone, and returns its dead-letter queue.
func subscribeDeletedQueue(t *testing.T, e *Env, topic Topic, attributes Attributes) (deadLetters Queue, subscription string) {
	t.Helper()
	queue, subscription := e.SubscribeNewQueue(t, topic, attributes)
	deadLetters = addDeadLetterQueue(t, e, topic, subscription)
	e.DeleteQueue(t, queue)
	return deadLetters, subscription
}

func TestDeadLetterQueue(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("GetsNoDeliveredMessage", AWSTest(
		"sns/deleted_endpoint_queue_dead_letters_each_subscription_in_its_own_format",
		"sns__sqs/sns_subscription_dlq_captures_the_notification_the_endpoint_policy_denied",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, rawDelivery)
		deadLetters := addDeadLetterQueue(t, e, topic, subscription)

		e.Publish(t, topic, "m")

		e.WantMessages(t, queue, "m")
		e.WantNoMessage(t, deadLetters)
	})

	s.Portable("GetsCopyInFormatOfItsSubscription", AWSTest(
		"sns/deleted_endpoint_queue_dead_letters_each_subscription_in_its_own_format",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		deadLetters, subscription := subscribeDeletedQueue(t, e, topic, nil)
		rawDeadLetters, _ := subscribeDeletedQueue(t, e, topic, rawDelivery)
		attributes := messageAttributes{"n": numberValue("5")}

		out := e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), Subject: new("s"), MessageAttributes: attributes})

		wantQueueMessageAttributes(t, wantDelivered(t, e, rawDeadLetters, "m")[0], attributes)
		wantNotification(t, e, consumeEnvelopes(t, e, deadLetters, 1)[0], subscription, envelope{
			MessageID:         aws.ToString(out.MessageId),
			TopicARN:          topic.ARN,
			Message:           "m",
			Subject:           "s",
			MessageAttributes: asTexts(attributes),
		})
	})

	s.Portable("GetsExactEnvelopeIfQueueNeverExisted", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		deadLetters := e.CreateQueueFor(t, topic, nil)
		subscription := e.Subscribe(t, topic, e.MissingQueue(), Attributes{"RedrivePolicy": redriveTo(deadLetters.ARN)})

		out := e.Publish(t, topic, "m")

		received := e.ReceiveOne(t, deadLetters)
		wantBareLayout(t, e, aws.ToString(received.Body), topic, subscription, out, `"m"`)
		wantQueueMessageAttributes(t, received, nil)
	})

	s.Portable("GetsIDsAndAttributesOfRawFIFOCopy", recorded("test_publish_fifo_messages_to_dlq"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)
		deadLetters, _ := subscribeDeletedQueue(t, e, topic, rawDelivery)
		input := fifoMessage("m", "g", "d")
		input.MessageAttributes = messageAttributes{"a": stringValue("v")}

		e.PublishWith(t, topic, input)

		received := e.WantMessages(t, deadLetters, "m")[0]
		wantMessageIDs(t, received, "g", "d")
		wantQueueMessageAttributes(t, received, input.MessageAttributes)
	})

	s.Portable("MustBeFIFOForFIFOSubscription", AWSTest(
		"sns/fifo_subscription_redrive_requires_a_fifo_dlq_and_dead_letters_into_it",
	), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		standard := e.CreateQueueFor(t, topic, nil)

		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("RedrivePolicy"),
			AttributeValue:  new(redriveTo(standard.ARN)),
		})
		e.WantError(t, err, invalidParameter("RedrivePolicy: must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic."))
		e.WantSubscriptionAttributes(t, subscription, Attributes{"RedrivePolicy": Absent})

		deadLetters := addDeadLetterQueue(t, e, topic, subscription)
		e.DeleteQueue(t, queue)
		e.PublishWith(t, topic, fifoMessage("m", "g", "d"))

		received := e.ReceiveOne(t, deadLetters)
		WantEqual(t, "Message", decodeEnvelope(t, aws.ToString(received.Body)).Message, "m")
		WantEqual(t, "MessageGroupId", received.Attributes["MessageGroupId"], "g")
		e.WantNoMessage(t, standard)
	})

	s.Portable("GetsNoFilteredMessage", AWSTest("sns/filtered_out_message_is_not_dead_lettered_for_a_deleted_endpoint"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		filtered, _ := subscribeDeletedQueue(t, e, topic, Attributes{"FilterPolicy": `{"k":["v"]}`})
		unfiltered, _ := subscribeDeletedQueue(t, e, topic, rawDelivery)

		e.Publish(t, topic, "no attributes")
		e.PublishWith(t, topic, sns.PublishInput{Message: new("other value"), MessageAttributes: messageAttributes{"k": stringValue("w")}})
		e.PublishWith(t, topic, sns.PublishInput{Message: new("match"), MessageAttributes: messageAttributes{"k": stringValue("v")}})

		wantDelivered(t, e, unfiltered, "no attributes", "other value", "match")
		WantEqual(t, "Message", consumeEnvelopes(t, e, filtered, 1)[0].Message, "match")
	})

	// On AWS, the delivery could happen after the queue is created.
	s.Local("GetsNothingFromBeforeItsCreation", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		missing := e.MissingQueue()
		e.Subscribe(t, topic, e.MissingQueue(), Attributes{"RawMessageDelivery": "true", "RedrivePolicy": redriveTo(missing.ARN)})

		e.Publish(t, topic, "m")

		e.WantNoMessage(t, e.CreateNamedQueue(t, missing.Name, nil))
	})
}
