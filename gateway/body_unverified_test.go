package gateway_test

import (
	"bufio"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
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
		test(t, keyedServer{
			Server: s,
			dial: func() net.Conn {
				c := l.dial()
				t.Cleanup(func() { c.Close() })
				return c
			},
		})
		s.Close()
		<-served
	})
}

// Bodies that stall before they are verified keep to an eighth of the memory, and delay only large calls.
func TestStalledBodiesKeepToTheirShare(t *testing.T) {
	t.Parallel()
	const memory = 8 * mebibyte
	for _, secret := range []string{"", "a wrong secret"} {
		t.Run(cmp.Or(secret, "unsigned"), func(t *testing.T) {
			withKeyedServer(t, gateway.Limits{MaxRequestMemory: memory}, func(t *testing.T, s keyedServer) {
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
				wantOutcome(t, "a small call", s.dial(), receiveOfSize(8<<10, knownSecret), "200 after 5s")

				time.Sleep(3 * time.Minute) // the stalled clients do not read their errors either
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
	withKeyedServer(t, gateway.Limits{MaxRequestMemory: 7 * size}, func(t *testing.T, s keyedServer) {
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

// Honest uploads may together hold more than an eighth. They leave unsigned calls their share.
func TestVerificationReleasesTheUnverifiedBudget(t *testing.T) {
	const (
		uploads = 32
		size    = 256 << 10
	)
	withKeyedServer(t, gateway.Limits{MaxRequestMemory: 4 * uploads * size}, func(t *testing.T, s keyedServer) {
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

// sendSlowly sends a request in equal parts, with a pause after each part, and returns the response's status.
func sendSlowly(c net.Conn, request string, parts int, pause time.Duration) int {
	var sending sync.WaitGroup
	defer sending.Wait()
	defer c.Close()
	sending.Go(func() {
		for i := range parts {
			if _, err := io.WriteString(c, request[i*len(request)/parts:(i+1)*len(request)/parts]); err != nil {
				return
			}
			time.Sleep(pause)
		}
	})
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	return resp.StatusCode
}

func TestUploadsWaitForMemory(t *testing.T) {
	t.Parallel()
	const size = 1_000_000
	for name, test := range map[string]struct {
		memory    int64
		senders   int
		parts     int
		pause     time.Duration
		isChunked bool
		// want counts the responses by status.
		want map[int]int
	}{
		"SixtySenders":         {220 * mebibyte, 60, 10, 250 * time.Millisecond, false, map[int]int{200: 60}},
		"UnknownLength":        {32 * mebibyte, 5, 7, time.Second, true, map[int]int{200: 5}},
		"WaitIsNotBodyTime":    {8 * size, 2, 10, 2 * time.Second, false, map[int]int{200: 2}},
		"WaitTooLong":          {8 * size, 2, 10, 3 * time.Second, false, map[int]int{200: 1, 503: 1}},
		"Stalled":              {8 * size, 1, 2, 6 * time.Second, false, map[int]int{503: 1}},
		"SlowerThanTheTimeout": {8 * size, 1, 10, 4 * time.Second, false, map[int]int{503: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			withKeyedServer(t, gateway.Limits{MaxRequestMemory: test.memory}, func(t *testing.T, s keyedServer) {
				request := receiveOfSize(size, knownSecret)
				if test.isChunked {
					head, body, _ := strings.Cut(request, "\r\n\r\n")
					head = strings.Replace(head, fmt.Sprint("Content-Length: ", size), "Transfer-Encoding: chunked", 1)
					request = fmt.Sprintf("%s\r\n\r\n%x\r\n%s\r\n0\r\n\r\n", head, size, body)
				}

				statuses := make(chan int)
				for range test.senders {
					c := s.dial()
					go func() { statuses <- sendSlowly(c, request, test.parts, test.pause) }()
				}

				got := map[int]int{}
				for range test.senders {
					got[<-statuses]++
				}
				if !maps.Equal(got, test.want) {
					t.Errorf("got the statuses %v, want %v", got, test.want)
				}
				time.Sleep(time.Second) // net/http pauses before it closes a connection with an unread body
			})
		})
	}
}
