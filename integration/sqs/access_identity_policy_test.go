package sqs_test

import (
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

var sendOnly = []string{"sqs:SendMessage"}

func wantSendDenied(t *testing.T, caller *Principal, queue Queue) {
	t.Helper()
	_, err := caller.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &queue.URL, MessageBody: new("denied")})
	caller.WantError(t, err, caller.NotAllowed("sqs:sendmessage", queue.ARN))
}

// permitOwnAccount adds a permission with the label "own".
func permitOwnAccount(t *testing.T, e *Env, queue Queue, actions ...string) {
	t.Helper()
	_, err := e.SQS.AddPermission(t.Context(), &sqs.AddPermissionInput{QueueUrl: &queue.URL, Label: new("own"), AWSAccountIds: []string{e.Account}, Actions: actions})
	e.WantSuccess(t, err)
}

func TestIdentityPolicy(t *testing.T) {
	s := SQS(t, "SendMessage")
	withoutPermission := AWSTest("sqs/overly_permissive_send_without_permission_denied")

	s.Local("AllowsOnlyItsOwnUser", withoutPermission, func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		user, colleague := iam.CreateUser(t, "user"), iam.CreateUser(t, "colleague")
		wantSendDenied(t, user, queue)

		user.SetPolicy(t, Statement{Actions: sendOnly, Resource: queue.ARN})

		user.Send(t, queue, "allowed")
		wantSendDenied(t, colleague, queue)
		e.WantMessages(t, queue, "allowed")
	})

	s.Local("IsNeededDespitePermissionForOwnAccount", withoutPermission, func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		user := iam.CreateUser(t, "user")

		permitOwnAccount(t, e, queue, "SendMessage")
		wantSendDenied(t, user, queue)

		user.SetPolicy(t, Statement{Actions: sendOnly, Resource: queue.ARN})
		user.Send(t, queue, "allowed")
	})

	s.Local("CanBeRevoked", AWSTest("sqs/e2e_permission_boundary_then_revoke"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		user := iam.CreateUser(t, "user")
		wantSendDenied(t, user, queue)

		permitOwnAccount(t, e, queue, "SendMessage")
		user.SetPolicy(t, Statement{Actions: sendOnly, Resource: queue.ARN})
		user.Send(t, queue, "allowed")

		_, err := e.SQS.RemovePermission(t.Context(), &sqs.RemovePermissionInput{QueueUrl: &queue.URL, Label: new("own")})
		e.WantSuccess(t, err)
		user.SetPolicy(t)

		wantSendDenied(t, user, queue)
		e.WantMessages(t, queue, "allowed")
	})

	s.Action("ReceiveMessage").Local("IsNeededToReceive", AWSTest("sqs/overly_permissive_cross_account_receive_denied"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		e.Send(t, queue, "m")
		user := iam.CreateUser(t, "user")

		_, err := user.SQS.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &queue.URL})
		e.WantError(t, err, user.NotAllowed("sqs:receivemessage", queue.ARN))
		e.WantCounts(t, queue, Counts{Visible: 1})

		permitOwnAccount(t, e, queue, "ReceiveMessage", "DeleteMessage")
		user.SetPolicy(t, Statement{Actions: []string{"sqs:ReceiveMessage", "sqs:DeleteMessage"}, Resource: queue.ARN})
		user.Delete(t, queue, user.WantMessages(t, queue, "m")...)
	})

	s.Action("DeleteQueue").Local("IsNeededToDeleteQueue", AWSTest("sqs/overly_permissive_delete_queue_without_permission_denied"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		user := iam.CreateUser(t, "user")

		_, err := user.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})
		e.WantError(t, err, user.NotAllowed("sqs:deletequeue", queue.ARN))
		e.WantQueueAttributes(t, queue, Attributes{"QueueArn": queue.ARN})

		user.SetPolicy(t, Statement{Actions: []string{"sqs:DeleteQueue"}, Resource: queue.ARN})
		_, err = user.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})
		e.WantSuccess(t, err)

		_, err = e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{QueueUrl: &queue.URL})
		e.WantError(t, err, Error{Code: NonExistentQueue})
	})

	s.Action(AnyAction).Local("SingleActionCoversItsBatch", AWSTest("sqs/batch_actions_authorize_under_their_singular_action"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "300"})
		role := iam.CreateRole(t, "worker")
		basics := Statement{Actions: []string{"sqs:SendMessage", "sqs:ReceiveMessage", "sqs:DeleteMessage"}, Resource: queue.ARN}
		role.SetPolicy(t, basics)

		sendInBatches(t, role.Env, queue, "a", "b")
		messages := role.WantMessages(t, queue, "a", "b")

		_, err := role.SQS.ChangeMessageVisibilityBatch(t.Context(), &sqs.ChangeMessageVisibilityBatchInput{
			QueueUrl: &queue.URL,
			Entries:  []types.ChangeMessageVisibilityBatchRequestEntry{{Id: new("a"), ReceiptHandle: messages[0].ReceiptHandle}},
		})
		e.WantError(t, err, role.NotAllowed("sqs:changemessagevisibility", queue.ARN))
		e.WantNoMessage(t, queue)

		role.SetPolicy(t, basics, Statement{Actions: []string{"sqs:ChangeMessageVisibility"}, Resource: queue.ARN})
		releaseInBatch(t, role.Env, queue, messages...)
		deleteInBatch(t, role.Env, queue, role.WantMessages(t, queue, "a", "b")...)
		e.WantCounts(t, queue, Counts{})
	})
}

func TestIdentityPolicyConditions(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Local("ResourceTagSelectsQueues", AWSTest("sqs/identity_policy_resourcetag_condition_gates_send_message"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		shop := createTaggedQueue(t, e, queueTags{"team": "shop"})
		billing := createTaggedQueue(t, e, queueTags{"team": "billing"})
		role := iam.CreateRole(t, "worker")
		role.SetPolicy(t, Statement{Actions: sendOnly, Resource: "*", Condition: `{"StringEquals":{"aws:ResourceTag/team":"shop"}}`})

		role.Send(t, shop, "allowed")
		wantSendDenied(t, role, billing)

		e.WantMessages(t, shop, "allowed")
		e.WantNoMessage(t, billing)
	})

	s.Action("CreateQueue").Local("RequestTagRestrictsNewQueues", AWSTest("sqs/identity_policy_requesttag_condition_gates_create_queue"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		role := iam.CreateRole(t, "deployer")
		role.SetPolicy(t,
			Statement{Actions: []string{"sqs:CreateQueue"}, Resource: "*", Condition: `{"StringEquals":{"aws:RequestTag/team":"shop"}}`},
			Statement{Actions: []string{"sqs:TagQueue", "sqs:ListQueueTags"}, Resource: "*"},
		)

		for name, tags := range map[string]queueTags{"untagged": nil, "billing": {"team": "billing"}} {
			_, err := role.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Tags: tags})
			e.WantError(t, err, role.NotAllowed("sqs:createqueue", e.ARN("sqs", name)))
			wantNoQueueNamed(t, e, name)
		}

		tags := queueTags{"team": "shop", "stage": "test"}
		out, err := role.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("shop"), Tags: tags})
		e.WantSuccess(t, err)
		wantTags(t, role.Env, Queue{URL: aws.ToString(out.QueueUrl)}, tags)
	})
}
