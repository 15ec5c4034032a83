package account_test

import (
	"strings"
	"testing"

	"queues/engine/auth/keyring"
	"queues/engine/upstream"
)

const keepsPolicy = "keeps its previous policy"

// denyOnAWS gives the queue dead and the topic news a Deny with a condition.
func (w *world) denyOnAWS(condition string) {
	attribute := policyOf(denies(condition))
	w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + attribute + "}}")
	w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy'," +
		strings.NewReplacer("Policy", "AttributeValue", "sqs:SendMessage", "sns:Publish").Replace(attribute) + "}")
}

func TestEveryNodeReportsAPolicyThatAFailedImportKeeps(t *testing.T) {
	attached(t, func(w *world) {
		w.denyOnAWS(`'BoolIfExists':{'aws:New':'true'}`)
		w.direct.must("sqs:CreateQueue {'QueueName':'added','Attributes':{" + policyOf(denies(`'Bool':{'aws:New':'true'}`)) + "}}")
		w.awaitSync()
		w.app.must(send("dead", "m"))

		other := w.start()
		w.awaitSync()
		for _, w.node = range []*node{w.node, other} {
			w.wantText(w.PolicyProblems(), keepsPolicy)
			w.wantText(w.status().Queues, keepsPolicy)
			w.wantText(w.status().Topics[0].Blockers, keepsPolicy)
			w.wantFindings(upstream.Stop, "dead: It cannot be imported, so it "+keepsPolicy)
			w.wantFindings(upstream.Stop, "news: It cannot be imported, so it "+keepsPolicy)
			w.wantFindings(upstream.Stop, "added: It cannot be imported: ")
		}

		w.denyOnAWS(`'StringEquals':{'aws:username':'app'}`)
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'added'}")
		w.awaitSync()
		w.wantNoProblems()
	})
}

func TestSwitchToLocalReportsAFailedImport(t *testing.T) {
	attached(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Pull))
		w.direct.must(setOnJobs(policyOf(denies(`'Bool':{'aws:New':'true'}`))))

		done, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Local})
		w.must(err)
		w.wantText(done.Findings, keepsPolicy)
		w.wantText(w.Problems(), keepsPolicy)
	})
}

func TestPolicyThatWaitsAfterAChangeIsReportedWithoutANotice(t *testing.T) {
	attached(t, func(w *world) {
		w.app.must("sqs:TagQueue {'QueueUrl':'dead','Tags':{'a':'b'}}")
		w.app.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'DisplayName','AttributeValue':'News'}")
		w.app.must("sns:CreateTopic {'Name':'other'}")
		w.must(w.Attach(w.Context(), operator, address))
		w.wantCurrentPolicies()

		w.denyOnAWS(`'StringEquals':{'aws:username':'app'}`)
		w.must(w.Attach(w.Context(), operator, address))
		w.wantText(w.status().Queues, keepsPolicy)
		w.wantFindings(upstream.Note, "topic news has another policy")
		w.wantNoProblems()

		w.awaitSync()
		w.wantCurrentPolicies()
	})
}

func (w *world) wantCurrentPolicies() {
	w.Helper()
	if got := w.status().Outdated; got != nil {
		w.Errorf("got the outdated policies %q, want none", got)
	}
}

func TestCheckStopsAtADenyForAUserThatMissesItsRole(t *testing.T) {
	const user = "arn:aws:iam::111111111111:user/"
	for _, test := range []struct {
		key    string
		denied string
		other  string
	}{
		{key: "aws:username", denied: "app", other: "bob"},
		{key: "aws:PrincipalArn", denied: user + "app", other: user + "bob"},
		{key: "aws:PrincipalArn", denied: user + "team/app", other: user + "team/bob"},
		{key: "aws:PrincipalType", denied: "User", other: "Account"},
	} {
		t.Run(test.key, func(t *testing.T) {
			attached(t, func(w *world) {
				w.addPrincipal(allowsAll, nil)
				w.principals[0].Tokens = []*keyring.Token{{}}
				w.principals[0].Tokens[0].ID = "ENDP" // the prefix of an endpoint token
				w.principals[0].Keys = nil

				w.setPolicyOfDead(denies(`'StringEquals':{'` + test.key + `':'` + test.other + `'}`))
				w.wantFindings(upstream.Stop, "")

				w.setPolicyOfDead(denies(`'StringEquals':{'` + test.key + `':'` + test.denied + `'}`))
				w.wantFindings(upstream.Stop, "has no effect without the value of "+test.key)
				w.wantText(w.status().Queues, "has no effect")

				w.principals[0].Who.Facts = map[string]string{test.key: test.denied}
				w.wantFindings(upstream.Stop, "")
			})
		})
	}
}

func TestCheckSaysThatAPrivateRangeAdmitsCallers(t *testing.T) {
	attached(t, func(w *world) {
		w.setPolicyOfDead(`{'Effect':'Allow','Principal':'*','Action':'sqs:SendMessage','Condition':{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}}`)
		w.addPrincipal(`{'Effect':'Allow','Action':'sns:*','Resource':'*'}`, nil)

		w.wantFindings(upstream.Stop, "an Allow for a private range admits")
	})
}
