package queuestest_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/queuestest"
)

func ExampleStart() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.end()

	s := queuestest.Start(t)
	orders := s.CreateQueue(t, "orders", nil)
	orders.Send(t, "order 1")

	out, err := s.Client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &orders.URL})
	if err != nil {
		t.Fatal(err)
	}
	fmt.Println(*out.Messages[0].Body)
	// Output: order 1
}

func ExampleServer_Advance() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.end()

	s := queuestest.Start(t)
	reminders := s.CreateQueue(t, "reminders", map[string]string{"DelaySeconds": "900"})
	reminders.Send(t, "call back")
	receive := func() int {
		out, err := s.Client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &reminders.URL})
		if err != nil {
			t.Fatal(err)
		}
		return len(out.Messages)
	}

	fmt.Println("now:", receive())
	s.Advance(t, 15*time.Minute)
	fmt.Println("after 15 minutes:", receive())
	// Output:
	// now: 0
	// after 15 minutes: 1
}

func ExampleQueue_Inject() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.end()

	s := queuestest.Start(t)
	orders := s.CreateQueue(t, "orders", nil)
	orders.Inject(t, queuestest.Fault{Kind: "throttle", Action: "SendMessage", Count: 1})

	withoutRetries := func(o *sqs.Options) { o.RetryMaxAttempts = 1 }
	for range 2 {
		_, err := s.Client.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &orders.URL, MessageBody: new("order 1")}, withoutRetries)
		fmt.Println("sent:", err == nil)
	}
	// Output:
	// sent: false
	// sent: true
}

func ExampleQueue_WaitForMessage() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.end()

	orders := queuestest.Start(t).CreateQueue(t, "orders", nil)
	orders.Send(t, "order 1 placed")
	orders.Send(t, "order 1 shipped")

	fmt.Println(orders.WaitForMessage(t, queuestest.Match{Body: "shipped"}).Body)
	// Output: order 1 shipped
}

func ExampleServer_NewNamespace() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.end()

	// Parallel tests can share a server and use the same queue names.
	s := queuestest.Start(t)
	first := s.NewNamespace(t).CreateQueue(t, "orders", nil)
	second := s.NewNamespace(t).CreateQueue(t, "orders", nil)
	first.Send(t, "order 1")

	fmt.Println(first.History(t).Sent, second.History(t).Sent)
	// Output: 1 0
}

// exampleT stands in for *testing.T, which an example does not get. It panics on a failure.
type exampleT struct {
	testing.TB
	cleanups []func()
}

func (*exampleT) Helper()                           {}
func (*exampleT) Log(...any)                        {}
func (*exampleT) Logf(string, ...any)               {}
func (*exampleT) Failed() bool                      { return false }
func (*exampleT) Skipped() bool                     { return false }
func (*exampleT) Output() io.Writer                 { return io.Discard }
func (*exampleT) Context() context.Context          { return context.Background() }
func (*exampleT) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (*exampleT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (*exampleT) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func (t *exampleT) Cleanup(f func()) { t.cleanups = append(t.cleanups, f) }

func (t *exampleT) end() {
	for _, cleanup := range slices.Backward(t.cleanups) {
		cleanup()
	}
}
