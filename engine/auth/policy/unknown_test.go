package policy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine/auth/policy"
)

const (
	homeAccount = "111122223333"
	allowAll    = `{"Effect":"Allow","Principal":"*","Action":"sqs:*"}`
)

// sendToJobs returns a request by the user alice to send to the queue jobs, whose policy has the statements.
func sendToJobs(t *testing.T, statements string) *policy.Request {
	t.Helper()
	queue, err := policy.CompileQueue(document([]byte("[" + statements + "]")))
	if err != nil {
		t.Fatalf("CompileQueue(%s): %v", statements, err)
	}

	return &policy.Request{
		Principal: policy.Principal{Kind: policy.User, Account: homeAccount, Name: "alice", ARN: "arn:aws:iam::" + homeAccount + ":user/alice"},
		Actions:   policy.SendMessage,
		Queue:     queue,
		Resource:  policy.Resource{Partition: "aws", Region: "us-east-1", Account: homeAccount, Name: "jobs"},
	}
}

func statementWith(effect, element string) string {
	return `{"Effect":"` + effect + `","Principal":"*","Action":"sqs:*",` + element + `}`
}

func wantDecision(t *testing.T, r *policy.Request, allowed bool, unknown ...string) {
	t.Helper()
	if got := policy.Decide(r); got.Allowed != allowed {
		t.Errorf("Decide() = %v, want allowed to be %t", got.Reason, allowed)
	}

	var got []string
	for _, fact := range policy.UnknownFacts(r, r.Actions) {
		got = append(got, fact.Name)
	}
	if diff := cmp.Diff(unknown, got); diff != "" {
		t.Errorf("UnknownFacts() differs (-want +got):\n%s", diff)
	}
}

func TestUnknownFactAdmitsNobodyUntilItsAbsenceIsStated(t *testing.T) {
	t.Parallel()
	keys := []string{
		"aws:PrincipalTag/team", "aws:PrincipalOrgID", "aws:PrincipalOrgPaths", "aws:ResourceOrgID", "aws:ResourceOrgPaths",
		"aws:MultiFactorAuthPresent", "aws:MultiFactorAuthAge", "aws:AssumedRoot", "aws:CalledVia", "aws:CalledViaFirst",
		"aws:CalledViaLast", "aws:ChatbotSourceArn", "aws:Ec2InstanceSourcePrivateIPv4", "aws:Ec2InstanceSourceVpc",
		"aws:FederatedProvider", "aws:SourceIdentity", "aws:SourceVpc", "aws:SourceVpcArn", "aws:SourceVpce", "aws:VpcSourceIp",
		"aws:VpceAccount", "aws:VpceOrgID", "aws:VpceOrgPaths", "lambda:SourceFunctionArn", "ec2:SourceInstanceArn",
	}
	// Each operator maps to whether it holds on AWS if the key is absent and the policy's value is "true".
	operators := map[string]bool{
		"StringEquals":                false,
		"StringNotEquals":             true,
		"StringLikeIfExists":          true,
		"Bool":                        false,
		"BoolIfExists":                true,
		"Null":                        true,
		"ForAllValues:StringEquals":   true,
		"ForAnyValue:StringEquals":    false,
		"ForAnyValue:StringNotEquals": false,
	}

	for _, key := range keys {
		for operator, holds := range operators {
			t.Run(key+"/"+operator, func(t *testing.T) {
				condition := fmt.Sprintf(`"Condition":{%q:{%q:"true"}}`, operator, key)
				allow := sendToJobs(t, statementWith("Allow", condition))
				deny := sendToJobs(t, allowAll+","+statementWith("Deny", condition))
				wantDecision(t, allow, false, key)
				wantDecision(t, deny, false, key)

				for _, r := range []*policy.Request{allow, deny} {
					if _, isOfPrincipal := policy.PrincipalKey(key); isOfPrincipal {
						r.Principal.Facts = map[string]string{key: ""}
					} else {
						r.Accounts = policy.Accounts{homeAccount: {}}
					}
				}
				wantDecision(t, allow, holds)
				wantDecision(t, deny, !holds)
			})
		}
	}
}

