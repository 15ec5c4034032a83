package rules_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

func tryStart(q *queue, tasks *rules.MoveTasks, p engine.StartMoveParams) (err error) {
	q.store.Helper()
	q.do(func(open *rules.Queue) { err = tasks.Start(open, p) })
	return err
}

// startMove starts a task. Without a target each message goes where it came from.
func startMove(q *queue, target *queue, rate int) *rules.MoveTask {
	q.store.Helper()
	p := engine.StartMoveParams{Rate: rate}
	if target != nil {
		p.Target = &target.settings.Name
	}
	var tasks rules.MoveTasks
	wantEqual(q.store, "the start", tryStart(q, &tasks, p), nil)
	return tasks.Active()
}

func TestMoveTaskMovesWhatWasThereAtItsStartInSteps(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		store.limits.MoveStep = 2
		q := store.standard(row{}, row{inFlight: time.Hour}, row{group: "a"}, row{delayed: time.Hour}, row{receives: late}, row{key: 7, parked: true})
		target := store.standard()
		task := startMove(q, target, 0)
		wantEqual(store, "ToMove", task.ToMove, 6)
		wantEqual(store, "Source", task.Source, q.settings.Name)
		wantEqual(store, "Started", task.Started.UTC(), start.UTC())

		q.send("-")
		q.do(task.Step)
		wantEqual(store, "stored after a step", q.stored(), "2 4-7")
		wantEqual(store, "Status", task.Status, engine.MoveRunning)

		q.do(task.Step)
		wantEqual(store, "stored after two steps", q.stored(), "2 4 7")
		wantEqual(store, "Status while two are hidden", task.Status, engine.MoveRunning)

		store.advance(time.Hour)
		q.do(task.Step)
		wantEqual(store, "stored after three steps", q.stored(), "7")
		wantEqual(store, "Status after three steps", task.Status, engine.MoveCompleted)
		wantEqual(store, "Moved", task.Moved, 6)
		wantEqual(store, "received in the target", target.receive(10).ids(), "1-6")
	})
}

func TestMoveTaskMovesAFIFOMessageOnlyAfterThoseBeforeItInItsGroup(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.fifo(row{group: "a"}, row{group: "b", inFlight: time.Hour}, row{n: 2, group: "a"}, row{group: "b"},
			row{group: "a", inFlight: time.Hour}, row{group: "a"}, row{group: "c"})
		task := startMove(q, store.fifo(), 0)
		q.do(task.Step)
		wantEqual(store, "stored", q.stored(), "2 5-7")
		wantEqual(store, "Status", task.Status, engine.MoveRunning)
	})
}

func TestMoveTaskGoesBackForMessagesThatCanMoveNow(t *testing.T) {
	for name, c := range map[string]struct {
		kind engine.Kind
		free func(*queue)
	}{
		"one returns":         {standard, func(q *queue) { q.store.advance(time.Second) }},
		"a group is released": {fifo, func(q *queue) { q.release(1) }},
		"a group is freed":    {fifo, func(q *queue) { q.acknowledge(1) }},
	} {
		t.Run(name, func(t *testing.T) {
			forEachCacheMode(t, func(store *fakeStore) {
				store.limits.MoveStep = 3
				q := store.create(c.kind, row{group: "a", inFlight: time.Second}, row{group: "a"}, row{n: 4, group: "b"})
				task := startMove(q, store.create(c.kind), 0)

				q.do(task.Step)
				c.free(q)
				q.do(task.Step)
				wantEqual(store, "stored", q.stored(), "")
			})
		})
	}
}

func TestMoveTaskSkipsWhatItsTransactionHasRemoved(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		q := store.standard(row{}, row{receives: 1}, row{})
		task := startMove(q, store.standard(), 0)
		store.inOneTx(func() {
			q.acknowledge(2)
			q.do(task.Step)
		})
		wantEqual(store, "Moved", task.Moved, 2)
	})
}

func TestNewTaskBeginsAtTheFront(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{n: 2})
	q.do(startMove(q, nil, 0).Step)
	q.do(startMove(q, store.standard(), 0).Step)
	wantEqual(t, "stored", q.stored(), "")
}

func TestMoveTaskKeepsToItsRate(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{n: 3})
	task := startMove(q, store.standard(), 10)
	for _, c := range []struct {
		after time.Duration
		moved int64
		due   rules.Time
	}{{0, 1, start + 100}, {99 * ms, 1, start + 100}, {ms, 2, start + 200}} {
		store.advance(c.after)
		q.do(task.Step)
		wantEqual(t, fmt.Sprintf("Moved after another %v", c.after), task.Moved, c.moved)
		wantEqual(t, fmt.Sprintf("Due after another %v", c.after), rules.Time(task.Pace.Due), c.due)
	}
}

func TestStepIsBounded(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{n: rules.MaxLook + 1000, inFlight: time.Hour}, row{n: rules.MaxMoved + 3})
	task := startMove(q, store.standard(), 0)
	step := func(what string, moved int64) {
		q.do(task.Step)
		wantEqual(t, what, task.Moved, moved)
		wantEqual(t, what+": Status", task.Status, engine.MoveRunning)
	}
	step("by the messages that it looks at", 0)
	step("by those that it moves", rules.MaxMoved)
	store.before.MovedBytes = rules.MaxMovedBytes - 1
	step("by their bytes", rules.MaxMoved+1)
}

