package gateway_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// outcomeOf sends a request and describes its response, as in "200 after 1s, closed".
func outcomeOf(c net.Conn, request string) string {
	began := time.Now()
	go io.WriteString(c, request)
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	outcome := fmt.Sprintf("%d after %v", resp.StatusCode, time.Since(began))
	if resp.Close {
		go io.Copy(io.Discard, c) // the end of TLS
		outcome += ", closed"
	}
	return outcome
}

// poller serves a receive like the engine: a padded request is a long poll of 20 seconds, and any other
// returns at once.
var poller = gatewaytest.Service(func(ctx context.Context, c compat.Caller, _ protocol.Call) (compat.Result, *protocol.Error) {
	if x := c.Receiver.(*gateway.Exchange); x.Request.ContentLength == pollBytes {
		defer x.EndPoll()
		select {
		case <-time.After(20 * time.Second):
		case <-x.BeginPoll():
		case <-ctx.Done():
		}
	}
	return compat.Result{Output: &sqs.ReceiveMessageOutput{}}, nil
})

const pollBytes, workBytes = 200, 100

// At the connection limit every request is served, and an authenticated request takes the place of the oldest poll.
func TestPollsGiveWay(t *testing.T) {
	t.Parallel()
	const undisturbed = "200 after 20s"
	for name, test := range map[string]struct {
		size             int
		secret           string
		newcomer, oldest string
	}{
		"Work":           {workBytes, knownSecret, "200 after 0s", "200 after 2s, closed"},
		"Poll":           {pollBytes, knownSecret, undisturbed, "200 after 2.25s, closed"},
		"UnsignedWork":   {workBytes, "", "200 after 0s, closed", undisturbed},
		"UnsignedPoll":   {pollBytes, "", "200 after 250ms, closed", undisturbed},
		"WrongSignature": {workBytes, "a wrong secret", "403 after 0s, closed", undisturbed},
	} {
		for _, transport := range []string{"", gatewaytest.OverTLS} {
			t.Run(name+transport, func(t *testing.T) {
				o := gatewaytest.Options{Service: poller, Signatures: oneKey, Limits: gateway.Limits{MaxConnections: 2}}
				inBubbleWith(t, o, func(t *testing.T, l *pipeListener) {
					var all sync.WaitGroup
					start := func(who, request, want string) {
						c := l.dial()
						all.Go(func() {
							if got := outcomeOf(c, request); got != want {
								t.Errorf("%s: got %s, want %s", who, got, want)
							}
							go io.Copy(io.Discard, c)
						})
						time.Sleep(time.Second)
					}
					start("the oldest poll", receiveOfSize(pollBytes, knownSecret), test.oldest)
					start("the second poll", receiveOfSize(pollBytes, knownSecret), undisturbed)
					start("the newcomer", receiveOfSize(test.size, test.secret), test.newcomer)
					all.Wait()
				})
			})
		}
	}
}

// While all connections are at work, further clients wait, and are then served without keeping their connections.
func TestClientsWaitForASpareConnection(t *testing.T) {
	inBubbleWith(t, gatewaytest.Options{Service: sleeper(5 * time.Second), Limits: gateway.Limits{MaxConnections: 1}}, func(t *testing.T, l *pipeListener) {
		outcomes := make(chan string, gateway.SpareConnections+2)
		for range cap(outcomes) {
			c := l.dial()
			defer c.Close()
			go func() { outcomes <- outcomeOf(c, receive) }()
			synctest.Wait()
		}
		got := map[string]int{}
		for range cap(outcomes) {
			got[<-outcomes]++
		}
		want := map[string]int{"200 after 5s": 1, "200 after 5s, closed": gateway.SpareConnections, "200 after 10s, closed": 1}
		if !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// Slow new clients do not evict each other, whether the server is full of real clients or they all connect at once.
func TestNewConnectionsGetTimeForTheirRequest(t *testing.T) {
	const limit = 200
	for name, established := range map[string]int{"FullServer": limit * 3 / 4, "EmptyServer": 0} {
		t.Run(name, func(t *testing.T) {
			inBubbleWith(t, gatewaytest.Options{Service: poller, Limits: gateway.Limits{MaxConnections: limit}}, func(t *testing.T, l *pipeListener) {
				var all sync.WaitGroup
				for i := range limit * 7 / 4 {
					c := l.dial()
					all.Go(func() {
						if i >= established {
							time.Sleep(500 * time.Millisecond)
						}
						if got := outcomeOf(c, receiveOfSize(pollBytes, "")); !strings.HasPrefix(got, "200") {
							t.Errorf("got %s, want 200", got)
						}
					})
					time.Sleep(time.Microsecond)
				}
				all.Wait()
			})
		})
	}
}

// A function's worker is idle while it runs a batch, and would count as crashed if it lost its connection.
func TestKeepIdle(t *testing.T) {
	inBubbleWith(t, gatewaytest.Options{Service: sleeper(0), Limits: gateway.Limits{MaxConnections: 1, KeepIdle: true}}, func(t *testing.T, l *pipeListener) {
		worker := l.dial()
		defer worker.Close()
		outcomeOf(worker, receive)
		time.Sleep(time.Minute)
		if got := outcomeOf(l.dial(), receive); got != "200 after 0s, closed" {
			t.Errorf("a new connection: got %s", got)
		}
		if got := outcomeOf(worker, receive); got != "200 after 0s" {
			t.Errorf("the idle connection: got %s", got)
		}
	})
}

// A connection that has been idle for a while makes room for a new one, and one
// at work does not.
func TestIdleConnectionsAreEvicted(t *testing.T) {
	inBubbleWith(t, gatewaytest.Options{Service: sleeper(2 * time.Second), Limits: gateway.Limits{MaxConnections: 3}}, func(t *testing.T, l *pipeListener) {
		ask := func(c net.Conn) int {
			io.WriteString(c, receive)
			resp, err := http.ReadResponse(bufio.NewReader(c), nil)
			if err != nil {
				return 0
			}
			resp.Body.Close()
			return resp.StatusCode
		}
		older := l.dial()
		newer := l.dial()
		working := l.dial()
		for _, c := range []net.Conn{older, newer} {
			if got := ask(c); got != 200 {
				t.Fatalf("got %d, want 200", got)
			}
		}
		worked := make(chan int)
		go func() { worked <- ask(working) }()
		time.Sleep(gateway.MinIdle)
		if got := ask(l.dial()); got != 200 {
			t.Errorf("a new connection beside idle ones: got %d, want 200", got)
		}
		if got := <-worked; got != 200 {
			t.Errorf("a connection at work: got %d, want 200", got)
		}
		if got := ask(newer); got != 200 {
			t.Errorf("the connection that was idle for less time: got %d, want 200", got)
		}
		if got := ask(older); got != 0 {
			t.Errorf("the connection that was idle longest: got %d, want it closed", got)
		}
	})
}
