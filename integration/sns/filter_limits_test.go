package sns_test

import (
	"net/http"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

// numberArray returns a JSON array of n different numbers.
func numberArray(n int) string { return "[" + numberedList(n, "%d") + "]" }

// A policy's combinations are the product, over its keys, of the number of conditions times the key's depth. The
// branches of an $or are added. A key's wildcard points are the sum of its patterns' points times their number.
func TestFilterWithinLimits(t *testing.T) {
	s := SNS(t, "Subscribe")

	vocabulary := AWSTest("sns/filter_policy_operator_vocabulary_round_trip")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		scope    string
		policy   string
	}{
		{
			name:     "AcceptsFiveKeysInGivenOrder",
			evidence: vocabulary,
			scope:    "MessageAttributes",
			policy:   `{"e":["y","x"],"d":[{"prefix":"p"}],"c":[{"suffix":"s"}],"b":[{"anything-but":"x"}],"a":[{"anything-but":["y","x"]}]}`,
		},
		{
			name:     "AcceptsNumericOperators",
			evidence: vocabulary,
			scope:    "MessageAttributes",
			policy:   `{"a":[{"anything-but":[1,2]}],"b":[{"numeric":[">",0,"<=",9]}],"c":[{"numeric":["=",5]}]}`,
		},
		{
			name:     "AcceptsExistsAndIgnoreCase",
			evidence: vocabulary,
			scope:    "MessageAttributes",
			policy:   `{"a":[{"exists":false}],"b":[{"exists":true}],"c":[{"equals-ignore-case":"X"}]}`,
		},
		{
			name:     "AcceptsOrBesideKey",
			evidence: vocabulary,
			scope:    "MessageAttributes",
			policy:   `{"$or":[{"c":["x"]},{"b":["y"],"a":[{"numeric":[">=",1]}]}],"d":[{"anything-but":{"prefix":"p"}}]}`,
		},
		{
			name:     "AcceptsCIDRWildcardAndNestedOperators",
			evidence: AWSTest("sns/filter_policy_unknown_operator_rejected"),
			scope:    "MessageAttributes",
			policy: `{"a":[{"cidr":"10.0.0.0/24"}],"b":[{"wildcard":"*.x"}],"c":[{"anything-but":{"wildcard":"*.y"}}],` +
				`"d":[{"prefix":{"equals-ignore-case":"P"}}],"e":[{"numeric":[">=",1,"<",2]}]}`,
		},
		{
			name:     "AcceptsFiveNestedKeys",
			evidence: AWSTest("sns/filter_policy_message_body_scope_counts_nested_leaf_keys_toward_the_key_limit"),
			scope:    "MessageBody",
			policy:   `{"a":{` + numberedList(5, `"k%d":[1]`) + `}}`,
		},
		{
			name:     "Accepts150CombinationsInBody",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"a":` + numberArray(3) + `,"b":` + numberArray(50) + `}`,
		},
		{
			name:     "Accepts150Combinations",
			evidence: AWSTest("sns/filter_policy_over_150_value_combinations_rejected"),
			scope:    "MessageAttributes",
			policy:   `{"a":` + numberArray(5) + `,"b":` + numberArray(5) + `,"c":` + numberArray(6) + `}`,
		},
		{
			name:     "Accepts144NestedCombinations",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"a":{"b":{"c":` + numberArray(4) + `},"d":` + numberArray(3) + `},"e":` + numberArray(2) + `}`,
		},
		{
			name:     "Accepts150CombinationsWithOr",
			evidence: recordedFilter("test_policy_complexity_with_or"),
			scope:    "MessageBody",
			policy:   `{"a":[1,2],"$or":[{"b":` + numberArray(70) + `},{"c":` + numberArray(5) + `}]}`,
		},
		{name: "AcceptsThreeStars", evidence: Inferred, scope: "MessageBody", policy: `{"k":[{"wildcard":"*a*b*"}]}`},
		{
			name:     "Accepts100WildcardPoints",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":["x",` + numberedList(10, `{"wildcard":"%d*"}`) + `]}`,
		},
		{
			name:     "Accepts100WildcardPointsInTwoKeys",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[` + numberedList(4, `{"wildcard":"*%d*"}`) + `],"l":[{"wildcard":"a*"},{"anything-but":1}]}`,
		},
		{name: "Accepts256KiB", evidence: Inferred, scope: "MessageAttributes", policy: `{"k":["` + letters(256<<10-10) + `"]}`},
		{
			name:     "AcceptsLongestMasksAndExactNumbers",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.0/31"},{"cidr":"::/127"},0.1,-0.0,1.50E+3,9007199254740992]}`,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			topic := e.CreateTopic(t, nil)

			out, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{
				TopicArn:   &topic.ARN,
				Protocol:   new("sqs"),
				Endpoint:   new(e.MissingQueue().ARN),
				Attributes: Attributes{"FilterPolicyScope": tt.scope, "FilterPolicy": tt.policy},
			})
			e.WantSuccess(t, err)
			wantStoredFilter(t, e, aws.ToString(out.SubscriptionArn), tt.scope, tt.policy)

			subscription := e.Subscribe(t, topic, e.MissingQueue(), Attributes{"FilterPolicyScope": tt.scope, "FilterPolicy": `{"previous":["v"]}`})
			setSubscriptionAttribute(t, e, subscription, "FilterPolicy", tt.policy)
			wantStoredFilter(t, e, subscription, tt.scope, tt.policy)
		})
	}
}

