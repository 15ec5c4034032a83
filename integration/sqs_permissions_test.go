package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
)

// permission is the arguments of an AddPermission with a label "l", with some
// of them replaced.
func permission(with args) args {
	in := args{"Label": "l", "AWSAccountIds": list{"111111111111"}, "Actions": list{"SendMessage"}}
	for k, v := range with {
		in[k] = v
		if v == nil {
			delete(in, k)
		}
	}
	return in
}

// grantable are the actions that can be granted, as the policy writes them.
var grantable = []string{
	"*", "ChangeMessageVisibility", "DeleteMessage", "GetQueueAttributes", "GetQueueUrl", "ListDeadLetterSourceQueues",
	"PurgeQueue", "ReceiveMessage", "SendMessage",
}

// ownersOnly are the actions that cannot be granted.
var ownersOnly = []string{
	"AddPermission", "CancelMessageMoveTask", "CreateQueue", "DeleteQueue", "ListMessageMoveTasks", "ListQueueTags", "ListQueues",
	"RemovePermission", "SetQueueAttributes", "StartMessageMoveTask", "TagQueue", "UntagQueue",
}

func TestConformanceAddPermission(t *testing.T) {
	const action = "AddPermission"
	cases := []conformanceCase{
		responds(action, "ItsAnswerIsEmpty", permission(nil), "", ""),
		rejected(action, "WithoutALabel", permission(args{"Label": nil}), noParam, "The request must contain the parameter Label."),
		rejected(action, "ALabelWithABlank", permission(args{"Label": "a b"}), badParam, anyText),
		accepted(action, "ALabelOf80", permission(args{"Label": strings.Repeat("l", 80)})),
		rejected(action, "ALabelOf81", permission(args{"Label": strings.Repeat("l", 80) + "l"}), badParam, anyText),
		rejected(action, "WithoutActions", permission(args{"Actions": nil}), noParam, "The request must contain the parameter ActionName."),
		rejected(action, "NoActionsInTheList", permission(args{"Actions": list{}}), noParam, "The request must contain the parameter ActionName."),
		rejected(action, "AnUnknownAction", permission(args{"Actions": list{"Bogus"}}), badParam, "Value SQS:Bogus for parameter ActionName is invalid. Reason: Please refer to the appropriate WSDL for a list of valid actions."),
		rejected(action, "ABatchAction", permission(args{"Actions": list{"SendMessageBatch"}}), badParam, "Value SQS:SendMessageBatch for parameter ActionName is invalid. Reason: Please refer to the appropriate WSDL for a list of valid actions."),
		rejected(action, "WithoutAccounts", permission(args{"AWSAccountIds": nil}), noParam, "The request must contain the parameter AWSAccountIds."),
		rejected(action, "AnAccountOf11Digits", permission(args{"AWSAccountIds": list{"11111111111"}}), badParam, "Value [11111111111] for parameter PrincipalId is invalid. Reason: Unable to verify."),
		accepted(action, "TheOwnersOwnAccount", permission(args{"AWSAccountIds": list{"%ACCOUNT"}})),
		accepted(action, "TheOwnersAccountAndAnother", permission(args{"AWSAccountIds": list{"%ACCOUNT", "222222222222"}})),
		rejected(action, "EightActions", permission(args{"Actions": list{"SendMessage", "SendMessage", "SendMessage", "SendMessage", "SendMessage", "SendMessage", "SendMessage", "SendMessage"}}), "OverLimit", "8 Actions were found, maximum allowed is 7."),
		{action: action, name: "ALabelInUse", timeless: true, run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, permission(nil))
			e.call(t, action, in).wantOK(t)
			const text = "Value l for parameter Label is invalid. Reason: Already exists."
			e.call(t, action, in).wantRejection(t, e, badParam, text)
			in["AWSAccountIds"] = list{"333333333333"}
			e.call(t, action, in).wantRejection(t, e, badParam, text)
		}},
		{action: action, name: "TwentyOneStatements", timeless: true, run: func(t *testing.T, e *env) {
			in := e.withFixtures(t, action, permission(nil))
			for i := range 20 {
				in["Label"] = fmt.Sprint("l", i)
				e.call(t, action, in).wantOK(t)
			}
			in["Label"] = "more"
			e.call(t, action, in).wantRejection(t, e, "OverLimit", "21 Statements were found, maximum allowed is 20.")
		}},
		{action: action, name: "PermissionsAreStatementsOfThePolicy", run: permissionsComeAndGo},
	}
	for _, a := range grantable {
		cases = append(cases, conformanceCase{action: action, name: "Grants" + word(a), timeless: true, run: func(t *testing.T, e *env) {
			e.call(t, action, e.withFixtures(t, action, permission(args{"Actions": list{a}}))).wantOK(t)
			arn := "arn:aws:sqs:us-east-1:" + e.account + ":q"
			want := `{"Version":"2008-10-17","Id":"` + arn + `/SQSDefaultPolicy","Statement":[{"Sid":"l","Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111111111111:root"},"Action":"SQS:` + a + `","Resource":"` + arn + `"}]}`
			if got := e.attributes(t, "q", "Policy")["Policy"]; !sameValue(got, want) {
				t.Errorf("the policy is %s, want %s", got, want)
			}
		}})
	}
	for _, a := range ownersOnly {
		cases = append(cases, rejected(action, "DoesNotGrant"+a, permission(args{"Actions": list{a}}), badParam,
			"Value SQS:"+a+" for parameter ActionName is invalid. Reason: Only the queue owner is allowed to invoke this action."))
	}
	runConformance(t, cases)
}

