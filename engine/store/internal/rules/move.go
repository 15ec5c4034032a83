package rules

import (
	"cmp"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/internal/codec"
)

// mayMove counts a message against the bounds of its transaction.
func (w *Window) mayMove(m *Message) bool {
	if w.tx.moved >= maxMoved || w.work.movedBytes >= maxMovedBytes {
		return false
	}
	w.tx.moved++
	w.work.movedBytes += max(m.Size, minMovedBytes)
	return true
}

// target returns the queue of a name if it is of this queue's kind, else nil.
func (w *Window) target(name engine.QueueName) *Window {
	to, err := w.db.Named(name)
	Check(err)
	if to == nil || to.Queue.Kind != w.Queue.Kind {
		return nil
	}
	return to
}

// deadLetters gathers messages that were received too often.
type deadLetters struct {
	from, to *Window
	messages []*Message
}

// is reports whether a message must move instead of being received.
func (d *deadLetters) is(m *Message) bool {
	r := d.from.Queue.Redrive
	if r == nil || m.Receives < int64(max(r.MaxReceives, 1)) {
		return false
	}
	d.to = d.from.target(r.Target)
	return d.to != nil
}

// add returns false when no more may move.
func (d *deadLetters) add(m *Message) bool {
	ok := d.from.mayMove(m)
	if ok {
		d.messages = append(d.messages, m)
	}
	return ok
}

func (d *deadLetters) move() {
	if len(d.messages) == 0 {
		return
	}
	d.from.loadMoving(d.to, d.messages)
	for _, m := range d.messages {
		d.from.moveDeadLetter(m, d.to)
		d.from.toEndOfLine(m)
	}
	d.from.reline()
	d.to.reline()
}

// loadMoving reads all that messages need to move, in one trip.
func (w *Window) loadMoving(to *Window, messages []*Message) {
	var as asks
	for _, m := range messages {
		as.content(w, m)
		as.group(w, m.Group)
		as.group(to, m.Group)
	}
	as.read()
}

// moveDeadLetter moves a message to a dead-letter queue of the same kind.
func (w *Window) moveDeadLetter(m *Message, to *Window) engine.Sent {
	content := w.content(m)
	origin := m.history()
	origin.Source = w.Queue.Name
	letter := &Message{Sent: min(m.Sent, to.Now), Group: m.Group, Origin: &origin, Key: m.Key, Large: m.Large, Meta: m.Meta, Body: m.Body}
	if to.fifo() {
		letter.Sent = to.Now
		if to.LastID+1 == m.ID { // each queue counts for itself, and the sequence number must change
			to.LastID++
		}
	}
	w.remove(m)
	w.setLoose(m.Large, false)
	to.insert(letter, 0)
	w.tx.totals.DeadLettered++
	to.tx.totals.DeadArrived++
	return engine.Sent{ID: content.ID, Sequence: uint64(letter.ID)}
}

// Content returns what a receiver gets of a message that was read with Meta and Body.
func (m *Message) Content(kind engine.Kind) (engine.Message, error) {
	content, err := codec.DecodeMessage(m.Meta)
	content.Body = m.Body
	if kind == engine.FIFO && m.Origin != nil {
		content.Dedup = content.ID.String()
	}
	return content, cmp.Or(m.Damage, err)
}

// resend replaces a message by a new one in some queue.
func (w *Window) resend(m *Message, to *Window, n engine.NewMessage) engine.Sent {
	n.ID = engine.MessageID(uuid.New())
	if to.fifo() {
		n.Dedup = n.ID.String()
	}
	w.remove(m)
	w.setLoose(n.Large, false)
	sent := to.store(n)
	to.reline()
	return sent
}

// StartMove begins a move task. It returns the last id that the task may move, and how many
// messages are visible.
func (w *Window) StartMove() (lastID, toMove int64) {
	w.MoveFrom = 0
	return w.LastID, w.Counts().Visible
}

// Move does one step of a task: it moves up to most messages to the target or, if that is
// nil, to where they came from. A step may move nothing without being the last.
func (w *Window) Move(lastID int64, target *engine.QueueName, most int) (moved int, ended bool, failure engine.MoveFailure) {
	if w.behind() {
		return 0, false, engine.NoFailure
	}
	messages, ended := w.movable(lastID, most)
	defer w.reline()
	var last *Window
	for i, m := range messages {
		name := m.history().Source
		if target != nil {
			name = *target
		} else if m.Origin == nil {
			return i, true, engine.SourceUnknown
		}
		to := w.target(name)
		if to == nil {
			return i, true, engine.TargetGone
		}
		if !to.Queue.TakesMoved(m.Large) {
			return i, true, engine.TooLarge
		}
		if to != last {
			w.loadMoving(to, messages[i:])
		}
		w.resend(m, to, engine.NewMessage{Message: w.content(m)})
		last = to
	}
	return len(messages), ended && w.lists[DueList].floor() > w.Now, engine.NoFailure
}

// movable returns the next messages of a task, and whether they are its last.
func (w *Window) movable(lastID int64, most int) (found []*Message, last bool) {
	leaving := make(map[Key]int)
	for looked := 0; looked < maxStep; {
		page := w.page(AllList, max(w.MoveFrom, w.lists[AllList].floor()), min(most, maxMoved)+1+3*looked)
		if len(page) == 0 {
			return found, true
		}
		w.loadRuns(page)
		for _, m := range page {
			if m.ID > lastID {
				return found, true
			}
			if !m.gone && !m.Place.Hidden() && w.follows(m, leaving[m.Group]) {
				if len(found) == most || !w.mayMove(m) {
					return found, false
				}
				found = append(found, m)
				leaving[m.Group]++
			}
			w.MoveFrom = m.ID + 1
		}
		looked += len(page)
	}
	return found, false
}

// follows reports whether a message may leave when n of its group leave before it.
func (w *Window) follows(m *Message, n int) bool {
	if !w.fifo() {
		return true
	}
	e, _ := w.at(&w.group(m.Group).run, n)
	return e.message == m
}
