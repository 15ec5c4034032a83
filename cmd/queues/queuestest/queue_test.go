package queuestest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/queuestest"
)

func TestClockAndFaults(t *testing.T) {
	t.Parallel()
	s := queuestest.Start(t, queuestest.Args("--account=111122223333", "--region=eu-west-1"))
	q := s.CreateQueue(t, "orders", nil)
	other := s.CreateQueue(t, "other", nil)
	s.Freeze(t)
	begun := s.Now(t)
	q.Inject(t, queuestest.Fault{Kind: "late", Delay: time.Minute, Rate: 1, Seed: 7})
	q.Send(t, "late")
	other.Send(t, "on time")
	other.Wait(t, queuestest.Counts{Visible: 1})

	s.Inject(t, queuestest.Fault{Kind: "throttle", Action: "PurgeQueue"})
	if _, err := s.Client.PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: &q.URL}, once); err == nil || !strings.Contains(err.Error(), "Throttl") {
		t.Errorf("PurgeQueue returned %v, want a throttling error", err)
	}
	s.ClearFaults(t)
	q.Send(t, "on time")

	s.Advance(t, time.Minute-time.Millisecond)
	q.Wait(t, queuestest.Counts{Visible: 1, Delayed: 1})
	if got := s.Now(t).Sub(begun); got != time.Minute-time.Millisecond {
		t.Errorf("Advance moved the frozen clock by %s, want %s", got, time.Minute-time.Millisecond)
	}
	s.Unfreeze(t)
	q.Wait(t, queuestest.Counts{Visible: 2})
}

func TestRunClock(t *testing.T) {
	t.Parallel()
	s := queuestest.Start(t)
	q := s.NewNamespace(t).CreateQueue(t, "orders", map[string]string{"DelaySeconds": "60"})
	s.Freeze(t)
	q.Send(t, "one")

	wantFailure(t, "limit of 1s", func(t testing.TB) { s.RunClock(t, queuestest.RunOptions{Limit: time.Second}) })
	wantFailure(t, "Waited 1ms", func(t testing.TB) {
		s.RunClock(t, queuestest.RunOptions{HandlerTime: time.Minute, Timeout: time.Millisecond})
	})
	if moved := s.RunClock(t, queuestest.RunOptions{Queue: q, Until: queuestest.Counts{Visible: 1}}); moved != time.Minute {
		t.Errorf("RunClock() = %s, want 1m", moved)
	}
}

func TestMessagesAndHistory(t *testing.T) {
	t.Parallel()
	s := queuestest.Start(t)
	q := s.CreateQueue(t, "orders", nil)
	id := q.Send(t, `{"item":"Salt & pepper"}`)
	consume(t, s.Client, q.URL)
	in := &sqs.SendMessageInput{
		QueueUrl:    &q.URL,
		MessageBody: new("two"),
		MessageAttributes: map[string]types.MessageAttributeValue{
			"kind": {DataType: new("String"), StringValue: new("a=b")},
		},
	}
	if _, err := s.Client.SendMessage(t.Context(), in); err != nil {
		t.Fatal(err)
	}

	if m := q.WaitForMessage(t, queuestest.Match{Body: `"Salt & pepper"`}); m.ID != id {
		t.Errorf("WaitForMessage by body = %+v, want the ID %s", m, id)
	}
	if m := q.WaitForMessage(t, queuestest.Match{Attributes: map[string]string{"kind": "a=b"}}); m.Attributes["kind"] != "a=b" {
		t.Errorf("WaitForMessage by attribute = %+v, want the attribute kind with the value a=b", m)
	}

	var life []string
	for _, e := range q.History(t).Events {
		if e.ID == id {
			life = append(life, e.Kind)
		}
	}
	if diff := cmp.Diff([]string{"sent", "received", "deleted"}, life); diff != "" {
		t.Errorf("the message's events in History() (-want +got):\n%s", diff)
	}
}

func TestNamespacesAndResets(t *testing.T) {
	t.Parallel()
	s := queuestest.Start(t)
	kept := s.NewNamespace(t)
	kept.CreateQueue(t, "orders", nil).Send(t, "stays")

	var ended [3]*queuestest.Queue
	passed := t.Run("group", func(t *testing.T) {
		for i := range ended {
			t.Run("parallel", func(t *testing.T) {
				t.Parallel()
				q := s.NewNamespace(t).CreateQueue(t, "orders", nil)
				ended[i] = q
				q.Inject(t, queuestest.Fault{Kind: "duplicate"})
				q.Send(t, "twice")
				q.Wait(t, queuestest.Counts{Visible: 2})
				q.Reset(t)
				q.Send(t, "once")
				q.Wait(t, queuestest.Counts{Visible: 1})
			})
		}
	})
	if !passed {
		return
	}

	wantFailure(t, "has no queue", ended[0].WaitEmpty)
	q := kept.Queue(t, "orders")
	q.Wait(t, queuestest.Counts{Visible: 1})
	s.Reset(t)
	wantFailure(t, `has no queue "orders"`, q.WaitEmpty)
}

func TestResetKeepsTheQueuesOfTheFile(t *testing.T) {
	t.Parallel()
	declared := filepath.Join(t.TempDir(), "queues.yaml")
	if err := os.WriteFile(declared, []byte("queues: {orders: {}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := queuestest.Start(t, queuestest.ConfigFile(declared))
	q := s.Queue(t, "orders")
	q.Send(t, "one")
	s.Reset(t)
	q.WaitEmpty(t)
}
