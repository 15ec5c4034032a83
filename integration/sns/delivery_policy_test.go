package sns_test

import (
	"cmp"
	"fmt"
	"testing"

	. "queues/integration/internal/conformance"
)

// These are sections of a delivery policy, or members of its retry section.
const (
	defaultPhases  = `"numMaxDelayRetries":0,"numNoDelayRetries":0,"numMinDelayRetries":0,"backoffFunction":"linear"`
	defaultRetries = `{"minDelayTarget":20,"maxDelayTarget":20,"numRetries":3,` + defaultPhases + `}`
	defaultRequest = `{"headerContentType":"text/plain; charset=UTF-8"}`

	fiveRetries  = `"minDelayTarget":1,"maxDelayTarget":2,"numRetries":5`
	tenPerSecond = `{"maxReceivesPerSecond":10}`
	jsonRequest  = `{"headerContentType":"application/json"}`
	xmlRequest   = `{"headerContentType":"application/xml"}`
)

// deliveryPolicy has the sections of a subscription's delivery policy as JSON.
type deliveryPolicy struct {
	retries  string
	throttle string
	request  string
}

// String returns the policy as SNS returns it, with null for each absent section.
func (p deliveryPolicy) String() string {
	return fmt.Sprintf(`{"healthyRetryPolicy":%s,"sicklyRetryPolicy":null,"throttlePolicy":%s,"requestPolicy":%s,"guaranteed":false}`,
		cmp.Or(p.retries, "null"), cmp.Or(p.throttle, "null"), cmp.Or(p.request, "null"))
}

// effectiveTopicPolicy returns the EffectiveDeliveryPolicy of a topic that has this retry section.
func effectiveTopicPolicy(retries string) string {
	return `{"http":{"defaultHealthyRetryPolicy":` + retries + `,"disableSubscriptionOverrides":false,"defaultRequestPolicy":` + defaultRequest + `}}`
}

func TestTopicDeliveryPolicy(t *testing.T) {
	s := SNS(t, "SetTopicAttributes")
	effective := AWSTest("sns/topic_delivery_policy_computes_effective_policy")

	retries := func(count int, backoff string) string {
		return fmt.Sprintf(`{"minDelayTarget":5,"maxDelayTarget":60,"numRetries":%d,`+
			`"numMaxDelayRetries":2,"numNoDelayRetries":0,"numMinDelayRetries":1,"backoffFunction":%q}`, count, backoff)
	}
	policy := func(retries string) string {
		return `{"http":{"defaultHealthyRetryPolicy":` + retries + `,"disableSubscriptionOverrides":false}}`
	}

	s.Portable("MergesPolicyWithDefaults", effective.And(recorded("test_topic_delivery_policy_crud")), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		wantTopicJSON(t, e, topic, "EffectiveDeliveryPolicy", effectiveTopicPolicy(defaultRetries))

		// Three retries leave none for the backoff phase.
		for _, section := range []string{retries(7, "exponential"), retries(3, "exponential")} {
			setTopicAttribute(t, e, topic, "DeliveryPolicy", policy(section))
			wantTopicJSON(t, e, topic, "DeliveryPolicy", policy(section))
			wantTopicJSON(t, e, topic, "EffectiveDeliveryPolicy", effectiveTopicPolicy(section))
		}
	})

	s.Portable("OmitsNullSections", recorded("test_topic_delivery_policy_crud"), func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)

		setTopicAttribute(t, e, topic, "DeliveryPolicy", `{"http":{"defaultHealthyRetryPolicy":{`+fiveRetries+`},"defaultThrottlePolicy":null}}`)

		wantTopicJSON(t, e, topic, "DeliveryPolicy", policy("{"+fiveRetries+"}"))
	})

	valid := policy(retries(7, "exponential"))
	for _, row := range []invalidTopicAttribute{
		{
			name:     "RejectsOver100Retries",
			evidence: effective,
			previous: valid,
			value:    policy(retries(200, "exponential")),
			reason:   "DeliveryPolicy: http.defaultHealthyRetryPolicy.numRetries must be less than or equal to 100",
		},
		{
			name:     "RejectsUnknownBackoffFunction",
			evidence: effective,
			previous: valid,
			value:    policy(retries(7, "cubic")),
			reason:   "…",
		},
		{
			name:     "RequiresNumRetries",
			evidence: Inferred,
			value:    `{"http":{"defaultHealthyRetryPolicy":{}}}`,
			reason:   "DeliveryPolicy: http.defaultHealthyRetryPolicy.numRetries must be specified",
		},
		{
			name:     "RejectsXMLContentType",
			evidence: Inferred,
			value:    `{"http":{"defaultRequestPolicy":` + xmlRequest + `}}`,
			reason:   "DeliveryPolicy: http.defaultRequestPolicy: Content-Type set at the Topic DeliveryPolicy level can only be application/json or text/plain.",
		},
	} {
		row.attribute = "DeliveryPolicy"
		s.Portable(row.name, row.evidence, row.testSet)
		s.Action("CreateTopic").Portable("CreateTopic"+row.name, Inferred, row.testCreate)
	}
}

