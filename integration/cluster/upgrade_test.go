//go:build postgres && haproxy

package cluster

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"queues/engine/store/postgres/pgtest"
	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

var older = flag.String("older", binary, "the program to upgrade from")

// traffic is clients that never repeat a call.
type traffic struct {
	t             *testing.T
	sent, deleted atomic.Int64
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

func (tr *traffic) goesOn() {
	enough := tr.deleted.Load() + 500
	await(tr.t, "500 more messages have passed", func() bool { return tr.deleted.Load() >= enough })
}

// install replaces a program as mv does, so that those who run the old one go on.
func install(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(from)
	check(t, err)
	check(t, os.WriteFile(to+".new", data, 0o700))
	check(t, os.Rename(to+".new", to))
}

// It follows the steps under "Upgrade" in the guide to PostgreSQL.
func TestUpgradeNodeByNodeFailsNoCall(t *testing.T) {
	store := []string{"--store", pgtest.URL(t), "--store-schema", pgtest.Schema(t)}
	program := filepath.Join(t.TempDir(), "queues")
	install(t, *older, program)
	var nodes []*harness.Process
	for _, n := range []int{1, 2} {
		p := &harness.Process{Args: slices.Concat([]string{program, "serve", "--listen", nodeHost(n) + ":9324", "--admin", nodeHost(n) + ":9325"}, store)}
		check(t, p.Serve())
		t.Cleanup(p.Kill)
		nodes = append(nodes, p)
	}
	migrate := func() {
		if out, err := exec.CommandContext(t.Context(), binary, append([]string{"postgres", "migrate"}, store...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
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

	tr.goesOn()
	migrate()
	install(t, binary, program)
	for _, node := range nodes {
		check(t, node.Signal(syscall.SIGUSR2))
		await(t, "the node runs the new program", func() bool {
			running, _ := os.Readlink(fmt.Sprint("/proc/", node.PID(), "/exe")) // the old one's ends in "(deleted)"
			return running == program
		})
		tr.goesOn()
	}
	migrate()
	await(t, "the tag has its effect", func() bool {
		return strings.Contains(must(t, plain(t, "GET", "http://"+nodeHost(1)+":9325/metrics", "")), `queues_partitions{account="000000000000",queue="a",region="us-east-1"} 4`)
	})
	tr.goesOn()
	stop()
	clients.Wait()
	await(t, "all messages are deleted once", func() bool {
		for _, queue := range queues {
			tr.consume(queue)
		}
		return tr.deleted.Load() == tr.sent.Load()
	})
	t.Logf("%d messages", tr.sent.Load())
}
