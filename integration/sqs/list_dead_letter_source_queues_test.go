package sqs_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

// createSources creates n source queues of dlq, whose names sort in that order.
func createSources(t *testing.T, e *Env, dlq Queue, n int) (sources []Queue) {
	t.Helper()
	for _, name := range series(e.NewName(), n) {
		sources = append(sources, e.CreateNamedQueue(t, name, Attributes{"RedrivePolicy": RedrivePolicy(dlq, 1)}))
	}
	return sources
}

// diffListedSources compares URLs with queues. A remote run ignores their order.
func diffListedSources(e *Env, urls []string, sources []Queue) error {
	var want []string
	for _, source := range sources {
		want = append(want, source.URL)
	}

	if e.Remote() {
		slices.Sort(urls)
	}
	return Diff("the listed sources", urls, want)
}

// wantSources checks that one page lists exactly these sources.
func wantSources(t *testing.T, e *Env, dlq Queue, sources ...Queue) {
	t.Helper()
	e.WantSettled(t, func() error {
		out, err := e.SQS.ListDeadLetterSourceQueues(t.Context(), &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &dlq.URL})
		e.WantSuccess(t, err)
		return errors.Join(diffListedSources(e, out.QueueUrls, sources), Diff("NextToken", out.NextToken, nil))
	})
}

func TestListDeadLetterSourceQueues(t *testing.T) {
	const action = "ListDeadLetterSourceQueues"
	s := SQS(t, action)

	s.Portable("ListsOnlyOwnSources", AWSTest(
		"sqs/list_dead_letter_source_queues_reflects_redrive_policy",
		"sqs/redrive_policy_dlq_source_listing",
		"sqs/list_dead_letter_source_queues_paginates",
	), func(t *testing.T, e *Env) {
		dlq, otherDLQ := e.CreateQueue(t, nil), e.CreateQueue(t, nil)
		source, otherSource := createSourceQueue(t, e, dlq, 3), createSourceQueue(t, e, otherDLQ, 3)

		wantSources(t, e, dlq, source)
		wantSources(t, e, otherDLQ, otherSource)
		wantRedrivePolicy(t, e, source, dlq, 3)
	})

	for _, tt := range []struct {
		name       string
		evidence   Evidence
		sources    int
		maxResults int32
		wantSizes  []int
	}{
		{
			name:       "ReturnsNoTokenAfterFullLastPage",
			evidence:   AWSTest("sqs/list_dead_letter_source_queues_paginates"),
			sources:    3,
			maxResults: 1,
			wantSizes:  []int{1, 1, 1},
		},
		{
			name:       "AcceptsMaxResultsOf1000",
			evidence:   AWSTest("sqs/list_dead_letter_source_queues_paginates"),
			sources:    3,
			maxResults: 1000,
			wantSizes:  []int{3},
		},
		{name: "ReturnsRemainderInLastPage", evidence: SQSReference(action), sources: 5, maxResults: 2, wantSizes: []int{2, 2, 1}},
	} {
		s.AlsoOnBinary().Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			dlq := e.CreateQueue(t, nil)
			wantSources(t, e, dlq)
			sources := createSources(t, e, dlq, tt.sources)
			wantSources(t, e, dlq, sources...)

			var urls []string
			var sizes []int
			pages := sqs.NewListDeadLetterSourceQueuesPaginator(e.SQS, &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &dlq.URL, MaxResults: &tt.maxResults})
			for pages.HasMorePages() && len(sizes) <= len(tt.wantSizes) {
				page, err := pages.NextPage(t.Context())
				e.WantSuccess(t, err)
				urls = append(urls, page.QueueUrls...)
				sizes = append(sizes, len(page.QueueUrls))
			}

			WantEqual(t, "the sizes of the pages", sizes, tt.wantSizes)
			e.WantSuccess(t, diffListedSources(e, urls, sources))
		})
	}

	s.Portable("FollowsRemovedAndRestoredPolicy", AWSTest("sqs/redrive_policy_cleared_by_empty_string_unlinks_dlq"), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		sources := createSources(t, e, dlq, 2)
		wantSources(t, e, dlq, sources...)

		e.SetQueueAttributes(t, sources[0], Attributes{"RedrivePolicy": ""})
		e.WantQueueAttributes(t, sources[0], Attributes{"RedrivePolicy": Absent})
		wantRedrivePolicy(t, e, sources[1], dlq, 1)
		wantSources(t, e, dlq, sources[1])

		e.SetQueueAttributes(t, sources[0], Attributes{"RedrivePolicy": RedrivePolicy(dlq, 1)})
		wantSources(t, e, dlq, sources...)
	})

	s.Local("OmitsEmptyList", Inferred, func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		wantSources(t, e, dlq)
		wantExactResponse(t, e, action, "{}", "<ListDeadLetterSourceQueuesResult/>")

		e.SetQueueAttributes(t, createSourceQueue(t, e, dlq, 1), Attributes{"RedrivePolicy": ""})
		wantSources(t, e, dlq)
		wantExactResponse(t, e, action, "{}", "<ListDeadLetterSourceQueuesResult/>")
	})

	s.Local("EncodesURLs", SQSReference(action), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		sources := createSources(t, e, dlq, 2)
		a, b := sources[0].URL, sources[1].URL

		wantSources(t, e, dlq, sources...)
		wantExactResponse(t, e, action,
			`{"queueUrls":["`+a+`","`+b+`"]}`,
			"<ListDeadLetterSourceQueuesResult><QueueUrl>"+a+"</QueueUrl><QueueUrl>"+b+"</QueueUrl></ListDeadLetterSourceQueuesResult>")
	})

	s.Portable("RejectsDeletedQueueThatHasSources", AWSTest(
		"sqs/list_dead_letter_source_queues_on_a_deleted_queue_rejected",
	), func(t *testing.T, e *Env) {
		dlq := e.CreateQueue(t, nil)
		wantSources(t, e, dlq, createSourceQueue(t, e, dlq, 1))
		e.DeleteQueue(t, dlq)

		_, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &dlq.URL})
		e.WantError(t, err, e.NoSuchQueue())

		_, err = e.SQS.ListDeadLetterSourceQueues(t.Context(), &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &dlq.URL})
		e.WantError(t, err, e.NoSuchQueue())
	})

	const outOfRange = "Value for parameter MaxResults is invalid. Reason: MaxResults must be an integer between 1 and 1000."
	for _, tt := range []struct {
		name       string
		evidence   Evidence
		maxResults int32
		token      *string
		wantText   string
	}{
		{name: "RejectsMaxResultsOver1000", evidence: SQSReference(action), maxResults: 1001, wantText: outOfRange},
		{name: "RejectsNegativeMaxResults", evidence: SQSReference(action), maxResults: -1, wantText: outOfRange},
		{
			name:       "RejectsUnknownToken",
			evidence:   Inferred,
			maxResults: 1,
			token:      new("garbage"),
			wantText:   "Invalid or expired next token.",
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			dlq := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.ListDeadLetterSourceQueues(t.Context(), &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: &dlq.URL, MaxResults: &tt.maxResults, NextToken: tt.token})

			e.WantError(t, err, Error{Code: InvalidParameterValue, InferredText: tt.wantText})
			e.WantUnchanged(t, before)
		})
	}
}
