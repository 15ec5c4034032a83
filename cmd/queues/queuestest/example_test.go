package queuestest_test

import (
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/queuestest"
)

func TestOrderComesBackAfterLostDelete(t *testing.T) {
	s := queuestest.Start(t)
	orders := s.CreateQueue(t, "orders", nil)
	orders.Send(t, "order 1")

	orders.Inject(t, queuestest.Fault{Kind: "lost_delete", Count: 1})
	consume(t, s.Client, orders.URL)
	s.Advance(t, 31*time.Second)
	consume(t, s.Client, orders.URL)

	orders.WaitEmpty(t)
	if got := orders.History(t).Received; got != 2 {
		t.Errorf("received %d times, want 2", got)
	}
}

// consume stands in for your code.
func consume(t *testing.T, client *sqs.Client, url string) {
	t.Helper()
	out, err := client.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: &url})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range out.Messages {
		if _, err := client.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &url, ReceiptHandle: m.ReceiptHandle}); err != nil {
			t.Fatal(err)
		}
	}
}
