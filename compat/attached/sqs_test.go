package attached_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"queues/compat"
	"queues/compat/attached"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sqs"
)

func inEachStage(t *testing.T, test func(*world, upstream.Stage)) {
	t.Parallel()
	for _, stage := range []upstream.Stage{upstream.Proxy, upstream.Pull, upstream.Local} {
		t.Run(string(stage), func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.must(w.switchQueue("jobs", stage))
				w.must(w.switchQueue("dead", stage))
				w.aws.TakeCalls()
				test(w, stage)
			})
		})
	}
}

func TestChangesApplyOnBothSides(t *testing.T) {
	inEachStage(t, func(w *world, _ upstream.Stage) {
		w.app.must(send("jobs", "m"))
		time.Sleep(time.Second)

		w.app.must(setOnJobs("'MessageRetentionPeriod':'600','RedrivePolicy':''"))
		w.app.must("sqs:PurgeQueue {'QueueUrl':'jobs'}")
		w.app.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
		w.wantCalls(sqs.SetQueueAttributes, sqs.PurgeQueue, sqs.DeleteQueue)
		w.app.must("sqs:CreateQueue {'QueueName':'new'}", "http://queues/111111111111/new")

		for _, side := range []client{w.app, w.direct} {
			side.wantAttributes("jobs", "'MessageRetentionPeriod':'600'", "!RedrivePolicy")
			side.wantMessages("jobs")
			side.must("sqs:ListQueues {}", "new", "!dead")
		}

		w.awaitSync()
		w.wantNoProblems()
	})
}

func TestFailureOnAWSChangesNothingLocally(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.app.must(send("jobs", "kept"))

		for want, err := range map[string]error{
			"503 ServiceUnavailable The upstream cannot be reached": errDown,
			"403 AccessDeniedException AWS denied sqs:ACTION ":      &attached.DeniedError{},
			"OverLimit Text of AWS":                                 sqs.OverLimit.New("Text of AWS"),
		} {
			w.fail(err)
			for _, call := range []string{setOnJobs("'VisibilityTimeout':'99'"), "sqs:PurgeQueue {'QueueUrl':'jobs'}", "sqs:DeleteQueue {'QueueUrl':'jobs'}"} {
				action := strings.Fields(call)[0][len("sqs:"):]
				w.app.wantError(call, strings.Replace(want, "ACTION", action, 1))
				w.wantCalls(protocol.Operation(action))
			}
		}

		w.app.wantAttributes("jobs", "'VisibilityTimeout':'45'")
		w.app.wantMessages("jobs", "kept")
	})
}

func TestChangeCompletesAfterTheCallerDisconnects(t *testing.T) {
	withAccount(t, func(w *world) {
		ctx, disconnect := context.WithCancel(w.Context())
		w.aws.SetHook(func(protocol.Call, bool) error {
			disconnect()
			return nil
		})
		_, err := w.app.do(ctx, sqs.Service, protocol.Call{Operation: sqs.DeleteQueue, Input: &sqs.DeleteQueueInput{QueueURL: new("jobs")}})
		w.must(err)
		w.app.must("sqs:ListQueues {}", "!jobs")
	})
}

func TestDeletionAppliesIfAWSLacksTheQueue(t *testing.T) {
	withAccount(t, func(w *world) {
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.app.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.app.must("sqs:ListQueues {}", "!jobs")
	})
}

func TestFailedLocalStepFallsBackToASync(t *testing.T) {
	withAccount(t, func(w *world) {
		// The local step fails because its dead-letter queue disappears during the call to AWS.
		w.aws.SetHook(func(call protocol.Call, isResponse bool) error {
			if call.Operation == sqs.CreateQueue && isResponse {
				w.app.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
			}
			return nil
		})
		w.app.must("sqs:CreateQueue {'QueueName':'new','Attributes':{"+redriveToDead+"}}", "http://queues/111111111111/new")
		w.app.wantAttributes("new", "$Q:dead")
	})
}

func TestFailedLocalStepAndSyncIs503(t *testing.T) {
	inWorld(t, func(w *world) {
		w.options.MaxQueues = 3
		w.attach()
		w.app.wantError("sqs:CreateQueue {'QueueName':'new'}", "503", "AWS has accepted the call")
		w.app.wantError(send("new", "m"), "503", "cannot be imported")
	})
}

