package sqs_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

// The cases that call AddPermission are local, because they would open a real queue to others.

var permissionLifecycle = localStackTest("test_sqs_permission_lifecycle")

// permission has the parameters of AddPermission.
type permission struct {
	label    string
	accounts []string
	actions  []string
}

// ownPermission returns a permission for the queue owner's own account.
func ownPermission(e *Env, label string, actions ...string) permission {
	return permission{label: label, accounts: []string{e.Account}, actions: actions}
}

func addPermission(t *testing.T, e *Env, queue Queue, p permission) error {
	_, err := e.SQS.AddPermission(t.Context(), &sqs.AddPermissionInput{QueueUrl: &queue.URL, Label: &p.label, AWSAccountIds: p.accounts, Actions: p.actions})
	return err
}

func removePermission(t *testing.T, e *Env, queue Queue, label string) error {
	_, err := e.SQS.RemovePermission(t.Context(), &sqs.RemovePermissionInput{QueueUrl: &queue.URL, Label: &label})
	return err
}

// wantPermissions checks that the queue has the policy that AWS generates for these permissions, or no policy if
// there are none.
func wantPermissions(t *testing.T, e *Env, queue Queue, permissions ...permission) {
	t.Helper()
	var statements []string
	for _, p := range permissions {
		statements = append(statements, fmt.Sprintf(`{"Sid":%q,"Effect":"Allow","Principal":{"AWS":%s},"Action":%s,"Resource":%q}`,
			p.label, stringOrArray("arn:aws:iam::%s:root", p.accounts), stringOrArray("SQS:%s", p.actions), queue.ARN))
	}

	want := Absent
	if len(statements) > 0 {
		want = `{"Version":"2008-10-17","Id":"` + queue.ARN + `/SQSDefaultPolicy","Statement":[` + strings.Join(statements, ",") + `]}`
	}
	wantEquivalentAttributes(t, e, queue, Attributes{"Policy": want})
}

// stringOrArray formats one value as a JSON string, and several values as an array.
func stringOrArray(format string, values []string) string {
	var quoted []string
	for _, value := range values {
		quoted = append(quoted, strconv.Quote(fmt.Sprintf(format, value)))
	}

	if len(quoted) == 1 {
		return quoted[0]
	}
	return "[" + strings.Join(quoted, ",") + "]"
}

func invalidLabel(label, reason string) Error {
	return invalidParameter("Label", label, reason)
}

func TestAddPermission(t *testing.T) {
	s := SQS(t, "AddPermission")
	page := SQSReference("AddPermission")
	wildcard := AWSTest("sqs/add_permission_wildcard_action_normalizes_to_sqs_star").And(permissionLifecycle)

	wantGranted := func(t *testing.T, e *Env, p permission) {
		t.Helper()
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, addPermission(t, e, queue, p))

		wantPermissions(t, e, queue, p)
	}

	for action, evidence := range map[string]Evidence{
		"*":                          wildcard,
		"SendMessage":                wildcard,
		"ReceiveMessage":             permissionLifecycle,
		"ChangeMessageVisibility":    sevenActions,
		"DeleteMessage":              sevenActions,
		"GetQueueAttributes":         sevenActions,
		"GetQueueUrl":                sevenActions,
		"PurgeQueue":                 sevenActions,
		"ListDeadLetterSourceQueues": Inferred,
	} {
		s.Local("Grants"+strings.Replace(action, "*", "Everything", 1), evidence, func(t *testing.T, e *Env) {
			wantGranted(t, e, permission{label: "l", accounts: []string{"111111111111"}, actions: []string{action}})
		})
	}

	s.Local("GrantsSevenActions", sevenActions, func(t *testing.T, e *Env) {
		wantGranted(t, e, ownPermission(e, "l", sevenGrantableActions...))
	})

	s.Local("AcceptsLabelOf80Characters", page.And(permissionLifecycle), func(t *testing.T, e *Env) {
		wantGranted(t, e, ownPermission(e, strings.Repeat("l", 80), "SendMessage"))
	})

	s.Local("AcceptsOwnAccount", wildcard, func(t *testing.T, e *Env) {
		wantGranted(t, e, ownPermission(e, "l", "SendMessage"))
	})

	s.Local("AcceptsOwnAndOtherAccount", permissionLifecycle, func(t *testing.T, e *Env) {
		wantGranted(t, e, permission{label: "l", accounts: []string{e.Account, "222222222222"}, actions: []string{"SendMessage"}})
	})

	s.Local("ResponseHasNoResult", page, func(t *testing.T, e *Env) {
		e.WantSuccess(t, addPermission(t, e, e.CreateQueue(t, nil), ownPermission(e, "l", "SendMessage")))

		wantExactResponse(t, e, "AddPermission", "", "")
	})

	s.Local("RejectsLabelInUse", AWSTest("sqs/add_permission_reusing_an_existing_label_rejected").And(permissionLifecycle), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		first, second := ownPermission(e, "l", "SendMessage"), ownPermission(e, "m", "ReceiveMessage")
		e.WantSuccess(t, addPermission(t, e, queue, first))

		otherAction := ownPermission(e, "l", "ReceiveMessage")
		e.WantError(t, addPermission(t, e, queue, otherAction), invalidLabel("l", "Already exists."))

		otherAccount := permission{label: "l", accounts: []string{"333333333333"}, actions: first.actions}
		e.WantError(t, addPermission(t, e, queue, otherAccount), invalidLabel("l", "Already exists."))

		e.WantSuccess(t, addPermission(t, e, queue, second))
		wantPermissions(t, e, queue, first, second)
	})

	s.BugReport(BugPermissions).Local("RejectsIdenticalPermission", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		p := permission{label: "l", accounts: []string{"111111111111", "222222222222"}, actions: []string{"ReceiveMessage"}}
		e.WantSuccess(t, addPermission(t, e, queue, p))

		e.WantError(t, addPermission(t, e, queue, p), invalidLabel("l", "Already exists."))

		wantPermissions(t, e, queue, p)
	})

	s.Local("AllowsAtMost20Statements", AWSTest("sqs/add_permission_over_limit_rejected").And(permissionLifecycle), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		var permissions []permission
		for i := range 21 {
			permissions = append(permissions, ownPermission(e, fmt.Sprint("l", i), "SendMessage"))
		}
		for _, p := range permissions[:20] {
			e.WantSuccess(t, addPermission(t, e, queue, p))
		}

		err := addPermission(t, e, queue, permissions[20])
		e.WantError(t, err, Error{Code: OverLimit, Text: "21 Statements were found, maximum allowed is 20. "})
		wantPermissions(t, e, queue, permissions[:20]...)

		e.WantSuccess(t, removePermission(t, e, queue, permissions[0].label))
		e.WantSuccess(t, addPermission(t, e, queue, permissions[20]))
		wantPermissions(t, e, queue, permissions[1:]...)
	})
}

