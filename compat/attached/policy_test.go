package attached_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"queues/engine/auth/keyring"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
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
	withAccount(t, func(w *world) {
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
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Pull))
		w.direct.must(setOnJobs(policyOf(denies(`'Bool':{'aws:New':'true'}`))))

		done, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Local})
		w.must(err)
		w.wantText(done.Findings, keepsPolicy)
		w.wantText(w.Problems(), keepsPolicy)
	})
}

func TestPolicyThatWaitsAfterAChangeIsReportedWithoutANotice(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sqs:TagQueue {'QueueUrl':'dead','Tags':{'a':'b'}}")
		w.app.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'DisplayName','AttributeValue':'News'}")
		w.app.must("sns:CreateTopic {'Name':'other'}")
		w.must(w.Attach(w.Context(), operator, address))
		w.wantCurrentPolicies()

		w.denyOnAWS(`'StringEquals':{'aws:username':'app'}`)
		for range 2 { // two syncs within a minute can read the same stale policy
			w.must(w.Attach(w.Context(), operator, address))
		}
		w.wantText(w.status().Queues, keepsPolicy)
		w.wantFindings(upstream.Note, "topic news has another policy")
		w.wantNoProblems()

		w.awaitSync()
		w.wantCurrentPolicies()
	})
}

// keepChanging changes the queue dead and the topic news through the server, every 30 seconds for three minutes.
func (w *world) keepChanging() {
	w.Helper()
	for range 6 {
		value := fmt.Sprint(time.Now().Unix())
		w.app.must("sqs:TagQueue {'QueueUrl':'dead','Tags':{'changed':'" + value + "'}}")
		w.app.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'DisplayName','AttributeValue':'" + value + "'}")
		time.Sleep(30 * time.Second)
	}
}

func TestPolicyThatFrequentChangesPostponeRaisesANotice(t *testing.T) {
	withAccount(t, func(w *world) {
		w.keepChanging()
		w.wantNoProblems()

		w.denyOnAWS(`'StringEquals':{'aws:username':'bob'}`)
		w.keepChanging()
		for _, resource := range []string{"queue dead", "topic news"} {
			w.wantText(w.PolicyProblems(), resource+" has another policy on AWS")
			w.wantText(w.Problems(), resource+" has another policy on AWS")
			w.wantFindings(upstream.Stop, resource+" has another policy on AWS")
		}

		w.awaitSync()
		w.wantNoProblems()
		w.wantCurrentPolicies()
	})
}

func TestFailedReadReportsOnlyAPolicyThatDiffers(t *testing.T) {
	readsOfTags := []protocol.Operation{sqs.ListQueueTags, sns.ListTagsForResource}
	readsOfPolicies := []protocol.Operation{sqs.GetQueueAttributes, sns.GetTopicAttributes}

	withAccount(t, func(w *world) {
		for _, failing := range [][]protocol.Operation{readsOfTags, readsOfPolicies} {
			w.fail(errDown, failing...)
			w.awaitSync()

			w.wantText(w.Problems(), "The queue jobs cannot be imported")
			w.wantText(w.status().Outdated, "The topic news cannot be imported")
			found, err := w.Check(w.Context(), operator)
			w.must(err)
			if got := fmt.Sprint(w.PolicyProblems(), w.Problems(), w.status().Outdated, found); strings.Contains(got, "revoked") {
				w.Errorf("while %v fail, got %s, want nothing about revoked permissions", failing, got)
			}
		}

		// The difference is still known when the policy can no longer be read.
		w.denyOnAWS(`'StringEquals':{'aws:username':'bob'}`)
		for _, failing := range [][]protocol.Operation{readsOfTags, readsOfPolicies} {
			w.fail(errDown, failing...)
			w.awaitSync()

			if got := w.PolicyProblems(); len(got) != 2 {
				w.Errorf("while %v fail, PolicyProblems() = %q, want the queue dead and the topic news", failing, got)
			}
		}
	})
}

func TestFailedReadOfABusyResourceIsForgotten(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(errDown, sqs.ListQueueTags, sns.ListTagsForResource)
		w.awaitSync()

		w.aws.SetHook(nil)
		w.keepChanging()
		w.wantNoProblems()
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
			withAccount(t, func(w *world) {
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
	withAccount(t, func(w *world) {
		w.setPolicyOfDead(`{'Effect':'Allow','Principal':'*','Action':'sqs:SendMessage','Condition':{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}}`)
		w.addPrincipal(`{'Effect':'Allow','Action':'sns:*','Resource':'*'}`, nil)

		w.wantFindings(upstream.Stop, "an Allow for a private range admits")
	})
}
