package auth_test

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
)

const (
	owner    = "111122223333"
	stranger = "444455556666"
)

var jobs = engine.QueueName{Namespace: engine.Namespace{Account: owner, Region: "us-east-1"}, Name: "jobs"}

// user is a user of an account with policies.
func user(t *testing.T, account string, documents ...string) *auth.Identity {
	t.Helper()
	id := &auth.Identity{Who: policy.Principal{
		Kind:    policy.User,
		Account: account,
		ARN:     "arn:aws:iam::" + account + ":user/ann",
		Name:    "ann",
		ID:      "AIDAANN",
	}}
	for _, document := range documents {
		p, err := policy.CompileIdentity(document)
		if err != nil {
			t.Fatal(err)
		}
		id.Policies = append(id.Policies, p)
	}
	return id
}

// statement is a policy of one statement.
func statement(effect, rest string) string {
	return `{"Version":"2012-10-17","Statement":{"Effect":"` + effect + `",` + rest + `}}`
}

func queueWith(policy string) *engine.Queue {
	return &engine.Queue{
		Name:     jobs,
		Settings: engine.Settings{Extra: map[string]string{"Policy": policy}},
		Tags:     map[string]string{"team": "a"},
	}
}

// accessFor returns an authorization request for the queue "jobs".
func accessFor(who *auth.Identity, action engine.Action, q *engine.Queue) engine.Access {
	a := engine.Access{Action: action, Name: jobs, Queue: q}
	if who != nil {
		a.Who = engine.Principal{Account: who.Who.Account, Identity: who}
	}
	return a
}

// wantDenial returns the explanation of a denied access. It fails the test if the access is allowed.
func wantDenial(t *testing.T, z *auth.Authorizer, a engine.Access) *auth.DeniedError {
	t.Helper()
	err := z.Authorize(t.Context(), a)
	d, ok := errors.AsType[*auth.DeniedError](err)
	if !ok || engine.ErrorCode(err) != engine.AccessDenied {
		t.Fatalf("Authorize(%s) = %v, want a denial", a.Action, err)
	}
	return d
}

// Every engine action requires permissions, and a policy that grants them
// suffices.
func TestEveryActionRequiresPermissions(t *testing.T) {
	t.Parallel()
	z := auth.New(slog.New(slog.DiscardHandler))
	for action, permissions := range map[engine.Action]string{
		engine.ActionCreate:           "CreateQueue",
		engine.ActionFind:             "GetQueueUrl",
		engine.ActionInspect:          "GetQueueAttributes",
		engine.ActionConfigure:        "SetQueueAttributes",
		engine.ActionListTags:         "ListQueueTags",
		engine.ActionTag:              "TagQueue",
		engine.ActionUntag:            "UntagQueue",
		engine.ActionAllow:            "AddPermission",
		engine.ActionDisallow:         "RemovePermission",
		engine.ActionPurge:            "PurgeQueue",
		engine.ActionDelete:           "DeleteQueue",
		engine.ActionSend:             "SendMessage",
		engine.ActionReceive:          "ReceiveMessage",
		engine.ActionAcknowledge:      "DeleteMessage",
		engine.ActionChangeVisibility: "ChangeMessageVisibility",
		engine.ActionListSources:      "ListDeadLetterSourceQueues",
		engine.ActionListMoves:        "ListMessageMoveTasks",
		engine.ActionStartMove:        "StartMessageMoveTask ReceiveMessage DeleteMessage GetQueueAttributes",
		engine.ActionCancelMove:       "CancelMessageMoveTask ReceiveMessage DeleteMessage GetQueueAttributes",
		engine.ActionList:             "ListQueues",
	} {
		names := strings.Fields(permissions)
		grants := func(names []string) *auth.Identity {
			return user(t, owner, statement("Allow", `"Action":["sqs:`+strings.Join(names, `","sqs:`)+`"],"Resource":"*"`))
		}

		if err := z.Authorize(t.Context(), accessFor(grants(names), action, nil)); err != nil {
			t.Errorf("Authorize(%s) with the permissions %s = %v, want nil", action, permissions, err)
		}

		for i, name := range names {
			rest := append([]string{"NoSuchAction"}, names[:i]...)
			if d := wantDenial(t, z, accessFor(grants(append(rest, names[i+1:]...)), action, nil)); d.Permission.String() != "sqs:"+name {
				t.Errorf("Authorize(%s) without %s names the permission %s, want sqs:%s", action, name, d.Permission, name)
			}
		}
	}

	if err := z.Authorize(t.Context(), accessFor(user(t, owner), "dance", nil)); err == nil || engine.ErrorCode(err) != engine.Internal {
		t.Errorf("an action without permissions: %v, want Internal", err)
	}
}

