package deliverypolicy_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine/topic/deliverypolicy"
	"queues/engine/topic/jsonsyntax"
)

const (
	defaultRetry = `{"minDelayTarget":20,"maxDelayTarget":20,"numRetries":3,"numMaxDelayRetries":0,"numNoDelayRetries":0,` +
		`"numMinDelayRetries":0,"backoffFunction":"linear"}`
	defaultRequest = `{"headerContentType":"text/plain; charset=UTF-8"}`
	jsonRequest    = `{"headerContentType":"application/json"}`
	shortRetry     = `{"minDelayTarget":5,"maxDelayTarget":6,"numRetries":1}`
	filledRetry    = `{"minDelayTarget":5,"maxDelayTarget":6,"numRetries":1,"numMaxDelayRetries":0,"numNoDelayRetries":0,` +
		`"numMinDelayRetries":0,"backoffFunction":"linear"}`
	fullSubscription = `{"healthyRetryPolicy":` + filledRetry + `,"sicklyRetryPolicy":null,"throttlePolicy":{"maxReceivesPerSecond":10},` +
		`"requestPolicy":` + jsonRequest + `,"guaranteed":false}`
	fullTopic = `{"http":{"defaultHealthyRetryPolicy":` + filledRetry + `,"defaultSicklyRetryPolicy":` + defaultRetry +
		`,"disableSubscriptionOverrides":true,"defaultThrottlePolicy":{"maxReceivesPerSecond":1},"defaultRequestPolicy":` + jsonRequest + `}}`
)

func parse(t *testing.T, topicText, subscriptionText string) (deliverypolicy.Topic, deliverypolicy.Subscription) {
	t.Helper()
	topic, err := deliverypolicy.ParseTopic(topicText)
	if err != nil {
		t.Fatalf("ParseTopic(%s): %v", topicText, err)
	}
	subscription, err := deliverypolicy.ParseSubscription(subscriptionText, true)
	if err != nil {
		t.Fatalf("ParseSubscription(%s): %v", subscriptionText, err)
	}
	return topic, subscription
}

func wantEqual(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s:\n got %s\nwant %s", what, got, want)
	}
}

func retry(members string) string { return `{"healthyRetryPolicy":{` + members + `}}` }

func contentType(value string) string {
	return `{"requestPolicy":{"headerContentType":"` + value + `"}}`
}

func TestTopicPolicyJSON(t *testing.T) {
	t.Parallel()
	const overridable = `"disableSubscriptionOverrides":false`
	for _, tc := range []struct {
		given     string
		read      string
		effective string
	}{
		{"", "", `{"http":{"defaultHealthyRetryPolicy":` + defaultRetry + `,` + overridable + `,"defaultRequestPolicy":` + defaultRequest + `}}`},
		{
			`{"http": {"defaultRequestPolicy": ` + jsonRequest + `, "defaultHealthyRetryPolicy": null}}`,
			`{"http":{` + overridable + `,"defaultRequestPolicy":` + jsonRequest + `}}`,
			`{"http":{"defaultHealthyRetryPolicy":` + defaultRetry + `,` + overridable + `,"defaultRequestPolicy":` + jsonRequest + `}}`,
		},
		{
			`{"http":{"defaultHealthyRetryPolicy":{"numRetries":1,"numNoDelayRetries":null,"minDelayTarget":5,"maxDelayTarget":6}}}`,
			`{"http":{"defaultHealthyRetryPolicy":` + shortRetry + `,` + overridable + `}}`,
			`{"http":{"defaultHealthyRetryPolicy":` + filledRetry + `,` + overridable + `,"defaultRequestPolicy":` + defaultRequest + `}}`,
		},
		{fullTopic, fullTopic, fullTopic},
	} {
		topic, _ := parse(t, tc.given, "")
		wantEqual(t, "String() of `"+tc.given+"`", topic.String(), tc.read)
		wantEqual(t, "Effective() of `"+tc.given+"`", topic.Effective(), tc.effective)
	}
}

func TestSubscriptionPolicyJSON(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		"":                    "",
		fullSubscription:      fullSubscription,
		`{"guaranteed":true}`: `{"healthyRetryPolicy":null,"sicklyRetryPolicy":null,"throttlePolicy":null,"requestPolicy":null,"guaranteed":true}`,
		`{"healthyRetryPolicy":` + shortRetry + `}`: `{"healthyRetryPolicy":{"minDelayTarget":5,"maxDelayTarget":6,"numRetries":1,` +
			`"numMaxDelayRetries":null,"numNoDelayRetries":null,"numMinDelayRetries":null,"backoffFunction":null},` +
			`"sicklyRetryPolicy":null,"throttlePolicy":null,"requestPolicy":null,"guaranteed":false}`,
	} {
		_, subscription := parse(t, "", given)
		wantEqual(t, given, subscription.String(), want)
	}
}

