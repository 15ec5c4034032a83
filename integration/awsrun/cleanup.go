package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"golang.org/x/sync/errgroup"

	"queues/integration/internal/tempname"
)

const (
	// listLag bounds how long AWS still lists a deleted queue. Users report a minute or two.
	listLag = 5 * time.Minute
	// creationLag bounds how long AWS omits a new queue from its list.
	creationLag = time.Minute
	// listInterval is the pause between two rounds of the cleanup.
	listInterval = 10 * time.Second
)

// cleanUp deletes the queues and topics of a run, and prints the commands for those that remain. reported has the
// URLs and ARNs that the tests could not delete, which are all that we know if AWS cannot be asked.
func (a *account) cleanUp(ctx context.Context, out io.Writer, runID string, reported []string) error {
	printf(out, "\nDeleting what this run has left. AWS's lists can lag for some minutes. Press Ctrl-C to stop waiting.\n")
	left, err := a.deleteRun(ctx, runID, reported)
	if err == nil {
		printf(out, "AWS lists no queue or topic of this run.\n")
		return nil
	}

	printf(out, "The cleanup did not finish: %v\n", err)
	if len(left) > 0 {
		printf(out, "These commands delete the queues and topics that may remain. Some may be gone already:\n")
		a.printDeleteCommands(out, left)
	}
	return errors.New("queues or topics may remain in the account; the next run lists them before it starts")
}

// deleteRun deletes until AWS lists nothing of the run. It trusts only the list, because AWS can answer a denied
// call as if the queue did not exist. With an error, it returns the resources that were last known.
func (a *account) deleteRun(ctx context.Context, runID string, reported []string) (left []string, _ error) {
	ofRun := func(lists ...[]string) []string {
		return slices.DeleteFunc(slices.Concat(lists...), func(resource string) bool { return tempname.RunOf(resource) != runID })
	}
	listsAll := time.Now().Add(creationLag)
	deadline := time.Now().Add(listLag)

	left = ofRun(reported)
	for {
		queues, topics, err := a.list(ctx)
		if err != nil {
			return left, err
		}
		left = ofRun(queues, topics)
		if len(left) == 0 && !time.Now().Before(listsAll) {
			return nil, nil
		}

		err = a.deleteAll(ctx, left)
		if len(left) > 0 && time.Now().After(deadline) {
			return left, errors.Join(fmt.Errorf("AWS still lists them after %v", listLag), err)
		}
		if !sleep(ctx, listInterval) {
			return left, errInterrupted
		}
	}
}

// list returns the URLs of the region's queues, and the ARNs of its topics.
func (a *account) list(ctx context.Context) (queues, topics []string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	// Without MaxResults, AWS truncates the list.
	for pages := sqs.NewListQueuesPaginator(a.sqs, &sqs.ListQueuesInput{MaxResults: new(int32(1000))}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, err
		}
		queues = append(queues, page.QueueUrls...)
	}

	for pages := sns.NewListTopicsPaginator(a.sns, nil); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, err
		}
		for _, topic := range page.Topics {
			topics = append(topics, *topic.TopicArn)
		}
	}
	return queues, topics, nil
}

// deleteAll tries to delete each result of list, and returns the first error. A topic takes its subscriptions with it.
func (a *account) deleteAll(ctx context.Context, resources []string) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	var calls errgroup.Group
	calls.SetLimit(4)
	for _, resource := range resources {
		calls.Go(func() (err error) {
			if arn.IsARN(resource) {
				_, err = a.sns.DeleteTopic(ctx, &sns.DeleteTopicInput{TopicArn: &resource})
			} else {
				_, err = a.sqs.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: &resource})
			}
			return err
		})
	}
	return calls.Wait()
}

// printDeleteCommands prints a command of the AWS CLI for each URL or ARN.
func (a *account) printDeleteCommands(out io.Writer, resources []string) {
	cli := "aws"
	if a.profile != "" {
		cli = fmt.Sprintf("AWS_PROFILE=%q aws", a.profile)
	}

	for _, resource := range resources {
		if strings.Contains(resource, ":sns:") {
			printf(out, "  %s sns delete-topic --region %s --topic-arn %s\n", cli, a.region, resource)
			continue
		}
		if queue, err := arn.Parse(resource); err == nil { // a test that cannot look up the URL reports the ARN
			resource = fmt.Sprintf("https://sqs.%s.amazonaws.com/%s/%s", queue.Region, queue.AccountID, queue.Resource)
		}
		printf(out, "  %s sqs delete-queue --region %s --queue-url %s\n", cli, a.region, resource)
	}
}
