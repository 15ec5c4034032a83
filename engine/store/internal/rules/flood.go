package rules

// Few consumers never hold enough messages to make a group noisy, so fair queues also look at the backlog. A group
// floods the queue if it has at least floodBacklog ready messages, and more than 1/floodShare of the visible messages.
// At most nine groups can therefore flood a queue, which bounds what a receive passes over.
const (
	floodBacklog = 100
	floodShare   = 10
	// floodTurn is the number of deliveries among which one ignores floods, so that they never starve.
	floodTurn = 10
)

// floods reports whether a standard queue's group has so many messages waiting that other groups are served first.
func (s *State) floods(g *Group) bool {
	othersWait := g.Members.Size < s.Count[Fresh]+s.Count[Ready]
	return othersWait && g.Members.Size >= floodBacklog && g.Members.Size*floodShare > s.visible()
}

// deliveries returns how many deliveries the queue has made, including this transaction's.
func (q *Queue) deliveries() int64 { return q.State.Ledger.Totals.Received + q.totals.Received }

// floodTurns returns how many of the next n deliveries ignore floods. It counts deliveries instead of receives, so
// that a flood's share does not depend on the sizes of the batches.
func (q *Queue) floodTurns(n int) int {
	return (int(q.deliveries()%floodTurn) + n) / floodTurn
}

// yields reports whether a cursor must wait for [merge.walkFloods], and sets it aside if so. Otherwise the cursor of a
// flooding group uses up one of the merge's turns.
func (m *merge) yields(c cursor) bool {
	if !c.floods {
		return false
	}
	if m.floodTurns > 0 {
		m.floodTurns--
		return false
	}

	m.flooding = append(m.flooding, c)
	return true
}

// walkFloods visits the messages of the flooding groups, and returns false if the visitor stops the scan. The groups
// alternate, so that a burst does not wait for the whole of an older flood.
func (m *merge) walkFloods(visit visitor) bool {
	m.sorted = m.flooding
	for n := m.q.deliveries(); len(m.sorted) > 0; n++ {
		c := m.pop(int(n % int64(len(m.sorted))))
		if !m.advance(c, visit) {
			return false
		}
		m.sort()
	}
	return true
}
