package sqlite

import "queues/engine/store/sqlite/internal/sqlitedb"

const (
	lineSQL = `SELECT number, state, head, turn FROM groups INDEXED BY groups_line
		WHERE queue = ? AND state = 1 AND turn > ? ORDER BY turn LIMIT ?`
	lineHeadsSQL = `SELECT g.number, g.state, g.head, g.turn, coalesce(d.receives, 0) >= ?5, g.head <= ?4 AND NOT EXISTS (
			SELECT 1 FROM messages AS m INDEXED BY messages_group WHERE m.grp = g.number AND m.id > ?4)
		FROM groups AS g INDEXED BY groups_line LEFT JOIN deliveries AS d ON d.id = g.head
		WHERE g.queue = ?1 AND g.state = 1 AND g.turn > ?2 ORDER BY g.turn LIMIT ?3`
	runOfGroupSQL = `SELECT m.id, d.state, d.receives FROM messages AS m INDEXED BY messages_group LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.grp = ? AND m.id > ? ORDER BY m.id LIMIT ?`
)

// search is a receive's scan of the line of a FIFO queue. From each group it
// takes the messages that can be received in order, until there is no room for
// more. It looks one receivable message ahead, to know whether there are more.
type search struct {
	t *tx
	q *fifo
	c *claim
	// room is how many messages the receive may still take.
	room int64
	// stays is true when the receive hides nothing. Then the groups stay in line, and
	// the next message of a group that it took from could be received too.
	stays bool

	messages []candidate
	runs     []groupRun
	// more is true if the receive is full and a receivable message remains.
	// unfinished is true if too many groups had nothing. Either ends the search.
	more, unfinished bool

	// heads is true once a group had to be skipped. There may be very many like it, so
	// from then on the line is read together with the heads, many groups at once.
	heads bool
	// skipped is how many groups were skipped, and corrected how many were in line that
	// should not be.
	skipped, corrected int
	// passed is how many groups it has set aside.
	passed int
}

// groupRun is a group of which messages were taken, and the first of them.
type groupRun struct {
	group group
	first int64
}

// along searches the line, starting after turn.
func (s *search) along(turn int64) error {
	for {
		line, last, err := s.read(turn)
		if err != nil {
			return err
		}
		heads := s.heads
		for _, g := range line {
			turn = g.turn
			if err := s.visit(g); err != nil || s.more || s.unfinished {
				return err
			}
			if s.heads != heads {
				last = false // reread the rest with its heads
				break
			}
		}
		if last {
			return nil
		}
	}
}

// read returns the next groups in line, and whether they are the last.
func (s *search) read(turn int64) (line []place, last bool, err error) {
	if s.heads {
		line, err = s.q.readLineHeads(s.t, s.q.line.resume(turn), lookRows)
		return line, len(line) < lookRows, err
	}
	limit := min(s.room, 100) + 1
	line, err = s.q.readLine(s.t, turn, limit)
	return line, int64(len(line)) < limit, err
}

// visit takes messages from a group. It skips one whose messages have all
// expired, or whose head is a dead letter that this transaction cannot move any
// more. Any other that has nothing to receive should not be in line, and is
// corrected.
func (s *search) visit(g place) error {
	if g.overLimit && !s.c.noRedrive || g.empty {
		s.skip(g.turn)
		return nil
	}
	before := len(s.messages)
	passed := s.passed
	blocked, err := s.take(g.group)
	switch {
	case err != nil:
		return err
	case len(s.messages) > before:
		s.runs = append(s.runs, groupRun{g.group, s.messages[before].id})
	case s.more:
	case s.passed > passed:
		s.unfinished = s.passed == asideRows
	case blocked || g.head <= s.q.watermark:
		blocked = true
		s.skip(g.turn)
	default:
		s.corrected++
		s.unfinished = s.corrected >= stepRows
		return s.q.correct(s.t, g.number)
	}
	s.heads = s.heads || blocked
	return nil
}

