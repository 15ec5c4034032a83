package attached_test

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/compat/attached/attachedtest"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

var jobs = engine.QueueName{Namespace: home, Name: "jobs"}

func TestAttachImportsEverythingInProxy(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sqs:ListQueues {}", "http://queues/111111111111/dead", "/jobs")
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'45'", "sns.amazonaws.com", "$Q:dead")
		w.app.must("sqs:ListQueueTags {'QueueUrl':'jobs'}", "'team':'a'")
		w.app.must(send("jobs", "sent"))
		w.app.must(publish("published"))
		w.wantCalls(sns.Publish)
		w.direct.wantMessages("jobs", "sent", "published")
		w.wantNoProblems()
	})
}

func TestFailedAttachChangesNothing(t *testing.T) {
	for want, prepare := range map[string]func(*world){
		"it is unsafe":      func(w *world) { w.forbidden = "it is unsafe" },
		"cannot be reached": func(w *world) { w.fail(errDown) },
		"queues: 1":         func(w *world) { w.start().app.must("sqs:CreateQueue {'QueueName':'old'}") },
		"topics: 1":         func(w *world) { w.start().app.must("sns:CreateTopic {'Name':'old'}") },
		"--account 222222222222": func(w *world) {
			w.aws = attachedtest.New(w, w.messages.Engine, engine.Namespace{Account: "222222222222", Region: home.Region})
		},
	} {
		t.Run(want, func(t *testing.T) {
			inWorld(t, func(w *world) {
				prepare(w)
				w.node = w.start()
				w.wantText(w.Attach(w.Context(), operator, address), want)
				if w.status().Account.Exists() {
					w.Error("the account is attached after a failed Attach, want no account")
				}
			})
		})
	}
}

// The command takes its region from the operator's AWS profile, so the server's region is usually the right one.
func TestAttachInAnotherRegionSuggestsTheServersRegion(t *testing.T) {
	inWorld(t, func(w *world) {
		other := address
		other.Region = "ap-south-1"
		w.wantText(w.start().Attach(w.Context(), operator, other), "--region "+home.Region+" to this command")
	})
}

func TestAttachToleratesMissingSNS(t *testing.T) {
	inWorld(t, func(w *world) {
		w.fail(protocol.UnknownOperation.New("No such action."), sns.ListTopics)
		w.attach()
		w.app.must("sqs:ListQueues {}", "jobs")
		w.wantText(w.status().Account.TopicsError, "No such action")
		w.wantNoProblems()
	})
}

func TestThrottledAttachImportsEveryTopic(t *testing.T) {
	inWorld(t, func(w *world) {
		const topics, readsPerSecond = 60, 30
		for i := range topics - 1 {
			name := fmt.Sprint("topic", i)
			w.direct.must("sns:CreateTopic {'Name':'" + name + "'}")
			w.direct.subscribe(name, "jobs")
		}

		var mu sync.Mutex
		reads := map[int64]int{}
		throttled := protocol.Kind{QueryCode: "Throttling", Status: 400}
		w.aws.SetHook(func(_ protocol.Call, isResponse bool) error {
			if isResponse {
				return nil
			}
			mu.Lock()
			defer mu.Unlock()
			second := time.Now().Unix()
			if reads[second]++; reads[second] > readsPerSecond {
				return throttled.New("Rate exceeded")
			}
			return nil
		})

		w.attach()
		if got := len(w.status().Topics); got != topics {
			w.Errorf("Attach imported %d topics, want %d", got, topics)
		}
		w.wantNoProblems()
	})
}

func TestSecondAttachChangesOnlyTheProfile(t *testing.T) {
	withAccount(t, func(w *world) {
		changed := address
		changed.Profile = "rotated"
		w.must(w.Attach(w.Context(), operator, changed))
		w.wantText(w.upstreams.All()[0].Profile, "rotated")
		changed.Endpoint = "https://example.com"
		w.wantText(w.Attach(w.Context(), operator, changed), "already attached")
	})
}

func TestUnusableAccountIsNeverCalled(t *testing.T) {
	for want, prepare := range map[string]func(*world){
		"it is unsafe": func(w *world) { w.forbidden = "it is unsafe" },
		"queues migrate resume": func(w *world) {
			_, err := upstream.PauseRestored(w.Context(), w.engine)
			w.must(err)
		},
		"newer version": func(w *world) {
			records, err := engine.AllRecords(w.Context(), w.engine, engine.UpstreamAccountRecord)
			w.must(err)
			records[0].Value = append([]byte(`{"future":1,`), records[0].Value[1:]...)
			_, err = w.engine.PutRecord(w.Context(), records[0])
			w.must(err)
		},
	} {
		t.Run(want, func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.upstreams.Close()
				prepare(w)
				w.node = w.start()

				for _, call := range callsOn("dead", "news", w.subscription) {
					w.app.wantError(call)
				}
				w.app.wantError(publish("m"), "503", want)
				w.awaitSync()
				w.wantCalls()
				w.wantText(w.Problems(), want)

				_, err := w.checkAndDetach(true)
				w.must(err)
			})
		})
	}
}

func TestResumeCatchesUpWithAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		w.upstreams.Close()
		_, err := upstream.PauseRestored(w.Context(), w.engine)
		w.must(err)
		w.direct.must(setOnJobs("'VisibilityTimeout':'99'"))

		w.node = w.start()
		w.must(w.Resume(w.Context(), operator))
		w.wantOnlyReads()
		w.app.wantAttributes("jobs", "'VisibilityTimeout':'99'")
		w.app.must(send("jobs", "m"))
	})
}

func TestDetachTransfersOwnership(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must("sns:CreateTopic {'Name':'behind'}")

		w.goLocal()
		w.wantText(w.upstreams.Remove(w.Context(), operator, jobs, true), "belongs to the attached AWS account")
		_, err := w.checkAndDetach(false)
		w.wantText(err, "still in the stage proxy: behind.")

		done, err := w.checkAndDetach(true)
		if err != nil || !slices.Equal(done.RemovedTopics, []string{"behind"}) {
			w.Fatalf("Detach(force) = %+v, %v; want the removal of behind", done, err)
		}
		w.wantOnlyReads()

		w.app.must("sns:ListTopics {}", "news", "!behind")
		w.app.must("sns:GetSubscriptionAttributes {'SubscriptionArn':'" + w.subscription + "'}")
		w.app.must(setOnJobs("'VisibilityTimeout':'99'"))

		w.app.must(publish("local"))
		w.direct.must(send("jobs", "pulled"))
		w.awaitSync()
		w.app.wantMessages("jobs", "local", "pulled")

		w.must(w.upstreams.Remove(w.Context(), operator, jobs, true))
		w.app.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
		w.wantCalls()
	})
}

func TestStatusLeadsThroughTheMigration(t *testing.T) {
	withAccount(t, func(w *world) {
		q, err := w.engine.LookupName(w.Context(), jobs)
		w.must(err)
		wantNext := func(want ...string) {
			w.Helper()
			s := w.status()
			if got := []string{s.Queues[q.ID].Next, s.Topics[0].Next, s.Next}; !slices.Equal(got, want) {
				w.Errorf("got the commands %q, want %q", got, want)
			}
		}

		wantNext("queues migrate switch jobs --to local", "", "")
		w.must(w.switchQueue("jobs", upstream.Pull))
		wantNext("queues migrate switch jobs --to local", "", "")
		w.must(w.switchQueue("jobs", upstream.Local))
		wantNext("", "queues migrate switch --topic news --to local", "")
		w.must(w.switchTopic("news", upstream.Local))
		wantNext("", "", "")
		w.must(w.switchQueue("dead", upstream.Local))
		wantNext("", "", "queues migrate detach")
	})
}

// Sends and publishes succeed while they go to AWS, and would all fail after the switch.
func TestUnusableKeyPreventsTheSwitchToLocal(t *testing.T) {
	inWorld(t, func(w *world) {
		var isDisabled atomic.Bool
		w.options.Encrypts = func(*engine.Queue) (bool, error) {
			if isDisabled.Load() {
				return false, errors.New("the key is disabled")
			}
			return true, nil
		}

		w.attach()
		w.must(w.switchQueue("jobs", upstream.Pull))

		isDisabled.Store(true)
		w.wantText(w.status().Queues, "cannot encrypt")
		w.wantText(w.switchQueue("jobs", upstream.Local), "cannot encrypt")

		isDisabled.Store(false)
		w.must(w.switchQueue("jobs", upstream.Local))
		w.goLocal()

		isDisabled.Store(true)
		w.app.must(publish("m"))
		w.wantText(w.status().Topics[0].Stage, "proxy")
		w.wantText(w.status().Queues, "switch jobs --to proxy")
		w.awaitSync()
		w.wantText(w.Problems(), "queue jobs can fail. This server cannot encrypt")
		w.wantText(w.switchTopic("news", upstream.Local), "cannot encrypt")

		w.must(w.switchQueue("jobs", upstream.Proxy))
		w.app.must("sqs:ReceiveMessage {'QueueUrl':'jobs','WaitTimeSeconds':20}", "'Body':'m'")
	})
}

func TestSubscriberThatStrictRejectsMissesNoPublish(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.Strict = true
		// This keeps the statement of the default policy, whose Principal is "*".
		w.direct.must("sns:AddPermission {'TopicArn':'$T:news','Label':'a','AWSAccountId':['222222222222'],'ActionName':['Publish']}")
		w.attach()
		w.goLocal()

		w.direct.must("sqs:CreateQueue {'QueueName':'old','Attributes':{'SqsManagedSseEnabled':'false'," + admitsTopics + "}}")
		w.direct.subscribe("news", "old")
		w.awaitSync()
		w.wantText(w.Problems(), "--strict")
		w.app.wantError(send("old", "m"), "503", "--strict")
		w.wantOnlyReads()

		w.app.must(publish("m"))
		w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'old','Attributes':{'SqsManagedSseEnabled':'true'}}")
		w.app.wantMessages("old", "m")
		w.app.wantMessages("jobs", "m")
	})
}
