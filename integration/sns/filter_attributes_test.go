package sns_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

// attributeFilter returns the attributes of a raw subscription that filters on message attributes.
func attributeFilter(policy string) Attributes {
	return Attributes{"RawMessageDelivery": "true", "FilterPolicy": policy}
}

// attributeMatch is a policy with the attributes of the messages that it delivers and withholds.
type attributeMatch struct {
	name      string
	evidence  Evidence
	policy    string
	delivered []messageAttributes
	withheld  []messageAttributes
}

func (m attributeMatch) run(s Suite) {
	s.Portable(m.name, m.evidence, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, attributeFilter(m.policy))
		e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicy": m.policy})

		var bodies []string
		for _, attributes := range slices.Concat(m.withheld, m.delivered) {
			body := fmt.Sprint(asTexts(attributes)) // so that a failure shows the attributes
			e.PublishWith(t, topic, sns.PublishInput{Message: &body, MessageAttributes: attributes})
			bodies = append(bodies, body)
		}

		wantDelivered(t, e, queue, bodies[len(m.withheld):]...)
		e.WantCounts(t, queue, Counts{})
	})
}

// eachString returns one set of attributes for each value of a String attribute.
func eachString(name string, values ...string) (all []messageAttributes) {
	for _, value := range values {
		all = append(all, messageAttributes{name: stringValue(value)})
	}
	return all
}

