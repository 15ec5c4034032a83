package rules

// group is a message group in a window. It is there before its row is read, to hold the
// members that the window has.
type group struct {
	Group
	run                             list
	asked, loaded, dirty, disturbed bool
}

func (g *group) entry() entry { return entry{Position: Position{Key: g.Turn}, group: g} }

func (w *Window) groupSlot(key Key) *group {
	g := w.groups[key]
	if g == nil {
		g = &group{Group: Group{Key: key}}
		g.run = (list{kind: FairList, key: key, Extent: &g.Members})
		if w.fifo() {
			g.run.kind = RunList
		}
		put(&w.groups, key, g)
	}
	return g
}

// group returns a group with its row.
func (w *Window) group(key Key) *group {
	g := w.groupSlot(key)
	if !g.loaded {
		var as asks
		as.group(w, key)
		as.read()
	}
	return g
}

func (w *Window) adoptGroup(row Group) {
	g := w.groupSlot(row.Key)
	if g.loaded {
		return
	}
	g.Group = row
	g.loaded = true
	g.run.unread = Position{Key: row.Members.Floor}
	if g.Turn != 0 {
		w.lists[LineList].hold(g.entry())
	}
}

// countInGroup is the part of count for the group of a message.
func (w *Window) countInGroup(m *Message, n int64) {
	g := w.group(m.Group)
	if m.Place == InFlight || w.fifo() && (m.Place == Delayed || m.Aside) {
		g.Hidden += n
	}
	if !g.dirty {
		g.dirty = true
		w.tx.groups = append(w.tx.groups, g)
	}
	// A message appended behind others does not change the group's place in line.
	behind := n > 0 && m.ID == w.LastID && g.Members.Size > 0
	if (w.fifo() || m.Place == Ready) && !behind && !g.disturbed {
		g.disturbed = true
		w.tx.disturbed = append(w.tx.disturbed, g)
	}
}

// reline recomputes the place in line of each changed group. Every call ends
// with it.
func (w *Window) reline() {
	var as asks
	for _, g := range w.tx.disturbed {
		if !w.fifo() || g.mixed() {
			as.first(w, &g.run, 1, 0)
		}
	}
	as.read()
	for _, g := range w.tx.disturbed {
		g.disturbed = false
		switch {
		case !w.fifo():
			head, _ := w.at(&g.run, 0)
			w.setTurn(g, head.Key)
		case !w.available(g):
			w.setTurn(g, 0)
		case g.Turn == 0:
			w.LastTurn++
			w.setTurn(g, w.LastTurn)
			w.tx.report.Ready++
		}
	}
	w.tx.disturbed = w.tx.disturbed[:0]
}

// mixed reports whether a FIFO group has both hidden and visible messages.
func (g *group) mixed() bool { return g.Hidden > 0 && g.Hidden < g.Members.Size }

// available reports whether the first message of a FIFO group is visible and on no shelf.
func (w *Window) available(g *group) bool {
	if g.mixed() {
		head := w.head(g)
		return !head.Place.Hidden() && !head.Aside
	}
	return g.Hidden < g.Members.Size
}

// head returns the first member of a group that has one.
func (w *Window) head(g *group) *Message {
	e, ok := w.at(&g.run, 0)
	if !ok {
		Check(ErrMissing)
	}
	return e.message
}

func (w *Window) setTurn(g *group, turn int64) {
	if g.Turn != 0 {
		w.lists[LineList].remove(g.entry())
	}
	g.Turn = turn
	if turn != 0 {
		w.lists[LineList].add(g.entry())
	}
}
