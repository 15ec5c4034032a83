package topic

import (
	"strings"
	"testing"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/engine/consumer"
)

func document(statements string) string {
	return `{"Version":"2012-10-17","Statement":[` + statements + `]}`
}

// policyAllowingSend returns a queue's policy that lets a principal send.
func policyAllowingSend(principal, condition string) string {
	return document(`{"Effect":"Allow","Principal":` + principal + `,"Action":"SQS:SendMessage","Resource":"arn:aws:sqs:us-east-1:*:*","Condition":{` + condition + `}}`)
}

// user returns a user whose policy allows an action on all topics, under conditions.
func user(account, action, condition string) engine.Principal {
	allows := must(policy.CompileIdentity(document(`{"Effect":"Allow","Action":"` + action + `","Resource":"arn:aws:sns:*:*:*","Condition":{` + condition + `}}`)))
	who := must(policy.ParsePrincipal("arn:aws:iam::" + account + ":user/ann"))
	return engine.Principal{Account: account, Identity: &auth.Identity{Who: who, Policies: []*policy.Policy{allows}}}
}

// topicPolicyFor returns a topic's policy that allows or denies all its actions to a principal.
func topicPolicyFor(effect, principal, condition string) string {
	return document(`{"Effect":"` + effect + `","Principal":{"AWS":"` + principal + `"},"Action":"SNS:*","Resource":"` + orders.ARN() + `","Condition":{` + condition + `}}`)
}

func TestQueuePolicyMustAllowTheTopic(t *testing.T) {
	const sns = `{"Service":"sns.amazonaws.com"}`
	const anybody = `{"AWS":"*"}`
	from := func(operator, value string) string { return `"` + operator + `":{"aws:SourceArn":` + value + `}` }
	own := `"` + orders.ARN() + `"`
	other := `"` + fifo.ARN() + `"`
	const notAllowed = "the policy of the queue q does not allow sqs:SendMessage to sns.amazonaws.com for this topic"
	for name, test := range map[string]struct {
		policy  string
		refusal string
	}{
		"NoCondition":         {policyAllowingSend(sns, ""), ""},
		"ThisTopic":           {policyAllowingSend(sns, from("ArnEquals", own)), ""},
		"ListOfTopics":        {policyAllowingSend(sns, from("ArnLike", "["+other+","+own+"]")), ""},
		"ForAllValues":        {policyAllowingSend(sns, from("ForAllValues:ArnEquals", "["+own+"]")), ""},
		"SourceAccount":       {policyAllowingSend(sns, `"StringEquals":{"AWS:SourceAccount":"`+account+`"}`), ""},
		"ListOfServices":      {policyAllowingSend(`{"Service":["s3.amazonaws.com","sns.amazonaws.com"]}`, from("StringLike", `"arn:aws:sns:*"`)), ""},
		"AnybodyForThisTopic": {policyAllowingSend(anybody, from("ArnEquals", own)), ""},
		"TopicPrefix":         {policyAllowingSend(anybody, from("ArnLike", `"arn:aws:sns:us-east-1:`+account+`:ord*"`)), ""},
		"AnyTopic":            {policyAllowingSend(`"*"`, from("ArnLike", `"arn:aws:sns:*:*:*"`)), ""},
		"RegionalService":     {policyAllowingSend(`{"Service":"sns.us-east-1.amazonaws.com"}`, from("ArnEquals", own)), ""},
		"NoPolicy":            {"", notAllowed},
		"OtherTopic":          {policyAllowingSend(sns, from("ArnEquals", other)), notAllowed},
		"OtherSourceAccount":  {policyAllowingSend(anybody, `"StringEquals":{"aws:SourceAccount":"`+stranger+`"}`), notAllowed},
		"AccountPrincipal":    {policyAllowingSend(`{"AWS":"`+account+`"}`, ""), notAllowed},
		"OtherService":        {policyAllowingSend(`{"Service":"s3.amazonaws.com"}`, ""), notAllowed},
		"ExplicitDeny": {
			document(`{"Effect":"Allow","Principal":"*","Action":"sqs:*"},{"Sid":"No","Effect":"Deny","Principal":` + sns + `,"Action":"sqs:*"}`),
			`statement 2 "No" of the policy of the queue q denies this topic`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(t *testing.T) {
				n := start(t, withAuthorizer)
				n.topic(orders)
				n.queue("q", withPolicy(test.policy))
				sub := n.subscribeRaw(orders, "q")

				n.publish("m")
				wantEqual(t, "the reason for the drop", n.status(sub).Drops.Reason, test.refusal)
				advice := `"queues topic subscribe ` + orders.ARN() + " arn:aws:sqs:us-east-1:" + account + `:q". 1 message was dropped so far.`
				wantEqual(t, "whether the notice ends with the advice", strings.HasSuffix(n.status(sub).Notice, advice), test.refusal == notAllowed)
				wantEqual(t, "whether the queue received the message", len(n.receive("q")) == 1, test.refusal == "")
			})
		})
	}
}

