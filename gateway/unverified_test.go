package gateway_test

import (
	"bufio"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"queues/gateway"
	"queues/gateway/gatewaytest"
)

// receiveOfSize returns a ReceiveMessage whose body has that many bytes. It names the key
// of oneKey and is signed with the secret, unless that is empty.
func receiveOfSize(size int, secret string) string {
	const start = `{"QueueUrl":"q"`
	body := start + strings.Repeat(" ", size-len(start)-1) + "}"
	head := fmt.Sprintf("POST / HTTP/1.1\r\nHost: h\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: %d\r\n", size)
	if secret == "" {
		return head + "\r\n" + body
	}
	const names = "content-type;host;x-amz-date;x-amz-target"
	date := time.Now().UTC().Format("20060102T150405Z")
	scope := date[:8] + "/us-east-1/sqs/aws4_request"
	canonical := fmt.Sprintf("POST\n/\n\ncontent-type:application/x-amz-json-1.0\nhost:h\nx-amz-date:%s\nx-amz-target:AmazonSQS.ReceiveMessage\n\n%s\n%x",
		date, names, sha256.Sum256([]byte(body)))
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x", date, scope, sha256.Sum256([]byte(canonical)))
	key := []byte("AWS4" + secret)
	for _, part := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("%sX-Amz-Date: %s\r\nAuthorization: AWS4-HMAC-SHA256 Credential=AKIAKNOWN/%s, SignedHeaders=%s, Signature=%x\r\n\r\n%s",
		head, date, scope, names, key, body)
}

// statusOf sends a request and returns the status of its response; zero for none.
func statusOf(c net.Conn, request string) int {
	go io.WriteString(c, request)
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

// keyedServer is a server with oneKey in a time bubble.
type keyedServer struct {
	*gateway.Server
	// dial opens a connection for the length of the test.
	dial func() net.Conn
}

// withKeyedServer runs a server on which each call takes five seconds.
func withKeyedServer(t *testing.T, limits gateway.Limits, test func(t *testing.T, s keyedServer)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newPipeListener(t)
		s, served := l.serve(gatewaytest.Options{Service: sleeper(5 * time.Second), Signatures: oneKey, Limits: limits})
		test(t, keyedServer{Server: s, dial: func() net.Conn {
			c := l.dial()
			t.Cleanup(func() { c.Close() })
			return c
		}})
		s.Close()
		<-served
	})
}

// Bodies that stall before they are verified keep to an eighth of the memory, and are evicted
// to valid calls of any size.
func TestStalledBodiesAreEvicted(t *testing.T) {
	t.Parallel()
	const memory = 8 * mebibyte
	for _, secret := range []string{"", "a wrong secret"} {
		t.Run(cmp.Or(secret, "unsigned"), func(t *testing.T) {
			withKeyedServer(t, gateway.Limits{MaxMemory: memory}, func(t *testing.T, s keyedServer) {
				for _, size := range []int{512 << 10, 64 << 10, 8 << 10} {
					request := receiveOfSize(size, secret)
					for range 20 {
						go io.WriteString(s.dial(), request[:len(request)-1])
						synctest.Wait()
					}
				}
				for range 3 {
					if got := s.Reserved(); got == 0 || got > memory/8 {
						t.Errorf("stalled bodies hold %d bytes, want some and at most %d", got, memory/8)
					}
					time.Sleep(time.Second)
					synctest.Wait()
				}
				for name, request := range map[string]string{
					"unsigned":              receiveOfSize(100, ""),
					"unsigned and large":    receiveOfSize(100<<10, ""),
					"signed":                receiveOfSize(100, knownSecret),
					"signed and large":      receiveOfSize(mebibyte, knownSecret),
					"signed over an eighth": receiveOfSize(2*mebibyte, knownSecret),
				} {
					if got := statusOf(s.dial(), request); got != http.StatusOK {
						t.Errorf("%s: got %d, want 200", name, got)
					}
				}
			})
		})
	}
}

// A body with a signature may be larger than an eighth of the memory, but only one at a time.
func TestOnlyOneUnverifiedBodyExceedsTheShare(t *testing.T) {
	const size = 2 * mebibyte
	// There is room for a new body beside an evicted one that has not yet freed its memory.
	withKeyedServer(t, gateway.Limits{MaxMemory: 7 * size}, func(t *testing.T, s keyedServer) {
		stalled := strings.TrimSuffix(receiveOfSize(size, "a wrong secret"), "}")
		for range 4 {
			go io.WriteString(s.dial(), stalled)
			time.Sleep(time.Second)
			synctest.Wait()
			if got := s.Reserved(); got != size {
				t.Errorf("stalled bodies hold %d bytes, want the %d of one", got, size)
			}
		}
		if got := statusOf(s.dial(), receiveOfSize(100, knownSecret)); got != http.StatusOK {
			t.Errorf("a valid call: got %d, want 200", got)
		}
	})
}

