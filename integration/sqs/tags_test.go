package sqs_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

var (
	tagBoundaries    = AWSTest("sqs/tag_queue_system_prefix_and_length_boundaries_rejected")
	emptyCollections = AWSTest("sqs/empty_collection_parameters_validated_inconsistently")

	invalidTagKeyLength   = Error{Code: InvalidParameterValue, Text: "Tag keys must be between 1 and 128 characters in length."}
	invalidTagValueLength = Error{Code: InvalidParameterValue, Text: "Tag values must be between 0 and 256 characters in length."}
)

func TestListQueueTags(t *testing.T) {
	s := SQS(t, "ListQueueTags")

	s.Portable("OmitsEmptyTags", pailRecording("sqs-errors"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.ListQueueTags(t.Context(), &sqs.ListQueueTagsInput{QueueUrl: &queue.URL})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "ListQueueTags", "{}", "<ListQueueTagsResult/>")
	})

	s.Portable("ResponseHasKeysAndValues", SQSReference("ListQueueTags"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		tagQueue(t, e, queue, queueTags{"k": "v"})

		wantTags(t, e, queue, queueTags{"k": "v"})

		wantExactResponse(t, e, "ListQueueTags", `{"Tags":{"k":"v"}}`, "<ListQueueTagsResult><Tag><Key>k</Key><Value>v</Value></Tag></ListQueueTagsResult>")
	})
}

func TestTagQueue(t *testing.T) {
	s := SQS(t, "TagQueue")

	s.Portable("ResponseHasNoResult", SQSReference("TagQueue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: &queue.URL, Tags: queueTags{"k": "v"}})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "TagQueue", "", "")
	})

	missingTags := missingParameter("Tags")
	for _, tt := range []struct {
		name     string
		evidence Evidence
		tags     queueTags
		want     Error
	}{
		{name: "RejectsMissingTags", evidence: Inferred, want: missingTags},
		{name: "RejectsEmptyTags", evidence: emptyCollections, tags: queueTags{}, want: missingTags},
		{
			name:     "RejectsInvalidCharacterInKey",
			evidence: Inferred,
			tags:     queueTags{"valid": "v", "k#": "v"},
			want:     Error{Code: InvalidParameterValue},
		},
		{name: "RejectsEmptyKey", evidence: tagBoundaries, tags: queueTags{"valid": "v", "": "v"}, want: invalidTagKeyLength},
		{
			name:     "RejectsReservedKey",
			evidence: tagBoundaries,
			tags:     queueTags{"valid": "v", "aws:k": "v"},
			want:     Error{Code: InvalidParameterValue, Text: "Caller is an end user and not allowed to mutate system tags"},
		},
		{
			name:     "RejectsLongKey",
			evidence: AWSTest("sqs/tag_queue_invalid_tag_key_rejected"),
			tags:     queueTags{strings.Repeat("k", 300): "v"},
			want:     invalidTagKeyLength,
		},
		{
			name:     "RejectsValueOver256Characters",
			evidence: tagBoundaries.And(AWSTest("sqs/op_tag_and_permission_validation_rejected")),
			tags:     queueTags{"valid": "v", "k": strings.Repeat("v", 257)},
			want:     invalidTagValueLength,
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createTaggedQueue(t, e, queueTags{"old": "v"})
			before := e.Snapshot(t)

			_, err := e.SQS.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: &queue.URL, Tags: tt.tags})

			e.WantError(t, err, tt.want)
			wantTags(t, e, queue, queueTags{"old": "v"})
			e.WantUnchanged(t, before)
		})
	}

	s.Portable("AllowsAtMost50Tags", AWSTest("sqs/tag_queue_over_fifty_tags_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		tooMany := Error{Code: InvalidParameterValue, Text: "Too many tags added for queue " + queue.Name + "."}
		numbered := func(first, last int) queueTags {
			tags := queueTags{}
			for i := first; i <= last; i++ {
				tags[fmt.Sprint("k", i)] = "v"
			}
			return tags
		}

		_, err := e.SQS.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: &queue.URL, Tags: numbered(1, 51)})
		e.WantError(t, err, tooMany)
		wantTags(t, e, queue, nil)

		tagQueue(t, e, queue, numbered(1, 50))
		_, err = e.SQS.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: &queue.URL, Tags: numbered(51, 51)})
		e.WantError(t, err, tooMany)
		wantTags(t, e, queue, numbered(1, 50))

		untagQueue(t, e, queue, "k1")
		tagQueue(t, e, queue, numbered(51, 51))
		wantTags(t, e, queue, numbered(2, 51))
	})

	s.Portable("ConcurrentCallsLoseNoTag", AWSTest("sqs/concurrent_tag_queue_no_lost_updates"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		tags := queueTags{"a": "1", "b": "2", "c": "3", "d": "4", "e": "5", "f": "6", "g": "7", "h": "8"}

		callConcurrently(t, e, slices.Collect(maps.Keys(tags)), func(key string) error {
			_, err := e.SQS.TagQueue(t.Context(), &sqs.TagQueueInput{QueueUrl: &queue.URL, Tags: queueTags{key: tags[key]}})
			return err
		})

		wantTags(t, e, queue, tags)
	})

	s.AlsoOnBinary().Portable("KeepsUnusualKeysAndValues", Inferred, func(t *testing.T, e *Env) {
		const key, value = "a b_.:/=+-@é", "ü 世 _.:/=+-@"
		queue := createTaggedQueue(t, e, queueTags{"k1": "v1", "k2": "v2"})
		wantTags(t, e, queue, queueTags{"k1": "v1", "k2": "v2"})

		tagQueue(t, e, queue, queueTags{"k2": "new", "K1": "other case", "empty": "", key: value})
		wantTags(t, e, queue, queueTags{"k1": "v1", "k2": "new", "K1": "other case", "empty": "", key: value})

		untagQueue(t, e, queue, "k1", key, "unknown")
		wantSameQueue(t, e, queue, nil)
		wantTags(t, e, queue, queueTags{"k2": "new", "K1": "other case", "empty": ""})
	})
}