func TestSubscriptionDeliveryPolicy(t *testing.T) {
	s := SNS(t, "SetSubscriptionAttributes")
	const nullPhases = `"numMaxDelayRetries":null,"numNoDelayRetries":null,"numMinDelayRetries":null,"backoffFunction":null`
	withNulls := deliveryPolicy{retries: "{" + fiveRetries + "," + nullPhases + "}"}
	complete := deliveryPolicy{retries: "{" + fiveRetries + "," + defaultPhases + "}", throttle: tenPerSecond, request: jsonRequest}

	s.Portable("ReturnsAbsentMembersAsNullForQueue", AWSTest("sns/subscription_delivery_policy_reads_back_normalized_on_an_sqs_subscription"), func(t *testing.T, e *Env) {
		_, subscription := e.SubscribeNewQueue(t, e.CreateTopic(t, nil), nil)

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"healthyRetryPolicy":{`+fiveRetries+`}}`)
		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", withNulls.String())

		setSubscriptionAttribute(t, e, subscription, "RawMessageDelivery", "true")
		e.WantSubscriptionAttributes(t, subscription, Attributes{"Protocol": "sqs", "RawMessageDelivery": "true"})
		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", withNulls.String())
	})

	// The acceptance test of Terraform's AWS provider sets a policy like this.
	s.Portable("AcceptsNullMembersForQueue", Inferred, func(t *testing.T, e *Env) {
		subscription := newSubscription(t, e, nil)

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", withNulls.String())

		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", withNulls.String())
	})

	s.Local("ReturnsCompletePolicyUnchanged", Inferred, func(t *testing.T, e *Env) {
		subscription := newHTTPSubscription(t, e)

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", complete.String())

		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", complete.String())
	})

	s.Local("ReturnsAbsentSectionsAsNull", recorded("test_subscribe_external_http_endpoint_content_type"), func(t *testing.T, e *Env) {
		subscription := newHTTPSubscription(t, e)

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"throttlePolicy":`+tenPerSecond+`}`)

		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", deliveryPolicy{throttle: tenPerSecond}.String())
	})

	s.Local("ReplacesWholePolicy", Inferred, func(t *testing.T, e *Env) {
		subscription := newHTTPSubscription(t, e)
		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", complete.String())

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"requestPolicy":`+jsonRequest+`}`)

		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", deliveryPolicy{request: jsonRequest}.String())
	})

	s.Local("AcceptsXMLContentTypeWithRawDelivery", Inferred, func(t *testing.T, e *Env) {
		subscription := newHTTPSubscription(t, e)
		setSubscriptionAttribute(t, e, subscription, "RawMessageDelivery", "true")

		setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"requestPolicy":`+xmlRequest+`}`)

		wantSubscriptionJSON(t, e, subscription, "DeliveryPolicy", deliveryPolicy{request: xmlRequest}.String())
	})

	const onePerSecond = `{"maxReceivesPerSecond":1}`
	for _, row := range []struct {
		name             string
		disableOverrides string
		wantThrottle     string
	}{
		{name: "SubscriptionOverridesTopicBySection", disableOverrides: "false", wantThrottle: tenPerSecond},
		{name: "TopicCanDisableOverrides", disableOverrides: "true", wantThrottle: onePerSecond},
	} {
		s.Action("GetSubscriptionAttributes").Local(row.name, Inferred, func(t *testing.T, e *Env) {
			topic := e.CreateTopic(t, nil)
			setTopicAttribute(t, e, topic, "DeliveryPolicy", `{"http":{"defaultHealthyRetryPolicy":{`+fiveRetries+`},"defaultThrottlePolicy":`+onePerSecond+
				`,"disableSubscriptionOverrides":`+row.disableOverrides+`}}`)
			subscription := subscribeEndpoint(t, e, topic, "http", unreachableURL)

			setSubscriptionAttribute(t, e, subscription, "DeliveryPolicy", `{"throttlePolicy":`+tenPerSecond+`}`)

			want := deliveryPolicy{retries: complete.retries, throttle: row.wantThrottle, request: defaultRequest}
			wantSubscriptionJSON(t, e, subscription, "EffectiveDeliveryPolicy", want.String())
		})
	}
}

