package rules

import (
	"cmp"
	"slices"
)

// SortKey is a position in a list. Key is a message ID, a time or a group's position, depending on the
// list. ID breaks ties, and is zero in lists whose keys are unique.
type SortKey struct {
	Key int64
	ID  ID
}

func (s SortKey) compare(o SortKey) int {
	if s.Key != o.Key {
		return cmp.Compare(s.Key, o.Key)
	}
	return cmp.Compare(s.ID, o.ID)
}

// successor returns the first sort key after s.
func (s SortKey) successor() SortKey {
	if s.ID == 0 {
		return SortKey{Key: s.Key + 1}
	}
	return SortKey{Key: s.Key, ID: s.ID + 1}
}

// sortKey returns a message's sort key in a list of this kind.
func (k QueryKind) sortKey(m *Message) SortKey {
	switch k {
	case AgedList:
		return SortKey{Key: int64(m.Sent), ID: m.ID}
	case DueList:
		return SortKey{Key: int64(m.Due), ID: m.ID}
	}
	return SortKey{Key: int64(m.ID)}
}

// entry is an element of a list: a group in the ready-group list, and a message in all other lists.
type entry struct {
	SortKey
	message *Message
	group   *group
}

// list is the part of a stored list that is in memory.
type list struct {
	kind QueryKind
	key  Key
	*Extent
	// entries holds the list's loaded rows in order. Every row that sorts before unread is loaded, but
	// there may be gaps after it.
	entries deque
	unread  SortKey
	// unconfirmed is true while the Extent is not trusted, so that only a read can show where the list ends.
	unconfirmed bool
}

func newList(kind QueryKind, key Key, extent *Extent) list {
	return list{kind: kind, key: key, Extent: extent, unread: SortKey{Key: extent.Floor}}
}

// complete reports whether all rows of the list are in memory.
func (l *list) complete() bool {
	hasAllCounted := int64(l.entries.len()) >= l.Size && !l.unconfirmed
	return hasAllCounted || l.unread.Key == Never
}

// index returns the index of the first loaded entry that does not sort before s.
func (l *list) index(s SortKey) int {
	// Most changes are at one of the ends.
	all := l.entries.all()
	n := len(all)
	switch {
	case n == 0 || s.compare(all[0].SortKey) <= 0:
		return 0
	case s.compare(all[n-1].SortKey) > 0:
		return n
	}
	i, _ := slices.BinarySearchFunc(all, s, func(e entry, s SortKey) int { return e.compare(s) })
	return i
}

// loadedPrefix returns the loaded entries from the start of the list up to the first possible gap.
func (l *list) loadedPrefix() []entry {
	all := l.entries.all()
	if l.complete() {
		return all
	}
	i := l.index(l.unread)
	if i < len(all) && all[i].SortKey == l.unread {
		i++
	}
	return all[:i]
}

// floor returns a lower bound for the list's keys, or Never if the list is empty.
func (l *list) floor() int64 {
	if loaded := l.loadedPrefix(); len(loaded) > 0 {
		return loaded[0].Key
	}
	if l.complete() {
		return Never
	}
	return l.unread.Key
}

// saveFloor copies the current lower bound of the keys into the list's Extent, which the commit stores.
func (l *list) saveFloor() {
	isUnread := l.unconfirmed && l.unread == SortKey{}
	if l.Size > 0 && !isUnread {
		l.Floor = l.floor()
	}
}

// load adds a stored row to memory without changing the list's size.
func (l *list) load(e entry) { l.entries.insert(l.index(e.SortKey), e) }

// unload evicts a stored row from memory without changing the list's size.
func (l *list) unload(e entry) {
	if l.complete() || e.compare(l.unread) < 0 {
		l.unread = e.SortKey
	}
	l.drop(e.SortKey)
}

func (l *list) add(e entry) {
	l.load(e)
	l.Size++
}

func (l *list) remove(e entry) {
	l.drop(e.SortKey)
	if e.SortKey == l.unread {
		l.unread = e.successor()
	}
	l.Size--
}

func (l *list) drop(s SortKey) { l.entries.delete(l.index(s)) }

// apply calls op with the list and a list entry for m. It does nothing if the list is nil.
func (l *list) apply(op func(*list, entry), m *Message) {
	if l != nil {
		op(l, entry{SortKey: l.kind.sortKey(m), message: m})
	}
}
