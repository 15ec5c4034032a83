package sns_test

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

// snsHeaders returns the request's headers that start with x-amz-sns-, without that prefix.
func (p post) snsHeaders() map[string]string {
	headers := map[string]string{}
	for name := range p.header {
		if rest, ok := strings.CutPrefix(strings.ToLower(name), "x-amz-sns-"); ok {
			headers[rest] = p.header.Get(name)
		}
	}
	return headers
}

// AWS's tests subscribe HTTPS endpoints. These cases use HTTP, which differs only in the transport.
func TestHTTPDelivery(t *testing.T) {
	s := SNS(t, "Publish")

	s.Local("StartsAfterConfirmation", AWSTest(
		"sns/https_subscription_receives_nothing_until_confirmed_then_gets_the_notification",
		"sns/https_raw_message_delivery_posts_the_bare_body_with_the_rawdelivery_header",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		endpoint := startSubscriber(t, e)
		subscription := subscribeEndpoint(t, e, topic, "http", endpoint.url)

		request := endpoint.next(t)
		confirmation := decodeEnvelope(t, request.body)
		WantEqual(t, "the confirmation's headers", request.snsHeaders(), map[string]string{
			"message-type": "SubscriptionConfirmation",
			"message-id":   confirmation.MessageID,
			"topic-arn":    topic.ARN,
		})
		WantEqual(t, "Type", confirmation.Type, "SubscriptionConfirmation")
		WantEqual(t, "TopicArn", confirmation.TopicARN, topic.ARN)
		WantEqual(t, "SubscribeURL", confirmation.SubscribeURL, e.URL+"/?Action=ConfirmSubscription&TopicArn="+topic.ARN+"&Token="+confirmation.Token)
		e.WantSuccess(t, verifySignature(t, e, confirmation, x509.SHA1WithRSA))

		e.WantSubscriptionAttributes(t, subscription, Attributes{"PendingConfirmation": "true"})
		e.Publish(t, topic, "too early")

		confirmed, err := e.SNS.ConfirmSubscription(t.Context(), &sns.ConfirmSubscriptionInput{TopicArn: &topic.ARN, Token: &confirmation.Token})
		e.WantSuccess(t, err)
		WantEqual(t, "SubscriptionArn", confirmed.SubscriptionArn, &subscription)
		e.WantSubscriptionAttributes(t, subscription, Attributes{"PendingConfirmation": "false"})

		id := aws.ToString(e.Publish(t, topic, "m").MessageId)

		request = endpoint.next(t)
		notification := decodeEnvelope(t, request.body)
		WantEqual(t, "the notification's headers", request.snsHeaders(), map[string]string{
			"message-type":     "Notification",
			"message-id":       id,
			"topic-arn":        topic.ARN,
			"subscription-arn": subscription,
		})
		wantNotification(t, e, notification, subscription, envelope{MessageID: id, TopicARN: topic.ARN, Message: "m"})
		e.WantSuccess(t, verifySignature(t, e, notification, x509.SHA1WithRSA))
	})

	s.Local("PostsRawMessageWithoutAttributes", AWSTest(
		"sns/https_raw_message_delivery_posts_the_bare_body_with_the_rawdelivery_header",
		"sns/raw_message_delivery_drops_message_attributes_for_an_https_subscriber_but_keeps_them_for_sqs",
	), func(t *testing.T, e *Env) {
		topic, queue := topicWithQueue(t, e, rawDelivery)
		endpoint := startSubscriber(t, e)
		subscription := endpoint.subscribeAndConfirm(t, e, topic)
		setSubscriptionAttribute(t, e, subscription, "RawMessageDelivery", "true")
		e.WantSubscriptionAttributes(t, subscription, rawDelivery)

		var otherHeaders []http.Header
		for _, attributes := range []messageAttributes{nil, {"s": stringValue("v"), "n": numberValue("7")}} {
			out := e.PublishWith(t, topic, sns.PublishInput{Message: new("m"), MessageAttributes: attributes})

			wantQueueMessageAttributes(t, wantDelivered(t, e, queue, "m")[0], attributes)
			request := endpoint.next(t)
			WantEqual(t, "the body", request.body, "m")
			WantEqual(t, "the headers", request.snsHeaders(), map[string]string{
				"message-type":     "Notification",
				"message-id":       aws.ToString(out.MessageId),
				"topic-arn":        topic.ARN,
				"subscription-arn": subscription,
				"rawdelivery":      "true",
			})

			header := request.header.Clone()
			header.Del("X-Amz-Sns-Message-Id")
			otherHeaders = append(otherHeaders, header)
		}

		WantEqual(t, "the headers of a message with attributes", otherHeaders[1], otherHeaders[0])
	})
}

func TestHTTPRetries(t *testing.T) {
	s := SNS(t, "Publish").SimulatedTime()

	// If there are retries at all, AWS sometimes makes more attempts than the policy asks for.
	for _, tt := range []struct {
		name        string
		evidence    Evidence
		retries     int
		minAttempts int
	}{
		{
			name:        "DeadLettersWithoutRetry",
			evidence:    AWSTest("sns/https_subscription_with_a_zero_retry_delivery_policy_attempts_a_failing_notification_exactly_once"),
			retries:     0,
			minAttempts: 1,
		},
		{
			name:        "DeadLettersAfterOneRetry",
			evidence:    AWSTest("sns/https_subscription_with_a_zero_retry_delivery_policy_attempts_a_failing_notification_exactly_once"),
			retries:     1,
			minAttempts: 2,
		},
		{
			name:        "DeadLettersAfterSeveralRetries",
			evidence:    AWSTest("sns/https_endpoint_failing_with_500_is_retried_then_dead_lettered"),
			retries:     2,
			minAttempts: 2,
		},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			topic := e.CreateTopic(t, nil)
			endpoint := startSubscriber(t, e)
			subscription := endpoint.subscribeAndConfirm(t, e, topic)
			deadLetters := addDeadLetterQueue(t, e, topic, subscription)

			retries := fmt.Sprintf(`"numRetries":%d,`, tt.retries)
			setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"healthyRetryPolicy":{`+retries+`"minDelayTarget":1,"maxDelayTarget":1,`+
				`"numNoDelayRetries":0,"numMinDelayRetries":0,"numMaxDelayRetries":0,"backoffFunction":"linear"}}`)
			WantMatch(t, "EffectiveDeliveryPolicy", e.SubscriptionAttributes(t, subscription)["EffectiveDeliveryPolicy"], ".*"+retries+".*")

			endpoint.failing.Store(true)
			out := e.Publish(t, topic, "failed")
			time.Sleep(10 * time.Second)

			want := envelope{MessageID: aws.ToString(out.MessageId), TopicARN: topic.ARN, Message: "failed"}
			wantNotification(t, e, consumeEnvelopes(t, e, deadLetters, 1)[0], subscription, want)
			attempts := len(endpoint.posts)
			if attempts < tt.minAttempts || attempts > 1+tt.retries {
				t.Errorf("the endpoint received %d attempts; want %d to %d", attempts, tt.minAttempts, 1+tt.retries)
			}
			for range attempts {
				wantNotification(t, e, endpoint.nextEnvelope(t), subscription, want)
			}

			endpoint.failing.Store(false)
			e.Publish(t, topic, "accepted")
			time.Sleep(10 * time.Second)

			WantEqual(t, "Message", endpoint.nextEnvelope(t).Message, "accepted")
			e.WantNoMessage(t, deadLetters)
		})
	}
}
