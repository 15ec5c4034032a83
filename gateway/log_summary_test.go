package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/compat"
	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Successes are summed up, a minute after the first of them and when the server
// ends; an idle server says nothing. Waiting for messages is no latency.
func TestSummary(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, timedService, func(s *loggingServer) {
		for i := range 100 {
			s.call("SendMessage", sendTaking(time.Duration(i+1)*time.Millisecond), "us-east-1")
		}
		s.call("ReceiveMessage", `{"QueueUrl":"q"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("the log before the minute is over has %v, want nothing", got)
		}

		time.Sleep(gateway.SummaryEvery)
		got := lines(t, &s.log)
		if len(got) != 2 {
			t.Fatalf("after a minute: %v, want a line for each of two actions", got)
		}
		for _, want := range []struct {
			action string
			count  float64
			p50    float64
			p99    float64
			max    float64
		}{{"ReceiveMessage", 1, 3, 3, 3}, {"SendMessage", 100, 50, 99, 100}} {
			l := got[0]
			got = got[1:]
			near := func(key string, want float64) bool { return math.Abs(l[key].(float64)-want) <= want/50 }
			wantFields(t, want.action, l, map[string]any{"msg": "requests", "action": want.action, "count": want.count, "seconds": 60.0, "max_ms": want.max})
			if !near("p50_ms", want.p50) || !near("p99_ms", want.p99) {
				t.Errorf("%s: p50_ms = %v, p99_ms = %v; want about %v and %v", want.action, l["p50_ms"], l["p99_ms"], want.p50, want.p99)
			}
		}

		time.Sleep(24 * time.Hour)
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("an idle server logged %v, want nothing", got)
		}

		s.call("SendMessage", sendTaking(0), "us-east-1")
		time.Sleep(time.Second)
		s.Close()
		if got := lines(t, &s.log); len(got) != 1 || got[0]["count"] != 1.0 || got[0]["seconds"] != 1.0 {
			t.Errorf("Close logged %v, want one line with count=1 and seconds=1", got)
		}
	})
}

// The same error of one caller has one line a minute, with its count.
func TestRepeatedErrors(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, timedService, func(s *loggingServer) {
		fail := func(queue, region string) { s.call("GetQueueUrl", `{"QueueName":"`+queue+`"}`, region) }
		for range 10 {
			fail("a", "us-east-1")
		}
		fail("b", "us-east-1")
		fail("a", "eu-west-1")

		first := lines(t, &s.log)
		if len(first) != 3 {
			t.Fatalf("three distinct errors logged %d lines, want 3: %v", len(first), first)
		}
		for i, want := range []string{"a us-east-1", "b us-east-1", "a eu-west-1"} {
			l := first[i]
			wantFields(t, want, l, map[string]any{"code": "QueueDoesNotExist", "hint": "look elsewhere", "account": "000000000000", "repeated": nil})
			if got := fmt.Sprint(l["queue"], " ", l["region"]); got != want || !strings.HasPrefix(fmt.Sprint(l["principal"]), "AIDA") {
				t.Errorf("line %d is %v, want the queue and region %q and a user's principal", i, l, want)
			}
		}

		time.Sleep(gateway.SummaryEvery)
		again := lines(t, &s.log)
		if len(again) != 1 || again[0]["repeated"] != 9.0 || again[0]["queue"] != "a" || again[0]["hint"] != "look elsewhere" ||
			again[0]["request_id"] == nil || again[0]["request_id"] == first[0]["request_id"] {
			t.Errorf("the log after a minute has %v, want one line with repeated=9, queue=a, the hint and a later request_id", again)
		}

		for range 5 {
			time.Sleep(10 * time.Second)
			fail("a", "us-east-1")
		}
		if got := lines(t, &s.log); len(got) != 0 {
			t.Errorf("the log within the next minute has %v, want nothing", got)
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
func TestErrorLateInTheIntervalIsLoggedOnce(t *testing.T) {
	t.Parallel()
	withLog(t, slog.LevelInfo, timedService, func(s *loggingServer) {
		s.call("GetQueueUrl", `{"QueueName":"a"}`, "us-east-1")
		time.Sleep(gateway.SummaryEvery - time.Second)
		s.call("GetQueueUrl", `{"QueueName":"b"}`, "us-east-1")
		time.Sleep(2 * time.Second)
		s.call("GetQueueUrl", `{"QueueName":"b"}`, "us-east-1")
		if got := lines(t, &s.log); len(got) != 2 {
			t.Errorf("the log has %v, want one line for each of two queues", got)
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
	}, func(s *loggingServer) {
		const total = gateway.MaxRepeats + 500
		remembered := func() int {
			synctest.Wait()
			return s.TrackedEvents()
		}

		for i := range total {
			s.call("GetQueueUrl", fmt.Sprintf(`{"QueueName":"queue-%d"}`, i), "us-east-1")
		}
		got := lines(t, &s.log)
		n := remembered()
		if len(got) != gateway.MaxRepeats+1 || looked != len(got) || n != len(got) {
			t.Errorf("%d lines, %d calls of Hint and %d tracked events for %d queues, want %d of each", len(got), looked, n, total, gateway.MaxRepeats+1)
		}

		time.Sleep(gateway.SummaryEvery)
		if got := lines(t, &s.log); len(got) != 1 || got[0]["repeated"] != 499.0 || got[0]["code"] != "QueueDoesNotExist" || got[0]["queue"] != nil {
			t.Errorf("the log after a minute has %v, want one line with repeated=499, the code and no queue", got)
		}

		time.Sleep(gateway.SummaryEvery)
		if n := remembered(); n != 0 {
			t.Errorf("TrackedEvents() = %d, want 0", n)
		}
	})
}

// Rejections of one client have a line each when their causes differ by more than numbers.
func TestDistinctRejectionsAreLoggedSeparately(t *testing.T) {
	reject := func(_ context.Context, _ compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
		return compat.Result{}, &protocol.Error{Kind: protocol.InvalidSignature, Cause: errors.New(*call.Input.(*sqs.SendMessageInput).MessageBody)}
	}
	withLog(t, slog.LevelInfo, reject, func(s *loggingServer) {
		for _, cause := range []string{"key AKIA2: no match", "key AKIA3: no match", "key AKIA3: expired (20260101T000000Z)", "key AKIA3: expired (20260101T000001Z)"} {
			s.call("SendMessage", `{"QueueUrl":"q","MessageBody":"`+cause+`"}`, "us-east-1")
		}
		if got := lines(t, &s.log); len(got) != 3 {
			t.Errorf("the log has %v, want 3 lines", got)
		}
	})
}
