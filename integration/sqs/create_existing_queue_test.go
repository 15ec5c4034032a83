package sqs_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

// attributeDiffers returns CreateQueue's error for an existing queue that has another value for the attribute.
func attributeDiffers(name string) Error {
	return Error{Code: QueueAlreadyExists, Text: "A queue already exists with the same name and a different value for attribute " + name}
}

// tagsDiffer is CreateQueue's error for an existing queue that lacks a tag. AWS's text ends in a space.
var tagsDiffer = Error{Code: QueueAlreadyExists, Text: "A queue already exists with the same name and a different value for tags "}

// wantSameQueue checks that CreateQueue returns an existing queue's URL.
func wantSameQueue(t *testing.T, e *Env, queue Queue, attributes Attributes) {
	t.Helper()
	out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: attributes})
	e.WantSuccess(t, err)
	WantEqual(t, "QueueUrl", aws.ToString(out.QueueUrl), queue.URL)
}

func TestCreateExistingQueue(t *testing.T) {
	s := SQS(t, "CreateQueue")
	recorded := localStackTest("test_create_queue_with_different_attributes_raises_exception")
	comparesCurrentValues := AWSTest("sqs/create_queue_after_set_queue_attributes_compares_current_values")
	nameConflict := AWSTest("sqs/queue_name_exists", "sqs/create_queue_name_conflict_different_attributes_rejected")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		first    Attributes
		second   Attributes
	}{
		{name: "AcceptsNoAttributes", evidence: recorded, first: Attributes{"DelaySeconds": "5"}},
		{
			name:     "AcceptsSubsetOfAttributes",
			evidence: recorded,
			first:    Attributes{"DelaySeconds": "5", "VisibilityTimeout": "31"},
			second:   Attributes{"DelaySeconds": "5"},
		},
		{name: "AcceptsSameDelay", evidence: recorded, first: Attributes{"DelaySeconds": "5"}, second: Attributes{"DelaySeconds": "5"}},
		{
			name:     "AcceptsExplicitDefaults",
			evidence: Inferred,
			second: Attributes{
				"DelaySeconds":                  "0",
				"VisibilityTimeout":             "30",
				"MaximumMessageSize":            "1048576",
				"MessageRetentionPeriod":        "345600",
				"ReceiveMessageWaitTimeSeconds": "0",
				"SqsManagedSseEnabled":          "true",
			},
		},
		{
			name:     "IgnoresCapitalizationOfBooleans",
			evidence: pailRecording("sqs-boolean-attributes"),
			first:    Attributes{"SqsManagedSseEnabled": "False"},
			second:   Attributes{"SqsManagedSseEnabled": "false"},
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, tt.first)

			_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: tt.second})

			e.WantSuccess(t, err)
			wantExactResponse(t, e, "CreateQueue", `{"QueueUrl":"`+queue.URL+`"}`, "<CreateQueueResult><QueueUrl>"+queue.URL+"</QueueUrl></CreateQueueResult>")
		})
	}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		// The queue is created with first, then set to changed unless that is nil, and then created with second.
		first   Attributes
		changed Attributes
		second  Attributes
		want    Error
	}{
		{
			name:     "RejectsDifferentDelay",
			evidence: recorded,
			first:    Attributes{"DelaySeconds": "5"},
			second:   Attributes{"DelaySeconds": "6"},
			want:     attributeDiffers("DelaySeconds"),
		},
		{
			name:     "RejectsDifferentVisibilityTimeout",
			evidence: nameConflict,
			first:    Attributes{"VisibilityTimeout": "30"},
			second:   Attributes{"VisibilityTimeout": "60"},
			want:     attributeDiffers("VisibilityTimeout"),
		},
		{
			name:     "RejectsDefaultInPlaceOfValue",
			evidence: createQueuePage,
			first:    Attributes{"DelaySeconds": "5"},
			second:   Attributes{"DelaySeconds": "0"},
			want:     attributeDiffers("DelaySeconds"),
		},
		{
			name:     "RejectsValueInPlaceOfDefault",
			evidence: createQueuePage,
			second:   Attributes{"VisibilityTimeout": "31"},
			want:     attributeDiffers("VisibilityTimeout"),
		},
		{
			name:     "RejectsOneDifferenceAmongTwoAttributes",
			evidence: createQueuePage,
			first:    Attributes{"DelaySeconds": "5"},
			second:   Attributes{"DelaySeconds": "5", "VisibilityTimeout": "31"},
			want:     attributeDiffers("VisibilityTimeout"),
		},
		{
			name:     "RejectsTwoDifferences",
			evidence: createQueuePage,
			first:    Attributes{"DelaySeconds": "5"},
			second:   Attributes{"DelaySeconds": "6", "VisibilityTimeout": "31"},
			want:     attributeDiffers("DelaySeconds"),
		},
		{
			name:     "ComparesWithCurrentValue",
			evidence: comparesCurrentValues.And(recorded),
			first:    Attributes{"VisibilityTimeout": "40"},
			changed:  Attributes{"VisibilityTimeout": "41"},
			second:   Attributes{"VisibilityTimeout": "40"},
			want:     attributeDiffers("VisibilityTimeout"),
		},
		{
			name:     "RejectsEnablingDeduplication",
			evidence: createQueuePage,
			fifo:     true,
			second:   Attributes{"ContentBasedDeduplication": "true"},
			want:     attributeDiffers("ContentBasedDeduplication"),
		},
		{
			name:     "RejectsDisablingDeduplication",
			evidence: AWSTest("sqs/queue_name_exists_conflicting_attributes_rejected"),
			fifo:     true,
			first:    Attributes{"ContentBasedDeduplication": "true"},
			second:   Attributes{"ContentBasedDeduplication": "false"},
			want:     attributeDiffers("ContentBasedDeduplication"),
		},
		{
			name:     "ComparesWithCurrentDeduplication",
			evidence: AWSTest("sqs/create_fifo_queue_after_set_queue_attributes_compares_current_values"),
			fifo:     true,
			first:    Attributes{"ContentBasedDeduplication": "false"},
			changed:  Attributes{"ContentBasedDeduplication": "true"},
			second:   Attributes{"ContentBasedDeduplication": "false"},
			want:     attributeDiffers("ContentBasedDeduplication"),
		},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			current := withQueueType(tt.first, tt.fifo)
			queue := e.CreateNamedQueue(t, newQueueName(e, tt.fifo), current)
			if tt.changed != nil {
				e.SetQueueAttributes(t, queue, tt.changed)
				maps.Copy(current, tt.changed)
			}
			e.WantQueueAttributes(t, queue, current)

			_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: withQueueType(tt.second, tt.fifo)})

			e.WantError(t, err, tt.want)
			wantSameQueue(t, e, queue, current)
			e.WantQueueAttributes(t, queue, current)
		})
	}

	s.Portable("KeepsChangedAttribute", comparesCurrentValues, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "30"})
		e.SetQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "90"})

		wantSameQueue(t, e, queue, nil)

		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "90"})
	})

	s.Portable("AcceptsSameAttributes", AWSTest("sqs/queue_create_idempotent_same_attributes"), func(t *testing.T, e *Env) {
		attributes := Attributes{"VisibilityTimeout": "60", "MessageRetentionPeriod": "3600"}
		queue := e.CreateQueue(t, attributes)

		wantSameQueue(t, e, queue, attributes)

		wantQueueFound(t, e, queue)
		e.WantQueueAttributes(t, queue, attributes)
	})
}