// A queue that is created with tags requires one more permission, whose
// conditions see the tags.
func TestTagsAtCreation(t *testing.T) {
	t.Parallel()
	z := auth.New(slog.New(slog.DiscardHandler))
	create := statement("Allow", `"Action":"sqs:CreateQueue","Resource":"*"`)
	tag := statement("Allow", `"Action":"sqs:TagQueue","Resource":"*","Condition":{"StringEquals":{"aws:RequestTag/team":"a"}}`)
	for _, test := range []struct {
		policies []string
		tags     map[string]string
		allowed  bool
	}{
		{[]string{create}, nil, true},
		{[]string{create}, map[string]string{"team": "a"}, false},
		{[]string{create, tag}, map[string]string{"team": "a"}, true},
		{[]string{create, tag}, map[string]string{"team": "b"}, false},
	} {
		a := accessFor(user(t, owner, test.policies...), engine.ActionCreate, nil)
		a.Tags = test.tags
		if err := z.Authorize(t.Context(), a); (err == nil) != test.allowed {
			t.Errorf("Authorize(create) with the tags %v and %d policies = %v, want allowed: %t", test.tags, len(test.policies), err, test.allowed)
		}
	}
}

// An outside caller cannot distinguish a queue that denies it from a queue that does not exist.
func TestDenialDoesNotRevealWhetherAQueueExists(t *testing.T) {
	t.Parallel()
	z := auth.New(slog.New(slog.DiscardHandler))
	all := `"Action":"sqs:*","Resource":"*"`
	tagged := statement("Allow", all+`,"Condition":{"StringEquals":{"aws:ResourceTag/team":"a"}}`)
	for name, who := range map[string]*auth.Identity{
		"Anonymous": nil,
		"NoPolicy":  user(t, stranger),
		"Allowed":   user(t, stranger, statement("Allow", all)),
		"ByTag":     user(t, stranger, tagged),
	} {
		for _, document := range []string{
			"", statement("Deny", `"Principal":"*","Action":"sqs:*"`), "no policy at all",
			statement("Allow", `"Principal":{"AWS":"`+owner+`"},"Action":"sqs:*"`),
		} {
			for _, action := range []engine.Action{engine.ActionSend, engine.ActionFind, engine.ActionDelete, engine.ActionStartMove} {
				want := wantDenial(t, z, accessFor(who, action, nil)).Error()
				if got := wantDenial(t, z, accessFor(who, action, queueWith(document))).Error(); got != want {
					t.Errorf("%s: Authorize(%s) with the queue policy %q = %q, want %q as for a missing queue", name, action, document, got, want)
				}
			}
		}
	}
}

