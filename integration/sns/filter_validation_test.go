package sns_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

const nestedPolicyReason = "Filter policy scope MessageAttributes does not support nested filter policy"

// recordedFilter cites a recording of AWS in LocalStack's tests of filter policies.
func recordedFilter(test string) Evidence {
	return LocalStackRecording("sns/test_sns_filter_policy.py", test)
}

// numberedList formats the numbers from 1 to n, and joins the results with commas.
func numberedList(n int, format string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(format, i+1)
	}
	return strings.Join(items, ",")
}

// wantSubscribeRejectsFilter checks that Subscribe fails for this reason, and creates no subscription.
func wantSubscribeRejectsFilter(t *testing.T, e *Env, topic Topic, scope, policy, reason string) {
	t.Helper()
	_, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{
		TopicArn:   &topic.ARN,
		Protocol:   new("sqs"),
		Endpoint:   new(e.MissingQueue().ARN),
		Attributes: Attributes{"FilterPolicyScope": scope, "FilterPolicy": policy},
	})

	e.WantError(t, err, invalidParameter("Attributes Reason: "+reason))
	wantSubscriptions(t, e, topic)
}

// wantUpdateRejectsFilter checks that SetSubscriptionAttributes fails for this reason, and keeps the previous policy.
func wantUpdateRejectsFilter(t *testing.T, e *Env, topic Topic, scope, policy, reason string) {
	t.Helper()
	const previous = `{"previous":["v"]}`
	subscription := e.Subscribe(t, topic, e.MissingQueue(), Attributes{"FilterPolicyScope": scope, "FilterPolicy": previous})

	_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
		SubscriptionArn: &subscription,
		AttributeName:   new("FilterPolicy"),
		AttributeValue:  &policy,
	})

	e.WantError(t, err, invalidParameter(reason))
	wantStoredFilter(t, e, subscription, scope, previous)
}

// wantStoredFilter checks a subscription's scope and policy, each of which may be [Absent].
func wantStoredFilter(t *testing.T, e *Env, subscription, scope, policy string) {
	t.Helper()
	e.WantSubscriptionAttributes(t, subscription, Attributes{"FilterPolicyScope": scope, "FilterPolicy": policy})
}

// syntaxError is a policy whose error quotes the policy and names a column.
type syntaxError struct {
	name     string
	evidence Evidence
	policy   string
	reason   string
	column   int
}

// run tries both actions and both scopes. The quoted policy and its columns have no white space.
func (se syntaxError) run(s Suite) {
	s.Portable(se.name, se.evidence, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		reason := fmt.Sprintf("FilterPolicy: %s\n at [Source: (String)\"%s\"; line: 1, column: %d]", se.reason, se.policy, se.column)
		spaced := strings.NewReplacer(":", " : ", ",", ",\n\t").Replace(se.policy)

		wantSubscribeRejectsFilter(t, e, topic, "MessageAttributes", se.policy, reason)
		wantUpdateRejectsFilter(t, e, topic, "MessageBody", spaced, reason)
	})
}