// word is a name for what may be a star.
func word(s string) string {
	if s == "*" {
		return "Everything"
	}
	return s
}

// permissionsComeAndGo shows permissions as statements of the queue's policy.
func permissionsComeAndGo(t *testing.T, e *env) {
	url := e.create(t, nil)
	arn := e.arn(t, url)
	allow := func(label string, actions []string, accounts ...string) error {
		_, err := e.sqs.AddPermission(t.Context(), &sqs.AddPermissionInput{QueueUrl: &url, Label: &label, AWSAccountIds: accounts, Actions: actions})
		return err
	}
	deny := func(label string) error {
		_, err := e.sqs.RemovePermission(t.Context(), &sqs.RemovePermissionInput{QueueUrl: &url, Label: &label})
		return err
	}
	check := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	check(allow("one", []string{"ReceiveMessage"}, "111111111111"), allow("two", []string{"SendMessage", "DeleteMessage"}, "111111111111", "222222222222"))
	one := `{"Sid":"one","Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111111111111:root"},"Action":"SQS:ReceiveMessage","Resource":"` + arn + `"}`
	two := `{"Sid":"two","Effect":"Allow","Principal":{"AWS":["arn:aws:iam::111111111111:root","arn:aws:iam::222222222222:root"]},"Action":["SQS:SendMessage","SQS:DeleteMessage"],"Resource":"` + arn + `"}`
	head := `{"Version":"2008-10-17","Id":"` + arn + `/SQSDefaultPolicy","Statement":[`
	policy := func() string { return e.attributes(t, url, "Policy")["Policy"] }
	if want := head + one + "," + two + "]}"; !sameValue(policy(), want) {
		t.Errorf("the policy is %s, want %s", policy(), want)
	}
	check(deny("one"))
	if want := head + two + "]}"; !sameValue(policy(), want) {
		t.Errorf("the policy is %s, want %s", policy(), want)
	}
	check(deny("two"))
	if _, ok := e.attributes(t, url, "All")["Policy"]; ok {
		t.Error("a policy is left")
	}
}

func TestConformanceRemovePermission(t *testing.T) {
	const action = "RemovePermission"
	granted := func(t *testing.T, e *env) args {
		in := e.withFixtures(t, "AddPermission", permission(nil))
		e.call(t, "AddPermission", in).wantOK(t)
		return args{"QueueUrl": "q", "Label": "l"}
	}
	runConformance(t, []conformanceCase{
		{action: action, name: "ItsAnswerIsEmpty", run: func(t *testing.T, e *env) {
			e.call(t, action, granted(t, e)).wantOK(t).wantResponse(t, e, action, "", "")
		}},
		{action: action, name: "TheLastStatementTakesThePolicyAlong", run: func(t *testing.T, e *env) {
			in := granted(t, e)
			e.call(t, action, in).wantOK(t)
			if p, ok := e.attributes(t, "q", "All")["Policy"]; ok {
				t.Errorf("a policy is left: %s", p)
			}
			e.call(t, action, in).wantRejection(t, e, badParam, "Value l for parameter Label is invalid. Reason: can't find label.")
		}},
		{action: action, name: "AnUnknownLabelBesideOthers", run: func(t *testing.T, e *env) {
			in := granted(t, e)
			in["Label"] = "x"
			e.call(t, action, in).wantRejection(t, e, badParam, "Value x for parameter Label is invalid. Reason: can't find label on existing policy.")
		}},
		{action: action, name: "StatementsOfSetQueueAttributesToo", run: func(t *testing.T, e *env) {
			in := granted(t, e)
			e.setAttributes(t, "q", attrs{"Policy": `{"Statement":[{"Sid":"mine","Effect":"Deny","Principal":"*","Action":"sqs:*","Resource":"*"}]}`})
			in["Label"] = "mine"
			e.call(t, action, in).wantOK(t)
			if p, ok := e.attributes(t, "q", "All")["Policy"]; ok {
				t.Errorf("a policy is left: %s", p)
			}
		}},
		rejected(action, "WithoutALabel", args{}, noParam, "The request must contain the parameter Label."),
		rejected(action, "AnUnknownLabel", args{"Label": "l"}, badParam, "Value l for parameter Label is invalid. Reason: can't find label."),
	})
}

