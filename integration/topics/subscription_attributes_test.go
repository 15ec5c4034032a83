package topics

import (
	"maps"
	"net/http"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"
)

const (
	someFilter   = `{"k":["v"]}`
	nestedFilter = `{"a":{"b":[1]}}`
	notNested    = "Filter policy scope MessageAttributes does not support nested filter policy"
)

// The words of AWS's JSON parser for {x} and for bad-json.
const (
	hiddenSource  = "\n at [Source: REDACTED (`StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION` disabled); line: 1, column: "
	badCharacter  = "Unexpected character ('x' (code 120)): was expecting double-quote to start field name" + hiddenSource + "2]"
	badToken      = "Unrecognized token 'bad': was expecting (JSON String, Number, Array, Object or token 'null', 'true' or 'false')" + hiddenSource + "4]"
	failedToParse = "failed to parse JSON. "
)

func TestSNSDefaultsOfSubscriptions(t *testing.T) {
	t.Parallel()
	for protocol, endpoint := range (attrs{"sqs": "<sqs>:q", "lambda": "<lambda>:function:f", "sms": "+123"}) {
		runCase(t, "GetSubscriptionAttributes", protocol, func(e *env) {
			sub := *do(e, e.sns.Subscribe, e.subscription("<topic>", protocol, endpoint, nil)).SubscriptionArn
			e.wantEntries(e.must("GetSubscriptionAttributes", "SubscriptionArn="+sub),
				"SubscriptionPrincipal", e.callerIdentity().text("Arn"),
				"Owner", "<account>",
				"RawMessageDelivery", "false",
				"TopicArn", "<topic>",
				"Endpoint", endpoint,
				"Protocol", protocol,
				"PendingConfirmation", "false",
				"ConfirmationWasAuthenticated", "true",
				"SubscriptionArn", sub)
		})
	}
	runCase(t, "GetSubscriptionAttributes", "http", func(e *env) {
		got := e.subscriptionAttributes("<httpSub>")
		e.want(got["EffectiveDeliveryPolicy"], subscriptionPolicy(defaultRetries, "null", defaultRequest))
		delete(got, "EffectiveDeliveryPolicy")
		e.equal(slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(e.subscriptionAttributes("<sub>"))))
	})
	runCase(t, "ListSubscriptionsByTopic", "HidesAPassword", func(e *env) {
		e.must("Subscribe", "TopicArn=<topic>&Protocol=https&Endpoint=https://user:secret@"+endpointHost+"/path")
		e.want(e.must("ListSubscriptionsByTopic", "TopicArn=<topic>").text("Endpoint"), "https://user:****@"+endpointHost+"/path")
	})
}

func (e *env) callerIdentity() reply {
	e.t.Helper()
	return e.send(http.MethodPost, e.signedFor("sts"), "", "Action=GetCallerIdentity&Version=2011-06-15")
}

// ofSubscriptions runs each row with SetSubscriptionAttributes. It runs the rejected values with Subscribe too.
func (s settings) ofSubscriptions(t *testing.T) {
	t.Helper()
	forms := attrs{
		"<sub>":     "TopicArn=<topic>&Protocol=sqs&Endpoint=<sqs>:q",
		"<fifoSub>": "TopicArn=<fifo>&Protocol=sqs&Endpoint=<sqs>:q.fifo",
		"<httpSub>": "TopicArn=<topic>&Protocol=http&Endpoint=<url>",
	}
	for _, row := range s {
		runCase(t, "SetSubscriptionAttributes", row.name, func(e *env) {
			set := func() string { return e.setSubscription(row.of, row.attribute, row.value) }
			e.wantSet(set, func() attrs { return e.subscriptionAttributes(row.of) }, row.attribute, row.want)
		})
		if isRejection(row.want) && row.want != invalid("AttributeName") {
			requests{{row.name, attributes(row.attribute, row.value), inAttributes(row.want)}}.run(t, "Subscribe", forms[row.of])
		}
	}
}

