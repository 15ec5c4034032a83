//go:build external

package migration

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
	"queues/integration/internal/fakeaws"
)

func TestRunbookMigratesAndRollsBack(t *testing.T) {
	overFakeAndMoto(t, switchTestBehavior(), followRunbook)
}

// followRunbook migrates a running application, returns it to AWS, migrates it again, and detaches the account.
func followRunbook(t *testing.T, acct *account) {
	a := newApplication(newOperator(t, acct, false))
	a.deploy(firstRelease, acct.direct)
	a.awaitTraffic()

	t.Log("attach and migrate")
	a.attach()
	a.deploy(firstRelease, a.throughQueues())
	a.awaitTraffic()
	a.checkOwnResources()
	a.switchQueues()
	a.switchTopics()

	t.Log("release a new queue and topic")
	a.deploy(secondRelease, a.throughQueues())
	a.wantStage(upstream.Proxy, "audit", "refunds", "orders")
	a.wantOnAWS(secondRelease)
	a.switchSecondRelease()
	a.run("queues migrate switch --topic orders --to local")

	t.Log("restart the server, with a backlog")
	a.consumers.stop()
	a.awaitTraffic()
	a.producers.stop()
	a.restartServer()
	a.deploy(secondRelease, a.throughQueues())
	a.wantAllIn(upstream.Local)

	if acct.fake != nil {
		t.Log("keep working while AWS is down")
		acct.fake.Intercept(fakeaws.FailWith(fakeaws.Disconnect))
		a.awaitTraffic()
		acct.fake.Intercept(nil)
	}

	t.Log("return to AWS")
	a.rollBack()
	a.deploy(secondRelease, acct.direct)
	a.awaitTraffic()

	t.Log("migrate again and detach")
	a.deploy(secondRelease, a.throughQueues())
	a.switchQueues()
	a.switchSecondRelease()
	a.switchTopics()
	a.wantAllIn(upstream.Local)

	a.detachAccount()
	a.wantOnAWS(secondRelease)
	a.finishBilling()

	a.deploy(secondRelease, a.throughQueues())
	a.awaitTraffic()
	a.verify()
}

// checkOwnResources runs the check, and ignores its stops about the other topics and queues of a real account.
func (a *application) checkOwnResources() {
	err := a.try("queues migrate check", "--json")
	if err == nil {
		return
	}

	var ownStops, otherStops int
	for line := range strings.Lines(err.Error()) {
		var finding struct {
			Queue string
			Topic string
			Level upstream.Level
		}
		if json.Unmarshal([]byte(line), &finding) != nil || finding.Level != upstream.Stop {
			continue
		}
		if name := finding.Queue + finding.Topic; name == "" || strings.HasPrefix(name, a.prefix) {
			ownStops++
		} else {
			otherStops++
		}
	}

	if ownStops > 0 || otherStops == 0 {
		a.t.Error(err) // the later steps are still worth their results
	}
}

func (a *application) switchQueues() {
	a.switchFIFOTopic()
	a.run("queues migrate switch billing --to local --yes")
	a.awaitTraffic()
	a.run("queues migrate switch --queue '*' --to local --yes")
	a.run("queues migrate status")
	a.awaitTraffic()
}

func (a *application) switchFIFOTopic() {
	a.run("queues migrate switch ledger.fifo --to pull --yes")
	a.awaitTraffic()
	a.whileFIFOPaused(func() {
		a.run("queues migrate switch ledger.fifo --to local --senders-paused --yes")
		a.run("queues migrate switch --topic payments.fifo --to local --senders-paused --yes")
	})
}

func (a *application) switchTopics() {
	a.run("queues migrate switch --topic orders --to local")
	a.wantStage(upstream.Local, "orders", "payments.fifo")
	a.awaitTraffic()
}

