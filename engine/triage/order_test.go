package triage

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/triage/search"
)

// withFIFODeadLetters dead-letters messages from work.fifo, and returns a request to redrive them.
func (f *fixture) withFIFODeadLetters(bodies ...string) Request {
	f.create("dead.fifo", "")
	f.create("work.fifo", "dead.fifo")
	f.sendDeadLetters("work.fifo", bodies...)
	return Request{Kind: Redrive, Queue: named("dead.fifo")}
}

func (f *fixture) sequencesOf(queue string, bodies ...string) (sequences []uint64) {
	for _, m := range f.peek(queue) {
		for _, body := range bodies {
			if m.Body == body {
				sequences = append(sequences, m.Sequence)
			}
		}
	}
	return sequences
}

func TestSelectedDeadLettersDoNotOvertakeOthers(t *testing.T) {
	filters := map[string]func(*fixture) search.Filter{
		"Text": func(*fixture) search.Filter { return search.Filter{Text: "x"} },
		"Sequences": func(f *fixture) search.Filter {
			return search.Filter{Sequences: f.sequencesOf("dead.fifo", "a1x", "a3x", "a4x")}
		},
		"Except": func(f *fixture) search.Filter { return search.Filter{Except: f.sequencesOf("dead.fifo", "a2", "b1")} },
	}
	for name, filter := range filters {
		for _, rate := range []int{0, 1} {
			t.Run(fmt.Sprintf("%s/Rate%d", name, rate), func(t *testing.T) {
				withFixture(t, func(f *fixture) {
					o := f.withFIFODeadLetters("a1x", "a2", "a3x", "a4x", "b1")
					o.Filter, o.Rate = filter(f), rate
					plan, _, err := f.do(o)
					f.check(err)
					f.wantEqual("left out", plan.LeftOut, map[Reason]int64{BehindGroup: 2})
					f.wantEqual("the bodies in work.fifo", f.bodies("work.fifo"), []string{"a1x"})

					o.Reorder = true
					plan, _, err = f.do(o)
					f.check(err)
					time.Sleep(time.Minute)
					f.wantEqual("the reordered messages", plan.Reordered, int64(2))
					f.wantEqual("the bodies in work.fifo with Reorder", f.bodies("work.fifo"), []string{"a1x", "a3x", "a4x"})
				})
			})
		}
	}
}

func TestTaskRemembersUnselectedDeadLettersBetweenSteps(t *testing.T) {
	withFixture(t, func(f *fixture) {
		o := f.withFIFODeadLetters("a1", "b1x", "b2x", "b3x")
		f.sendDeadLetters("work.fifo", "a2x")
		o.Filter.Text, o.Rate = "x", 1
		task := f.taskAfter(time.Minute, f.start(o))
		f.wantEqual("left out", task.LeftOut, map[Reason]int64{BehindGroup: 1})
		f.wantEqual("the bodies in work.fifo", f.bodies("work.fifo"), []string{"b1x", "b2x", "b3x"})
	})
}

func TestMessageWithoutSourceCanBeMovedPastOthers(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.create("from.fifo", "")
		f.create("to.fifo", "")
		f.send("from.fifo", "a1", "a2")
		plan, _, err := f.do(Request{Kind: Redrive, Queue: named("from.fifo"), To: named("to.fifo"), Filter: search.Filter{Text: "a2"}})
		f.check(err)
		f.wantEqual("the reordered messages", plan.Reordered, int64(1))
		f.wantEqual("the bodies in to.fifo", f.bodies("to.fifo"), []string{"a2"})
	})
}

func TestTrialTakesAMessageWithoutFollowers(t *testing.T) {
	withFixture(t, func(f *fixture) {
		o := f.withFIFODeadLetters("a1", "a2")
		o.TryFirst = true
		_, _, err := f.do(o)
		f.wantEqual("the error of a trial in one group", err, ErrNoTrial)

		f.sendDeadLetters("work.fifo", "b1")
		f.start(o)
		f.wantEqual("the bodies in work.fifo", f.bodies("work.fifo"), []string{"b1"})

		o.Reorder = true
		f.start(o)
		f.wantEqual("the bodies in work.fifo with Reorder", f.bodies("work.fifo"), []string{"b1", "a1"})
	})
}

func TestRedriveLeavesDelayedMessages(t *testing.T) {
	withFixture(t, func(f *fixture) {
		_, err := f.open(engine.ActionSend, "dead").Send(f.t.Context(), []engine.NewMessage{{Message: engine.Message{Body: "later"}, Delay: new(time.Minute)}})
		f.check(err)
		f.send("dead", "now")

		plan, _, err := f.do(Request{Kind: Redrive, Queue: named("dead"), To: named("work")})
		f.check(err)
		f.wantEqual("left out", plan.LeftOut, map[Reason]int64{Delayed: 1})
		f.wantEqual("the bodies in work", f.bodies("work"), []string{"now"})
	})
}

func TestDeletionStartsATaskOnAFullDisk(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.send("dead", numbered("%d", engine.MaxEdits+1)...)
		f.store.full.Store(true)
		f.wantTask(f.taskAfter(time.Minute, f.start(Request{Kind: Delete, Queue: named("dead")})), "done, 101 of 101")
	})
}
