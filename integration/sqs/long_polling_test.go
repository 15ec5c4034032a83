package sqs_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

var longestPoll = sqs.ReceiveMessageInput{MaxNumberOfMessages: 10, WaitTimeSeconds: 20}

// poll is a ReceiveMessage call in the background.
type poll struct {
	// abort closes the call's connection.
	abort func()
	// done is closed once messages and err are set.
	done     chan struct{}
	messages []types.Message
	err      error
}

func startPoll(t *testing.T, e *Env, queue Queue, in sqs.ReceiveMessageInput) *poll {
	ctx, abort := context.WithCancel(t.Context())
	p := &poll{abort: abort, done: make(chan struct{})}
	in.QueueUrl = &queue.URL

	go func() {
		defer close(p.done)
		var out *sqs.ReceiveMessageOutput
		if out, p.err = e.SQS.ReceiveMessage(ctx, &in); p.err == nil {
			p.messages = out.Messages
		}
	}()
	return p
}

// wait returns the received bodies when the call has ended, even if it has failed.
func (p *poll) wait() []string {
	<-p.done
	return Bodies(p.messages)
}

// want checks that the call succeeds with these bodies.
func (p *poll) want(t *testing.T, bodies ...string) {
	t.Helper()
	if got := p.wait(); p.err != nil || !slices.Equal(got, bodies) {
		t.Fatalf("the poll returned %q, %v; want %q", got, p.err, bodies)
	}
}

// wantPollDuration is WantElapsed with an upper bound in a remote run too, because a poll must end early.
func wantPollDuration(t *testing.T, e *Env, start time.Time, want time.Duration) {
	t.Helper()
	e.WantElapsed(t, start, want)
	if got := time.Since(start); e.Remote() && got > want+10*time.Second {
		t.Errorf("the poll took %v; want about %v", got, want)
	}
}

func TestPollDuration(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()

	s.BugReport(BugDefaults).Portable("DefaultsToWaitTimeOfQueue", AWSTest("sqs/queue_level_wait_time"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"ReceiveMessageWaitTimeSeconds": "3"})

		start := time.Now()
		startPoll(t, e, queue, sqs.ReceiveMessageInput{}).want(t)
		wantPollDuration(t, e, start, 3*time.Second)
	})

	for _, tt := range []struct {
		name        string
		evidence    Evidence
		queueWait   string
		requestWait int
	}{
		{name: "ShortPollReturnsAtOnce", evidence: AWSTest("sqs/short_poll_returns_immediately"), queueWait: "0", requestWait: 0},
		{name: "LongPollWaitsOnEmptyQueue", evidence: AWSTest("sqs/long_poll_blocks_on_empty"), queueWait: "0", requestWait: 2},
		{
			name:        "ZeroOverridesQueue",
			evidence:    AWSTest("sqs/receive_wait_time_zero_overrides_queue_default"),
			queueWait:   "20",
			requestWait: 0,
		},
		{name: "ShorterWaitOverridesQueue", evidence: SQSReference("ReceiveMessage"), queueWait: "3", requestWait: 1},
		{name: "LongestWaitOverridesQueue", evidence: SQSReference("ReceiveMessage"), queueWait: "3", requestWait: 20},
	} {
		s.Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, Attributes{"ReceiveMessageWaitTimeSeconds": tt.queueWait})

			start := time.Now()
			messages := receiveRaw(t, e, request.Args{"QueueUrl": queue.URL, "WaitTimeSeconds": tt.requestWait})

			WantEqual(t, "the messages", messages, nil)
			wantPollDuration(t, e, start, time.Duration(tt.requestWait)*time.Second)
		})
	}

	s.Portable("ReturnsWaitingMessageAtOnce", AWSTest("sqs/long_poll_returns_immediately_when_message_already_available"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sent := e.Send(t, queue, "b")
		e.WantCounts(t, queue, Counts{Visible: 1})

		start := time.Now()
		message := wantReceive(t, e, queue, sqs.ReceiveMessageInput{WaitTimeSeconds: 20}, "b")[0]

		wantPollDuration(t, e, start, 0)
		WantEqual(t, "MessageId", message.MessageId, sent.MessageId)
	})

	s.Portable("DoesNotWaitForFullBatch", LocalStackRecording(
		"sqs/test_sqs.py", "test_receive_message_wait_time_seconds_and_max_number_of_messages_does_not_block",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sendInBatches(t, e, queue, "1", "2")

		start := time.Now()
		bodies := Bodies(e.ReceiveWith(t, queue, 2, longestPoll))
		wantPollDuration(t, e, start, 0)

		if e.Remote() {
			slices.Sort(bodies)
		}
		WantEqual(t, "the received bodies", bodies, []string{"1", "2"})
	})

	s.BugReport(BugLongPolling).Local("HidesOnlyReturnedMessagesOfBacklog", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		bodies := series("m", 4)
		sendInBatches(t, e, queue, bodies...)

		start := time.Now()
		for i, body := range bodies {
			messages := wantReceive(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: 1, WaitTimeSeconds: 20}, body)
			e.WantCounts(t, queue, Counts{Visible: 3 - i, InFlight: 1})
			e.Delete(t, queue, messages...)
		}

		e.WantElapsed(t, start, 0)
		e.WantCounts(t, queue, Counts{})
	})

	s.Run("ShortPollNeverMissesMessage", func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		for range 20 {
			e.Send(t, queue, "b")
			messages := receiveRaw(t, e, request.Args{"QueueUrl": queue.URL, "WaitTimeSeconds": 0})
			WantEqual(t, "the received bodies", Bodies(messages), []string{"b"})
		}
	})
}