var (
	sevenActions          = AWSTest("sqs/add_permission_more_than_seven_actions_in_a_statement_rejected").And(permissionLifecycle)
	sevenGrantableActions = []string{"ChangeMessageVisibility", "DeleteMessage", "GetQueueAttributes", "GetQueueUrl", "PurgeQueue", "ReceiveMessage", "SendMessage"}
)

func TestAddPermissionValidation(t *testing.T) {
	s := SQS(t, "AddPermission")
	page := SQSReference("AddPermission")
	label, accounts, actions := new("l"), []string{"111111111111"}, []string{"SendMessage"}

	const notAnAction = "Please refer to the appropriate WSDL for a list of valid actions."
	invalidAction := func(action, reason string) Error {
		return invalidParameter("ActionName", "SQS:"+action, reason)
	}
	missing := func(parameter string) Error {
		return Error{Code: MissingParameter, InferredText: "The request must contain the parameter " + parameter + "."}
	}

	type rejection struct {
		name     string
		evidence Evidence
		label    *string
		accounts []string
		actions  []string
		want     Error
	}
	tests := []rejection{
		{name: "RejectsMissingLabel", evidence: Inferred, accounts: accounts, actions: actions, want: missing("Label")},
		{
			name:     "RejectsSpaceInLabel",
			evidence: page,
			label:    new("a b"),
			accounts: accounts,
			actions:  actions,
			want:     Error{Code: InvalidParameterValue},
		},
		{
			name:     "RejectsLabelOver80Characters",
			evidence: page,
			label:    new(strings.Repeat("l", 81)),
			accounts: accounts,
			actions:  actions,
			want:     Error{Code: InvalidParameterValue},
		},

		{name: "RejectsMissingAccounts", evidence: Inferred, label: label, actions: actions, want: missing("AWSAccountIds")},
		{
			name:     "RejectsAccountOf11Digits",
			evidence: Inferred,
			label:    label,
			accounts: []string{"11111111111"},
			actions:  actions,
			want:     Error{Code: InvalidParameterValue, InferredText: "Value [11111111111] for parameter PrincipalId is invalid. Reason: Unable to verify."},
		},

		{name: "RejectsMissingActions", evidence: Inferred, label: label, accounts: accounts, want: missing("ActionName")},
		{
			name:     "RejectsEmptyActions",
			evidence: Inferred,
			label:    label,
			accounts: accounts,
			actions:  []string{},
			want:     missing("ActionName"),
		},
		{
			name:     "RejectsUnknownAction",
			evidence: AWSTest("sqs/add_permission_invalid_action_rejected", "sqs/op_tag_and_permission_validation_rejected"),
			label:    label,
			accounts: accounts,
			actions:  []string{"Bogus"},
			want:     invalidAction("Bogus", notAnAction),
		},
		{
			name:     "RejectsBatchAction",
			evidence: Inferred,
			label:    label,
			accounts: accounts,
			actions:  []string{"SendMessageBatch"},
			want:     invalidAction("SendMessageBatch", notAnAction),
		},
		{
			name:     "CountsActionsBeforeCheckingThem",
			evidence: AWSTest("sqs/add_permission_more_than_seven_actions_in_a_statement_rejected"),
			label:    label,
			accounts: accounts,
			actions:  slices.Concat(sevenGrantableActions, []string{"DeleteQueue"}),
			want:     tooManyActions,
		},
		{
			name:     "CountsRepeatedActions",
			evidence: Inferred,
			label:    label,
			accounts: accounts,
			actions:  slices.Repeat(actions, 8),
			want:     tooManyActions,
		},
	}

	for _, action := range []string{
		"AddPermission", "CancelMessageMoveTask", "CreateQueue", "DeleteQueue", "ListMessageMoveTasks", "ListQueueTags", "ListQueues",
		"RemovePermission", "SetQueueAttributes", "StartMessageMoveTask", "TagQueue", "UntagQueue",
	} {
		tests = append(tests, rejection{
			name:     "DoesNotGrant" + action,
			evidence: Inferred,
			label:    label,
			accounts: accounts,
			actions:  []string{action},
			want:     invalidAction(action, "Only the queue owner is allowed to invoke this action."),
		})
	}

	for _, tt := range tests {
		s.Local(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			before := e.Snapshot(t)

			_, err := e.SQS.AddPermission(t.Context(), &sqs.AddPermissionInput{QueueUrl: &queue.URL, Label: tt.label, AWSAccountIds: tt.accounts, Actions: tt.actions})

			e.WantError(t, err, tt.want)
			e.WantUnchanged(t, before)
		})
	}
}