func TestMoveTaskWaitsForExpiryAndPromotion(t *testing.T) {
	store := newFakeStore(t)
	expiring := massExpiry(store, standard, row{})
	task := startMove(expiring, store.standard(), 0)
	expiring.do(task.Step)
	wantEqual(t, "Moved during expiry", task.Moved, 0)
	wantEqual(t, "Status during expiry", task.Status, engine.MoveRunning)

	store.limits.Step = 1
	due := store.standard(row{n: 2, inFlight: ms})
	task = startMove(due, store.standard(), 0)
	store.advance(ms)
	due.do(task.Step)
	wantEqual(t, "Moved during promotion", task.Moved, 1)
	wantEqual(t, "Status during promotion", task.Status, engine.MoveRunning)

	due.do(task.Step)
	wantEqual(t, "Moved after promotion", task.Moved, 2)
	wantEqual(t, "Status after promotion", task.Status, engine.MoveCompleted)
}

func TestMoveTaskWithoutATargetReturnsEachMessageToItsSource(t *testing.T) {
	forEachCacheMode(t, func(store *fakeStore) {
		a := store.fifo()
		b := store.fifo()
		q := store.fifo(row{group: "g", source: a}, row{group: "g", source: b}, row{group: "h", source: a})
		q.do(startMove(q, nil, 0).Step)
		wantEqual(store, "received in the first source", a.receive(10).ids(), "1-2")
		wantEqual(store, "received in the second source", b.receive(10).ids(), "1")
	})
}

func TestMoveTaskFailsAtTheFirstMessageThatCannotMove(t *testing.T) {
	store := newFakeStore(t)
	source := store.standard()
	source.settings.MaxMessageBytes = 1024
	for want, r := range map[engine.MoveFailure]row{
		engine.SourceUnknown: {},
		engine.TargetGone:    {source: store.fifo()},
		engine.TooLarge:      {source: source, large: largeBody(1)},
	} {
		q := store.standard(row{source: source, group: "a"}, r, row{source: source, group: "a"})
		task := startMove(q, nil, 0)
		q.do(task.Step)
		wantEqual(t, "Failure", task.Failure, want)
		wantEqual(t, fmt.Sprintf("Status after the failure %v", want), task.Status, engine.MoveFailed)
		wantEqual(t, fmt.Sprintf("stored after the failure %v", want), q.stored(), "2-3")
	}
}

func TestCancelledTaskIsActiveUntilItsNextStep(t *testing.T) {
	store := newFakeStore(t)
	q := store.standard(row{})
	var tasks rules.MoveTasks
	p := engine.StartMoveParams{Target: &store.standard().settings.Name}
	wantEqual(t, "the start", tryStart(q, &tasks, p), nil)
	wantEqual(t, "a second start", code(tryStart(q, &tasks, p)), engine.MoveInProgress)

	id := tasks[0].ID
	wantEqual(t, "cancelling another", code(tasks.Cancel(engine.MoveID{}, start)), engine.MoveNotFound)
	wantEqual(t, "cancelling it", tasks.Cancel(id, start+5), nil)
	wantEqual(t, "Due", rules.Time(tasks[0].Pace.Due), start+5)
	wantEqual(t, "cancelling it again", code(tasks.Cancel(id, start)), engine.MoveEnded)
	wantEqual(t, "a start meanwhile", code(tryStart(q, &tasks, p)), engine.MoveInProgress)

	q.do(tasks.Active().Step)
	wantEqual(t, "Status", tasks[0].Status, engine.MoveCancelled)
	wantEqual(t, "Active", tasks.Active(), nil)
	wantEqual(t, "stored", q.stored(), "1")
}

func TestNewestTasksAreKeptAndStored(t *testing.T) {
	q := newFakeStore(t).standard()
	var tasks rules.MoveTasks
	for rate := range rules.KeptTasks + 2 {
		wantEqual(t, "the start", tryStart(q, &tasks, engine.StartMoveParams{Rate: rate}), nil)
		q.do(tasks.Active().Step)
	}

	wantEqual(t, "kept", len(tasks), rules.KeptTasks)
	wantEqual(t, "Rate of the newest task", tasks[0].Rate, rules.KeptTasks+1)
	wantEqual(t, "Rate of the oldest task", tasks[len(tasks)-1].Rate, 2)

	stored, err := tasks.Encode()
	wantEqual(t, "encoding", err, nil)
	if got, err := rules.DecodeMoveTasks(stored); err != nil || !cmp.Equal(got, tasks) {
		t.Errorf("DecodeMoveTasks: error %v, diff (-want +got):\n%s", err, cmp.Diff(tasks, got))
	}
	if got, err := rules.DecodeMoveTasks(stored[1:]); err == nil {
		t.Errorf("DecodeMoveTasks of corrupt bytes = %+v, want an error", got)
	}
}
