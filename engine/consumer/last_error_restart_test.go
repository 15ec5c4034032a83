package consumer_test

import (
	"testing"
	"time"

	"queues/engine/consumer"
)

func TestLastErrorBelongsToTheCurrentEndpoint(t *testing.T) {
	run(t, setup{}, func(r *rig) {
		pushTo := func(address string, h handler) {
			r.put(consumer.Spec{ID: "q", Kind: consumer.KindSubscription, Address: address, Queue: named("q")}, h)
			advance(time.Minute)
		}

		r.send("a1")
		pushTo("https://old.example", refuse)
		r.wantEqual("the last error", r.status().LastError, "refused")

		pushTo("https://new.example", accept)
		r.wantEqual("the last error after a change of the endpoint", r.status().LastError, "")

		// One failure changes no state.
		pushTo("https://new.example", fail)
		r.send("b1")
		advance(6 * time.Second)
		r.restart()
		pushTo("https://new.example", accept)
		r.wantEqual("the last error after a restart", r.status().LastError, "it broke")

		r.restart()
		pushTo("https://third.example", accept)
		r.wantEqual("the last error after a restart with another endpoint", r.status().LastError, "")
	})
}