var reportsOfPermissions = []bugReport{
	{12, "Permissions", func(t *testing.T, e *env) {
		u := e.create(t, nil)
		arn := e.arn(t, u)
		add := args{"QueueUrl": u, "Label": "l", "AWSAccountIds": list{"111111111111", "222222222222"}, "Actions": list{"ReceiveMessage"}}
		e.call(t, "AddPermission", add).wantOK(t)
		want := `{"Version":"2008-10-17","Id":"` + arn + `/SQSDefaultPolicy","Statement":[{"Sid":"l","Effect":"Allow","Principal":{"AWS":["arn:aws:iam::111111111111:root",` +
			`"arn:aws:iam::222222222222:root"]},"Action":"SQS:ReceiveMessage","Resource":"` + arn + `"}]}`
		if got := e.attributes(t, u, "Policy")["Policy"]; !sameValue(got, want) {
			t.Errorf("the policy is %s", got)
		}
		e.call(t, "AddPermission", add).wantStatus(t, 400).wantCode(t, "InvalidParameterValue").wantMessage(t, "Value l for parameter Label is invalid. Reason: Already exists.")
		if got := e.attributes(t, u, "Policy")["Policy"]; !sameValue(got, want) {
			t.Errorf("a refusal changed the policy: %s", got)
		}
		remove := args{"QueueUrl": u, "Label": "l"}
		e.call(t, "RemovePermission", remove).wantOK(t)
		e.wantAttributes(t, u, attrs{"Policy": ""})
		e.call(t, "RemovePermission", remove).wantStatus(t, 400).wantCode(t, "InvalidParameterValue")
		add["QueueUrl"] = u + "-none"
		remove["QueueUrl"] = u + "-none"
		e.call(t, "AddPermission", add).wantStatus(t, 400).wantCode(t, noQueue)
		e.call(t, "RemovePermission", remove).wantStatus(t, 400).wantCode(t, noQueue)
	}, nil},
	{12, "PoliciesReadBackEqual", func(t *testing.T, e *env) {
		policy := `{"Statement":[{"Action":["sqs:SendMessage"],"Condition":{"ArnEquals":{"aws:SourceArn":"arn:aws:sns:us-east-1:000000000000:t"}},"Effect":"Allow","Principal":{"Service":"sns.amazonaws.com"},"Resource":"*"}]}`
		u := e.create(t, nil)
		e.setAttributes(t, u, attrs{"Policy": policy})
		for _, bad := range []string{"not json", "", `"text"`} {
			if got := e.attributes(t, u, "Policy")["Policy"]; !sameValue(got, policy) {
				t.Errorf("%s", got)
			}
			r := e.call(t, "SetQueueAttributes", args{"QueueUrl": u, "Attributes": attrs{"Policy": bad}})
			if bad == "" { // unsets
				r.wantOK(t)
				e.wantAttributes(t, u, attrs{"Policy": ""})
				e.setAttributes(t, u, attrs{"Policy": policy})
				continue
			}
			r.wantStatus(t, 400).wantCode(t, "InvalidAttributeValue").wantShape(t, sqsShape+"InvalidAttributeValue")
		}
		if got := e.attributes(t, u, "Policy")["Policy"]; !sameValue(got, policy) {
			t.Errorf("%s", got)
		}
	}, nil},
}

// Known difference: whether an account exists is not asked.
func TestDiff18AnyAccountCanBeAllowed(t *testing.T) {
	forEach(t, func(t *testing.T, e *env) {
		e.call(t, "AddPermission", args{"QueueUrl": e.create(t, nil), "Label": "l", "AWSAccountIds": list{"999999999999"}, "Actions": list{"*"}}).wantOK(t)
	})
}
