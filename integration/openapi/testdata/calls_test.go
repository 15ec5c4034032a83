// Tests the generated Go client. The flags give the URLs of the server and of a simulated later release.

package openapi

import (
	"context"
	"errors"
	"flag"
	"testing"
)

var (
	serverURL = flag.String("server", "", "URL of the server")
	laterURL  = flag.String("later", "", "URL of a simulated later release")
)

const project = "default"

var ctx = context.Background()

func connect(url string) *DefaultAPIService {
	config := NewConfiguration()
	config.Servers = ServerConfigurations{{URL: url}}
	return NewAPIClient(config).DefaultAPI
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create creates a queue, and returns its ID.
func create(t *testing.T, api *DefaultAPIService, in *QueueInput) string {
	t.Helper()
	queue, _, err := api.CreateQueue(ctx, project).QueueInput(*in).Execute()
	check(t, err)
	return queue.Id
}

func wantErrorCode(t *testing.T, err error, want string) {
	t.Helper()
	var response *GenericOpenAPIError
	if !errors.As(err, &response) {
		t.Fatalf("got the error %v, want the code %s", err, want)
	}
	if failure, _ := response.Model().(Failure); failure.Error.Code != want {
		t.Errorf("got the error %v with the code %q, want %s", err, failure.Error.Code, want)
	}
}

func TestMessageRoundTrip(t *testing.T) {
	api := connect(*serverURL)
	queue := create(t, api, NewQueueInput("orders"))

	message := NewMessageInput("héllo")
	message.SetAttributes(map[string]string{"from": "shop"})
	_, _, err := api.SendMessages(ctx, project, queue).Send(*NewSend([]MessageInput{*message})).Execute()
	check(t, err)

	received, _, err := api.ReceiveMessages(ctx, project, queue).Execute()
	check(t, err)
	if len(received.Messages) != 1 {
		t.Fatalf("got %d messages, want 1", len(received.Messages))
	}
	got := received.Messages[0]
	if got.GetBody() != "héllo" || got.GetAttributes()["from"] != "shop" {
		t.Errorf("got the body %q with the attributes %v, want héllo from shop", got.GetBody(), got.GetAttributes())
	}

	_, _, err = api.AcknowledgeMessages(ctx).Acknowledge(Acknowledge{ReceiptHandle: &got.ReceiptHandle}).Execute()
	check(t, err)
	counts, _, err := api.GetCounts(ctx, project, queue).Execute()
	check(t, err)
	if counts.InFlight != 0 {
		t.Errorf("got %d messages in flight, want 0", counts.InFlight)
	}
}

func TestDeadLetterQueue(t *testing.T) {
	api := connect(*serverURL)
	dead := create(t, api, NewQueueInput("jobs-dlq"))
	source := NewQueueInput("jobs")
	source.SetRedrive(*NewRedriveRule(*NewNullableString(PtrString("jobs-dlq")), 2))
	create(t, api, source)

	redrive, _, err := api.StartRedrive(ctx, project, dead).RedriveInput(*NewRedriveInput()).Execute()
	check(t, err)

	listed, _, err := api.ListRedrives(ctx, project, dead).Execute()
	check(t, err)
	if len(listed.Redrives) != 1 || listed.Redrives[0].Id != redrive.Id {
		t.Errorf("got the redrives %+v, want only %s", listed.Redrives, redrive.Id)
	}
}

func TestSubscription(t *testing.T) {
	api := connect(*serverURL)
	queue := create(t, api, NewQueueInput("pushed"))

	in := SubscriptionInput{Endpoint: PtrString("http://127.0.0.1:1/")}
	subscription, _, err := api.CreateSubscription(ctx, project, queue).SubscriptionInput(in).Execute()
	check(t, err)
	if subscription.State != "active" {
		t.Errorf("got the state %q, want active", subscription.State)
	}
}

func TestMissingQueueIsNotFound(t *testing.T) {
	_, _, err := connect(*serverURL).GetQueue(ctx, project, "missing").Execute()
	wantErrorCode(t, err, "queue_not_found")
}

func TestAcceptsUnknownValueAndField(t *testing.T) {
	queue, _, err := connect(*laterURL).GetQueue(ctx, project, "orders").Execute()
	check(t, err)
	if queue.Type != "new_type" {
		t.Errorf("got the type %q, want new_type", queue.Type)
	}
}

func TestAcceptsUnknownErrorCode(t *testing.T) {
	_, err := connect(*laterURL).DeleteQueue(ctx, project, "orders").Execute()
	wantErrorCode(t, err, "new_code")
}