func TestFilterSyntax(t *testing.T) {
	s := SNS(t, "Subscribe")

	structure := recordedFilter("test_validate_policy")
	operands := recordedFilter("test_validate_policy_string_operators")

	for _, tt := range []syntaxError{
		{
			name:     "RejectsStringInsteadOfArray",
			evidence: AWSTest("sns/subscription_filter_policy_update_and_validation"),
			policy:   `{"k":"v"}`,
			reason:   `"k" must be an object or an array`,
			column:   7,
		},
		{
			name:     "RejectsNumberInsteadOfArray",
			evidence: Inferred,
			policy:   `{"k":12}`,
			reason:   `"k" must be an object or an array`,
			column:   8,
		},
		{
			name:     "CountsColumnsInUTF16Units",
			evidence: Inferred,
			policy:   `{"é😀":"v"}`,
			reason:   `"é😀" must be an object or an array`,
			column:   9,
		},
		{
			name:     "RejectsOperatorOutsideArray",
			evidence: operands,
			policy:   `{"k":{"suffix":"z"}}`,
			reason:   `"suffix" must be an object or an array`,
			column:   17,
		},
		{name: "RejectsEmptyArray", evidence: operands, policy: `{"k":[]}`, reason: `Empty arrays are not allowed`, column: 8},
		{
			name:     "ReportsFirstOfTwoErrors",
			evidence: Inferred,
			policy:   `{"k":[],"l":1}`,
			reason:   `Empty arrays are not allowed`,
			column:   8,
		},
		{
			name:     "ReportsSyntaxBeforeKeyLimit",
			evidence: Inferred,
			policy:   `{"a":[1],"b":[1],"c":[1],"d":[1],"e":[1],"f":[1],"g":1}`,
			reason:   `"g" must be an object or an array`,
			column:   55,
		},
		{
			name:     "RejectsNestedArray",
			evidence: structure,
			policy:   `{"k":[[1]]}`,
			reason:   `Match value must be String, number, true, false, or null`,
			column:   8,
		},
		{
			name:     "RejectsTwoOperatorsInOneObject",
			evidence: structure,
			policy:   `{"k":[{"prefix":"a","suffix":"z"}]}`,
			reason:   `Only one key allowed in match expression`,
			column:   31,
		},
		{
			name:     "RejectsOrWithoutArray",
			evidence: Inferred,
			policy:   `{"$or":{"a":[1]}}`,
			reason:   `It must be an Array followed with $or.`,
			column:   9,
		},
		{
			name:     "RejectsOrOfScalars",
			evidence: Inferred,
			policy:   `{"$or":[1,2]}`,
			reason:   `Only JSON object is allowed in array of $or relationship.`,
			column:   10,
		},
		{
			name:     "RejectsOrWithOneBranch",
			evidence: Inferred,
			policy:   `{"$or":[{"a":[1]}]}`,
			reason:   `There must have at least 2 Objects in $or relationship.`,
			column:   19,
		},
		{
			name:     "RejectsAnd",
			evidence: AWSTest("sns/filter_policy_unknown_operator_rejected"),
			policy:   `{"$and":[{"a":["1"]},{"b":["2"]}]}`,
			reason:   `Unrecognized match type a`,
			column:   16,
		},
	} {
		tt.run(s)
	}

	s.Portable("RejectsMalformedJSONForExistingSubscription", AWSTest("sns/subscribe_invalid_filter_policy_fails"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		queue, subscription := e.SubscribeNewQueue(t, topic, Attributes{"FilterPolicy": `{"k":["v"]}`})

		_, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{
			TopicArn:   &topic.ARN,
			Protocol:   new("sqs"),
			Endpoint:   &queue.ARN,
			Attributes: Attributes{"FilterPolicy": "this-is-not-json"},
		})

		e.WantError(t, err, invalidParameter("Attributes Reason: FilterPolicy: failed to parse JSON. "+
			"Unrecognized token 'this': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')\n"+
			" at [Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: 1, column: 1]"))
		wantSubscriptions(t, e, topic, subscription)
	})
}

func TestFilterOperatorSyntax(t *testing.T) {
	s := SNS(t, "Subscribe")

	unknown := AWSTest("sns/filter_policy_unknown_operator_rejected")
	operands := recordedFilter("test_validate_policy_string_operators")
	anythingBut := recordedFilter("test_validate_policy_nested_anything_but_operator")

	for _, tt := range []syntaxError{
		{
			name:     "RejectsUnknownOperator",
			evidence: unknown.And(recordedFilter("test_validate_policy")),
			policy:   `{"k":[{"x":true}]}`,
			reason:   `Unrecognized match type x`,
			column:   16,
		},
		{
			name:     "RejectsNumberAsPrefix",
			evidence: Inferred,
			policy:   `{"k":[{"prefix":100}]}`,
			reason:   `prefix match pattern must be a string`,
			column:   20,
		},
		{
			name:     "RejectsArrayAsSuffix",
			evidence: operands,
			policy:   `{"k":[{"suffix":["a"]}]}`,
			reason:   `suffix match pattern must be a string`,
			column:   18,
		},
		{
			name:     "RejectsNumberAsCIDR",
			evidence: Inferred,
			policy:   `{"k":[{"cidr":1}]}`,
			reason:   `prefix match pattern must be a string`,
			column:   16,
		},
		{
			name:     "RejectsStringForExists",
			evidence: unknown,
			policy:   `{"k":[{"exists":"no"}]}`,
			reason:   `exists match pattern must be either true or false.`,
			column:   18,
		},
		{
			name:     "RejectsUnknownOperatorInAnythingBut",
			evidence: anythingBut,
			policy:   `{"key":[{"anything-but":{"wrong-operator":null}}]}`,
			reason:   `Unsupported anything-but pattern: wrong-operator`,
			column:   47,
		},
		{
			name:     "RejectsExistsInAnythingBut",
			evidence: anythingBut,
			policy:   `{"key":[{"anything-but":{"exists":false}}]}`,
			reason:   `Unsupported anything-but pattern: exists`,
			column:   40,
		},
		{
			name:     "RejectsCIDRInAnythingBut",
			evidence: unknown,
			policy:   `{"ip":[{"anything-but":{"cidr":"10.0.0.0/8"}}]}`,
			reason:   `Unsupported anything-but pattern: cidr`,
			column:   33,
		},
		{
			name:     "RejectsBooleanPrefixInAnythingBut",
			evidence: Inferred,
			policy:   `{"key":[{"anything-but":{"prefix":false}}]}`,
			reason:   `Value of anything-but must be an array or single string/number value.`,
			column:   40,
		},
	} {
		tt.run(s)
	}
}

