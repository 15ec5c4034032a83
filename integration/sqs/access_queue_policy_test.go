package sqs_test

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

// allowOnQueue replaces a queue's policy, and checks that it reads back as written.
func allowOnQueue(t *testing.T, e *Env, queue Queue, statements ...Statement) {
	t.Helper()
	policy := Attributes{"Policy": Allow(statements...)}
	e.SetQueueAttributes(t, queue, policy)
	wantEquivalentAttributes(t, e, queue, policy)
}

func TestQueuePolicyAccess(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Action(AnyAction).Local("GrantsOnlyItsActions", AWSTest("sqs/queue_policy_send_grant_does_not_authorize_receive_or_delete"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		allowOnQueue(t, e, queue, Statement{Principal: role.ARN, Actions: sendOnly, Resource: queue.ARN})
		role.Send(t, queue, "m")

		_, err := role.SQS.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &queue.URL})
		e.WantError(t, err, role.NotAllowed("sqs:receivemessage", queue.ARN))
		first := e.ReceiveOne(t, queue)
		wantSystemAttributes(t, first, Attributes{"ApproximateReceiveCount": "1"})

		_, err = role.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: first.ReceiptHandle})
		e.WantError(t, err, role.NotAllowed("sqs:deletemessage", queue.ARN))
		_, err = role.SQS.DeleteMessageBatch(t.Context(), &sqs.DeleteMessageBatchInput{
			QueueUrl: &queue.URL,
			Entries:  []types.DeleteMessageBatchRequestEntry{{Id: new("m"), ReceiptHandle: first.ReceiptHandle}},
		})
		e.WantError(t, err, role.NotAllowed("sqs:deletemessage", queue.ARN))
		e.Release(t, queue, first)

		allowOnQueue(t, e, queue, Statement{Principal: role.ARN, Actions: []string{"sqs:ReceiveMessage", "sqs:DeleteMessage"}, Resource: queue.ARN})
		again := role.ReceiveOne(t, queue)
		wantRedelivery(t, first, again, 2)
		role.Delete(t, queue, again)
		e.WantCounts(t, queue, Counts{})
	})

	for _, tt := range []struct {
		name        string
		awsTest     string
		otherName   string
		otherRegion string
	}{
		{
			name:        "GrantsNothingForOtherQueue",
			otherName:   "invoices",
			otherRegion: "us-east-1",
			awsTest:     "sqs/queue_policy_statement_for_another_queue_grants_nothing",
		},
		{
			name:        "GrantsNothingForSameNameInOtherRegion",
			otherName:   "orders",
			otherRegion: "us-west-2",
			awsTest:     "sqs/queue_policy_naming_the_same_queue_name_in_another_region_grants_nothing",
		},
	} {
		s.Local(tt.name, AWSTest(tt.awsTest), func(t *testing.T, e *Env) {
			e, iam := e.StartServerWithIAM(t)
			otherOwner := e.InRegion(t, tt.otherRegion)
			queue, other := e.CreateNamedQueue(t, "orders", nil), otherOwner.CreateNamedQueue(t, tt.otherName, nil)

			role := iam.CreateRole(t, "worker")
			roleInOtherRegion := *role
			roleInOtherRegion.Env = role.InRegion(t, tt.otherRegion)

			allowOnQueue(t, e, queue,
				Statement{Principal: role.ARN, Actions: sendOnly, Resource: other.ARN},
				Statement{Principal: role.ARN, Actions: []string{"sqs:GetQueueAttributes"}, Resource: queue.ARN},
			)
			role.WantQueueAttributes(t, queue, Attributes{"QueueArn": queue.ARN})
			wantSendDenied(t, role, queue)
			wantSendDenied(t, &roleInOtherRegion, other)

			allowOnQueue(t, e, queue, Statement{Principal: role.ARN, Actions: sendOnly, Resource: queue.ARN})
			role.Send(t, queue, "allowed")
			wantSendDenied(t, &roleInOtherRegion, other)

			e.WantMessages(t, queue, "allowed")
			otherOwner.WantNoMessage(t, other)
		})
	}

	s.Local("EndsWithItsQueue", AWSTest("sqs/recreated_queue_does_not_inherit_the_deleted_queues_policy"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		grant := Statement{Principal: role.ARN, Actions: sendOnly, Resource: queue.ARN}
		allowOnQueue(t, e, queue, grant)
		role.Send(t, queue, "old")

		e.DeleteQueue(t, queue)
		WantEqual(t, "the new queue's URL", e.CreateNamedQueue(t, queue.Name, nil).URL, queue.URL)

		e.WantQueueAttributes(t, queue, Attributes{"QueueArn": queue.ARN, "Policy": Absent, "ApproximateNumberOfMessages": "0"})
		wantSendDenied(t, role, queue)

		allowOnQueue(t, e, queue, grant)
		role.Send(t, queue, "new")
		e.WantMessages(t, queue, "new")
	})
}

func TestQueuePolicyConditions(t *testing.T) {
	s := SQS(t, "SendMessage")

	s.Local("PrincipalTagSelectsRoles", AWSTest("sqs/queue_policy_principal_tag_condition_gates_send"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		allowOnQueue(t, e, queue, Statement{
			Principal: "*",
			Actions:   sendOnly,
			Resource:  queue.ARN,
			Condition: fmt.Sprintf(`{"StringEquals":{"aws:PrincipalTag/team":"shop","aws:PrincipalAccount":%q}}`, e.Account),
		})

		role.SetTag(t, "team", "billing")
		wantSendDenied(t, role, queue)

		role.SetTag(t, "team", "shop")
		role.Send(t, queue, "allowed")
		e.WantMessages(t, queue, "allowed")
	})

	s.Local("DirectCallerHasNoSourceARN", AWSTest("sqs/queue_policy_source_arn_condition_denies_a_direct_caller"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		sendIf := func(operator string) Statement {
			condition := fmt.Sprintf(`{%q:{"aws:SourceArn":%q}}`, operator, e.ARN("sns", "orders"))
			return Statement{Principal: role.ARN, Actions: sendOnly, Resource: queue.ARN, Condition: condition}
		}

		allowOnQueue(t, e, queue, sendIf("ArnEquals"), Statement{Principal: role.ARN, Actions: []string{"sqs:GetQueueAttributes"}, Resource: queue.ARN})
		role.WantQueueAttributes(t, queue, Attributes{"QueueArn": queue.ARN})
		wantSendDenied(t, role, queue)

		allowOnQueue(t, e, queue, sendIf("ArnEqualsIfExists"))
		role.Send(t, queue, "allowed")
		e.WantMessages(t, queue, "allowed")
	})
}

func TestDifferenceMissingQueueIsHiddenFromUnauthorizedCallers(t *testing.T) {
	SQS(t, "SendMessage").Run("FormerSenderGetsAccessDenied", func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		allowOnQueue(t, e, queue, Statement{Principal: role.ARN, Actions: sendOnly, Resource: queue.ARN})

		e.DeleteQueue(t, queue)

		wantSendDenied(t, role, queue)
	})
}

func TestDifferencePolicyCanNameUnknownPrincipal(t *testing.T) {
	SQS(t, "SetQueueAttributes").Run("AppliesOnceRoleExists", func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		grant := Statement{Principal: "arn:aws:iam::" + e.Account + ":role/later", Actions: sendOnly, Resource: "*"}

		queue := e.CreateQueue(t, Attributes{"Policy": Allow(grant)})
		grant.Resource = queue.ARN
		allowOnQueue(t, e, queue, grant)

		iam.CreateRole(t, "later").Send(t, queue, "allowed")
	})
}