func TestSNSAttributesOfSubscriptions(t *testing.T) {
	t.Parallel()
	badRedrive := func(text string) string { return invalid("RedrivePolicy: " + text) }
	settings{
		{"Unknown", "<sub>", "Colour", "red", invalid("AttributeName")},
		{"RawInAnyCase", "<sub>", "RawMessageDelivery", "TRUE", "true"},
		{"NotRawInAnyCase", "<sub>", "RawMessageDelivery", "False", "false"},
		{"RawEndpoint", "<httpSub>", "RawMessageDelivery", "true", "true"},
		{"EmptyRaw", "<sub>", "RawMessageDelivery", "", invalid("RawMessageDelivery: Invalid value []. Must be true or false.")},
		{"OtherRaw", "<sub>", "RawMessageDelivery", "1", invalid("RawMessageDelivery: Invalid value [1]. Must be true or false.")},
		{"FilterLosesWhiteSpace", "<sub>", "FilterPolicy", "{ \"k\" :\n[ \"a b\" ] }", `{"k":["a b"]}`},
		{"NestedFilter", "<sub>", "FilterPolicy", nestedFilter, invalid(notNested)},
		{"FilterWithABadCharacter", "<sub>", "FilterPolicy", "{x}", invalid("FilterPolicy: " + failedToParse + badCharacter)},
		{"FilterWithABadToken", "<sub>", "FilterPolicy", "bad-json", invalid("FilterPolicy: " + failedToParse + badToken)},
		{"ScopeWithoutFilter", "<sub>", "FilterPolicyScope", "MessageBody", absent},
		{"OtherScope", "<sub>", "FilterPolicyScope", "Body", invalid("FilterPolicyScope: Invalid value [Body]. Please use either MessageBody or MessageAttributes")},
		{"RedriveToAnUnknownQueue", "<sub>", "RedrivePolicy", redriveTo("<sqs>:dead"), redriveTo("<sqs>:dead")},
		{"EmptyRedrive", "<sub>", "RedrivePolicy", "", anyInvalid},
		{"RedriveThatIsNoJSON", "<sub>", "RedrivePolicy", "{x}", badRedrive(failedToParse + badCharacter)},
		{"RedriveWithoutTarget", "<sub>", "RedrivePolicy", "{}", badRedrive("missing required value")},
		{
			"RedriveWithMaxReceiveCount", "<sub>", "RedrivePolicy", `{"deadLetterTargetArn":"<sqs>:dead","maxReceiveCount":5}`,
			badRedrive("invalid JSON. Attribute maxReceiveCount is unknown."),
		},
		{"RedriveToAName", "<sub>", "RedrivePolicy", redriveTo("dead"), badRedrive("deadLetterTargetArn is an invalid arn")},
		{"RedriveToATopic", "<sub>", "RedrivePolicy", redriveTo("<topic>"), badRedrive("deadLetterTargetArn must be a SQS queue")},
		{
			"RedriveToOtherRegion", "<sub>", "RedrivePolicy", redriveTo("arn:aws:sqs:eu-west-1:<account>:dead"),
			badRedrive("deadLetterTargetArn must be in the same region as the subscription"),
		},
		{
			"RedriveToOtherAccount", "<sub>", "RedrivePolicy", redriveTo("arn:aws:sqs:us-east-1:111111111111:dead"),
			badRedrive("deadLetterTargetArn must belong to the same account as the subscription"),
		},
		{
			"RedriveFromFIFOToStandard", "<fifoSub>", "RedrivePolicy", redriveTo("<sqs>:dead"),
			badRedrive("must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic."),
		},
		{"DeliveryPolicyOfAQueue", "<sub>", "DeliveryPolicy", terraformPolicy, terraformPolicy},
		{"MalformedDeliveryPolicyOfAQueue", "<sub>", "DeliveryPolicy", `{"guaranteed":`, anyInvalid},
		{"Role", "<sub>", "SubscriptionRoleArn", role, role},
	}.ofSubscriptions(t)

	// wantFilter sets an attribute, and checks what the subscription shows then.
	wantFilter := func(e *env, name, value, filter, scope string) {
		e.t.Helper()
		e.want(e.setSubscription("<sub>", name, value), success)
		got := e.subscriptionAttributes("<sub>")
		e.equal([]string{shown(got, "FilterPolicy"), shown(got, "FilterPolicyScope")}, []string{filter, scope})
	}
	conformanceCases{
		"FilterShowsItsScope": func(e *env) {
			for _, none := range []string{"{}", ""} {
				wantFilter(e, "FilterPolicy", someFilter, someFilter, "MessageAttributes")
				wantFilter(e, "FilterPolicy", none, absent, absent)
			}
		},
		"ScopeLastsUntilTheFilterIsRemoved": func(e *env) {
			wantFilter(e, "FilterPolicyScope", "MessageBody", absent, absent)
			wantFilter(e, "FilterPolicy", nestedFilter, nestedFilter, "MessageBody")
			wantFilter(e, "FilterPolicy", "{}", absent, absent)
			wantFilter(e, "FilterPolicy", someFilter, someFilter, "MessageAttributes")
		},
		"NewScopeChecksTheFilter": func(e *env) {
			sub := e.subscribe("<topic>", "q", attrs{"FilterPolicyScope": "MessageBody", "FilterPolicy": nestedFilter})
			e.want(e.setSubscription(sub, "FilterPolicyScope", "MessageAttributes"), invalid(notNested))
		},
		"NoValueRemovesRedrive": func(e *env) {
			sub := e.subscribe("<topic>", "q", attrs{"RedrivePolicy": redriveTo("<sqs>:dead")})
			do(e, e.sns.SetSubscriptionAttributes, &sns.SetSubscriptionAttributesInput{SubscriptionArn: &sub, AttributeName: new("RedrivePolicy")})
			e.want(shown(e.subscriptionAttributes(sub), "RedrivePolicy"), absent)
		},
		"RedriveFromStandardToFIFO": func(e *env) {
			e.want(e.setSubscription(e.subscribe("<fifo>", "q", nil), "RedrivePolicy", redriveTo("<sqs>:dead.fifo")), badRedrive("…"))
		},
		"RawFunction": func(e *env) {
			sub := e.must("Subscribe", "TopicArn=<topic>&Protocol=lambda&Endpoint=<lambda>:function:f").text("SubscriptionArn")
			e.want(e.setSubscription(sub, "RawMessageDelivery", "true"), anyInvalid)
		},
	}.run(t, "SetSubscriptionAttributes")
}

