package sns_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"queues/cmd/queues/server"
	. "queues/integration/internal/conformance"
)

func TestRawDelivery(t *testing.T) {
	s := SNS(t, "Publish")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		input    sns.PublishInput
	}{
		{
			name: "DeliversOnlyMessage",
			evidence: AWSTest(
				"sns/subscribe_raw_message_delivery_end_to_end",
				"sns/empty_vs_absent_message_attribute_rejected",
				"sns/publish_without_target_fails",
				"sns/publish_empty_message_fails",
			),
			input: sns.PublishInput{Message: new("m")},
		},
		{
			name:     "KeepsUnicode",
			evidence: AWSTest("sns/publish_unicode_body_preserved"),
			input:    sns.PublishInput{Message: new("東京 😀 déjà")},
		},
		{
			name: "KeepsAttributesAndOmitsSubject",
			evidence: AWSTest(
				"sns/custom_attribute_type_labels_and_string_array_survive_both_delivery_modes",
				"sns/message_attribute_value_in_the_wrong_field_for_its_data_type_rejected",
				"sns/publish_with_a_reserved_attribute_name_prefix_rejected",
			),
			input: sns.PublishInput{
				Message:           new("m"),
				Subject:           new("omitted"),
				MessageAttributes: messageAttributes{"app.s": stringValue("v"), "n": numberValue("1"), "b": binaryValue("\x00\xff"), "a": arrayValue("[1]")},
			},
		},
		{
			name:     "KeepsCustomLabels",
			evidence: AWSTest("sns/custom_attribute_type_labels_and_string_array_survive_both_delivery_modes"),
			input:    sns.PublishInput{Message: new("m"), MessageAttributes: labeledAttributes},
		},
		{
			name:     "KeepsMalformedArray",
			evidence: AWSTest("sns/custom_attribute_type_labels_and_string_array_survive_both_delivery_modes"),
			input:    sns.PublishInput{Message: new("m"), MessageAttributes: messageAttributes{"a": arrayValue("[x")}},
		},
		{
			name:     "KeepsEveryByteOfBinaryAttribute",
			evidence: AWSTest("sns/publish_binary_message_attribute_byte_preserved"),
			input:    sns.PublishInput{Message: new("m"), MessageAttributes: messageAttributes{"b": binaryValue(allByteValues())}},
		},
		{
			name:     "KeepsOptionsForSMSAndMobilePush",
			evidence: Inferred,
			input: sns.PublishInput{
				Message: new("m"),
				MessageAttributes: messageAttributes{
					"AWS.SNS.SMS.SMSType":          stringValue("Transactional"),
					"AWS.MM.SMS.OriginationNumber": stringValue("+12065550100"),
					"AWS.SNS.MOBILE.APNS.TTL":      stringValue("60"),
				},
			},
		},
		{
			name:     "KeepsNonASCIILetterInAttributeName",
			evidence: Inferred,
			input:    sns.PublishInput{Message: new("m"), MessageAttributes: messageAttributes{"café": stringValue("v")}},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			topic, queue := topicWithQueue(t, e, rawDelivery)

			input := tt.input
			input.TopicArn = &topic.ARN
			out, err := e.SNS.Publish(t.Context(), &input)
			e.WantSuccess(t, err)

			WantMatch(t, "MessageId", aws.ToString(out.MessageId), ".+")
			wantQueueMessageAttributes(t, e.WantMessages(t, queue, *input.Message)[0], input.MessageAttributes)
		})
	}

	s.Portable("AppliesOnlyToItsSubscription", AWSTest(
		"sns/raw_message_delivery_strips_the_envelope_for_only_that_subscription",
		"sns/subscribe_raw_message_delivery_end_to_end",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		rawQueue, rawSubscription := e.SubscribeNewQueue(t, topic, rawDelivery)
		WantMatch(t, "SubscriptionArn", rawSubscription, regexp.QuoteMeta(topic.ARN)+":.+")
		e.WantSubscriptionAttributes(t, rawSubscription, Attributes{"RawMessageDelivery": "true", "PendingConfirmation": "false"})

		out := e.Publish(t, topic, "m")

		e.WantMessages(t, rawQueue, "m")
		wantNotification(t, e, receiveEnvelope(t, e, queue), subscription, envelope{MessageID: aws.ToString(out.MessageId), TopicARN: topic.ARN, Message: "m"})
	})

	s.Portable("CanBeSwitchedOnAndOff", AWSTest("sns/raw_delivery_toggle_on_a_live_subscription_switches_the_delivered_format"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, nil)
		attributes := messageAttributes{"a": stringValue("v")}
		deliver := func(wantRaw bool) (received sqstypes.Message) {
			e.WantSettled(t, func() error {
				e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), MessageAttributes: attributes})
				received = consume(t, e, queue, 1)[0]
				return Diff("whether the body is raw", aws.ToString(received.Body) == "m", wantRaw)
			})
			return received
		}
		deliver(false)

		setSubscriptionAttribute(t, e, subscription, "RawMessageDelivery", "true")
		wantQueueMessageAttributes(t, deliver(true), attributes)

		setSubscriptionAttribute(t, e, subscription, "RawMessageDelivery", "false")
		received := deliver(false)
		wantQueueMessageAttributes(t, received, nil)
		got := decodeEnvelope(t, aws.ToString(received.Body))
		WantEqual(t, "Message", got.Message, "m")
		WantEqual(t, "MessageAttributes", got.MessageAttributes, asTexts(attributes))
	})

	s.Portable("SkipsMessageWithElevenAttributes", AWSTest(
		"sns/raw_delivery_to_sqs_drops_a_message_with_more_than_ten_attributes",
	), func(t *testing.T, e *Env) {
		topic, rawQueue := topicWithQueue(t, e, rawDelivery)
		queue, _ := e.SubscribeNewQueue(t, topic, nil)
		ten, eleven := manyAttributes(10, "v"), manyAttributes(11, "v")

		e.PublishWith(t, topic, sns.PublishInput{Message: new("eleven"), MessageAttributes: eleven})
		WantEqual(t, "MessageAttributes", consumeEnvelopes(t, e, queue, 1)[0].MessageAttributes, asTexts(eleven))

		e.PublishWith(t, topic, sns.PublishInput{Message: new("ten"), MessageAttributes: ten})
		WantEqual(t, "Message", receiveEnvelope(t, e, queue).Message, "ten")
		wantQueueMessageAttributes(t, wantDelivered(t, e, rawQueue, "ten")[0], ten)
	})
}