func TestCreateExistingQueueChangesNothing(t *testing.T) {
	s := SQS(t, "CreateQueue")

	s.BugReport(BugQueueLifecycle).Portable("AcceptsSameExtremeValuesAndRedrivePolicy", createQueuePage, func(t *testing.T, e *Env) {
		attributes := Attributes{
			"DelaySeconds":                  "900",
			"VisibilityTimeout":             "43200",
			"MaximumMessageSize":            "1024",
			"MessageRetentionPeriod":        "1209600",
			"ReceiveMessageWaitTimeSeconds": "20",
			"RedrivePolicy":                 RedrivePolicy(e.CreateQueue(t, nil), 100),
		}

		wantSameQueue(t, e, e.CreateQueue(t, attributes), attributes)
	})

	s.BugReport(BugQueueLifecycle).Portable("KeepsAttributesAcrossRepeatedCalls", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"DelaySeconds": "5"})

		wantSameQueue(t, e, queue, nil)
		wantSameQueue(t, e, queue, Attributes{"DelaySeconds": "5"})
		wantSameQueue(t, e, queue, Attributes{"DelaySeconds": "5", "VisibilityTimeout": "30"})

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Tags: queueTags{"k": "v"}})
		e.WantError(t, err, tagsDiffer)

		_, err = e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: Attributes{"DelaySeconds": "6"}})
		e.WantError(t, err, attributeDiffers("DelaySeconds"))
		e.WantQueueAttributes(t, queue, Attributes{"DelaySeconds": "5"})
	})

	s.Portable("KeepsMessagesAndReceiptHandles", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		inFlight := fillQueue(t, e, queue, Counts{Visible: 3, InFlight: 2, Delayed: 1})

		wantSameQueue(t, e, queue, nil)

		e.WantCounts(t, queue, Counts{Visible: 3, InFlight: 2, Delayed: 1})
		e.Delete(t, queue, inFlight[0])
		e.WantCounts(t, queue, Counts{Visible: 3, InFlight: 1, Delayed: 1})
	})

	s.SimulatedTime().BugReport(BugQueueLifecycle).Local("HiddenMessagesReturnOnTime", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		inFlight := fillQueue(t, e, queue, Counts{Visible: 2, InFlight: 2, Delayed: 1})

		wantSameQueue(t, e, queue, nil)
		e.Delete(t, queue, inFlight[0])
		e.WantCounts(t, queue, Counts{Visible: 2, InFlight: 1, Delayed: 1})

		time.Sleep(10 * time.Minute)
		e.WantMessages(t, queue, "2", "3", "4", "5")
	})

	s.Local("DoesNotCheckDeadLetterQueueAgain", Inferred, func(t *testing.T, e *Env) {
		target := e.CreateQueue(t, nil)
		attributes := Attributes{"RedrivePolicy": RedrivePolicy(target, 3)}
		queue := e.CreateQueue(t, attributes)

		wantOnlyIdenticalCallToSucceed := func() {
			t.Helper()
			wantSameQueue(t, e, queue, attributes)

			_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: Attributes{"RedrivePolicy": RedrivePolicy(target, 4)}})
			e.WantError(t, err, attributeDiffers("RedrivePolicy"))

			_, err = e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new(e.NewName()), Attributes: attributes})
			e.WantError(t, err, Error{Code: InvalidParameterValue})
		}

		e.SetQueueAttributes(t, target, Attributes{"RedriveAllowPolicy": `{"redrivePermission":"denyAll"}`})
		wantOnlyIdenticalCallToSucceed()

		e.DeleteQueue(t, target)
		wantOnlyIdenticalCallToSucceed()
	})

	// FifoThroughputLimit=perMessageGroupId identifies the queue, although a new queue could not have it alone.
	s.Portable("ComparesHighThroughputAttributesSeparately", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"})
		onlyLimit := Attributes{"FifoQueue": "true", "FifoThroughputLimit": "perMessageGroupId"}

		wantSameQueue(t, e, queue, onlyLimit)
		wantSameQueue(t, e, queue, Attributes{"FifoQueue": "true", "DeduplicationScope": "messageGroup"})

		for name, value := range (Attributes{"DeduplicationScope": "queue", "FifoThroughputLimit": "perQueue"}) {
			_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: Attributes{"FifoQueue": "true", name: value}})
			e.WantError(t, err, attributeDiffers(name))
		}

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new(e.NewName() + ".fifo"), Attributes: onlyLimit})
		e.WantError(t, err, Error{Code: InvalidAttributeValue})
	})
}

