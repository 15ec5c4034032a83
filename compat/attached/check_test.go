package attached_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

const allowsAll = `{'Effect':'Allow','Action':'*','Resource':'*'}`

// addPrincipal gives the keys file a user "app" with an access key, and returns its client.
func (w *world) addPrincipal(statements string, facts map[string]string) client {
	caller := w.user(statements)
	identity := caller.Identity.(*auth.Identity)
	identity.Who.Facts = facts
	w.principals = []*keyring.Principal{{Who: identity.Who, Policies: identity.Policies, Keys: []*keyring.Key{{}}}}
	return w.client(w.T, caller)
}

// addPerson gives the keys file a user "app" who has only a bearer token.
func (w *world) addPerson(role, statements string) *auth.Identity {
	id := w.user(statements).Identity.(*auth.Identity)
	w.principals = []*keyring.Principal{{
		Who:      id.Who,
		Policies: id.Policies,
		Roles:    keyring.Roles{Names: []string{role}},
		Tokens:   []*keyring.Token{{}},
	}}
	return id
}

func (w *world) setPolicyOfDead(statements string) {
	w.Helper()
	w.app.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + policyOf(statements) + "}}")
}

// wantFindings checks that the findings of a level contain want. An empty want means none.
func (w *world) wantFindings(level upstream.Level, want string) {
	w.Helper()
	findings, err := w.Check(w.Context(), operator)
	w.must(err)
	got := ""
	for _, f := range findings {
		if f.Level == level {
			got += f.Name + ": " + f.Text + "\n"
		}
	}
	if !strings.Contains(got, want) || (want == "" && got != "") {
		w.Errorf("got the findings %q of the level %s, want %q", got, level, want)
	}
}

// policyOf returns the attribute for a policy with the statements.
func policyOf(statements string) string {
	return `'Policy':'` + strings.ReplaceAll(`{'Statement':[`+statements+`]}`, "'", `\'`) + `'`
}

func denies(condition string) string {
	return `{'Effect':'Deny','Principal':'*','Action':'sqs:SendMessage','Condition':{` + condition + `}}`
}

func TestCheckNamesTheKeyThatAFactSupplies(t *testing.T) {
	const role = "arn:aws:iam::111111111111:role/team/app"
	for key, test := range map[string]struct {
		resource string
		identity string
		value    string
	}{
		"aws:SourceVpce":        {denies(`'StringNotEquals':{'aws:SourceVpce':'vpce-1'}`), allowsAll, "vpce-1"},
		"aws:PrincipalTag/team": {denies(`'StringNotEquals':{'aws:PrincipalTag/team':'a'}`), allowsAll, "a"},
		"aws:SourceIp":          {denies(`'NotIpAddress':{'aws:SourceIp':'203.0.113.0/24'}`), allowsAll, "203.0.113.7"},
		"aws:userid":            {denies(`'StringNotLike':{'aws:userid':'AROA1:*'}`), allowsAll, "AROA1:app"},
		"aws:PrincipalArn":      {denies(`'ArnNotEquals':{'aws:PrincipalArn':'` + role + `'}`), allowsAll, role},
		"aws:SourceVpc": {
			`{'Effect':'Allow','Principal':'*','Action':'sqs:SendMessage','Condition':{'StringEquals':{'aws:SourceVpc':'vpc-1'}}}`,
			`{'Effect':'Allow','Action':'sns:*','Resource':'*'}`, "vpc-1",
		},
		"aws:SourceIdentity": {
			denies(`'StringEquals':{'aws:SourceAccount':'222222222222'}`),
			`{'Effect':'Allow','Action':'sqs:*','Resource':'$Q:dead','Condition':{'StringEquals':{'aws:SourceIdentity':'a'}}}`, "a",
		},
		"aws:PrincipalTag/queue": {
			denies(`'StringEquals':{'aws:SourceAccount':'222222222222'}`),
			`{'Effect':'Allow','Action':'sqs:*','Resource':'$Q:${aws:PrincipalTag/queue}ad'}`, "de",
		},
	} {
		t.Run(key, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + policyOf(test.resource) + "}}")
				w.attach()
				w.addPrincipal(test.identity, nil).wantError(send("dead", "m"), "403")
				w.wantFindings(upstream.Stop, key)
				w.addPrincipal(test.identity, map[string]string{key: test.value}).must(send("dead", "m"))
				w.wantFindings(upstream.Stop, "")
			})
		})
	}
}

