package sqs_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestQueuePolicyActionNames(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	actionNames := AWSTest("sqs/queue_policy_action_names_outside_the_sqs_action_list_rejected")
	allowing := func(action string) Attributes {
		return Attributes{"Policy": Allow(Statement{Principal: "arn:aws:iam::111111111111:role/worker", Actions: []string{action}, Resource: "*"})}
	}
	rejects := func(name, action string) queueAttributeCase {
		text := "Value " + action + " for parameter ActionName is invalid. Reason: Please refer to the appropriate WSDL for a list of valid actions."
		return queueAttributeCase{
			name:    name,
			onSet:   actionNames,
			local:   true,
			given:   allowing(action),
			wantErr: Error{Code: InvalidParameterValue, Text: text},
		}
	}

	runQueueAttributeCases(s, []queueAttributeCase{
		{name: "AcceptsAllActionsOfSQS", onSet: actionNames, local: true, given: allowing("sqs:*")},
		rejects("RejectsTrailingWildcard", "sqs:Send*"),
		rejects("RejectsLeadingWildcard", "sqs:*Message"),
		rejects("RejectsWildcardWithoutService", "*"),
		rejects("RejectsBatchAction", "sqs:SendMessageBatch"),
		rejects("RejectsUnknownAction", "sqs:Bogus"),
	})

	s.Local("LowercaseGrantSurvivesRejectedChange", actionNames, func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		queue := e.CreateQueue(t, nil)
		role := iam.CreateRole(t, "worker")
		allowOnQueue(t, e, queue, Statement{Principal: role.ARN, Actions: []string{"sqs:sendmessage"}, Resource: queue.ARN})
		before := e.Snapshot(t)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: allowing("sqs:Bogus")})
		e.WantError(t, err, Error{Code: InvalidParameterValue})
		e.WantUnchanged(t, before)

		role.Send(t, queue, "allowed")
		e.WantMessages(t, queue, "allowed")
	})
}

func TestQueuePolicyStatementLimits(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	limits := AWSTest("sqs/set_queue_attributes_policy_statement_limits_rejected")
	const account = "arn:aws:iam::111111111111:"

	withActions := func(n int) string {
		actions := []string{
			"SQS:ChangeMessageVisibility", "SQS:DeleteMessage", "SQS:GetQueueAttributes", "SQS:GetQueueUrl",
			"SQS:PurgeQueue", "SQS:ReceiveMessage", "SQS:SendMessage", "SQS:SetQueueAttributes",
		}
		return Allow(Statement{Principal: account + "root", Actions: actions[:n], Resource: "*"})
	}
	withConditions := func(n int, value string) string {
		var keys []string
		for i := range n {
			keys = append(keys, fmt.Sprintf(`"aws:PrincipalTag/k%d":%q`, i, value))
		}
		return Allow(Statement{
			Principal: account + "root",
			Actions:   sendOnly,
			Resource:  "*",
			Condition: `{"StringEquals":{` + strings.Join(keys, ",") + `}}`,
		})
	}
	withUsers := func(n int) string {
		users := strings.Join(series(account+"user/u", n), `","`)
		return `{"Statement":[{"Effect":"Allow","Principal":{"AWS":["` + users + `"]},"Action":"SQS:SendMessage","Resource":"*"}]}`
	}

	const found = " were found in a statement from the submitted policy, max allowed is "
	for _, tt := range []struct {
		name    string
		policy  string
		wantErr Error
	}{
		{name: "Accepts7Actions", policy: withActions(7)},
		{name: "Accepts10Conditions", policy: withConditions(10, "v")},
		{name: "Accepts50Principals", policy: withUsers(50)},
		{name: "Rejects8Actions", policy: withActions(8), wantErr: Error{Code: OverLimit, Text: "8 actions" + found + "7"}},
		{
			name:    "Rejects11Conditions",
			policy:  withConditions(11, "v"),
			wantErr: Error{Code: OverLimit, Text: "11 conditions" + found + "10"},
		},
		{
			name:    "Rejects51Principals",
			policy:  withUsers(51),
			wantErr: Error{Code: InvalidAttributeValue, Text: "Invalid value for the parameter 51 principals" + found + "50."},
		},
		{
			name:    "RejectsConditionThatExceedsPolicySize",
			policy:  withConditions(1, strings.Repeat("x", 8000)),
			wantErr: Error{Code: OverLimit, Text: "Submitted policy is over max allowed size."},
		},
	} {
		s.Local(tt.name, limits, queueAttributeCase{given: Attributes{"Policy": tt.policy}, wantErr: tt.wantErr}.checkSet)
	}

	s.Local("EmptyValueRemovesLargestStatement", limits, func(t *testing.T, e *Env) {
		wantEmptyValueRemoves(t, e, "Policy", withUsers(50))
	})
}
