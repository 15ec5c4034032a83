package recent

import (
	"testing"
	"time"

	"queues/engine"
)

// deadLetterElsewhere sends a message through the recorder, and then has another node move it and some later messages to
// the dead-letter queue, which it returns.
func (f *fixture) deadLetterElsewhere(later int) *engine.Queue {
	ctx := f.t.Context()
	dead, err := f.CreateQueue(ctx, engine.CreateQueueParams{Name: engine.QueueName{Name: "dead"}, Settings: engine.Settings{Retention: time.Hour}})
	f.check(err)
	f.queue.Queue, err = f.UpdateQueue(ctx, engine.UpdateQueueParams{
		Queue: f.queue.ID,
		Change: func(q *engine.Queue) error {
			q.Redrive = &engine.Redrive{Target: dead.Queue.Name, MaxReceives: 1}
			return nil
		},
	})
	f.check(err)

	f.send()
	_, err = f.inner.Send(ctx, engine.SendParams{Queue: f.queue.ID, Messages: make([]engine.NewMessage, later)})
	f.check(err)

	edits := make([]engine.Edit, 1+later)
	for i := range edits {
		edits[i] = engine.Edit{Sequence: uint64(1 + i), Op: engine.EditDeadLetter, Target: dead.Queue.ID}
	}
	_, err = f.inner.Edit(ctx, engine.EditParams{Queue: f.queue.ID, Edits: edits})
	f.check(err)
	return dead.Queue
}

func (f *fixture) wantDeadLettered() {
	f.t.Helper()
	if got := f.list()[0].Outcome; got.Status != StatusDeadLettered || got.Target != "dead" {
		f.t.Errorf("the outcome in List = %+v, want dead_lettered to dead", got)
	}
}

func TestDeadLetterOfAnotherNodeIsFoundBehindAFullPage(t *testing.T) {
	f := newFixture(t, Options{})
	f.deadLetterElsewhere(engine.MaxPeek)
	f.wantDeadLettered()
}

func TestDeadLetterOfAnotherNodeIsRecordedAtItsRedrive(t *testing.T) {
	t.Run("chosen messages", func(t *testing.T) {
		f := newFixture(t, Options{})
		dead := f.deadLetterElsewhere(1)
		_, err := f.Edit(t.Context(), engine.EditParams{Queue: dead.ID, Edits: []engine.Edit{{Sequence: 1, Op: engine.EditMove, Target: f.queue.ID}}})
		f.check(err)
		f.wantDeadLettered()
	})

	t.Run("move task", func(t *testing.T) {
		f := newFixture(t, Options{})
		dead := f.deadLetterElsewhere(1)
		_, err := f.StartMove(t.Context(), engine.StartMoveParams{Source: dead.ID})
		f.check(err)
		_, err = f.Move(t.Context())
		f.check(err)
		f.wantDeadLettered()
	})
}
