package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
)

// KeptTasks is how many move tasks of a source are kept.
const KeptTasks = 10

// A task that waits for hidden messages must poll, because a call may delete them or make them visible at
// any time. Each poll is a commit, so the pause grows from minMovePause to maxMovePause as the task ages.
const (
	minMovePause = time.Second
	maxMovePause = 10 * time.Second
)

// MoveTask is the stored form of a move task. It is encoded as JSON, so its fields must not be renamed.
type MoveTask struct {
	engine.MoveTask
	// LastID is the ID of the source's last message when the task started.
	LastID ID
	Pace   codec.MoveSchedule
}

// MoveTasks are the tasks of one source, the newest first.
type MoveTasks []MoveTask

// Encode serializes the move tasks as JSON for storage.
func (ts MoveTasks) Encode() ([]byte, error) { return json.Marshal(ts) }

// DecodeMoveTasks reads what [MoveTasks.Encode] wrote.
func DecodeMoveTasks(b []byte) (ts MoveTasks, err error) {
	if err := json.Unmarshal(b, &ts); err != nil {
		return nil, fmt.Errorf("the stored move tasks cannot be read: %w", err)
	}
	return ts, nil
}

// Active returns the task that runs or is being cancelled, or nil if there is none.
func (ts MoveTasks) Active() *MoveTask {
	if len(ts) == 0 {
		return nil
	}
	if status := ts[0].Status; status != engine.MoveRunning && status != engine.MoveCancelling {
		return nil
	}
	return &ts[0]
}

// Start adds a task that moves the messages that are currently in the source queue. It fails if a task is
// already active. The caller must check that the target exists.
func (ts *MoveTasks) Start(source *Queue, p engine.StartMoveParams) error {
	if ts.Active() != nil {
		return reject(engine.MoveInProgress, "a move task of the queue is active")
	}

	partitions := AllPartitions(source)
	task := MoveTask{
		MoveTask: engine.MoveTask{
			ID:      engine.MoveID(uuid.New()),
			Source:  source.Name,
			Rate:    p.Rate,
			Started: source.now.UTC(),
		},
		LastID: AlignIDs(partitions),
		Pace:   codec.MoveSchedule{From: int64(source.now), Due: int64(source.now)},
	}
	if p.Target != nil {
		task.Target = new(*p.Target)
	}

	for _, p := range partitions {
		task.ToMove += p.State.Messages()
		p.State.MoveFrom = 0
	}

	*ts = slices.Insert((*ts)[:min(len(*ts), KeptTasks-1)], 0, task)
	return nil
}

// Cancel marks a running task as cancelling. The task stops at its next step.
func (ts MoveTasks) Cancel(id engine.MoveID, now Time) error {
	i := slices.IndexFunc(ts, func(t MoveTask) bool { return t.ID == id })
	switch {
	case i < 0:
		return reject(engine.MoveNotFound, "the queue has no such move task")
	case ts[i].Status != engine.MoveRunning:
		return reject(engine.MoveEnded, "the move task is not running")
	}
	ts[i].Status = engine.MoveCancelling
	ts[i].Pace.Due = int64(now)
	return nil
}

// Step moves the next batch of messages within the task's rate limit, and updates the task's status. A
// step may move nothing even though the task is not finished.
func (t *MoveTask) Step(source *Queue) {
	if t.Status == engine.MoveCancelling {
		t.Status = engine.MoveCancelled
		return
	}

	partitions := AllPartitions(source)
	now := source.now
	age := now.Sub(TimeOf(t.Started))
	allowed := t.Pace.Begin(int64(now), t.Rate, t.Moved, int64(source.tx.Limits.moveStep()))
	until := t.Moved + allowed
	// A task does not time out while expiry is suspended, because a clock jump may have inflated its age.
	timedOut := age >= engine.MaxMoveDuration && source.tx.MayExpire

	idle := true
	for _, p := range partitions {
		mayMove := t.Status == engine.MoveRunning && !p.State.lagging()
		caughtUp := mayMove && (timedOut || t.moveSome(p, int(until-t.Moved)))
		idle = idle && caughtUp
	}
	t.Pace.End(int64(now), t.Rate, t.Moved)

	switch {
	case !idle:
		return
	case !slices.ContainsFunc(partitions, t.hasMessagesIn):
		t.Status = engine.MoveCompleted
	case timedOut:
		t.Status = engine.MoveFailed
		t.Failure = engine.TimedOut
	default:
		pause := min(max(age/60, minMovePause), maxMovePause)
		next := now.Add(pause)
		for _, p := range partitions {
			next = min(next, p.rows.firstDue())
		}
		t.Pace.Pause(int64(next), t.Rate, t.Moved)
	}
}

// hasMessagesIn reports whether a partition still holds a message that was there when the task started.
func (t *MoveTask) hasMessagesIn(p *Queue) bool {
	first, ok := p.rows.at(&p.rows.lists[AllList], 0)
	return ok && first.message.ID <= t.LastID
}

// moveSome moves up to limit messages out of one partition, and reports whether it has moved all that can
// move now.
func (t *MoveTask) moveSome(source *Queue, limit int) bool {
	messages, last := t.movable(source, limit)
	var loadedFor *Queue
	for i, m := range messages {
		to, failure := t.targetOf(source, m)
		if failure != engine.NoFailure {
			t.Status = engine.MoveFailed
			t.Failure = failure
			break
		}

		if to != loadedFor {
			loadMoving(source, to, messages[i:])
			loadedFor = to
		}

		sender{source}.moveUnchanged(m, to)
		t.Moved++
	}

	readyGroups{source}.update()
	promotionLags := source.rows.firstDue() <= source.now
	return last && !promotionLags && t.Status == engine.MoveRunning
}

// targetOf returns the queue that a message goes to, or why it cannot go.
func (t *MoveTask) targetOf(source *Queue, m *Message) (*Queue, engine.MoveFailure) {
	var name engine.QueueName
	switch {
	case t.Target != nil:
		name = *t.Target
	case m.isDeadLetter():
		name = m.Origin.Source
	default:
		return nil, engine.SourceUnknown
	}

	to := sameKindTarget(source, name)
	switch {
	case to == nil:
		return nil, engine.TargetGone
	case !to.AcceptsMovedBody(m.Large):
		return nil, engine.TooLarge
	}
	return to, engine.NoFailure
}

// movable returns up to limit messages for the task to move next, and reports whether no more follow. It
// advances the source's MoveFrom past the messages examined.
func (t *MoveTask) movable(source *Queue, limit int) (found []*Message, last bool) {
	rows := &source.rows
	// leaving counts the found messages of each group.
	leaving := make(map[Key]int)
	isNextOfGroup := func(m *Message) bool {
		if !rows.fifo {
			return true
		}
		next, _ := rows.at(&rows.group(m.Group).members, leaving[m.Group])
		return next.message == m
	}

	for scanned := 0; scanned < maxScan; {
		page := rows.page(AllList, Key{}, max(rows.state.MoveFrom, rows.firstID()), limit+1+3*scanned)
		if len(page) == 0 {
			return found, true
		}

		rows.loadGroupHeads(page)
		for _, m := range page {
			if m.ID > t.LastID {
				return found, true
			}
			if !m.gone && !m.Place.Hidden() && isNextOfGroup(m) {
				if len(found) == limit || !source.tx.mayMove(m) {
					return found, false
				}
				found = append(found, m)
				leaving[m.Group]++
			}
			rows.state.MoveFrom = m.ID + 1
		}
		scanned += len(page)
	}

	return found, false
}
