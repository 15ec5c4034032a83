package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// loggingServer is a test server together with its log.
type loggingServer struct {
	t *testing.T
	*gateway.Server
	l *pipeListener
	// log is that of the server, audit that of changes.
	log   gatewaytest.Log
	audit gatewaytest.Log
}

// withLog runs a server with the given log level under synctest.
func withLog(t *testing.T, level slog.Level, service gatewaytest.Service, test func(s *loggingServer)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &loggingServer{t: t, l: newPipeListener(t)}
		s.Server = gatewaytest.New(gatewaytest.Options{
			Service:   service,
			HealthURL: func(string) string { return "http://h:2/health/ready" },
			Log:       slog.New(slog.NewJSONHandler(&s.log, &slog.HandlerOptions{Level: level})),
			ChangeLog: slog.New(slog.NewJSONHandler(&s.audit, nil)),
		})

		served := make(chan error, 1)
		go func() { served <- s.Serve(s.l) }()
		test(s)
		s.Close()
		if err := <-served; err != nil {
			t.Errorf("Serve: %v", err)
		}
	})
}

// call sends a request on a new connection, signed for the given region.
func (s *loggingServer) call(action, body, region string) {
	s.t.Helper()
	c := s.l.dial()
	defer c.Close()
	fmt.Fprintf(c, "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.%s\r\n"+
		"Authorization: AWS4-HMAC-SHA256 Credential=KEY/20260101/%s/sqs/aws4_request, Signature=0\r\nContent-Length: %d\r\n\r\n%s", action, region, len(body), body)
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	io.Copy(io.Discard, resp.Body)
	synctest.Wait() // for its line
}

// lines decodes and removes all lines of a log.
func lines(t *testing.T, log *gatewaytest.Log) []map[string]any {
	t.Helper()
	synctest.Wait()
	var all []map[string]any
	for line := range strings.Lines(log.Take()) {
		var l map[string]any
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		all = append(all, l)
	}
	return all
}

// wantFields checks the given fields of a log line. A nil value stands for an absent field.
func wantFields(t *testing.T, what string, line, want map[string]any) {
	t.Helper()
	got := map[string]any{}
	for key := range want {
		got[key] = line[key]
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the log line of %s (-want +got):\n%s", what, diff)
	}
}

// pause waits for d or until the client disconnects.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// timedService is a stub service. A send takes the duration in its message body, and a receive waits.
func timedService(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	switch in := call.Input.(type) {
	case *sqs.SendMessageInput:
		took, _ := time.ParseDuration(*in.MessageBody)
		pause(ctx, took)
	case *sqs.ReceiveMessageInput:
		c.Receiver.Waiting(true)
		pause(ctx, 20*time.Second)
		c.Receiver.Waiting(false)
		pause(ctx, 3*time.Millisecond)
	case *sqs.GetQueueURLInput:
		err := sqs.QueueDoesNotExist.New("")
		err.Hint = func() string { return "look elsewhere" }
		return compat.Result{}, err
	case *sqs.CreateQueueInput:
		return compat.Result{Created: *in.QueueName == "new"}, nil
	}
	return compat.Result{}, nil
}

func sendTaking(took time.Duration) string {
	return fmt.Sprintf(`{"QueueUrl":"http://h/000000000000/jobs","MessageBody":"%v"}`, took)
}

// The log says why the gateway itself rejected a request, and where health checks
// are when somebody looks for them here.
func TestRejectionsAreLoggedWithCause(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, timedService, func(s *loggingServer) {
		for _, test := range []struct {
			request string
			cause   string
			hint    string
		}{
			{"PUT /", "The method of the request must be GET or POST.", ""},
			{"GET /000000000000/jobs", "the request names no action", ""},
			{"GET /health/ready", "the request names no action", "health checks are on the admin port: http://h:2/health/ready"},
		} {
			c := s.l.dial()
			fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: h:1\r\nContent-Length: 0\r\n\r\n", test.request)
			resp, err := http.ReadResponse(bufio.NewReader(c), nil)
			if err != nil {
				t.Fatalf("%s: %v", test.request, err)
			}
			io.Copy(io.Discard, resp.Body)
			resp.Body.Close()
			c.Close()

			got := lines(t, &s.log)
			if len(got) != 1 || got[0]["cause"] != test.cause || test.hint != "" && got[0]["hint"] != test.hint || test.hint == "" && got[0]["hint"] != nil {
				t.Errorf("%s: the log says %v, want cause %q and hint %q", test.request, got, test.cause, test.hint)
			}
		}
	})
}

