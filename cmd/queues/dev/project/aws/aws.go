// Package aws exports the queues and topics of an AWS account and region, using only read calls. It also
// finds the region and credentials that the AWS CLI would use.
//
// It uses the SDK so that profiles, single sign-on and roles work as in the AWS CLI.
package aws

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

const (
	requestTimeout = 30 * time.Second
	// pageSize must be set: without it SQS lists 1,000 queues and drops the rest.
	pageSize = 100
)

// Options selects the resources to export. Profile and Region default to the SDK's configuration.
type Options struct {
	Profile string
	Region  string
	Prefix  string
}

// Export returns the queues and topics whose names have the prefix, and the dead-letter queues of those
// queues. Topics that it may not read are skipped with a warning.
func Export(ctx context.Context, o Options) (*queuefile.File, []configfile.Problem, error) {
	settings, err := config.LoadDefaultConfig(ctx, config.WithRegion(o.Region), config.WithSharedConfigProfile(o.Profile),
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(requestTimeout)))
	if err != nil {
		return nil, nil, fmt.Errorf("read the AWS configuration: %w", err)
	}
	if settings.Region == "" {
		return nil, nil, errors.New("no AWS region: set --region or AWS_REGION")
	}

	e := &export{options: o, client: sqs.NewFromConfig(settings), sns: sns.NewFromConfig(settings)}
	e.file.Region = settings.Region
	e.file.Queues = map[string]*queuefile.Queue{}

	input := &sqs.ListQueuesInput{MaxResults: new(int32(pageSize))}
	if o.Prefix != "" {
		input.QueueNamePrefix = &o.Prefix
	}
	for pages := sqs.NewListQueuesPaginator(e.client, input); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, e.notes, err
		}
		for _, url := range page.QueueUrls {
			if err := e.add(ctx, url); err != nil {
				return nil, e.notes, fmt.Errorf("queue %s: %w", path.Base(url), err)
			}
		}
	}

	if err := e.addTopics(ctx); err != nil {
		return nil, e.notes, err
	}
	if len(e.file.Queues) == 0 {
		e.note("no queue found in %s", settings.Region)
	}
	return &e.file, e.notes, nil
}

type export struct {
	options Options
	client  *sqs.Client
	sns     *sns.Client
	file    queuefile.File
	notes   []configfile.Problem
}

func (e *export) note(format string, args ...any) {
	e.notes = append(e.notes, configfile.Problem{Text: fmt.Sprintf(format, args...)})
}

// add exports the queue at url and its dead-letter queue.
func (e *export) add(ctx context.Context, url string) error {
	base, name := path.Split(url)
	if e.file.Queues[name] != nil {
		return nil
	}

	q, err := e.read(ctx, url)
	if _, gone := errors.AsType[*types.QueueDoesNotExist](err); gone {
		e.note("%s no longer exists", name) // AWS lists a deleted queue for up to a minute
		return nil
	}
	if err != nil {
		return err
	}

	e.file.Queues[name] = q

	if q.Redrive == nil {
		return nil
	}

	dead := q.Redrive.DeadLetterQueue
	if err := e.add(ctx, base+dead); err != nil {
		return fmt.Errorf("its dead-letter queue %s: %w", dead, err)
	}
	if e.file.Queues[dead] == nil {
		e.note("%s is added with default settings, because %s sends dead letters to it", dead, name)
		e.file.Queues[dead] = &queuefile.Queue{}
	}
	return nil
}

func (e *export) read(ctx context.Context, url string) (*queuefile.Queue, error) {
	got, err := e.client.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{
		QueueUrl:       &url,
		AttributeNames: []types.QueueAttributeName{types.QueueAttributeNameAll},
	})
	if err != nil {
		return nil, err
	}

	tagged, err := e.client.ListQueueTags(ctx, &sqs.ListQueueTagsInput{QueueUrl: &url})
	if err != nil {
		return nil, err
	}

	owner, err := arn.Parse(got.Attributes["QueueArn"])
	if err != nil {
		return nil, err
	}

	e.file.Account = owner.AccountID
	e.dropSystemTags(owner.Resource, tagged.Tags)
	if got.Attributes["KmsMasterKeyId"] != "" {
		e.noteKey(owner.Resource)
	}
	return queuefile.FromAttributes(got.Attributes, tagged.Tags)
}

func (e *export) dropSystemTags(label string, tags map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		if strings.HasPrefix(key, "aws:") {
			e.note("%s: skipped the tag %s, which only AWS may set", label, key)
			delete(tags, key)
		}
	}
}

func (e *export) noteKey(label string) {
	e.note("%s: KmsMasterKeyId is kept: to encrypt, the server needs a key of that name in its --encryption-keys", label)
}