func TestDenyAppliesOnlyIfAnUnknownFactCouldMakeItApply(t *testing.T) {
	t.Parallel()
	const (
		tag    = "aws:PrincipalTag/team"
		queues = "arn:aws:sqs:*:" + homeAccount + ":"
	)

	for name, test := range map[string]struct {
		element  string
		facts    map[string]string
		accounts policy.Accounts
		// unknown is empty if the caller is admitted.
		unknown []string
	}{
		"OtherConditionFails": {element: `"Condition":{"StringEquals":{"` + tag + `":"a","aws:username":"bob"}}`},
		"TwoFacts": {
			element: `"Condition":{"StringEquals":{"` + tag + `":"a"},"StringLike":{"aws:SourceVpc":"b"}}`,
			unknown: []string{tag, "aws:SourceVpc"},
		},
		"TagInOtherCase":       {element: `"Condition":{"StringEquals":{"aws:principaltag/TEAM":"a"}}`, facts: map[string]string{tag: "b"}},
		"ResourceTag":          {element: `"Condition":{"StringEquals":{"aws:ResourceTag/env":"test"}}`},
		"SourceOrganization":   {element: `"Condition":{"StringEquals":{"aws:SourceOrgID":"o-1"}}`},
		"AgeWithoutMFA":        {element: `"Condition":{"NumericGreaterThan":{"aws:MultiFactorAuthAge":"60"}}`, facts: map[string]string{policy.MFAPresentKey: "false"}},
		"VariableInResource":   {element: `"Resource":"` + queues + `${` + tag + `}*"`, unknown: []string{tag}},
		"VariableWithDefault":  {element: `"NotResource":"` + queues + `${` + tag + `, 'jobs'}"`, unknown: []string{tag}},
		"VariableOfOtherQueue": {element: `"Resource":"` + queues + `team-${` + tag + `}"`},
		"OtherResourceExempts": {element: `"NotResource":["` + queues + `${` + tag + `}","` + queues + `jobs"]`},
		"VariableInCondition":  {element: `"Condition":{"StringEquals":{"aws:username":"${` + tag + `}"}}`, unknown: []string{tag}},
		"OtherValueExempts":    {element: `"Condition":{"StringNotEquals":{"aws:username":["${` + tag + `}","alice"]}}`},
		"AgeWithMFA": {
			element: `"Condition":{"NumericGreaterThan":{"aws:MultiFactorAuthAge":"60"}}`,
			facts:   map[string]string{policy.MFAPresentKey: "true"},
			unknown: []string{policy.MFAAgeKey},
		},
		"OrganizationWithoutPath": {
			element:  `"Condition":{"ForAnyValue:StringLike":{"aws:PrincipalOrgPaths":"o-1/r-1/ou-1/*"}}`,
			accounts: policy.Accounts{homeAccount: {OrganizationID: "o-1"}},
			unknown:  []string{"aws:PrincipalOrgPaths"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := sendToJobs(t, allowAll+","+statementWith("Deny", test.element))
			r.Principal.Facts = test.facts
			r.Accounts = test.accounts

			wantDecision(t, r, test.unknown == nil, test.unknown...)
			if test.unknown != nil && !r.Queue.TestsFacts() {
				t.Error("TestsFacts() = false, want true")
			}
		})
	}
}

