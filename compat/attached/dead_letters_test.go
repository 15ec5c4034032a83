package attached_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

func redriveTo(queue string) string {
	return `'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:` + queue + `\',\'maxReceiveCount\':3}'`
}

func (c client) createQueue(name, attributes string) {
	c.t.Helper()
	c.must("sqs:CreateQueue {'QueueName':'" + name + "','Attributes':{" + attributes + "}}")
}

func (c client) subscribeWithDeadLetterQueue(protocol, endpoint, queue string) {
	c.t.Helper()
	c.must("sns:Subscribe {'TopicArn':'$T:news','Protocol':'" + protocol + "','Endpoint':'" + endpoint + "'," +
		`'Attributes':{'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:` + queue + `\'}'}}`)
}

// attachWithConsumerOfJobs attaches the account to a server that checks consumers, and polls only the queue jobs.
func (w *world) attachWithConsumerOfJobs() {
	w.Helper()
	w.hasConsumer = func(engine.QueueName) bool { return false }
	w.attach()
	w.app.wantMessages("jobs")
}

func (w *world) adviceFor(name string) (blockers []string, next string) {
	w.Helper()
	q, err := w.engine.LookupName(w.Context(), engine.QueueName{Namespace: home, Name: name})
	w.must(err)
	advice := w.status().Queues[q.ID]
	return advice.Blockers, advice.Next
}

// wantStaysInProxy checks that the switch of a queue fails for a reason, and that the status agrees.
func (w *world) wantStaysInProxy(name, reason string) {
	w.Helper()
	blockers, next := w.adviceFor(name)
	w.wantText(blockers, reason)
	if next != "" {
		w.Errorf("the status advises %q, want no command for %s", next, name)
	}
	w.wantText(w.switchQueue(name, upstream.Local), reason)
}

// wantLeavesProxy checks that the status advises the switch of a queue, and that it needs no force.
func (w *world) wantLeavesProxy(name string) {
	w.Helper()
	want := "queues migrate switch " + name + " --to local"
	if blockers, next := w.adviceFor(name); next != want {
		w.Errorf("the status advises %q with the blockers %q, want %q", next, blockers, want)
	}
	w.must(w.switchQueue(name, upstream.Pull))
}

func (w *world) wantListedSources(name string, want ...string) {
	w.Helper()
	q, err := w.engine.LookupName(w.Context(), engine.QueueName{Namespace: home, Name: name})
	w.must(err)

	w.upstreams.RefreshCounts(w.Context(), 0, func(engine.QueueID) bool { return true })
	senders, err := w.upstreams.SendersIn(w.Context(), home)
	w.must(err)
	if got := senders[q.ID].DeadLetters; !slices.Equal(got, want) {
		w.Errorf("the status lists the sources %q for %s, want %q", got, name, want)
	}
}

func (w *world) forceSwitch(name string) {
	w.Helper()
	_, err := w.SwitchQueue(w.Context(), operator, engine.QueueName{Namespace: home, Name: name}, upstream.SwitchParams{To: upstream.Local, Force: true})
	w.must(err)
}

// waysToDeadLetter lists how the queue thumbs can send dead letters to the queue target.
var waysToDeadLetter = map[string]func(w *world, target string){
	"RedrivePolicy": func(w *world, target string) {
		w.direct.createQueue("thumbs", redriveTo(target))
	},
	"Chain": func(w *world, target string) {
		w.direct.createQueue("retries", redriveTo(target))
		w.direct.createQueue("thumbs", redriveTo("retries"))
	},
	"Subscription": func(w *world, target string) {
		w.direct.createQueue("thumbs", admitsTopics)
		w.direct.subscribeWithDeadLetterQueue("sqs", "$Q:thumbs", target)
	},
	"SubscriptionToATopicThatCannotBeImported": func(w *world, target string) {
		w.direct.createQueue("thumbs", admitsTopics)
		w.direct.subscribeWithDeadLetterQueue("sqs", "$Q:thumbs", target)
		policy := strings.NewReplacer("Policy", "AttributeValue", "sqs:SendMessage", "sns:Publish").Replace(policyOf(denies(`'Bool':{'aws:New':'true'}`)))
		w.direct.must("sns:SetTopicAttributes {'TopicArn':'$T:news','AttributeName':'Policy'," + policy + "}")
	},
}

