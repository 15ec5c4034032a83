package api_test

import (
	"testing"
	"testing/synctest"
	"time"

	"queues/engine"
)

// startSlowRedrive starts to redrive 5 dead letters at one per second, and returns the task's ID once it has moved one.
// The task skips a sixth dead letter, which is in flight.
func (e *env) startSlowRedrive() string {
	e.t.Helper()
	e.create("dlq")
	e.create("q", redrive("dlq", 1))
	e.sendDeadLetters("q", 6)
	e.receive("dlq", 1)

	id := e.do("POST", "/api/queues/dlq/redrive", `{"all":true,"maxMessagesPerSecond":1}`).wantStatus(200).at("task.id")
	synctest.Wait()
	return id
}

func TestStoppedRedriveStaysListedWithWhatItSkipped(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		id := e.startSlowRedrive()
		e.do("POST", "/api/tasks/"+id+"/cancel", nil).wantStatus(200)

		e.advance(23 * time.Hour)
		e.get("/api/tasks?queue=dlq").wantFields("tasks.*.id", []string{id}, "tasks.0.status", "cancelled", "tasks.0.moved", 1, "tasks.0.toMove", 5,
			"tasks.0.leftOut.*.reason", "[in_flight]", "tasks.0.leftOut.0.count", 1)
	})
}

func TestRedriveStaysListedAfterItsSourceIsDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		id := e.startSlowRedrive()
		e.must(e.store.DeleteQueue(t.Context(), engine.DeleteQueueParams{Queue: e.open("dlq", engine.ActionInspect).ID}))
		e.advance(time.Second)
		synctest.Wait()

		for _, path := range []string{"/api/tasks", "/api/tasks?queue=q"} {
			e.get(path).wantFields("tasks.*.id", []string{id}, "tasks.0.status", "failed", "tasks.0.text", "The queue dlq was deleted.",
				"tasks.0.moved", 1, "tasks.0.leftOut.*.reason", "[in_flight]")
		}
	})
}

func TestTrialThatTimesOutOnceCanStillSucceed(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	e.create("held")
	e.create("q")
	e.send("held", "m")
	task := "/api/tasks/" + e.do("POST", "/api/queues/held/redrive", `{"all":true,"first":true,"destination":"q"}`).wantStatus(200).at("task.id")

	e.receive("q", 1)
	e.advance(30 * time.Second)
	e.get(task).wantFields("outcome", "returned")

	e.consume("q", 1)
	e.get(task).wantFields("outcome", "deleted")
}