func TestEffectivePolicy(t *testing.T) {
	t.Parallel()
	const sections = `"defaultHealthyRetryPolicy":` + shortRetry + `,"defaultRequestPolicy":` + jsonRequest
	const own = `{"throttlePolicy":{"maxReceivesPerSecond":10},"requestPolicy":{"headerContentType":"text/csv"}}`
	for name, tc := range map[string]struct {
		topic        string
		subscription string
		want         string
		contentType  string
	}{
		"Default": {
			"", "",
			`{"healthyRetryPolicy":` + defaultRetry + `,"sicklyRetryPolicy":null,"throttlePolicy":null,"requestPolicy":` + defaultRequest + `,"guaranteed":false}`,
			"text/plain; charset=UTF-8",
		},
		"SubscriptionFirst": {`{"http":{` + sections + `}}`, own, strings.Replace(fullSubscription, "application/json", "text/csv", 1), "text/csv"},
		"TopicFirst":        {`{"http":{` + sections + `,"disableSubscriptionOverrides":true}}`, own, fullSubscription, "application/json"},
	} {
		topic, subscription := parse(t, tc.topic, tc.subscription)
		wantEqual(t, name, subscription.Effective(topic).String(), tc.want)
		wantEqual(t, name, subscription.Effective(topic).ContentType(), tc.contentType)
	}
}

// schedule returns the seconds before each retry.
func schedule(p deliverypolicy.Policy) []int {
	var seconds []int
	for {
		delay, ok := p.RetryDelay(len(seconds) + 1)
		if !ok {
			return seconds
		}
		seconds = append(seconds, int(delay/time.Second))
	}
}

func TestRetryDelay(t *testing.T) {
	t.Parallel()
	const bounds = `"minDelayTarget":2,"maxDelayTarget":64,`
	const eight = bounds + `"numRetries":8,"backoffFunction":`
	for _, tc := range []struct {
		policy string
		want   []int
	}{
		{"", []int{20, 20, 20}},
		{retry(bounds + `"numRetries":0`), nil},
		{retry(bounds + `"numRetries":1`), []int{2}},
		{retry(bounds + `"numRetries":1,"numMaxDelayRetries":1`), []int{64}},
		{retry(bounds + `"numRetries":2,"backoffFunction":"GEOMETRIC"`), []int{2, 64}},
		{retry(bounds + `"numRetries":8,"numNoDelayRetries":2,"numMinDelayRetries":1,"numMaxDelayRetries":2`), []int{0, 0, 2, 2, 33, 64, 64, 64}},
		{retry(eight + `"linear"`), []int{2, 10, 19, 28, 37, 46, 55, 64}},
		{retry(eight + `"arithmetic"`), []int{2, 4, 8, 15, 24, 35, 48, 64}},
		{retry(eight + `"geometric"`), []int{2, 3, 6, 12, 20, 32, 46, 64}},
		{retry(eight + `"exponential"`), []int{2, 2, 4, 6, 11, 20, 35, 64}},
		{retry(`"minDelayTarget":1,"maxDelayTarget":64,"numRetries":4,"backoffFunction":"exponential"`), []int{1, 4, 16, 64}},
		{retry(`"minDelayTarget":7,"maxDelayTarget":7,"numRetries":3,"backoffFunction":"geometric"`), []int{7, 7, 7}},
		{retry(`"minDelayTarget":3600,"maxDelayTarget":3600,"numRetries":1`), []int{3600}},
		{retry(`"minDelayTarget":36,"maxDelayTarget":36,"numRetries":100`), slices.Repeat([]int{36}, 100)},
	} {
		topic, subscription := parse(t, "", tc.policy)
		if got := schedule(subscription.Effective(topic)); !slices.Equal(got, tc.want) {
			t.Errorf("the retry delays of %#q = %v, want %v", tc.policy, got, tc.want)
		}
	}
}

func reason(err error) string {
	if refusal, ok := errors.AsType[*deliverypolicy.Error](err); ok {
		return refusal.Reason
	}
	return "no refusal"
}

