package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/google/go-cmp/cmp"

	"queues/compat"
	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/store/sqlite/sqlitetest"
)

// application is a correct application that uses the AWS SDK with its default retries. Each of its
// clients has its own connection.
type application struct {
	listener *pipeListener
	clients  sync.WaitGroup

	sent          atomic.Int64
	polls         atomic.Int64
	deleted       atomic.Int64
	failedSettles atomic.Int64
	mu            sync.Mutex
	runs          map[string]int
}

// repeat calls step with a new client until ctx ends, and pauses after each error.
func (a *application) repeat(ctx context.Context, step func(*sqs.Client) error) {
	transport := &http.Transport{DialContext: a.listener.DialContext}
	client := sqs.New(sqs.Options{
		Region:       "us-east-1",
		BaseEndpoint: new("http://queues.test"),
		Credentials:  aws.AnonymousCredentials{},
		HTTPClient:   &http.Client{Transport: transport},
	})
	a.clients.Go(func() {
		defer transport.CloseIdleConnections()
		for ctx.Err() == nil {
			if step(client) != nil {
				time.Sleep(time.Second)
			}
		}
	})
}

// produce sends a job every interval until ctx ends.
func (a *application) produce(ctx context.Context, interval time.Duration) {
	a.repeat(ctx, func(c *sqs.Client) error {
		_, err := c.SendMessage(context.WithoutCancel(ctx), &sqs.SendMessageInput{QueueUrl: new("jobs"), MessageBody: new(strings.Repeat("j", 1000))})
		if err == nil {
			a.sent.Add(1)
			time.Sleep(interval)
		}
		return err
	})
}

// consume runs jobs until ctx ends. A job takes two seconds, and extends its visibility timeout halfway.
func (a *application) consume(ctx context.Context, waitSeconds int32) {
	a.repeat(ctx, func(c *sqs.Client) error {
		a.polls.Add(1)
		out, err := c.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: new("jobs"), WaitTimeSeconds: waitSeconds})
		if err != nil || len(out.Messages) == 0 {
			time.Sleep(10 * time.Millisecond) // a busy loop would stop the bubble's time
			return err
		}

		job := out.Messages[0]
		a.mu.Lock()
		a.runs[*job.MessageId]++
		a.mu.Unlock()

		time.Sleep(time.Second)
		_, err = c.ChangeMessageVisibility(ctx, &sqs.ChangeMessageVisibilityInput{QueueUrl: new("jobs"), ReceiptHandle: job.ReceiptHandle, VisibilityTimeout: 10})
		time.Sleep(time.Second)
		if err == nil {
			_, err = c.DeleteMessage(ctx, &sqs.DeleteMessageInput{QueueUrl: new("jobs"), ReceiptHandle: job.ReceiptHandle})
		}
		if err != nil {
			a.failedSettles.Add(1)
			return err
		}
		a.deleted.Add(1)
		return nil
	})
}

// An application that goes beyond a limit finishes every accepted job once, and the server names the limit.
func TestApplicationBeyondALimit(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		config      Config
		producers   int
		workers     int
		waitSeconds int32
		notice      string
	}{
		"ConnectionsOfPolls":   {Config{MaxConnections: 20}, 1, 25, 20, "--max-connections"},
		"ManyMorePolls":        {Config{MaxConnections: 20}, 1, 100, 20, "--max-connections"},
		"ConnectionsOfSenders": {Config{MaxConnections: 4}, 6, 20, 20, "--max-connections"},
		"QueueRate":            {Config{StandardRate: 2}, 3, 6, 20, "--standard-rate"},
		"QueueBytes":           {Config{MaxQueueBytes: 4000}, 3, 2, 20, "--max-queue-bytes"},
		"AccountBytes":         {Config{MaxAccountBytes: 4000}, 3, 2, 20, "--max-account-bytes"},
		"InFlight":             {Config{InFlightLimit: 1}, 1, 2, 0, "in flight"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := test.config
			c.Data, c.Admin, c.Sync = sqlitetest.Dir(t), off, "off"
			synctest.Test(t, func(t *testing.T) {
				a := &application{listener: newPipeListener(), runs: map[string]int{}}
				c.Listener = a.listener
				s, err := New(c)
				noErrors(t, err)
				serving, stop := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- s.Run(serving) }()

				creating, created := context.WithCancel(t.Context())
				a.repeat(creating, func(c *sqs.Client) error {
					defer created()
					_, err := c.CreateQueue(creating, &sqs.CreateQueueInput{QueueName: new("jobs"), Attributes: map[string]string{"VisibilityTimeout": "10"}})
					return err
				})
				a.clients.Wait()

				began := time.Now()
				consuming, stopConsuming := context.WithCancel(t.Context())
				for range test.workers {
					a.consume(consuming, test.waitSeconds)
					time.Sleep(time.Millisecond)
				}
				producing, stopProducing := context.WithTimeout(t.Context(), 3*time.Second)
				defer stopProducing()
				for range test.producers {
					a.produce(producing, 500*time.Millisecond)
				}

				time.Sleep(8 * time.Second)
				for a.deleted.Load() < a.sent.Load() && time.Since(began) < 30*time.Second {
					time.Sleep(time.Second)
				}

				if sent := a.sent.Load(); sent == 0 || a.deleted.Load() != sent || a.failedSettles.Load() > 0 {
					t.Errorf("%d of %d jobs were deleted, and %d deletes or extensions failed; want some jobs, all deleted, and no failures", a.deleted.Load(), sent, a.failedSettles.Load())
				}
				pollRate := float64(a.polls.Load()) / float64(test.workers) / time.Since(began).Seconds()
				if test.waitSeconds > 0 && pollRate > 4 {
					t.Errorf("each worker polled %.1f times a second, want at most 4", pollRate)
				}
				namesLimit := func(n monitor.ServerNotice) bool { return strings.Contains(n.Text, test.notice) }
				if notices := s.status().Notices(); !slices.ContainsFunc(notices, namesLimit) {
					t.Errorf("Notices() = %v, want a notice with %q", notices, test.notice)
				}

				stopConsuming()
				a.clients.Wait()
				for id, n := range a.runs {
					if n > 1 {
						t.Errorf("job %s ran %d times, want once", id, n)
					}
				}

				time.Sleep(5 * time.Minute)
				if notices := s.status().Notices(); len(notices) > 0 {
					t.Errorf("Notices() five minutes after the load = %v, want none", notices)
				}

				stop()
				noErrors(t, <-ended)
			})
		})
	}
}

