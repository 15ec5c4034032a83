package topics

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
)

func TestSNSTags(t *testing.T) {
	t.Parallel()
	const (
		tooMany = "400 TagLimitExceeded: Could not complete request: tag quota of per resource exceeded"
		oneTag  = "&Tags.member.#.Key=k#&Tags.member.#.Value=v"
	)
	rows := requests{
		{"LongestTag", tags(strings.Repeat("ä", 128), strings.Repeat("ä", 256)), success},
		{"EmptyValue", tags("k", ""), success},
		{"EmptyKey", tags("", "v"), "400 …"},
		{"LongKey", tags(letters(129), "v"), "400 …"},
		{"LongValue", tags("k", letters(257)), "400 …"},
		{"KeyTwice", tags("k", "1", "k", "2"), invalid("Duplicated keys are not allowed.")},
		{"FiftyTags", times(50, oneTag), success},
		{"FiftyOneTags", times(51, oneTag), tooMany},
		{"SystemTag", tags("aws:k", "v"), "400 InvalidParameter: Caller is an end user and not allowed to mutate system tags"},
	}
	rows.run(t, "TagResource", "ResourceArn=<topic>")
	rows.run(t, "CreateTopic", "Name=t")
	for _, action := range []string{"TagResource", "UntagResource", "ListTagsForResource"} {
		requests{
			{"UnknownTopic", "<sns>:none", "404 ResourceNotFound: Resource does not exist"},
			{"Subscription", "<sub>", invalid("The given ARN is not supported by tagging operations")},
		}.run(t, action, formWithout(action, 0)+"&ResourceArn=")
	}
	conformanceCases{
		"MergesByKey": func(e *env) {
			topic := e.createTopic("t", nil, tag("a", "1"), tag("b", "2"))
			do(e, e.sns.TagResource, &sns.TagResourceInput{ResourceArn: &topic, Tags: []types.Tag{tag("b", "3"), tag("c", "")}})
			e.equal(e.tagsOf(topic), attrs{"a": "1", "b": "3", "c": ""})
		},
		"StoredTagsCount": func(e *env) {
			e.must("TagResource", "ResourceArn=<topic>"+times(50, oneTag))
			before := e.tagsOf("<topic>")
			e.wantCall("TagResource", "ResourceArn=<topic>"+tags("k1", "new", "more", "v"), tooMany)
			e.equal(e.tagsOf("<topic>"), before)
		},
	}.run(t, "TagResource")
	runCase(t, "UntagResource", "IgnoresAbsentKeys", func(e *env) {
		topic := e.createTopic("t", nil, tag("a", "1"), tag("b", "2"))
		do(e, e.sns.UntagResource, &sns.UntagResourceInput{ResourceArn: &topic, TagKeys: []string{"a", "z"}})
		e.equal(e.tagsOf(topic), attrs{"b": "2"})
	})
}

// What policies allow is the subject of the tests with access keys.
func TestSNSPolicies(t *testing.T) {
	t.Parallel()
	outOfScope := invalid("Policy statement action out of service scope!")
	const account = "&AWSAccountId.member.1=111111111111"
	requests{
		{"UnknownAction", account + "&ActionName.member.1=Frobnicate", outOfScope},
		{"ActionWithPrefix", account + "&ActionName.member.1=sns:Publish", outOfScope},
		{"EveryAction", account + "&ActionName.member.1=*", outOfScope},
		{"ActionThatNoPolicyGrants", account + "&ActionName.member.1=CreateTopic", outOfScope},
		{"BadAccount", "&AWSAccountId.member.1=123&ActionName.member.1=Publish", invalid("A provided account ID is not valid")},
	}.run(t, "AddPermission", "TopicArn=<topic>&Label=l")

	add := func(e *env, actions ...string) {
		do(e, e.sns.AddPermission, &sns.AddPermissionInput{TopicArn: e.arn("<topic>"), Label: new("l"), AWSAccountId: []string{"111111111111"}, ActionName: actions})
	}
	wantAction := func(e *env, action string) {
		e.want(e.topicAttributes("<topic>")["Policy"],
			defaultPolicyWith(`,{"Sid":"l","Effect":"Allow","Principal":{"AWS":"arn:aws:iam::111111111111:root"},"Action":`+action+`,"Resource":"<topic>"}`))
	}
	conformanceCases{
		"AppendsAStatement": func(e *env) {
			add(e, "Publish")
			wantAction(e, `"SNS:Publish"`)
		},
		"AllActionsAsAnArray": func(e *env) {
			all := strings.Fields("GetTopicAttributes SetTopicAttributes AddPermission RemovePermission DeleteTopic Subscribe " +
				"ListSubscriptionsByTopic Publish GetDataProtectionPolicy PutDataProtectionPolicy Receive")
			add(e, all...)
			wantAction(e, `["SNS:`+strings.Join(all, `","SNS:`)+`"]`)
		},
		"SameCallTwice": func(e *env) {
			add(e, "Publish")
			add(e, "Publish")
			wantAction(e, `"SNS:Publish"`)
		},
		"LabelTwice": func(e *env) {
			add(e, "Subscribe")
			e.wantCall("AddPermission", "TopicArn=<topic>"+permission, invalid("Statement already exists"))
		},
	}.run(t, "AddPermission")
	conformanceCases{
		"RemovesItsStatement": func(e *env) {
			add(e, "Publish")
			do(e, e.sns.RemovePermission, &sns.RemovePermissionInput{TopicArn: e.arn("<topic>"), Label: new("l")})
			e.want(e.topicAttributes("<topic>")["Policy"], defaultPolicyWith(""))
		},
		"UnknownLabel": func(e *env) {
			add(e, "Publish")
			e.must("RemovePermission", "TopicArn=<topic>&Label=other")
			wantAction(e, `"SNS:Publish"`)
		},
	}.run(t, "RemovePermission")

	statement := func(sid, principals string) string {
		return `{"Sid":"` + sid + `","Effect":"Allow","Principal":{"AWS":[` + principals + `]},"Action":"sns:Publish","Resource":"*"}`
	}
	policy := func(statements string) string { return `{"Statement":[` + statements + `]}` }
	const user = `"arn:aws:iam::111111111111:user/u#"`
	room := 30<<10 - len(policy(statement("", `"*"`)))
	requests{
		{"LongestPolicy", policy(statement(letters(room), `"*"`)), success},
		{"LongPolicy", policy(statement(letters(room+1), `"*"`)), anyInvalid},
		{"MostStatements", policy(list(100, statement("s#", `"*"`))), success},
		{"TooManyStatements", policy(list(101, statement("s#", `"*"`))), anyInvalid},
		{"MostPrincipals", policy(statement("s", list(200, user))), success},
		{"TooManyPrincipals", policy(statement("s", list(201, user))), anyInvalid},
	}.run(t, "SetTopicAttributes", "TopicArn=<topic>&AttributeName=Policy&AttributeValue=")
}
