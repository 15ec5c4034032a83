package storetest

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const (
	// keptMoves is how many tasks of a source are kept.
	keptMoves = 10
	// maxMoved is how many messages of one task a step moves.
	maxMoved = 100
	// moveTimeout is how long a task may run.
	moveTimeout = 36 * time.Hour
	// movePause is how long a task that waits for hidden messages may take to notice a change.
	movePause = 10 * time.Second
)

// modelMove is a task that moves messages.
type modelMove struct {
	engine.MoveTask
	queue engine.QueueID
	// last is the last sequence that was in the source at the start.
	last uint64
	// next is when the rate allows the next message, or when a waiting task looks again.
	next time.Time
}

func (m *modelMove) active() bool {
	return m.Status == engine.MoveRunning || m.Status == engine.MoveCancelling
}

// snapshot returns a copy that shares nothing with the task.
func (m *modelMove) snapshot() engine.MoveTask {
	c := m.MoveTask
	if m.Target != nil {
		target := *m.Target
		c.Target = &target
	}
	return c
}

// ListSources returns one page of the queues whose redrive names the target.
func (m *Model) ListSources(ctx context.Context, p engine.ListSourcesParams) (engine.ListQueuesResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return engine.ListQueuesResult{}, err
	}
	var all []*engine.Queue
	for _, q := range m.data.queues {
		if p.Selects(copyQueue(q.Queue)) && q.Name.Namespace == p.Target.Namespace && q.Name.Name > p.After {
			all = append(all, copyQueue(q.Queue))
		}
	}
	slices.SortFunc(all, func(a, b *engine.Queue) int { return cmp.Compare(a.Name.Name, b.Name.Name) })
	n := min(p.Limit, len(all))
	return engine.ListQueuesResult{Queues: all[:n], More: n < len(all)}, nil
}

// tasks returns the tasks of a source, the newest first.
func (d *modelData) tasks(source engine.QueueID) []*modelMove {
	var all []*modelMove
	for _, t := range slices.Backward(d.moves) {
		if t.queue == source && len(all) < keptMoves {
			all = append(all, t)
		}
	}
	return all
}

// StartMove starts a task.
func (m *Model) StartMove(ctx context.Context, p engine.StartMoveParams) (engine.MoveTask, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, now, err := m.queue(ctx, p.Source)
	if err != nil {
		return engine.MoveTask{}, err
	}

	if p.Target != nil && m.data.named(*p.Target) == nil {
		return engine.MoveTask{}, fail(engine.QueueNotFound, "the target does not exist")
	}
	for _, t := range m.data.tasks(q.ID) {
		if t.active() {
			return engine.MoveTask{}, fail(engine.MoveInProgress, "another task of the source is active")
		}
	}

	m.data.commit(m.settleAndReport(q, now))
	t := &modelMove{queue: q.ID, last: q.sequence, next: now}
	t.MoveTask = engine.MoveTask{
		ID:      engine.MoveID(uuid.New()),
		Source:  q.Name,
		Target:  p.Target,
		Rate:    p.Rate,
		ToMove:  int64(len(q.remaining(q.sequence, now))),
		Started: now,
	}
	t.MoveTask = t.snapshot()
	m.data.moves = append(m.data.moves, t)
	return t.snapshot(), nil
}

// remaining returns the messages up to a sequence, the oldest first.
func (q *modelQueue) remaining(last uint64, now time.Time) []*modelMessage {
	return slices.DeleteFunc(slices.Clone(q.messages), func(msg *modelMessage) bool { return msg.sequence > last || q.expired(msg, now) })
}

// movable returns the visible messages up to a sequence, the oldest first. On a FIFO queue it leaves out
// the messages behind a hidden message of their group.
func (q *modelQueue) movable(last uint64, now time.Time) (all []*modelMessage) {
	blocked := make(map[string]bool)
	for _, msg := range q.remaining(last, now) {
		if msg.place != visible {
			blocked[msg.Group] = q.Kind == engine.FIFO
		} else if !blocked[msg.Group] {
			all = append(all, msg)
		}
	}
	return all
}

// CancelMove makes a running task stop.
func (m *Model) CancelMove(ctx context.Context, p engine.CancelMoveParams) (engine.MoveTask, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	q, _, err := m.queue(ctx, p.Source)
	if err != nil {
		return engine.MoveTask{}, err
	}

	for _, t := range m.data.tasks(q.ID) {
		switch {
		case t.ID != p.Task:
			continue
		case t.Status != engine.MoveRunning:
			return engine.MoveTask{}, fail(engine.MoveEnded, "the task is not running")
		default:
			t.Status = engine.MoveCancelling
			return t.snapshot(), nil
		}
	}
	return engine.MoveTask{}, fail(engine.MoveNotFound, "the source has no such task")
}

