package rules

// workingSet holds the rows of one queue that are in memory, and reads more on demand. A row in memory
// takes precedence over the stored row, because it may have uncommitted changes.
type workingSet struct {
	state *State
	// stored is the state that the database has.
	stored *State
	fifo   bool

	messages map[ID]*Message
	groups   map[Key]*group
	lists    [queueLists]list
	parked   []*parkedList
	// contentBytes is the size of the contents and last errors in memory.
	contentBytes int

	// The remaining fields are valid for one transaction. now is the transaction's time in this queue.
	tx              *Tx
	now             Time
	changedMessages []*Message
	changedGroups   []*group
	absent          map[ID]bool
	dedup           dedupEntries
}

// group is a message group in memory. It can exist before its row is read, to hold members that are
// already loaded.
type group struct {
	Group
	members list
	queried bool
	loaded  bool
	changed bool
	// misplaced is true while the group's position may need updating. moved is true if this transaction
	// has changed the position.
	misplaced bool
	moved     bool
}

func (g *group) entry() entry { return entry{SortKey: SortKey{Key: g.Position}, group: g} }

// clear evicts all of the queue's cached messages and groups from memory. It does not change stored data.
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

// inAllLists applies op to every list that the message belongs in.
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

// placeList returns the list that tracks a message in its current lifecycle stage, such as the list of
// hidden messages. It returns nil for a visible FIFO message unless m.Parked is set.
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

// firstID returns a lower bound for the queue's message IDs, or Never if the queue is empty.
func (w *workingSet) firstID() ID { return ID(w.lists[AllList].floor()) }

// firstDue returns a lower bound for when the next hidden message becomes visible, or Never if no message
// is hidden.
func (w *workingSet) firstDue() Time { return Time(w.lists[DueList].floor()) }

// groupSlot returns the in-memory group for a key, creating it if necessary. It does not read the group's
// row.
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

// group returns the group for a key, reading its row if necessary.
func (w *workingSet) group(key Key) *group {
	g := w.groupSlot(key)
	if !g.loaded {
		var qs queries
		qs.group(w, key)
		qs.read()
	}
	return g
}

// storeResult merges the result of a query into the working set, and records which rows were found to be absent.
func (w *workingSet) storeResult(query *Query) {
	w.verifyResult(query)

	var last SortKey
	for i, row := range query.Messages {
		last = query.Kind.sortKey(row)
		query.Messages[i] = w.storeMessage(row)
	}
	for _, row := range query.Groups {
		last = SortKey{Key: row.Position}
		w.storeGroup(row)
	}

	found := int64(len(query.Messages) + len(query.Groups))
	switch {
	case query.list != nil && found < query.Limit:
		w.markFullyRead(query.list)
	case query.list != nil && last.compare(query.list.unread) >= 0:
		query.list.unread = last.successor()
	case query.Kind == OneDedupEntry:
		put(&w.dedup.known, query.Key, query.DedupEntry)
	case found > 0:
		return // the remaining cases handle a row that does not exist
	case query.Kind == OneGroup:
		w.storeGroup(Group{Key: query.Key})
	case query.Kind == OneMessage && w.messages[ID(query.From.Key)] != nil:
		Abort(ErrMissing)
	case query.Kind == OneMessage:
		put(&w.absent, ID(query.From.Key), true)
	}
}

// markFullyRead records that the database has no more rows of a list.
func (w *workingSet) markFullyRead(l *list) {
	l.unconfirmed = false
	if w.tx.Limits.VerifyRows && !l.complete() {
		Abort(ErrMissing)
	}
	l.unread = SortKey{Key: Never}
}