// filterRejection is a policy that both Subscribe and SetSubscriptionAttributes reject.
type filterRejection struct {
	name     string
	evidence Evidence
	scope    string
	policy   string
	reason   string
}

func (r filterRejection) run(s Suite) {
	s.Portable(r.name, r.evidence, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		wantSubscribeRejectsFilter(t, e, topic, r.scope, r.policy, r.reason)
		wantUpdateRejectsFilter(t, e, topic, r.scope, r.policy, r.reason)
	})
}

func TestFilterBeyondLimits(t *testing.T) {
	s := SNS(t, "Subscribe")

	const (
		tooManyKeys   = "FilterPolicy: Filter policy can not have more than 5 keys"
		tooComplex    = "FilterPolicy: Filter policy is too complex"
		tooManyStars  = "Wildcard complexity too high: pattern exceeds maximum allowed wildcards"
		tooManyPoints = "Wildcard complexity too high"
	)

	for _, tt := range []filterRejection{
		{
			name:     "RejectsSixKeys",
			evidence: AWSTest("sns/filter_policy_operator_vocabulary_round_trip"),
			scope:    "MessageAttributes",
			policy:   `{` + numberedList(6, `"k%d":["v"]`) + `}`,
			reason:   tooManyKeys,
		},
		{
			name:     "RejectsSixKeysInBody",
			evidence: recordedFilter("test_sub_filter_policy_nested_property_constraints").And(recordedFilter("test_policy_complexity")),
			scope:    "MessageBody",
			policy:   `{` + numberedList(6, `"k%d":[1]`) + `}`,
			reason:   tooManyKeys,
		},
		{
			name:     "RejectsSixNestedKeys",
			evidence: AWSTest("sns/filter_policy_message_body_scope_counts_nested_leaf_keys_toward_the_key_limit"),
			scope:    "MessageBody",
			policy:   `{"a":{"b":{"c":[1],"d":[1],"e":[1]},"f":[1]},"g":[1],"h":[1]}`,
			reason:   tooManyKeys,
		},
		{
			name:     "CountsKeysOfAllBranches",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"$or":[` + numberedList(6, `{"k":[%d]}`) + `]}`,
			reason:   tooManyKeys,
		},
		{
			name:     "RejectsHundredsOfBranches",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{` + numberedList(300, `"k%d":{"$or":[{"a":[1]},{"b":[1]}]}`) + `}`,
			reason:   tooManyKeys,
		},
		{
			name:     "Rejects151Conditions",
			evidence: recordedFilter("test_policy_complexity"),
			scope:    "MessageBody",
			policy:   `{"a":` + numberArray(151) + `}`,
			reason:   tooComplex,
		},
		{
			name:     "Rejects175Combinations",
			evidence: AWSTest("sns/filter_policy_over_150_value_combinations_rejected"),
			scope:    "MessageAttributes",
			policy:   `{"a":` + numberArray(5) + `,"b":` + numberArray(5) + `,"c":` + numberArray(7) + `}`,
			reason:   tooComplex,
		},
		{
			name:     "Rejects216NestedCombinations",
			evidence: recordedFilter("test_sub_filter_policy_nested_property_constraints").And(recordedFilter("test_policy_complexity")),
			scope:    "MessageBody",
			policy:   `{"a":{"b":{"c":` + numberArray(4) + `},"d":` + numberArray(3) + `},"e":` + numberArray(3) + `}`,
			reason:   tooComplex,
		},
		{
			name:     "Rejects152CombinationsWithOr",
			evidence: recordedFilter("test_policy_complexity_with_or"),
			scope:    "MessageBody",
			policy:   `{"a":[1,2],"$or":[{"b":` + numberArray(70) + `},{"c":` + numberArray(6) + `}]}`,
			reason:   tooComplex,
		},
		{
			name:     "RejectsFourStars",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"wildcard":"*a*b*c*"}]}`,
			reason:   tooManyStars,
		},
		{
			name:     "RejectsFourStarsInAnythingBut",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"anything-but":{"wildcard":"*a*b*c*"}}]}`,
			reason:   tooManyStars,
		},
		{
			name:     "CountsAnythingButAsWildcardPoint",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[` + numberedList(10, `{"wildcard":"%d*"}`) + `],"l":[{"anything-but":1}]}`,
			reason:   tooManyPoints,
		},
		{
			name:     "Rejects102WildcardPoints",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[` + numberedList(4, `{"wildcard":"*%d*"}`) + `],"l":[{"wildcard":"*a*"}]}`,
			reason:   tooManyPoints,
		},
		{
			name:     "RejectsPolicyOver256KiB",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":["ä` + letters(256<<10-11) + `"]}`,
			reason:   "FilterPolicy: must be at most 262144 bytes long in UTF-8 encoding",
		},
	} {
		tt.run(s)
	}

	s.Local("RejectsMoreThan200PoliciesPerTopic", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		const policy = `{"k":["v"]}`
		for range 200 {
			e.Subscribe(t, topic, e.MissingQueue(), Attributes{"FilterPolicy": policy})
		}
		want := Error{
			Code:         "FilterPolicyLimitExceeded",
			Status:       http.StatusForbidden,
			InferredText: "Could not complete request: filter policy quota exceeded",
		}

		_, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{
			TopicArn:   &topic.ARN,
			Protocol:   new("sqs"),
			Endpoint:   new(e.MissingQueue().ARN),
			Attributes: Attributes{"FilterPolicy": policy},
		})
		e.WantError(t, err, want)

		subscription := e.Subscribe(t, topic, e.MissingQueue(), nil)
		_, err = e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
			SubscriptionArn: &subscription,
			AttributeName:   new("FilterPolicy"),
			AttributeValue:  new(policy),
		})
		e.WantError(t, err, want)
	})
}

