package attached_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

const subscribeFunction = "sns:Subscribe {'TopicArn':'$T:news','Protocol':'lambda','Endpoint':'arn:aws:lambda:eu-west-1:111111111111:function:f'}"

func TestForwardedPublishReachesQueuesInEveryStage(t *testing.T) {
	inEachStage(t, func(w *world, _ upstream.Stage) {
		w.app.must(publish("m"))
		w.wantCalls(sns.Publish)
		w.app.wantMessages("jobs", "m")
	})
}

func TestLocalTopicUsesTheConfigurationOfAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		setFilter := "sns:SetSubscriptionAttributes {'SubscriptionArn':'" + w.subscription + "','AttributeName':'FilterPolicy','AttributeValue':"
		w.direct.must(setFilter + `'{\'kind\':[\'a\']}'}`)
		w.goLocal()

		w.app.must(publish("filtered"))
		w.app.must(setFilter + "'{}'}")
		w.app.must(publish("delivered"))
		w.app.must("sns:Unsubscribe {'SubscriptionArn':'" + w.subscription + "'}")
		w.app.must(publish("unsubscribed"))
		w.wantCalls(sns.SetSubscriptionAttributes, sns.Unsubscribe)

		w.wantText(w.app.subscribe("news", "jobs"), w.direct.subscribe("news", "jobs"))
		w.fail(errDown)
		w.app.must(publish("again"))
		w.app.wantMessages("jobs", "delivered", "again")
	})
}

func TestSwitchNamesTheBlockers(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("dead", upstream.Local))
		w.app.subscribe("news", "dead")
		// The recent change must not hide these subscriptions from the switch.
		w.direct.must(subscribeFunction)
		w.direct.subscribe("news", "gone")
		w.direct.must("sns:Subscribe {'TopicArn':'$T:news','Protocol':'sqs','Endpoint':'arn:aws:sqs:eu-west-1:222222222222:theirs'}")
		_, err := w.SwitchTopic(w.Context(), operator, topic.Name{Namespace: home, Name: "news"}, upstream.SwitchParams{To: upstream.Local, Force: true})
		for _, want := range []string{"jobs is not local", "function:f", "222222222222:theirs", "gone, which does not exist", "policy of the queue dead"} {
			w.wantText(err, want)
		}
	})
}

func TestUnsubscribeRemovesABlocker(t *testing.T) {
	withAccount(t, func(w *world) {
		arn := member(w.app.must(subscribeFunction), "SubscriptionArn")
		w.app.must("sns:Unsubscribe {'SubscriptionArn':'" + arn + "'}")
		w.goLocal()
	})
}

func TestTopicReturnsToProxy(t *testing.T) {
	for name, breakCondition := range map[string]func(*world){
		"Subscribe": func(w *world) { w.app.must(subscribeFunction) },
		"NewQueue": func(w *world) {
			w.app.must("sqs:CreateQueue {'QueueName':'new'}")
			w.app.subscribe("news", "new")
		},
		"Sync": func(w *world) {
			w.direct.must(subscribeFunction)
			w.awaitSync()
		},
		"UnknownConditionKey": func(w *world) { // no sync runs before the publish
			w.app.must(setOnJobs(strings.Replace(admitsTopics, "SourceAccount", "SourceOrgID", 1)))
		},
		"FailedImport": func(w *world) {
			denial := strings.Replace(denies(`'Bool':{'aws:New':'false'}`), "sqs:SendMessage", "sns:Publish", 1)
			w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy'," + strings.Replace(policyOf(denial), "Policy", "AttributeValue", 1) + "}")
			w.awaitSync()
			w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy','AttributeValue':'" + publicPolicy + "'}")
			w.awaitSync()
		},
		"Rollback": func(w *world) { w.must(w.switchQueue("jobs", upstream.Proxy)) },
	} {
		t.Run(name, func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.goLocal()
				other := w.start()

				breakCondition(w)
				w.aws.TakeCalls()
				other.app.must(publish("m"))
				w.wantCalls(sns.Publish)
				synctest.Wait()

				// Either node may have reverted the topic, and the model store does not notify the other node.
				w.wantText(append(w.Problems(), other.Problems()...), "The topic news has returned to proxy")
				w.must(w.switchTopic("news", upstream.Proxy))
				w.wantNoProblems()
			})
		})
	}
}

func TestPublishDetectsARollback(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		_, err := w.upstreams.Switch(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Pull})
		w.must(err)
		w.app.must(publish("m"))
		w.wantCalls(sns.Publish)
		w.must(w.switchQueue("jobs", upstream.Local))
		w.wantText(w.status().Topics[0].Stage, "proxy")
		w.app.wantMessages("jobs", "m")
	})
}

func TestForwardedPublishReachesKeptSubscriptions(t *testing.T) {
	unsubscribe := func(w *world) { w.direct.must("sns:Unsubscribe {'SubscriptionArn':'" + w.subscription + "'}") }
	for missing, remove := range map[string]func(*world){
		"the subscription of jobs": unsubscribe,
		"the queue itself":         func(w *world) { w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}") },
		"on AWS: the subscription": func(w *world) { // the topic has already returned to proxy
			w.awaitSync()
			unsubscribe(w)
		},
	} {
		t.Run(missing, func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.goLocal()
				w.direct.must("sqs:CreateQueue {'QueueName':'renamed'}")
				w.direct.subscribe("news", "renamed")
				remove(w)
				w.awaitSync()
				w.wantText(w.Problems(), missing)

				w.app.must(publish("1"))
				w.app.must("sns:PublishBatch {'TopicArn':'$T:news','PublishBatchRequestEntries':[{'Id':'a','Message':''},{'Id':'b','Message':'2'}]}")
				w.fail(errDown, sns.Publish)
				w.app.wantError(publish("rejected"), "503")
				w.aws.SetHook(nil)
				w.app.wantMessages("jobs", "1", "2")

				_, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Proxy, Force: true})
				w.must(err)
				w.app.must(publish("3"))
				w.app.must("sqs:ReceiveMessage {'QueueUrl':'jobs','WaitTimeSeconds':20}", "'Body':'3'")
				w.direct.wantMessages("renamed", "1", "2", "3")
			})
		})
	}
}