// storeMessage adds a row to the working set and returns the in-memory message. If the message is already
// loaded, it fills in only missing content.
func (w *workingSet) storeMessage(row *Message) *Message {
	m := w.messages[row.ID]
	switch {
	case m == nil:
		if w.tx.Limits.VerifyRows && row.Sent < w.stored.Oldest {
			Abort(ErrTooOld)
		}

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

// storeGroup adds a group's row to the working set, unless it is already loaded.
func (w *workingSet) storeGroup(row Group) {
	g := w.groupSlot(row.Key)
	if g.loaded {
		return
	}
	g.Group = row
	g.loaded = true
	g.members.unread = SortKey{Key: row.Members.Floor}
	if w.tx.Limits.VerifyRows && !row.Empty() {
		// A changed floor or size would hide the group's first or last messages, which would be overtaken or stranded.
		g.members.unread = SortKey{}
		g.members.unconfirmed = true
	}
	w.verifyGroup(g)

	if g.Position != 0 {
		w.lists[ReadyGroupList].load(g.entry())
	}
}

// message returns the message with the given ID, reading it if necessary. It returns nil if the message is
// not in the queue.
func (w *workingSet) message(id ID) *Message {
	var qs queries
	qs.message(w, id)
	qs.read()
	if m := w.messages[id]; m != nil && !m.gone {
		return m
	}
	return nil
}

// at returns entry i of a list, reading rows as necessary. It returns false if the list has no such entry.
func (w *workingSet) at(l *list, i int) (entry, bool) {
	w.loadThrough(l, i, ignoreSearchBudget)
	if loaded := l.loadedPrefix(); i < len(loaded) {
		return loaded[i], true
	}
	return entry{}, false
}

// Values for the bounded parameter of [workingSet.loadThrough].
const (
	withinSearchBudget = true
	ignoreSearchBudget = false
)

// loadThrough reads a list until entry i is loaded or the list ends. If bounded is true, it stops and returns
// false once the transaction has used up its maxSearched budget.
func (w *workingSet) loadThrough(l *list, i int, bounded bool) bool {
	rows := 4 + 3*i
	counted := false // the first read does not count toward the budget
	for i >= len(l.loadedPrefix()) && !l.complete() {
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

// leading returns up to n messages from the start of a list, stopping at the first for which pass returns
// false.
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

// head returns the first message of a group. It aborts the transaction if the group is empty.
func (w *workingSet) head(g *group) *Message {
	e, ok := w.at(&g.members, 0)
	if !ok {
		Abort(ErrMissing)
	}
	return e.message
}

// page reads up to n committed messages of a list, starting at the ID from. It includes messages that this
// transaction has removed, so an empty result means the end of the list.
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

// following returns up to n messages of a list that is ordered by ID, starting at the ID from. next is the
// ID at which to continue, or Never at the end of the list. Unlike [workingSet.at], it does not load the
// start of the list. The result may be empty before the end.
func (w *workingSet) following(l *list, from ID, n int) (found []*Message, next ID) {
	next = ID(l.unread.Key)
	if l.complete() {
		next = Never
	} else if next <= from {
		next = Never
		if page := w.page(l.kind, l.key, from, n); int64(len(page)) == w.tx.Limits.rows(n) {
			next = page[len(page)-1].ID + 1
		}
	}

	for _, e := range l.entries.all()[l.index(SortKey{Key: int64(from)}):] {
		if e.message.ID >= next || len(found) == n {
			return found, min(next, e.message.ID)
		}
		found = append(found, e.message)
	}
	return found, next
}

// loadGroups reads the groups of messages that are about to change, in one round trip.
func (w *workingSet) loadGroups(messages []*Message) {
	var qs queries
	for _, m := range messages {
		qs.group(w, m.Group)
	}
	qs.read()
}

// loadGroupHeads reads the groups of the messages and, on a FIFO queue, the first messages of those
// groups.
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

// forget evicts a message from memory after it has been taken out of all lists.
func (w *workingSet) forget(m *Message) {
	w.unloadContent(m)
	w.contentBytes -= len(m.lastError())
	delete(w.messages, m.ID)
}

// markChanged adds a message to the transaction's [Changes].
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

// memoryBytes returns about how many bytes of memory the queue holds.
func (w *workingSet) memoryBytes() int {
	const (
		queueBytes = 2500
		rowBytes   = 320
	)
	return queueBytes + rowBytes*(len(w.messages)+len(w.groups)) + w.contentBytes
}

// shrink evicts the newest messages, which are needed last, until the working set fits in maxBytes. If
// that is not enough, or mostly groups remain, it evicts all rows.
func (w *workingSet) shrink(maxBytes int) {
	entries := &w.lists[AllList].entries
	for entries.len() > 0 && w.memoryBytes() > maxBytes {
		newest := entries.all()[entries.len()-1].message
		if newest.Place == InFlight {
			break
		}
		w.unload(newest)
	}

	if w.memoryBytes() > maxBytes || len(w.groups) > 2*len(w.messages) {
		w.clear()
	}
}
