package sqs_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

var batchThenDelete = AWSTest("sqs/queue_moves_a_batch_of_exact_messages_and_the_deleted_queue_refuses_batch_calls")

// queueActions has the actions that take a QueueUrl. Where no source shows AWS's response, the evidence is the
// action's page, which lists the error QueueDoesNotExist.
var queueActions = map[string]struct {
	neverCreated Evidence
	deleted      Evidence
}{
	"AddPermission":                {neverCreated: AWSTest("sqs/add_permission_nonexistent_queue_rejected"), deleted: AWSTest("sqs/permission_operations_on_a_deleted_queue_rejected")},
	"ChangeMessageVisibility":      {neverCreated: SQSReference("ChangeMessageVisibility"), deleted: AWSTest("sqs/single_message_operations_on_a_deleted_queue_rejected")},
	"ChangeMessageVisibilityBatch": {neverCreated: SQSReference("ChangeMessageVisibilityBatch"), deleted: AWSTest("sqs/batch_message_operations_on_a_deleted_queue_rejected")},
	"DeleteMessage":                {neverCreated: SQSReference("DeleteMessage"), deleted: AWSTest("sqs/single_message_operations_on_a_deleted_queue_rejected")},
	"DeleteMessageBatch":           {neverCreated: SQSReference("DeleteMessageBatch"), deleted: AWSTest("sqs/batch_message_operations_on_a_deleted_queue_rejected").And(batchThenDelete)},
	"DeleteQueue":                  {neverCreated: SQSReference("DeleteQueue"), deleted: AWSTest("sqs/operations_fail_after_delete")},
	"GetQueueAttributes":           {neverCreated: SQSReference("GetQueueAttributes"), deleted: AWSTest("sqs/operations_fail_after_delete")},
	"ListDeadLetterSourceQueues":   {neverCreated: SQSReference("ListDeadLetterSourceQueues"), deleted: SQSReference("ListDeadLetterSourceQueues")},
	"ListQueueTags":                {neverCreated: SQSReference("ListQueueTags"), deleted: AWSTest("sqs/tag_operations_on_a_deleted_queue_rejected")},
	"PurgeQueue":                   {neverCreated: SQSReference("PurgeQueue"), deleted: AWSTest("sqs/purge_queue_on_a_deleted_queue_rejected")},
	"ReceiveMessage":               {neverCreated: AWSTest("sqs/nonexistent_queue"), deleted: SQSReference("ReceiveMessage")},
	"RemovePermission":             {neverCreated: SQSReference("RemovePermission"), deleted: AWSTest("sqs/permission_operations_on_a_deleted_queue_rejected")},
	"SendMessage":                  {neverCreated: AWSTest("sqs/cli_sqs_nonexistent_queue_error"), deleted: AWSTest("sqs/operations_fail_after_delete")},
	"SendMessageBatch":             {neverCreated: SQSReference("SendMessageBatch"), deleted: batchThenDelete},
	"SetQueueAttributes":           {neverCreated: SQSReference("SetQueueAttributes"), deleted: SQSReference("SetQueueAttributes")},
	"TagQueue":                     {neverCreated: AWSTest("sqs/tag_nonexistent_queue"), deleted: AWSTest("sqs/tag_operations_on_a_deleted_queue_rejected")},
	"UntagQueue":                   {neverCreated: SQSReference("UntagQueue"), deleted: AWSTest("sqs/tag_operations_on_a_deleted_queue_rejected")},
}

