package cli_test

import (
	"strings"
	"testing"
)

const denyShop = `{"Statement":{"Effect":"Deny","Principal":{"AWS":"arn:aws:iam::000000000000:role/shop"},"Action":"sqs:ReceiveMessage","Resource":"*"}}`

func (f *fixture) setQueuePolicy(queue, policy string) {
	f.sqs("SetQueueAttributes", `{"QueueUrl":%q,"Attributes":{"Policy":%q}}`, queue, policy)
}

// newMoveWithDeny returns servers with the queue bills, whose policy on AWS is denyShop.
func newMoveWithDeny(t *testing.T) move {
	m := newMoveWithKeys(t)
	m.run(piped(""), "create bills").wantExit(0)
	m.aws.run(piped(""), "create bills").wantExit(0)
	m.aws.setQueuePolicy("bills", denyShop)
	return m
}

func (m move) declareUpstream(name string) *process {
	return m.applyConfig("queues: {" + name + ": {upstream: {profile: work, region: us-east-1, url: '" + m.urlOf(name) + "'}}}")
}

func TestNewSingleAttachNeedsConfirmation(t *testing.T) {
	m := newMoveWithDeny(t)
	attach := "migrate attach --profile work --upstream-region us-east-1 bills " + m.urlOf("bills")

	m.run(typed("n\n"), attach).wantExit(1, "policy does not apply")
	m.run(piped(""), attach).wantExit(2, "--yes")
	m.run(typed(""), "migrate status").wantExit(0, "Nothing in this account")

	m.run(typed(""), attach+" --yes").wantExit(0, "policy does not apply", "Attached bills")
	m.run(piped(""), attach).wantExit(0)
}

func TestFileWarnsThatTheUpstreamsPolicyDoesNotApply(t *testing.T) {
	newMoveWithDeny(t).declareUpstream("bills").wantExit(0, "policy does not apply")
}

func TestSingleQueueStopsUntilItRepeatsTheDeny(t *testing.T) {
	m := newMoveWithDeny(t)
	m.declareUpstream("bills").wantExit(0)
	m.poll("bills")

	m.run(piped(""), "migrate check").wantExit(1, "has a Deny")
	m.run(typed(""), "migrate status").wantExit(0, "has a Deny")
	m.run(piped(""), "migrate switch bills --to pull --yes").wantExit(1, "has a Deny")
	m.run(piped(""), "migrate switch bills --to pull --yes --force").wantExit(0)

	m.setQueuePolicy("bills", denyShop)
	m.run(piped(""), "migrate check").wantExit(0)
}

func TestCheckStopsAtARepeatedDenyThatHasNoEffect(t *testing.T) {
	const policy = `{"Statement":{"Effect":"Deny","Principal":"*","Action":"sqs:ReceiveMessage","Condition":{"StringEquals":{"aws:username":"shop"}}}}`
	m := newMoveWithDeny(t)
	m.aws.setQueuePolicy("bills", policy)
	m.setQueuePolicy("bills", policy)
	m.declareUpstream("bills").wantExit(0)

	m.run(piped(""), "migrate check").wantExit(1, "aws:username")

	m.poll("bills")
	m.run(typed(""), "migrate switch bills --to pull --yes").wantExit(0, "aws:username")
}

func TestAttachFailsWhileAQueueKeepsItsPreviousPolicy(t *testing.T) {
	m := newMoveWithKeys(t)
	m.aws.run(piped(""), "create bills").wantExit(0)
	attach := "migrate attach --profile work --endpoint http://" + m.aws.app.Load().Addr()
	m.run(piped(""), attach).wantExit(0)

	m.aws.setQueuePolicy("bills", strings.Replace(denyShop, `"Resource"`, `"Condition":{"BoolIfExists":{"aws:New":"true"}},"Resource"`, 1))
	m.run(piped(""), attach).wantExit(1, "queue bills", "aws:New", "keeps its previous policy")
	m.run(piped(""), "status --json").wantExit(0, `"policy_outdated"`)
	m.run(piped(""), "migrate detach").wantExit(2, "keeps its previous policy")

	m.aws.setQueuePolicy("bills", denyShop)
	m.run(piped(""), attach).wantExit(0)
}
