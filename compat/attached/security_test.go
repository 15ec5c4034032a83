package attached_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"queues/compat"
	"queues/compat/attached/attachedtest"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

const otherID = "0c5c5d0e-0000-4000-8000-000000000000"

// callsOn returns a valid call of each action that can reach AWS. The destructive calls are last.
func callsOn(queue, topic, subscription string) []string {
	q := "{'QueueUrl':'" + queue + "'"
	t := "{'TopicArn':'$T:" + topic + "'"
	tagged := "{'ResourceArn':'$T:" + topic + "'"
	s := "{'SubscriptionArn':'" + subscription + "'"
	handle := base64.StdEncoding.EncodeToString([]byte(expand("{'taskId':'" + otherID + "','sourceArn':'$Q:" + queue + "'}")))
	return []string{
		"sqs:CreateQueue {'QueueName':'" + queue + "'}",
		"sqs:SetQueueAttributes " + q + ",'Attributes':{'DelaySeconds':'1'}}",
		"sqs:TagQueue " + q + ",'Tags':{'a':'b'}}",
		"sqs:UntagQueue " + q + ",'TagKeys':['a']}",
		"sqs:AddPermission " + q + ",'Label':'l','AWSAccountIds':['222222222222'],'Actions':['SendMessage']}",
		"sqs:RemovePermission " + q + ",'Label':'l'}",
		"sqs:StartMessageMoveTask {'SourceArn':'$Q:" + queue + "'}",
		"sqs:ListMessageMoveTasks {'SourceArn':'$Q:" + queue + "'}",
		"sqs:CancelMessageMoveTask {'TaskHandle':'" + handle + "'}",
		"sns:CreateTopic {'Name':'" + topic + "'}",
		"sns:Publish " + t + ",'Message':'m'}",
		"sns:PublishBatch " + t + ",'PublishBatchRequestEntries':[{'Id':'a','Message':'m'}]}",
		"sns:SetTopicAttributes " + t + ",'AttributeName':'DisplayName','AttributeValue':'d'}",
		"sns:AddPermission " + t + ",'Label':'l','AWSAccountId':['222222222222'],'ActionName':['Publish']}",
		"sns:RemovePermission " + t + ",'Label':'l'}",
		"sns:TagResource " + tagged + ",'Tags':[{'Key':'a','Value':'b'}]}",
		"sns:UntagResource " + tagged + ",'TagKeys':['a']}",
		"sns:ListTagsForResource " + tagged + "}",
		"sns:GetTopicAttributes " + t + "}",
		"sns:ListSubscriptionsByTopic " + t + "}",
		"sns:ListSubscriptions {}",
		"sns:ListTopics {}",
		"sns:Subscribe " + t + ",'Protocol':'email','Endpoint':'a@example.com'}",
		"sns:ConfirmSubscription " + t + ",'Token':'abc'}",
		"sns:GetSubscriptionAttributes " + s + "}",
		"sns:SetSubscriptionAttributes " + s + ",'AttributeName':'RawMessageDelivery','AttributeValue':'false'}",
		"sns:Unsubscribe " + s + "}",
		"sns:DeleteTopic " + t + "}",
		"sqs:PurgeQueue " + q + "}",
		"sqs:DeleteQueue " + q + "}",
	}
}

// except returns a client that has every permission but one.
func (w *world) except(action, resource string) client {
	return w.client(w.T, w.user(`{'Effect':'Allow','Action':'*','Resource':'*'},{'Effect':'Deny','Action':'`+action+`','Resource':'`+resource+`'}`))
}

func TestAuthorizedCallIsForwardedExactlyOnce(t *testing.T) {
	withAccount(t, func(w *world) {
		calls := callsOn("dead", "news", w.subscription)
		for _, call := range calls {
			action := strings.Fields(call)[0]
			response, ok := w.app.call(call)
			hasInventedToken := action == "sqs:CancelMessageMoveTask" || action == "sns:ConfirmSubscription"
			if hasInventedToken && ok {
				w.Errorf("%s = %s, want an error for the invented token", action, response)
			}
			if !hasInventedToken && !ok {
				w.Errorf("%s = %s, want success", action, response)
			}
			w.wantCalls(protocol.Operation(action[len("sqs:"):]))
		}

		for _, op := range sns.Service.OperationNames() {
			w.wantText(calls, "sns:"+string(op)+" ")
		}
	})
}

func TestDeniedCallerCausesNoCallToAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.messages.SetHook(func(action upstream.Action, _ bool) error {
			w.Errorf("got the call %s to AWS, want no call", action)
			return nil
		})

		permissionOf := strings.NewReplacer("PublishBatch", "Publish", "ConfirmSubscription", "Subscribe").Replace
		for _, calls := range [][]string{
			callsOn("dead", "news", w.subscription),
			callsOn("dead", "news", "$T:news:"+otherID),
			callsOn("unknown", "unknown", "$T:unknown:"+otherID),
			{send("jobs", "m"), send("unknown", "m"), "sqs:ReceiveMessage {'QueueUrl':'unknown'}", "sqs:GetQueueUrl {'QueueName':'unknown'}"},
		} {
			for _, call := range calls {
				w.except(permissionOf(strings.Fields(call)[0]), "*").wantError(call, "403")
				w.wantCalls()
			}
		}
	})
}

func TestDeniedTargetCausesNoCallToAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sqs:CreateQueue {'QueueName':'other'}")
		w.aws.TakeCalls()

		c := w.except("*", "$Q:jobs*")
		for _, target := range []string{"$Q:jobs", "$Q:jobs-unknown"} {
			redrive := `'Attributes':{'RedrivePolicy':'{\'deadLetterTargetArn\':\'` + target + `\',\'maxReceiveCount\':3}'}}`
			ofSubscription := `'AttributeName':'RedrivePolicy','AttributeValue':'{\'deadLetterTargetArn\':\'` + target + `\'}'}`
			for _, call := range []string{
				"sqs:StartMessageMoveTask {'SourceArn':'$Q:dead'}",
				"sqs:StartMessageMoveTask {'SourceArn':'$Q:dead','DestinationArn':'" + target + "'}",
				"sqs:CreateQueue {'QueueName':'new'," + redrive,
				"sqs:SetQueueAttributes {'QueueUrl':'other'," + redrive,
				"sns:Subscribe {'TopicArn':'$T:news','Protocol':'sqs','Endpoint':'" + target + "'}",
				"sns:SetSubscriptionAttributes {'SubscriptionArn':'$T:news:" + otherID + "'," + ofSubscription,
			} {
				c.wantError(call, "403")
				w.wantCalls()
			}
		}
	})
}

func TestPublicPolicyAllowsNoAnonymousCall(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{'Policy':'" + publicPolicy + "'}}")
		w.app.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy','AttributeValue':'" + publicPolicy + "'}")
		w.aws.TakeCalls()
		anonymous := w.client(w.T, compat.Caller{Account: home.Account, Region: home.Region})
		anonymous.wantError(send("dead", "m"), "403")
		anonymous.wantError("sqs:ReceiveMessage {'QueueUrl':'dead'}", "403")
		for _, call := range callsOn("dead", "news", w.subscription) {
			anonymous.wantError(call, "403")
		}
		w.wantCalls()
	})
}

func TestPolicyOfUnknownResourceAppliesBeforeForwarding(t *testing.T) {
	withAccount(t, func(w *world) {
		denyAll := "'Attributes':{'Policy':'" + strings.Replace(publicPolicy, "Allow", "Deny", 1) + "'}}"
		w.direct.must("sqs:CreateQueue {'QueueName':'locked'," + denyAll)
		w.direct.must("sns:CreateTopic {'Name':'locked'," + denyAll)
		w.app.wantError("sqs:DeleteQueue {'QueueUrl':'locked'}", "403")
		w.app.wantError("sns:DeleteTopic {'TopicArn':'$T:locked'}", "403")
		w.wantOnlyReads()
	})
}

func TestStrictIsCheckedBeforeAWS(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.Strict = true
		w.attach()
		for _, call := range []string{
			"sqs:CreateQueue {'QueueName':'new','Attributes':{'SqsManagedSseEnabled':'false'}}",
			setOnJobs("'Policy':'" + publicPolicy + "'"),
			"sns:CreateTopic {'Name':'new','Attributes':{'Policy':'" + publicPolicy + "'}}",
			"sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy','AttributeValue':'" + publicPolicy + "'}",
		} {
			w.app.wantError(call, "--strict")
		}
		w.wantCalls()
	})
}