func TestCreateExistingQueueWithTags(t *testing.T) {
	s := SQS(t, "CreateQueue")
	compared := AWSTest("sqs/create_queue_existing_name_different_tags_rejected")
	existing := queueTags{"a": "1", "b": "2"}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		tags     queueTags
		conflict bool
	}{
		{name: "AcceptsSameTags", evidence: compared, tags: existing},
		{name: "AcceptsNoTags", evidence: AWSTest("sqs/queue_name_exists")},
		{name: "AcceptsSubsetOfTags", evidence: Inferred, tags: queueTags{"a": "1"}},
		{name: "RejectsDifferentValue", evidence: compared, tags: queueTags{"a": "1", "b": "other"}, conflict: true},
		// https://github.com/Bogdanp/dramatiq_sqs/pull/13 reports this for a queue without tags, but quotes no response.
		{name: "RejectsAdditionalTag", evidence: Inferred, tags: queueTags{"a": "1", "b": "2", "c": ""}, conflict: true},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createTaggedQueue(t, e, existing)

			out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Tags: tt.tags})

			if tt.conflict {
				e.WantError(t, err, tagsDiffer)
			} else {
				e.WantSuccess(t, err)
				WantEqual(t, "QueueUrl", aws.ToString(out.QueueUrl), queue.URL)
			}
			wantTags(t, e, queue, existing)
		})
	}
}