func TestDeadLetterQueuePolicyMustAllowTheTopic(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		n.queue("open", withPolicy(policyAllowingSend(`"*"`, "")))
		n.queue("closed")
		hook := n.confirmedHook(RawMessageDelivery, "true", RedrivePolicy, redriveTo("closed"))
		n.subscribeRaw(orders, "closed", RedrivePolicy, redriveTo("open"))
		missing := n.subscribeRaw(orders, "missing", RedrivePolicy, redriveTo("closed"))

		n.hook.respondWith(consumer.Failed)
		n.publish("m")
		advance(orphanAge)

		n.wantBodies("open", "m")
		n.wantBodies("closed", "")
		wantContains(t, "the reason for the drop", n.status(missing).Drops.Reason, "the queue missing does not exist")
		for _, sub := range []*Subscription{hook, missing} {
			wantContains(t, "the reason for the drop", n.status(sub).Drops.Reason, "dead-lettering also failed, because the policy of the queue closed does not allow")
		}
	})
}

func TestNoticeNamesAMissingConditionKey(t *testing.T) {
	const theirs = "arn:aws:sqs:us-east-1:" + stranger + ":"
	inFakeTime(t, func(t *testing.T) {
		accounts := policy.Accounts{}
		n := start(t, withAuthorizer, func(s *setup) {
			s.engine.Authorizer.(*auth.Authorizer).Accounts = func() policy.Accounts { return accounts }
		})
		open := withPolicy(policyAllowingSend(`"*"`, ""))
		byOrganization := withPolicy(policyAllowingSend(`{"Service":"sns.amazonaws.com"}`, `"StringEquals":{"aws:SourceOrgID":"o-1"}`))

		n.topic(orders)
		n.queue("q", byOrganization)
		n.queue("dead", open)
		n.queue("other", open)
		own := n.subscribeRaw(orders, "q", RedrivePolicy, redriveTo("dead"))
		n.subscribeRaw(orders, "other")

		n.queue(theirs+"q", byOrganization)
		n.queue(theirs+"secret", byOrganization)
		consenting := owner
		consenting.Account = stranger
		foreign := must(n.subscribeAs(consenting, orders, SQS, theirs+"q", RawMessageDelivery, "true"))
		guessed := n.subscribe(orders, theirs+"secret")

		n.publish("first")
		n.wantBodies("dead", "first")
		n.wantBodies("other", "first")
		for _, sub := range []*Subscription{own, foreign} {
			wantContains(t, "the notice", n.status(sub).Notice, "depends on aws:SourceOrgID, which is unknown until the keys file states it for the account "+account)
		}
		wantContains(t, "the notice", n.status(guessed).Notice, "does not exist, or its policy does not allow this topic")

		accounts[account] = policy.Facts{OrganizationID: "o-1"}
		n.publish("second")
		n.wantBodies("q", "second")
		n.wantBodies(theirs+"q", "second")
		wantContains(t, "the notice", n.status(own).Notice, "1 message was moved to the dead-letter queue")
	})
}

func TestNoticeHidesWhetherAForeignQueueExists(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		const theirs = "arn:aws:sqs:us-east-1:" + stranger + ":q"
		n.topic(orders)
		absent := n.status(n.subscribe(orders, theirs)).Drops.Reason
		n.queue(theirs)
		wantEqual(t, "the reason for the drop", n.status(n.subscribe(orders, theirs)).Drops.Reason, absent)
		wantContains(t, "the reason for the drop", absent, "does not exist, or its policy does not allow this topic")
	})
}

func TestTopicAuthorization(t *testing.T) {
	byOwner := topicPolicyFor("Allow", "*", `"StringEquals":{"AWS:SourceOwner":"`+account+`"}`)
	shared := topicPolicyFor("Allow", stranger, "")
	for name, test := range map[string]struct {
		who     engine.Principal
		policy  string
		action  engine.Action
		allowed bool
	}{
		"OwnPolicy":            {user(account, "SNS:publish", ""), "", engine.ActionSend, true},
		"OtherAction":          {user(account, "sns:Publish", ""), "", engine.ActionDelete, false},
		"ActionOfQueues":       {user(account, "sqs:*", ""), "", engine.ActionSend, false},
		"TopicPolicy":          {user(account, "sqs:*", ""), topicPolicyFor("Allow", "arn:aws:iam::"+account+":user/ann", ""), engine.ActionSend, true},
		"TopicDenies":          {user(account, "sns:*", ""), topicPolicyFor("Deny", "*", ""), engine.ActionSend, false},
		"SourceOwner":          {user(account, "sqs:*", ""), byOwner, engine.ActionSend, false},
		"ForeignSourceOwner":   {user(stranger, "sns:*", ""), byOwner, engine.ActionSend, false},
		"Foreign":              {user(stranger, "sns:*", ""), "", engine.ActionSend, false},
		"BothAccountsAgree":    {user(stranger, "sns:*", ""), shared, engine.ActionSend, true},
		"OnlyTheTopicAgrees":   {user(stranger, "sqs:*", ""), shared, engine.ActionSend, false},
		"TagsStayWithTheOwner": {user(stranger, "sns:*", ""), shared, engine.ActionTag, false},
		"Anonymous":            {engine.Principal{}, shared, engine.ActionSend, false},
	} {
		t.Run(name, func(t *testing.T) {
			inFakeTime(t, func(t *testing.T) {
				n := start(t, withAuthorizer)
				_, absent := n.Open(n.ctx(), test.who, test.action, orders)
				n.topic(orders, Policy, test.policy)
				_, err := n.Open(n.ctx(), test.who, test.action, orders)
				if test.allowed {
					check(t, err)
					return
				}
				wantCode(t, err, engine.AccessDenied)
				if test.who.Account != account { // it must not learn whether the topic exists
					wantEqual(t, "the error", err.Error(), absent.Error())
				}
			})
		})
	}
}

