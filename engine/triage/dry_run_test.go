package triage

import (
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/triage/payload"
)

func TestDryRunMatchesRedrive(t *testing.T) {
	withFixture(t, func(f *fixture) {
		for _, name := range []string{"other", "gone", "forbidden"} {
			f.create(name, "dead")
		}
		f.sendDeadLetters("work", `{"p":"held"}`, `{"p": "old", "n": 1.10}`, `{"p":"newer"}`, "text", `[1]`, `{"p":"","x":"`+strings.Repeat("x", 85)+`"}`)
		for _, name := range []string{"other", "gone", "forbidden"} {
			f.sendDeadLetters(name, `{"p":"old"}`)
		}
		f.send("dead", `{"p":"direct"}`)
		f.receive("dead", 1, time.Hour)
		f.drop("gone")
		f.deny(engine.ActionSend, "forbidden")
		before := f.peek("dead")

		o := redrive(0)
		o.Set = []payload.Assignment{{Path: "p", Value: `"newer"`}}
		dry, err := f.DryRun(f.t.Context(), operator, o, nil, "")
		f.check(err)
		last := before[9].Sequence
		f.wantEqual("dry run", dry, Plan{
			Progress: Progress{
				After: last,
				Until: last,
				LeftOut: map[Reason]int64{
					InFlight:   1,
					NotJSON:    1,
					NoField:    1,
					TooLarge:   1,
					SourceGone: 1,
					NotAllowed: 1,
					NoSource:   1,
				},
			},
			Scanned: 10,
			Count:   3,
			Changed: 2,
			Targets: []Target{{Queue: named("work"), Count: 2}, {Queue: named("other"), Count: 1}},
			Example: &Example{`"p": "old"`, `"p": "newer"`},
		})
		f.wantEqual("Matched() of the dry run", dry.Matched(), int64(10))
		f.wantEqual("Peek(dead) after the dry run", f.peek("dead"), before)

		done, _, err := f.do(o)
		f.check(err)
		f.wantEqual("the result of the real run", done, dry)
		f.wantEqual("the bodies in the queue work", f.bodies("work"), []string{`{"p": "newer", "n": 1.10}`, `{"p":"newer"}`})
		f.wantEqual("the senders of the resent messages", []string{f.peek("work")[0].Sender, f.peek("work")[1].Sender}, []string{operator.ID, ""})
		f.wantEqual("the number of messages in the queue dead", len(f.bodies("dead")), 7)
	})
}

// A topic's copy can exceed the size limit of its queue, and must still be able to return to that queue.
func TestRedriveOfAnUnchangedMessageIgnoresTheSizeLimit(t *testing.T) {
	withFixture(t, func(f *fixture) {
		body := strings.Repeat("x", 90)
		f.sendDeadLetters("work", body)
		work, err := f.model.FindQueue(f.t.Context(), named("work"))
		f.check(err)
		_, err = f.model.UpdateQueue(f.t.Context(), engine.UpdateQueueParams{
			Queue: work.ID,
			Change: func(q *engine.Queue) error {
				q.MaxMessageBytes = len(body) - 1
				return nil
			},
		})
		f.check(err)

		_, _, err = f.do(redrive(0))
		f.check(err)
		f.wantEqual("the bodies in the queue work", f.bodies("work"), []string{body})
	})
}

func TestLaterArrivalsAreExcluded(t *testing.T) {
	withFixture(t, func(f *fixture) {
		for _, n := range []int{0, 3, 150} {
			f.sendDeadLetters("work", numbered("%d", n)...)
			o := Request{Kind: Delete, Queue: named("dead")}
			dry, err := f.DryRun(f.t.Context(), operator, o, nil, "")
			f.check(err)

			f.sendDeadLetters("work", "late")
			_, _, err = f.Do(f.t.Context(), operator, o, Approval{Until: &dry.Until, Name: "dead"})
			f.check(err)
			time.Sleep(time.Second)
			f.wantEqual("the bodies in the queue dead", f.bodies("dead"), []string{"late"})
		}
	})
}

func TestHundredMessagesFitInOneCommit(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", numbered("%d", 100)...)
		plan, task, err := f.do(redrive(0))
		f.check(err)
		f.wantEqual("the count", plan.Count, int64(100))
		f.wantEqual("the calls of Edit", f.store.edits.Load(), int64(1))
		if task != nil {
			f.t.Fatalf("Do started the task %+v, want none", task)
		}

		f.sendDeadLetters("work", "one more")
		f.wantTask(f.taskAfter(0, f.start(redrive(0))), "done, 101 of 101")
	})
}

