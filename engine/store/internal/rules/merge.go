package rules

import (
	"slices"
	"sort"
)

// merge walks several lists of a standard queue together, the lowest id first.
type merge struct {
	q *Queue
	// The cursors in unread have not found their next message yet. Those in sorted have,
	// and are ordered by its id.
	unread, sorted []cursor
	// With withLine, each quiet group joins when its first message is next. joined counts
	// the groups of the line that were looked at, and noisy has those that did not join.
	withLine bool
	joined   int
	noisy    []cursor
	// horizon is the lowest id at which a search has given up; Never for none.
	horizon ID
}

// cursor is a merge's place in one list.
type cursor struct {
	list  *list
	index int
	head  *Message
	side  side
}

// side chooses among the messages of a list that mixes quiet and noisy groups. Far back in
// the list all count as noisy, which bounds the search.
type side uint8

const (
	bothSides side = iota
	quietSide
	noisySide
)

// addParked adds the readable lists of parked messages of a place.
func (m *merge) addParked(place Place, of side, unreadable dataKeys) {
	for _, parked := range m.q.rows.parked {
		if parked.Place == place && !unreadable.has(parked.DataKey) {
			m.unread = append(m.unread, cursor{list: &parked.list, side: of})
		}
	}
}

// walk visits the messages, and reports whether it has reached the end.
func (m *merge) walk(visit visitor) bool {
	m.horizon = Never
	for {
		m.sort()
		next := m.horizon
		if len(m.sorted) > 0 {
			next = min(next, m.sorted[0].head.ID)
		}
		if m.withLine && m.joinGroup(next) {
			continue
		}
		if next == m.horizon {
			return m.horizon == Never
		}
		c := m.sorted[0]
		m.sorted = slices.Delete(m.sorted, 0, 1)
		switch visit(c.head) {
		case stop:
			return false
		case goOn:
			m.unread = append(m.unread, cursor{list: c.list, index: c.index + 1, side: c.side})
		}
	}
}

// sort moves the unread cursors into sorted.
func (m *merge) sort() {
	for _, c := range m.unread {
		m.seek(&c)
		if c.head != nil {
			i := sort.Search(len(m.sorted), func(i int) bool { return m.sorted[i].head.ID > c.head.ID })
			m.sorted = slices.Insert(m.sorted, i, c)
		}
	}
	m.unread = m.unread[:0]
}

// seek finds the next message of a cursor, if it has one. If it gives up, it lowers the horizon.
func (m *merge) seek(c *cursor) {
	for ; c.side != quietSide || c.index < maxLook; c.index++ {
		if !m.q.rows.reach(c.list, c.index, true) {
			m.horizon = min(m.horizon, ID(c.list.unread.Key))
			break
		}
		known := c.list.known()
		if c.index >= len(known) {
			break
		}
		if c.side == bothSides || c.side == m.sideOf(known, c.index) {
			c.head = known[c.index].message
			break
		}
	}
}

// sideOf returns the side of entry i. If it must read that entry's group, it also reads
// those of the entries behind it.
func (m *merge) sideOf(entries []entry, i int) side {
	w := &m.q.rows
	key := entries[i].message.Group
	switch {
	case i >= maxLook:
		return noisySide
	case key == Key{} || w.state.Count[InFlight] < noisyInFlight:
		return quietSide
	}
	if !w.groupSlot(key).loaded {
		var qs queries
		for _, e := range entries[i:] {
			qs.group(w, e.message.Group)
		}
		qs.read()
	}
	if w.state.isNoisy(&w.group(key).Group) {
		return noisySide
	}
	return quietSide
}

// joinGroup looks at the next group in line if its first message is before an id.
func (m *merge) joinGroup(before ID) bool {
	w := &m.q.rows
	e, ok := w.at(&w.lists[LineList], m.joined)
	if !ok || ID(e.Key) > before {
		return false
	}
	if w.state.isNoisy(&e.group.Group) {
		m.noisy = append(m.noisy, cursor{list: &e.group.members})
	} else {
		m.unread = append(m.unread, cursor{list: line{m.q}.members(m.joined)})
	}
	m.joined++
	return true
}
