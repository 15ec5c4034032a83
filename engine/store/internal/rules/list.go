package rules

import (
	"cmp"
	"slices"
)

// Position is a place in a list. ID is zero in lists whose keys are unique.
type Position struct{ Key, ID int64 }

func (p Position) compare(q Position) int {
	if p.Key != q.Key {
		return cmp.Compare(p.Key, q.Key)
	}
	return cmp.Compare(p.ID, q.ID)
}

// next returns the first position after p.
func (p Position) next() Position {
	if p.ID == 0 {
		return Position{Key: p.Key + 1}
	}
	return Position{p.Key, p.ID + 1}
}

// position returns where a list of this kind has a message.
func (k ListKind) position(m *Message) Position {
	switch k {
	case AgedList:
		return Position{m.Sent, m.ID}
	case DueList:
		return Position{m.Due, m.ID}
	}
	return Position{Key: m.ID}
}

// entry is a message or, in the line, a group.
type entry struct {
	Position
	message *Message
	group   *group
}

// list is the part of a stored list that a window has.
type list struct {
	kind ListKind
	key  Key
	*Extent
	// entries are all rows of the window that belong to the list, in order. Before unread
	// they have no gaps.
	entries []entry
	unread  Position
}

func (l *list) complete() bool { return int64(len(l.entries)) >= l.Size || l.unread.Key == Never }

func (l *list) index(p Position) int {
	i, _ := slices.BinarySearchFunc(l.entries, p, func(e entry, p Position) int { return e.compare(p) })
	return i
}

// known returns the prefix of the list that has no gaps.
func (l *list) known() []entry {
	if l.complete() {
		return l.entries
	}
	i := l.index(l.unread)
	if i < len(l.entries) && l.entries[i].Position == l.unread {
		i++
	}
	return l.entries[:i]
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

// hold puts a row that the list already counts into the window.
func (l *list) hold(e entry) { l.entries = slices.Insert(l.entries, l.index(e.Position), e) }

func (l *list) add(e entry) {
	l.hold(e)
	l.Size++
}

func (l *list) remove(e entry) {
	l.cut(e.Position)
	if e.Position == l.unread {
		l.unread = e.next()
	}
	l.Size--
}

// forget takes a stored row out of the window. It stays in the list.
func (l *list) forget(e entry) {
	if l.complete() || e.compare(l.unread) < 0 {
		l.unread = e.Position
	}
	l.cut(e.Position)
}

func (l *list) cut(p Position) {
	if i := l.index(p); i == 0 && len(l.entries) > 1 {
		l.entries[0] = entry{}
		l.entries = l.entries[1:]
	} else {
		l.entries = slices.Delete(l.entries, i, i+1)
	}
}
