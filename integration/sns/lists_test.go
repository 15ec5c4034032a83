package sns_test

import (
	"encoding/base64"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	. "queues/integration/internal/conformance"
)

func TestListTopics(t *testing.T) {
	s := SNS(t, "ListTopics")

	s.Portable("ListsEachTopicOnceAcrossPages", AWSTest("sns/list_topics_paginates_every_created_topic_exactly_once"), func(t *testing.T, e *Env) {
		var want []string
		for range 105 {
			want = append(want, e.CreateTopic(t, nil).ARN)
		}

		wantTopics(t, e, want...)
	})
}

func TestListSubscriptions(t *testing.T) {
	s := SNS(t, "ListSubscriptions")

	paging := AWSTest("sns/list_subscriptions_pages_every_subscription_exactly_once", "sns/list_subscriptions_paginates_and_drops_unsubscribed")
	s.Portable("ListsEachSubscriptionOnceAcrossPages", paging, func(t *testing.T, e *Env) {
		want := subscribeMissingQueues(t, e, e.CreateTopic(t, nil), 105)
		e.WantSettled(t, func() error { return diffListEntries(ownSubscriptions(t, e), want) })

		unsubscribe(t, e, *want[0].SubscriptionArn)
		e.WantSettled(t, func() error { return diffListEntries(ownSubscriptions(t, e), want[1:]) })
	})
}

func TestListSubscriptionsByTopic(t *testing.T) {
	s := SNS(t, "ListSubscriptionsByTopic")

	currentState := AWSTest("sns/list_subscriptions_by_topic_reflects_state", "sns/confirmed_sqs_subscription_attributes_and_listing_agree_field_for_field")
	s.Portable("ListsCurrentSubscriptions", currentState, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		want := subscribeMissingQueues(t, e, topic, 2)
		wantListEntries(t, e, topic, want...)

		unsubscribe(t, e, *want[0].SubscriptionArn)
		wantListEntries(t, e, topic, want[1])
	})

	s.Portable("ListsEachSubscriptionOnceAcrossPages", AWSTest("sns/list_subscriptions_by_topic_pagination_exactness"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		want := subscribeMissingQueues(t, e, topic, 105)

		wantSubscriptions(t, e, topic, subscriptionARNs(want)...)
		WantEqual(t, "the last page's NextToken elements", e.LastResponse().Values("NextToken"), nil)

		first, err := e.SNS.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN})
		e.WantSuccess(t, err)
		WantMatch(t, "the first page's NextToken", aws.ToString(first.NextToken), ".+")

		again, err := e.SNS.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN})
		e.WantSuccess(t, err)
		WantEqual(t, "the first page, read again", subscriptionARNs(again.Subscriptions), subscriptionARNs(first.Subscriptions))
	})

	s.Local("HidesPasswordInURL", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		subscribeEndpoint(t, e, topic, "https", "https://user:secret@subscriber.test/path")

		wantListEntries(t, e, topic, listEntry(e, topic, "PendingConfirmation", "https", "https://user:****@subscriber.test/path"))
	})
}

func TestNextToken(t *testing.T) {
	s := SNS(t, AnyAction)
	forgedTokenTest := AWSTest("sns/list_topics_and_subscriptions_forged_next_token_rejected")
	invalidToken := invalidParameter("NextToken")

	for _, list := range []struct {
		action string
		// element is the XML element that identifies an entry.
		element string
		// forged is the evidence for a forged token in base64.
		forged Evidence
		call   func(t *testing.T, e *Env, token *string) error
		// add adds the entry with this number, and returns its ARN.
		add func(t *testing.T, e *Env, number int) string
	}{
		{
			action:  "ListTopics",
			element: "TopicArn",
			forged:  forgedTokenTest,
			call: func(t *testing.T, e *Env, token *string) error {
				return errorOf(e.SNS.ListTopics(t.Context(), &sns.ListTopicsInput{NextToken: token}))
			},
			add: func(t *testing.T, e *Env, _ int) string { return e.CreateTopic(t, nil).ARN },
		},
		{
			action:  "ListSubscriptions",
			element: "SubscriptionArn",
			forged:  forgedTokenTest,
			call: func(t *testing.T, e *Env, token *string) error {
				return errorOf(e.SNS.ListSubscriptions(t.Context(), &sns.ListSubscriptionsInput{NextToken: token}))
			},
			add: func(t *testing.T, e *Env, number int) string {
				return e.Subscribe(t, e.CreateNamedTopic(t, e.Prefix+strconv.Itoa(number%10), nil), e.MissingQueue(), nil)
			},
		},
		{
			action:  "ListSubscriptionsByTopic",
			element: "SubscriptionArn",
			forged:  Inferred,
			call: func(t *testing.T, e *Env, token *string) error {
				topic := e.CreateNamedTopic(t, e.Prefix+"topic", nil)
				return errorOf(e.SNS.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN, NextToken: token}))
			},
			add: func(t *testing.T, e *Env, _ int) string {
				return e.Subscribe(t, e.CreateNamedTopic(t, e.Prefix+"topic", nil), e.MissingQueue(), nil)
			},
		},
	} {
		s := s.Action(list.action)

		s.Portable(list.action+"AcceptsEmptyToken", Inferred, func(t *testing.T, e *Env) {
			e.WantSuccess(t, list.call(t, e, new("")))
		})

		s.Portable(list.action+"RejectsForgedToken", list.forged, func(t *testing.T, e *Env) {
			e.WantError(t, list.call(t, e, new("Zm9yZ2VkIHRva2Vu")), invalidToken)
		})

		s.Local(list.action+"ReturnsTokenOnlyAfter100Entries", Inferred, func(t *testing.T, e *Env) {
			page := func(token *string) *Response {
				e.WantSuccess(t, list.call(t, e, token))
				return e.LastResponse()
			}

			var want []string
			for number := range 100 {
				want = append(want, list.add(t, e, number))
			}
			WantEqual(t, "the NextToken elements with 100 entries", page(nil).Values("NextToken"), nil)

			want = append(want, list.add(t, e, 100))
			first := page(new(""))
			WantEqual(t, "the length of the first page", len(first.Values(list.element)), 100)
			_, err := base64.StdEncoding.DecodeString(first.Value("NextToken"))
			e.WantSuccess(t, err)

			second := page(new(first.Value("NextToken")))
			WantEqual(t, "the second page's NextToken elements", second.Values("NextToken"), nil)
			got := slices.Concat(first.Values(list.element), second.Values(list.element))
			WantEqual(t, "the entries of both pages", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
		})
	}

	malformed := AWSTest("sns/list_subscriptions_by_topic_invalid_next_token_rejected", "sns/list_subscriptions_by_topic_pagination_exactness")
	s.Action("ListSubscriptionsByTopic").Portable("ListSubscriptionsByTopicRejectsMalformedToken", malformed, func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)

		_, err := e.SNS.ListSubscriptionsByTopic(t.Context(), &sns.ListSubscriptionsByTopicInput{TopicArn: &topic.ARN, NextToken: new("second-page")})
		e.WantError(t, err, invalidToken)

		wantSubscriptions(t, e, topic)
	})
}