func TestCheckAsksForThePathOfAPrincipal(t *testing.T) {
	withAccount(t, func(w *world) {
		const identity, user = `{'Effect':'Allow','Action':'sns:*','Resource':'*'}`, "arn:aws:iam::111111111111:user/team/"
		allow := func(name string) {
			statement := strings.Replace(denies(`'ArnLike':{'aws:PrincipalArn':'`+user+name+`'}`), "Deny", "Allow", 1)
			w.app.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + policyOf(statement) + "}}")
		}

		allow("other")
		w.addPrincipal(identity, nil)
		w.wantFindings(upstream.Stop, "")

		allow("app")
		w.wantFindings(upstream.Stop, "aws:PrincipalArn")
		w.addPrincipal(identity, map[string]string{"aws:PrincipalArn": user + "app"}).must(send("dead", "m"))
		w.wantFindings(upstream.Stop, "")
	})
}

func TestStatusNamesAKeyThatANewPolicyNeeds(t *testing.T) {
	withAccount(t, func(w *world) {
		w.addPrincipal(allowsAll, nil)
		denial := denies(`'StringNotEquals':{'aws:SourceVpce':'vpce-1'}`)
		w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + policyOf(denial) + "}}")
		w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy'," +
			strings.NewReplacer("Policy", "AttributeValue", "sqs:SendMessage", "sns:Publish").Replace(policyOf(denial)) + "}")

		w.awaitSync()
		w.wantText(w.status().Queues, "aws:SourceVpce")
		w.wantText(w.status().Topics[0].Blockers, "aws:SourceVpce")
		w.wantText(w.Problems(), "queue dead can fail. For sqs:SendMessage by app")
		w.wantText(w.Problems(), "topic news can fail. For sns:Publish by app")

		w.addPrincipal(allowsAll, map[string]string{"aws:SourceVpce": "vpce-1"}).must(publish("m"))
		w.awaitSync()
		w.wantNoProblems()
	})
}

func TestCheckStops(t *testing.T) {
	onDead := func(statements string) func(*world) {
		return func(w *world) {
			w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + policyOf(statements) + "}}")
		}
	}
	for want, prepare := range map[string]func(*world){
		"":                             onDead(denies(`'ArnNotEquals':{'aws:SourceArn':'$Q:jobs'}`)), // AWS denies that too
		"this server has no TLS":       onDead(denies(`'Bool':{'aws:SecureTransport':'false'}`)),
		`"aws:New" is not a condition`: onDead(denies(`'Bool':{'aws:New':'false'}`)),
		"news: AWS denied sns:Publish": func(w *world) { w.fail(&attached.DeniedError{}, sns.PublishBatch) },
		"sns:ListTopics":               func(w *world) { w.fail(&attached.DeniedError{}, sns.ListTopics) },
		"sns:GetDataProtectionPolicy":  func(w *world) { w.fail(&attached.DeniedError{}, sns.GetDataProtectionPolicy) },
		"account 222222222222, region *": func(w *world) {
			w.addPrincipal(`{'Effect':'Allow','Action':'sqs:*','Resource':'arn:aws:sqs:*:222222222222:theirs'}`, nil)
		},
		"news: For sns:Publish by app": func(w *world) {
			denial := strings.Replace(denies(`'StringNotEquals':{'aws:PrincipalOrgID':'o-1'}`), "sqs:SendMessage", "sns:Publish", 1)
			w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy'," + strings.Replace(policyOf(denial), "Policy", "AttributeValue", 1) + "}")
		},
		"jobs depends on aws:SourceOrgID": func(w *world) {
			w.direct.must(setOnJobs(strings.Replace(admitsTopics, "SourceAccount", "SourceOrgID", 1)))
		},
	} {
		t.Run(want, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.addPrincipal(allowsAll, nil)
				prepare(w)
				w.attach()
				w.wantFindings(upstream.Stop, want)
				w.direct.wantMessages("jobs")
			})
		})
	}
}

