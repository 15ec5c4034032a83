package sns_test

import (
	"cmp"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

func TestFilterChange(t *testing.T) {
	s := SNS(t, "SetSubscriptionAttributes")

	// The new policy admits the message that the old policy withholds.
	for _, tt := range []struct {
		name      string
		evidence  Evidence
		oldPolicy string
		newPolicy string
		matching  messageAttributes
		withheld  messageAttributes
	}{
		{
			name:      "DoesNotReplayWithheldMessage",
			evidence:  AWSTest("sns__sqs/a_message_filtered_out_at_publish_time_is_never_redelivered_when_the_policy_is_relaxed"),
			oldPolicy: `{"a":["x"]}`,
			newPolicy: `{"a":["x","y"]}`,
			matching:  messageAttributes{"a": stringValue("x")},
			withheld:  messageAttributes{"a": stringValue("y")},
		},
		{
			name: "ReplacesValue",
			evidence: AWSTest(
				"sns/filter_policy_scopes_delivery_and_lifting_it_restores_delivery",
				"sns/subscription_filter_policy_update_and_validation",
			),
			oldPolicy: `{"a":["x"]}`,
			newPolicy: `{"a":["y"]}`,
			matching:  messageAttributes{"a": stringValue("x")},
			withheld:  messageAttributes{"a": stringValue("y")},
		},
		{
			name:      "IncludesNumericBound",
			evidence:  AWSTest("sns/filter_policy_numeric_operator_boundary_decides_delivery"),
			oldPolicy: `{"a":[{"numeric":[">",100]}]}`,
			newPolicy: `{"a":[{"numeric":[">=",100]}]}`,
			matching:  messageAttributes{"a": numberValue("101")},
			withheld:  messageAttributes{"a": numberValue("100")},
		},
		{
			name:      "ReversesExists",
			evidence:  AWSTest("sns/filter_policy_exists_false_and_anything_but_decide_delivery"),
			oldPolicy: `{"a":[{"exists":false}]}`,
			newPolicy: `{"a":[{"exists":true}]}`,
			matching:  messageAttributes{"b": stringValue("x")},
			withheld:  messageAttributes{"a": stringValue("x"), "b": stringValue("x")},
		},
		{
			name:      "SelectsAnotherArrayElement",
			evidence:  AWSTest("sns/string_array_message_attribute_matches_a_member_and_binary_is_ignored"),
			oldPolicy: `{"a":["x"]}`,
			newPolicy: `{"a":["y"]}`,
			matching:  messageAttributes{"a": arrayValue(`["w","x"]`)},
			withheld:  messageAttributes{"a": arrayValue(`["w","y"]`)},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			topic, unfiltered := topicWithQueue(t, e, rawDelivery)
			queue, subscription := e.SubscribeNewQueue(t, topic, attributeFilter(tt.oldPolicy))

			e.PublishWith(t, topic, sns.PublishInput{Message: new("withheld"), MessageAttributes: tt.withheld})
			e.PublishWith(t, topic, sns.PublishInput{Message: new("matching"), MessageAttributes: tt.matching})
			wantDelivered(t, e, unfiltered, "withheld", "matching")
			wantDelivered(t, e, queue, "matching")
			e.WantCounts(t, queue, Counts{})

			_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
				SubscriptionArn: &subscription,
				AttributeName:   new("FilterPolicy"),
				AttributeValue:  &tt.newPolicy,
			})
			e.WantSuccess(t, err)

			e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicy": tt.newPolicy})
			wantDeliveredAfterChange(t, e, topic, queue, sns.PublishInput{Message: new("admitted"), MessageAttributes: tt.withheld})
		})
	}

	s.Portable("EmptyValueRestoresUnfilteredDelivery", AWSTest(
		"sns/clearing_a_filter_policy_with_an_empty_value_restores_unfiltered_delivery",
	), func(t *testing.T, e *Env) {
		topic, unfiltered := topicWithQueue(t, e, rawDelivery)
		queue, subscription := e.SubscribeNewQueue(t, topic, attributeFilter(`{"a":["x"]}`))
		other := sns.PublishInput{Message: new("m"), MessageAttributes: messageAttributes{"a": stringValue("y")}}
		e.PublishWith(t, topic, other)
		wantDelivered(t, e, unfiltered, "m")
		e.WantNoMessage(t, queue)

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", "")

		e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicy": Absent})
		wantDeliveredAfterChange(t, e, topic, queue, other)
		wantDeliveredAfterChange(t, e, topic, queue, sns.PublishInput{Message: new("m")})
	})

	s.Portable("AddsAndRemovesPolicy", AWSTest("sns/op_set_subscription_attributes_filter_policy_roundtrip"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		_, subscription := e.SubscribeNewQueue(t, topic, nil)
		e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicy": Absent})

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", `{"a":["x","y"]}`)
		setSubscriptionAttribute(t, e, subscription, "FilterPolicyScope", "MessageAttributes")
		wantStoredFilter(t, e, subscription, "MessageAttributes", `{"a":["x","y"]}`)

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", "")
		e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicy": Absent})
	})

	s.Portable("EmptyObjectClearsPolicy", AWSTest("sns/filter_policy_operator_vocabulary_round_trip"), func(t *testing.T, e *Env) {
		subscription := e.Subscribe(t, e.CreateTopic(t, nil), e.MissingQueue(), attributeFilter(`{"a":["x"]}`))

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", "{}")

		e.WantSettled(t, func() error {
			return Diff("FilterPolicy", cmp.Or(e.SubscriptionAttributes(t, subscription)["FilterPolicy"], "{}"), "{}")
		})
	})
}

