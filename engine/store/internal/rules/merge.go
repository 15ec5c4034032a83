package rules

import (
	"slices"
	"sort"
)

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
	side side
}

// side chooses messages of a list that mixes quiet and noisy groups. Far back in the list
// all count as noisy, which bounds the search.
type side uint8

const (
	bothSides side = iota
	quietSide
	noisySide
)

// withShelves adds the readable shelves of a place.
func (m *merge) withShelves(p Place, of side, unreadable keys) *merge {
	for _, s := range m.w.shelves {
		if s.Place == p && !unreadable.has(s.Key) {
			m.cursors = append(m.cursors, cursor{list: &s.list, side: of})
		}
	}
	return m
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
			m.cursors = append(m.cursors, cursor{list: c.list, next: c.next + 1, side: c.side})
		}
	}
	return false
}

// sort moves the cursors into sorted. It returns false if a search gives up.
func (m *merge) sort() bool {
	for _, c := range m.cursors {
		if !m.w.seek(&c) {
			return false
		}
		if c.head != nil {
			i := sort.Search(len(m.sorted), func(i int) bool { return m.sorted[i].head.ID > c.head.ID })
			m.sorted = slices.Insert(m.sorted, i, c)
		}
	}
	m.cursors = m.cursors[:0]
	return true
}

// seek finds the next message of a cursor, if it has one. It returns false if it gives up.
func (w *Window) seek(c *cursor) bool {
	for ; c.side != quietSide || c.next < maxStep; c.next++ {
		if !w.reach(c.list, c.next, true) {
			return false
		}
		known := c.list.known()
		if c.next >= len(known) {
			break
		}
		if c.side == bothSides || (c.side == noisySide) == (c.next >= maxStep || w.noisy(known[c.next:])) {
			c.head = known[c.next].message
			break
		}
	}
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
