package rules

import (
	"cmp"
	"slices"
)

// SortKey is a place in a list. Key is an id, a time or a position in line. ID is zero in
// lists whose keys are unique.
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

// sortKey returns where a list of this kind has a message.
func (k QueryKind) sortKey(m *Message) SortKey {
	switch k {
	case AgedList:
		return SortKey{Key: int64(m.Sent), ID: m.ID}
	case DueList:
		return SortKey{Key: int64(m.Due), ID: m.ID}
	}
	return SortKey{Key: int64(m.ID)}
}

// entry is a message or, in the line, a group.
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
	// entries are all rows in memory that belong to the list, in order. Before unread they
	// have no gaps.
	entries deque
	unread  SortKey
}

func newList(kind QueryKind, key Key, extent *Extent) list {
	return list{kind: kind, key: key, Extent: extent, unread: SortKey{Key: extent.Floor}}
}

func (l *list) complete() bool { return int64(l.entries.len()) >= l.Size || l.unread.Key == Never }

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

// known returns the prefix of the list that has no gaps.
func (l *list) known() []entry {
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

// floor returns a key that no entry is below; Never for an empty list.
func (l *list) floor() int64 {
	if known := l.known(); len(known) > 0 {
		return known[0].Key
	}
	if l.complete() {
		return Never
	}
	return l.unread.Key
}

// saveFloor puts the floor into the extent, which is stored.
func (l *list) saveFloor() {
	if l.Size > 0 {
		l.Floor = l.floor()
	}
}

// load puts a row into memory that the list already counts.
func (l *list) load(e entry) { l.entries.insert(l.index(e.SortKey), e) }

// unload takes a stored row out of memory. It stays in the list.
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

// apply does an operation with a message's entry. A nil list does nothing.
func (l *list) apply(op func(*list, entry), m *Message) {
	if l != nil {
		op(l, entry{SortKey: l.kind.sortKey(m), message: m})
	}
}
