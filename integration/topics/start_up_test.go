package topics

import (
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
)

// A program starts more than once, and finds what it has made before. So each start runs twice.
func TestStartUp(t *testing.T) {
	t.Parallel()
	for client, start := range startUps {
		t.Run(client, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, shared)
			start(e, false)
			first := e.must("ListSubscriptions", "").texts("SubscriptionArn")
			start(e, true)
			e.equal(e.must("ListSubscriptions", "").texts("SubscriptionArn"), first)
		})
	}
}

// The principals that clients write into a queue's policy.
const (
	ofSNS     = `{"Service":"sns.amazonaws.com"}`
	everybody = `{"AWS":"*"}`
)

// createQueueFor creates a queue whose policy allows the topics, given as a JSON value, to send to it.
func (e *env) createQueueFor(queue, principal, operator, topics string) {
	e.t.Helper()
	e.createQueue(queue, nil)
	read := func(name sqstypes.QueueAttributeName) string {
		in := &sqs.GetQueueAttributesInput{QueueUrl: e.queueURL(queue), AttributeNames: []sqstypes.QueueAttributeName{name}}
		return do(e, e.sqs.GetQueueAttributes, in).Attributes[string(name)]
	}
	policy := e.expand(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":` + principal + `,"Action":"sqs:SendMessage",` +
		`"Resource":"` + read("QueueArn") + `","Condition":{"` + operator + `":{"aws:SourceArn":` + topics + `}}}]}`)
	do(e, e.sqs.SetQueueAttributes, &sqs.SetQueueAttributesInput{QueueUrl: e.queueURL(queue), Attributes: attrs{"Policy": policy}})
	e.want(read("Policy"), policy)
}

// wantTopic checks whether ListTopics finds a topic, as the .NET clients ask.
func (e *env) wantTopic(name string, want bool) {
	e.t.Helper()
	out := do(e, e.sns.ListTopics, &sns.ListTopicsInput{NextToken: new("")})
	e.equal(out.NextToken, (*string)(nil))
	e.equal(slices.ContainsFunc(out.Topics, func(t types.Topic) bool { return strings.HasSuffix(*t.TopicArn, ":"+name) }), want)
}

// wantRawDelivery checks that a queue gets one copy.
func (e *env) wantRawDelivery(topic, queue string) {
	e.t.Helper()
	e.publish(topic, text("m"))
	e.wantBodies(queue, "m")
}

// ownARN builds a topic's ARN from the caller's identity.
func (e *env) ownARN(name string) string {
	return "arn:aws:sns:" + e.region + ":" + e.callerIdentity().text("Account") + ":" + name
}

func (e *env) publishBatch(topic, message string) {
	e.t.Helper()
	entry := types.PublishBatchRequestEntry{Id: new("0"), Message: &message}
	out := do(e, e.sns.PublishBatch, &sns.PublishBatchInput{TopicArn: &topic, PublishBatchRequestEntries: []types.PublishBatchRequestEntry{entry}})
	e.want(*out.Successful[0].Id, "0")
}