func TestDeadLetterQueueWaitsForTheConsumersOfItsSources(t *testing.T) {
	for way, declare := range waysToDeadLetter {
		// The queue dead also belongs to jobs, whose consumer has moved.
		for _, target := range []string{"own", "dead"} {
			t.Run(way+"/"+target, func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.direct.createQueue("own", "")
					declare(w, target)
					w.attachWithConsumerOfJobs()
					w.wantStaysInProxy(target, "No consumer has polled its source queue")

					// An operator who looks at the dead letters does not own them.
					w.app.wantMessages(target)
					w.wantStaysInProxy(target, "No consumer has polled its source queue thumbs")

					w.app.wantMessages("thumbs")
					w.wantLeavesProxy(target)
				})
			})
		}
	}
}

func TestDeadLetterQueueFollowsAForcedSource(t *testing.T) {
	for way, declare := range waysToDeadLetter {
		t.Run(way, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.direct.createQueue("own", "")
				declare(w, "own")
				w.attachWithConsumerOfJobs()

				w.forceSwitch("thumbs")
				w.wantLeavesProxy("own")
			})
		})
	}
}

func TestDeadLetterQueueOfASourceThatOnlyAWSHasNeedsForce(t *testing.T) {
	for source, declare := range map[string]func(*world){
		"a subscription to the topic news": func(w *world) {
			w.direct.must("sns:Unsubscribe {'SubscriptionArn':'" + w.subscription + "'}") // a failed read of it would fail the whole sync
			w.direct.subscribeWithDeadLetterQueue("lambda", "arn:aws:lambda:eu-west-1:111111111111:function:f", "dead")
		},
		"the queue odd": func(w *world) {
			w.direct.createQueue("odd", redriveToDead+","+policyOf(denies(`'Bool':{'aws:New':'true'}`)))
		},
	} {
		t.Run(source, func(t *testing.T) {
			inWorld(t, func(w *world) {
				declare(w)
				w.attachWithConsumerOfJobs()
				w.awaitSync()

				w.wantStaysInProxy("dead", "It is the dead-letter queue of "+source)

				w.fail(errDown, sns.GetSubscriptionAttributes)
				w.awaitSync()
				w.wantStaysInProxy("dead", "It is the dead-letter queue of "+source)

				w.forceSwitch("dead")
			})
		})
	}
}

func TestQueuesThatDeadLetterToEachOtherNeedAConsumer(t *testing.T) {
	inWorld(t, func(w *world) {
		w.direct.createQueue("first", "")
		w.direct.createQueue("second", redriveTo("first"))
		w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'first','Attributes':{" + redriveTo("second") + "}}")
		w.attachWithConsumerOfJobs()
		w.wantStaysInProxy("first", "No consumer has polled it")
		w.wantStaysInProxy("second", "No consumer has polled it")

		w.app.wantMessages("first")
		w.wantLeavesProxy("first")
		w.wantLeavesProxy("second")
	})
}

func TestSharedDeadLetterQueueWaitsForALoopOfSources(t *testing.T) {
	inWorld(t, func(w *world) {
		w.direct.createQueue("retries", "")
		w.direct.createQueue("thumbs", admitsTopics+","+redriveTo("retries"))
		w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'retries','Attributes':{" + redriveTo("thumbs") + "}}")
		w.direct.subscribeWithDeadLetterQueue("sqs", "$Q:thumbs", "dead")
		w.attachWithConsumerOfJobs()
		w.wantStaysInProxy("dead", "No consumer has polled its source queue")

		w.app.wantMessages("thumbs")
		w.wantLeavesProxy("dead")
	})
}

