package sns_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"

	. "queues/integration/internal/conformance"
)

// allowOnTopic sets a policy of the topic's default statement and one more, and checks that both are stored.
func allowOnTopic(t *testing.T, e *Env, topic Topic, statement Statement) {
	t.Helper()
	statementsOf := func(document string) []map[string]any {
		var policy struct{ Statement []map[string]any }
		e.WantSuccess(t, json.Unmarshal([]byte(document), &policy))
		return policy.Statement
	}

	statement.Resource = topic.ARN
	added := statementsOf(Allow(statement))[0]
	added["Sid"] = "added"
	statements := []map[string]any{statementsOf(e.TopicAttributes(t, topic)["Policy"])[0], added}

	document, err := json.Marshal(map[string]any{"Version": "2008-10-17", "Statement": statements})
	e.WantSuccess(t, err)
	setTopicAttribute(t, e, topic, "Policy", string(document))
	WantEqual(t, "the policy's statements", statementsOf(e.TopicAttributes(t, topic)["Policy"]), statements)
}

func wantPublishDenied(t *testing.T, caller *Principal, topic Topic) {
	t.Helper()
	_, err := caller.SNS.Publish(t.Context(), &sns.PublishInput{TopicArn: &topic.ARN, Message: new("denied")})
	caller.WantError(t, err, caller.NotAllowed("SNS:Publish", topic.ARN))
}

func TestTopicPolicyAccess(t *testing.T) {
	s := SNS(t, "Publish")

	s.Local("GrantsOnlyItsActions", AWSTest("sns/topic_policy_subscribe_only_grant_refuses_the_roles_publish"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		topic, queue := topicWithQueue(t, e, rawDelivery)
		role := iam.CreateRole(t, "worker")

		allowOnTopic(t, e, topic, Statement{Principal: role.ARN, Actions: []string{"SNS:Subscribe"}})
		role.Subscribe(t, topic, e.MissingQueue(), nil)
		wantPublishDenied(t, role, topic)
		e.Publish(t, topic, "from owner")

		allowOnTopic(t, e, topic, Statement{Principal: role.ARN, Actions: []string{"SNS:Subscribe", "SNS:Publish"}})
		WantMatch(t, "MessageId", aws.ToString(role.Publish(t, topic, "from role").MessageId), UUIDPattern)
		e.WantMessages(t, queue, "from owner", "from role")
	})

	s.Local("PrincipalARNPatternSelectsRoles", AWSTest("sns/topic_policy_principal_arn_pattern_admits_only_matching_roles"), func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		topic, queue := topicWithQueue(t, e, rawDelivery)
		allowOnTopic(t, e, topic, Statement{
			Principal: "*",
			Actions:   []string{"SNS:Publish"},
			Condition: fmt.Sprintf(`{"ArnLike":{"aws:PrincipalArn":%q}}`, roleARN(e.Account, "shop-*")),
		})

		wantPublishDenied(t, iam.CreateRole(t, "billing-web"), topic)
		iam.CreateRole(t, "shop-web").Publish(t, topic, "allowed")

		e.WantMessages(t, queue, "allowed")
	})

	endpointCondition := AWSTest("sns/topic_policy_endpoint_condition_limits_which_queue_a_role_may_subscribe")
	s.Action("Subscribe").Local("EndpointConditionSelectsQueues", endpointCondition, func(t *testing.T, e *Env) {
		e, iam := e.StartServerWithIAM(t)
		topic := e.CreateTopic(t, nil)
		first, second := e.MissingQueue(), e.MissingQueue()
		role := iam.CreateRole(t, "worker")
		grant := Statement{Principal: role.ARN, Actions: []string{"SNS:Subscribe"}}

		grant.Condition = fmt.Sprintf(`{"StringEquals":{"sns:Endpoint":%q}}`, first.ARN)
		allowOnTopic(t, e, topic, grant)
		subscription := role.Subscribe(t, topic, first, nil)
		WantMatch(t, "SubscriptionArn", subscription, topic.ARN+":"+UUIDPattern)

		_, err := role.SNS.Subscribe(t.Context(), &sns.SubscribeInput{TopicArn: &topic.ARN, Protocol: new("sqs"), Endpoint: &second.ARN})
		e.WantError(t, err, role.NotAllowed("SNS:Subscribe", topic.ARN))
		wantSubscriptions(t, e, topic, subscription)

		grant.Condition = fmt.Sprintf(`{"StringEquals":{"sns:Endpoint":[%q,%q]}}`, first.ARN, second.ARN)
		allowOnTopic(t, e, topic, grant)
		wantSubscriptions(t, e, topic, subscription, role.Subscribe(t, topic, second, nil))
	})
}
