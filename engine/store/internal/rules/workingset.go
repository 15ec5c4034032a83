package rules

// workingSet has the rows of one queue that are in memory, and reads more on demand. Its
// rows are newer than those in the database.
type workingSet struct {
	state *State
	fifo  bool

	messages map[ID]*Message
	groups   map[Key]*group
	lists    [queueLists]list
	parked   []*parkedList
	// contentBytes is the size of the contents and last errors in memory.
	contentBytes int

	// The rest lasts until the commit. now is the transaction's time in this queue.
	tx              *Tx
	now             Time
	changedMessages []*Message
	changedGroups   []*group
	absent          map[ID]bool
	memos           memos
}

// group is a message group in memory. It is there before its row is read, to hold the
// members that are in memory.
type group struct {
	Group
	members                  list
	queried, loaded, changed bool
	// misplaced is true while it may need another position in line. moved is true once it has one.
	misplaced, moved bool
}

func (g *group) entry() entry { return entry{SortKey: SortKey{Key: g.Position}, group: g} }

// clear forgets all rows.
func (w *workingSet) clear() {
	w.messages = nil
	w.groups = nil
	w.contentBytes = 0
	for kind := range queueLists {
		w.lists[kind] = newList(kind, kind.listKey(), &w.state.Lists[kind])
	}
	w.parked = nil
	for p, extent := range w.state.Parkings {
		w.addParkedList(p, extent)
	}
}

// inAllLists does an operation in every list that has a message.
func (w *workingSet) inAllLists(op func(*list, entry), m *Message) {
	w.lists[AllList].apply(op, m)
	if m.IsAged() {
		w.lists[AgedList].apply(op, m)
	}
	if w.fifo {
		w.groupSlot(m.Group).members.apply(op, m)
	}
	w.placeList(m).apply(op, m)
}

// placeList returns the list that a message is in because of its place; nil for none.
func (w *workingSet) placeList(m *Message) *list {
	switch {
	case m.Place.Hidden():
		return &w.lists[DueList]
	case m.Parked:
		return w.parkedList(m.Parking())
	case w.fifo:
		return nil
	case m.Place == Fresh:
		return &w.lists[FreshList]
	case m.Place == Late:
		return &w.lists[LateList]
	case m.Group == Key{}:
		return &w.lists[ReadyList]
	}
	return &w.groupSlot(m.Group).members
}

// firstID returns an id that no message is below; Never without messages.
func (w *workingSet) firstID() ID { return ID(w.lists[AllList].floor()) }

// firstDue returns a time before which no hidden message is due; Never without one.
func (w *workingSet) firstDue() Time { return Time(w.lists[DueList].floor()) }

// groupSlot returns a group, whose row may not be loaded.
func (w *workingSet) groupSlot(key Key) *group {
	g := w.groups[key]
	if g != nil {
		return g
	}
	kind := FairList
	if w.fifo {
		kind = GroupList
	}
	g = &group{Group: Group{Key: key}}
	g.members = newList(kind, key, &g.Members)
	put(&w.groups, key, g)
	return g
}

// group returns a group with its row.
func (w *workingSet) group(key Key) *group {
	g := w.groupSlot(key)
	if !g.loaded {
		var qs queries
		qs.group(w, key)
		qs.read()
	}
	return g
}

// take puts the answer to a query into memory.
func (w *workingSet) take(q *Query) {
	var last SortKey
	for i, row := range q.Messages {
		last = q.Kind.sortKey(row)
		q.Messages[i] = w.takeMessage(row)
	}
	for _, row := range q.Groups {
		last = SortKey{Key: row.Position}
		w.takeGroup(row)
	}
	found := int64(len(q.Messages) + len(q.Groups))
	switch {
	case q.list != nil && found < q.Limit:
		q.list.unread = SortKey{Key: Never}
	case q.list != nil && last.compare(q.list.unread) >= 0:
		q.list.unread = last.successor()
	case q.Kind == OneMemo:
		put(&w.memos.known, q.Key, q.Memo)
	case found > 0:
	case q.Kind == OneGroup:
		w.takeGroup(Group{Key: q.Key})
	case q.Kind == OneMessage && w.messages[ID(q.From.Key)] != nil:
		Abort(ErrMissing)
	case q.Kind == OneMessage:
		put(&w.absent, ID(q.From.Key), true)
	}
}

// takeMessage returns the message in memory that stands for a row.
func (w *workingSet) takeMessage(row *Message) *Message {
	m := w.messages[row.ID]
	switch {
	case m == nil:
		m = row
		m.stored = m.Delivery
		put(&w.messages, m.ID, m)
		w.inAllLists((*list).load, m)
		w.contentBytes += len(m.lastError())
	case m.Meta == nil:
		m.Meta = row.Meta
		m.Body = row.Body
	default:
		return m
	}
	w.contentBytes += len(m.Meta) + len(m.Body)
	return m
}

func (w *workingSet) takeGroup(row Group) {
	g := w.groupSlot(row.Key)
	if g.loaded {
		return
	}
	g.Group = row
	g.loaded = true
	g.members.unread = SortKey{Key: row.Members.Floor}
	if g.Position != 0 {
		w.lists[LineList].load(g.entry())
	}
}

