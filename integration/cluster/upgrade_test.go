//go:build postgres && external

package cluster

import (
	"context"
	"flag"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine/base/polltest"
	"queues/engine/store/postgres/pgtest"
	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

var older = flag.String("older", binary, "the program to upgrade from, which must have the same format number")

// traffic is clients that never repeat a call.
type traffic struct {
	t       *testing.T
	sent    atomic.Int64
	deleted atomic.Int64
}

func (tr *traffic) call(action string, in request.Args, out any) bool {
	err := harness.Call(context.WithoutCancel(tr.t.Context()), client, front, action, in, out)
	if err != nil {
		tr.t.Errorf("%s: %v", action, err)
	}
	return err == nil
}

func (tr *traffic) send(queue string) {
	body := fmt.Sprint(tr.sent.Add(1))
	in := request.Args{"QueueUrl": queueURL(queue), "MessageBody": body}
	if strings.HasSuffix(queue, ".fifo") {
		in["MessageGroupId"] = body
		in["MessageDeduplicationId"] = body
	}
	tr.call("SendMessage", in, nil)
}

func (tr *traffic) consume(queue string) {
	var out struct {
		Messages []struct{ ReceiptHandle string }
	}
	tr.call("ReceiveMessage", request.Args{"QueueUrl": queueURL(queue), "MaxNumberOfMessages": 10}, &out)
	for _, m := range out.Messages {
		if tr.call("DeleteMessage", request.Args{"QueueUrl": queueURL(queue), "ReceiptHandle": m.ReceiptHandle}, nil) {
			tr.deleted.Add(1)
		}
	}
}

func (tr *traffic) awaitProgress() {
	enough := tr.deleted.Load() + 500
	polltest.Within(tr.t, 20*time.Second, "500 more messages have passed", func() bool { return tr.deleted.Load() >= enough })
}

// It follows the upgrade guide for a release that keeps the format number.
func TestUpgradeNodeByNodeFailsNoCall(t *testing.T) {
	store := []string{"--store", pgtest.URL(t), "--store-schema", pgtest.Schema(t)}
	start := func(program string, sockets []harness.Socket) *harness.Process {
		p := &harness.Process{Args: append([]string{program, "serve"}, store...)}
		p.Inherit(sockets...)
		check(t, p.Serve())
		t.Cleanup(p.Kill)
		return p
	}

	var nodes []*harness.Process
	var sockets [][]harness.Socket
	for i, host := range []string{nodeHost(1), nodeHost(2)} {
		sockets = append(sockets, []harness.Socket{harness.OpenSocket(t, "api", host+":9324"), harness.OpenSocket(t, "admin", host+":9325")})
		nodes = append(nodes, start(*older, sockets[i]))
	}
	startHAProxy(t, "haproxy.cfg")

	tr := &traffic{t: t}
	queues := []string{"a", "b", "c", "d", "e.fifo", "f.fifo"}
	for _, queue := range queues {
		in := request.Args{"QueueName": queue, "tags": request.Args{"queues:partitions": "4"}}
		if strings.HasSuffix(queue, ".fifo") {
			in = request.Args{"QueueName": queue, "Attributes": request.Args{"FifoQueue": "true"}}
		}
		tr.call("CreateQueue", in, nil)
	}

	working, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for _, queue := range slices.Repeat(queues, 2) {
		clients.Go(func() {
			for working.Err() == nil {
				tr.send(queue)
				tr.consume(queue)
			}
		})
	}

	tr.awaitProgress()
	for i, node := range nodes {
		check(t, node.Stop())
		start(binary, sockets[i])
		tr.awaitProgress()
	}

	polltest.Within(t, 20*time.Second, "the tag has its effect", func() bool {
		return strings.Contains(must(t, plain(t, "GET", "http://"+nodeHost(1)+":9325/metrics", "")), `queues_partitions{account="000000000000",queue="a",region="us-east-1"} 4`)
	})
	tr.awaitProgress()

	stop()
	clients.Wait()
	polltest.Within(t, 20*time.Second, "all messages are deleted once", func() bool {
		for _, queue := range queues {
			tr.consume(queue)
		}
		return tr.deleted.Load() == tr.sent.Load()
	})
	t.Logf("%d messages", tr.sent.Load())
}