func TestCreateExistingQueueWithPolicy(t *testing.T) {
	s := SQS(t, "CreateQueue")
	compared := AWSTest("sqs/create_queue_existing_name_different_policy_not_conflicting")

	const policy = `{"Version":"2012-10-17","Statement":[{"Sid":"first","Effect":"Allow",` +
		`"Principal":{"AWS":"arn:aws:iam::111111111111:root"},"Action":"sqs:SendMessage","Resource":"*"}]}`

	for _, tt := range []struct {
		name     string
		evidence Evidence
		// The second call's policy has to in place of from.
		from     string
		to       string
		conflict bool
	}{
		{name: "IgnoresDifferentSid", evidence: compared, from: "first", to: "second"},
		{name: "IgnoresMissingSid", evidence: Inferred, from: `"Sid":"first",`, to: ""},
		{name: "TreatsAccountIDLikeRootARN", evidence: Inferred, from: "arn:aws:iam::111111111111:root", to: "111111111111"},
		{name: "RejectsDifferentAction", evidence: compared, from: "SendMessage", to: "GetQueueAttributes", conflict: true},
		{
			name:     "RejectsDifferentResource",
			evidence: compared,
			from:     "*",
			to:       "arn:aws:sqs:us-east-1:111111111111:other",
			conflict: true,
		},
		{
			name:     "RejectsDifferentPrincipal",
			evidence: compared,
			from:     `{"AWS":"arn:aws:iam::111111111111:root"}`,
			to:       `"*"`,
			conflict: true,
		},
		{name: "RejectsDifferentEffect", evidence: Inferred, from: "Allow", to: "Deny", conflict: true},
	} {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"Policy": policy})
			changed := Attributes{"Policy": strings.Replace(policy, tt.from, tt.to, 1)}

			out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: changed})

			if tt.conflict {
				e.WantError(t, err, attributeDiffers("Policy"))
			} else {
				e.WantSuccess(t, err)
				WantEqual(t, "QueueUrl", aws.ToString(out.QueueUrl), queue.URL)
			}
			wantEquivalentAttributes(t, e, queue, Attributes{"Policy": policy})
		})
	}

	s.Local("ComparesOtherAttributesToo", compared, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"Policy": policy, "VisibilityTimeout": "1"})

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name, Attributes: Attributes{"Policy": policy, "VisibilityTimeout": "2"}})

		e.WantError(t, err, attributeDiffers("VisibilityTimeout"))
		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "1"})
	})
}