func TestMissingQueue(t *testing.T) {
	s := SQS(t, AnyAction)

	for action, evidence := range queueActions {
		s := s.Action(action)
		run := portableUnless(s, action == "AddPermission")

		wantRejected := func(t *testing.T, e *Env, queueURL *string) {
			t.Helper()
			e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			err := callQueueAction(t, e, action, queueURL, new("h"))

			e.WantError(t, err, e.NoSuchQueue())
			e.WantUnchanged(t, before)
		}
		run(action+"RejectsUnknownQueue", evidence.neverCreated, func(t *testing.T, e *Env) { wantRejected(t, e, new(e.MissingQueue().URL)) })
		run(action+"RejectsMissingURL", Inferred, func(t *testing.T, e *Env) { wantRejected(t, e, nil) })
		run(action+"RejectsEmptyURL", Inferred, func(t *testing.T, e *Env) { wantRejected(t, e, new("")) })
		s.Local(action+"RejectsURLWithoutPath", Inferred, func(t *testing.T, e *Env) { wantRejected(t, e, &e.URL) })

		run(action+"RejectsDeletedQueue", evidence.deleted, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			handle := fillQueue(t, e, queue, Counts{InFlight: 1})[0].ReceiptHandle

			e.DeleteQueue(t, queue)

			wantNoSuchQueue(t, e, func() error { return callQueueAction(t, e, action, &queue.URL, handle) })
		})

		run(action+"ChecksQueueBeforeOtherParameters", Inferred, func(t *testing.T, e *Env) {
			e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			response := e.RawSQS(t, action, request.Args{"QueueUrl": e.NewName()})

			e.WantError(t, response.Err(), e.NoSuchQueue())
			e.WantUnchanged(t, before)
		})

		s.Only(JSON).Local(action+"ChecksTypesBeforeQueue", Inferred, func(t *testing.T, e *Env) {
			e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			response := e.RawSQS(t, action, request.Args{"QueueUrl": request.List{e.NewName()}})

			e.WantError(t, response.Err(), Error{Code: MalformedInput})
			e.WantUnchanged(t, before)
		})
	}

	s.AlsoOnBinary().Local("SDKReturnsQueueDoesNotExist", Inferred, func(t *testing.T, e *Env) {
		e.CreateQueue(t, nil)

		wantEveryActionToMiss(t, e, e.MissingQueue())
	})

	s.Action("PurgeQueue").BugReport(BugQueueURLs).Local("PurgeQueueRejectsForeignHostWithoutQueue", Inferred, func(t *testing.T, e *Env) {
		_, err := e.SQS.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: new("http://x/")})

		e.WantError(t, err, e.NoSuchQueue())
	})

	s.Action("ReceiveMessage").Portable("EmptyQueueIsNotAnError", AWSTest("sqs/nonexistent_queue"), func(t *testing.T, e *Env) {
		e.WantNoMessage(t, e.CreateQueue(t, nil))

		wantResponseWithout(t, e, "Messages")
	})

	for name, tt := range map[string]struct {
		evidence Evidence
		actions  []string
	}{
		"ExistingQueueAcceptsReceiptHandle": {evidence: queueActions["ChangeMessageVisibility"].deleted, actions: []string{"ChangeMessageVisibility", "DeleteMessage"}},
		"ExistingQueueAcceptsBatchEntry":    {evidence: queueActions["ChangeMessageVisibilityBatch"].deleted, actions: []string{"ChangeMessageVisibilityBatch", "DeleteMessageBatch"}},
	} {
		s.Portable(name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			handle := fillQueue(t, e, queue, Counts{InFlight: 1})[0].ReceiptHandle

			for _, action := range tt.actions {
				e.WantSuccess(t, callQueueAction(t, e, action, &queue.URL, handle))
				wantResponseWithout(t, e, "SenderFault")
			}

			e.WantCounts(t, queue, Counts{})
		})
	}
}

// wantActionsToMiss checks that none of the actions finds the queue.
func wantActionsToMiss(t *testing.T, e *Env, queue Queue, actions ...string) {
	t.Helper()
	for _, action := range actions {
		t.Log("calling", action)
		wantNoSuchQueue(t, e, func() error { return callQueueAction(t, e, action, &queue.URL, new("h")) })
	}
}