// ListMoves returns the source's newest tasks.
func (m *Model) ListMoves(ctx context.Context, p engine.ListMovesParams) ([]engine.MoveTask, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	q, _, err := m.queue(ctx, p.Source)
	if err != nil {
		return nil, err
	}
	var all []engine.MoveTask
	for _, t := range m.data.tasks(q.ID) {
		if len(all) < p.Limit {
			all = append(all, t.snapshot())
		}
	}
	return all, nil
}

// Move does one step of every active task.
func (m *Model) Move(ctx context.Context) (engine.SweepResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	now, err := m.begin(ctx)
	if err != nil {
		return engine.SweepResult{}, err
	}

	var result engine.SweepResult
	for _, t := range m.data.moves {
		if t.Status == engine.MoveCancelling {
			t.Status = engine.MoveCancelled
		}
		if t.Status == engine.MoveRunning {
			m.advance(t, now)
		}

		switch {
		case !t.active():
			continue
		case t.next.After(now):
			result.Next = earlier(result.Next, t.next)
		default:
			result.More = true
		}
	}
	return result, nil
}

// advance moves a task's messages until it reaches the step size or its rate limit, or the task finishes.
func (m *Model) advance(t *modelMove, now time.Time) {
	q := m.data.queues[t.queue]
	m.data.commit(m.settleAndReport(q, now))

	stop := t.Moved + maxMoved
	ends := true
	if m.moveProgress != nil {
		stop, ends = m.moveProgress(t.ID)
	}

	if ends && !q.untrusted && now.Sub(t.Started) >= moveTimeout && len(q.remaining(t.last, now)) > 0 {
		t.Status = engine.MoveFailed
		t.Failure = engine.TimedOut
		return
	}

	for waiting := q.movable(t.last, now); ; waiting = waiting[1:] {
		switch {
		case t.Moved >= stop && !ends:
			return
		case len(waiting) == 0 && len(q.remaining(t.last, now)) > 0:
			if !t.next.After(now) {
				t.next = earlier(now.Add(time.Second), q.nextDue(now))
			}
			return
		case len(waiting) == 0:
			t.Status = engine.MoveCompleted
			return
		case m.moveProgress == nil && t.next.After(now):
			return
		}

		target := m.data.destination(t, q, waiting[0])
		if target == nil || t.Moved >= stop {
			return
		}

		m.move(q, target, waiting[0], now)
		t.Moved++
		if t.Rate > 0 {
			// A clock of whole milliseconds must not slow the task down, and a
			// task that was kept waiting must not make up for it.
			if from := now.Add(-time.Millisecond); t.next.Before(from) {
				t.next = from
			}
			t.next = t.next.Add(time.Second / time.Duration(t.Rate))
		}
	}
}

// destination returns the queue that a message goes to, or makes the task fail.
func (d *modelData) destination(t *modelMove, q *modelQueue, msg *modelMessage) *modelQueue {
	name := msg.source
	if t.Target != nil {
		name = *t.Target
	}
	if name == (engine.QueueName{}) {
		t.Status = engine.MoveFailed
		t.Failure = engine.SourceUnknown
		return nil
	}

	target := d.named(name)
	if target == nil || target.Kind != q.Kind {
		t.Status = engine.MoveFailed
		t.Failure = engine.TargetGone
		return nil
	}
	if !target.AcceptsMovedBody(msg.Large) {
		t.Status = engine.MoveFailed
		t.Failure = engine.TooLarge
		return nil
	}
	return target
}

// move moves a message to another queue as a new message.
func (m *Model) move(q, target *modelQueue, msg *modelMessage, now time.Time) {
	m.moveAs(q, target, msg, engine.NewMessage{Message: msg.Message}, msg.ID.String(), now)
}

// moveAs removes msg from q and stores n in target as a new message. An empty dedup means its new ID.
func (m *Model) moveAs(q, target *modelQueue, msg *modelMessage, n engine.NewMessage, dedup string, now time.Time) {
	sourceReport := engine.Report{Queue: q.ID}
	targetReport := engine.Report{Queue: target.ID}
	if target != q { // settling q again could end its earlier retention period in the middle of a transaction
		targetReport = m.settleAndReport(target, now)
	}
	begin := target.turn(now)

	q.removeBecause(engine.GapReplayed, msg)
	q.uncommittedLifetime.Redriven++
	q.marks |= engine.Redriven

	content := copyMessage(n.Message)
	delay := target.Delay
	content.ID = engine.MessageID(uuid.New())
	if target.Kind == engine.FIFO {
		content.Dedup = cmp.Or(dedup, content.ID.String())
	} else if n.Delay != nil {
		delay = *n.Delay
	}
	target.postpone(m.data.arrive(target, content, now), delay, &targetReport, now)

	m.reorderAndReport(q, &sourceReport, q.turn(now), now)
	m.reorderAndReport(target, &targetReport, begin, now)
	m.data.commit(sourceReport, targetReport)
}
