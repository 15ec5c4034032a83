package rules

import (
	"time"

	"queues/engine"
)

// keptReturns is how often a standard queue's message may return and keep its
// place.
const keptReturns = 2

// Window is one queue as a transaction sees it.
type Window struct {
	Queue  *engine.Queue
	Number int64
	State
	// Now is the time of the transaction in this queue.
	Now int64
	// MaxRead bounds the rows of each read, for tests; zero for the default.
	MaxRead int

	db           Database
	work         *Work
	stored       State
	messages     map[int64]*Message
	groups       map[Key]*group
	lists        [queueLists]list
	shelves      []*shelf
	contentBytes int
	// commits counts the transactions that the window has lived through.
	commits int
	tx      transaction
}

// transaction is what a window knows only until the commit.
type transaction struct {
	mayExpire bool
	expected  expected
	// messages and groups have changed. The groups in disturbed may need another
	// place in line.
	messages          []*Message
	groups, disturbed []*group
	absent            map[int64]bool
	memos             map[Key]Memo
	newMemos          map[Key]bool
	assumed           []Key
	claims            []claim
	bodies            map[engine.BodyID]BodyChange
	// alive: all messages before this id are expired or hidden. Zero until it is needed.
	alive int64
	// moved counts what has left for other queues.
	moved int64
	// confirm writes the state even if it has not changed. An answer such as "a duplicate"
	// rests on an earlier commit, which a standby may lack. Only a new commit waits for it.
	confirm bool
	totals  engine.Totals
	report  engine.Report
}

// New returns a window that has only the state of its queue.
func New(q *engine.Queue, number int64, st State) *Window {
	w := &Window{Queue: q, Number: number, State: st, stored: st}
	w.empty()
	return w
}

// empty forgets all rows.
func (w *Window) empty() {
	w.messages = make(map[int64]*Message)
	w.groups = nil
	w.contentBytes = 0
	for kind := range queueLists {
		w.lists[kind] = list{kind: kind, key: kind.Key(), Extent: &w.Lists[kind], unread: Position{Key: w.Lists[kind].Floor}}
	}
	w.shelves = nil
	for s, extent := range w.Shelves {
		w.addShelf(s, extent)
	}
}

// Begin starts a transaction, whose windows share one Work. [Window.Settle] must follow before any call.
func (w *Window) Begin(db Database, work *Work, now int64, mayExpire bool) {
	w.db = db
	w.work = work
	w.Now = max(now, w.Latest)
	w.tx.mayExpire = mayExpire
}

// Lasting reports that the window has lived through several commits. Then other nodes seldom
// write its queue, and it is worth reading ahead.
func (w *Window) Lasting() bool { return w.commits > 2 }

func (w *Window) fifo() bool { return w.Queue.Kind == engine.FIFO }

// allLists visits every list that has a message.
func (w *Window) allLists(m *Message, visit func(*list, entry)) {
	w.lists[AllList].with(m, visit)
	if m.Sent < m.Arrived {
		w.lists[AgedList].with(m, visit)
	}
	if w.fifo() {
		w.groupSlot(m.Group).run.with(m, visit)
	}
	w.placeList(m).with(m, visit)
}

// placeList returns the list that a message is in because of its place; nil for none.
func (w *Window) placeList(m *Message) *list {
	switch {
	case m.Place.Hidden():
		return &w.lists[DueList]
	case m.Aside:
		return w.shelfOf(m)
	case w.fifo():
		return nil
	case m.Place == Fresh:
		return &w.lists[FreshList]
	case m.Place == Late:
		return &w.lists[LateList]
	case m.Group == Key{}:
		return &w.lists[ReadyList]
	}
	return &w.groupSlot(m.Group).run
}

func (l *list) with(m *Message, visit func(*list, entry)) {
	if l != nil {
		visit(l, entry{Position: l.kind.position(m), message: m})
	}
}

// count adds a message to the counters of its place, or takes it off with -1. It comes
// before any change to the lists, since it reads the message's group.
func (w *Window) count(m *Message, n int64) {
	w.Count[m.Place] += n
	if !m.dirty {
		m.dirty = true
		w.tx.messages = append(w.tx.messages, m)
	}
	if m.Group != (Key{}) {
		w.countInGroup(m, n)
	}
	switch {
	case n > 0 && m.Place.Hidden():
		due := toTime(m.Due)
		if w.tx.report.Due.IsZero() || due.Before(w.tx.report.Due) {
			w.tx.report.Due = due
		}
	case n > 0:
		w.tx.report.Ready++
	case m.Place.Hidden():
		w.MoveFrom = min(w.MoveFrom, m.ID)
	}
}

// insert puts a new message at the end of the queue.
func (w *Window) insert(m *Message, delay time.Duration) {
	w.LastID++
	m.ID = w.LastID
	m.Arrived = w.Now
	m.Size = int64(len(m.Meta) + len(m.Body))
	m.isNew = true
	switch {
	case delay > 0:
		m.Place = Delayed
		m.Due = w.Now + Millis(delay)
	case m.Group != Key{} && !w.fifo():
		m.Place = Ready
	}
	w.count(m, 1)
	w.allLists(m, (*list).add)
	w.messages[m.ID] = m
	w.Bytes += m.Bytes()
	w.contentBytes += int(m.Size)
	w.Oldest = min(w.Oldest, m.Sent)
}

// remove takes a message out of the queue. The window keeps it until the commit, since
// reads still find its row.
func (w *Window) remove(m *Message) {
	w.count(m, -1)
	w.allLists(m, (*list).remove)
	m.gone = true
	w.Bytes -= m.Bytes()
	w.setLoose(m.Large, true)
	if m.Place == InFlight || m.Key != 0 && w.fifo() {
		w.tx.report.Ready++ // there is room under the in-flight limit, or a group no longer waits for a key
	}
	if w.Lists[AllList].Size == 0 {
		w.Oldest = Never
	}
}

// place moves a message to another place or due time.
func (w *Window) place(m *Message, p Place, due int64) { w.shift(m, p, due, false) }

// shift is place, and puts the message on a shelf or takes it off.
func (w *Window) shift(m *Message, p Place, due int64, aside bool) {
	w.count(m, -1)
	w.placeList(m).with(m, (*list).remove)
	m.Place = p
	m.Due = due
	m.Aside = aside
	w.count(m, 1)
	w.placeList(m).with(m, (*list).add)
}

// reveal makes a message visible.
func (w *Window) reveal(m *Message) { w.place(m, VisiblePlace(w.Queue.Kind, m.Receives), 0) }

// giveBack makes a message visible, and counts its return.
func (w *Window) giveBack(m *Message) {
	if m.Place == InFlight {
		w.tx.totals.Returned++
	}
	w.reveal(m)
}

// Millis rounds a span up, so that no message is visible too early.
func Millis(d time.Duration) int64 {
	if d <= 0 {
		return 0
	}
	return int64((d-1)/time.Millisecond) + 1
}

// toTime returns the zero time for Never.
func toTime(ms int64) time.Time {
	if ms == Never {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

func refuse(code engine.Code, text string) error { return &engine.Error{Code: code, Text: text} }