func TestCheckAdvisesAChangeOnAWSForADeletedDeadLetterQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		w.direct.must("sqs:DeleteQueue {'QueueUrl':'dead'}")
		w.attach()
		const want = "Its dead-letter queue dead does not exist on AWS"

		found, err := w.CheckQueue(w.Context(), operator, jobs)
		w.must(err)
		w.wantText(found, want)

		w.upstreams.RefreshCounts(w.Context(), 0, func(engine.QueueID) bool { return true })
		w.wantStaysInProxy("jobs", want)

		w.direct.must(setOnJobs("'RedrivePolicy':''"))
		w.must(w.switchQueue("jobs", upstream.Local))
	})
}

func TestSwitchFindsASourceThatIsNewerThanTheSync(t *testing.T) {
	for way, declare := range waysToDeadLetter {
		// The queue jobs passes its dead letters on to the queue dead.
		for _, target := range []string{"dead", "jobs"} {
			t.Run(way+"/"+target, func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.attachWithConsumerOfJobs()
					declare(w, target)

					const reason = "No consumer has polled its source queue thumbs"
					w.wantText(w.switchQueue("dead", upstream.Local), reason)
					w.wantStaysInProxy("dead", reason)

					w.app.wantMessages("thumbs")
					w.wantLeavesProxy("dead")
				})
			})
		}
	}
}

func TestCheckFindsASourceQueueThatCannotBeRead(t *testing.T) {
	for name, failure := range map[string]error{"Denied": &attached.DeniedError{}, "Hidden": sqs.QueueDoesNotExist.New("")} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.direct.createQueue("secret", redriveToDead)
				w.aws.SetHook(func(call protocol.Call, _ bool) error {
					if in, ok := call.Input.(*sqs.GetQueueAttributesInput); ok && strings.HasSuffix(*in.QueueURL, "/secret") {
						return failure
					}
					return nil
				})
				w.attachWithConsumerOfJobs()

				const reason = "It is the dead-letter queue of the queue secret"
				found, err := w.CheckQueue(w.Context(), operator, engine.QueueName{Namespace: home, Name: "dead"})
				w.must(err)
				w.wantText(found, reason)
				w.awaitSync()
				w.wantStaysInProxy("dead", reason)
				w.wantListedSources("dead", "jobs", "secret")

				w.direct.must("sqs:SetQueueAttributes {'QueueUrl':'secret','Attributes':{'RedrivePolicy':''}}")
				w.awaitSync()
				w.wantLeavesProxy("dead")
			})
		})
	}
}

const topicOfPartner = "arn:aws:sns:eu-west-1:222222222222:partner"

// subscribeToPartner subscribes to another account's topic, with the dead-letter queue dead.
func (w *world) subscribeToPartner(kind, endpoint string) {
	w.Helper()
	partner := client{t: w.T, do: w.aws.OtherAccount("222222222222").Direct}
	partner.must("sns:CreateTopic {'Name':'partner'}")
	w.direct.must("sns:Subscribe {'TopicArn':'" + topicOfPartner + "','Protocol':'" + kind + "','Endpoint':'" + endpoint + "'," +
		`'Attributes':{'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:dead\'}'}}`)
}

func TestSwitchFindsASubscriptionToAnotherAccountsTopic(t *testing.T) {
	inWorld(t, func(w *world) {
		w.subscribeToPartner("lambda", "arn:aws:lambda:eu-west-1:111111111111:function:f")
		w.attachWithConsumerOfJobs()

		const reason = "It is the dead-letter queue of a subscription to the topic " + topicOfPartner
		w.wantStaysInProxy("dead", reason)

		for _, operation := range callsForSources {
			w.fail(&attached.DeniedError{}, operation)
			w.awaitSync()
			w.wantStaysInProxy("dead", reason)
		}
		w.forceSwitch("dead")
	})
}

