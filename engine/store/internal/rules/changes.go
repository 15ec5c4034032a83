package rules

import (
	"math/rand/v2"

	"queues/engine"
	"queues/engine/internal/codec"
)

// Changes is what a transaction must write for one window.
type Changes struct {
	// Before is the state that the rules started from. Their result is valid only
	// if it is still current and no key in Assumed has a live memo.
	Before  *State
	Assumed []Key
	// Write is false if nothing has changed. Else the window has the new state.
	Write    bool
	Messages []*Message
	// Groups have the Version of the row that they replace.
	Groups []Group
	Memos  []Memo
	Bodies map[engine.BodyID]BodyChange
	// Minute is one that has ended; its Number is zero for none.
	Minute codec.Minute
	Report engine.Report
}

// RowChange is what happens to a row.
type RowChange uint8

// The changes.
const (
	Keep RowChange = iota
	Insert
	Update
	Delete
)

// Rows reports what happens to the two rows of a message in [Changes].
func (m *Message) Rows() (message, delivery RowChange) {
	return rowChange(!m.isNew, !m.gone, false), rowChange(m.stored.Place != Fresh, !m.gone && m.Place != Fresh, m.stored != m.Delivery)
}

func rowChange(was, is, differs bool) RowChange {
	switch {
	case is && !was:
		return Insert
	case was && !is:
		return Delete
	case is && differs:
		return Update
	}
	return Keep
}

// Changes finishes the rules' work and returns what to write. If the write
// succeeds, [Window.Committed] must follow.
func (w *Window) Changes() Changes {
	c := Changes{Before: &w.stored, Assumed: w.tx.assumed, Messages: w.tx.messages, Bodies: w.tx.bodies, Report: w.tx.report}
	c.Report.Queue = w.Queue.ID
	if !w.offers() && w.nextSweep() > w.Now && w.Epoch == w.stored.Epoch {
		c.Report.Ready = 0 // a receive that woke would find nothing
	}
	for _, g := range w.tx.groups {
		g.run.storeFloor()
		c.Groups = append(c.Groups, g.Group)
	}
	for key := range w.tx.newMemos {
		c.Memos = append(c.Memos, w.tx.memos[key])
	}
	for i := range w.lists {
		w.lists[i].storeFloor()
	}
	w.storeShelves()
	w.Alarm = min(w.Alarm, w.nextSweep())
	if ended, keep := w.Ledger.Record(w.Now, w.tx.totals, w.Counts().Level()); keep {
		c.Minute = ended
		w.Ledger.Closed = ended.Number
	}
	if c.Write = w.tx.confirm || len(c.Messages) > 0 || w.State != w.stored; c.Write {
		w.Version++
		w.Token = rand.Int64()
		w.Latest = w.Now
	}
	return c
}

func (l *list) storeFloor() {
	if l.Size > 0 {
		l.Floor = l.floor()
	}
}

// Committed prepares the window for another transaction and shrinks its
// [Window.Weight] to about weight bytes or less.
func (w *Window) Committed(weight int) {
	for _, m := range w.tx.messages {
		if m.gone || m.Place.Hidden() || m.Aside || m.Size > inlineBytes {
			w.dropContent(m)
		}
		if m.gone {
			delete(w.messages, m.ID)
		}
		m.stored = m.Delivery
		m.isNew = false
		m.dirty = false
	}
	for _, g := range w.tx.groups {
		g.Version = w.Version
		g.dirty = false
	}
	w.stored = w.State
	w.db = nil
	w.work = nil
	w.tx = transaction{}
	w.commits++
	if w.Weight() > weight {
		w.shrink(weight * 3 / 4)
	}
}

func (w *Window) dropContent(m *Message) {
	w.contentBytes -= len(m.Meta) + len(m.Body)
	m.Meta = nil
	m.Body = ""
}

// Weight returns about how many bytes of memory the window holds.
func (w *Window) Weight() int {
	const (
		own = 2500
		row = 320
	)
	return own + row*(len(w.messages)+len(w.groups)) + w.contentBytes
}

// shrink forgets the newest messages, which are needed last. If that is not enough, or
// mostly groups are left, it forgets all.
func (w *Window) shrink(weight int) {
	for all := &w.lists[AllList]; len(all.entries) > 0 && w.Weight() > weight; {
		m := all.entries[len(all.entries)-1].message
		if m.Place == InFlight {
			break
		}
		w.allLists(m, (*list).forget)
		w.dropContent(m)
		delete(w.messages, m.ID)
	}
	if w.Weight() > weight || len(w.groups) > 2*len(w.messages) {
		w.empty()
	}
}