// skip notes that nothing can be received from the group at a turn, for later
// receives too. All others before it leave their place: the receive takes from them,
// or they are corrected.
func (s *search) skip(turn int64) {
	s.skipped++
	s.unfinished = s.skipped >= stepRows
	if s.c.selfFrom == 0 { // otherwise a group with a self-moved message stays in line
		s.q.line.skip(turn)
	}
}

// take takes the first messages of a group, up to one that is not visible or not
// readable. It moves the dead letters that it meets. If it cannot, it stops and sets
// blocked. It sets the group aside if nothing comes before an unreadable message.
func (s *search) take(g group) (blocked bool, err error) {
	after := s.q.watermark
	before := len(s.messages)
	ended := false
	for !ended {
		limit := max(s.room, 1)
		if s.stays {
			limit = s.room + 1
		}
		var members []candidate
		err := s.t.run(s.t.w.runOfGroup, func(row sqlitedb.Row) error {
			m := candidate{id: row.Int(0), receives: row.Int(2), moved: s.q.moved > 0}
			m.class = s.q.classOf(m.id, class(row.Int(1)))
			ended = ended || m.class == inFlight || m.class == delayed || s.c.selfFrom > 0 && m.id >= s.c.selfFrom
			if !ended {
				members = append(members, m)
			}
			return nil
		}, g.number, after, limit)
		if err != nil {
			return false, err
		}
		ended = ended || int64(len(members)) < limit
		for _, m := range members {
			after = m.id
			key, err := s.c.missingKey(s.t, m.id)
			stops := key != 0 && !s.overLimit(m)
			switch {
			case err != nil || stops && len(s.messages) > before:
				return false, err
			case stops:
				s.passed++
				return false, s.q.setAside(s.t, g.number, m, key)
			case s.room == 0:
				s.more = true
				return false, nil
			}
			leaves, blocked, err := s.judge(m)
			if err != nil || blocked {
				return blocked, err
			}
			if !leaves {
				s.messages = append(s.messages, m)
				s.room--
			}
		}
		ended = ended || s.room == 0 && !s.stays
	}
	return false, nil
}

// overLimit reports whether a message is a dead letter.
func (s *search) overLimit(m candidate) bool {
	if s.c.noRedrive {
		return false
	}
	return s.q.target(s.t) != nil && m.class == again && m.receives >= int64(max(1, s.q.snapshot.Redrive.MaxReceives))
}

// judge moves a message that is a dead letter; blocked is true when the transaction
// moves no more.
func (s *search) judge(m candidate) (leaves, blocked bool, err error) {
	if !s.overLimit(m) {
		return false, false, nil
	}
	q := s.q
	to := s.q.target(s.t)
	if s.c.movesNone || !s.t.mayMove(q.queue) {
		q.leaveDeadLetters(s.t)
		return false, true, nil
	}
	if to == q.queue && s.c.selfFrom == 0 {
		s.c.selfFrom = s.t.w.nextID
	}
	return true, false, q.deadLetter(s.t, to, m)
}

// place is a group at its turn in the line.
type place struct {
	group
	turn int64
	// overLimit is true when the head is a dead letter, and empty when all messages
	// have expired. Both are false if not asked for.
	overLimit, empty bool
}

// readLine returns up to limit groups in line after a turn.
func (q *fifo) readLine(t *tx, turn, limit int64) (line []place, err error) {
	err = t.run(t.w.line, func(r sqlitedb.Row) error {
		g := place{turn: r.Int(3)}
		err := g.take(r)
		line = append(line, g)
		return err
	}, q.epoch, turn, limit)
	return line, err
}

// readLineHeads is like readLine but also sets overLimit and empty.
func (q *fifo) readLineHeads(t *tx, turn, limit int64) (line []place, err error) {
	maxReceives := int64(never)
	if q.target(t) != nil {
		maxReceives = int64(max(1, q.snapshot.Redrive.MaxReceives))
	}
	err = t.run(t.w.lineHeads, func(r sqlitedb.Row) error {
		g := place{turn: r.Int(3), empty: r.Int(5) != 0}
		err := g.take(r)
		g.overLimit = r.Int(4) != 0 && g.head > q.watermark
		line = append(line, g)
		return err
	}, q.epoch, turn, limit, q.watermark, maxReceives)
	return line, err
}
