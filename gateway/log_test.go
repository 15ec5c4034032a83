package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/protocol"
	"queues/protocol/sqs"
)

// logged is a server in a bubble with its log.
type logged struct {
	t *testing.T
	*gateway.Server
	l *pipeListener
	// log is that of the server, audit that of changes.
	log, audit gatewaytest.Log
}

// withLog runs a server in a bubble that logs from a level on.
func withLog(t *testing.T, level slog.Level, service gatewaytest.Service, test func(s *logged)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &logged{t: t, l: newPipeListener(t)}
		s.Server = gatewaytest.New(gatewaytest.Options{
			Service: service, HealthURL: func(string) string { return "http://h:2/health/ready" },
			Log:   slog.New(slog.NewJSONHandler(&s.log, &slog.HandlerOptions{Level: level})),
			Audit: slog.New(slog.NewJSONHandler(&s.audit, nil)),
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

// call makes a request over a connection of its own, signed for a region.
func (s *logged) call(action, body, region string) {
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

// lines returns the lines that a log has gained, and empties it.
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

// pause waits for d or until the client disconnects.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// answers is a service whose sends take as long as their message says, and whose
// receives wait.
func answers(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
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

// Successes are summed up, a minute after the first of them and when the server
// ends; an idle server says nothing. Waiting for messages is no latency.
func TestSummary(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, answers, func(s *logged) {
		for i := range 100 {
			s.call("SendMessage", sendTaking(time.Duration(i+1)*time.Millisecond), "us-east-1")
		}
		s.call("ReceiveMessage", `{"QueueUrl":"q"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("before the minute is over: %v", got)
		}
		time.Sleep(gateway.SummaryEvery)
		got := lines(t, &s.log)
		if len(got) != 2 {
			t.Fatalf("after a minute: %v, want a line for each of two actions", got)
		}
		for _, want := range []struct {
			action               string
			count, p50, p99, max float64
		}{{"ReceiveMessage", 1, 3, 3, 3}, {"SendMessage", 100, 50, 99, 100}} {
			l := got[0]
			got = got[1:]
			near := func(key string, want float64) bool { return math.Abs(l[key].(float64)-want) <= want/50 }
			if l["msg"] != "requests" || l["action"] != want.action || l["count"] != want.count || l["seconds"] != 60.0 ||
				!near("p50_ms", want.p50) || !near("p99_ms", want.p99) || l["max_ms"] != want.max {
				t.Errorf("got %v, want %v", l, want)
			}
		}
		time.Sleep(24 * time.Hour)
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("an idle server said %v", got)
		}
		s.call("SendMessage", sendTaking(0), "us-east-1")
		time.Sleep(time.Second)
		s.Close()
		if got := lines(t, &s.log); len(got) != 1 || got[0]["count"] != 1.0 || got[0]["seconds"] != 1.0 {
			t.Errorf("at the end: %v, want what the last second had", got)
		}
	})
}

// The log says why the gateway itself rejected a request, and where health checks
// are when somebody looks for them here.
func TestRejectionsSayWhy(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, answers, func(s *logged) {
		for _, test := range []struct{ request, cause, hint string }{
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

// The same error of one caller has one line a minute, with its count.
func TestRepeatedErrors(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, answers, func(s *logged) {
		fail := func(queue, region string) { s.call("GetQueueUrl", `{"QueueName":"`+queue+`"}`, region) }
		for range 10 {
			fail("a", "us-east-1")
		}
		fail("b", "us-east-1")
		fail("a", "eu-west-1")
		first := lines(t, &s.log)
		if len(first) != 3 {
			t.Fatalf("three errors had %d lines: %v", len(first), first)
		}
		for i, want := range []string{"a us-east-1", "b us-east-1", "a eu-west-1"} {
			l := first[i]
			if got := fmt.Sprint(l["queue"], " ", l["region"]); got != want || l["code"] != "QueueDoesNotExist" || l["hint"] != "look elsewhere" ||
				l["account"] != "000000000000" || !strings.HasPrefix(fmt.Sprint(l["principal"]), "AIDA") || l["repeated"] != nil {
				t.Errorf("line %d is %v, want %s", i, l, want)
			}
		}
		time.Sleep(gateway.SummaryEvery)
		again := lines(t, &s.log)
		if len(again) != 1 || again[0]["repeated"] != 9.0 || again[0]["queue"] != "a" || again[0]["hint"] != "look elsewhere" ||
			again[0]["request_id"] == nil || again[0]["request_id"] == first[0]["request_id"] {
			t.Errorf("after a minute: %v, want one line with 9 more", again)
		}
		for range 5 {
			time.Sleep(10 * time.Second)
			fail("a", "us-east-1")
		}
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("within the next minute: %v", got)
		}
		time.Sleep(10 * time.Second)
		if got := lines(t, &s.log); len(got) != 1 || got[0]["repeated"] != 5.0 {
			t.Errorf("after the next minute: %v, want one line with 5 more", got)
		}
		time.Sleep(time.Hour)
		fail("a", "us-east-1")
		if got := lines(t, &s.log); len(got) != 1 || got[0]["repeated"] != nil {
			t.Errorf("after an hour: %v, want a line at once", got)
		}
	})
}

// An error that comes late in the minute of another has no second line just after.
func TestRepeatedLate(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, answers, func(s *logged) {
		s.call("GetQueueUrl", `{"QueueName":"a"}`, "us-east-1")
		time.Sleep(gateway.SummaryEvery - time.Second)
		s.call("GetQueueUrl", `{"QueueName":"b"}`, "us-east-1")
		time.Sleep(2 * time.Second)
		s.call("GetQueueUrl", `{"QueueName":"b"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 2 {
			t.Errorf("one line each: %v", got)
		}
		time.Sleep(gateway.SummaryEvery)
		if got := lines(t, &s.log); len(got) != 1 || got[0]["queue"] != "b" || got[0]["repeated"] != 1.0 {
			t.Errorf("after the next minute: %v, want one line with 1 more", got)
		}
	})
}

// Callers cannot grow the log or its state without limit.
func TestErrorsOfManyQueues(t *testing.T) {
	t.Parallel()
	looked := 0
	withLog(t, slog.LevelInfo, func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
		err := sqs.QueueDoesNotExist.New("")
		err.Hint = func() string {
			looked++
			return ""
		}
		return compat.Result{}, err
	}, func(s *logged) {
		const total = gateway.MaxRepeats + 500
		remembered := func() int {
			synctest.Wait()
			return s.Remembered()
		}
		for i := range total {
			s.call("GetQueueUrl", fmt.Sprintf(`{"QueueName":"%d%s"}`, i, strings.Repeat("x", 1000)), "us-east-1")
		}
		got := lines(t, &s.log)
		n := remembered()
		if len(got) != gateway.MaxRepeats+1 || looked != len(got) || n != len(got) {
			t.Errorf("%d lines, %d looks and %d events for %d queues, want %d", len(got), looked, n, total, gateway.MaxRepeats+1)
		}
		if name := got[0]["queue"].(string); len(name) > gateway.MaxLoggedName {
			t.Errorf("a name of %d bytes", len(name))
		}
		time.Sleep(gateway.SummaryEvery)
		if got := lines(t, &s.log); len(got) != 1 || got[0]["repeated"] != 499.0 || got[0]["code"] != "QueueDoesNotExist" || got[0]["queue"] != nil {
			t.Errorf("after a minute: %v, want one line for the rest", got)
		}
		time.Sleep(gateway.SummaryEvery)
		if n := remembered(); n != 0 {
			t.Errorf("%d events are remembered", n)
		}
	})
}

// A call that the server works on for a second has a line of its own.
func TestSlowCalls(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelWarn, answers, func(s *logged) {
		s.call("SendMessage", sendTaking(gateway.SlowCall-time.Millisecond), "us-east-1")
		s.call("ReceiveMessage", `{"QueueUrl":"q"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("calls that were not slow: %v", got)
		}
		s.call("SendMessage", sendTaking(gateway.SlowCall), "us-east-1")
		if got := lines(t, &s.log); len(got) != 1 || got[0]["slow"] != true || got[0]["worked_ms"] != 1000.0 || got[0]["queue"] != "jobs" {
			t.Errorf("a slow call: %v", got)
		}
	})
}

// Changes to queues are always audited, at any level and rate. Reads and message
// operations are not.
func TestChangesHaveLines(t *testing.T) {
	t.Parallel()
	handle := "eyJ0YXNrSWQiOiJ4Iiwic291cmNlQXJuIjoiYXJuOmF3czpzcXM6dXMtZWFzdC0xOjAwMDAwMDAwMDAwMDpqb2JzIn0="
	withLog(t, slog.LevelError, answers, func(s *logged) {
		for _, test := range []struct{ action, body, queue string }{
			{"DeleteQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
			{"PurgeQueue", `{"QueueUrl":"http://h/000000000000/jobs"}`, "jobs"},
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
				if l["action"] != test.action || l["queue"] != test.queue || l["region"] != "eu-west-1" || l["account"] != "000000000000" ||
					!strings.HasPrefix(fmt.Sprint(l["principal"]), "AIDA") || l["remote"] == "" || l["status"] != 200.0 || l["request_id"] == "" {
					t.Errorf("%s: %v", test.action, l)
				}
			}
		}
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("the log at level error has %v", got)
		}
	})
	withLog(t, slog.LevelInfo, answers, func(s *logged) {
		s.call("DeleteQueue", `{"QueueUrl":"jobs"}`, "us-east-1")
		s.call("CreateQueue", `{"QueueName":"new"}`, "us-east-1")
		time.Sleep(gateway.SummaryEvery)
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("changes are summed up: %v", got)
		}
	})
}

// A rejected change is logged as an ordinary error, not in the audit log.
func TestRejectedChanges(t *testing.T) {
	t.Parallel()
	reject := func(context.Context, compat.Caller, protocol.Call) (compat.Result, *protocol.Error) {
		return compat.Result{}, sqs.QueueDoesNotExist.New("")
	}
	withLog(t, slog.LevelInfo, reject, func(s *logged) {
		for range 5 {
			s.call("DeleteQueue", `{"QueueUrl":"jobs"}`, "us-east-1")
		}
		if audit, log := lines(t, &s.audit), lines(t, &s.log); len(audit) != 0 || len(log) != 1 {
			t.Errorf("%d lines about changes and %d others, want 0 and 1", len(audit), len(log))
		}
	})
}

// The server is stuck when it has worked for three seconds and finished nothing
// meanwhile. Requests whose bodies are on their way, that wait for messages or
// whose clients do not read, do not count.
func TestStuck(t *testing.T) {
	t.Parallel()
	var slowly atomic.Bool
	body := strings.Repeat("m", 1<<20)
	withLog(t, slog.LevelError, func(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
		if call.Operation == sqs.ReceiveMessage && !slowly.Load() {
			return compat.Result{Output: &sqs.ReceiveMessageOutput{Messages: []sqs.Message{{Body: &body}}}}, nil
		}
		return answers(ctx, c, call)
	}, func(s *logged) {
		stuck := func(what string, want bool) {
			t.Helper()
			synctest.Wait()
			if err := s.Stuck(); (err != nil) != want {
				t.Errorf("%s: %v, want stuck: %v", what, err, want)
			}
		}
		stuck("idle", false)
		time.Sleep(time.Hour)
		stuck("idle for long", false)

		half := s.l.dial()
		defer half.Close()
		io.WriteString(half, receive[:len(receive)-3])
		unread := s.l.dial()
		defer unread.Close()
		io.WriteString(unread, receive)
		time.Sleep(5 * time.Second)
		stuck("a body that does not come, and an answer that nobody reads", false)
		slowly.Store(true)
		waiting := s.l.dial()
		defer waiting.Close()
		io.WriteString(waiting, receive)
		time.Sleep(5 * time.Second)
		stuck("a receive that waits", false)

		hung := s.l.dial()
		defer hung.Close()
		fmt.Fprintf(hung, "POST / HTTP/1.1\r\nHost: h:1\r\nContent-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.SendMessage\r\nContent-Length: %d\r\n\r\n%s",
			len(sendTaking(10*time.Second)), sendTaking(10*time.Second))
		time.Sleep(gateway.StuckAfter - time.Millisecond)
		stuck("not yet", false)
		time.Sleep(time.Millisecond)
		stuck("three seconds", true)
		s.call("SendMessage", sendTaking(0), "us-east-1")
		stuck("another has ended", false)
		time.Sleep(gateway.StuckAfter)
		stuck("and no more", true)
		time.Sleep(4 * time.Second)
		stuck("it has ended", false)
	})
}

// Rejections of one client have a line each when their causes differ by more than numbers.
func TestDifferentRejectionsHaveLines(t *testing.T) {
	reject := func(_ context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
		return compat.Result{}, &protocol.Error{Kind: protocol.InvalidSignature, Cause: errors.New(*call.Input.(*sqs.SendMessageInput).MessageBody)}
	}
	withLog(t, slog.LevelInfo, reject, func(s *logged) {
		for _, cause := range []string{"key AKIA2: no match", "key AKIA3: no match", "key AKIA3: expired (20260101T000000Z)", "key AKIA3: expired (20260101T000001Z)"} {
			s.call("SendMessage", `{"QueueUrl":"q","MessageBody":"`+cause+`"}`, "us-east-1")
		}
		if got := lines(t, &s.log); len(got) != 3 {
			t.Errorf("got %v, want 3 lines", got)
		}
	})
}
