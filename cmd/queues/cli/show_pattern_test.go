package cli_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/server"
	"queues/gateway/admin/apitypes"
)

const envelopedC7Order = `{"TopicArn":"arn:aws:sns:us-east-1:000000000000:t","Message":"{\"order\":4711,\"customer\":\"c7\"}"}`

// withOrdersInSeveralQueues returns a server that has orders of the customer c7 in three of its four queues.
func withOrdersInSeveralQueues(t *testing.T) *fixture {
	t.Helper()
	w := newFixture(t, server.Config{}, "billing", "empty", "orders", "orders-eu")
	w.send("billing", envelopedC7Order)
	w.send("orders", `{"order":4711,"customer":"c7"}`, "-a", "shop=us")
	w.send("orders", `{"order":12,"customer":"c8"}`)
	w.send("orders-eu", `{"order":13,"customer":"c7"}`)
	return w
}

func TestShowSearchesThePatternsQueues(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	w.run(piped(""), "receive billing").wantExit(0)

	w.run(typed(""), "show * --find 4711").wantExit(0, "billing", "in flight", "orders", "available", "2 matches in 2 of 4 queues")
	w.run(typed(""), "show orders* --where customer=c7").wantExit(0, "orders-eu", "2 matches in 2 of 2 queues")
	w.run(typed(""), "show * --state in-flight").wantExit(0, "1 match in 1 of 4 queues")
	w.run(typed(""), "show * --find nothing").wantExit(0, "No match in 4 queues", "--recent")
	w.run(typed(""), "show * -n 2").wantExit(0, "4 matches in 3 of 4 queues", "only the first 2")
	w.run(typed(""), "show orders,biling").wantExit(1, `"biling"`)

	var got struct{ Matches []apitypes.QueueMatches }
	w.run(piped(""), "show * -n 2 --json").wantExit(0).decode(&got)
	want := []apitypes.QueueMatches{{Queue: "billing", Count: 1}, {Queue: "orders", Count: 2}, {Queue: "orders-eu", Count: 1}}
	if diff := cmp.Diff(want, got.Matches); diff != "" {
		t.Errorf("the counts of matches differ (-want +got):\n%s", diff)
	}
}

func TestShowSearchesRecentMessagesOfAPattern(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	w.run(piped(""), "receive billing --delete").wantExit(0)
	w.run(typed(""), "show b*,empty --recent --where customer=c7").wantExit(0, "billing", "deleted", "order 4711")
}

func TestStoppedSearchShowsItsMatchesAndFails(t *testing.T) {
	t.Parallel()
	w := withOrdersInSeveralQueues(t)
	started := make(chan *process, 1)
	w.modify.Store(new(func(r *http.Response) {
		if strings.Contains(r.Request.URL.RawQuery, "after=") {
			(<-started).interrupt()
			<-r.Request.Context().Done()
		}
	}))

	p := w.run(typed(""), "show * -n 1")
	started <- p
	p.wantExit(1, "billing", "incomplete", "1 of 4 queues")
}

func TestShowRejectsFlagsThatItWouldIgnore(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{
		{"show", "*", "17"},
		{"show", "*", "--since", "1h"},
		{"show", "q", "--save", ""},
		{"show", "q", "--save", "f", "--find", ""},
		{"show", "q", "--save", "f", "--limit", "10"},
		{"show", "q", "--save", "f", "--recent"},
	} {
		if _, err := cli.ParseClientCommand(args); err == nil {
			t.Errorf("parsing %q succeeded, want an error", args)
		}
	}
}