func TestUnknownVariableAllowsNothing(t *testing.T) {
	t.Parallel()
	for name, element := range map[string]string{
		"Default":     `"Resource":"arn:aws:sqs:*:*:${aws:PrincipalTag/team, 'jobs'}"`,
		"NotResource": `"NotResource":"arn:aws:sqs:*:*:${aws:PrincipalTag/team}"`,
		"Negation":    `"Condition":{"StringNotEquals":{"aws:username":"${aws:PrincipalTag/team}"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			r := sendToJobs(t, statementWith("Allow", element))
			wantDecision(t, r, false, "aws:PrincipalTag/team")

			r.Principal.Facts = map[string]string{"aws:PrincipalTag/team": ""}
			wantDecision(t, r, true)
		})
	}
}

func TestFactsAreNotBlamedForACertainDenial(t *testing.T) {
	t.Parallel()
	const condition = `"Condition":{"StringEquals":{"aws:SourceVpc":"vpc-1"}}`
	r := sendToJobs(t, statementWith("Deny", condition)+","+statementWith("Deny", `"Resource":"*"`))
	wantDecision(t, r, false)
}

func TestNothingIsUnknownAboutAService(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"aws:PrincipalTag/team", "aws:SourceOrgID", "aws:ResourceOrgID", "aws:SourceVpc", policy.MFAPresentKey} {
		t.Run(key, func(t *testing.T) {
			r := sendToJobs(t, allowAll+","+statementWith("Deny", `"Condition":{"StringEquals":{"`+key+`":"a"}}`))
			r.Principal = policy.Principal{Kind: policy.Service, Name: "sns.amazonaws.com"}
			r.Values = values{"aws:SourceAccount": homeAccount}
			wantDecision(t, r, true)
		})
	}
}

func TestConditionOnMFALeavesAPolicyPublic(t *testing.T) {
	t.Parallel()
	r := sendToJobs(t, statementWith("Allow", `"Condition":{"Bool":{"aws:MultiFactorAuthPresent":"true"}}`))
	if got := r.Queue.Public(); len(got) != 1 {
		t.Errorf("Public() = %v, want the statement", got)
	}
}

// AWS documents that aws:ViaAWSMCPService is false for a direct call, which has no aws:CalledViaAWSMCP.
func TestDenyForMCPServersSparesDirectCalls(t *testing.T) {
	t.Parallel()
	for condition, allowed := range map[string]bool{
		`{"Bool":{"aws:ViaAWSMCPService":"true"}}`:                         true,
		`{"Bool":{"aws:ViaAWSMCPService":"false"}}`:                        false,
		`{"StringEquals":{"aws:CalledViaAWSMCP":"aws-mcp.amazonaws.com"}}`: true,
		`{"Null":{"aws:CalledViaAWSMCP":"true"}}`:                          false,
	} {
		t.Run(condition, func(t *testing.T) {
			wantDecision(t, sendToJobs(t, allowAll+","+statementWith("Deny", `"Condition":`+condition)), allowed)
		})
	}
}

func TestStoredPolicyNamesItsUnsupportedKey(t *testing.T) {
	t.Parallel()
	const (
		key       = "aws:FutureKey"
		condition = `"Condition":{"StringEquals":{"` + key + `":"a"}}`
		variable  = `"Resource":"arn:aws:sqs:*:*:${` + key + `}"`
	)
	for name, statements := range map[string]string{
		"Deny":           allowAll + "," + statementWith("Deny", condition),
		"Allow":          statementWith("Allow", condition),
		"DenyByVariable": allowAll + "," + statementWith("Deny", variable),
	} {
		t.Run(name, func(t *testing.T) {
			r := sendToJobs(t, allowAll)
			var err error
			r.Queue, err = policy.CompileQueue(document([]byte("[" + statements + "]")))
			if err == nil {
				t.Error("CompileQueue() returned no error, want a new policy with the key to be refused")
			}

			wantDecision(t, r, false, key)
			advice := policy.Advice(&r.Principal, policy.UnknownFacts(r, r.Actions))
			if !strings.Contains(advice, key) || strings.Contains(advice, "keys file") {
				t.Errorf("Advice() = %q, want it to name %s, which the keys file cannot state", advice, key)
			}
		})
	}
}
