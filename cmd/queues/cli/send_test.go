package cli_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
)

func TestSend(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	large := strings.Repeat("y", 1<<20)
	for _, test := range []struct {
		flags  string
		input  string
		code   int
		says   string
		stored string
	}{
		{"", "a\nb\n", 0, "Sent to jobs: ID", "a\nb\n|"},
		{"", "", 1, "rejected", ""},
		{"", large + "x", 1, "queues:max-size", ""},
		{"x --lines", "", 2, "with a body argument", ""},
		{"--lines", "a\r\n\n" + large + "\nb", 0, "Sent 3 messages", "a|" + large + "|b|"},
		{"--lines", "a\n" + large + "xyz\nb", 1, "stopped after line 1", "a|"},
		{"--lines", "a\n\xff\nb\n", 1, "stopped after line 1, with 1 message sent.\nqueues: The message is not valid UTF-8", "a|"},
		{"--lines", "a\n\x00\nb\n", 1, "Line 2 was rejected", "a|"},
	} {
		w.run(piped(test.input), "send --table jobs "+test.flags).wantExit(test.code, test.says)
		got := ""
		for _, m := range w.receive("jobs") {
			got += m.Body + "|"
		}
		if got != test.stored {
			t.Errorf("%.20q: stored %.20q, want %.20q", test.input, got, test.stored)
		}
	}

	w.sqs("CreateQueue", `{"QueueName":"q.fifo","Attributes":{"FifoQueue":"true"}}`)
	w.run(typed(""), "send q.fifo x").wantExit(1, "--group")
	w.run(typed(""), "send q.fifo x --group g --dedup d").wantExit(0, "Sent to q.fifo")
	w.run(typed(""), "send q.fifo x --group g --dedup d").wantExit(0, "is a duplicate")
}

func TestSendAndShowALargeMessage(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{})
	w.sqs("CreateQueue", `{"QueueName":"jobs","tags":{"queues:max-size":"2MiB"}}`)
	large := "start" + strings.Repeat("y", 1<<20)
	w.run(piped(large), "send --table jobs -a k=v").wantExit(0, "Sent to jobs: ID 1")
	w.run(piped("\xff"), "send --table jobs").wantExit(1, "--binary")
	w.run(piped("\xff"), "send --table jobs --binary").wantExit(0, "Sent to jobs: ID 2")

	for _, says := range []string{"│ starty", "not shown in full", "Attribute k"} {
		w.run(typed(""), "show jobs 1").wantExit(0, says)
	}
	if got := w.receive("jobs"); len(got) != 2 || got[0].Body != large || !strings.Contains(got[1].Body, `"size":1,`) {
		t.Errorf("ReceiveMessage returned %.100v, want the large text, and then a pointer to a body of 1 byte", got)
	}
}

// Lines are sent as they arrive, throttled sends are retried, and Ctrl-C stops reading.
func TestSendLinesOfASlowWriter(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{StandardRate: 1}, "jobs")
	w.modify.Store(new(func(r *http.Response) {
		if r.StatusCode == http.StatusTooManyRequests {
			w.clock.Advance(time.Second)
		}
	}))
	env := piped("")
	in, writer := io.Pipe()
	defer writer.Close()
	env.In = in

	p := w.run(env, "send jobs --lines")
	for range 2 {
		fmt.Fprintln(writer, "line")
		p.out.Wait(t, "messageId")
		p.out.Take()
	}

	p.interrupt()
	p.wantExit(1, "with 2 messages sent")
	w.wantVisible("jobs", 2)
}

// An interrupted send or a lost response never understates what was sent.
func TestInterruptedSend(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	started := make(chan *process, 1)
	w.modify.Store(new(func(*http.Response) {
		w.modify.Store(nil)
		(<-started).interrupt()
	}))
	p := w.run(piped(strings.Repeat("x\n", 30)), "send jobs --lines")
	started <- p
	p.wantExit(1, "stopped after line 10, with 10 messages sent")

	w.modify.Store(new(func(r *http.Response) {
		w.modify.Store(nil)
		r.Body.Close()
		panic(http.ErrAbortHandler)
	}))
	w.run(piped(""), "send jobs x").wantExit(1, "may have succeeded")
	w.wantVisible("jobs", 11)
}

func TestBodyThatNamesAFileIsNotSent(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped(""), "send jobs @send.go").wantExit(2, `"< send.go"`)
	w.run(piped(""), "topic publish news file://send.go").wantExit(2, `"< send.go"`)
	w.wantVisible("jobs", 0)
	w.run(piped(""), "send jobs @here").wantExit(0, `is the text "@here"`)
	w.wantVisible("jobs", 1)
}

func TestSendLinesRefusesCarriageReturnsAsLineEndings(t *testing.T) {
	t.Parallel()
	w := newFixture(t, server.Config{}, "jobs")
	w.run(piped("a\rb\r"), "send jobs --lines").wantExit(1, "Unix or Windows line endings")
	w.wantVisible("jobs", 0)
}
