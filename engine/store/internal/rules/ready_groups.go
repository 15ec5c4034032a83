package rules

import "queues/engine"

// readyGroups maintains the ready-group list, which holds the message groups that have a receivable message, in
// the order in which receives serve them.
//
// On a FIFO queue a group joins at the end when its first message becomes visible. On a
// standard queue its position is the ID of its first ready message.
type readyGroups struct{ q *Queue }

// roleInGroup reports whether a message is in its group's list of members, and whether it counts in [Group].Hidden.
func (m *Message) roleInGroup(kind engine.Kind) (isMember, isHidden bool) {
	if kind == engine.FIFO {
		return true, m.Place.Hidden() || m.Parked
	}
	return m.Place == Ready, m.Place == InFlight
}

// count adds a message to its group's counters (n = 1) or subtracts it (n = -1). If that can affect the
// group's position, it marks the group for the next update.
func (r readyGroups) count(m *Message, n int64) {
	q := r.q
	g := q.rows.group(m.Group)
	isMember, isHidden := m.roleInGroup(q.Kind)
	if isHidden {
		g.Hidden += n
	}

	if !g.changed {
		g.changed = true
		q.rows.changedGroups = append(q.rows.changedGroups, g)
	}

	behindOthers := n > 0 && m.ID == q.State.LastID && g.Members.Size > 0
	if isMember && !behindOthers && !g.misplaced {
		g.misplaced = true
		q.misplaced = append(q.misplaced, g)
	}
}

// update adds, moves or removes each changed group in the ready-group list. Every operation that changes
// messages must end by calling it.
func (r readyGroups) update() {
	q := r.q
	var qs queries
	for _, g := range q.misplaced {
		if !q.fifo() || g.mixed() {
			qs.first(&q.rows, &g.members, 1, 0)
		}
	}
	qs.read()

	for _, g := range q.misplaced {
		g.misplaced = false
		if g.members.unconfirmed {
			q.rows.at(&g.members, 0) // advances the floor, and finds the uncounted messages of a group that seems empty
		}

		switch {
		case !q.fifo():
			head, _ := q.rows.at(&g.members, 0)
			r.setPosition(g, head.Key)
		case !r.available(g):
			r.setPosition(g, 0)
		case g.Position == 0:
			q.State.LastPosition++
			r.setPosition(g, q.State.LastPosition)
			q.report.Ready++
		}
	}
	q.misplaced = q.misplaced[:0]
}

// mixed reports whether a FIFO group has both hidden and visible messages.
func (g *group) mixed() bool { return g.Hidden > 0 && g.Hidden < g.Members.Size }

// available reports whether the first message of a FIFO group is visible and has not been set aside
// because of an unusable data key.
func (r readyGroups) available(g *group) bool {
	if g.mixed() {
		head := r.q.rows.head(g)
		return !head.Place.Hidden() && !head.Parked
	}
	return g.Hidden < g.Members.Size
}

// sendToBack removes a changed message's FIFO group from the ready-group list. The next update appends the
// group again if it has a receivable message. On a standard queue, it does nothing.
func (r readyGroups) sendToBack(m *Message) {
	if r.q.fifo() {
		r.setPosition(r.q.rows.group(m.Group), 0)
	}
}

// setPosition moves a group within the ready-group list. Position zero removes it.
func (r readyGroups) setPosition(g *group, position int64) {
	groups := &r.q.rows.lists[ReadyGroupList]
	if g.Position != 0 {
		groups.remove(g.entry())
	}
	g.moved = g.moved || g.Position != position
	g.Position = position
	if position != 0 {
		groups.add(g.entry())
	}
}

// members returns the message list of the i-th ready group. If that list must be read, it also prefetches
// the following groups, so that a long scan needs few round trips.
func (r readyGroups) members(i int) *list {
	w := &r.q.rows
	groups := w.lists[ReadyGroupList].loadedPrefix()
	members := &groups[i].group.members
	if len(members.loadedPrefix()) == 0 {
		var qs queries
		for _, e := range groups[i:min(len(groups), 2*i+4)] {
			qs.first(w, &e.group.members, 2, 0)
		}
		qs.read()
	}
	return members
}

// TallyGroup adds a stored message to its group in groups, and the group to [ReadyGroupList] if it is ready. Like
// [State.Tally], it recomputes a queue from its rows, which must come in order and must not be parked. It returns the
// group's row, which is empty if the message has no group.
func (s *State) TallyGroup(m *Message, kind engine.Kind, groups map[Key]*Group) Group {
	if m.Group == (Key{}) {
		return Group{}
	}

	g := groups[m.Group]
	if g == nil {
		g = &Group{Key: m.Group}
		groups[m.Group] = g
	}

	isMember, isHidden := m.roleInGroup(kind)
	if isHidden {
		g.Hidden++
	}
	if !isMember {
		return *g
	}

	// A group is in the ready-group list if its first member is visible.
	g.Members.Include(int64(m.ID))
	if g.Members.Size == 1 && !isHidden {
		g.Position = int64(m.ID)
		if kind == engine.FIFO {
			s.LastPosition++
			g.Position = s.LastPosition
		}
		s.Lists[ReadyGroupList].Include(g.Position)
	}
	return *g
}
