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

// exampleT stands in for *testing.T, which an example does not get. It panics on a failure.
type exampleT struct {
	testing.TB
	cleanups []func()
}

func (*exampleT) Helper()                           {}
func (*exampleT) Log(...any)                        {}
func (*exampleT) Logf(string, ...any)               {}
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
