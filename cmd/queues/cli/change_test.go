package cli_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/gateway/gatewaytest"
)

func TestSend(t *testing.T) {
	t.Parallel()
	w := newWorld(t, server.Config{}, "jobs")
	large := strings.Repeat("y", 1<<20)
	for _, test := range []struct {
		flags, input string
		code         int
		says, stored string
	}{
		{"", "a\nb\n", 0, "Sent to jobs: ID", "a\nb\n|"},
		{"", "", 1, "refused", ""},
		{"", large + "x", 1, "queues:max-size", ""},
		{"x --lines", "", 2, "leave out the body", ""},
		{"--lines", "a\r\n\n" + large + "\nb", 0, "Sent 3 messages", "a|" + large + "|b|"},
		{"--lines", "a\n" + large + "xyz\nb", 1, "stopped after line 1", "a|"},
		{"--lines", "a\n\xff\nb\n", 1, "stopped after line 1, with 1 message sent: a message must be text", "a|"},
		{"--lines", "a\n\x00\nb\n", 1, "Line 2 was refused", "a|b|"},
	} {
		w.run(piped(test.input), "send --table jobs "+test.flags).ends(test.code, test.says)
		got := ""
		for _, m := range w.receive("jobs") {
			got += m.Body + "|"
		}
		if got != test.stored {
			t.Errorf("%.20q: stored %.20q, want %.20q", test.input, got, test.stored)
		}
	}
	w.sqs("CreateQueue", `{"QueueName":"q.fifo","Attributes":{"FifoQueue":"true"}}`)
	w.run(typed(""), "send q.fifo x").ends(1, "--group")
	w.run(typed(""), "send q.fifo x --group g --dedup d").ends(0, "Sent to q.fifo")
	w.run(typed(""), "send q.fifo x --group g --dedup d").ends(0, "is a duplicate")
}

func TestSendAndShowALargeMessage(t *testing.T) {
	t.Parallel()
	w := newWorld(t, server.Config{})
	w.sqs("CreateQueue", `{"QueueName":"jobs","tags":{"queues:max-size":"2MiB"}}`)
	large := "start" + strings.Repeat("y", 1<<20)
	w.run(piped(large), "send --table jobs -a k=v").ends(0, "Sent to jobs: ID 1")
	w.run(piped("\xff"), "send --table jobs").ends(1, "--binary")
	w.run(piped("\xff"), "send --table jobs --binary").ends(0, "Sent to jobs: ID 2")
	for _, says := range []string{"│ starty", "at most its start", "Attribute k"} {
		w.run(typed(""), "show jobs 1").ends(0, says)
	}
	if got := w.receive("jobs"); len(got) != 2 || got[0].Body != large || !strings.Contains(got[1].Body, `"size":1,`) {
		t.Errorf("got %d messages, or other bodies", len(got))
	}
}