func TestQueueDelivery(t *testing.T) {
	s := SNS(t, "Publish")

	s.Portable("GivesEachMessageItsOwnID", AWSTest("sns/publish_size_limit_counts_message_attributes"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		first, second := e.Publish(t, topic, "first"), e.Publish(t, topic, "second")

		if id := aws.ToString(first.MessageId); id == aws.ToString(second.MessageId) {
			t.Errorf("both messages have the ID %q", id)
		}
	})

	s.Portable("PassesGroupIDOfStandardTopic", AWSTest(
		"sns/standard_topic_message_group_id_reaches_the_queue_as_its_message_group_id",
		"sns/standard_topic_rejects_fifo_dedup_id",
		"sns/fifo_message_group_id_validation",
	), func(t *testing.T, e *Env) {
		topic, rawQueue := topicWithQueue(t, e, rawDelivery)
		queue, _ := e.SubscribeNewQueue(t, topic, nil)

		for want, input := range map[string]sns.PublishInput{
			"g":    {Message: new("m"), MessageGroupId: new("g")},
			Absent: {Message: new("m")},
		} {
			WantEqual(t, "SequenceNumber of Publish with the group "+want, e.PublishWith(t, topic, input).SequenceNumber, nil)
			publishEntries(t, e, topic, batchEntry("a", input))

			for _, message := range slices.Concat(wantDelivered(t, e, rawQueue, "m", "m"), consume(t, e, queue, 2)) {
				wantMessageIDs(t, message, want, Absent)
			}
		}
	})

	s.Portable("PassesTraceHeader", recorded("test_publish_sqs_from_sns_with_xray_propagation"), func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)
		const trace = "Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1"

		_, err := e.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("m")},
			sns.WithAPIOptions(smithyhttp.SetHeaderValue("X-Amzn-Trace-Id", trace)))
		e.WantSuccess(t, err)

		WantEqual(t, "AWSTraceHeader", e.ReceiveOne(t, queue).Attributes["AWSTraceHeader"], trace)
	})

	s.Portable("SendsAsServiceRole", Inferred, func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)

		e.Publish(t, topic, "m")

		WantMatch(t, "SenderId", e.ReceiveOne(t, queue).Attributes["SenderId"], "AROA[A-Z0-9]+:AWS-CLOUDCAST")
	})

	s.SimulatedTime().Portable("AppliesDelayOfQueue", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue := e.CreateQueueFor(t, topic, Attributes{"DelaySeconds": "5"})
		e.Subscribe(t, topic, queue, rawDelivery)

		e.Publish(t, topic, "m")
		e.WantNoMessage(t, queue)

		time.Sleep(5 * time.Second)
		e.WantMessages(t, queue, "m")
	})

	s.Local("ReachesQueueInAnotherRegion", AWSTest("sns/cross_region_sqs_subscription_delivers_with_the_topic_region_envelope"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		abroad := e.As(t, e.Account, foreignRegion)
		queue := abroad.CreateQueueFor(t, topic, nil)
		abroad.WantQueueAttributes(t, queue, Attributes{"QueueArn": abroad.ARN("sqs", queue.Name)})
		subscription := e.Subscribe(t, topic, queue, nil)

		out := e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), Subject: new("s")})

		want := envelope{MessageID: aws.ToString(out.MessageId), TopicARN: topic.ARN, Message: "m", Subject: "s"}
		wantNotification(t, e, receiveEnvelope(t, abroad, queue), subscription, want)

		// The subscription belongs to the topic's region.
		WantMatch(t, "SubscriptionArn", subscription, topic.ARN+":"+UUIDPattern)
		wantSubscriptions(t, e, topic, subscription)
		WantEqual(t, "Endpoint", subscriptionsOf(t, e, topic)[0].Endpoint, &queue.ARN)
		listed, err := abroad.SNS.ListSubscriptions(t.Context(), &sns.ListSubscriptionsInput{})
		e.WantSuccess(t, err)
		WantEqual(t, "the subscriptions in the queue's region", listed.Subscriptions, nil)
	})
}