// A caller with some access to a queue learns which statement denies it.
func TestDenialNamesTheStatementToCallersWithAccess(t *testing.T) {
	t.Parallel()
	z := auth.New(slog.New(slog.DiscardHandler))
	q := queueWith(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"` + stranger + `"},"Action":"sqs:SendMessage"},
		{"Sid":"Night","Effect":"Deny","Principal":"*","Action":"sqs:SendMessage"}]}`)
	d := wantDenial(t, z, accessFor(user(t, stranger, statement("Allow", `"Action":"sqs:*","Resource":"*"`)), engine.ActionSend, q))
	if d.Reason != policy.QueueDenies || d.Statement == nil || d.Statement.Sid != "Night" || !d.Foreign {
		t.Errorf("Authorize(send) was denied with %+v, want a foreign caller denied by the queue's statement Night", *d)
	}
}

// A statement that is too expensive for a request allows nothing, and denies as if it applied.
func TestWorkOfAStatementIsBounded(t *testing.T) {
	t.Parallel()
	z := auth.New(slog.New(slog.DiscardHandler))
	for name, condition := range map[string]string{
		"patterns":  `{"ForAllValues:StringNotLike":{"aws:TagKeys":[` + strings.Repeat(`"*a?b*",`, 900) + `"x"]}}`,
		"variables": `{"ForAllValues:StringNotEquals":{"aws:TagKeys":"` + strings.Repeat("${aws:RequestTag/k}", 400) + `"}}`,
	} {
		allow := statement("Allow", `"Action":"sqs:TagQueue","Resource":"*","Condition":`+condition)
		deny := statement("Deny", `"Action":"sqs:TagQueue","Resource":"*","Condition":`+strings.Replace(condition, "AllValues:StringNot", "AnyValue:String", 1))
		for _, who := range []*auth.Identity{user(t, owner, allow), user(t, owner, statement("Allow", `"Action":"*","Resource":"*"`), deny)} {
			a := accessFor(who, engine.ActionTag, queueWith(""))
			a.Tags = map[string]string{"k": "v"}
			if err := z.Authorize(t.Context(), a); err != nil {
				t.Errorf("%s: Authorize with a short tag = %v, want nil", name, err)
			}

			a.Tags = map[string]string{"k": strings.Repeat("v", 10_000), strings.Repeat("k", 10_000): "v"}
			wantDenial(t, z, a)
		}
	}
}

// A line names the statement that decided.
func TestDebugLogNamesTheDecidingStatement(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	z := auth.New(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	who := user(t, owner, `{"Version":"2012-10-17","Statement":[{"Sid":"Jobs","Effect":"Allow","Action":"sqs:SendMessage","Resource":"*"}]}`)

	if err := z.Authorize(t.Context(), accessFor(who, engine.ActionSend, queueWith(""))); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"msg=access allowed=true principal=arn:aws:iam::111122223333:user/ann permission=sqs:SendMessage", `statement="statement 1 \"Jobs\""`} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log is %q, want it to contain %q", &log, want)
		}
	}
}

// An allowed request does not allocate.
func TestAllowedRequestDoesNotAllocate(t *testing.T) {
	z := auth.New(slog.New(slog.DiscardHandler))
	q := queueWith(statement("Deny", `"Principal":"*","Action":"sqs:*","Condition":{"StringEquals":{"aws:PrincipalAccount":"999999999999"}}`))
	a := accessFor(user(t, owner, statement("Allow", `"Action":"sqs:SendMessage","Resource":"arn:aws:sqs:*:*:jobs"`)), engine.ActionSend, q)
	if n := testing.AllocsPerRun(100, func() {
		if err := z.Authorize(t.Context(), a); err != nil {
			t.Errorf("Authorize(send) = %v, want nil", err)
		}
	}); n != 0 {
		t.Errorf("Authorize made %v allocations, want none", n)
	}
}

func TestDenyMatchesTheStatedARN(t *testing.T) {
	t.Parallel()
	const role = "arn:aws:iam::" + owner + ":role/shop"
	ann := user(t, owner, statement("Allow", `"Action":"*","Resource":"*"`))
	ann.Who.Facts = map[string]string{"aws:PrincipalArn": role}
	q := queueWith(statement("Deny", `"Principal":{"AWS":"`+role+`"},"Action":"sqs:ReceiveMessage"`))

	wantDenial(t, auth.New(slog.New(slog.DiscardHandler)), accessFor(ann, engine.ActionReceive, q))
}
