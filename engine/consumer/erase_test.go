package consumer_test

import (
	"bytes"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/consumer"
)

// failWithAddress runs a function that fails once with an error that quotes a message.
func (r *rig) failWithAddress() {
	pool := consumer.NewWorkers(r.engine.Clock())
	r.Put(consumer.Spec{ID: "q", Kind: consumer.KindFunction, Queue: named("q"), Target: pool})
	worker := pool.Join("worker", "")
	r.send("a1")
	must(worker.Next(r.t.Context())).Respond(consumer.Result{Kind: consumer.Failed, Text: "no such street: Main Street", Quoted: true})
	advance(time.Second)
	worker.Leave()
	r.wantEqual("the last error", r.status().LastError, "no such street: Main Street")
}

func (r *rig) wantNoStoredAddress() {
	r.t.Helper()
	for _, record := range must(engine.AllRecords(r.t.Context(), r.engine, consumer.RecordKind)) {
		if bytes.Contains(record.Value, []byte("Main Street")) {
			r.t.Errorf("the record %s is %s, want it without the error", record.Key, record.Value)
		}
	}
}

func TestForgottenErrorDoesNotReturn(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.failWithAddress()
		r.restart() // which stores the error
		r.Put(consumer.Spec{ID: "q", Kind: consumer.KindFunction, Queue: named("q"), Target: consumer.NewWorkers(r.engine.Clock())})

		r.check(r.ForgetErrors(r.t.Context(), "q"))

		r.wantEqual("the last error", r.status().LastError, "")
		r.Stop(r.t.Context())
		r.wantNoStoredAddress()
	})
}

func TestStoredErrorOfARemovedFunctionIsForgotten(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		r.failWithAddress()
		r.restart()

		r.check(r.ForgetErrorsElsewhere(r.t.Context()))

		r.wantNoStoredAddress()
		r.Stop(r.t.Context())
	})
}

func TestOtherNodeForgetsItsErrors(t *testing.T) {
	run(t, setup{shared: true}, func(r *rig) {
		eraser := r.node()
		r.failWithAddress()

		r.check(eraser.ForgetErrorsElsewhere(r.t.Context()))
		r.check(r.Refresh(r.t.Context()))

		r.wantEqual("the last error", r.status().LastError, "")
		r.wantEqual("the error of the last delivery", r.status().Recent[0].Text, "")
		r.Stop(r.t.Context())
		eraser.Stop(r.t.Context())
		r.wantNoStoredAddress()
	})
}
