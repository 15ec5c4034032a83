package attached_test

import (
	"sync"
	"testing"
	"time"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sqs"
)

func TestPeriodicSyncFollowsAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.direct.must("sqs:CreateQueue {'QueueName':'new'}")
		w.direct.must(setOnJobs("'VisibilityTimeout':'99','Policy':'','RedrivePolicy':''"))
		w.direct.must("sqs:UntagQueue {'QueueUrl':'jobs','TagKeys':['team']}")
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
		w.direct.must("sns:DeleteTopic {'TopicArn':'$T:news'}")
		w.direct.must("sns:CreateTopic {'Name':'weather'}")

		w.awaitSync()
		w.wantOnlyReads()

		w.app.must("sqs:ListQueues {}", "new", "!dead")
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'", "!Policy")
		w.app.must("sqs:ListQueueTags {'QueueUrl':'jobs'}", "!team")
		w.wantText(w.status().Topics[0].Topic.Name, "weather")
		w.wantNoProblems()
	})
}

func TestOneNodeSyncsAtFiveCallsPerSecond(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.Nodes = func() int { return 2 }
		w.attach()
		time.Sleep(time.Second)
		w.start()

		var mu sync.Mutex
		var last time.Time
		w.aws.SetHook(func(_ protocol.Call, isResponse bool) error {
			mu.Lock()
			defer mu.Unlock()
			if gap := time.Since(last); gap < 200*time.Millisecond && !isResponse {
				w.Errorf("got two calls within %s, want at least 200ms", gap)
			}
			last = time.Now()
			return nil
		})

		const callsPerSync = 2 + 2*2 + 5
		time.Sleep(90 * time.Second)
		if got := len(w.aws.TakeCalls()); got != callsPerSync {
			w.Errorf("got %d calls, want %d", got, callsPerSync)
		}

		w.upstreams.Close()
		w.awaitSync()
		if len(w.aws.TakeCalls()) == 0 {
			w.Error("got no calls to AWS after the first node stopped, want the other node to take over the sync")
		}
	})
}

func TestCallImportsWhatItNames(t *testing.T) {
	withAccount(t, func(w *world) {
		for _, name := range []string{"sent", "declared", "target"} {
			w.direct.must("sqs:CreateQueue {'QueueName':'" + name + "','Attributes':{'VisibilityTimeout':'99'}}")
		}
		w.direct.must("sns:CreateTopic {'Name':'weather'}")
		w.direct.must(setOnJobs("'VisibilityTimeout':'99'"))

		w.app.must(send("sent", "m"))
		w.direct.wantMessages("sent", "m")
		w.app.must("sqs:CreateQueue {'QueueName':'declared'}")
		w.app.wantAttributes("declared", "'VisibilityTimeout':'99'")
		w.app.must("sqs:CreateQueue {'QueueName':'jobs','Attributes':{'VisibilityTimeout':'99'}}")
		w.app.must(setOnJobs(`'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:target\',\'maxReceiveCount\':3}'`))
		w.app.must("sns:Publish {'TopicArn':'$T:weather','Message':'m'}")

		w.app.wantError(send("none", "m"), "QueueDoesNotExist")
		w.app.wantError("sns:GetTopicAttributes {'TopicArn':'$T:none'}", "404")
		w.fail(errDown)
		w.app.wantError(send("none", "m"), "503")
	})
}

func TestForwardSwitchSyncsFirst(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(errDown)
		w.wantText(w.switchQueue("jobs", upstream.Pull), "cannot be reached")
		w.aws.SetHook(nil)
		w.direct.must(setOnJobs("'VisibilityTimeout':'99'"))
		w.must(w.switchQueue("jobs", upstream.Pull))
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'")
		w.fail(errDown)
		w.must(w.switchQueue("jobs", upstream.Local))
		w.must(w.switchQueue("jobs", upstream.Proxy))
	})
}

func TestFailedImportIsReported(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.Strict = true
		w.direct.must(setOnJobs("'SqsManagedSseEnabled':'false'"))
		w.attach()
		w.wantText(w.Problems(), "The queue jobs cannot be imported from AWS: The server runs with --strict")
		w.wantText(w.status().NotImported, "jobs")
		w.app.wantError(send("jobs", "m"), "503", "--strict")
		w.direct.must(setOnJobs("'SqsManagedSseEnabled':'true'"))
		w.app.must(send("jobs", "m"))
		w.wantNoProblems()
	})
}

func TestFailedSyncRemovesNothing(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(errDown)
		w.awaitSync()
		w.wantText(w.Problems(), "cannot be synced")

		w.fail(&attached.DeniedError{}, sqs.ListQueueTags)
		w.awaitSync()
		w.wantText(w.Problems(), "AWS denied sqs:ListQueueTags")
		w.app.must(send("jobs", "m"))

		w.aws.SetHook(nil)
		w.awaitSync()
		w.wantNoProblems()
	})
}

func TestFailedAttemptsDoNotCountAsTheLastSync(t *testing.T) {
	withAccount(t, func(w *world) {
		w.awaitSync()
		want := w.status().Account.LastSuccessfulSync()

		w.fail(errDown)
		time.Sleep(10 * time.Minute)
		if got := w.status().Account.LastSuccessfulSync(); !got.Equal(want) {
			t.Errorf("LastSuccessfulSync() = %v while AWS is down, want %v", got, want)
		}

		w.aws.SetHook(nil)
		w.awaitSync()
		if got := time.Since(w.status().Account.LastSuccessfulSync()); got > 150*time.Second {
			t.Errorf("the last successful sync was %v ago after AWS has recovered, want at most 150s", got)
		}
	})
}