// withPolicyChecks starts a server with access keys, because a server without keys ignores policies.
func withPolicyChecks(t *testing.T, e *Env) *Env {
	t.Helper()
	path := filepath.Join(t.TempDir(), "keys.yaml")
	keys := fmt.Sprintf("principals:\n- {name: root, account: %q, keys: [{id: ROOT, secret: secret}]}\n", e.Account)
	e.WantSuccess(t, os.WriteFile(path, []byte(keys), 0o600))

	return e.StartServer(t, server.Config{Keys: path}).WithKey(t, "ROOT", "secret")
}

func TestDeliveryUnderQueuePolicy(t *testing.T) {
	s := SNS(t, "Publish")

	const snsSends = `"Principal":{"Service":"sns.amazonaws.com"},"Action":"sqs:SendMessage"`
	allowIf := func(queue Queue, condition string) string {
		return fmt.Sprintf(`{"Effect":"Allow",%s,"Resource":%q,"Condition":%s}`, snsSends, queue.ARN, condition)
	}
	setStatements := func(t *testing.T, e *Env, queue Queue, statements ...string) {
		t.Helper()
		policy := Attributes{"Policy": `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`}
		e.SetQueueAttributes(t, queue, policy)
		e.WantQueueAttributes(t, queue, policy)
	}

	s.Local("ChecksSourceAccount", AWSTest("sns/queue_policy_source_account_condition_decides_delivery"), func(t *testing.T, e *Env) {
		e = withPolicyChecks(t, e)
		topic, queue := topicWithQueue(t, e, rawDelivery)

		setStatements(t, e, queue, allowIf(queue, `{"StringEquals":{"aws:SourceAccount":"`+foreignAccount+`"}}`))
		e.Publish(t, topic, "denied")

		setStatements(t, e, queue, allowIf(queue, `{"StringEquals":{"aws:SourceAccount":"`+e.Account+`"}}`))
		e.Publish(t, topic, "allowed")

		e.WantMessages(t, queue, "allowed")
	})

	s.Local("ChecksSourceARN", AWSTest("sns/queue_policy_source_arn_of_another_topic_withholds_delivery"), func(t *testing.T, e *Env) {
		e = withPolicyChecks(t, e)
		topic, queue := topicWithQueue(t, e, rawDelivery)
		otherTopic, otherQueue := topicWithQueue(t, e, rawDelivery)
		e.WantSubscriptionAttributes(t, e.Subscribe(t, otherTopic, queue, rawDelivery), Attributes{"PendingConfirmation": "false"})

		e.Publish(t, otherTopic, "other topic")
		e.Publish(t, topic, "own topic")
		wantDelivered(t, e, otherQueue, "other topic")
		wantDelivered(t, e, queue, "own topic")

		setStatements(t, e, queue, allowIf(queue, fmt.Sprintf(`{"ArnEquals":{"aws:SourceArn":[%q,%q]}}`, topic.ARN, otherTopic.ARN)))
		e.Publish(t, otherTopic, "now allowed")
		wantDelivered(t, e, queue, "now allowed")
	})

	s.Local("DeadLettersWhileExplicitlyDenied", AWSTest(
		"sns__sqs/sns_sqs_queue_policy_deny_suppresses_delivery",
		"sns__sqs/sns_subscription_dlq_captures_the_notification_the_endpoint_policy_denied",
	), func(t *testing.T, e *Env) {
		e = withPolicyChecks(t, e)
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, rawDelivery)
		allow := allowIf(queue, `{"ArnEquals":{"aws:SourceArn":"`+topic.ARN+`"}}`)
		e.Publish(t, topic, "before")

		setStatements(t, e, queue, allow, fmt.Sprintf(`{"Sid":"NoSNS","Effect":"Deny",%s,"Resource":%q}`, snsSends, queue.ARN))
		e.Publish(t, topic, "dropped")
		deadLetters := addDeadLetterQueue(t, e, topic, subscription)
		e.Publish(t, topic, "dead-lettered")

		setStatements(t, e, queue, allow)
		e.Publish(t, topic, "after")

		wantDelivered(t, e, queue, "before", "after")
		wantDelivered(t, e, deadLetters, "dead-lettered")
		e.WantCounts(t, queue, Counts{})
	})
}