func TestUntagQueue(t *testing.T) {
	s := SQS(t, "UntagQueue")

	s.Portable("ResponseHasNoResult", SQSReference("UntagQueue"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.UntagQueue(t.Context(), &sqs.UntagQueueInput{QueueUrl: &queue.URL, TagKeys: []string{"k"}})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "UntagQueue", "", "")
	})

	longestKey := strings.Repeat("k", 128)
	for _, tt := range []struct {
		name     string
		evidence Evidence
		// CreateQueue gets created, TagQueue gets added, and UntagQueue gets removed.
		created queueTags
		added   queueTags
		removed []string
		want    queueTags
	}{
		{
			name:     "RemovesOneOfTwoTags",
			evidence: AWSTest("sqs/tag_queue_roundtrip"),
			added:    queueTags{"a": "1", "b": "2"},
			removed:  []string{"b"},
			want:     queueTags{"a": "1"},
		},
		{
			name:     "KeepsOverwrittenValueOfOtherTag",
			evidence: AWSTest("sqs/tag_queue_merge_preserves_existing_tags"),
			created:  queueTags{"a": "1", "b": "2"},
			added:    queueTags{"b": "new", "c": "3"},
			removed:  []string{"c"},
			want:     queueTags{"a": "1", "b": "new"},
		},
		{
			name:     "DoesNotRestoreOverwrittenValue",
			evidence: AWSTest("sqs/untag_queue_after_retagging_a_present_key_removes_the_key"),
			created:  queueTags{"a": "1", "b": "2"},
			added:    queueTags{"b": "new"},
			removed:  []string{"b"},
			want:     queueTags{"a": "1"},
		},
		{
			name:     "UndoesTagQueue",
			evidence: AWSTest("sqs/untag_queue_of_fresh_keys_restores_the_tags_listed_before"),
			created:  queueTags{"a": "1", "b": "2"},
			added:    queueTags{"c": "3", "d": "4"},
			removed:  []string{"c", "d"},
			want:     queueTags{"a": "1", "b": "2"},
		},
		{
			name:     "RemovesTagOfCreateQueue",
			evidence: AWSTest("sqs/tag_operations_on_a_deleted_queue_rejected"),
			created:  queueTags{"a": "1"},
			added:    queueTags{"b": "2"},
			removed:  []string{"a"},
			want:     queueTags{"b": "2"},
		},
		{
			name:     "RemovesLongestKeyAndLongestValue",
			evidence: tagBoundaries,
			added:    queueTags{longestKey: "v", "long": strings.Repeat("v", 256), "empty": ""},
			removed:  []string{longestKey, "long"},
			want:     queueTags{"empty": ""},
		},
		{
			name:     "MatchesKeysExactly",
			evidence: Inferred,
			added:    queueTags{"a": "1", "b": "2", "B": "3", "c d": "4"},
			removed:  []string{"b", "c d", "unknown"},
			want:     queueTags{"a": "1", "B": "3"},
		},
		{
			name:     "IgnoresUnknownKeys",
			evidence: AWSTest("sqs/tag_queue_over_fifty_tags_rejected"),
			added:    queueTags{"a": "1"},
			removed:  []string{"x", "y"},
			want:     queueTags{"a": "1"},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createTaggedQueue(t, e, tt.created)
			wantTags(t, e, queue, tt.created)

			tagQueue(t, e, queue, tt.added)
			merged := queueTags{}
			maps.Copy(merged, tt.created)
			maps.Copy(merged, tt.added)
			wantTags(t, e, queue, merged)

			_, err := e.SQS.UntagQueue(t.Context(), &sqs.UntagQueueInput{QueueUrl: &queue.URL, TagKeys: tt.removed})
			e.WantSuccess(t, err)
			wantTags(t, e, queue, tt.want)
		})
	}

	missingKeys := missingParameter("TagKeys")
	for _, tt := range []struct {
		name     string
		evidence Evidence
		keys     []string
		want     Error
	}{
		{name: "RejectsMissingKeys", evidence: Inferred, want: missingKeys},
		{name: "RejectsEmptyList", evidence: emptyCollections, keys: []string{}, want: missingKeys},
		{
			name:     "RejectsKeyOver128Characters",
			evidence: tagBoundaries,
			keys:     []string{"k", longestKey + "k"},
			want:     invalidTagKeyLength,
		},
		{name: "RejectsEmptyKey", evidence: Inferred, keys: []string{"k", ""}, want: invalidTagKeyLength},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createTaggedQueue(t, e, queueTags{"k": "v"})
			before := e.Snapshot(t)

			_, err := e.SQS.UntagQueue(t.Context(), &sqs.UntagQueueInput{QueueUrl: &queue.URL, TagKeys: tt.keys})

			e.WantError(t, err, tt.want)
			wantTags(t, e, queue, queueTags{"k": "v"})
			e.WantUnchanged(t, before)
		})
	}
}