func TestCheckStopsAtADenialThatNeedsAFact(t *testing.T) {
	for key, value := range map[string]string{
		"aws:PrincipalTag/env": "test",
		"aws:SourceVpc":        "vpc-1",
		"aws:PrincipalArn":     "arn:aws:iam::111111111111:role/app",
	} {
		t.Run(key, func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.setPolicyOfDead(denies(`'StringEquals':{'` + key + `':'` + value + `'}`))
				w.addPrincipal(allowsAll, nil)
				w.wantFindings(upstream.Stop, key)

				w.addPrincipal(allowsAll, map[string]string{key: value}).wantError(send("dead", "m"), "403")
				w.wantFindings(upstream.Stop, "")
			})
		})
	}
}

func TestCheckCoversPeopleWhoOnlyHaveAToken(t *testing.T) {
	withAccount(t, func(w *world) {
		w.setPolicyOfDead(`{'Effect':'Deny','Principal':'*','Action':'sqs:ReceiveMessage','Condition':{'StringEquals':{'aws:PrincipalType':'AssumedRole'}}}`)
		w.addPerson("oncall", `{'Effect':'Allow','Action':'queue:Peek','Resource':'*'}`)

		w.wantFindings(upstream.Stop, "For queue:Peek by app, a Deny that AWS may apply has no effect")
	})
}

func TestReturnNeedsTheExemptionThatTheCheckAdvises(t *testing.T) {
	withAccount(t, func(w *world) {
		const consumerARN, operatorARN = "arn:aws:iam::111111111111:role/shop", "arn:aws:iam::111111111111:user/app"
		exempt := func(arns ...string) {
			w.setPolicyOfDead(`{'Effect':'Deny','Principal':'*','Action':['sqs:ReceiveMessage','sqs:DeleteMessage'],` +
				`'Condition':{'ArnNotEquals':{'aws:PrincipalArn':['` + strings.Join(arns, "','") + `']}}}`)
		}
		dead := engine.QueueName{Namespace: home, Name: "dead"}
		who := engine.Principal{Account: home.Account, ID: operator.ID, Identity: w.addPerson("operator", allowsAll)}

		exempt(consumerARN)
		w.wantFindings(upstream.Note, "To exempt this operator, add "+operatorARN)

		w.goLocal()
		w.app.must(send("dead", "m"))
		w.must(w.switchQueue("dead", upstream.Proxy))
		w.awaitSync()
		if _, err := w.upstreams.Return(w.Context(), who, dead, false); !engine.HasCode(err, engine.AccessDenied) {
			w.Fatalf("Return() without the exemption = %v, want AccessDenied", err)
		}

		exempt(consumerARN, operatorARN)
		if got, err := w.upstreams.Return(w.Context(), who, dead, false); err != nil || got.Moved != 1 {
			w.Fatalf("Return() with the exemption = %+v, %v; want 1 moved message", got, err)
		}
		w.direct.wantMessages("dead", "m")
	})
}