// A consumer whose receives have used up its key's rate limit can still finish its jobs, in every protocol.
func TestDeletesOverdrawTheRateOfAKey(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	c.KeyRate = 1
	endpointToken := issueToken(t, c.Keys, "shop", "operator", "127.0.0.0/8")
	bearer := issueToken(t, c.Keys, "shop", "")
	r := run(t, c)
	endpoint := "http://" + r.Addr() + "/t/" + endpointToken

	type call struct {
		address string
		body    string
		headers []string
	}
	inQuery := func(action string) call {
		return call{endpoint, "QueueUrl=jobs&Action=" + action, []string{"Content-Type", "application/x-www-form-urlencoded"}}
	}
	inJSON := func(action string) call {
		return call{endpoint, `{"QueueUrl":"jobs"}`, []string{"Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS." + action}}
	}
	inAPI := func(action string) call {
		return call{fmt.Sprintf("http://%s/v1/projects/default/queues/jobs/messages/%s", r.Addr(), action), "{}", []string{"Authorization", "Bearer " + bearer}}
	}
	isThrottled := func(c call) bool {
		_, text := r.Send(t, "POST", c.address, c.body, c.headers...)
		return strings.Contains(text, "requests per second")
	}

	for _, calls := range [][]call{
		{inQuery("ReceiveMessage"), inQuery("DeleteMessage"), inQuery("ChangeMessageVisibilityBatch")},
		{inJSON("ReceiveMessage"), inJSON("DeleteMessageBatch"), inJSON("ChangeMessageVisibility")},
		{inAPI("receive"), inAPI("acknowledge"), inAPI("visibility")},
	} {
		if receives := slices.Repeat(calls[:1], 100); !slices.ContainsFunc(receives, isThrottled) {
			t.Fatalf("none of 100 calls of %v was throttled, want the rate limit to apply", calls[0])
		}
		if i := slices.IndexFunc(calls[1:], isThrottled); i >= 0 {
			t.Errorf("%v was throttled, want it to exceed the key's rate", calls[1+i])
		}
	}

	if got := r.status().Notices(); len(got) != 1 || !strings.Contains(got[0].Text, "--key-rate") || !got[0].Informational {
		t.Errorf("the status has the notices %v, want an informational notice that names --key-rate", got)
	}
}

// However many long polls the admin port has, a health check is answered at once.
func TestIdlePollsDoNotBlockAHealthCheck(t *testing.T) {
	t.Parallel()
	c := Config{Data: sqlitetest.Dir(t), Sync: "off"}
	synctest.Test(t, func(t *testing.T) {
		port := newPipeListener()
		c.Listener, c.AdminListener = newPipeListener(), loopbackListener{port}
		s, err := New(c)
		noErrors(t, err)

		jobs := compat.DefaultQueue(engine.QueueName{Namespace: s.Home(), Name: "jobs"})
		_, err = s.engine.CreateQueue(t.Context(), engine.Principal{}, engine.CreateQueueParams{Name: jobs.Name, Settings: jobs.Settings})
		noErrors(t, err)

		serving, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- s.Run(serving) }()

		ask := func(method, path string) string {
			transport := &http.Transport{DialContext: port.DialContext}
			defer transport.CloseIdleConnections()
			req, _ := http.NewRequest(method, "http://localhost"+path, nil)
			req.Header.Set("Content-Type", "application/json")
			began := time.Now()
			resp, err := transport.RoundTrip(req)
			if err != nil {
				return err.Error()
			}
			defer resp.Body.Close()
			_, _ = io.Copy(io.Discard, resp.Body)
			return fmt.Sprint(resp.StatusCode, " after ", time.Since(began).Truncate(50*time.Millisecond))
		}

		limit := thisMachine().adminConnections()
		outcomes := make(chan string, 2*limit)
		for range cap(outcomes) {
			go func() { outcomes <- ask("POST", "/api/queues/jobs/receive?waitSeconds=20") }()
		}
		synctest.Wait()

		if got := ask("GET", "/health/ready"); got != "200 after 0s" {
			t.Errorf("GET /health/ready returned %s, want 200 after 0s", got)
		}

		got := map[string]int{}
		for range cap(outcomes) {
			got[<-outcomes]++
		}
		want := map[string]int{"204 after 20s": limit * 3 / 4, "204 after 250ms": limit / 8, "503 after 0s": limit * 9 / 8}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("outcomes of the long polls (-want +got):\n%s", diff)
		}

		stop()
		noErrors(t, <-ended)
	})
}

// loopbackListener makes its clients local users of the admin port.
type loopbackListener struct{ net.Listener }

func (l loopbackListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return loopbackConn{c}, err
}

type loopbackConn struct{ net.Conn }

func (loopbackConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback} }
