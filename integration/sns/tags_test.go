package sns_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	. "queues/integration/internal/conformance"
)

var tooManyTags = Error{Code: "TagLimitExceeded", Text: "Could not complete request: tag quota of per resource exceeded"}

func TestTagResource(t *testing.T) {
	s := SNS(t, "TagResource")

	s.Portable("MergesTagsByKey", AWSTest("sns/topic_tags_at_create_overwrite_and_untag_absent_key"), func(t *testing.T, e *Env) {
		topic := createTaggedTopic(t, e, e.NewName(), nil, tag("a", "1"), tag("b", "2"))
		wantTags(t, e, topic, tag("a", "1"), tag("b", "2"))

		_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: []types.Tag{tag("b", "3"), tag("c", "")}})
		e.WantSuccess(t, err)

		wantTags(t, e, topic, tag("a", "1"), tag("b", "3"), tag("c", ""))
	})

	s.Portable("CountsStoredTagsTowardLimit", SNSReference("TagResource"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		tagTopic(t, e, topic, numberedTags(50)...)

		_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: []types.Tag{tag("k1", "new"), tag("more", "v")}})
		e.WantError(t, err, tooManyTags)

		wantTags(t, e, topic, numberedTags(50)...)
	})

	s.Portable("KeepsTagsOfConcurrentCalls", AWSTest("sns/concurrent_tag_resource_distinct_keys_all_retained"), func(t *testing.T, e *Env) {
		topic := createTaggedTopic(t, e, e.NewName(), nil, tag("team", "sales"))
		tags := numberedTags(12)
		retryConflicts := func(o *sns.Options) {
			if e.Remote() {
				o.Retryer = retry.AddWithErrorCodes(o.Retryer, "ConcurrentAccess")
			}
		}

		callConcurrently(t, len(tags), func(i int) error {
			_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: tags[i : i+1]}, retryConflicts)
			return err
		})

		wantTags(t, e, topic, append(tags, tag("team", "sales"))...)
	})
}

func TestUntagResource(t *testing.T) {
	s := SNS(t, "UntagResource")

	s.Portable("RemovesTag", AWSTest("sns/tag_resource_lifecycle", "sns/tag_resource_lifecycle_and_limit"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, nil)
		tagTopic(t, e, topic, tag("team", "sales"))
		wantTags(t, e, topic, tag("team", "sales"))

		_, err := e.SNS.UntagResource(t.Context(), &sns.UntagResourceInput{ResourceArn: &topic.ARN, TagKeys: []string{"team"}})
		e.WantSuccess(t, err)

		wantTags(t, e, topic)
	})

	s.Portable("IgnoresAbsentKey", AWSTest("sns/topic_tags_at_create_overwrite_and_untag_absent_key"), func(t *testing.T, e *Env) {
		topic := createTaggedTopic(t, e, e.NewName(), nil, tag("a", "1"), tag("b", "2"))

		_, err := e.SNS.UntagResource(t.Context(), &sns.UntagResourceInput{ResourceArn: &topic.ARN, TagKeys: []string{"a", "z"}})
		e.WantSuccess(t, err)

		wantTags(t, e, topic, tag("b", "2"))
	})

	s.Portable("RemovesTagOfRecreatedTopic", AWSTest("sns/tag_resource_nonexistent_topic_fails", "sns/untag_resource_nonexistent_topic_fails"), func(t *testing.T, e *Env) {
		topic := createTaggedTopic(t, e, e.NewName(), nil, tag("team", "sales"))
		recreateTopic(t, e, topic)
		tagTopic(t, e, topic, tag("team", "billing"))
		wantTags(t, e, topic, tag("team", "billing"))

		_, err := e.SNS.UntagResource(t.Context(), &sns.UntagResourceInput{ResourceArn: &topic.ARN, TagKeys: []string{"team"}})
		e.WantSuccess(t, err)

		wantTags(t, e, topic)
	})
}

func TestValidTags(t *testing.T) {
	s := SNS(t, "TagResource")

	for _, row := range []struct {
		name           string
		evidence       Evidence
		createEvidence Evidence
		tags           []types.Tag
	}{
		{
			name:           "AcceptsKeyOf128Characters",
			tags:           []types.Tag{tag(strings.Repeat("x", 128), "v")},
			evidence:       AWSTest("sns/tag_key_over_128_characters_rejected"),
			createEvidence: SNSReference("Tag"),
		},
		{
			name:           "MeasuresKeyAndValueInCharacters",
			tags:           []types.Tag{tag(strings.Repeat("ä", 128), strings.Repeat("ä", 256))},
			evidence:       Inferred,
			createEvidence: Inferred,
		},
		{
			name:           "AcceptsEmptyValue",
			tags:           []types.Tag{tag("k", "")},
			evidence:       AWSTest("sns/topic_tags_at_create_overwrite_and_untag_absent_key"),
			createEvidence: SNSReference("Tag"),
		},
		{
			name:           "Accepts50Tags",
			tags:           numberedTags(50),
			evidence:       SNSReference("TagResource"),
			createEvidence: SNSReference("CreateTopic"),
		},
	} {
		s.Portable(row.name, row.evidence, func(t *testing.T, e *Env) {
			topic := e.CreateTopic(t, nil)

			_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: row.tags})
			e.WantSuccess(t, err)

			wantTags(t, e, topic, row.tags...)
		})

		s.Action("CreateTopic").Portable("CreateTopic"+row.name, row.createEvidence, func(t *testing.T, e *Env) {
			topic := missingTopic(e)

			_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &topic.Name, Tags: row.tags})
			e.WantSuccess(t, err)

			wantTags(t, e, topic, row.tags...)
		})
	}
}

