package triage

import (
	"testing"
	"time"

	"queues/engine"
)

func TestOutcomeOfTryingOneFirst(t *testing.T) {
	purge := func(w *world, queue string) { w.check(w.open(engine.ActionPurge, queue).Purge(w.t.Context())) }
	// Another message's delete must not pass for that of the one tried.
	deleteAnother := func(w *world) {
		w.send("work", "another")
		w.consume("work")
	}
	for name, c := range map[string]struct {
		then func(w *world)
		want Outcome
	}{
		"StillVisible": {func(*world) {}, Visible},
		"Held":         {func(w *world) { w.receive("work", 1, time.Hour) }, Received},
		"TimedOut": {func(w *world) {
			w.receive("work", 1, time.Second)
			time.Sleep(time.Second)
		}, CameBack},
		"Deleted": {func(w *world) { w.consume("work") }, Deleted},
		"DeletedWhileOthersDie": {func(w *world) {
			w.consume("work")
			w.kill("work", "x")
		}, Deleted},
		"DiedAgain": {func(w *world) {
			w.kill("work")
			deleteAnother(w)
		}, DiedAgain},
		"DiedAndPurged": {func(w *world) {
			w.kill("work")
			purge(w, "dead")
			deleteAnother(w)
		}, Unknown},
		"Purged": {func(w *world) {
			purge(w, "work")
			deleteAnother(w)
		}, Unknown},
		"Expired": {func(w *world) {
			time.Sleep(25 * time.Hour)
			deleteAnother(w)
		}, Unknown},
		"QueueGone": {func(w *world) { w.drop("work") }, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.send("dead", "cannot go")
				w.kill("work", "a", "b")
				o := resend(0)
				o.TryFirst = true
				_, task, err := w.do(o)
				w.check(err)
				w.wantTask("done, 1 of 1", *task)
				w.equal("resent", []string{"a"}, w.bodies("work"))
				c.then(w)
				w.Service, w.store = w.node() // nothing of it is in memory
				w.equal("outcome", c.want, w.after(0, task.ID).Outcome)
				if c.want == Deleted || c.want == DiedAgain {
					w.drop("work")
					w.equal("outcome later", c.want, w.after(0, task.ID).Outcome)
				}
			})
		})
	}
}