// subscriptionPolicy returns a subscription's delivery policy as it is read back.
func subscriptionPolicy(retries, throttle, request string) string {
	return `{"healthyRetryPolicy":` + retries + `,"sicklyRetryPolicy":null,"throttlePolicy":` + throttle + `,"requestPolicy":` + request + `,"guaranteed":false}`
}

func TestSNSDeliveryPolicies(t *testing.T) {
	t.Parallel()
	const (
		name    = "DeliveryPolicy"
		rate    = `{"maxReceivesPerSecond":10}`
		asJSON  = `{"headerContentType":"application/json"}`
		asXML   = `{"headerContentType":"application/xml"}`
		numbers = `"minDelayTarget":1,"maxDelayTarget":2,"numRetries":5`
		filled  = `{` + numbers + `,"numMaxDelayRetries":0,"numNoDelayRetries":0,"numMinDelayRetries":0,"backoffFunction":"linear"}`
	)
	bad := func(text string) string { return invalid("DeliveryPolicy: " + text) }
	retries := func(members string) string { return `{"healthyRetryPolicy":{` + members + `}}` }
	whole := subscriptionPolicy(filled, rate, asJSON)
	settings{
		{"WithItsNulls", "<httpSub>", name, whole, whole},
		{"GainsNulls", "<httpSub>", name, `{"throttlePolicy":` + rate + `}`, subscriptionPolicy("null", rate, "null")},
		{"NoJSON", "<httpSub>", name, "{x}", bad("Invalid JSON: " + badCharacter)},
		{"UnknownMember", "<httpSub>", name, retries(numbers + `,"x":1`), bad("Unexpected JSON member: healthyRetryPolicy.x")},
		{"NoRetries", "<httpSub>", name, retries(""), bad("healthyRetryPolicy.numRetries must be specified")},
		{"NoMinimum", "<httpSub>", name, retries(`"numRetries":1`), bad("healthyRetryPolicy.minDelayTarget must be specified")},
		{"NoMaximum", "<httpSub>", name, retries(`"numRetries":1,"minDelayTarget":1`), bad("healthyRetryPolicy.maxDelayTarget must be specified")},
		{
			"StringForANumber", "<httpSub>", name, retries(`"minDelayTarget":1,"maxDelayTarget":2,"numRetries":"5"`),
			bad("healthyRetryPolicy.numRetries type mismatch, expecting integer, received a string"),
		},
		{
			"UnknownFunction", "<httpSub>", name, retries(numbers + `,"backoffFunction":"x"`),
			bad("Invalid JSON member value [healthyRetryPolicy.backoffFunction]: the value [x] is not a valid backoff function"),
		},
		{
			"OverAnHour", "<httpSub>", name, retries(`"minDelayTarget":1801,"maxDelayTarget":1801,"numRetries":2`),
			bad("healthyRetryPolicy: Total policy retry time cannot be greater than 3600 seconds"),
		},
		{"RateOfZero", "<httpSub>", name, `{"throttlePolicy":{"maxReceivesPerSecond":0}}`, bad("throttlePolicy.maxReceivesPerSecond must be >= 1")},
		{
			"OtherType", "<httpSub>", name, `{"requestPolicy":` + asXML + `}`,
			bad("requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be set to application/json or text/plain."),
		},
		{"TooManyRetries", "<httpSub>", name, retries(`"minDelayTarget":1,"maxDelayTarget":1,"numRetries":101`), bad("…")},
		{"DelayOfZero", "<httpSub>", name, retries(`"minDelayTarget":0,"maxDelayTarget":1,"numRetries":1`), bad("…")},
		{"LongDelay", "<httpSub>", name, retries(`"minDelayTarget":1,"maxDelayTarget":3601,"numRetries":1`), bad("…")},
		{"MinimumAboveMaximum", "<httpSub>", name, retries(`"minDelayTarget":2,"maxDelayTarget":1,"numRetries":1`), bad("…")},
		{"PhasesExceedRetries", "<httpSub>", name, retries(numbers + `,"numNoDelayRetries":6`), bad("…")},
	}.ofSubscriptions(t)

	ofTopic := func(members string) string { return `{"http":{` + members + `}}` }
	settings{
		{
			"LosesNulls", "<fifo>", name, ofTopic(`"defaultHealthyRetryPolicy":{` + numbers + `},"defaultThrottlePolicy":null`),
			ofTopic(`"defaultHealthyRetryPolicy":{` + numbers + `},"disableSubscriptionOverrides":false`),
		},
		{"PathOfATopic", "<topic>", name, ofTopic(`"defaultHealthyRetryPolicy":{}`), bad("http.defaultHealthyRetryPolicy.numRetries must be specified")},
		{
			"OtherType", "<topic>", name, ofTopic(`"defaultRequestPolicy":` + asXML),
			bad("http.defaultRequestPolicy: Content-Type set at the Topic DeliveryPolicy level can only be application/json or text/plain."),
		},
	}.ofTopics(t)

	conformanceCases{
		"ReplacesTheWhole": func(e *env) {
			e.want(e.setSubscription("<httpSub>", name, whole), success)
			e.want(e.setSubscription("<httpSub>", name, `{"requestPolicy":`+asJSON+`}`), success)
			e.want(e.subscriptionAttributes("<httpSub>")[name], subscriptionPolicy("null", "null", asJSON))
		},
		"OtherTypeWhenRaw": func(e *env) {
			e.want(e.setSubscription("<httpSub>", "RawMessageDelivery", "true"), success)
			e.want(e.setSubscription("<httpSub>", name, `{"requestPolicy":`+asXML+`}`), success)
		},
	}.run(t, "SetSubscriptionAttributes")
	for caseName, row := range map[string]struct{ disable, want string }{
		"SubscriptionComesFirst": {"false", subscriptionPolicy(filled, rate, defaultRequest)},
		"TopicComesFirst":        {"true", subscriptionPolicy(filled, `{"maxReceivesPerSecond":1}`, defaultRequest)},
	} {
		runCase(t, "GetSubscriptionAttributes", caseName, func(e *env) {
			e.want(e.setTopic("<topic>", name, ofTopic(`"defaultHealthyRetryPolicy":{`+numbers+`},"defaultThrottlePolicy":{"maxReceivesPerSecond":1},`+
				`"disableSubscriptionOverrides":`+row.disable)), success)
			e.want(e.setSubscription("<httpSub>", name, `{"throttlePolicy":`+rate+`}`), success)
			e.want(e.subscriptionAttributes("<httpSub>")["EffectiveDeliveryPolicy"], row.want)
		})
	}
}

// terraformPolicy is a delivery policy with explicit nulls, like the one that the acceptance test
// of Terraform's AWS provider sets on a queue's subscription.
const terraformPolicy = `{"healthyRetryPolicy":{"minDelayTarget":5,"maxDelayTarget":20,"numRetries":5,"numMaxDelayRetries":null,` +
	`"numNoDelayRetries":null,"numMinDelayRetries":null,"backoffFunction":null},` +
	`"sicklyRetryPolicy":null,"throttlePolicy":null,"requestPolicy":null,"guaranteed":false}`