func TestInvalidTags(t *testing.T) {
	s := SNS(t, "TagResource")
	longKey, longValue := strings.Repeat("x", 129), strings.Repeat("x", 257)
	wrongLength := func(value, member, bound string) Error {
		return Error{
			Code: ValidationError,
			Text: "1 validation error detected: Value '" + value + "' at 'tags.1.member." + member +
				"' failed to satisfy constraint: Member must have length " + bound,
		}
	}

	for _, row := range []struct {
		name     string
		evidence Evidence
		tags     []types.Tag
		want     Error
	}{
		{
			name:     "RejectsEmptyKey",
			evidence: Inferred,
			tags:     []types.Tag{tag("", "v")},
			want:     wrongLength("", "key", "greater than or equal to 1"),
		},
		{
			name:     "RejectsKeyOver128Characters",
			evidence: AWSTest("sns/tag_key_over_128_characters_rejected"),
			tags:     []types.Tag{tag(longKey, "v")},
			want:     wrongLength(longKey, "key", "less than or equal to 128"),
		},
		{
			name:     "RejectsValueOver256Characters",
			evidence: Inferred,
			tags:     []types.Tag{tag("k", longValue)},
			want:     wrongLength(longValue, "value", "less than or equal to 256"),
		},
		{
			name:     "RejectsRepeatedKey",
			evidence: recorded("test_tags"),
			tags:     []types.Tag{tag("k", "1"), tag("k", "2")},
			want:     invalidParameter("Duplicated keys are not allowed."),
		},
		{name: "Rejects51Tags", evidence: AWSTest("sns/tag_resource_lifecycle_and_limit"), tags: numberedTags(51), want: tooManyTags},
		{
			name:     "RejectsReservedPrefix",
			evidence: AWSTest("sns/tag_resource_reserved_aws_prefix_rejected"),
			tags:     []types.Tag{tag("aws:k", "v"), tag("valid", "v")},
			want:     invalidParameter("Tags Reason: Caller is an end user and not allowed to mutate system tags"),
		},
	} {
		s.Portable(row.name, row.evidence, func(t *testing.T, e *Env) {
			topic := e.CreateTopic(t, nil)

			_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: row.tags})
			e.WantError(t, err, row.want)

			wantTags(t, e, topic)
		})

		s.Action("CreateTopic").Portable("CreateTopic"+row.name, Inferred, func(t *testing.T, e *Env) {
			topic := missingTopic(e)

			_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &topic.Name, Tags: row.tags})
			e.WantError(t, err, row.want)

			wantNoTopic(t, e, topic)
		})
	}
}

func tag(key, value string) types.Tag { return types.Tag{Key: &key, Value: &value} }

func numberedTags(n int) (tags []types.Tag) {
	for _, key := range numberedNames("k", n) {
		tags = append(tags, tag(key, "v"))
	}
	return tags
}

func createTaggedTopic(t *testing.T, e *Env, name string, attributes Attributes, tags ...types.Tag) Topic {
	t.Helper()
	out, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &name, Attributes: attributes, Tags: tags})
	e.WantSuccess(t, err)
	return Topic{Name: name, ARN: aws.ToString(out.TopicArn)}
}

func tagTopic(t *testing.T, e *Env, topic Topic, tags ...types.Tag) {
	t.Helper()
	_, err := e.SNS.TagResource(t.Context(), &sns.TagResourceInput{ResourceArn: &topic.ARN, Tags: tags})
	e.WantSuccess(t, err)
}

// wantTags checks all tags of a topic, in any order.
func wantTags(t *testing.T, e *Env, topic Topic, want ...types.Tag) {
	t.Helper()
	byKey := func(a, b types.Tag) int { return strings.Compare(aws.ToString(a.Key), aws.ToString(b.Key)) }

	e.WantSettled(t, func() error {
		out, err := e.SNS.ListTagsForResource(t.Context(), &sns.ListTagsForResourceInput{ResourceArn: &topic.ARN})
		if err != nil {
			return err
		}
		return Diff("the topic's tags", slices.SortedFunc(slices.Values(out.Tags), byKey), slices.SortedFunc(slices.Values(want), byKey))
	})
}