func TestOtherAccountsAndRegionsExplainTheLimit(t *testing.T) {
	withAccount(t, func(w *world) {
		const limit = "only the calls for account 111111111111 in eu-west-1"
		w.app.wantError(send("https://sqs.example.com/222222222222/theirs", "m"), "403", limit)
		w.app.wantError("sns:Publish {'TopicArn':'arn:aws:sns:eu-west-1:222222222222:theirs','Message':'m'}", "403", limit)
		caller := w.user(allowsAll)
		caller.Region = "us-east-1"
		const arn = "'TopicArn':'arn:aws:sns:us-east-1:111111111111:news'"
		for _, call := range []string{send("jobs", "m"), "sqs:ListQueues {}", "sns:ListTopics {}", "sns:DeleteTopic {" + arn + "}", "sns:Publish {" + arn + ",'Message':'m'}"} {
			w.client(w.T, caller).wantError(call, limit)
		}
		w.wantCalls()
	})
}

func TestKMSKeyNeedsEncryptionOrForce(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must(setOnJobs("'KmsMasterKeyId':'alias/jobs'"))
		w.wantText(w.status().Queues, "plain text")
		w.wantText(w.switchQueue("jobs", upstream.Pull), "plain text")
		_, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Pull, Force: true})
		w.must(err)
		w.wantText(w.status().Queues, "plain text")
	})
}

func TestDataProtectionKeepsATopicOnAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Local))
		w.fail(errDown, sns.GetDataProtectionPolicy)
		w.wantText(w.switchTopic("news", upstream.Local), "data protection policy cannot be read")
		w.aws.SetHook(nil)
		w.must(w.switchTopic("news", upstream.Local))
		w.fail(&attached.DeniedError{}, sns.GetDataProtectionPolicy)
		w.awaitSync()
		w.wantText(w.status().Topics[0].Stage, "local")

		w.aws.SetHook(nil)
		w.aws.DataProtection.Store(expand("$T:news"), `{"Name":"mask"}`)
		w.awaitSync()
		w.wantText(w.status().Topics[0].Stage, "proxy")
		w.wantText(w.switchTopic("news", upstream.Local), "DataProtectionPolicy")
	})
}

func TestForceAcceptsAnUnreadableDataProtectionPolicy(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Local))
		w.fail(&attached.DeniedError{}, sns.GetDataProtectionPolicy)
		w.wantText(w.switchTopic("news", upstream.Local), "--force accepts")
		w.wantText(w.status().Topics[0].Next, "--to local --force")

		news := w.status().Topics[0].Topic.Name
		done, err := w.SwitchTopic(w.Context(), operator, news, upstream.SwitchParams{To: upstream.Local, Force: true})
		w.must(err)
		w.wantText(done.Findings, "data that AWS would mask or block")

		w.awaitSync()
		w.wantText(w.status().Topics[0].Stage, "local")
		w.must(w.detach(false))
	})
}

func TestAWSComparesTheTagsOfARepeatedCreation(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(protocol.InvalidParameterValue.New("The answer of AWS."), "CreateQueue")
		w.app.wantError("sqs:CreateQueue {'QueueName':'jobs','tags':{'other':'tag'}}", "The answer of AWS")
	})
}

func TestAWSComparesThePolicyOfARepeatedCreation(t *testing.T) {
	withAccount(t, func(w *world) {
		create := "sqs:CreateQueue {'QueueName':'jobs','Attributes':{" + strings.Replace(admitsTopics, `sns\',`, `other\',`, 1) + "}}"
		w.fail(protocol.InvalidParameterValue.New("The answer of AWS."), "CreateQueue")
		w.app.wantError(create, "The answer of AWS")
		w.fail(protocol.InvalidParameterValue.New("The answer of AWS."), sns.CreateTopic)
		w.app.wantError("sns:CreateTopic {'Name':'news','Attributes':{'Policy':'"+publicPolicy+"'}}", "The answer of AWS")
	})
}

func TestAttachKeepsWithinTheQuotasOfSNS(t *testing.T) {
	inWorld(t, func(w *world) {
		for i := range 60 {
			w.direct.must(fmt.Sprintf("sns:CreateTopic {'Name':'t%d'}", i))
		}
		began := time.Now()
		w.attach()
		if took := time.Since(began); took < 6*time.Second {
			w.Errorf("61 topics took %s, want at most 10 calls of ListTagsForResource per second", took)
		}
	})
}
