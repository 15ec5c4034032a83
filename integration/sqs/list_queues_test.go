package sqs_test

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/server"
	. "queues/integration/internal/conformance"
)

// createListedQueues creates n queues whose names start with the returned prefix, and two queues whose names
// almost do. It waits until the n queues are listed, and returns them in the order of their names.
func createListedQueues(t *testing.T, e *Env, n int) (prefix string, queues []Queue) {
	t.Helper()
	e.CreateNamedQueue(t, e.Prefix+"prefix", nil)
	e.CreateNamedQueue(t, e.Prefix+"P-upper", nil)

	prefix = e.Prefix + "p-"
	for i := range n {
		queues = append(queues, e.CreateNamedQueue(t, prefix+strconv.Itoa(i), nil))
	}
	if e.Remote() {
		wantListed(t, e, prefix, queues...)
	}
	return prefix, queues
}

// wantQueuePage calls ListQueues, and checks the size of the page and whether it has a NextToken.
func wantQueuePage(t *testing.T, e *Env, input sqs.ListQueuesInput, size int, more bool) *sqs.ListQueuesOutput {
	t.Helper()
	out, err := e.SQS.ListQueues(t.Context(), &input)
	e.WantSuccess(t, err)

	if len(out.QueueUrls) != size || (out.NextToken != nil) != more {
		t.Fatalf("ListQueues returned %d queues and the token %q; want %d queues, and a token: %t", len(out.QueueUrls), aws.ToString(out.NextToken), size, more)
	}
	return out
}

// wantQueuePages follows NextToken, and checks that all pages but the last are full and that they add up to want.
func wantQueuePages(t *testing.T, e *Env, input sqs.ListQueuesInput, want []Queue) {
	t.Helper()
	var urls []string
	for page := range slices.Chunk(want, int(*input.MaxResults)) {
		out := wantQueuePage(t, e, input, len(page), len(urls)+len(page) < len(want))
		urls = append(urls, out.QueueUrls...)
		input.NextToken = out.NextToken
	}

	e.WantSuccess(t, diffListed(e, urls, want))
}

func TestListQueues(t *testing.T) {
	s := SQS(t, "ListQueues")

	s.Portable("OmitsEmptyList", localStackTest("test_list_queues"), func(t *testing.T, e *Env) {
		e.CreateQueue(t, nil)

		_, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{QueueNamePrefix: new(e.Prefix + "none")})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "ListQueues", "{}", "<ListQueuesResult/>")
	})

	s.Local("ResponseHasURLsInNameOrder", Inferred, func(t *testing.T, e *Env) {
		standard, fifo := e.CreateNamedQueue(t, "q", nil), e.CreateNamedQueue(t, "q.fifo", Attributes{"FifoQueue": "true"})

		_, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "ListQueues", `{"QueueUrls":["`+standard.URL+`","`+fifo.URL+`"]}`,
			"<ListQueuesResult><QueueUrl>"+standard.URL+"</QueueUrl><QueueUrl>"+fifo.URL+"</QueueUrl></ListQueuesResult>")
	})

	byPrefix := AWSTest("sqs/queue_name_resolution_is_case_sensitive_and_exact", "sqs/cli_query_jmespath_filter", "sqs/list_queues_without_max_results_omits_next_token")
	s.Portable("FiltersByCaseSensitivePrefix", byPrefix, func(t *testing.T, e *Env) {
		prefix, queues := createListedQueues(t, e, 10)

		wantListed(t, e, prefix, queues...)
	})

	s.Portable("PrefixMatchesOnlyStartOfName", AWSTest("sqs/list_queues_prefix_matches_only_at_start"), func(t *testing.T, e *Env) {
		prefix := e.Prefix + "a"
		e.CreateNamedQueue(t, e.Prefix+prefix, nil)
		queue := e.CreateNamedQueue(t, prefix+"b", nil)

		wantListed(t, e, prefix, queue)
	})

	s.Local("ListsOnlyCallersAccountAndRegion", SQSReference("ListQueues"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		wantListed(t, e, "", queue)
		wantListed(t, e.As(t, e.Account, "eu-west-1"), "")
		wantListed(t, e.OtherAccount(t), "")
	})

	s.WithServer(server.Config{}).Local("ReturnsAtMost1000Queues", SQSReference("ListQueues"), func(t *testing.T, e *Env) {
		for range 1001 {
			e.CreateQueue(t, nil)
		}

		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &e.Prefix}, 1000, false)
		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &e.Prefix, MaxResults: aws.Int32(1000)}, 1000, true)
	})

	s.WithServer(server.Config{}).BugReport(BugQueueLifecycle).Local("PagesAndFiltersLargeAccount", Inferred, func(t *testing.T, e *Env) {
		var queues []Queue
		for i := range 10 {
			queues = append(queues, e.CreateNamedQueue(t, fmt.Sprintf("pre_%04d", i), nil))
		}
		for i := range 1040 {
			queues = append(queues, e.CreateNamedQueue(t, fmt.Sprintf("prefix%04d", i), nil))
		}

		wantQueuePage(t, e, sqs.ListQueuesInput{}, 1000, false)
		wantQueuePage(t, e, sqs.ListQueuesInput{MaxResults: aws.Int32(0)}, 1000, false)
		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: new("pre")}, 1000, false)
		wantQueuePages(t, e, sqs.ListQueuesInput{MaxResults: aws.Int32(100)}, queues)

		// The wildcards of SQL and of regular expressions have no meaning in a prefix.
		for prefix, matches := range map[string]int{"pre_": 10, "Pre_": 0, "pre%": 0, "pre.": 0} {
			wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(10)}, matches, false)
		}
	})
}

