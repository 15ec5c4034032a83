package rules

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"queues/engine"
	"queues/engine/internal/codec"
)

// claim is a delivery that waits for its content.
type claim struct {
	message  *Message
	delivery *engine.Delivery
}

// Receive claims messages; see [engine.Store]. Their contents are there after [Fill].
func (w *Window) Receive(p engine.ReceiveParams) (res engine.ReceiveResult, err error) {
	if w.Queue.OnHold {
		return res, nil
	}
	if w.behind() && w.fifo() {
		w.tx.report.Ready++
		return engine.ReceiveResult{More: true, Sweep: true}, nil
	}
	taken := w.repeated(&p)
	repeated := taken != nil
	room := w.room(&p)
	all := false
	var passedBy engine.KeyID
	if !repeated && room > 0 {
		taken, all, passedBy = w.choose(room, &p)
	}
	if !fits(p.Receiver, taken) {
		return res, refuse(engine.Overloaded, "the receiver has no memory for the messages; nothing was received, try again")
	}
	timeout := Millis(w.Queue.VisibilityTimeout)
	if p.Visibility != nil {
		timeout = Millis(*p.Visibility)
	}
	res.Limited = room == 0 && w.offersReadable(p.Unreadable, nil)
	res.Messages = w.deliver(taken, timeout, repeated)
	if !repeated {
		w.rememberAttempt(p.AttemptID, taken)
	}
	due := w.lists[DueList].floor()
	moreVisible := !all && w.room(&p) > 0 && w.offersReadable(p.Unreadable, taken)
	moreDue := due <= w.Now
	res.More = moreVisible || moreDue
	if timeout == 0 && w.Counts().Visible == int64(len(taken)) && !moreDue {
		res.More = false // the same messages do not count as more
	}
	res.Sweep = w.DeadLettersPending != 0 || w.behind()
	if len(taken) < p.Max {
		res.NextDue = toTime(max(due, w.Now+1))
	}
	if !res.More && len(taken) == 0 {
		res.PassedBy = passedBy
	}
	if res.More && len(taken) == 0 {
		w.tx.report.Ready++
		w.tx.confirm = true // only a write is reported
	}
	return res, nil
}

// room returns how many messages a receive may take.
func (w *Window) room(p *engine.ReceiveParams) int {
	if p.InFlightLimit > 0 {
		return int(max(0, min(int64(p.Max), p.InFlightLimit-w.Count[InFlight])))
	}
	return p.Max
}

// offers reports whether a receive that can read all keys would find a message.
func (w *Window) offers() bool {
	if w.fifo() {
		return w.Lists[LineList].Size > 0 || slices.ContainsFunc(w.shelves, func(s *shelf) bool { return s.Size > 0 })
	}
	return w.Counts().Visible > 0
}

// fits reserves the receiver's memory for the messages and reports whether it
// could.
func fits(r engine.Receiver, messages []*Message) bool {
	var size int64
	for _, m := range messages {
		size += m.Size
	}
	return r == nil || size == 0 || r.Take(size)
}

// choose returns up to n messages to deliver, and moves the dead letters that it meets. It
// reports whether they are all that can be received, and an unreadable key that it has passed by.
func (w *Window) choose(n int, p *engine.ReceiveParams) (taken []*Message, all bool, passedBy engine.KeyID) {
	unreadable := keys(p.Unreadable)
	noRedrive := p.NoRedrive && w.fifo()
	dead := deadLetters{from: w}
	pass := w.passing()
	passed := 0
	most := w.work.skips()
	all = w.offer(unreadable, func(m *Message) verdict {
		if w.expired(m) { // a dead letter that has arrived in this transaction
			return goOn
		}
		if noRedrive || !dead.is(m) {
			if unreadable.has(m.Key) {
				return pass.by(m)
			}
			if taken = append(taken, m); len(taken) == n {
				return stop
			}
			return goOn
		}
		if dead.add(m) {
			return goOn
		}
		w.DeadLettersPending = 1
		passed++
		switch {
		case passed > 2*most:
			return stop
		case passed > most || w.fifo():
			return skipList
		}
		return goOn
	})
	dead.move()
	pass.setAside()
	w.work.skipped += passed
	return taken, all && passed <= most && dead.to != w, pass.key(unreadable)
}

