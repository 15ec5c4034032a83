package attached_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"queues/compat/attached"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

func (w *world) detach(force bool) error {
	_, err := w.checkAndDetach(force)
	return err
}

// S3 may publish to the topic on AWS at any time, however long it has been quiet.
func TestSubscriberOfASwitchedTopicKeepsPulling(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.must(w.detach(false))
		time.Sleep(time.Hour)

		w.wantNext("jobs", "")
		w.wantText(w.upstreams.Remove(w.Context(), operator, jobs, false), "still exists")

		time.Sleep(time.Minute)
		w.direct.must(publish("event"))
		w.app.wantMessages("jobs", "event")
	})
}

func TestDetachOfAQueueReadsOnlyThatQueue(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.must(w.detach(false))
		time.Sleep(10 * time.Minute)

		var reads atomic.Int64
		w.messages.SetHook(func(action upstream.Action, isResponse bool) error {
			if action == upstream.ActionDescribe && !isResponse {
				reads.Add(1)
			}
			return nil
		})
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'jobs'}")
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'dead'}")

		if err := w.upstreams.Remove(w.Context(), operator, jobs, false); err != nil || reads.Load() != 1 {
			w.Errorf("Remove(jobs) = %v after %d reads, want nil after 1", err, reads.Load())
		}
	})
}

func TestDetachImportsTheLatestSubscriptionHoweverLongItTakes(t *testing.T) {
	for _, force := range []bool{false, true} {
		t.Run(fmt.Sprint("force=", force), func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.goLocal()
				w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'dead','Attributes':{" + admitsTopics + "}}")
				w.direct.subscribe("news", "dead")
				w.aws.SetHook(func(protocol.Call, bool) error {
					time.Sleep(4 * time.Second)
					return nil
				})

				w.must(w.detach(force))
				w.app.must(publish("m"))
				w.app.wantMessages("dead", "m")
			})
		})
	}
}

func TestDetachNeedsForceIfALocalTopicIsNotSynced(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"unreadable":    func(w *world) { w.fail(errDown, sns.ListSubscriptionsByTopic) },
		"listing fails": func(w *world) { w.fail(errDown, sqs.ListQueues) },
		"changed just now": func(w *world) {
			w.app.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'DisplayName','AttributeValue':'News'}")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withAccount(t, func(w *world) {
				w.goLocal()
				prepare(w)

				w.wantText(w.detach(false), "The local topic news is not synced")
				if next := w.status().Next; next != "" {
					w.Errorf("the status advises %q, want no command", next)
				}

				done, err := w.checkAndDetach(true)
				w.must(err)
				w.wantText(done, "The local topic news is not synced")
			})
		})
	}
}

func TestForcedDetachKeepsATopicThatItsSyncReverts(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.direct.must("sqs:CreateQueue {'QueueName':'new','Attributes':{" + admitsTopics + "}}")
		w.direct.subscribe("news", "new")

		w.wantText(w.detach(true), "news has just returned to proxy")
		w.app.must(publish("m"))
		w.direct.wantMessages("new", "m")
	})
}

func TestDetachThatIsCanceledDuringItsSyncKeepsTheAccount(t *testing.T) {
	withAccount(t, func(w *world) {
		ctx, cancel := context.WithCancel(w.Context())
		w.aws.SetHook(func(protocol.Call, bool) error {
			cancel()
			return nil
		})

		_, err := w.CheckDetach(ctx, operator, true)
		if isAttached := w.status().Account.Exists(); err == nil || !isAttached {
			w.Errorf("Detach() = %v, attached: %t; want an error and an attached account", err, isAttached)
		}
	})
}

func TestInterruptedDetachCanBeRepeated(t *testing.T) {
	withAccount(t, func(w *world) {
		w.goLocal()
		w.must(w.upstreams.Attachment().Update(w.Context(), func(a *upstream.Account) error {
			a.Detaching = true
			return nil
		}))

		w.must(w.detach(false))
	})
}

// checkAndDetach detaches the account as the admin API does.
func (w *world) checkAndDetach(force bool) (attached.Detached, error) {
	plan, err := w.CheckDetach(w.Context(), operator, force)
	if err != nil {
		return plan, err
	}
	return w.Detach(w.Context(), operator, plan)
}
