package attached_test

import (
	"testing"

	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol/sqs"
)

func (w *world) wantNext(queue, want string) {
	w.Helper()
	q, err := w.engine.LookupName(w.Context(), engine.QueueName{Namespace: home, Name: queue})
	w.must(err)
	if got := w.status().Queues[q.ID]; got.Next != want {
		w.Errorf("%s: got %+v, want the command %q", queue, got, want)
	}
}

func TestAdviceForDeadLettersFollowsTheirSources(t *testing.T) {
	withAccount(t, func(w *world) {
		w.must(w.switchQueue("jobs", upstream.Local))
		w.deadLetter("poison")
		w.wantNext("dead", "queues migrate switch dead --to local")
		w.must(w.switchQueue("jobs", upstream.Proxy))
		w.wantNext("dead", "queues migrate return dead")
	})
}

func TestNoSwitchIsAdvisedWhileTheSyncFails(t *testing.T) {
	withAccount(t, func(w *world) {
		w.fail(&engine.Error{Code: engine.UpstreamFailed, Text: "down"}, sqs.ListQueues)
		w.awaitSync()
		w.wantNext("jobs", "")
	})
}