// Lines are sent as they arrive, throttled sends are retried, and Ctrl-C stops reading.
func TestSendLinesOfASlowWriter(t *testing.T) {
	t.Parallel()
	w := newWorld(t, server.Config{StandardRate: 1}, "jobs")
	w.bend.Store(new(func(r *http.Response) {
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
	p.ends(1, "with 2 messages sent")
	w.wantVisible("jobs", 2)
}

// An interrupted send or a lost response never understates what was sent.
func TestInterruptedSend(t *testing.T) {
	t.Parallel()
	w := newWorld(t, server.Config{}, "jobs")
	started := make(chan *process, 1)
	w.bend.Store(new(func(*http.Response) { w.bend.Store(nil); (<-started).interrupt() }))
	p := w.run(piped(strings.Repeat("x\n", 30)), "send jobs --lines")
	started <- p
	p.ends(1, "stopped after line 10, with 10 messages sent")
	w.bend.Store(new(func(r *http.Response) { w.bend.Store(nil); r.Body.Close(); panic(http.ErrAbortHandler) }))
	w.run(piped(""), "send jobs x").ends(1, "may have been carried out")
	w.wantVisible("jobs", 11)
}

func TestRedriveAsks(t *testing.T) {
	t.Parallel()
	w := withDeadLetters(t, 3)
	w.send("dead", "stray")
	w.run(piped("r\n"), "redrive dead").ends(2, "4 go to jobs", "1 is left out", "add --yes")
	w.run(piped(""), "redrive dead --yes --dry-run").ends(0, `"moved":0`)
	w.run(piped(""), "redrive dead --yes --set x").ends(2, "PATH=VALUE")
	w.run(piped(""), "redrive dead --yes --find stray").ends(1, "--to")
	w.run(typed("\n"), "redrive dead").ends(1, "nothing was resent")
	w.run(typed(""), "redrive dead").ends(1, "without an answer")
	w.wantVisible("dead", 5)

	env := typed("")
	in, keys := io.Pipe()
	env.In = in
	p := w.run(env, "redrive dead --to jobs --where provider=acme --set provider=next")
	p.err.Wait(t, "resend 3 (r)")
	w.send("dead", `{"provider": "acme", "came": "after the dry run"}`)
	fmt.Fprintln(keys, "r")
	p.ends(0, "Resent 3 messages.")
	if got := w.receive("jobs"); len(got) != 3 || got[0].Body != `{"order": 0, "provider": "next"}` {
		t.Errorf("got %v, want 3 changed messages", got)
	}
}

func TestRedriveTriesOneFirst(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		flags, keys string
		deletes     bool
		code, left  int
		says        string
	}{
		"Asked":    {"", "t\nr\n", true, 0, 0, "Resent 3 messages."},
		"Kept":     {"--first", "\n", true, 0, 2, "2 others stay."},
		"Yes":      {"--first --yes --json", "", true, 0, 0, `"moved":3}`},
		"CameBack": {"--first --yes", "", false, 1, 2, "came back"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := withDeadLetters(t, 2)
			p := w.run(typed(test.keys), "redrive dead "+test.flags)
			var got []received
			gatewaytest.WaitFor(t, "the first message", func() bool { got = w.receive("jobs"); return got != nil })
			w.wantVisible("dead", 2)
			if test.deletes {
				w.sqs("DeleteMessage", `{"QueueUrl":"jobs","ReceiptHandle":%q}`, got[0].ReceiptHandle)
			} else {
				w.clock.Advance(time.Minute)
			}
			p.ends(test.code, test.says)
			w.wantVisible("dead", test.left)
		})
	}
	w := withDeadLetters(t, 2)
	w.run(piped(""), "redrive dead --first --yes --wait 1ms").ends(1, "The others stay")
}

// Ctrl-C stops a task. A restart stops neither it nor the bar.
func TestRedriveTask(t *testing.T) {
	t.Parallel()
	w := withDeadLetters(t, 149)
	p := w.run(typed(""), "redrive dead --yes --rate 10")
	p.out.Wait(t, "Ctrl-C stops")
	p.interrupt()
	p.ends(1, "cancelled after")
	left := w.visible("dead")

	p = w.run(typed(""), "redrive dead --yes --rate 100")
	p.out.Wait(t, "Ctrl-C stops")
	w.stop()
	p.err.Wait(t, "No answer since")
	w.start()
	p.err.Wait(t, fmt.Sprintf(" of %d moved, 100 a second", left))
	gatewaytest.WaitFor(t, "the task", func() bool { w.clock.Advance(time.Second); return w.visible("dead") == 0 })
	p.ends(0, "░", fmt.Sprintf("Resent %d messages.", left))
	w.wantVisible("jobs", 150)
}

func TestPurge(t *testing.T) {
	t.Chdir(t.TempDir())
	w := newWorld(t, server.Config{}, "jobs")
	w.send("jobs", "precious")
	w.run(piped("jobs\n"), "purge jobs").ends(2, "deletes 1 message for good", "--confirm jobs")
	w.run(typed(""), "purge jobs --confirm job").ends(2)
	w.run(typed("\nyes\n"), "purge jobs").ends(1, "nothing was purged")
	w.run(piped(""), "purge jobs --confirm jobs --dry-run").ends(0, `{"queue":"jobs","messages":1,"purged":false,"saved":0}`)
	w.bend.Store(new(func(r *http.Response) {
		if strings.HasSuffix(r.Request.URL.Path, ".jsonl") {
			r.Body.Close()
			r.Body = io.NopCloser(strings.NewReader(`{"cut`))
		}
	}))
	w.run(piped(""), "purge jobs --confirm jobs --save cut").ends(1, "not saved, so they stay")
	w.bend.Store(nil)
	w.wantVisible("jobs", 1)

	w.run(typed("\njobs\n"), "purge jobs").ends(0, "purged unsaved", "Saved 1 message to jobs-", "Purged jobs.")
	w.wantVisible("jobs", 0)
	w.send("jobs", "other")
	files, _ := filepath.Glob("*")
	if len(files) != 1 {
		t.Fatalf("got the files %v, want one", files)
	}
	w.run(piped(""), "purge jobs --confirm jobs", "--save", files[0]).ends(1, "file exists")
	if got, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(got), `"body":"precious"`) {
		t.Errorf("saved %s, %v; want the first message", got, err)
	}
	w.run(piped(""), "purge jobs --confirm jobs").ends(0, `"messages":1,"purged":true`)
	w.wantVisible("jobs", 0)
}
