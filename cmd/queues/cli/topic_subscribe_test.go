package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/cli"
	"queues/cmd/queues/server"
	"queues/gateway/admin/apitypes"
)

func TestTopicIsCreatedUpdatedAndDeleted(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.run(typed(""), "topic create steps --content-based-dedup").wantExit(1)
	w.run(typed(""), "topic create steps --fifo --content-based-dedup --tag a=1 --tag b=2").wantExit(0, "Created topic steps.fifo")
	w.run(typed(""), "topic create steps.fifo").wantExit(1, "already")
	w.run(typed(""), "create jobs.fifo").wantExit(0)
	w.run(typed(""), "topic subscribe steps.fifo jobs.fifo").wantExit(0)
	w.run(typed(""), "topic publish steps.fifo m --group g").wantExit(0, "delivered")
	w.run(typed(""), "topic publish steps.fifo m --group g").wantExit(0, "is a duplicate")

	w.run(typed(""), "topic update steps.fifo --untag b --topic-attribute Unknown=1").wantExit(1)
	w.run(typed(""), "topic update steps.fifo --no-content-based-dedup --untag a --topic-attribute DisplayName=Steps").wantExit(0)
	w.run(typed(""), "topic show steps.fifo").wantExit(0, "DisplayName=Steps", "  b=2")
	w.run(typed(""), "topic publish steps.fifo m --group g").wantExit(1, "--dedup")

	w.run(piped(""), "topic delete steps.fifo").wantExit(2, "--yes")
	w.run(typed("y\n"), "topic delete steps.fifo").wantExit(0, "subscription of the queue jobs.fifo is deleted", "Deleted topic")
	w.run(typed(""), "topic list").wantExit(0, "No topics")
	w.wantVisible("jobs.fifo", 1)
}

func TestQueuesSubscribeToATopic(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "all", "europe", "dead")
	w.run(typed(""), "topic create orders").wantExit(0)

	w.run(typed(""), "topic subscribe orders typo").wantExit(2, "queue typo does not exist", "--force")
	w.run(typed(""), "topic subscribe orders all --dead-letter-queue typo").wantExit(2, "queue typo does not exist")
	w.run(typed(""), "topic subscribe orders later --force --dead-letter-queue dead").wantExit(0)

	w.run(typed(""), "topic subscribe orders --queue all").wantExit(0, "Subscribed queue all to topic orders.")
	w.run(typed(""), "topic subscribe orders arn:aws:sqs:us-east-1:000000000000:all").wantExit(0, "already subscribed")
	w.run(typed(""), `topic subscribe orders europe --raw --filter shop=eu`).wantExit(0)

	w.run(typed(""), "topic publish orders m --attr shop=eu --dry-run").wantExit(0, "europe: delivered")
	w.run(typed(""), "topic publish orders first -a shop=us").wantExit(0, "europe: filtered", "later: dead-lettered")

	w.run(typed(""), `topic subscribe orders europe --filter {"a":{"b":[1]}} --filter-scope MessageBody`).wantExit(0, "Updated")
	w.run(typed(""), "topic subscribe orders later --force --no-dead-letter-queue").wantExit(0, "Updated")

	w.run(typed("n\n"), "topic unsubscribe orders all").wantExit(1, "nothing was changed")
	w.run(piped(""), "topic unsubscribe orders all --yes").wantExit(0, `"deleted":true`)
	w.run(piped(""), "topic unsubscribe orders all --yes").wantExit(2, "no subscription", "queue europe")

	w.run(typed(""), `topic publish orders {"a":{"b":1}}`).wantExit(0, "later: dropped")
	w.run(typed(""), "topic subscribe orders europe --filter {}").wantExit(0)
	w.run(typed(""), "topic publish orders any --dry-run").wantExit(0, "europe: delivered")
	w.wantVisible("all", 1)
	w.wantLeft("europe", `{"a":{"b":1}}:0`)
}

func TestEndpointsAndFunctionsSubscribeToATopic(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	const endpoint = "http://127.0.0.1:1/events"
	w.run(typed(""), "topic create orders").wantExit(0)

	w.run(typed(""), "topic subscribe orders --url "+endpoint+"?key=1").wantExit(0, "is pending")
	var orders apitypes.TopicDetail
	w.run(piped(""), "topic subscribe orders --url "+endpoint).wantExit(0).decode(&orders)
	first := orders.Subscriptions[0]

	w.run(typed(""), "topic subscribe orders --raw --url "+first.Endpoint+"?key=1").wantExit(0, "Updated")
	w.run(typed(""), "topic subscribe orders --delivery-policy {\"guaranteed\":true} --id "+first.ID).wantExit(0, "Updated")

	w.run(typed(""), "topic unsubscribe orders -y --url "+endpoint).wantExit(2, "several subscriptions")
	w.run(typed(""), "topic unsubscribe orders -y --id "+first.ARN).wantExit(0)
	w.run(typed(""), "topic unsubscribe orders -y --url "+endpoint).wantExit(0)

	w.run(typed(""), "topic subscribe orders --function resize").wantExit(0, "Subscribed function resize")
	w.run(typed(""), "topic publish orders m").wantExit(0)
	w.run(typed("y\n"), "topic unsubscribe orders --function resize").wantExit(0, "keeps trying to deliver the messages that wait for the function resize (now 1)")
	w.run(typed(""), "topic show orders").wantExit(0, "No subscribers")
}