func TestLongQueueIsCountedInParts(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.create("other", "dead")
		f.create("forbidden", "dead")
		f.deny(engine.ActionSend, "forbidden")
		f.sendDeadLetters("work", numbered("%d", 600)...)
		f.sendDeadLetters("other", "o")
		f.sendDeadLetters("forbidden", "f")
		f.store.slow.Store(true)

		part, err := f.DryRun(f.t.Context(), operator, redrive(0), nil, "")
		f.check(err)
		f.wantEqual("first part", part.Count, int64(500))

		f.sendDeadLetters("work", "late")
		whole, err := f.DryRun(f.t.Context(), operator, redrive(0), nil, part.Next())
		f.check(err)
		f.wantEqual("the count", whole.Count, int64(601))
		f.wantEqual("scanned messages", whole.Scanned, int64(602))
		f.wantEqual("the cursor", whole.Next(), "")

		// The task begins before it has seen the last two sources.
		_, task, err := f.Do(f.t.Context(), operator, redrive(0), Approval{Until: &whole.Until, Count: whole.Count})
		f.check(err)
		f.wantTask(f.taskAfter(time.Minute, task.ID), "done, 601 of 601")
		f.wantEqual("the bodies in the queue dead", f.bodies("dead"), []string{"f", "late"})
	})
}

func TestMessagesThatChangeBeforeTheCommitAreNotCounted(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.aroundEdits(func(commit func() error) error {
			f.consume("dead")
			f.receive("dead", 1, time.Hour)
			return commit()
		})
		f.sendDeadLetters("work", "a", "b", "c")
		plan, _, err := f.do(redrive(0))
		f.check(err)
		f.wantEqual("the plan's Targets", plan.Targets, []Target{{Queue: named("work"), Count: 1}})
		f.wantEqual("left out", plan.LeftOut, map[Reason]int64{Gone: 1, InFlight: 1})

		f.sendDeadLetters("work", numbered("%d", 109)...)
		f.wantTask(f.taskAfter(0, f.start(redrive(0))), "done, 106 of 110")
		f.wantEqual("the number of messages in the queue work", len(f.bodies("work")), 106)
	})
}

func TestRejectedRequestsChangeNothing(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Request)
		action engine.Action
		queue  string
		want   engine.Code
	}{
		"NoEdit":            {func(*Request) {}, engine.ActionEdit, "dead", engine.AccessDenied},
		"NoSend":            {func(o *Request) { o.To = named("work") }, engine.ActionSend, "work", engine.AccessDenied},
		"TargetWithoutPeek": {func(o *Request) { o.To = named("work") }, engine.ActionPeek, "dead", engine.AccessDenied},
		"SetWithoutPeek":    {func(o *Request) { o.Set = []payload.Assignment{{Path: "p"}} }, engine.ActionPeek, "dead", engine.AccessDenied},
		"FindWithoutPeek":   {func(o *Request) { o.Filter.Text = "p" }, engine.ActionPeek, "dead", engine.AccessDenied},
		"NoTarget":          {change: func(o *Request) { o.To = named("none") }, want: engine.NoTarget},
		"OtherKind":         {change: func(o *Request) { o.To = named("q.fifo") }, want: engine.TargetKindMismatch},
	} {
		t.Run(name, func(t *testing.T) {
			withFixture(t, func(f *fixture) {
				f.create("q.fifo", "")
				f.sendDeadLetters("work", `{"p":1}`)
				f.deny(c.action, c.queue)
				o := redrive(0)
				c.change(&o)

				_, err := f.DryRun(f.t.Context(), operator, o, nil, "")
				f.wantCode(err, c.want)

				_, _, err = f.do(o)
				f.wantCode(err, c.want)
				f.wantEqual("the number of messages in the queue dead", len(f.bodies("dead")), 1)
			})
		})
	}
}

func TestBulkDeleteRequiresConfirmation(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.send("work", "a", "b")
		o := Request{Kind: Delete, Queue: named("work"), InFlight: true}
		_, _, err := f.Do(f.t.Context(), operator, o, Approval{Name: "dead"})
		f.wantEqual("the error of Do", err, ErrNotConfirmed)
		o.Filter.Sequences = []uint64{f.receive("work", 1, time.Hour)[0].Sequence}
		_, _, err = f.Do(f.t.Context(), operator, o, Approval{})
		f.check(err)
		f.wantEqual("the bodies in the queue work", f.bodies("work"), []string{"b"})
	})
}

func TestPlanCountsBytesAsTheStorageLimitsDo(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", "a", "bb", "ccc")
		plan, _, err := f.do(redrive(0))
		f.check(err)

		stats, err := f.open(engine.ActionInspect, "work").Stats(f.t.Context())
		f.check(err)
		f.wantEqual("the target's Bytes", plan.Targets[0].Bytes, stats.Bytes)
	})
}

func FuzzParsePlan(f *testing.F) {
	f.Add((&Plan{Progress: newProgress(9), Targets: []Target{{Queue: named("q"), Count: 1}}}).Next())
	f.Add("e30")
	f.Fuzz(func(t *testing.T, cursor string) {
		p, err := parsePlan(cursor)
		if err != nil || p.Complete() {
			return
		}
		p.leaveOut(item{group: 1}, InFlight)
		if again, err := parsePlan(p.Next()); err != nil || again.Matched() != p.Matched() {
			t.Errorf("parsePlan of a plan's cursor = %+v, %v; want %+v", again, err, p)
		}
	})
}