func TestAWSGetsOnlyTheAuthorizedQueues(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must(`sqs:SetQueueAttributes {'QueueUrl':'https://sqs.example.com/victim/jobs','Attributes':{` +
			`'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:victim\',\'deadLetterTargetArn\':\'$Q:dead\',\'maxReceiveCount\':4}'}}`)
		in := w.aws.TakeCalls()[0].Input.(*sqs.SetQueueAttributesInput)
		if got := *in.QueueURL + in.Attributes["RedrivePolicy"]; strings.Contains(got, "victim") {
			w.Errorf("AWS got %s, want only jobs and dead", got)
		}
	})
}

func TestOtherRegionsRejectNewResources(t *testing.T) {
	withAccount(t, func(w *world) {
		caller := w.user(`{'Effect':'Allow','Action':'*','Resource':'*'}`)
		caller.Region = "us-east-1"
		w.client(w.T, caller).wantError("sqs:CreateQueue {'QueueName':'new'}", "400", "another region")
		w.client(w.T, caller).wantError("sns:CreateTopic {'Name':'new'}", "400", "another region")
		w.wantCalls()
	})
}

func TestRegionThatIsNotAllowedIsNamed(t *testing.T) {
	withAccount(t, func(w *world) {
		w.engine.SetRegions([]string{home.Region})
		caller := w.user(allowsAll)
		caller.Region = "us-east-1"
		for _, call := range []string{"sqs:CreateQueue {'QueueName':'new'}", "sns:CreateTopic {'Name':'new'}", send("jobs", "m"), "sqs:ListQueues {}"} {
			w.client(w.T, caller).wantError(call, "400", "signed for the region us-east-1", "region is eu-west-1")
		}
		w.wantCalls()
	})
}

func TestNodeWithCredentialsOfAnotherAccountCreatesNothing(t *testing.T) {
	withAccount(t, func(w *world) {
		w.aws = attachedtest.New(w, w.messages.Engine, engine.Namespace{Account: "222222222222", Region: home.Region})
		misconfigured := w.start()
		misconfigured.app.wantError("sqs:CreateQueue {'QueueName':'new'}", "503", "222222222222")
		misconfigured.app.wantError("sns:CreateTopic {'Name':'news'}", "503", "222222222222")
		w.wantOnlyReads()
	})
}

func TestListsHideTheSecretsOfURLs(t *testing.T) {
	withAccount(t, func(w *world) {
		made := w.app.must("sns:Subscribe {'TopicArn':'$T:news','Protocol':'https','Endpoint':'https://example.com/secret','ReturnSubscriptionArn':true}")
		reader := w.client(w.T, w.user(`{'Effect':'Allow','Action':['sns:List*','sns:Get*'],'Resource':'*'}`))
		for _, call := range []string{
			"sns:ListSubscriptions {}",
			"sns:ListSubscriptionsByTopic {'TopicArn':'$T:news'}",
			"sns:GetSubscriptionAttributes {'SubscriptionArn':'" + member(made, "SubscriptionArn") + "'}",
		} {
			w.app.must(call, "/secret")
			reader.must(call, "example.com", "!secret")
		}
		w.wantText(w.status().Topics[0].Blockers, "subscriber https://example.com.")
	})
}

func TestOnlyOperatorsManageTheAccount(t *testing.T) {
	withAccount(t, func(w *world) {
		who := w.user(`{'Effect':'Allow','Action':'*','Resource':'*'}`).Who()
		toLocal := upstream.SwitchParams{To: upstream.Local}
		_, detachErr := w.CheckDetach(w.Context(), who, true)
		_, queueErr := w.SwitchQueue(w.Context(), who, engine.QueueName{Namespace: home, Name: "jobs"}, toLocal)
		_, topicErr := w.SwitchTopic(w.Context(), who, topic.Name{Namespace: home, Name: "news"}, toLocal)
		for _, err := range []error{w.Attach(w.Context(), who, address), w.Resume(w.Context(), who), detachErr, queueErr, topicErr} {
			w.wantText(err, "queue:Operate")
		}
		w.wantCalls()
	})
}