// startUps are the calls of each client, with what it relies on. again is true for its second start.
var startUps = map[string]func(e *env, again bool){
	"TerraformTopic": func(e *env, _ bool) {
		topic := e.createTopic("t", nil, tag("team", "a"))
		set := attrs{"DisplayName": "d", "SignatureVersion": "2", "TracingConfig": "Active"}
		for _, p := range []string{"Application", "Firehose", "HTTP", "Lambda", "SQS"} {
			set[p+"SuccessFeedbackSampleRate"] = "0"
		}
		for name, value := range set {
			e.want(e.setTopic(topic, name, value), success) // it would retry a rejection for minutes
		}
		got := e.topicAttributes(topic)
		for _, always := range strings.Fields("Policy Owner TopicArn EffectiveDeliveryPolicy SubscriptionsPending SubscriptionsConfirmed SubscriptionsDeleted") {
			delete(got, always)
		}
		e.equal(got, set)
		e.equal(e.tagsOf(topic), attrs{"team": "a"})
	},
	"TerraformSubscription": func(e *env, _ bool) {
		in := e.subscription("<topic>", "sqs", "<sqs>:q", attrs{"FilterPolicy": someFilter, "RedrivePolicy": redriveTo("<sqs>:dead")})
		in.ReturnSubscriptionArn = true
		sub := *do(e, e.sns.Subscribe, in).SubscriptionArn
		e.want(e.subscriptionAttributes(sub)["PendingConfirmation"], "false")
		e.equal(slices.Contains(e.listed("<topic>"), sub), true)
		for _, change := range [][2]string{
			{"FilterPolicyScope", "MessageBody"},
			{"FilterPolicy", nestedFilter},
			{"FilterPolicy", someFilter},
			{"FilterPolicyScope", "MessageAttributes"},
			{"FilterPolicy", "{}"},
		} {
			e.want(e.setSubscription(sub, change[0], change[1]), success)
		}
		e.must("SetSubscriptionAttributes", "AttributeName=RedrivePolicy&SubscriptionArn="+sub)
		got := e.subscriptionAttributes(sub)
		e.equal([]string{shown(got, "FilterPolicy"), shown(got, "FilterPolicyScope"), shown(got, "RedrivePolicy")}, []string{absent, absent, absent})
		e.must("Unsubscribe", "SubscriptionArn="+sub)
		e.wantCall("GetSubscriptionAttributes", "SubscriptionArn="+sub, noSubscription)

		email := e.must("Subscribe", "TopicArn=<topic>&Protocol=email&Endpoint=a@example.com&ReturnSubscriptionArn=true").text("SubscriptionArn")
		e.match(e.call("Unsubscribe", "SubscriptionArn="+email).outcome(), "400 InvalidParameter: .*Cannot unsubscribe a subscription that is pending confirmation")
	},
	"MassTransit": func(e *env, again bool) {
		e.wantTopic("t", again)
		topic := e.createTopic("t", nil)
		e.want(e.topicAttributes(topic)["TopicArn"], topic)
		if !again {
			e.subscribe(topic, "q", raw)
			e.createQueueFor("q", ofSNS, "ArnLike", `"`+topic+`"`)
			e.wantRawDelivery(topic, "q")
			return
		}
		// Its configuration has changed meanwhile.
		changed := attrs{"RawMessageDelivery": "true", "FilterPolicy": someFilter}
		e.match(try(e, e.sns.Subscribe, e.subscription(topic, "sqs", "<sqs>:q", changed)), "400 InvalidParameter: .*exists.*")
		sub := e.listed(topic)[0]
		e.want(e.subscriptionAttributes(sub)["Endpoint"], "<sqs>:q")
		e.want(e.setSubscription(sub, "FilterPolicy", someFilter), success)
		e.want(e.subscribe(topic, "q", changed), sub)
	},
	"NServiceBus": func(e *env, again bool) {
		e.wantTopic("Sales-OrderPlaced", again)
		topic := e.createTopic("Sales-OrderPlaced", nil)
		sub := e.subscribe(topic, "q", raw)
		e.createQueueFor("q", ofSNS, "ArnLike", `["<sns>:Sales-*","<sns>:Billing-*"]`)
		e.publishBatch(topic, "m")
		e.wantBodies("q", "m")
		e.equal(e.listed(topic), []string{sub})
	},
	"JustSaying": func(e *env, again bool) {
		e.wantTopic("t", again)
		topic := e.createTopic("t", nil)
		e.want(e.topicAttributes(topic)["TopicArn"], topic)
		sub := e.subscribe(topic, "q", nil)
		e.want(e.setSubscription(sub, "FilterPolicy", "{}"), success)
		e.want(e.setSubscription(sub, "RawMessageDelivery", "true"), success)
		e.must("TagResource", "ResourceArn="+topic+tags("team", ""))
		e.want(e.setTopic(topic, "Policy", defaultPolicyWith(
			`,{"Sid":"s","Effect":"Allow","Principal":{"AWS":["111111111111"]},"Action":"sns:Subscribe","Resource":"<topic>"}`)), success)
		e.createQueueFor("q", everybody, "ArnLike", `"<sns>:*"`)
		e.wantRawDelivery(topic, "q")
	},
	"Wolverine": func(e *env, again bool) {
		e.wantTopic("t", again)
		topic := e.createTopic("t", nil)
		e.equal(len(e.listed(topic)) == 1, again)
		e.connect(topic, "q", raw)
		e.wantRawDelivery(topic, "q")
	},
	"Brighter": func(e *env, again bool) {
		want := map[bool]string{false: noTopic, true: success}[again]
		e.wantCall("GetTopicAttributes", "TopicArn=<sns>:t", want)
		topic := e.createTopic("t", nil, tag("Source", "Brighter"))
		e.equal(len(e.listed(topic)) == 1, again)
		e.connect(topic, "q", raw)
		e.wantRawDelivery(topic, "q")
	},
	"Dapr": func(e *env, again bool) {
		topic := e.createTopic("t.fifo", byContent)
		e.want(topic, e.ownARN("t.fifo"))
		e.subscribe(topic, "q.fifo", nil)
		e.createQueueFor("q.fifo", ofSNS, "ArnEquals", `["`+topic+`"]`)
		message := map[bool]string{false: "first", true: "second"}[again]
		e.publish(topic, ordered(message, message, ""))
		got := e.receiveEnvelope("q.fifo")
		e.equal([]string{got.TopicARN, got.Message}, []string{topic, message})
	},
	"Watermill": func(e *env, again bool) {
		// The subscriber starts first, but only the publisher creates the topic.
		if !again {
			e.wantCall("Subscribe", "TopicArn=<sns>:t&Protocol=sqs&Endpoint=<sqs>:q", noTopic)
		}
		e.wantCall("Publish", "TopicArn=<sns>:t&Message=m", map[bool]string{false: noTopic, true: success}[again])
		topic := e.createTopic("t", nil)
		e.subscribe(topic, "q", raw)
		e.createQueueFor("q", ofSNS, "ArnEquals", `"`+topic+`"`)
		e.receive("q")
		e.wantRawDelivery(topic, "q")
	},
	"gocloud": func(e *env, _ bool) {
		e.connect("<topic>", "q", nil)
		e.publishBatch(e.expand("<topic>"), "m")
		got := e.receiveEnvelope("q")
		e.match(got.Type+" "+got.MessageID+" "+got.Timestamp+" "+got.TopicARN, "Notification "+uuidPattern+` \S+Z <topic>`)
	},
	"message-queue-toolkit": func(e *env, _ bool) {
		topic := e.createTopic("t", nil, tag("version", "1"))
		e.want(topic, e.ownARN("t"))
		e.match(e.call("CreateTopic", "Name=t"+tags("owner", "new")).outcome(), ".*already exists with different tags")
		e.must("TagResource", "ResourceArn="+topic+tags("stage", "test"))
		e.want(e.setTopic(topic, "Policy", `{"Version":"2012-10-17","Id":"__default_policy_ID","Statement":[{"Sid":"AllowSQSSubscription",`+
			`"Effect":"Allow","Principal":{"AWS":"*"},"Action":["sns:Subscribe"],"Resource":"<topic>","Condition":{"StringLike":{"sns:Endpoint":"<sqs>:*"}}}]}`), success)
		e.createQueueFor("q", everybody, "ArnLike", `"<sns>:*"`)
		e.subscribe(topic, "q", attrs{"FilterPolicyScope": "MessageBody", "FilterPolicy": someFilter})
		e.match(try(e, e.sns.Subscribe, e.subscription(topic, "sqs", "<sqs>:q", attrs{"FilterPolicyScope": "MessageBody", "FilterPolicy": nestedFilter})),
			".*Subscription already exists with different attributes")
		e.publish(topic, text(`{"k":"v"}`))
		got := e.receiveEnvelope("q")
		e.equal(slices.Contains([]string{got.SignatureVersion, got.Signature, got.SigningCertURL, got.UnsubscribeURL}, ""), false)
	},
	"kombu": func(e *env, _ bool) {
		topic := e.createTopic("t", attrs{"FifoTopic": "false"})
		sub := e.subscribe(topic, "q", raw)
		e.createQueueFor("q", ofSNS, "ArnLike", `"`+topic+`"`)
		e.equal(e.listed(topic), []string{sub})
		e.wantRawDelivery(topic, "q")
	},
	"tomodachi": func(e *env, _ bool) {
		topic := e.createTopic("t", attrs{"KmsMasterKeyId": ""})
		e.want(topic, e.ownARN("t"))
		e.match(e.call("CreateTopic", "Name=t"+attributes("KmsMasterKeyId", "k")).outcome(), ".*Topic already exists with different attributes")
		e.want(e.setTopic(topic, "KmsMasterKeyId", ""), success)
		e.wantTopic("t", true)
		e.connect(topic, "q", attrs{"FilterPolicy": `{"k": ["v"]}`})
		e.publish(topic, withAttributes("m", "k String v"))
		e.want(e.receiveEnvelope("q").Message, "m")
	},
	"InitScript": func(e *env, _ bool) {
		e.connect(e.createTopic("t", nil), "q", raw)
		e.connect(e.createTopic("t.fifo", byContent), "q.fifo", nil)
		e.wantRawDelivery("<sns>:t", "q")
	},
}