// A call that the server works on for a second has a line of its own.
func TestSlowCalls(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelWarn, timedService, func(s *loggingServer) {
		s.call("SendMessage", sendTaking(gateway.SlowCall-time.Millisecond), "us-east-1")
		s.call("ReceiveMessage", `{"QueueUrl":"q"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("fast calls logged %v, want nothing", got)
		}

		s.call("SendMessage", sendTaking(gateway.SlowCall), "us-east-1")
		if got := lines(t, &s.log); len(got) != 1 || got[0]["slow"] != true || got[0]["worked_ms"] != 1000.0 || got[0]["queue"] != "jobs" {
			t.Errorf("a slow call logged %v, want one line with slow=true, worked_ms=1000 and queue=jobs", got)
		}
	})
}

// Changes to queues are always audited, at any level and rate. Reads and message
// operations are not.
func TestChangesAreAlwaysLogged(t *testing.T) {
	t.Parallel()
	handle := "eyJ0YXNrSWQiOiJ4Iiwic291cmNlQXJuIjoiYXJuOmF3czpzcXM6dXMtZWFzdC0xOjAwMDAwMDAwMDAwMDpqb2JzIn0="
	withLog(t, slog.LevelError, timedService, func(s *loggingServer) {
		for _, test := range []struct {
			action string
			body   string
			queue  string
		}{
			{"DeleteQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"PurgeQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"PurgeQueue", `{"QueueUrl":"jobs?/decoy"}`, "jobs"},
			{"PurgeQueue", `{"QueueUrl":"jobs/#/decoy"}`, "jobs"},
			{"SetQueueAttributes", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"TagQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"UntagQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"AddPermission", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"RemovePermission", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"StartMessageMoveTask", `{"SourceArn":"arn:aws:sqs:us-east-1:000000000000:jobs"}`, "jobs"},
			{"CancelMessageMoveTask", `{"TaskHandle":"` + handle + `"}`, "jobs"},
			{"CreateQueue", `{"QueueName":"new"}`, "new"},
			{"CreateQueue", `{"QueueName":"old"}`, ""},
			{"DeleteMessage", `{"QueueUrl":"jobs","ReceiptHandle":"secret"}`, ""},
			{"ListQueueTags", `{"QueueUrl":"jobs"}`, ""},
		} {
			for range 3 {
				s.call(test.action, test.body, "eu-west-1")
			}

			got := lines(t, &s.audit)
			want := 3
			if test.queue == "" {
				want = 0
			}
			if len(got) != want {
				t.Errorf("%s: %d lines, want %d", test.action, len(got), want)
			}
			for _, l := range got {
				wantFields(t, test.action, l, map[string]any{
					"action":  test.action,
					"queue":   test.queue,
					"region":  "eu-west-1",
					"account": "000000000000",
					"status":  200.0,
				})
				if !strings.HasPrefix(fmt.Sprint(l["principal"]), "AIDA") || l["remote"] == "" || l["request_id"] == "" {
					t.Errorf("%s logged %v, want a user's principal, a remote and a request_id", test.action, l)
				}
			}
		}

		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("the log at level error has %v, want nothing", got)
		}
	})

	withLog(t, slog.LevelInfo, timedService, func(s *loggingServer) {
		s.call("DeleteQueue", `{"QueueUrl":"jobs"}`, "us-east-1")
		s.call("CreateQueue", `{"QueueName":"new"}`, "us-east-1")
		time.Sleep(gateway.SummaryEvery)
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("the summary after two changes has %v, want nothing", got)
		}
	})
}

// A rejected change is logged as an ordinary error, not in the audit log.
func TestRejectedChanges(t *testing.T) {
	t.Parallel()
	reject := func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
		return compat.Result{}, sqs.QueueDoesNotExist.New("")
	}
	withLog(t, slog.LevelInfo, reject, func(s *loggingServer) {
		for range 5 {
			s.call("DeleteQueue", `{"QueueUrl":"jobs"}`, "us-east-1")
		}
		if audit, log := lines(t, &s.audit), lines(t, &s.log); len(audit) != 0 || len(log) != 1 {
			t.Errorf("%d lines about changes and %d others, want 0 and 1", len(audit), len(log))
		}
	})
}