func TestKeptSubscriptionEndsWhenTheRemovalIsAccepted(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must("sns:Unsubscribe {'SubscriptionArn':'" + w.subscription + "'}")
		w.awaitSync()

		w.must(w.switchQueue("jobs", upstream.Proxy))
		w.awaitSync()
		w.app.must(publish("kept"))
		w.wantText(w.status().Topics[0].Next, "--to proxy --accept-removals")

		w.must(w.acceptRemovals(upstream.TopicResource, "news", upstream.Proxy))
		w.app.must(publish("removed"))
		w.direct.wantMessages("jobs", "kept")
	})
}

func TestPublishFailsIfAWSLacksTheTopic(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must("sns:DeleteTopic {'TopicArn':'$T:news'}")
		w.awaitSync()
		w.wantText(w.switchTopic("news", upstream.Proxy), "deleted on AWS")
		w.wantText(w.switchQueue("jobs", upstream.Proxy), "deleted on AWS")
		_, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Proxy, Force: true})
		w.must(err)
		w.app.wantError(publish("m"), "503", "deleted on AWS")
	})
}

func TestDeniedPublishIsRetryable(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(&attached.DeniedError{})
		w.app.wantError(publish("m"), "503", "sns:Publish")
		w.app.wantError("sns:DeleteTopic {'TopicArn':'$T:news'}", "403 AuthorizationError", "sns:DeleteTopic")
		w.aws.SetHook(nil)
		w.awaitSync()
		w.wantText(w.status().Topics[0].Blockers, "AWS denied sns:Publish")
		w.app.must(publish("m"))
		w.wantNoProblems()
	})
}

func TestFIFOTopicNeedsPausedSendersAndRollsBackInOrder(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sqs:CreateQueue {'QueueName':'a.fifo','Attributes':{'FifoQueue':'true'," + admitsTopics + "}}")
		w.app.must("sns:CreateTopic {'Name':'a.fifo','Attributes':{'FifoTopic':'true','ContentBasedDeduplication':'true'}}")
		w.app.subscribe("a.fifo", "a.fifo")
		w.awaitSync()
		name := engine.QueueName{Namespace: home, Name: "a.fifo"}
		paused := upstream.SwitchParams{To: upstream.Local, SendersPaused: true}
		const publish = "sns:Publish {'TopicArn':'$T:a.fifo','MessageGroupId':'g','Message':"

		w.app.must(publish + "'1'}")
		w.must(w.switchQueue("a.fifo", upstream.Pull))
		_, err := w.SwitchQueue(w.Context(), operator, name, paused)
		w.must(err)
		time.Sleep(time.Second)

		_, err = w.SwitchTopic(w.Context(), operator, topic.Name(name), upstream.SwitchParams{To: upstream.Local, Force: true})
		w.wantText(err, "--senders-paused")
		_, err = w.SwitchTopic(w.Context(), operator, topic.Name(name), paused)
		w.must(err)
		w.app.must(publish + "'2'}")
		w.wantText(w.status().Topics[0].Stage, "local")

		w.must(w.switchQueue("a.fifo", upstream.Proxy))
		w.app.must(publish + "'3'}")
		w.app.wantMessages("a.fifo", "1", "2", "3")
	})
}

func TestRollbackOfATopicDuringAnOutageNeedsForce(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()

		for _, failing := range []protocol.Operation{sns.GetTopicAttributes, sns.PublishBatch} {
			for _, err := range []error{errDown, &attached.DeniedError{}} {
				w.fail(err, failing)
				w.wantText(w.switchTopic("news", upstream.Proxy), "sends then fail")
				w.wantText(w.switchQueue("jobs", upstream.Pull), "includes the topic news")
			}
		}

		w.fail(errDown)
		w.app.must(publish("a"))
		_, err := w.SwitchTopic(w.Context(), operator, topic.Name{Namespace: home, Name: "news"}, upstream.SwitchParams{To: upstream.Proxy, Force: true})
		w.must(err)
	})
}

func TestArchiveKeepsATopicOnAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.direct.must(`sns:CreateTopic {'Name':'a.fifo','Attributes':{'FifoTopic':'true','ArchivePolicy':'{\'MessageRetentionPeriod\':1}'}}`)
		w.app.must("sns:Publish {'TopicArn':'$T:a.fifo','MessageGroupId':'g','MessageDeduplicationId':'d','Message':'m'}")
		w.wantText(w.switchTopic("a.fifo", upstream.Local), "ArchivePolicy")
	})
}

func TestAlarmsAndTheConsolePublishToAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		g, err := w.topics.Open(w.Context(), operator, engine.ActionSend, topic.Name{Namespace: home, Name: "news"})
		w.must(err)
		_, err = g.PublishOne(w.Context(), topic.Message{Body: "alarm", Attributes: []engine.Attribute{{Name: "a", Type: "String", Value: []byte("b")}}}, nil)
		w.must(err)
		w.direct.must("sqs:ReceiveMessage {'QueueUrl':'jobs','MessageAttributeNames':['All']}", "alarm", "'StringValue':'b'")
	})
}