func TestCreateWithTagsNeedsTagResource(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		creator := user(account, "sns:CreateTopic", "")
		_, _, err := n.Create(n.ctx(), creator, orders, Definition{Tags: pairs("team", "a")})
		wantCode(t, err, engine.AccessDenied)
		_, _, err = n.Create(n.ctx(), creator, orders, Definition{})
		check(t, err)
	})
}

func TestPolicyTestsProtocolAndEndpoint(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		n.topic(orders)
		who := user(account, "sns:Subscribe", `"StringEquals":{"sns:Protocol":"sqs"},"StringLike":{"sns:Endpoint":"*:team-*"}`)
		must(n.subscribeAs(who, orders, SQS, arnOf("team-a")))
		_, err := n.subscribeAs(who, orders, SQS, arnOf("other"))
		wantCode(t, err, engine.AccessDenied)
		_, err = n.subscribeAs(who, orders, Firehose, arnOf("team-a"))
		wantCode(t, err, engine.AccessDenied)
	})
}

func TestOnlyTheTopicsAccountStopsDeliveries(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		for who, want := range map[*engine.Principal]engine.Code{
			new(user(stranger, "sns:*", "")):          engine.AccessDenied,
			new(user(account, "sns:Publish", "")):     engine.AccessDenied,
			new(user(account, "sns:Unsubscribe", "")): engine.TopicSubscriptionNotFound,
		} {
			wantCode(t, n.StopDeliveries(n.ctx(), *who, orders, "id"), want)
		}
	})
}

func TestSubscriptionBelongsToItsSubscriber(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t, withAuthorizer)
		n.topic(orders, Policy, topicPolicyFor("Allow", "*", ""))
		ofTopic := user(account, "sns:*", "")
		subscriber := user(stranger, "sns:*", "")
		third := user("777788889999", "sns:*", "")
		sub := must(n.subscribeAs(subscriber, orders, SQS, "arn:aws:sqs:us-east-1:"+stranger+":q"))
		wantEqual(t, "the subscription's state", sub.State, Confirmed)

		for action, want := range map[engine.Action][]bool{
			engine.ActionInspectSubscription:   {true, false, false},
			engine.ActionConfigureSubscription: {true, false, false},
			engine.ActionUnsubscribe:           {true, true, false},
		} {
			var got []bool
			for _, who := range []engine.Principal{subscriber, ofTopic, third} {
				_, err := n.OpenSubscription(n.ctx(), who, action, orders, sub.ID)
				got = append(got, err == nil)
			}
			wantEqual(t, "whether the subscriber, the topic's account and a third account may "+string(action), got, want)
		}

		own := func(who engine.Principal) int {
			return len(must(n.OwnSubscriptions(n.ctx(), who, engine.Namespace{Account: who.Account, Region: home.Region})))
		}
		wantEqual(t, "OwnSubscriptions of the subscriber and of the topic's account", []int{own(subscriber), own(ofTopic)}, []int{1, 0})
	})
}

func TestAnotherAccountCannotPresetSubscriptionAttributes(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		n.topic(orders)
		other := engine.Principal{Account: stranger}
		planted := must(n.subscribeAs(other, orders, SQS, arnOf("q"), FilterPolicy, `{"a":["b"]}`))
		wantEqual(t, "the subscription's state", planted.State, Pending)

		own := n.subscribe(orders, "q")
		wantEqual(t, "the subscription's state", own.State, Confirmed)
		wantEqual(t, "the subscription's owner", own.Owner, account)
		wantEqual(t, "len(Attributes)", len(own.Attributes), 0)
		wantEqual(t, "len(Subscriptions())", len(n.open(engine.ActionListSubscriptions, orders).Subscriptions()), 1)
	})
}

func TestAnotherAccountGetsItsOwnSubscriptionOfAURL(t *testing.T) {
	inFakeTime(t, func(t *testing.T) {
		n := start(t)
		own := n.confirmedHook()
		others := must(n.subscribeAs(engine.Principal{Account: stranger}, orders, HTTPS, hookURL))
		wantEqual(t, "the subscription's state", others.State, Pending)
		if others.ID == own.ID {
			t.Fatalf("Subscribe returned the existing subscription %s, want a new one", own.ID)
		}
		wantEqual(t, "the subscription's owner", n.status(own).Owner, account)
	})
}