func TestStaleReadsUndoNoChangeForAMinute(t *testing.T) {
	withAccount(t, func(w *world) {
		time.Sleep(30 * time.Second)
		w.app.must(setOnJobs("'VisibilityTimeout':'99'"))
		w.app.must("sqs:CreateQueue {'QueueName':'new'}")
		w.app.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
		w.app.subscribe("news", "new")

		// Undoing the changes on AWS makes its reads look stale.
		w.direct.must(setOnJobs("'VisibilityTimeout':'45'"))
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'new'}")
		w.direct.must("sqs:CreateQueue {'QueueName':'dead'}")
		w.direct.must("sns:Unsubscribe {'SubscriptionArn':'" + w.direct.subscribe("news", "new") + "'}")

		time.Sleep(59 * time.Second)
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'")
		w.app.must("sqs:ListQueues {}", "new", "!dead")
		w.wantText(w.status().Topics[0].Blockers, "The queue new is not local")

		w.awaitSync()
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'45'")
		w.app.must("sqs:ListQueues {}", "!new", "dead")
	})
}

func TestRepeatedDeclarationsDoNotDelayTheSync(t *testing.T) {
	withAccount(t, func(w *world) {
		w.direct.must(setOnJobs("'VisibilityTimeout':'99'"))
		for range 8 {
			w.app.must("sqs:CreateQueue {'QueueName':'jobs'}")
			w.app.must(setOnJobs(admitsTopics))
			time.Sleep(10 * time.Second)
		}
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'")
	})
}

func TestSyncKeepsThePoliciesOfASwitchedQueue(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must(setOnJobs("'VisibilityTimeout':'99','Policy':'','RedrivePolicy':''"))
		w.awaitSync()
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'", "'Policy'", "RedrivePolicy")
		w.wantText(w.Problems(), "its policy, its redrive policy")
		w.must(w.acceptRemovals(upstream.QueueResource, "jobs", upstream.Local))
		w.app.wantAttributes("jobs", "!Policy")
		w.wantNoProblems()
	})
}

func TestRepeatedSwitchKeepsWhatAWSHasRemoved(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must("sns:DeleteTopic {'TopicArn':'$T:news'}")
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.awaitSync()

		done, err := w.SwitchQueue(w.Context(), operator, engine.QueueName{Namespace: home, Name: "jobs"}, upstream.SwitchParams{To: upstream.Local, Force: true})
		w.must(err)
		w.wantText(done.Findings, "add --accept-removals")
		w.must(w.switchTopic("news", upstream.Local))

		w.app.must(publish("m"))
		w.app.wantMessages("jobs", "m")
	})
}

func TestPauseOutlastsASyncThatMissesTheQueue(t *testing.T) {
	withAccount(t, func(w *world) {
		g, err := w.engine.Open(w.Context(), operator, engine.ActionPause, engine.QueueName{Namespace: home, Name: "jobs"})
		w.must(err)
		w.must(g.Update(w.Context(), engine.KeepModified, func(q *engine.Queue) error {
			q.Paused = true
			return nil
		}))

		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.awaitSync()
		w.wantText(w.Problems(), "the queue itself")
		w.direct.must("sqs:CreateQueue {'QueueName':'jobs'}")
		w.awaitSync()

		w.direct.must(send("jobs", "m"))
		w.app.wantMessages("jobs")
		w.direct.wantMessages("jobs", "m")
	})
}

func TestCleaningUpAWSLosesNoMessage(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must("sns:DeleteTopic {'TopicArn':'$T:news'}")
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.awaitSync()

		w.wantText(w.Problems(), "Accepting the removal deletes the local queue")
		w.app.must(publish("m"))
		w.wantText(w.acceptRemovals(upstream.QueueResource, "jobs", upstream.Local), "still holds messages")
		w.app.wantMessages("jobs", "m")

		w.must(w.acceptRemovals(upstream.QueueResource, "jobs", upstream.Local))
		w.must(w.acceptRemovals(upstream.TopicResource, "news", upstream.Local))
		w.app.wantError(send("jobs", "m"), "QueueDoesNotExist")
		w.app.wantError(publish("m"), "404")
		w.wantNoProblems()
		w.wantOnlyReads()
	})
}

func TestSyncKeepsAQueueInProxyThatHoldsMessages(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Local))
		w.app.must(send("jobs", "kept"))
		w.must(w.switchQueue("jobs", upstream.Proxy))
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.awaitSync()
		w.wantText(w.Problems(), "the queue itself")
		w.app.must("sqs:ReceiveMessage {'QueueUrl':'jobs'}", "kept")
	})
}

// Replicas of an application that start together cause overlapping syncs.
func TestSlowSyncDoesNotUndoAFasterSync(t *testing.T) {
	withAccount(t, func(w *world) {
		for create, use := range map[string]string{
			"sqs:CreateQueue {'QueueName':'new'}": send("new", "m"),
			"sns:CreateTopic {'Name':'new'}":      "sns:Publish {'TopicArn':'$T:new','Message':'m'}",
		} {
			w.aws.SetHook(func(_ protocol.Call, isResponse bool) error {
				if isResponse { // the slow sync is about to learn that the resource does not exist
					w.aws.SetHook(nil)
					w.direct.must(create)
					w.app.must(use)
				}
				return nil
			})
			w.app.must(use)
		}
	})
}