func TestInvalidSubscriptionDeliveryPolicy(t *testing.T) {
	s := SNS(t, "SetSubscriptionAttributes")
	guide := SNSGuide("sns-message-delivery-retries")
	retries := func(members string) string { return `{"healthyRetryPolicy":{` + members + `}}` }

	for _, row := range []struct {
		name     string
		evidence Evidence
		policy   string
		reason   string
	}{
		{name: "RejectsMalformedJSON", evidence: Inferred, policy: "{x}", reason: "Invalid JSON: " + unquotedNameError},
		{
			name:     "RejectsUnknownMember",
			evidence: Inferred,
			policy:   retries(fiveRetries + `,"x":1`),
			reason:   "Unexpected JSON member: healthyRetryPolicy.x",
		},
		{
			name:     "RequiresNumRetries",
			evidence: Inferred,
			policy:   retries(""),
			reason:   "healthyRetryPolicy.numRetries must be specified",
		},
		{
			name:     "RequiresMinDelayTarget",
			evidence: Inferred,
			policy:   retries(`"numRetries":1`),
			reason:   "healthyRetryPolicy.minDelayTarget must be specified",
		},
		{
			name:     "RequiresMaxDelayTarget",
			evidence: Inferred,
			policy:   retries(`"numRetries":1,"minDelayTarget":1`),
			reason:   "healthyRetryPolicy.maxDelayTarget must be specified",
		},
		{
			name:     "RejectsStringAsNumber",
			evidence: Inferred,
			policy:   retries(`"minDelayTarget":1,"maxDelayTarget":2,"numRetries":"5"`),
			reason:   "healthyRetryPolicy.numRetries type mismatch, expecting integer, received a string",
		},
		{
			name:     "RejectsUnknownBackoffFunction",
			evidence: guide,
			policy:   retries(fiveRetries + `,"backoffFunction":"x"`),
			reason:   "Invalid JSON member value [healthyRetryPolicy.backoffFunction]: the value [x] is not a valid backoff function",
		},
		{
			name:     "RejectsTotalDelayOverOneHour",
			evidence: Inferred,
			policy:   retries(`"minDelayTarget":1801,"maxDelayTarget":1801,"numRetries":2`),
			reason:   "healthyRetryPolicy: Total policy retry time cannot be greater than 3600 seconds",
		},
		{
			name:     "RejectsRateOfZero",
			evidence: guide,
			policy:   `{"throttlePolicy":{"maxReceivesPerSecond":0}}`,
			reason:   "throttlePolicy.maxReceivesPerSecond must be >= 1",
		},
		{
			name:     "RejectsXMLContentTypeWithoutRawDelivery",
			evidence: Inferred,
			policy:   `{"requestPolicy":` + xmlRequest + `}`,
			reason:   "requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be set to application/json or text/plain.",
		},
		{
			name:     "RejectsOver100Retries",
			evidence: guide,
			policy:   retries(`"minDelayTarget":1,"maxDelayTarget":1,"numRetries":101`),
			reason:   "…",
		},
		{
			name:     "RejectsDelayOfZero",
			evidence: guide,
			policy:   retries(`"minDelayTarget":0,"maxDelayTarget":1,"numRetries":1`),
			reason:   "…",
		},
		{
			name:     "RejectsDelayOverOneHour",
			evidence: guide,
			policy:   retries(`"minDelayTarget":1,"maxDelayTarget":3601,"numRetries":1`),
			reason:   "…",
		},
		{
			name:     "RejectsMinimumDelayAboveMaximum",
			evidence: guide,
			policy:   retries(`"minDelayTarget":2,"maxDelayTarget":1,"numRetries":1`),
			reason:   "…",
		},
		{
			name:     "RejectsPhasesThatExceedNumRetries",
			evidence: Inferred,
			policy:   retries(fiveRetries + `,"numNoDelayRetries":6`),
			reason:   "…",
		},
	} {
		s.Local(row.name, row.evidence, func(t *testing.T, e *Env) {
			wantSetRejected(t, e, newHTTPSubscription(t, e), "DeliveryPolicy", row.policy, "DeliveryPolicy: "+row.reason)
		})

		s.Action("Subscribe").Local("Subscribe"+row.name, row.evidence, func(t *testing.T, e *Env) {
			wantSubscribeRejected(t, e, e.CreateTopic(t, nil), "http", unreachableURL, Attributes{"DeliveryPolicy": row.policy}, "DeliveryPolicy: "+row.reason)
		})
	}
}
