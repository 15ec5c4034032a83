package compat

import (
	"context"
	"maps"
	"strings"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// settingPrefix starts the key of each tag that is a setting.
const settingPrefix = "queues:"

// listQueueTags returns the tags of a queue. It omits a setting's tag unless the SQS API set it last, because tools such
// as Terraform remove each tag that they see and do not declare.
//
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ListQueueTags.html
func (s *Service) listQueueTags(ctx context.Context, c Caller, in *sqs.ListQueueTagsInput) (Result, *protocol.Error) {
	q, err := s.open(ctx, &c, engine.ActionListTags, in.QueueURL)
	if err != nil {
		return Result{}, err
	}

	tags := maps.Clone(q.Tags)
	maps.DeleteFunc(tags, func(key, _ string) bool { return !isListed(q.Queue, key) })
	return Result{Output: &sqs.ListQueueTagsOutput{Tags: tags}}, nil
}

// isListed reports whether ListQueueTags shows a tag. Format 4 did not record who set a tag. Its archive tags count as
// set by a command, because removing them silently ends an archive.
func isListed(q *engine.Queue, key string) bool {
	if listed, isRecorded := q.ListedTags[key]; isRecorded {
		return listed
	}
	return key != engine.TagArchive && key != engine.TagArchiveSize
}

// IsListedSetting reports whether a queue has the tag of a setting, and ListQueueTags shows it.
func IsListedSetting(q *engine.Queue, key string) bool {
	_, has := q.Tags[key]
	return has && strings.HasPrefix(key, settingPrefix) && isListed(q, key)
}

// setListed records whether ListQueueTags shows the settings among the tags that are being set.
func setListed(s *engine.Settings, tags map[string]string, listed bool) {
	for key := range tags {
		if !strings.HasPrefix(key, settingPrefix) {
			continue
		}

		if s.ListedTags == nil {
			s.ListedTags = map[string]bool{}
		}
		s.ListedTags[key] = listed
	}
}

// removeTags removes the tags with these keys, and what [setListed] has recorded about them.
func removeTags(q *engine.Queue, keys []string) {
	for _, key := range keys {
		delete(q.Tags, key)
		delete(q.ListedTags, key)
	}
}