// message returns a message that has not left the queue; nil for none.
func (w *workingSet) message(id ID) *Message {
	var qs queries
	qs.message(w, id)
	qs.read()
	if m := w.messages[id]; m != nil && !m.gone {
		return m
	}
	return nil
}

// at returns entry i of a list. It returns false only if the list is shorter.
func (w *workingSet) at(l *list, i int) (entry, bool) {
	w.reach(l, i, false)
	if known := l.known(); i < len(known) {
		return known[i], true
	}
	return entry{}, false
}

// reach reads until entry i of a list or its end is known. A bounded search returns false
// when it gives up: see maxSearched.
func (w *workingSet) reach(l *list, i int, bounded bool) bool {
	rows := 4 + 3*i
	counted := false // the first read is free
	for i >= len(l.known()) && !l.complete() {
		if counted && w.tx.searched >= maxSearched {
			return false
		}
		var qs queries
		q := qs.next(w, l, rows, 0)
		qs.read()
		if counted {
			w.tx.searched += len(q.Messages)
		}
		rows = min(4*rows, maxRead)
		counted = bounded
	}
	return true
}

// leading returns up to n messages from the start of a list, while they pass a test.
func (w *workingSet) leading(l *list, n int, pass func(*Message) bool) (found []*Message) {
	for i := range n {
		e, ok := w.at(l, i)
		if !ok || !pass(e.message) {
			break
		}
		found = append(found, e.message)
	}
	return found
}

// head returns the first member of a group that has one.
func (w *workingSet) head(g *group) *Message {
	e, ok := w.at(&g.members, 0)
	if !ok {
		Abort(ErrMissing)
	}
	return e.message
}

// page reads up to n committed messages of a list from an id on, also those that have left
// the queue since. It is empty only at the end.
func (w *workingSet) page(kind QueryKind, key Key, from ID, n int) []*Message {
	var qs queries
	start := SortKey{Key: int64(from)}
	if kind == NewestList {
		start.ID = w.firstID()
	}
	q := qs.add(w, Query{Kind: kind, Key: key, From: start, Limit: w.tx.Limits.rows(n)})
	qs.read()
	return q.Messages
}

// loadGroups reads the groups of messages that are about to change, in one round trip.
func (w *workingSet) loadGroups(messages []*Message) {
	var qs queries
	for _, m := range messages {
		qs.group(w, m.Group)
	}
	qs.read()
}

// loadGroupHeads also reads the first members of these groups, on a FIFO queue.
func (w *workingSet) loadGroupHeads(messages []*Message) {
	w.loadGroups(messages)
	if !w.fifo {
		return
	}
	count := make(map[Key]int)
	for _, m := range messages {
		count[m.Group]++
	}
	var qs queries
	for key, n := range count {
		qs.first(w, &w.group(key).members, n+1, 0)
	}
	qs.read()
}

// loadContents reads the contents of messages in one round trip.
func (w *workingSet) loadContents(messages ...*Message) {
	var qs queries
	for _, m := range messages {
		qs.content(w, m)
	}
	qs.read()
}

func (w *workingSet) unloadContent(m *Message) {
	w.contentBytes -= len(m.Meta) + len(m.Body)
	m.Meta = nil
	m.Body = ""
}

// unload takes a committed message out of memory.
func (w *workingSet) unload(m *Message) {
	w.inAllLists((*list).unload, m)
	w.forget(m)
}

// forget is unload for a message that is in no list.
func (w *workingSet) forget(m *Message) {
	w.unloadContent(m)
	w.contentBytes -= len(m.lastError())
	delete(w.messages, m.ID)
}

// markChanged makes the commit look at a message's rows.
func (w *workingSet) markChanged(m *Message) {
	if !m.changed {
		m.changed = true
		w.changedMessages = append(w.changedMessages, m)
	}
}

// setLastError replaces the last error of a message, unless the text is empty.
func (w *workingSet) setLastError(m *Message, text string) {
	if text == "" {
		return
	}
	w.contentBytes += len(text) - len(m.lastError())
	var origin Origin
	if m.Origin != nil {
		origin = *m.Origin
	}
	origin.LastError = text
	m.Origin = &origin
	m.originChanged = true
	w.markChanged(m)
}

// weight returns about how many bytes of memory the queue holds.
func (w *workingSet) weight() int {
	const (
		queueBytes = 2500
		rowBytes   = 320
	)
	return queueBytes + rowBytes*(len(w.messages)+len(w.groups)) + w.contentBytes
}

// shrink unloads the newest messages, which are needed last. If that is not enough, or
// mostly groups are left, it forgets all rows.
func (w *workingSet) shrink(weight int) {
	entries := &w.lists[AllList].entries
	for entries.len() > 0 && w.weight() > weight {
		newest := entries.all()[entries.len()-1].message
		if newest.Place == InFlight {
			break
		}
		w.unload(newest)
	}
	if w.weight() > weight || len(w.groups) > 2*len(w.messages) {
		w.clear()
	}
}