func TestInvalidSubscriptionPolicies(t *testing.T) {
	t.Parallel()
	const bounds = `"minDelayTarget":1,"maxDelayTarget":2,`
	for _, tc := range []struct {
		policy string
		want   string
	}{
		{`{x}`, "Invalid JSON: " + jsonsyntax.Describe(`{x}`)},
		{`{"a":1e400}`, "Invalid JSON: a number is out of range"},
		{`[]`, "Invalid JSON: expecting object, received an array"},
		{`null`, "Invalid JSON: expecting object, received null"},
		{`{}` + strings.Repeat(" ", 8191), "must be at most 8192 bytes long"},
		{`{"http":{}}`, "Unexpected JSON member: http"},
		{retry(`"NumRetries":1`), "Unexpected JSON member: healthyRetryPolicy.NumRetries"},
		{`{"throttlePolicy":{"x":1}}`, "Unexpected JSON member: throttlePolicy.x"},
		{`{"requestPolicy":{"x":1}}`, "Unexpected JSON member: requestPolicy.x"},
		{retry(``), "healthyRetryPolicy.numRetries must be specified"},
		{retry(`"numRetries":1`), "healthyRetryPolicy.minDelayTarget must be specified"},
		{retry(`"numRetries":1,"minDelayTarget":1`), "healthyRetryPolicy.maxDelayTarget must be specified"},
		{retry(`"numRetries":"1"`), "healthyRetryPolicy.numRetries type mismatch, expecting integer, received a string"},
		{retry(`"numRetries":1.5`), "healthyRetryPolicy.numRetries type mismatch, expecting integer, received a fraction"},
		{`{"sicklyRetryPolicy":true}`, "sicklyRetryPolicy type mismatch, expecting object, received a boolean"},
		{`{"guaranteed":1}`, "guaranteed type mismatch, expecting boolean, received a number"},
		{
			retry(bounds + `"numRetries":1,"backoffFunction":"fast"`),
			"Invalid JSON member value [healthyRetryPolicy.backoffFunction]: the value [fast] is not a valid backoff function",
		},
		{
			retry(`"minDelayTarget":1,"maxDelayTarget":3600,"numRetries":2`),
			"healthyRetryPolicy: Total policy retry time cannot be greater than 3600 seconds",
		},
		{`{"throttlePolicy":{"maxReceivesPerSecond":0}}`, "throttlePolicy.maxReceivesPerSecond must be >= 1"},
		{
			contentType("text/csv"),
			"requestPolicy: If RawMessageDelivery is disabled the Content-Type can only be set to application/json or text/plain.",
		},
		{retry(bounds + `"numRetries":-1`), "healthyRetryPolicy.numRetries must be greater than or equal to 0"},
		{retry(bounds + `"numRetries":101`), "healthyRetryPolicy.numRetries must be less than or equal to 100"},
		{retry(`"minDelayTarget":0`), "healthyRetryPolicy.minDelayTarget must be greater than or equal to 1"},
		{retry(`"maxDelayTarget":3601`), "healthyRetryPolicy.maxDelayTarget must be less than or equal to 3600"},
		{retry(`"minDelayTarget":2,"maxDelayTarget":1,"numRetries":1`), "healthyRetryPolicy: minDelayTarget cannot be greater than maxDelayTarget"},
		{
			retry(bounds + `"numRetries":2,"numNoDelayRetries":1,"numMinDelayRetries":1,"numMaxDelayRetries":1`),
			"healthyRetryPolicy: The retries of the phases cannot be more than numRetries",
		},
	} {
		_, err := deliverypolicy.ParseSubscription(tc.policy, false)
		wantEqual(t, tc.policy, reason(err), tc.want)
	}
}

func TestRawContentTypeMustFitAHeader(t *testing.T) {
	t.Parallel()
	for _, value := range []string{``, `csv`, `text/csv\r\n`, `text/csv; x`, `text/` + strings.Repeat("x", 252)} {
		_, err := deliverypolicy.ParseSubscription(contentType(value), true)
		wantEqual(t, value, reason(err), "requestPolicy.headerContentType is not a valid Content-Type")
	}
}

func TestInvalidTopicPolicies(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		policy string
		want   string
	}{
		{retry(``), "Unexpected JSON member: healthyRetryPolicy"},
		{`{"http":{"guaranteed":true}}`, "Unexpected JSON member: http.guaranteed"},
		{`{"http":{"defaultHealthyRetryPolicy":{}}}`, "http.defaultHealthyRetryPolicy.numRetries must be specified"},
		{`{"http":{"defaultThrottlePolicy":{"maxReceivesPerSecond":0}}}`, "http.defaultThrottlePolicy.maxReceivesPerSecond must be >= 1"},
		{
			`{"http":{"defaultRequestPolicy":{"headerContentType":"text/csv"}}}`,
			"http.defaultRequestPolicy: Content-Type set at the Topic DeliveryPolicy level can only be application/json or text/plain.",
		},
	} {
		_, err := deliverypolicy.ParseTopic(tc.policy)
		wantEqual(t, tc.policy, reason(err), tc.want)
	}
}

// FuzzParse checks that what is read back can be set again, and that delays never fall.
func FuzzParse(f *testing.F) {
	f.Add(fullTopic, fullSubscription)
	f.Add("", retry(`"minDelayTarget":1,"maxDelayTarget":9,"numRetries":9,"numNoDelayRetries":1,"backoffFunction":"geometric"`))
	f.Fuzz(func(t *testing.T, topicText, subscriptionText string) {
		topic, _ := deliverypolicy.ParseTopic(topicText)
		subscription, _ := deliverypolicy.ParseSubscription(subscriptionText, true)
		topicAgain, subscriptionAgain := parse(t, topic.String(), subscription.String())
		wantEqual(t, "topic", topicAgain.String(), topic.String())
		wantEqual(t, "subscription", subscriptionAgain.String(), subscription.String())
		policy := subscription.Effective(topic)
		parse(t, topic.Effective(), policy.String())
		if seconds := schedule(policy); !slices.IsSorted(seconds) {
			t.Errorf("the retry delays of %s = %v, want them in ascending order", policy, seconds)
		}
	})
}