func (a *application) switchSecondRelease() {
	a.awaitTraffic()
	check(a.t, a.switchByAPI("queues", "audit", apitypes.Switch{To: upstream.Local}))
	check(a.t, a.switchByAPI("topics", "refunds", apitypes.Switch{To: upstream.Local}))
}

func (a *application) wantAllIn(stage upstream.Stage) {
	a.t.Helper()
	a.wantStage(stage, append(secondRelease.queues(), secondRelease.topics()...)...)
}

func (o *operator) restartServer() {
	node := o.nodes[0].Load()
	check(o.t, node.Stop())
	check(o.t, node.LoggedError())
	if strings.Contains(node.Log(), o.endpointToken) {
		o.t.Error("the server's log contains the endpoint token, which must stay secret")
	}
	check(o.t, o.startNode(0))
}

// rollBack returns every queue to proxy while it holds local messages, and waits until those are consumed.
func (a *application) rollBack() {
	a.consumers.stop()
	a.awaitTraffic()
	a.run("queues migrate switch billing --to proxy")
	a.wantStage(upstream.Proxy, "billing-dlq", "orders")
	a.run("queues migrate switch --queue '*' --to proxy")
	a.wantAllIn(upstream.Proxy)
	a.deploy(secondRelease, a.throughQueues())
	a.awaitTraffic()
	polltest.Until(a.t, "no local message is left", func() bool {
		return !slices.ContainsFunc(a.migration().Queues, func(q apitypes.Upstream) bool { return q.LocalMessages > 0 })
	})
}

func (a *application) detachAccount() {
	var args []string
	if len(a.migration().Topics) > len(secondRelease) {
		args = []string{"--force"} // a real account may have other topics, which stay on AWS
	}
	a.run("queues migrate detach --yes", args...)
}

// finishBilling deletes a queue on AWS once it has stayed empty, and then detaches it.
func (a *application) finishBilling() {
	const detach = "queues migrate detach billing --yes"
	wantContains(a.t, fmt.Sprint(a.try(detach)), "still exists")

	url := a.urlOnAWS("billing")
	poll := time.Duration(a.account.pollSeconds) * time.Second
	lastMessage := time.Now()
	staysEmpty := polltest.Poll(waitTimeout+20*poll, func() bool {
		time.Sleep(poll)
		for name, value := range attributesOf(a.t, a.account.sdk, url) {
			if strings.HasPrefix(name, "ApproximateNumberOfMessages") && value != "0" {
				lastMessage = time.Now()
			}
		}
		return time.Since(lastMessage) > 10*poll
	})
	if !staysEmpty {
		a.t.Fatal("billing keeps getting messages on AWS, want none after the account is detached")
	}

	_, err := a.account.sdk.DeleteQueue(a.t.Context(), &sqs.DeleteQueueInput{QueueUrl: &url})
	check(a.t, err)
	polltest.Poll(waitTimeout+3*poll, func() bool { // AWS can take a minute to delete a queue
		time.Sleep(poll)
		err = a.try(detach)
		return err == nil
	})
	check(a.t, err)
}

// wantOnAWS checks that the account has the queues, policies, topics and subscriptions of a release.
func (a *application) wantOnAWS(r release) {
	for _, queue := range r.queues() {
		attributes := attributesOf(a.t, a.account.sdk, a.urlOnAWS(queue))
		wantContains(a.t, attributes["RedrivePolicy"], a.arn("sqs", deadLetterQueueOf(queue)))
		for _, topic := range r.topicsOf(queue) {
			wantContains(a.t, attributes["Policy"], a.arn("sns", topic))
			in := &sns.GetSubscriptionAttributesInput{SubscriptionArn: new(a.subscriptions[[2]string{topic, queue}])}
			out, err := sns.NewFromConfig(a.account.direct).GetSubscriptionAttributes(a.t.Context(), in)
			check(a.t, err)
			wantEqual(a.t, "subscriber on AWS", out.Attributes["Endpoint"], a.arn("sqs", queue))
		}
	}
}

func wantContains(t testing.TB, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}
