package sns_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

func TestRedrivePolicyAttribute(t *testing.T) {
	s := SNS(t, "SetSubscriptionAttributes")
	roundTrip := AWSTest("sns/subscription_redrive_policy_round_trip_and_replace")

	s.Portable("SetsAndReplacesTargetThatDoesNotExist", roundTrip, func(t *testing.T, e *Env) {
		subscription := newSubscription(t, e, rawDelivery)
		e.WantSubscriptionAttributes(t, subscription, Attributes{"RedrivePolicy": Absent})

		for range 2 {
			policy := redriveTo(e.MissingQueue().ARN)
			setSubscriptionAttribute(t, e, subscription, "RedrivePolicy", policy)
			wantSubscriptionJSON(t, e, subscription, "RedrivePolicy", policy)
		}

		e.WantSubscriptionAttributes(t, subscription, rawDelivery)
	})

	s.Portable("EmptyValueDoesNotRemovePolicy", roundTrip, func(t *testing.T, e *Env) {
		subscription := newSubscription(t, e, Attributes{"RedrivePolicy": redriveTo(e.MissingQueue().ARN)})

		wantSetRejected(t, e, subscription, "RedrivePolicy", "", "RedrivePolicy: missing required value")
	})

	s.Portable("AbsentValueRemovesPolicy", Inferred, func(t *testing.T, e *Env) {
		subscription := newSubscription(t, e, Attributes{"RedrivePolicy": redriveTo(e.MissingQueue().ARN)})

		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("RedrivePolicy"),
		})
		e.WantSuccess(t, err)

		e.WantSubscriptionAttributes(t, subscription, Attributes{"RedrivePolicy": Absent})
	})

	for _, row := range []struct {
		name        string
		evidence    Evidence
		fifoTopic   bool
		queueSuffix string
		policy      func(*Env, Topic) string
		reason      string
		local       bool
	}{
		{
			name:     "RejectsMaxReceiveCount",
			evidence: Inferred,
			policy:   func(e *Env, _ Topic) string { return RedrivePolicy(e.MissingQueue(), 5) },
			reason:   "invalid JSON. Attribute maxReceiveCount is unknown.",
		},
		{
			name:     "RejectsTopicAsTarget",
			evidence: AWSTest("sns/subscription_redrive_policy_non_sqs_target_rejected"),
			policy:   func(_ *Env, topic Topic) string { return redriveTo(topic.ARN) },
			reason:   "deadLetterTargetArn must be a SQS queue",
		},
		{
			name:     "RejectsTargetInOtherRegion",
			evidence: SNSGuide("sns-dead-letter-queues"),
			policy:   func(e *Env, _ Topic) string { return redriveTo(inOtherRegion(e, e.MissingQueue().ARN)) },
			reason:   "deadLetterTargetArn must be in the same region as the subscription",
		},
		{
			name:     "RejectsTargetInOtherAccount",
			evidence: SNSGuide("sns-dead-letter-queues"),
			local:    true,
			policy:   func(*Env, Topic) string { return redriveTo("arn:aws:sqs:us-east-1:" + foreignAccount + ":dead") },
			reason:   "deadLetterTargetArn must belong to the same account as the subscription",
		},
		{
			name:        "RejectsStandardTargetForFIFOQueue",
			evidence:    recorded("test_validations_for_fifo"),
			fifoTopic:   true,
			queueSuffix: ".fifo",
			policy:      func(e *Env, _ Topic) string { return redriveTo(e.MissingQueue().ARN) },
			reason:      "must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic.",
		},
		{
			name:      "RejectsFIFOTargetForStandardQueue",
			evidence:  Inferred,
			fifoTopic: true,
			policy:    func(e *Env, _ Topic) string { return redriveTo(e.MissingQueue().ARN + ".fifo") },
			reason:    "…",
		},
	} {
		localIf(s, row.local)(row.name, row.evidence, func(t *testing.T, e *Env) {
			topic := createTopicOfType(t, e, row.fifoTopic, nil)
			subscription := subscribeEndpoint(t, e, topic, "sqs", e.MissingQueue().ARN+row.queueSuffix)

			wantSetRejected(t, e, subscription, "RedrivePolicy", row.policy(e, topic), "RedrivePolicy: "+row.reason)
		})

		localIf(s.Action("Subscribe"), row.local)("Subscribe"+row.name, Inferred, func(t *testing.T, e *Env) {
			topic := createTopicOfType(t, e, row.fifoTopic, nil)
			attributes := Attributes{"RedrivePolicy": row.policy(e, topic)}

			wantSubscribeRejected(t, e, topic, "sqs", e.MissingQueue().ARN+row.queueSuffix, attributes, "RedrivePolicy: "+row.reason)
		})
	}
}