func TestFilterValues(t *testing.T) {
	s := SNS(t, "Subscribe")

	operands := recordedFilter("test_validate_policy_string_operators")

	for _, tt := range []filterRejection{
		{
			name:     "RejectsArrayAsPolicy",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `[]`,
			reason:   "FilterPolicy: Filter is not an object",
		},
		{
			name:     "RejectsNullAsPolicy",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `null`,
			reason:   "FilterPolicy: Filter is not an object",
		},
		{
			name:     "RejectsNestedAttributeInBranch",
			evidence: Inferred,
			scope:    "MessageAttributes",
			policy:   `{"$or":[{"a":[1]},{"a":{"b":[1]}}]}`,
			reason:   nestedPolicyReason,
		},
		{
			name:     "RejectsCIDRWithoutMask",
			evidence: operands,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.0"}]}`,
			reason:   "FilterPolicy: Malformed CIDR, one '/' required",
		},
		{
			name:     "RejectsCIDRWithTwoMasks",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.0/8/8"}]}`,
			reason:   "FilterPolicy: Malformed CIDR, one '/' required",
		},
		{
			name:     "RejectsMalformedMask",
			evidence: operands,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.0/x"}]}`,
			reason:   "FilterPolicy: Malformed CIDR, mask bits must be an integer",
		},
		{
			name:     "RejectsAddressOutOfRange",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.256/8"}]}`,
			reason:   "FilterPolicy: Nonstandard IP address: 10.0.0.256",
		},
		{
			name:     "RejectsIPv4MaskOf32Bits",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"10.0.0.0/32"}]}`,
			reason:   "FilterPolicy: IPv4 mask bits must be < 32",
		},
		{
			name:     "RejectsIPv6MaskOf128Bits",
			evidence: Inferred,
			scope:    "MessageBody",
			policy:   `{"k":[{"cidr":"::1/128"}]}`,
			reason:   "FilterPolicy: IPv6 mask bits must be < 128",
		},
	} {
		tt.run(s)
	}
}
