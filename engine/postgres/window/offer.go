package window

import "slices"

// verdict is how a walk over the offered messages goes on.
type verdict uint8

const (
	goOn verdict = iota
	// skipList leaves out the rest of the message's list, which may be its group.
	skipList
	stop
)

const (
	// A noisy group has noisyHeld messages in flight or more, and more than one in
	// noisyShare of its queue's.
	noisyHeld, noisyShare = 30, 10
	// maxGap bounds the rows that a receive reads on its way to the next fresh message.
	maxGap = 10_000
)

// offer shows the messages that can be received, in their order. The judge changes nothing.
// The result is false if the walk did not come to the end.
func (w *Window) offer(judge func(*Message) verdict) bool {
	if w.fifo() {
		return w.offerRuns(judge)
	}
	quiet := merge{w: w, line: true, cursors: []cursor{{list: &w.lists[FreshList]}, {list: &w.lists[ReadyList]}}}
	if !quiet.run(judge) {
		return false
	}
	noisy, late := merge{w: w, cursors: quiet.noisy}, merge{w: w, cursors: []cursor{{list: &w.lists[LateList]}}}
	return noisy.run(judge) && late.run(judge)
}

// offerRuns shows the visible messages of each group in line, up to its first hidden one.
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
	w       *Window
	cursors []cursor
	// line: the quiet groups join when their turn comes. So many groups were looked at, and
	// the noisy ones put aside.
	line   bool
	joined int
	noisy  []cursor
}

type cursor struct {
	list *list
	next int
}

func (m *merge) run(judge func(*Message) verdict) bool {
	for {
		first, at := entry{Position: Position{Key: Never}}, -1
		for i, c := range m.cursors {
			if !m.w.reach(c.list, c.next, maxGap) {
				return false
			}
			if e, ok := m.w.at(c.list, c.next); ok && e.Key < first.Key {
				first, at = e, i
			}
		}
		if m.line && m.join(first.Key) {
			continue
		}
		if at < 0 {
			return true
		}
		c := &m.cursors[at]
		c.next++
		switch v := judge(first.message); {
		case v == stop:
			return false
		case v == skipList || int64(c.next) == c.list.Size:
			m.cursors = slices.Delete(m.cursors, at, at+1)
		}
	}
}

// join takes in the next group of the line if it has a message before an id.
func (m *merge) join(before int64) bool {
	e, ok := m.w.at(&m.w.lists[LineList], m.joined)
	if !ok || e.Key > before {
		return false
	}
	if held := e.group.Hidden; held >= noisyHeld && held*noisyShare > m.w.Count[InFlight] {
		m.noisy = append(m.noisy, cursor{list: &e.group.run})
	} else {
		m.cursors = append(m.cursors, cursor{list: m.w.runInLine(m.joined)})
	}
	m.joined++
	return true
}