func TestFilterNumericSyntax(t *testing.T) {
	s := SNS(t, "Subscribe")

	numeric := recordedFilter("test_validate_policy_numeric_operator")

	for _, tt := range []syntaxError{
		{
			name:     "RejectsEmptyComparison",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[]}]}`,
			reason:   `Invalid member in numeric match: ]`,
			column:   20,
		},
		{
			name:     "RejectsNumberBeforeOperator",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[100]}]}`,
			reason:   `Invalid member in numeric match: 100`,
			column:   22,
		},
		{
			name:     "RejectsNotEqual",
			evidence: AWSTest("sns/filter_policy_unknown_operator_rejected"),
			policy:   `{"k":[{"numeric":["!=",10]}]}`,
			reason:   `Unrecognized numeric range operator: !=`,
			column:   26,
		},
		{
			name:     "RejectsStringOperand",
			evidence: numeric,
			policy:   `{"k":[{"numeric":["=","1"]}]}`,
			reason:   `Value of equals must be numeric`,
			column:   24,
		},
		{
			name:     "RejectsMissingOperand",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">"]}]}`,
			reason:   `Value of > must be numeric`,
			column:   23,
		},
		{
			name:     "RejectsMissingUpperBound",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">",1,"<="]}]}`,
			reason:   `Value of <= must be numeric`,
			column:   30,
		},
		{
			name:     "RejectsUpperBoundFirst",
			evidence: numeric,
			policy:   `{"k":[{"numeric":["<",1,">",0]}]}`,
			reason:   `Too many elements in numeric expression`,
			column:   26,
		},
		{
			name:     "RejectsExtraOperandOfUpperBound",
			evidence: Inferred,
			policy:   `{"k":[{"numeric":["<=",1,2]}]}`,
			reason:   `Too many elements in numeric expression`,
			column:   27,
		},
		{
			name:     "RejectsExtraOperandOfEquals",
			evidence: Inferred,
			policy:   `{"k":[{"numeric":["=",1,2]}]}`,
			reason:   `Too many elements in numeric expression`,
			column:   26,
		},
		{
			name:     "RejectsUpperBoundWithoutOperator",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">",1,30]}]}`,
			reason:   `Bad value in numeric range: 30`,
			column:   27,
		},
		{
			name:     "RejectsTwoLowerBounds",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">",1,">=",2]}]}`,
			reason:   `Bad numeric range operator: >=`,
			column:   29,
		},
		{
			name:     "RejectsReversedRange",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">",3,"<",1]}]}`,
			reason:   `Bottom must be less than top`,
			column:   31,
		},
		{
			name:     "RejectsEqualBounds",
			evidence: Inferred,
			policy:   `{"k":[{"numeric":[">=",3,"<=",3]}]}`,
			reason:   `Bottom must be less than top`,
			column:   33,
		},
		{
			name:     "RejectsThreeComparisons",
			evidence: numeric,
			policy:   `{"k":[{"numeric":[">",1,"<",3,"<",5]}]}`,
			reason:   `Too many terms in numeric range expression`,
			column:   32,
		},
		{
			name:     "RejectsOperandBeyondDoublePrecision",
			evidence: Inferred,
			policy:   `{"k":[{"numeric":["=",9007199254740993]}]}`,
			reason:   `Cannot compare number : 9007199254740993`,
			column:   39,
		},
		{
			name:     "RejectsLiteralBeyondDoublePrecision",
			evidence: Inferred,
			policy:   `{"k":[9007199254740993]}`,
			reason:   `Cannot compare number : 9007199254740993`,
			column:   23,
		},
	} {
		tt.run(s)
	}
}
