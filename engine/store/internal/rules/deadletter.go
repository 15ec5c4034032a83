package rules

import "queues/engine"

// deadLetters gathers the messages of one walk that were received too often.
//
// A transaction moves a bounded number. A receive skips the rest, and a sweep moves them
// later. They must not block others, since a lower limit can make a million at once.
type deadLetters struct {
	from, to *Queue
	// most bounds the messages that leave the queue in this transaction.
	most     int
	messages []*Message
	// A receive skips up to maySkip messages one at a time, and then as many whole lists.
	skipped, maySkip int
	// lacksDisk is true if a dead letter has stayed because the disk is full.
	lacksDisk bool
}

// sameKindTarget returns the queue of a name if messages of from can move there, else nil.
func sameKindTarget(from *Queue, name engine.QueueName) *Queue {
	if name == from.Name {
		return from // also if it is not the first partition
	}
	to, err := from.tx.Named(name)
	Abort(err)
	if to == nil || to.Kind != from.Kind {
		return nil
	}
	return to
}

// is reports whether a message must move instead of being received.
func (d *deadLetters) is(m *Message) bool {
	redrive := d.from.Redrive
	if redrive == nil || m.Receives < int64(max(redrive.MaxReceives, 1)) {
		return false
	}
	d.to = sameKindTarget(d.from, redrive.Target)
	return d.to != nil
}

// add takes a dead letter, or leaves it to a sweep and returns false. Without room it leaves
// it to a later receive.
func (d *deadLetters) add(m *Message) bool {
	q := d.from
	if q.tx.Room == RoomToReceive {
		d.lacksDisk = true
		return false
	}
	if q.moved >= d.most || !q.tx.mayMove(m) {
		q.State.DeadLettersPending = true
		return false
	}
	q.moved++
	d.messages = append(d.messages, m)
	return true
}

// addOrSkip is add for a receive, which goes on behind the dead letters.
func (d *deadLetters) addOrSkip(m *Message) verdict {
	if d.add(m) {
		return goOn
	}
	d.skipped++
	d.from.tx.skipped++
	switch {
	case d.skipped > 2*d.maySkip:
		return stop
	case d.tooMany() || d.from.fifo():
		return skipList
	}
	return goOn
}

// tooMany reports whether the walk has stopped looking at each dead letter.
func (d *deadLetters) tooMany() bool { return d.skipped > d.maySkip }

// mayHideOthers reports whether a walk that reached its end may still have missed a message.
func (d *deadLetters) mayHideOthers() bool { return d.tooMany() || d.to == d.from }

// move moves the gathered messages.
func (d *deadLetters) move() {
	if len(d.messages) == 0 {
		return
	}
	loadMoving(d.from, d.to, d.messages)
	for _, m := range d.messages {
		moveDeadLetter(d.from, d.to, m)
		line{d.from}.leave(m)
	}
	line{d.from}.update()
	line{d.to}.update()
}

// sweep moves one step of the dead letters that receives have left. It looks at a bounded
// number of messages. Receives find what lies behind.
func (d *deadLetters) sweep() {
	q := d.from
	q.State.DeadLettersPending = false
	looked := 0
	offering{q: q}.walk(func(m *Message) verdict {
		looked++
		switch {
		case looked > 2*maxLook:
			return stop
		case !d.is(m):
			q.report.Ready++ // receives may have skipped it while it had a target
			if q.fifo() || m.Place == Fresh || looked > maxLook {
				return skipList
			}
		case !d.add(m):
			return stop
		}
		return goOn
	})
	d.move()
}

// loadMoving reads all that messages need to move, in one round trip.
func loadMoving(from, to *Queue, messages []*Message) {
	var qs queries
	for _, m := range messages {
		qs.content(&from.rows, m)
		qs.group(&from.rows, m.Group)
		qs.group(&to.rows, m.Group)
	}
	qs.read()
}

// moveDeadLetter moves a message to a queue of the same kind, and returns it as it is there.
// It does not decode the content, so a damaged message becomes a dead letter like any other.
func moveDeadLetter(from, to *Queue, m *Message) *Message {
	from.rows.loadContents(m)
	origin := m.history()
	origin.Source = from.Name
	letter := &Message{
		Sent: min(m.Sent, to.now), Group: m.Group, Origin: &origin, DataKey: m.DataKey, Large: m.Large,
		Meta: m.Meta, Body: m.Body,
	}
	if to.fifo() {
		letter.Sent = to.now
		origin.Sent = 0
		if to.State.LastID+1 == m.ID { // each queue counts for itself, and the sequence number must change
			to.State.LastID++
		}
	}
	from.remove(m)
	from.setOrphaned(m.Large, false)
	to.insert(letter, 0)
	from.totals.DeadLettered++
	to.totals.DeadArrived++
	return letter
}