func TestQueueWithoutItsRecordSendsToAWS(t *testing.T) {
	withAccount(t, func(w *world) {
		// This is the state after a crash between creating the queue and writing its upstream.
		w.direct.must("sqs:CreateQueue {'QueueName':'new'}")
		p := engine.CreateQueueParams{Name: engine.QueueName{Namespace: home, Name: "new"}, Settings: compat.DefaultSettings()}
		_, err := w.engine.CreateQueue(engine.Mirroring(w.Context()), operator, p)
		w.must(err)
		w.app.must(send("new", "m"))
		w.direct.wantMessages("new", "m")
	})
}

func TestPauseIsLocalAndSurvivesASync(t *testing.T) {
	withAccount(t, func(w *world) {
		_, _, err := compat.New(w.engine).Update(w.Context(), compat.Caller{Identity: operator.Identity}, jobs, compat.Update{Paused: new(true)})
		w.must(err)
		w.direct.must(setOnJobs("'VisibilityTimeout':'99'"))
		w.awaitSync()
		q, err := w.engine.LookupName(w.Context(), jobs)
		if err != nil || !q.Paused || q.VisibilityTimeout != 99*time.Second {
			w.Errorf("LookupName(jobs) = %+v, %v; want a paused queue with a visibility timeout of 99s", q, err)
		}
	})
}

func TestForceAcceptsTheRisksOfPulling(t *testing.T) {
	withAccount(t, func(w *world) {
		w.app.must(setOnJobs(strings.Replace(redriveToDead, ":3", ":1", 1)))
		w.app.must("sqs:CreateQueue {'QueueName':'slow.fifo','Attributes':{'FifoQueue':'true','DelaySeconds':'5'}}")
		next := map[string]string{"jobs": "jobs --to local --force", "slow.fifo": "slow.fifo --to pull --force"}
		for name, risk := range map[string]string{"jobs": "dead-letter a batch", "slow.fifo": "delayed twice"} {
			w.wantText(w.status().Queues, next[name])
			w.wantText(w.switchQueue(name, upstream.Pull), risk)
			done, err := w.SwitchQueue(w.Context(), operator, engine.QueueName{Namespace: home, Name: name}, upstream.SwitchParams{To: upstream.Pull, Force: true})
			w.must(err)
			w.wantText(done.Findings, risk)
		}
	})
}

func (w *world) deadLetter(body string) {
	w.Helper()
	w.app.must(send("jobs", body))
	for range 3 {
		w.app.must("sqs:ReceiveMessage {'QueueUrl':'jobs','WaitTimeSeconds':1,'VisibilityTimeout':0}", body)
	}
	w.app.wantMessages("jobs")
}

func TestRedriveWorksInEveryStage(t *testing.T) {
	inEachStage(t, func(w *world, stage upstream.Stage) {
		w.deadLetter("poison")
		w.app.must("sqs:StartMessageMoveTask {'SourceArn':'$Q:dead'}")
		w.app.wantMessages("jobs", "poison")
		w.app.must("sqs:ListMessageMoveTasks {'SourceArn':'$Q:dead'}", "'ApproximateNumberOfMessagesMoved':1")
		if stage != upstream.Proxy {
			w.wantCalls()
		}
	})
}

func TestRedriveAfterARollbackMovesBothSides(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Local))
		w.deadLetter("local")
		w.must(w.switchQueue("jobs", upstream.Proxy))
		time.Sleep(time.Minute) // for the pull's last polls
		w.deadLetter("remote")

		w.app.must("sqs:StartMessageMoveTask {'SourceArn':'$Q:dead'}")
		time.Sleep(time.Second)
		w.direct.wantMessages("jobs", "remote")
		w.app.wantMessages("jobs", "local")
		tasks := w.app.must("sqs:ListMessageMoveTasks {'SourceArn':'$Q:dead','MaxResults':10}")
		if got := strings.Count(tasks, "COMPLETED"); got != 2 {
			w.Errorf("got %s, want two completed tasks", tasks)
		}
	})
}

func TestCancelGoesToTheIssuerOfTheHandle(t *testing.T) {
	inEachStage(t, func(w *world, stage upstream.Stage) {
		for range 5 {
			w.app.must(send("dead", "m"))
		}
		time.Sleep(time.Second)
		started := w.app.must("sqs:StartMessageMoveTask {'SourceArn':'$Q:dead','DestinationArn':'$Q:jobs','MaxNumberOfMessagesPerSecond':1}")
		w.app.must("sqs:CancelMessageMoveTask {'TaskHandle':'" + member(started, "TaskHandle") + "'}")
		if stage == upstream.Proxy {
			w.wantCalls(sqs.StartMessageMoveTask, sqs.CancelMessageMoveTask)
		} else {
			w.wantCalls()
		}
	})
}