func TestSeveralPolls(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()
	tenSeconds := sqs.ReceiveMessageInput{MaxNumberOfMessages: 10, WaitTimeSeconds: 10}

	s.Portable("OthersKeepWaitingForLockedGroup", LocalStackRecording(
		"sqs/test_sqs.py", "test_fifo_message_group_visibility",
	), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, nil)
		start := time.Now()
		finished := make(chan *poll, 3)
		for range 3 {
			p := startPoll(t, e, queue, tenSeconds)
			go func() {
				p.wait()
				finished <- p
			}()
		}

		time.Sleep(time.Second)
		sendInGroups(t, e, queue, "g-1")
		first := <-finished
		first.want(t, "g-1")
		e.WantElapsed(t, start, time.Second)

		time.Sleep(time.Second)
		sendInGroups(t, e, queue, "g-2")
		time.Sleep(2 * time.Second)
		e.Delete(t, queue, first.messages...)
		(<-finished).want(t, "g-2")
		e.WantElapsed(t, start, 4*time.Second)

		(<-finished).want(t)
		e.WantElapsed(t, start, 10*time.Second)
	})

	s.Local("OldestPollIsServedFirst", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		first := startPoll(t, e, queue, tenSeconds)
		time.Sleep(time.Millisecond)
		second := startPoll(t, e, queue, tenSeconds)

		for _, next := range []*poll{first, second} {
			time.Sleep(time.Second)
			start := time.Now()
			e.Send(t, queue, "b")

			next.want(t, "b")
			e.WantElapsed(t, start, 0)
		}
	})

	for _, tt := range []struct {
		name            string
		suite           Suite
		polls           int
		messagesPerPoll int
	}{
		{name: "OneBatchWakesFivePolls", suite: s, polls: 5, messagesPerPoll: 2},
		{name: "HundredsOfPollsGetOneMessageEach", suite: s.Only(JSON), polls: fullOrShortRun(500, 200), messagesPerPoll: 1},
	} {
		tt.suite.Local(tt.name, Inferred, func(t *testing.T, e *Env) {
			queue := e.CreateQueue(t, nil)
			start := time.Now()
			polls := make([]*poll, tt.polls)
			for i := range polls {
				polls[i] = startPoll(t, e, queue, sqs.ReceiveMessageInput{MaxNumberOfMessages: int32(tt.messagesPerPoll), WaitTimeSeconds: 20})
			}

			time.Sleep(time.Second)
			sent := series("m", tt.polls*tt.messagesPerPoll)
			sendInBatches(t, e, queue, sent...)

			var received []string
			for _, p := range polls {
				received = append(received, p.wait()...)
			}
			wantEachOnce(t, received, sent)
			e.WantElapsed(t, start, time.Second)
		})
	}
}

func TestPollDuringQueueChange(t *testing.T) {
	s := SQS(t, "ReceiveMessage").SimulatedTime()

	s.BugReport(BugLongPolling).Local("EndsWhenQueueIsDeleted", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		start := time.Now()
		waiting := startPoll(t, e, queue, longestPoll)

		time.Sleep(time.Second)
		e.DeleteQueue(t, queue)

		WantEqual(t, "the received bodies", waiting.wait(), nil)
		e.WantElapsed(t, start, time.Second)
		if waiting.err != nil {
			e.WantError(t, waiting.err, e.NoSuchQueue())
		}

		// The poll must take nothing from a new queue of the same name.
		time.Sleep(61 * time.Second)
		e.CreateNamedQueue(t, queue.Name, Attributes{"RedrivePolicy": RedrivePolicy(e.CreateQueue(t, nil), 1)})
		e.Send(t, queue, "new")
		wantSystemAttributes(t, e.WantMessages(t, queue, "new")[0], Attributes{"ApproximateReceiveCount": "1"})
	})

	s.Local("ContinuesAfterPurge", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		start := time.Now()
		waiting := startPoll(t, e, queue, longestPoll)

		time.Sleep(time.Second)
		purgeQueue(t, e, queue)
		time.Sleep(time.Second)
		e.Send(t, queue, "b")

		waiting.want(t, "b")
		e.WantElapsed(t, start, 2*time.Second)
	})
}
