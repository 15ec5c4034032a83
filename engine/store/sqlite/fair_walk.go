package sqlite

import "slices"

const (
	fairHeadsSQL = `SELECT g.head, g.number, d.receives, b.id IS NOT NULL, b.sent
		FROM fair_groups AS g INDEXED BY fair_groups_head CROSS JOIN deliveries AS d ON d.id = g.head LEFT JOIN moved AS b ON b.id = g.head
		WHERE g.queue = ? AND g.head > ? ORDER BY g.head LIMIT ?`
	fairLateSQL = `SELECT g.late_head, g.number, d.receives, b.id IS NOT NULL, b.sent
		FROM fair_groups AS g INDEXED BY fair_groups_late CROSS JOIN deliveries AS d ON d.id = g.late_head LEFT JOIN moved AS b ON b.id = g.late_head
		WHERE g.queue = ? AND g.late_head > ? ORDER BY g.late_head LIMIT ?`
	fairMembersSQL = `SELECT d.id, d.grp, d.receives, b.id IS NOT NULL, b.sent
		FROM deliveries AS d INDEXED BY deliveries_grouped LEFT JOIN moved AS b ON b.id = d.id
		WHERE d.grp = ? AND d.state = ? AND d.id > ? ORDER BY d.id LIMIT ?`
)

// groupWalk is a walk through the visible messages of groups, oldest first. It
// reads the heads, and a group's next message once the previous one is taken.
// The rows of the groups must be up to date: it misses a group whose head has
// expired.
type groupWalk struct {
	walk
	// heads goes through the heads of all groups; those of groups in skip do not
	// count.
	heads walk
	skip  []int64
	// begun holds the walks of groups whose head was taken, sorted by their next
	// message. last is the walk of the most recently read group.
	begun []walk
	last  walk
	// one is the backing array of waiting.
	one [1]candidate
}

// walkGroups starts a walk through all groups but those in skip. It expects to
// take n messages.
func (q standard) walkGroups(t *tx, of class, n int64, skip []int64) *walk {
	g := &groupWalk{skip: skip}
	g.heads = walk{t: t, q: q.queue, class: of, read: readHeads, after: q.watermark, chunk: n + 1 + int64(len(skip))}
	g.walk = walk{t: t, q: q.queue, class: of, read: readGroups, groups: g, below: t.w.nextID, ended: q.groups == 0 || q.count[of] == 0}
	return &g.walk
}

// walkOnly starts a walk through some groups.
func (q standard) walkOnly(t *tx, of class, groups []int64) *walk {
	g := &groupWalk{heads: walk{ended: true}}
	g.walk = walk{t: t, q: q.queue, class: of, groups: g, below: t.w.nextID, ended: q.count[of] == 0}
	g.read = func(w *walk) error {
		for _, number := range groups {
			if err := g.begin(w.members(number, q.watermark)); err != nil {
				return err
			}
		}
		w.read = readGroups
		return nil
	}
	return &g.walk
}

// readGroups reads the next message of all groups.
func readGroups(w *walk) error {
	g := w.groups
	if g.last.group != 0 {
		if err := g.begin(g.last); err != nil {
			return err
		}
		g.last = walk{}
	}
	g.heads.below = w.below
	head, ok, err := g.heads.peek()
	for ok && slices.Contains(g.skip, head.group) {
		g.heads.take()
		head, ok, err = g.heads.peek()
	}
	switch {
	case err != nil:
		return err
	case ok && (len(g.begun) == 0 || head.id < g.begun[0].waiting[0].id):
		g.heads.take()
		w.waiting = append(g.one[:0], head)
		g.last = w.members(head.group, head.id)
	case len(g.begun) > 0:
		g.last = g.begun[0]
		g.begun = g.begun[1:]
		w.waiting = append(g.one[:0], g.last.waiting[0])
		g.last.take()
	default:
		w.ended = true
	}
	return nil
}

// begin puts a walk through a group in its place among those begun, if it has a message.
func (g *groupWalk) begin(w walk) error {
	for len(w.waiting) == 0 {
		if w.ended {
			return nil
		}
		if err := readMembers(&w); err != nil { // peek would make w escape to the heap
			return err
		}
	}
	i, _ := slices.BinarySearchFunc(g.begun, w.waiting[0].id, func(b walk, id int64) int { return int(b.waiting[0].id - id) })
	g.begun = slices.Insert(g.begun, i, w)
	return nil
}

// members returns a walk through a group's messages after an id. It starts with
// a small chunk, because most groups supply only one message.
func (w *walk) members(group, after int64) walk {
	return walk{t: w.t, q: w.q, class: w.class, group: group, after: after, below: w.below, chunk: 2}
}

func readMembers(w *walk) error {
	more := 2 * w.chunk
	err := w.fetch(w.t.w.fairMembers, w.group, int64(w.class), w.after, w.size())
	w.chunk = more
	return err
}

func readHeads(w *walk) error {
	heads := w.t.w.fairHeads
	if w.class == late {
		heads = w.t.w.fairLate
	}
	return w.fetch(heads, w.q.epoch, w.after, w.size())
}
