//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"time"

	"queues/integration/torture/history"
	"queues/integration/torture/load"
	"queues/integration/torture/wire"
)

// churnClients are short-lived clients that run alongside the load to expose leaks per connection, long poll or
// queue.
type churnClients struct {
	// server and admin are the URLs of the server's ports, and endpoint is where it pushes.
	server   string
	admin    string
	endpoint string
	group    sync.WaitGroup
	mu       sync.Mutex
	texts    []string
	// queues and pushed count the queues that came and went, and the messages sent to pushedQueue.
	queues int
	pushed int
}

// idleQueue is a queue of the load to which nobody sends.
const idleQueue = "settings"

// startChurnClients starts all guests. They end soon after ctx.
func startChurnClients(ctx context.Context, s *server, endpoint string) *churnClients {
	g := &churnClients{server: s.URL(), admin: s.AdminURL(), endpoint: endpoint}
	for range 40 {
		g.group.Go(func() { g.longPoll(ctx) })
	}
	for range 10 {
		g.group.Go(func() { g.hangUp(ctx) })
	}
	g.group.Go(func() { g.sendPartialRequests(ctx) })
	g.group.Go(func() { g.churnQueues(ctx) })
	g.group.Go(func() { g.feedPush(ctx) })
	g.group.Go(func() { g.readHistory(ctx) })
	return g
}

func (cc *churnClients) wait() { cc.group.Wait() }

// failed returns descriptions of the unexpected responses.
func (cc *churnClients) failed() []string {
	cc.mu.Lock()
	defer cc.mu.Unlock()
	return cc.texts
}

// checkResponse reports whether a call succeeded. It records a failure unless the status is 503 or ctx is done.
func (cc *churnClients) checkResponse(ctx context.Context, action string, a wire.Response) bool {
	if a.Outcome == history.Done {
		return true
	}
	if ctx.Err() == nil && a.Status != 503 {
		cc.fail(fmt.Sprintf("a short-lived client's %s: status %d %s %s", action, a.Status, a.Code, a.Message))
	}
	return false
}

func (cc *churnClients) fail(text string) {
	cc.mu.Lock()
	defer cc.mu.Unlock()
	if len(cc.texts) < 20 {
		cc.texts = append(cc.texts, text)
	}
}

// longPoll repeatedly long-polls an empty queue.
func (cc *churnClients) longPoll(ctx context.Context) {
	c := wire.New()
	c.Use(cc.server)
	defer c.Use("")
	for ctx.Err() == nil {
		in := wire.Args{"QueueUrl": wire.QueueURL(idleQueue), "WaitTimeSeconds": 20}
		cc.checkResponse(ctx, "ReceiveMessage", c.Call(ctx, "ReceiveMessage", in))
	}
}

// hangUp repeatedly starts a long poll and disconnects before the response.
func (cc *churnClients) hangUp(ctx context.Context) {
	c := wire.New()
	c.Use(cc.server)
	defer c.Use("")
	for ctx.Err() == nil {
		short, stop := context.WithTimeout(ctx, time.Duration(rand.Int64N(int64(2*time.Second))))
		in := wire.Args{"QueueUrl": wire.QueueURL(idleQueue), "WaitTimeSeconds": 20}
		cc.checkResponse(short, "ReceiveMessage", c.Call(short, "ReceiveMessage", in))
		stop()
	}
}

// partialRequests lists truncated, malformed and pipelined requests.
var partialRequests = []string{
	"", "POST", "POST / HTTP/1.1\r\nHost: q\r\n",
	"POST / HTTP/1.1\r\nHost: q\r\nContent-Length: 1000000\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.SendMessage\r\n\r\n{\"Mess",
	"POST / HTTP/1.1\r\nHost: q\r\nTransfer-Encoding: chunked\r\n\r\nffff\r\nAction=Se",
	"POST / HTTP/1.1\r\nHost: q\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
	strings.Repeat("GET /?Action=ListQueues HTTP/1.1\r\nHost: q\r\n\r\n", 50),
}

// sendPartialRequests repeatedly sends a partial request and disconnects.
func (cc *churnClients) sendPartialRequests(ctx context.Context) {
	for i := 0; pause(ctx, 40*time.Millisecond) == nil; i++ {
		c, err := (&net.Dialer{}).DialContext(ctx, "tcp", strings.TrimPrefix(cc.server, "http://"))
		if err != nil {
			continue // the load notices when the server is gone
		}
		_, _ = io.WriteString(c, partialRequests[i%len(partialRequests)]) // it may be cut off
		_ = pause(ctx, time.Duration(rand.Int64N(int64(20*time.Millisecond))))
		_ = c.Close()
	}
}

// churnQueues repeatedly creates, uses and deletes a queue. Some queues get a 1 MiB message or a push
// subscription.
func (cc *churnClients) churnQueues(ctx context.Context) {
	c := wire.New()
	c.Use(cc.server)
	defer c.Use("")

	whole := context.WithoutCancel(ctx)
	for pause(ctx, 100*time.Millisecond) == nil {
		cc.queues++
		name := fmt.Sprintf("guest-%d", cc.queues)
		size := 100
		if cc.queues%10 == 0 {
			size = 1 << 20
		}

		url := wire.QueueURL(name)
		if cc.queues%10 == 5 {
			cc.checkResponse(whole, "subscription", subscribe(whole, c, name, cc.endpoint))
		} else {
			cc.checkResponse(whole, "CreateQueue", c.Call(whole, "CreateQueue", wire.Args{"QueueName": name}))
		}

		if cc.checkResponse(whole, "SendMessage", c.Call(whole, "SendMessage", wire.Args{"QueueUrl": url, "MessageBody": load.Incompressible()[:size]})) {
			a := c.Call(whole, "ReceiveMessage", wire.Args{"QueueUrl": url})
			if cc.checkResponse(whole, "ReceiveMessage", a) && len(a.Messages) == 1 && cc.queues%2 == 0 {
				cc.checkResponse(whole, "DeleteMessage", c.Call(whole, "DeleteMessage", wire.Args{"QueueUrl": url, "ReceiptHandle": a.Messages[0].ReceiptHandle}))
			}
		}

		cc.checkResponse(whole, "DeleteQueue", c.Call(whole, "DeleteQueue", wire.Args{"QueueUrl": url}))
	}
}

// pause sleeps for d, or returns ctx.Err() if ctx is done first.
func pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