func TestDeadLetterQueueWaitsForItsSourcesAfterADetach(t *testing.T) {
	ways := maps.Clone(waysToDeadLetter)
	ways["SubscriptionToAnotherAccountsTopic"] = func(w *world, _ string) {
		w.direct.createQueue("thumbs", admitsTopics)
		w.subscribeToPartner("sqs", "$Q:thumbs")
	}

	for way, declare := range ways {
		t.Run(way, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.attachWithConsumerOfJobs()
				declare(w, "dead")

				const force = true
				_, err := w.checkAndDetach(force)
				w.must(err)
				w.wantStaysInProxy("dead", "No consumer has polled its source queue thumbs")

				w.app.wantMessages("thumbs")
				w.wantLeavesProxy("dead")
			})
		})
	}
}

func TestDeadLetterQueueWaitsForASourceThatIsRemovedAfterADetach(t *testing.T) {
	for way, declare := range waysToDeadLetter {
		t.Run(way, func(t *testing.T) {
			inWorld(t, func(w *world) {
				declare(w, "dead")
				w.attachWithConsumerOfJobs()

				const force = true
				_, err := w.checkAndDetach(force)
				w.must(err)

				w.app.must("sqs:DeleteQueue {'QueueUrl':'thumbs'}")
				w.wantStaysInProxy("dead", "It is the dead-letter queue of the queue thumbs")
			})
		})
	}
}

var callsForSources = []protocol.Operation{sqs.ListDeadLetterSourceQueues, sns.ListSubscriptions, sns.GetSubscriptionAttributes}

func TestSwitchNotesARefusedSearchForSources(t *testing.T) {
	for _, operation := range callsForSources {
		for name, failure := range map[string]error{"Denied": &attached.DeniedError{}, "Unsupported": sqs.UnsupportedOperation.New("Unknown action.")} {
			t.Run(string(operation)+"/"+name, func(t *testing.T) {
				inWorld(t, func(w *world) {
					w.subscribeToPartner("sqs", "$Q:jobs")
					w.attachWithConsumerOfJobs()
					w.fail(failure, operation)

					done, err := w.SwitchQueue(w.Context(), operator, jobs, upstream.SwitchParams{To: upstream.Local})
					w.must(err)
					w.wantText(done.Findings, "note It is unknown whether it gets dead letters")
				})
			})
		}
	}
}

func TestSwitchStopsIfTheSearchForSourcesFailsTemporarily(t *testing.T) {
	for _, operation := range callsForSources {
		t.Run(string(operation), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.subscribeToPartner("sqs", "$Q:jobs")
				w.attachWithConsumerOfJobs()

				w.fail(sqs.RequestThrottled.New("Rate exceeded."), operation)
				w.wantText(w.switchQueue("dead", upstream.Local), "Rate exceeded. Try again")
				w.forceSwitch("jobs")

				w.aws.SetHook(nil)
				w.wantLeavesProxy("dead")
			})
		})
	}
}

func TestSwitchesOfManyQueuesShareOneScanOfSubscriptions(t *testing.T) {
	inWorld(t, func(w *world) {
		const queues = 10
		for i := range queues {
			w.direct.createQueue(fmt.Sprint("q", i), redriveToDead)
			w.subscribeToPartner("sqs", fmt.Sprint("$Q:q", i))
		}
		w.attachWithConsumerOfJobs()
		w.aws.TakeCalls()

		for i := range queues {
			w.forceSwitch(fmt.Sprint("q", i))
		}

		got := map[protocol.Operation]int{}
		for _, call := range w.aws.TakeCalls() {
			got[call.Operation]++
		}
		for operation, want := range map[protocol.Operation]int{
			sqs.ListDeadLetterSourceQueues: queues,
			sns.ListSubscriptions:          1,
			sns.GetSubscriptionAttributes:  queues,
		} {
			if got[operation] != want {
				w.Errorf("got %d calls of %s, want %d", got[operation], operation, want)
			}
		}
	})
}