func TestAttributeFilterOnStrings(t *testing.T) {
	s := SNS(t, "Publish")

	operators := AWSTest("sns/filter_policy_string_operators_decide_delivery")

	for _, tt := range []attributeMatch{
		{
			name: "MatchesExactValue",
			evidence: AWSTest(
				"sns/subscription_filter_policy_delivery",
				"sns/filter_policy_scopes_delivery_and_lifting_it_restores_delivery",
			),
			policy:    `{"a":["x"]}`,
			delivered: eachString("a", "x"),
			withheld:  eachString("a", "y"),
		},
		{
			name:      "MatchesPrefix",
			evidence:  operators,
			policy:    `{"a":[{"prefix":"ab"}]}`,
			delivered: eachString("a", "abc", "abd"),
			withheld:  eachString("a", "ABC", "xbc"),
		},
		{
			name:      "MatchesSuffix",
			evidence:  operators,
			policy:    `{"a":[{"suffix":"-1"}]}`,
			delivered: eachString("a", "a-1", "b-1"),
			withheld:  eachString("a", "a-2"),
		},
		{
			name:      "MatchesIgnoringCase",
			evidence:  operators,
			policy:    `{"a":[{"equals-ignore-case":"abc"}]}`,
			delivered: eachString("a", "abc", "ABC"),
			withheld:  eachString("a", "abd"),
		},
		{
			name:      "MatchesWildcard",
			evidence:  operators,
			policy:    `{"a":[{"wildcard":"*-b-*"}]}`,
			delivered: eachString("a", "a-b-c", "x-b-z"),
			withheld:  eachString("a", "A-B-C", "a-y-c"),
		},
		{
			name:      "MatchesAnythingButPrefix",
			evidence:  operators,
			policy:    `{"a":[{"anything-but":{"prefix":"ab"}}]}`,
			delivered: eachString("a", "ABC", "xbc"),
			withheld:  eachString("a", "abc"),
		},
		{
			name:      "MatchesAnythingButList",
			evidence:  AWSTest("sns/filter_policy_exists_false_and_anything_but_decide_delivery"),
			policy:    `{"a":[{"anything-but":["x","y"]}]}`,
			delivered: eachString("a", "z"),
			withheld:  eachString("a", "x"),
		},
		{
			name:      "MatchesCIDR",
			evidence:  AWSTest("sns/filter_policy_cidr_matches_ip_address_attributes"),
			policy:    `{"a":[{"cidr":"10.0.1.0/24"}]}`,
			delivered: eachString("a", "10.0.1.7", "10.0.1.255"),
			withheld:  eachString("a", "10.0.0.7", "10.0.10.7"),
		},
		{
			name:      "MatchesLabeledString",
			evidence:  Inferred,
			policy:    `{"a":["x"]}`,
			delivered: []messageAttributes{{"a": typedValue("String.label", "x")}},
		},
		{
			name:     "DoesNotReadStringAsBoolean",
			evidence: Inferred,
			policy:   `{"a":[true]}`,
			withheld: []messageAttributes{{"a": stringValue("true")}},
		},
		{
			name:     "DoesNotReadStringAsArray",
			evidence: Inferred,
			policy:   `{"a":["x"]}`,
			withheld: []messageAttributes{{"a": stringValue(`["x"]`)}},
		},
		{
			name:      "MatchesQuoteEscapedOnce",
			evidence:  Inferred,
			policy:    `{"a":["q\"b\\"]}`,
			delivered: []messageAttributes{{"a": stringValue(`q"b\`)}},
		},
		{
			name:      "MatchesQuoteEscapedTwice",
			evidence:  Inferred,
			policy:    `{"a":["q\\\"b\\\\"]}`,
			delivered: []messageAttributes{{"a": stringValue(`q"b\`)}},
		},
		{
			name:      "MatchesPrefixEscapedTwice",
			evidence:  Inferred,
			policy:    `{"a":[{"prefix":"q\\\""}]}`,
			delivered: []messageAttributes{{"a": stringValue(`q"b`)}},
		},
	} {
		tt.run(s)
	}
}

func TestAttributeFilterOnOtherTypes(t *testing.T) {
	s := SNS(t, "Publish")

	typing := AWSTest("sns/filter_policy_numeric_operator_ignores_a_string_typed_attribute")

	for _, tt := range []attributeMatch{
		{
			name:      "ComparesOnlyNumbers",
			evidence:  typing,
			policy:    `{"a":[{"numeric":[">",10]}]}`,
			delivered: []messageAttributes{{"a": numberValue("20")}},
			withheld:  []messageAttributes{{"a": numberValue("5")}, {"a": stringValue("20")}},
		},
		{
			name:      "MatchesDigitsOnlyAsString",
			evidence:  typing,
			policy:    `{"a":["100"]}`,
			delivered: eachString("a", "100"),
			withheld:  []messageAttributes{{"a": numberValue("100")}},
		},
		{
			name:     "DoesNotReadStringAsNumber",
			evidence: Inferred,
			policy:   `{"a":[100,{"numeric":[">",1]}]}`,
			withheld: []messageAttributes{{"a": stringValue("100")}},
		},
		{
			name:      "MatchesNumberByValue",
			evidence:  Inferred,
			policy:    `{"a":[100]}`,
			delivered: []messageAttributes{{"a": numberValue("1.0e2")}},
		},
		{
			name:      "ComparesLabeledNumber",
			evidence:  Inferred,
			policy:    `{"a":[{"numeric":[">",1]}]}`,
			delivered: []messageAttributes{{"a": typedValue("Number.java.lang.Long", "2")}},
		},
		{
			name:      "MatchesElementOfArrayButNotOfBinary",
			evidence:  AWSTest("sns/string_array_message_attribute_matches_a_member_and_binary_is_ignored"),
			policy:    `{"a":["x"]}`,
			delivered: []messageAttributes{{"a": arrayValue(`["w", "x"]`)}},
			withheld:  []messageAttributes{{"a": arrayValue(`["w", "y"]`)}, {"a": binaryValue(`["w", "x"]`)}},
		},
		{
			name:      "MatchesBooleanAndNullInArray",
			evidence:  Inferred,
			policy:    `{"a":[true],"b":[null]}`,
			delivered: []messageAttributes{{"a": arrayValue("[true]"), "b": arrayValue("[null]")}},
		},
		{
			name:      "ReadsScalarAsArrayOfOne",
			evidence:  Inferred,
			policy:    `{"a":[100]}`,
			delivered: []messageAttributes{{"a": arrayValue("100")}},
		},
		{
			name:      "AnythingButNeedsOneOtherElement",
			evidence:  Inferred,
			policy:    `{"a":[{"anything-but":"x"}]}`,
			delivered: []messageAttributes{{"a": arrayValue(`["x","y"]`)}},
		},
		{
			name:     "AnythingButWithholdsArrayOfExcludedElements",
			evidence: Inferred,
			policy:   `{"a":[{"anything-but":["x","y"]}]}`,
			withheld: []messageAttributes{{"a": arrayValue(`["x","y"]`)}},
		},
		{
			name:     "WithholdsMessageWithAnyMalformedArray",
			evidence: Inferred,
			policy:   `{"a":["x"]}`,
			withheld: []messageAttributes{{"a": stringValue("x"), "b": arrayValue("[x")}},
		},
		{
			name:     "NeverMatchesBinary",
			evidence: Inferred,
			policy:   `{"a":["x",{"exists":true}]}`,
			withheld: []messageAttributes{{"a": binaryValue("x")}},
		},
		{
			name:      "TreatsBinaryAsAbsent",
			evidence:  Inferred,
			policy:    `{"a":[{"exists":false}]}`,
			delivered: []messageAttributes{{"a": binaryValue("x"), "b": stringValue("x")}},
		},
	} {
		tt.run(s)
	}
}

func TestAttributeFilterKeys(t *testing.T) {
	s := SNS(t, "Publish")

	logic := AWSTest("sns/filter_policy_or_and_cross_key_conjunction_decide_delivery")
	both := func(a, b string) messageAttributes {
		return messageAttributes{"a": stringValue(a), "b": stringValue(b)}
	}

	for _, tt := range []attributeMatch{
		{
			name:      "NeedsOneValueOfEveryKey",
			evidence:  logic,
			policy:    `{"a":["w","x"],"b":["y"]}`,
			delivered: []messageAttributes{both("w", "y"), both("x", "y")},
			withheld:  []messageAttributes{both("x", "z"), both("z", "y"), both("z", "z"), {"a": stringValue("x")}},
		},
		{
			name:      "OrNeedsOneBranch",
			evidence:  logic,
			policy:    `{"$or":[{"a":["x"]},{"b":["y"]}]}`,
			delivered: []messageAttributes{both("x", "y"), both("x", "z"), both("z", "y"), {"b": stringValue("y")}},
			withheld:  []messageAttributes{both("z", "z"), {"b": stringValue("x")}},
		},
		{
			name:      "MatchesNameWithDot",
			evidence:  Inferred,
			policy:    `{"a.b":["x"]}`,
			delivered: []messageAttributes{{"a.b": stringValue("x")}},
		},
		{
			name:     "DoesNotDescendIntoArray",
			evidence: Inferred,
			policy:   `{"a.b":["x"]}`,
			withheld: []messageAttributes{{"a": arrayValue(`[{"b":"x"}]`)}},
		},
		{
			name:     "AbsentAttributeMatchesNeitherNullNorAnythingBut",
			evidence: Inferred,
			policy:   `{"a":[null,{"anything-but":"x"}]}`,
			withheld: []messageAttributes{{"b": stringValue("x")}},
		},
		{
			name:     "WithholdsMessageWithoutAttributes",
			evidence: Inferred,
			policy:   `{"a":[{"exists":false}]}`,
			withheld: []messageAttributes{{}},
		},
	} {
		tt.run(s)
	}

	s.Portable("AppliesEachSubscriptionsOwnPolicy", AWSTest(
		"sns/overlapping_filters_fan_one_message_to_every_matching_queue_and_the_deleted_topic_refuses_publish_and_listing",
		"sns/e2e_topic_fanout_filter_teardown_flow",
		"sns/filter_policy_scopes_delivery_and_lifting_it_restores_delivery",
	), func(t *testing.T, e *Env) {
		topic, unfiltered := topicWithQueue(t, e, rawDelivery)
		north, _ := e.SubscribeNewQueue(t, topic, attributeFilter(`{"area":["north","both"]}`))
		south, _ := e.SubscribeNewQueue(t, topic, attributeFilter(`{"area":["south","both"]}`))
		heavy, _ := e.SubscribeNewQueue(t, topic, attributeFilter(`{"weight":[{"numeric":[">",5]}]}`))

		messages := []string{"north 1", "south 1", "both 9", "east 6", "east 5"}
		for _, message := range messages {
			area, weight, _ := strings.Cut(message, " ")
			e.PublishWith(t, topic, sns.PublishInput{Message: &message, MessageAttributes: messageAttributes{"area": stringValue(area), "weight": numberValue(weight)}})
		}

		wantDelivered(t, e, unfiltered, messages...)
		wantDelivered(t, e, north, "north 1", "both 9")
		wantDelivered(t, e, south, "south 1", "both 9")
		wantDelivered(t, e, heavy, "both 9", "east 6")
	})
}