// withKeys returns a server with access keys and these queues, and the token of a caller who may only use SNS.
func withKeys(t *testing.T, queues ...string) (w *fixture, snsToken string) {
	t.Helper()
	keys, policy := filepath.Join(t.TempDir(), "keys.yaml"), filepath.Join(t.TempDir(), "sns.json")
	if err := os.WriteFile(policy, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sns:*","Resource":"*"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	issue := func(args ...string) string {
		var token, log strings.Builder
		if cli.Execute(t.Context(), append([]string{"key", "create", "--token", "--keys", keys}, args...), &token, &log) != 0 {
			t.Fatalf("queues key create %v failed: %s", args, log.String())
		}
		return strings.TrimSpace(token.String())
	}
	adminToken, snsToken := issue("admin", "--role", "operator"), issue("sns", "--policy", policy)

	w = newFixture(t, server.Config{Keys: keys})
	w.token = adminToken
	for _, name := range queues {
		w.run(typed(""), "create "+name).wantExit(0)
	}
	return w, snsToken
}

func TestSubscribeChangesAPolicyOnlyIfNeededAndAllowed(t *testing.T) {
	t.Parallel()
	w, snsToken := withKeys(t, "jobs", "closed")
	w.run(typed(""), "topic create orders").wantExit(0)
	w.run(typed(""), "topic subscribe orders jobs").wantExit(0, "The policy of the queue jobs gets a statement")
	w.run(typed(""), "topic unsubscribe orders jobs --yes").wantExit(0)

	w.token = snsToken
	w.run(typed(""), "topic subscribe orders closed").wantExit(1, "policy of the queue closed must allow the topic")
	var orders apitypes.TopicDetail
	w.run(piped(""), "topic subscribe orders jobs").wantExit(0).decode(&orders)
	if len(orders.Subscriptions) != 1 || orders.Subscriptions[0].Notice != nil {
		t.Errorf("the topic has the subscriptions %+v, want one subscription that delivers", orders.Subscriptions)
	}
}

func TestConcurrentSubscribesKeepAllStatements(t *testing.T) {
	t.Parallel()
	w, _ := withKeys(t, "jobs")
	topics := []string{"a", "b", "c", "d"}
	for _, name := range topics {
		w.run(typed(""), "topic create "+name).wantExit(0)
	}

	var running []*process
	for _, name := range topics {
		running = append(running, w.run(typed(""), "topic subscribe "+name+" jobs"))
	}
	for _, p := range running {
		p.wantExit(0)
	}

	if got := w.request("GET", w.proxy.URL+"/api/policy?arn=arn:aws:sqs:us-east-1:000000000000:jobs", ""); strings.Count(got, "Effect") != len(topics) {
		t.Errorf("the queue's policy is %s, want a statement for each topic", got)
	}
}

func TestUnsubscribeStopsTheDeliveriesOfADeletedTopic(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "dead")
	w.run(typed(""), "topic create orders").wantExit(0)
	var orders apitypes.TopicDetail
	w.run(piped(""), "topic subscribe orders --function resize --dlq dead").wantExit(0).decode(&orders)
	w.run(typed(""), "topic publish orders m").wantExit(0)
	stop := "topic unsubscribe " + orders.ARN + " --id " + orders.Subscriptions[0].ID
	w.run(typed("y\n"), "topic unsubscribe orders --function resize").wantExit(0, orders.Subscriptions[0].ID)
	w.run(piped(""), "topic unsubscribe orders --function resize --yes").wantExit(1, "no subscriptions")
	w.run(typed("y\n"), "topic delete orders").wantExit(0)

	w.run(typed("n\n"), stop).wantExit(1, "nothing was changed")
	w.wantVisible("dead", 0)
	w.run(typed("y\n"), stop).wantExit(0, "Stopped the deliveries")
	w.wantVisible("dead", 1)
	w.run(typed("y\n"), stop).wantExit(1, "no topic orders")
}

func TestSubscribeAddsOneStatementToThePolicy(t *testing.T) {
	t.Parallel()
	w, _ := withKeys(t, "jobs", "dead")
	const policy = `{"Statement":{"Sid":"Kept","Effect":"Deny","Principal":"*","Action":"sqs:PurgeQueue","Resource":"*"}}`
	w.request("PATCH", w.proxy.URL+"/api/queues/jobs", fmt.Sprintf(`{"attributes":{"Policy":%q}}`, policy))
	w.run(typed(""), "topic create orders").wantExit(0)

	for range 2 {
		w.run(typed(""), "topic subscribe orders jobs --dead-letter-queue dead").wantExit(0)
	}
	for queue, wantStatements := range map[string]int{"jobs": 2, "dead": 1} {
		got := w.request("GET", w.proxy.URL+"/api/policy?arn=arn:aws:sqs:us-east-1:000000000000:"+queue, "")
		if strings.Count(got, "Effect") != wantStatements || strings.Count(got, ordersARN) != 1 {
			t.Errorf("queue %s: got %s, want %d statements, one of them for the topic", queue, got, wantStatements)
		}
	}
}

func TestSubscribersRejectAnotherServersURL(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(typed(""), "topic create orders").wantExit(0)
	for _, command := range []string{"subscribe orders", "subscribe orders --queue", "subscribe orders jobs --dlq", "unsubscribe -y orders"} {
		w.run(typed(""), "topic "+command+" https://other.example/000000000000/jobs").wantExit(2, "does not match the server")
	}
}