// deliver hides messages for their receiver.
func (w *Window) deliver(messages []*Message, timeout int64, repeated bool) []engine.Delivery {
	if len(messages) == 0 {
		return nil
	}
	w.loadGroups(messages)
	deliveries := make([]engine.Delivery, len(messages))
	for i, m := range messages {
		if !repeated {
			m.Receives++
			if m.Receives == 1 {
				m.First = w.Now
			}
			m.Stamp = rand.Int64()
			m.Previous = m.Received
			m.Received = w.Now
			m.Touched = false
			w.tx.totals.Received++
		}
		if timeout > 0 {
			w.place(m, InFlight, w.Now+timeout)
		} else {
			w.tx.totals.Returned++
			w.reveal(m)
			w.toEndOfLine(m)
		}
		all := m.history()
		deliveries[i] = engine.Delivery{
			Ref:      codec.Ref{Queue: w.Number, Epoch: w.Epoch, Message: m.ID, Stamp: m.Stamp}.Encode(),
			Sequence: uint64(m.ID), Sent: toTime(m.Sent), Deadline: toTime(w.Now + timeout),
			FirstReceived: toTime(all.FirstReceiveMS), Receives: int(all.Receives), Source: all.Source,
		}
		w.tx.claims = append(w.tx.claims, claim{m, &deliveries[i]})
	}
	w.reline()
	return deliveries
}

// toEndOfLine takes the FIFO group of a message that has just changed out of line. The next
// reline puts it at the end.
func (w *Window) toEndOfLine(m *Message) {
	if w.fifo() {
		w.setTurn(w.group(m.Group), 0)
	}
}

// history returns the origin of a message with its receives in this queue added.
func (m *Message) history() (all Origin) {
	if m.Origin != nil {
		all = *m.Origin
	}
	if all.Receives == 0 {
		all.FirstReceiveMS = m.First
	}
	all.Receives += m.Receives
	return all
}

// Fill puts the contents into the deliveries of all receives, in one trip at most.
func Fill(windows []*Window) {
	var as asks
	for _, w := range windows {
		for _, c := range w.tx.claims {
			as.content(w, c.message)
		}
	}
	as.read()
	for _, w := range windows {
		for _, c := range w.tx.claims {
			c.delivery.Message = w.content(c.message)
		}
	}
}

// Repeats reports whether a receive would repeat an earlier one.
func (w *Window) Repeats(p *engine.ReceiveParams) bool { return w.repeated(p) != nil }

// repeated returns the messages of an earlier receive with the same attempt id, if all are
// still in flight, untouched and readable.
func (w *Window) repeated(p *engine.ReceiveParams) (messages []*Message) {
	if p.AttemptID == "" || !w.fifo() {
		return nil
	}
	for memo := w.recall(AttemptKey(p.AttemptID)).Value; len(memo) > 0; {
		var id, stamp int64
		id, memo = number(memo)
		stamp, memo = number(memo)
		m := w.find(id)
		if m == nil || !w.held(m) || m.Stamp != stamp || m.Touched || keys(p.Unreadable).has(m.Key) {
			return nil
		}
		messages = append(messages, m)
	}
	w.tx.confirm = w.tx.confirm || messages != nil
	return messages
}

func (w *Window) rememberAttempt(attempt string, messages []*Message) {
	if attempt == "" || !w.fifo() || len(messages) == 0 {
		return
	}
	var memo []byte
	for _, m := range messages {
		memo = binary.AppendUvarint(binary.AppendUvarint(memo, uint64(m.ID)), uint64(m.Stamp))
	}
	w.remember(AttemptKey(attempt), MemoSpan, memo)
}