func wantEveryActionToMiss(t *testing.T, e *Env, queue Queue) {
	t.Helper()
	wantActionsToMiss(t, e, queue, slices.Sorted(maps.Keys(queueActions))...)
	wantNoQueueNamed(t, e, queue.Name)
}

// callQueueAction calls one of queueActions with all its required parameters.
func callQueueAction(t *testing.T, e *Env, action string, queueURL, handle *string) (err error) {
	ctx := t.Context()

	switch action {
	case "AddPermission":
		_, err = e.SQS.AddPermission(ctx, &sqs.AddPermissionInput{QueueUrl: queueURL, Label: new("l"), AWSAccountIds: []string{e.Account}, Actions: []string{"SendMessage"}})
	case "ChangeMessageVisibility":
		_, err = e.SQS.ChangeMessageVisibility(ctx, &sqs.ChangeMessageVisibilityInput{QueueUrl: queueURL, ReceiptHandle: handle, VisibilityTimeout: 5})
	case "ChangeMessageVisibilityBatch":
		entries := []types.ChangeMessageVisibilityBatchRequestEntry{{Id: new("a"), ReceiptHandle: handle, VisibilityTimeout: 5}}
		_, err = e.SQS.ChangeMessageVisibilityBatch(ctx, &sqs.ChangeMessageVisibilityBatchInput{QueueUrl: queueURL, Entries: entries})
	case "DeleteMessage":
		_, err = e.SQS.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: queueURL, ReceiptHandle: handle})
	case "DeleteMessageBatch":
		entries := []types.DeleteMessageBatchRequestEntry{{Id: new("a"), ReceiptHandle: handle}}
		_, err = e.SQS.DeleteMessageBatch(ctx, &sqs.DeleteMessageBatchInput{QueueUrl: queueURL, Entries: entries})
	case "DeleteQueue":
		_, err = e.SQS.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: queueURL})
	case "GetQueueAttributes":
		_, err = e.SQS.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: queueURL, AttributeNames: []types.QueueAttributeName{"All"}})
	case "ListDeadLetterSourceQueues":
		_, err = e.SQS.ListDeadLetterSourceQueues(ctx, &sqs.ListDeadLetterSourceQueuesInput{QueueUrl: queueURL})
	case "ListQueueTags":
		_, err = e.SQS.ListQueueTags(ctx, &sqs.ListQueueTagsInput{QueueUrl: queueURL})
	case "PurgeQueue":
		_, err = e.SQS.PurgeQueue(ctx, &sqs.PurgeQueueInput{QueueUrl: queueURL})
	case "ReceiveMessage":
		_, err = e.SQS.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queueURL, WaitTimeSeconds: 20})
	case "RemovePermission":
		_, err = e.SQS.RemovePermission(ctx, &sqs.RemovePermissionInput{QueueUrl: queueURL, Label: new("l")})
	case "SendMessage":
		_, err = e.SQS.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: queueURL, MessageBody: new("b")})
	case "SendMessageBatch":
		entries := []types.SendMessageBatchRequestEntry{{Id: new("a"), MessageBody: new("b")}}
		_, err = e.SQS.SendMessageBatch(ctx, &sqs.SendMessageBatchInput{QueueUrl: queueURL, Entries: entries})
	case "SetQueueAttributes":
		_, err = e.SQS.SetQueueAttributes(ctx, &sqs.SetQueueAttributesInput{QueueUrl: queueURL, Attributes: Attributes{"DelaySeconds": "1"}})
	case "TagQueue":
		_, err = e.SQS.TagQueue(ctx, &sqs.TagQueueInput{QueueUrl: queueURL, Tags: queueTags{"k": "v"}})
	case "UntagQueue":
		_, err = e.SQS.UntagQueue(ctx, &sqs.UntagQueueInput{QueueUrl: queueURL, TagKeys: []string{"k"}})
	default:
		t.Fatalf("%s is not one of queueActions", action)
	}
	return err
}