// Honest uploads may together hold more than an eighth. They do not evict each other, and
// leave unsigned calls their share.
func TestVerificationReleasesTheUnverifiedBudget(t *testing.T) {
	const (
		uploads = 32
		size    = 256 << 10
	)
	withKeyedServer(t, gateway.Limits{MaxMemory: 4 * uploads * size}, func(t *testing.T, s keyedServer) {
		request := receiveOfSize(size, knownSecret)
		var all sync.WaitGroup
		for range uploads {
			c := s.dial()
			all.Go(func() {
				io.WriteString(c, request[:size/2])
				time.Sleep(100 * time.Millisecond)
				if got := statusOf(c, request[size/2:]); got != http.StatusOK {
					t.Errorf("an upload: got %d, want 200", got)
				}
			})
		}
		time.Sleep(time.Second)
		if got := s.Reserved(); got != uploads*size {
			t.Errorf("the uploads hold %d bytes, want %d", got, uploads*size)
		}
		if got := statusOf(s.dial(), receiveOfSize(20<<10, "")); got != http.StatusOK {
			t.Errorf("an unsigned call: got %d, want 200", got)
		}
		all.Wait()
	})
}

// However many connections have no verified caller, valid calls are served. A call's connection is closed
// afterwards if the others are too new to be told from real clients.
func TestUnverifiedConnectionsAreEvicted(t *testing.T) {
	t.Parallel()
	const places = 8
	for name, misbehave := range map[string]func(c net.Conn){
		"Silent":   func(net.Conn) {},
		"SlowHead": func(c net.Conn) { io.WriteString(c, "POST / HTTP/1.1\r\n") },
		"SlowBody": func(c net.Conn) { io.WriteString(c, strings.TrimSuffix(receiveOfSize(100, "a wrong secret"), "}")) },
		"Refused":  func(c net.Conn) { statusOf(c, receiveOfSize(100, "a wrong secret")) },
	} {
		t.Run(name, func(t *testing.T) {
			withKeyedServer(t, gateway.Limits{MaxConnections: places}, func(t *testing.T, s keyedServer) {
				request := receiveOfSize(100, knownSecret)
				var all sync.WaitGroup
				for range places {
					for range places + gateway.SpareConnections + 2 {
						misbehave(s.dial())
						time.Sleep(time.Microsecond)
					}
					c := s.dial()
					all.Go(func() {
						if got := outcomeOf(c, request); !strings.HasPrefix(got, "200 after 5s") {
							t.Errorf("a valid call: got %s, want 200 after 5s", got)
						}
					})
					synctest.Wait()
				}
				all.Wait()
			})
		})
	}
}

// When memory or connections run out, the request that has taken longest is evicted, and no other.
func TestSlowestIsEvictedFirst(t *testing.T) {
	t.Parallel()
	const (
		stalled = 4
		size    = 64 << 10
	)
	for name, o := range map[string]gatewaytest.Options{
		"Memory":                 {Signatures: oneKey, Limits: gateway.Limits{MaxMemory: 8 * stalled * size}},
		"Connections":            {Signatures: oneKey, Limits: gateway.Limits{MaxConnections: stalled}},
		"ConnectionsWithoutKeys": {Limits: gateway.Limits{MaxConnections: stalled}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o.Service = sleeper(0)
			inBubbleWith(t, o, func(t *testing.T, l *pipeListener) {
				request := receiveOfSize(size, knownSecret)
				var conns []net.Conn
				for range stalled {
					c := l.dial()
					defer c.Close()
					io.WriteString(c, strings.TrimSuffix(request, "}"))
					conns = append(conns, c)
					time.Sleep(time.Second)
				}
				newcomer := l.dial()
				defer newcomer.Close()
				if got := statusOf(newcomer, request); got != http.StatusOK {
					t.Errorf("a new call: got %d, want 200", got)
				}
				for i, want := range []int{0, http.StatusOK, http.StatusOK, http.StatusOK} {
					if got := statusOf(conns[i], "}"); got != want {
						t.Errorf("stalled call %d: got %d, want %d", i, got, want)
					}
				}
			})
		})
	}
}
