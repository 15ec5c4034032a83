package window

import (
	"slices"
	"sort"
)

// verdict says how a walk over the offered messages continues.
type verdict uint8

const (
	goOn verdict = iota
	// skipList leaves out the rest of the message's list, which may be its group.
	skipList
	stop
)

// A group is noisy if it has at least noisyHeld messages in flight, and more
// than 1/noisyShare of the queue's.
const noisyHeld, noisyShare = 30, 10

// offer passes the receivable messages to judge in order, and reports whether
// it reached the end. judge must not change anything.
func (w *Window) offer(judge func(*Message) verdict) bool {
	if w.fifo() {
		return w.offerRuns(judge)
	}
	if w.CutID != 0 {
		w.offerBehindExpired(judge)
		return false
	}
	quiet := merge{w: w, line: true, cursors: []cursor{{list: &w.lists[FreshList]}, {list: &w.lists[ReadyList]}}}
	return quiet.run(judge) && w.offerLate(false, judge) && (&merge{w: w, cursors: quiet.noisy}).run(judge) && w.offerLate(true, judge)
}

// offerLate offers the late messages of the noisy groups, or of the others. Far
// back in the list all count as noisy, which bounds the search. It returns
// false when told to stop.
func (w *Window) offerLate(noisy bool, judge func(*Message) verdict) bool {
	l := &w.lists[LateList]
	for i := 0; noisy || i < maxStep; i++ {
		e, ok := w.at(l, i)
		if !ok {
			break
		}
		if noisy != (i >= maxStep || w.noisy(l.known()[i:])) {
			continue
		}
		if v := judge(e.message); v != goOn {
			return v != stop
		}
	}
	return true
}

// noisy reports whether the first entry's group is noisy. If it must read that
// group, it also reads those of the other entries.
func (w *Window) noisy(entries []entry) bool {
	key := entries[0].message.Group
	if key == (Key{}) || w.Count[InFlight] < noisyHeld {
		return false
	}
	if !w.groupSlot(key).loaded {
		var as asks
		for _, e := range entries {
			as.group(w, e.message.Group)
		}
		as.read()
	}
	return w.Noisy(w.group(key).Hidden)
}

// offerBehindExpired keeps a standard queue going while its lists begin with more expired
// messages than a transaction removes. It goes by id alone.
func (w *Window) offerBehindExpired(judge func(*Message) verdict) {
	if w.tx.alive == 0 {
		floor := w.lists[AllList].floor()
		w.tx.alive = floor + int64(sort.Search(int(max(0, w.CutID+1-floor)), func(i int) bool {
			page := w.page(AllList, floor+int64(i), 1)
			return len(page) == 0 || page[0].Arrived > w.CutSent
		}))
	}
	for from, looked := w.tx.alive, 0; looked == 0 || looked < maxStep && w.work.searched < maxGap; {
		page := w.page(AllList, from, 16+3*looked)
		w.work.searched += len(page)
		for _, m := range page {
			switch offered := !m.gone && !m.Place.Hidden() && !w.expired(m); {
			case !offered && from == w.tx.alive:
				w.tx.alive = m.ID + 1
			case offered && judge(m) != goOn:
				return
			}
			from = m.ID + 1
		}
		if looked += len(page); len(page) == 0 {
			return
		}
	}
}

// offerRuns offers the visible messages of each group in line, up to its first
// hidden one.
func (w *Window) offerRuns(judge func(*Message) verdict) bool {
	for i := 0; ; i++ {
		if _, ok := w.at(&w.lists[LineList], i); !ok {
			return true
		}
		run := w.runInLine(i)
		for j, v := 0, goOn; v == goOn; j++ {
			e, ok := w.at(run, j)
			if !ok || e.message.Place.Hidden() {
				break
			}
			if v = judge(e.message); v == stop {
				return false
			}
		}
	}
}

// runInLine returns the members of group i of the line. If they must be read, so are those
// of the next groups: a long walk takes few trips.
func (w *Window) runInLine(i int) *list {
	line := w.lists[LineList].known()
	run := &line[i].group.run
	if len(run.known()) == 0 {
		var as asks
		for _, e := range line[i:min(len(line), 2*i+4)] {
			as.first(w, &e.group.run, 2, 0)
		}
		as.read()
	}
	return run
}

// merge walks several lists of a standard queue together, the lowest id first.
type merge struct {
	w *Window
	// cursors have not loaded their next message yet. Those in sorted have, and
	// are ordered by its id.
	cursors, sorted []cursor
	// If line is set, quiet groups join when their turn comes. The next fields
	// count the groups visited and hold the noisy ones.
	line   bool
	joined int
	noisy  []cursor
}

type cursor struct {
	list *list
	next int
	head *Message
}

func (m *merge) run(judge func(*Message) verdict) bool {
	for m.sort() {
		id := int64(Never)
		if len(m.sorted) > 0 {
			id = m.sorted[0].head.ID
		}
		if m.line && m.join(id) {
			continue
		}
		if id == Never {
			return true
		}
		c := m.sorted[0]
		m.sorted = slices.Delete(m.sorted, 0, 1)
		switch judge(c.head) {
		case stop:
			return false
		case goOn:
			m.cursors = append(m.cursors, cursor{list: c.list, next: c.next + 1})
		}
	}
	return false
}

// sort moves the cursors into sorted. It returns false if a search gives up.
func (m *merge) sort() bool {
	for _, c := range m.cursors {
		if !m.w.reach(c.list, c.next, true) {
			return false
		}
		if known := c.list.known(); c.next < len(known) {
			c.head = known[c.next].message
			i := sort.Search(len(m.sorted), func(i int) bool { return m.sorted[i].head.ID > c.head.ID })
			m.sorted = slices.Insert(m.sorted, i, c)
		}
	}
	m.cursors = m.cursors[:0]
	return true
}

// join adds the next group of the line if it has a message before an id.
func (m *merge) join(before int64) bool {
	e, ok := m.w.at(&m.w.lists[LineList], m.joined)
	if !ok || e.Key > before {
		return false
	}
	if m.w.Noisy(e.group.Hidden) {
		m.noisy = append(m.noisy, cursor{list: &e.group.run})
	} else {
		m.cursors = append(m.cursors, cursor{list: m.w.runInLine(m.joined)})
	}
	m.joined++
	return true
}
