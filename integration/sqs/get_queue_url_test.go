package sqs_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestGetQueueUrl(t *testing.T) {
	s := SQS(t, "GetQueueUrl")
	exactNames := AWSTest("sqs/queue_name_resolution_is_case_sensitive_and_exact")
	unvalidatedNames := AWSTest("sqs/get_queue_url_does_not_format_validate_the_name")
	withOwner := AWSTest("sqs/get_queue_url_with_the_owner_account_id_resolves_the_queue_and_a_missing_name_rejected")

	s.Portable("ResponseHasOnlyURL", SQSReference("GetQueueUrl"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue.Name})

		e.WantSuccess(t, err)
		wantExactResponse(t, e, "GetQueueUrl", `{"QueueUrl":"`+queue.URL+`"}`, "<GetQueueUrlResult><QueueUrl>"+queue.URL+"</QueueUrl></GetQueueUrlResult>")
	})

	s.Portable("AgreesWithCreateQueueAndListQueues", exactNames, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		wantQueueFound(t, e, queue)
		wantListed(t, e, queue.Name, queue)
	})

	s.Portable("URLIsSameInBothProtocols", Inferred, func(t *testing.T, e *Env) {
		wantSameQueue(t, inOtherProtocol(t, e), e.CreateQueue(t, nil), nil)
	})

	s.Portable("AcceptsOwnAccountAsOwner", withOwner, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		out, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue.Name, QueueOwnerAWSAccountId: &e.Account})

		e.WantSuccess(t, err)
		WantEqual(t, "QueueUrl", aws.ToString(out.QueueUrl), queue.URL)
		e.Send(t, queue, "b")
		e.WantMessages(t, queue, "b")
	})

	s.Portable("RejectsUnknownAndDeletedQueuesOfOwner", withOwner, func(t *testing.T, e *Env) {
		deleted := e.CreateQueue(t, nil)
		e.DeleteQueue(t, deleted)

		for _, name := range []string{e.NewName(), deleted.Name} {
			wantNoSuchQueue(t, e, func() error {
				_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &name, QueueOwnerAWSAccountId: &e.Account})
				return err
			})
		}
	})

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		existing  string
		requested string
	}{
		{name: "RejectsUnknownName", evidence: unvalidatedNames.And(queryErrors), existing: "q", requested: "nowhere"},
		{name: "TreatsInvalidNameAsUnknown", evidence: unvalidatedNames, existing: "q", requested: "a b!"},
		{name: "NameIsCaseSensitive", evidence: exactNames, existing: "q", requested: "Q"},
		{name: "RequiresFIFOSuffix", evidence: exactNames, existing: "q.fifo", requested: "q"},
		{name: "FIFOSuffixIsCaseSensitive", evidence: exactNames, existing: "q.fifo", requested: "q.FIFO"},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateNamedQueue(t, e.Prefix+tt.existing, withQueueType(nil, strings.HasSuffix(tt.existing, ".fifo")))
			wantQueueFound(t, e, queue)
			before := e.Snapshot(t)

			_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: new(e.Prefix + tt.requested)})

			e.WantError(t, err, e.NoSuchQueue())
			e.WantUnchanged(t, before)
		})
	}

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		queueName *string
	}{
		{name: "RejectsMissingName", evidence: pailRecording("sqs-errors")},
		{name: "RejectsEmptyName", evidence: Inferred, queueName: new("")},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			before := e.Snapshot(t)

			_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: tt.queueName})

			e.WantError(t, err, Error{Code: InvalidParameterValue, InferredText: missingNameText})
			e.WantUnchanged(t, before)
		})
	}

	s.Local("LooksOnlyInOwnersAccount", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		_, err := e.SQS.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: &queue.Name, QueueOwnerAWSAccountId: new("210987654321")})

		e.WantError(t, err, Error{Code: NonExistentQueue})
		e.WantUnchanged(t, before)
	})

	s.Only(Query).Portable("WorksByGetOnOtherQueuesPath", localStackTest("test_get_queue_url_work_for_different_queue"), func(t *testing.T, e *Env) {
		queue, other := e.CreateQueue(t, nil), e.CreateFIFOQueue(t, nil)

		response := e.RawHTTP(t, http.MethodGet, queuePath(e, other)+"?Action=GetQueueUrl&QueueName="+queue.Name, nil, "")

		e.WantSuccess(t, response.Err())
		wantExactResponse(t, e, "GetQueueUrl", "", "<GetQueueUrlResult><QueueUrl>"+queue.URL+"</QueueUrl></GetQueueUrlResult>")
	})
}
