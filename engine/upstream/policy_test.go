package upstream

import (
	"strings"
	"testing"

	"queues/engine"
)

func TestLocalPolicyMustRepeatEachDeny(t *testing.T) {
	const shop = `{"AWS":"arn:aws:iam::111111111111:role/shop"}`
	const repeated = `{"Statement":{"Effect":"Deny","Principal":` + shop + `,"Action":"sqs:ReceiveMessage","Resource":"arn:aws:sqs:eu-west-1:111111111111:bills"}}`
	remote := &Description{Account: "222222222222", Policy: strings.ReplaceAll(repeated, "111111111111", "222222222222")}
	with := func(old, replacement string) string { return strings.Replace(repeated, old, replacement, 1) }

	for name, test := range map[string]struct {
		local    string
		wantRisk bool
	}{
		"Repeated":           {local: repeated},
		"MoreActions":        {local: with("ReceiveMessage", "*")},
		"MorePrincipals":     {local: with(shop, `"*"`)},
		"NoPolicy":           {wantRisk: true},
		"Allow":              {local: with("Deny", "Allow"), wantRisk: true},
		"OtherAction":        {local: with("Receive", "Send"), wantRisk: true},
		"NotPrincipal":       {local: with("Principal", "NotPrincipal"), wantRisk: true},
		"UpstreamsPrincipal": {local: with("111111111111:role", "222222222222:role"), wantRisk: true},
		"UpstreamsARN":       {local: with("111111111111:bills", "222222222222:bills"), wantRisk: true},
		"AddedCondition":     {local: with(`"Action"`, `"Condition":{"Bool":{"aws:SecureTransport":"false"}},"Action"`), wantRisk: true},
	} {
		q := &engine.Queue{Name: engine.QueueName{Namespace: engine.Namespace{Account: "111111111111", Region: "eu-west-1"}, Name: "bills"}}
		q.Extra = map[string]string{engine.ExtraPolicy: test.local}

		got := policyRisks(remote, Subject{Queue: q, EnforcesPolicies: true})
		if (got != nil) != test.wantRisk {
			t.Errorf("%s: policyRisks() = %q, want a risk: %t", name, got, test.wantRisk)
		}
	}
}
