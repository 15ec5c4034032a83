package consumer_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/consumer"
)

// Whatever its record says, a consumer has a known state, and delivers after a resume.
func FuzzStoredState(f *testing.F) {
	for _, seed := range []string{
		`{`, `null`, `{"state":"draining"}`, `{"state":"paused","resumes":-1}`,
		`{"state":"failing","since":"9999-01-01T00:00:00Z","failures":-1}`,
		`{"last_error_at":"2000-01-01T00:00:00+24:00"}`,
		`{"groups":[{"sequence":1,"ref":"AA=="},{"sequence":1},{}],"queue":{"account":"000000000000","region":"us-east-1","name":"q","id":"QUEUE"}}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		run(t, setup{kind: engine.FIFO}, func(r *rig) {
			value = strings.ReplaceAll(value, "QUEUE", uuid.UUID(r.open("q", engine.ActionInspect).ID).String())
			must(r.engine.PutRecord(r.t.Context(), engine.Record{Kind: consumer.RecordKind, Key: "q", Value: []byte(value)}))
			r.send("a1")
			r.restart()
			r.consume(consumer.Settings{}, accept)
			if s := r.status().State; !slices.Contains([]consumer.State{consumer.Active, consumer.Failing, consumer.Paused}, s) {
				r.t.Errorf("the state is %q", s)
			}
			r.ok(r.Resume(r.t.Context(), "q"))
			pass(time.Minute)
			r.holds("q")
		})
	})
}

func TestUnreadableStatePauses(t *testing.T) {
	for _, value := range []string{`{`, `{"state":"draining"}`} {
		run(t, setup{}, func(r *rig) {
			must(r.engine.PutRecord(r.t.Context(), engine.Record{Kind: consumer.RecordKind, Key: "q", Value: []byte(value)}))
			r.restart()
			r.consume(consumer.Settings{}, accept)
			r.is(consumer.Paused, consumer.ReasonManual)
			r.ok(r.Resume(r.t.Context(), "q"))
			r.is(consumer.Active, "")
		})
	}
}
