package rules

import (
	"slices"
	"sort"
)

// merge scans several lists of a standard queue as one list, in ascending order of message ID. Only the
// messages of flooding groups leave that order; see [State.floods].
type merge struct {
	q *Queue
	// unread holds the cursors that have yet to find their next message. sorted holds the other cursors,
	// ordered by the ID of their next message.
	unread []cursor
	sorted []cursor
	// If withReadyGroups is set, each quiet group joins the merge when its first message is next. joined counts
	// the ready groups examined so far, and noisy collects the groups that were left out.
	withReadyGroups bool
	joined          int
	noisy           []cursor
	// floodTurns is how many more messages of flooding groups keep their place. flooding then collects the cursors of
	// these groups, ordered like sorted.
	floodTurns int
	flooding   []cursor
	// horizon is the lowest ID at which a list exhausted the read budget, or Never. The merge stops there.
	horizon ID
}

// cursor is a merge's position in one list.
type cursor struct {
	list  *list
	index int
	head  *Message
	class groupClass
	// floods is true for the list of a flooding group.
	floods bool
}

// groupClass selects the messages of quiet groups, of noisy groups or of both. To bound the search, all messages
// after the first maxScan in a list count as noisy.
type groupClass uint8

const (
	allGroups groupClass = iota
	quietGroups
	noisyGroups
)

// addParked adds to the merge the messages that earlier receives set aside because they could not be
// decrypted. It includes only messages with the given place and group class whose data key is not in
// unreadable.
func (m *merge) addParked(place Place, class groupClass, unreadable dataKeys) {
	for _, parked := range m.q.rows.parked {
		if parked.Place == place && !unreadable.has(parked.DataKey) {
			m.unread = append(m.unread, cursor{list: &parked.list, class: class})
		}
	}
}

// walk visits the merged messages in order, and reports whether it reached the end of all lists.
func (m *merge) walk(visit visitor) bool {
	m.horizon = Never
	for {
		m.sort()
		next := m.horizon
		if len(m.sorted) > 0 {
			next = min(next, m.sorted[0].head.ID)
		}

		if m.withReadyGroups && m.joinGroup(next) {
			continue
		}
		if next == m.horizon {
			return m.walkFloods(visit) && m.horizon == Never
		}

		if c := m.pop(0); !m.yields(c) && !m.advance(c, visit) {
			return false
		}
	}
}

// pop removes a cursor from m.sorted.
func (m *merge) pop(i int) cursor {
	c := m.sorted[i]
	m.sorted = slices.Delete(m.sorted, i, i+1)
	return c
}

// advance visits a cursor's message, and moves the cursor on. It returns false if the visitor stops the scan.
func (m *merge) advance(c cursor, visit visitor) bool {
	action := visit(c.head)
	if action == continueScan {
		c.index++
		c.head = nil
		m.unread = append(m.unread, c)
	}
	return action != stopScan
}

// sort finds the next message of each unread cursor and inserts the cursor into m.sorted. It drops
// exhausted cursors.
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

// seek sets c.head to the next message in the cursor's list that has the cursor's group class, if any. If
// the transaction may read no more rows, it instead lowers m.horizon, the ID at which the merge must stop.
func (m *merge) seek(c *cursor) {
	for ; c.class != quietGroups || c.index < maxScan; c.index++ {
		if !m.q.rows.loadThrough(c.list, c.index, withinSearchBudget) {
			m.horizon = min(m.horizon, ID(c.list.unread.Key))
			break
		}

		loaded := c.list.loadedPrefix()
		if c.index >= len(loaded) {
			break
		}
		if c.class == allGroups || c.class == m.classOf(loaded, c.index) {
			c.head = loaded[c.index].message
			break
		}
	}
}

// classOf returns whether the message in entries[i] belongs to a noisy or a quiet group of a fair queue.
// Entries from index maxScan on count as noisy. If it must read the entry's group, it also prefetches the
// groups of the following entries.
func (m *merge) classOf(entries []entry, i int) groupClass {
	rows := &m.q.rows
	key := entries[i].message.Group
	switch {
	case i >= maxScan:
		return noisyGroups
	case key == Key{} || rows.state.Count[InFlight] < noisyInFlight:
		return quietGroups
	}

	if !rows.groupSlot(key).loaded {
		var qs queries
		for _, e := range entries[i:] {
			qs.group(rows, e.message.Group)
		}
		qs.read()
	}

	if rows.state.isNoisy(&rows.group(key).Group) {
		return noisyGroups
	}
	return quietGroups
}

// joinGroup adds the next group that has visible messages to the merge, or defers it to m.noisy if it has
// too many messages in flight. It returns false if no group is left or the group's first message ID is
// greater than the ID before.
func (m *merge) joinGroup(before ID) bool {
	w := &m.q.rows
	e, ok := w.at(&w.lists[ReadyGroupList], m.joined)
	if !ok || ID(e.Key) > before {
		return false
	}

	if w.state.isNoisy(&e.group.Group) {
		m.noisy = append(m.noisy, cursor{list: &e.group.members})
	} else {
		m.unread = append(m.unread, cursor{list: readyGroups{m.q}.members(m.joined), floods: w.state.floods(&e.group.Group)})
	}
	m.joined++
	return true
}