// belongsToCase reports whether the case created a topic. In a local run, the case has the whole account.
func belongsToCase(e *Env, topicARN *string) bool {
	return !e.Remote() || strings.Contains(aws.ToString(topicARN), ":"+e.Prefix)
}

func wantPageSize(t *testing.T, got int) {
	t.Helper()
	if got > 100 {
		t.Errorf("a page has %d entries; want at most 100", got)
	}
}

// wantTopics checks the ARNs of the case's topics on all pages of ListTopics, in any order.
func wantTopics(t *testing.T, e *Env, want ...string) {
	t.Helper()
	e.WantSettled(t, func() error {
		var got []string
		for pages := sns.NewListTopicsPaginator(e.SNS, &sns.ListTopicsInput{}); pages.HasMorePages(); {
			page, err := pages.NextPage(t.Context())
			e.WantSuccess(t, err)
			wantPageSize(t, len(page.Topics))

			for _, topic := range page.Topics {
				if belongsToCase(e, topic.TopicArn) {
					got = append(got, *topic.TopicArn)
				}
			}
		}
		return Diff("the listed topics", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
	})
}

// ownSubscriptions returns the case's subscriptions on all pages of ListSubscriptions.
func ownSubscriptions(t *testing.T, e *Env) (all []types.Subscription) {
	t.Helper()
	for pages := sns.NewListSubscriptionsPaginator(e.SNS, &sns.ListSubscriptionsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(t.Context())
		e.WantSuccess(t, err)
		wantPageSize(t, len(page.Subscriptions))
		all = append(all, page.Subscriptions...)
	}
	return slices.DeleteFunc(all, func(entry types.Subscription) bool { return !belongsToCase(e, entry.TopicArn) })
}

func listEntry(e *Env, topic Topic, subscription, protocol, endpoint string) types.Subscription {
	return types.Subscription{
		SubscriptionArn: &subscription,
		Owner:           &e.Account,
		Protocol:        &protocol,
		Endpoint:        &endpoint,
		TopicArn:        &topic.ARN,
	}
}

// subscribeMissingQueues adds n subscriptions, and returns the entries that lists should have for them.
func subscribeMissingQueues(t *testing.T, e *Env, topic Topic, n int) (entries []types.Subscription) {
	t.Helper()
	for range n {
		queue := e.MissingQueue()
		entries = append(entries, listEntry(e, topic, e.Subscribe(t, topic, queue, nil), "sqs", queue.ARN))
	}
	return entries
}

// wantListEntries checks every field of a topic's listed subscriptions, in any order.
func wantListEntries(t *testing.T, e *Env, topic Topic, want ...types.Subscription) {
	t.Helper()
	e.WantSettled(t, func() error { return diffListEntries(subscriptionsOf(t, e, topic), want) })
}

func diffListEntries(got, want []types.Subscription) error {
	byEndpoint := func(a, b types.Subscription) int {
		return strings.Compare(aws.ToString(a.Endpoint), aws.ToString(b.Endpoint))
	}
	return Diff("the listed subscriptions", slices.SortedFunc(slices.Values(got), byEndpoint), slices.SortedFunc(slices.Values(want), byEndpoint))
}