func TestFilterScope(t *testing.T) {
	s := SNS(t, "SetSubscriptionAttributes")

	const flat, nested = `{"k":["v"]}`, `{"a":{"b":[{"numeric":[">",100]}]}}`
	matchingBody := sns.PublishInput{Message: new(`{"k":"v"}`)}
	matchingAttribute := sns.PublishInput{Message: new(`{"k":"other"}`), MessageAttributes: messageAttributes{"k": stringValue("v")}}

	s.Portable("SelectsEitherAttributesOrBody", AWSTest(
		"sns/filter_policy_scope_switch_on_a_live_subscription_reroutes_delivery",
		"sns__sqs/sns_filter_policy_scope_is_orthogonal_and_message_body_matches_nested_keys",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, attributeFilter(flat))

		e.PublishWith(t, topic, matchingBody)
		e.PublishWith(t, topic, matchingAttribute)
		wantDelivered(t, e, queue, *matchingAttribute.Message)

		setSubscriptionAttribute(t, e, subscription, "FilterPolicyScope", "MessageBody")
		wantStoredFilter(t, e, subscription, "MessageBody", flat)

		wantDeliveredAfterChange(t, e, topic, queue, matchingBody)
		e.PublishWith(t, topic, matchingAttribute)
		wantDeliveredAfterChange(t, e, topic, queue, matchingBody)
	})

	s.Portable("SurvivesChangeOfPolicy", AWSTest(
		"sns__sqs/sns_filter_policy_scope_is_orthogonal_and_message_body_matches_nested_keys",
	), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, bodyFilter(flat))

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", nested)
		wantStoredFilter(t, e, subscription, "MessageBody", nested)

		e.Publish(t, topic, `{"a":{"b":100}}`)
		wantDeliveredAfterChange(t, e, topic, queue, sns.PublishInput{Message: new(`{"a":{"b":150}}`)})
	})

	s.Portable("IsHiddenUntilPolicyIsSet", AWSTest("sns/filter_policy_scope_set_without_a_policy_is_hidden_until_a_policy_is_set"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		_, scopedAtSubscribe := e.SubscribeNewQueue(t, topic, Attributes{"FilterPolicyScope": "MessageBody"})
		queue, scopedLater := e.SubscribeNewQueue(t, topic, rawDelivery)
		setSubscriptionAttribute(t, e, scopedLater, "FilterPolicyScope", "MessageBody")

		for _, subscription := range []string{scopedAtSubscribe, scopedLater} {
			wantStoredFilter(t, e, subscription, Absent, Absent)
			setSubscriptionAttribute(t, e, subscription, "FilterPolicy", flat)
			wantStoredFilter(t, e, subscription, "MessageBody", flat)
		}

		e.WantSettled(t, func() error {
			e.PublishWith(t, topic, matchingAttribute)
			e.PublishWith(t, topic, matchingBody)
			return Diff("the delivered bodies", Bodies(consumeAvailable(t, e, queue)), []string{*matchingBody.Message})
		})
	})

	s.Portable("RejectsUnknownScope", AWSTest("sns/filter_policy_scope_constrains_policy_shape"), func(t *testing.T, e *Env) {
		subscription := e.Subscribe(t, e.CreateTopic(t, nil), e.MissingQueue(), attributeFilter(flat))

		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("FilterPolicyScope"),
			AttributeValue:  new("MessageHeaders"),
		})

		e.WantError(t, err, invalidParameter("FilterPolicyScope: Invalid value [MessageHeaders]. Please use either MessageBody or MessageAttributes"))
		wantStoredFilter(t, e, subscription, "MessageAttributes", flat)
	})

	s.Portable("NestedPolicyNeedsBodyScope", AWSTest("sns/filter_policy_scope_constrains_policy_shape"), func(t *testing.T, e *Env) {
		subscription := e.Subscribe(t, e.CreateTopic(t, nil), e.MissingQueue(), attributeFilter(flat))

		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("FilterPolicy"),
			AttributeValue:  new(nested),
		})
		e.WantError(t, err, invalidParameter(nestedPolicyReason))
		wantStoredFilter(t, e, subscription, "MessageAttributes", flat)

		setSubscriptionAttribute(t, e, subscription, "FilterPolicyScope", "MessageBody")
		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", nested)
		wantStoredFilter(t, e, subscription, "MessageBody", nested)
	})

	s.Portable("AttributeScopeNeedsFlatPolicy", AWSTest(
		"sns/filter_policy_scope_switch_away_from_message_body_rejected_while_policy_is_nested",
	), func(t *testing.T, e *Env) {
		subscription := e.Subscribe(t, e.CreateTopic(t, nil), e.MissingQueue(), bodyFilter(nested))

		_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("FilterPolicyScope"),
			AttributeValue:  new("MessageAttributes"),
		})
		e.WantError(t, err, invalidParameter(nestedPolicyReason))
		wantStoredFilter(t, e, subscription, "MessageBody", nested)

		setSubscriptionAttribute(t, e, subscription, "FilterPolicy", flat)
		setSubscriptionAttribute(t, e, subscription, "FilterPolicyScope", "MessageAttributes")
		wantStoredFilter(t, e, subscription, "MessageAttributes", flat)
	})
}
