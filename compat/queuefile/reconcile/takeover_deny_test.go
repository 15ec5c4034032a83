package reconcile

import (
	"strings"
	"testing"
)

// withGuards gives the queue a and the topic t an Allow and a Deny statement, withPartner only the Allow statement, and
// onlyGuards only the Deny statement.
var (
	withPartner = "queues: {a: {policy: {Statement: [" + partnerMayReceive + "]}}}\ntopics: {t: {policy: {Statement: [" + partnerMayJoin + "]}}}"
	withGuards  = strings.NewReplacer(
		partnerMayReceive, partnerMayReceive+", "+nobodyMayPurge,
		partnerMayJoin, partnerMayJoin+", "+strings.Replace(nobodyMayPurge, "sqs:PurgeQueue", "sns:DeleteTopic", 1),
	).Replace(withPartner)
	onlyGuards = strings.NewReplacer(partnerMayReceive+", ", "", partnerMayJoin+", ", "").Replace(withGuards)

	guardedAccess = []string{"a: partner", "a: guard", "t: partner", "t: guard"}
)

const withoutPolicies = "queues: {a: }\ntopics: {t: }"

func TestRemovingAnotherOwnersDenyNeedsForce(t *testing.T) {
	inEachFormat(t, shopOwner+withGuards, func(s server) {
		s.want(file(billingOwner+withPartner), "refused", "a: the file would replace the Policy that the owner shop", "t: the file would replace")
		s.wantAccess(guardedAccess...)

		s.wantKept(Request{Text: billingOwner + withPartner, DeleteMessages: true}, 0)
		s.wantAccess("a: partner", "t: partner")
	})
}

func TestOwnerRemovesItsOwnDeny(t *testing.T) {
	inEachFormat(t, shopOwner+withGuards, func(s server) {
		s.want(file(shopOwner+withPartner), "update a Policy, update topic t Policy")
	})
}

func TestWatcherKeepsAnotherOwnersDeny(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(shopOwner + withGuards)
	f := s.watch(billingOwner + withoutPolicies)

	f.text = billingOwner + withPartner
	f.wantRefusal("that the owner shop declared")

	s.wantAccess(guardedAccess...)
}

func TestDenyIsPrunedOnlyByItsLastOwner(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(shopOwner + onlyGuards)
	s.apply(billingOwner + onlyGuards)

	s.wantKept(Request{Text: billingOwner + withoutPolicies, Prune: true}, 0)
	s.wantAccess("a: guard", "t: guard")

	s.apply(shopOwner + onlyGuards)
	s.wantKept(Request{Text: shopOwner + withoutPolicies, Prune: true}, 0)
	s.wantAccess()
}

func TestDenyThatNoFileDeclaresCanBeReplaced(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(shopOwner + withGuards)
	s.wantKept(revoking(shopOwner+withoutPolicies), 0)
	s.wantAccess("a: guard", "t: guard")

	s.want(file(billingOwner+withPartner), "update a Policy, update topic t Policy")
}

func TestWatcherEndsARemovedStatementOfAContestedPolicyButKeepsAnEditedStatement(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		text string
		want []string
	}{
		"Removed": {text: strings.ReplaceAll(onlyGuards, "guard", "own"), want: []string{"a: guard", "t: guard"}},
		"Edited":  {text: strings.ReplaceAll(withPartner, "partner", "other"), want: guardedAccess},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(billingOwner + onlyGuards)
			f := s.watch(shopOwner + withGuards)

			f.text = shopOwner + tc.text
			f.wantRefusal("that the owner billing declared")

			s.wantAccess(tc.want...)
		})
	}
}

func TestContestedPolicyStillDeclaresItsStatements(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	f := s.watch(shopOwner + withoutPolicies)
	s.apply(billingOwner + withGuards)

	f.text = shopOwner + onlyGuards
	f.wantRefusal("that the owner billing declared")

	s.want(file(billingOwner+withPartner), "refused", "a: the file would replace the Policy that the owner shop", "t: the file would replace")
	s.wantKept(file(billingOwner+onlyGuards), 0)
	f.advance(settleTime)
}

func TestOwnersThatBothChangeASharedSettingDoNotBlockEachOther(t *testing.T) {
	t.Parallel()
	for name, texts := range map[string]struct{ before, after string }{
		"Allow":    {before: withPartner, after: strings.ReplaceAll(withPartner, "partner", "other")},
		"Deny":     {before: withGuards, after: withPartner},
		"Consumer": {before: consumerOf("old"), after: consumerOf("new")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			f := s.watch(shopOwner + texts.before)
			s.apply(billingOwner + texts.before)

			f.text = shopOwner + texts.after
			f.wantRefusal("that the owner billing declared")
			s.previewing().want(file(billingOwner+texts.before), "none")

			s.wantKept(file(billingOwner+texts.after), 0)
			f.advance(settleTime)
			s.previewing().want(file(shopOwner+texts.after), "none")
		})
	}
}

func TestWatcherWithAContestedPolicyEndsWhatACommandDeclaredFirst(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	withConsumer := strings.Replace(withPartner, "queues: {a: {", `queues: {a: {consumer: {url: "https://example.com/PATH"}, `, 1)
	s.apply(shopOwner + withConsumer)
	s.apply(billingOwner + withGuards)
	f := s.watch(shopOwner + withoutPolicies)
	f.text = shopOwner + withConsumer
	f.wantRefusal("that the owner billing declared")

	f.save(shopOwner + withoutPolicies)
	f.advance(settleTime)
	s.wantAccess(guardedAccess...)

	s.wantKept(revoking(billingOwner+withoutPolicies), 0)
	s.wantAccess("a: guard", "t: guard")
}
