package triage

import (
	"testing"
	"time"

	"queues/engine"
	"queues/engine/triage/payload"
)

func TestTaskStartsFromThePlanOfADryRun(t *testing.T) {
	withFixture(t, func(f *fixture) {
		const editable = engine.MaxEdits + 1
		f.create("other", "dead")
		f.sendDeadLetters("work", numbered(`{"n":%d}`, editable)...)
		f.sendDeadLetters("other", "not JSON")

		req := redrive(0)
		req.Set = []payload.Assignment{{Path: "p", Value: "2"}}
		req.DeletedLate = map[engine.MessageID]bool{f.peek("dead")[0].ID: true}
		dry, err := f.DryRun(f.t.Context(), operator, req, nil, "")
		f.check(err)

		// Every peek takes a second, so another scan would advance the clock.
		f.store.slow.Store(true)
		started := time.Now()
		plan, task, err := f.Do(f.t.Context(), operator, req, Approval{Until: &dry.Until, Plan: &dry})
		f.check(err)
		f.wantEqual("the time that Do spent reading messages", time.Since(started), time.Duration(0))
		f.wantEqual("the moved, changed and late messages of the plan", []int64{plan.Count, plan.Changed, plan.DeletedLate}, []int64{editable, editable, 0})

		finished := f.taskAfter(time.Minute, task.ID)
		f.wantEqual("the messages that the task moved", finished.Moved, int64(editable))
		f.wantEqual("the messages that the task left out", finished.LeftOut, map[Reason]int64{NotJSON: 1})
	})
}

func TestPlanOfADryRunCannotExceedTheApprovedCount(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.sendDeadLetters("work", numbered("%d", engine.MaxEdits+2)...)
		dry, err := f.DryRun(f.t.Context(), operator, redrive(0), nil, "")
		f.check(err)

		_, _, err = f.Do(f.t.Context(), operator, redrive(0), Approval{Count: engine.MaxEdits + 1, Plan: &dry})
		f.wantEqual("the error of Do", err, ErrStalePreview)
	})
}