var tooManyActions = Error{Code: OverLimit, Text: "8 Actions were found, maximum allowed is 7. "}

func TestRemovePermission(t *testing.T) {
	s := SQS(t, "RemovePermission")

	// createShared creates a queue with a permission whose label is "l".
	createShared := func(t *testing.T, e *Env) Queue {
		t.Helper()
		queue := e.CreateQueue(t, nil)
		e.WantSuccess(t, addPermission(t, e, queue, ownPermission(e, "l", "SendMessage")))
		wantPermissions(t, e, queue, ownPermission(e, "l", "SendMessage"))
		return queue
	}

	s.Local("ResponseHasNoResult", SQSReference("RemovePermission"), func(t *testing.T, e *Env) {
		queue := createShared(t, e)

		e.WantSuccess(t, removePermission(t, e, queue, "l"))

		wantExactResponse(t, e, "RemovePermission", "", "")
	})

	roundTrip := AWSTest("sqs/add_remove_permission", "sqs/add_remove_permission_updates_policy").And(permissionLifecycle)
	s.Local("RemovesPolicyWithLastStatement", roundTrip, func(t *testing.T, e *Env) {
		queue := createShared(t, e)

		e.WantSuccess(t, removePermission(t, e, queue, "l"))

		wantPermissions(t, e, queue)
		e.WantError(t, removePermission(t, e, queue, "l"), invalidLabel("l", "can't find label."))
	})

	s.Local("KeepsOtherStatements", AWSTest("sqs/add_permission_over_limit_rejected").And(permissionLifecycle), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		one := permission{label: "one", accounts: []string{"111111111111"}, actions: []string{"ReceiveMessage"}}
		two := permission{
			label:    "two",
			accounts: []string{"111111111111", "222222222222"},
			actions:  []string{"SendMessage", "DeleteMessage"},
		}
		e.WantSuccess(t, addPermission(t, e, queue, one))
		e.WantSuccess(t, addPermission(t, e, queue, two))
		wantPermissions(t, e, queue, one, two)

		e.WantSuccess(t, removePermission(t, e, queue, "one"))
		wantPermissions(t, e, queue, two)

		e.WantSuccess(t, removePermission(t, e, queue, "two"))
		wantPermissions(t, e, queue)
	})

	s.Local("RemovesStatementOfSetQueueAttributes", Inferred, func(t *testing.T, e *Env) {
		queue := createShared(t, e)
		e.SetQueueAttributes(t, queue, Attributes{"Policy": `{"Statement":[{"Sid":"mine","Effect":"Deny",` + anyoneAnything + `}]}`})

		e.WantSuccess(t, removePermission(t, e, queue, "mine"))

		wantPermissions(t, e, queue)
	})

	unknownLabel := AWSTest("sqs/remove_permission_nonexistent_label_rejected", "sqs/op_tag_and_permission_validation_rejected")
	s.Local("RejectsUnknownLabel", unknownLabel, func(t *testing.T, e *Env) {
		queue := createShared(t, e)
		before := e.Snapshot(t)

		e.WantError(t, removePermission(t, e, queue, "x"), invalidLabel("x", "can't find label on existing policy."))

		e.WantUnchanged(t, before)
	})

	s.Portable("RejectsLabelIfQueueHasNoPolicy", permissionLifecycle, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		e.WantError(t, removePermission(t, e, queue, "l"), invalidLabel("l", "can't find label."))

		e.WantUnchanged(t, before)
	})

	s.Portable("RejectsMissingLabel", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		before := e.Snapshot(t)

		_, err := e.SQS.RemovePermission(t.Context(), &sqs.RemovePermissionInput{QueueUrl: &queue.URL})

		e.WantError(t, err, Error{Code: MissingParameter, InferredText: "The request must contain the parameter Label."})
		e.WantUnchanged(t, before)
	})
}
