package policy_test

import (
	"testing"

	"queues/engine/auth/policy"
)

// A topic of the account 444455556666 in af-south-1 sends to a queue of 111122223333 in us-east-1.
func TestPoliciesForTopics(t *testing.T) {
	t.Parallel()
	const source, owner = "444455556666", "111122223333"
	allowService := func(name string) string {
		return `{"Effect":"Allow","Principal":{"Service":"` + name + `"},"Action":"sqs:SendMessage"}`
	}
	when := func(effect, condition string) string {
		return `{"Effect":"` + effect + `","Principal":"*","Action":"sqs:SendMessage","Condition":{` + condition + `}}`
	}
	unless := func(condition string) string {
		return allowService("sns.amazonaws.com") + "," + when("Deny", condition)
	}

	const ofOrganization = `"StringEquals":{"aws:SourceOrgID":"o-1"}`
	const sameOrganization = `"StringEquals":{"aws:SourceOrgID":"${aws:ResourceOrgID}"}`
	const otherOrganization = `"StringNotEqualsIfExists":{"aws:SourceOrgID":"o-1"}`
	const underUnit = `"ForAnyValue:StringLike":{"aws:SourceOrgPaths":"o-1/r-1/ou-1/*"}`
	onlyID := policy.Accounts{source: {OrganizationID: "o-1"}}
	both := policy.Accounts{source: {OrganizationID: "o-1", OrganizationPath: "o-1/r-1/ou-1/"}, owner: {OrganizationID: "o-1"}}
	type missing = policy.MissingKey

	for name, test := range map[string]struct {
		statements string
		accounts   policy.Accounts
		allowed    bool
		missing    missing
	}{
		"RegionOfTopic":     {statements: allowService("sns.af-south-1.amazonaws.com"), allowed: true},
		"RegionOfQueue":     {statements: allowService("sns.us-east-1.amazonaws.com"), allowed: true},
		"OtherRegion":       {statements: allowService("sns.ap-east-1.amazonaws.com")},
		"OtherService":      {statements: allowService("s3.af-south-1.amazonaws.com")},
		"ServiceNames":      {statements: unless(`"ForAllValues:StringNotEquals":{"aws:PrincipalServiceNamesList":"sns.amazonaws.com"}`), allowed: true},
		"SourceOwner":       {statements: when("Allow", `"StringEquals":{"AWS:SourceOwner":"`+source+`"}`), allowed: true},
		"OtherSourceOwner":  {statements: when("Allow", `"StringEquals":{"AWS:SourceOwner":"`+owner+`"}`)},
		"Organization":      {statements: when("Allow", ofOrganization), accounts: onlyID, allowed: true},
		"OtherOrganization": {statements: when("Allow", ofOrganization), accounts: policy.Accounts{source: {OrganizationID: "o-2"}, owner: {OrganizationID: "o-1"}}},
		"NoOrganization":    {statements: when("Allow", ofOrganization), missing: missing{Name: "aws:SourceOrgID", Account: source}},
		"Perimeter":         {statements: unless(otherOrganization), accounts: onlyID, allowed: true},
		"UnknownPerimeter":  {statements: unless(otherOrganization), missing: missing{Name: "aws:SourceOrgID", Account: source}},
		"Variable":          {statements: when("Allow", sameOrganization), accounts: both, allowed: true},
		"UnknownVariable": {
			statements: when("Allow", sameOrganization),
			accounts:   onlyID,
			missing:    missing{Name: "aws:ResourceOrgID", Account: owner},
		},
		"Path": {statements: when("Allow", underUnit), accounts: both, allowed: true},
		"UnknownPath": {
			statements: when("Allow", underUnit),
			accounts:   onlyID,
			missing:    missing{Name: "aws:SourceOrgPaths", Account: source},
		},
		"ServiceHasNoOrg": {
			statements: when("Allow", `"StringEquals":{"aws:PrincipalOrgID":"o-1"}`),
			accounts:   both,
			missing:    missing{Name: "aws:PrincipalOrgID"},
		},
		"VPCEndpoint":        {statements: unless(`"StringNotEquals":{"aws:SourceVpce":"vpce-1"}`), missing: missing{Name: "aws:SourceVpce"}},
		"WrongTopicAnyway":   {statements: when("Allow", ofOrganization+`,"ArnEquals":{"aws:SourceArn":"arn:aws:sns:af-south-1:`+source+`:other"}`)},
		"DeniedAnyway":       {statements: when("Allow", ofOrganization) + "," + when("Deny", "")},
		"NothingWouldAllow":  {statements: when("Deny", otherOrganization)},
		"AllowedWithoutFact": {statements: when("Allow", ofOrganization) + "," + allowService("sns.amazonaws.com"), allowed: true},
	} {
		queue, err := policy.CompileQueue(document([]byte("[" + test.statements + "]")))
		if err != nil {
			t.Fatalf("%s: CompileQueue: %v", name, err)
		}

		r := &policy.Request{
			Principal: policy.Principal{Kind: policy.Service, Name: "sns.amazonaws.com"},
			Actions:   policy.SendMessage,
			Queue:     queue,
			Resource:  policy.Resource{Partition: "aws", Region: "us-east-1", Account: owner, Name: "jobs"},
			Accounts:  test.accounts,
			Values:    values{"aws:SourceArn": "arn:aws:sns:af-south-1:" + source + ":news", "aws:SourceAccount": source},
		}
		allowed, key := policy.Decide(r).Allowed, policy.DependsOnMissingKey(r, r.Actions)
		if allowed != test.allowed || key != test.missing {
			t.Errorf("%s: allowed is %t and %+v is missing, want %t and %+v", name, allowed, key, test.allowed, test.missing)
		}
	}
}

func TestOrganizationOfACallerComesOnlyFromFacts(t *testing.T) {
	t.Parallel()
	queue, err := policy.CompileQueue(`{"Statement":{"Effect":"Allow","Principal":"*","Action":"sqs:*","Condition":{"StringEquals":{"aws:PrincipalOrgID":"o-1"}}}}`)
	if err != nil {
		t.Fatal(err)
	}
	for who, want := range map[string]bool{"arn:aws:iam::444455556666:root": true, "arn:aws:iam::777788889999:root": false, "anonymous": false} {
		r := &policy.Request{
			Actions:  policy.SendMessage,
			Queue:    queue,
			Resource: policy.Resource{Account: "111122223333"},
			Values:   values{"aws:PrincipalOrgID": "o-1"},
			Accounts: policy.Accounts{"444455556666": {OrganizationID: "o-1"}, "111122223333": {OrganizationID: "o-1"}},
		}
		r.Principal, err = policy.ParsePrincipal(who)
		if got := policy.Decide(r).Allowed; err != nil || got != want {
			t.Errorf("%s: allowed is %t, %v, want %t", who, got, err, want)
		}
	}
}