func TestListQueuesPagination(t *testing.T) {
	s := SQS(t, "ListQueues")
	badInput := AWSTest("sqs/list_queues_pagination_bad_input_rejected")

	for _, tt := range []struct {
		evidence   Evidence
		queues     int
		maxResults int32
	}{
		{evidence: AWSTest("sqs/list_queues_max_results_paginates_with_next_token"), queues: 5, maxResults: 2},
		{evidence: badInput, queues: 1, maxResults: 1000},
		{evidence: SQSReference("ListQueues"), queues: 10, maxResults: 1},
		{evidence: SQSReference("ListQueues"), queues: 10, maxResults: 3},
		{evidence: SQSReference("ListQueues"), queues: 10, maxResults: 5},
		{evidence: SQSReference("ListQueues"), queues: 10, maxResults: 10},
		{evidence: SQSReference("ListQueues"), queues: 10, maxResults: 11},
	} {
		s.Portable(fmt.Sprint("ReturnsEveryQueueInPagesOf", tt.maxResults), tt.evidence, func(t *testing.T, e *Env) {
			prefix, queues := createListedQueues(t, e, tt.queues)

			wantQueuePages(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: &tt.maxResults}, queues)
		})
	}

	s.Portable("ReturnsTokenOnlyWithMaxResults", AWSTest("sqs/list_queues_without_max_results_omits_next_token"), func(t *testing.T, e *Env) {
		prefix, _ := createListedQueues(t, e, 2)

		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix}, 2, false)
		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(1)}, 1, true)
	})

	s.Portable("PageSizeCanChange", localStackTest("test_list_queues_pagination"), func(t *testing.T, e *Env) {
		prefix, queues := createListedQueues(t, e, 10)

		first := wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(2)}, 2, true)
		rest := wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(10), NextToken: first.NextToken}, 8, false)

		e.WantSuccess(t, diffListed(e, append(first.QueueUrls, rest.QueueUrls...), queues))
	})

	s.Portable("IgnoresMaxResultsOfZero", Inferred, func(t *testing.T, e *Env) {
		prefix, _ := createListedQueues(t, e, 10)

		wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(0)}, 10, false)
	})

	s.Portable("RejectsTokenOfOtherPrefix", Inferred, func(t *testing.T, e *Env) {
		prefix, _ := createListedQueues(t, e, 10)
		first := wantQueuePage(t, e, sqs.ListQueuesInput{QueueNamePrefix: &prefix, MaxResults: aws.Int32(2)}, 2, true)

		_, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{QueueNamePrefix: new(e.Prefix + "P"), MaxResults: aws.Int32(2), NextToken: first.NextToken})

		e.WantError(t, err, Error{
			Code:         InvalidParameterValue,
			InferredText: "Invalid NextToken value. If you are passing in NextToken, you must not change the other request parameters.",
		})
	})

	const outOfRange = "Value for parameter MaxResults is invalid. Reason: MaxResults must be an integer between 1 and 1000."
	for _, tt := range []struct {
		name       string
		evidence   Evidence
		maxResults int32
		token      *string
		wantText   string
	}{
		{name: "RejectsMaxResultsOver1000", evidence: badInput, maxResults: 1001, wantText: outOfRange},
		{name: "RejectsNegativeMaxResults", evidence: SQSReference("ListQueues"), maxResults: -1, wantText: outOfRange},
		{
			name:       "RejectsForgedToken",
			evidence:   badInput,
			maxResults: 1,
			token:      new("garbage"),
			wantText:   "Invalid or expired next token.",
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.ListQueues(t.Context(), &sqs.ListQueuesInput{MaxResults: &tt.maxResults, NextToken: tt.token})

			e.WantError(t, err, Error{Code: InvalidParameterValue, Text: tt.wantText})
			e.WantUnchanged(t, before)
		})
	}
}
