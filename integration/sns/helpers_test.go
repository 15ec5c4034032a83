package sns_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	. "queues/integration/internal/conformance"
)

// These name things that a case does not create. Local cases run in us-east-1.
const (
	foreignAccount = "111111111111"
	foreignRegion  = "eu-west-1"
	unknownID      = "0f8fad5b-d9cb-469f-a165-70867728950e"
)

var (
	noSuchTopic        = Error{Code: NotFound, Text: "Topic does not exist"}
	noSuchSubscription = Error{Code: NotFound, Text: "Subscription does not exist"}
)

// invalidParameter returns the most common error of SNS.
func invalidParameter(reason string) Error {
	return Error{Code: InvalidParameter, Text: "Invalid parameter: " + reason}
}

// recorded cites a recording of AWS in LocalStack's main file of SNS tests.
func recorded(test string) Evidence { return LocalStackRecording("sns/test_sns.py", test) }

// localIf returns s.Local or s.Portable, for a table that has both kinds of row.
func localIf(s Suite, local bool) func(string, Evidence, func(*testing.T, *Env)) {
	if local {
		return s.Local
	}
	return s.Portable
}

// numberedNames returns the n names that consist of the prefix and a number from 1.
func numberedNames(prefix string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = prefix + strconv.Itoa(i+1)
	}
	return names
}

// missingTopic returns a topic that was never created.
func missingTopic(e *Env) Topic {
	name := e.NewName()
	return Topic{Name: name, ARN: e.ARN("sns", name)}
}

// deleteTopic deletes a topic, and waits until it is gone.
func deleteTopic(t *testing.T, e *Env, topic Topic) {
	t.Helper()
	_, err := e.SNS.DeleteTopic(t.Context(), &sns.DeleteTopicInput{TopicArn: &topic.ARN})
	e.WantSuccess(t, err)

	wantNoTopic(t, e, topic)
}

func wantNoTopic(t *testing.T, e *Env, topic Topic) {
	t.Helper()
	wantSettledError(t, e, noSuchTopic, func() error {
		_, err := e.SNS.GetTopicAttributes(t.Context(), &sns.GetTopicAttributesInput{TopicArn: &topic.ARN})
		return err
	})
}

func wantNoSubscription(t *testing.T, e *Env, subscription string) {
	t.Helper()
	wantSettledError(t, e, noSuchSubscription, func() error {
		_, err := e.SNS.GetSubscriptionAttributes(t.Context(), &sns.GetSubscriptionAttributesInput{SubscriptionArn: &subscription})
		return err
	})
}

// wantSettledError checks the error of a call that may still succeed for a while on AWS.
func wantSettledError(t *testing.T, e *Env, want Error, call func() error) {
	t.Helper()
	var err error
	e.WantSettled(t, func() error {
		err = call()
		return Diff("the error code", ErrorCode(err), want.Code)
	})
	e.WantError(t, err, want)
}

func setTopicAttribute(t *testing.T, e *Env, topic Topic, name, value string) {
	t.Helper()
	_, err := e.SNS.SetTopicAttributes(t.Context(), &sns.SetTopicAttributesInput{TopicArn: &topic.ARN, AttributeName: &name, AttributeValue: &value})
	e.WantSuccess(t, err)
}

func setSubscriptionAttribute(t *testing.T, e *Env, subscription, name, value string) {
	t.Helper()
	_, err := e.SNS.SetSubscriptionAttributes(t.Context(), &sns.SetSubscriptionAttributesInput{
		SubscriptionArn: &subscription,
		AttributeName:   &name,
		AttributeValue:  &value,
	})
	e.WantSuccess(t, err)
}

// subscribeEndpoint returns the new subscription's ARN, even if the subscription is pending.
func subscribeEndpoint(t *testing.T, e *Env, topic Topic, protocol, endpoint string) string {
	t.Helper()
	out, err := e.SNS.Subscribe(t.Context(), &sns.SubscribeInput{TopicArn: &topic.ARN, Protocol: &protocol, Endpoint: &endpoint, ReturnSubscriptionArn: true})
	e.WantSuccess(t, err)
	return aws.ToString(out.SubscriptionArn)
}

func unsubscribe(t *testing.T, e *Env, subscription string) {
	t.Helper()
	_, err := e.SNS.Unsubscribe(t.Context(), &sns.UnsubscribeInput{SubscriptionArn: &subscription})
	e.WantSuccess(t, err)
}

// subscriptionsOf returns all pages of ListSubscriptionsByTopic.
func subscriptionsOf(t *testing.T, e *Env, topic Topic) (all []types.Subscription) {
	t.Helper()
	pages := sns.NewListSubscriptionsByTopicPaginator(e.SNS, &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN})
	for pages.HasMorePages() {
		page, err := pages.NextPage(t.Context())
		e.WantSuccess(t, err)
		all = append(all, page.Subscriptions...)
	}
	return all
}

// subscriptionARNs returns the ARNs of list entries, or placeholders such as PendingConfirmation, in sorted order.
func subscriptionARNs(entries []types.Subscription) (arns []string) {
	for _, entry := range entries {
		arns = append(arns, aws.ToString(entry.SubscriptionArn))
	}
	slices.Sort(arns)
	return arns
}

// wantSubscriptions checks the ARNs or placeholders that a topic lists, in any order.
func wantSubscriptions(t *testing.T, e *Env, topic Topic, want ...string) {
	t.Helper()
	e.WantSettled(t, func() error {
		return Diff("the topic's subscriptions", subscriptionARNs(subscriptionsOf(t, e, topic)), slices.Sorted(slices.Values(want)))
	})
}

// redriveTo returns a value for a subscription's attribute RedrivePolicy.
func redriveTo(arn string) string { return `{"deadLetterTargetArn":"` + arn + `"}` }
