package rules

import (
	"encoding/binary"
	"slices"

	"queues/engine"
)

// keptInPlace is how many unreadable messages a receive may pass and leave where they are.
// There they keep their group's turn, and a new redrive policy finds them.
const keptInPlace = 16

// Shelf is a list of messages that receives have set aside, because they could not read
// their key. Nothing is ever put back: a receive that can read the key takes from the shelf.
// So nodes that disagree about a key never undo each other's work.
//
// On a FIFO queue a shelf has only the first messages of groups. These groups are not in line.
type Shelf struct {
	Key engine.KeyID
	// Place is Ready or Late.
	Place Place
}

// Shelf returns the shelf for a visible message.
func (m *Message) Shelf() Shelf { return Shelf{m.Key, m.Place} }

// List returns what the column delivery.list has for the shelf.
func (s Shelf) List() (key Key) {
	binary.BigEndian.PutUint64(key[:], uint64(s.Key))
	key[15] = byte(s.Place)
	return key
}

// Shelves returns the extents of the shelves that have messages.
func (s *State) Shelves(yield func(Shelf, Extent) bool) {
	for b := []byte(s.Aside); len(b) > 0; {
		var n [4]int64
		for i := range n {
			n[i], b = number(b)
		}
		if b == nil || !yield(Shelf{engine.KeyID(n[0]), Place(n[1])}, Extent{n[2], n[3]}) {
			return
		}
	}
}

// shelf is a shelf in a window.
type shelf struct {
	Shelf
	list
}

func (w *Window) addShelf(s Shelf, e Extent) *list {
	w.shelves = append(w.shelves, &shelf{s, list{kind: ReadyList, key: s.List(), Extent: &e, unread: Position{Key: e.Floor}}})
	return &w.shelves[len(w.shelves)-1].list
}

func (w *Window) shelfOf(m *Message) *list {
	for _, s := range w.shelves {
		if s.Shelf == m.Shelf() {
			return &s.list
		}
	}
	return w.addShelf(m.Shelf(), Extent{})
}

// storeShelves puts the extents of the shelves into the state, and drops the empty ones.
func (w *Window) storeShelves() {
	w.shelves = slices.DeleteFunc(w.shelves, func(s *shelf) bool { return s.Size == 0 })
	var b []byte
	for _, s := range w.shelves {
		s.storeFloor()
		for _, n := range [...]int64{int64(s.Key), int64(s.Place), s.Floor, s.Size} {
			b = binary.AppendUvarint(b, uint64(n))
		}
	}
	w.Aside = string(b)
}

// keys are the data keys that a receive cannot read, in ascending order.
type keys []engine.KeyID

func (ks keys) has(key engine.KeyID) bool {
	_, found := slices.BinarySearch(ks, key)
	return found
}

// passing gathers the unreadable messages that one walk meets.
type passing struct {
	w        *Window
	most     int
	messages []*Message
}

func (w *Window) passing() passing { return passing{w: w, most: w.work.step()} }

// by passes a message by.
func (p *passing) by(m *Message) verdict {
	switch p.messages = append(p.messages, m); {
	case len(p.messages) >= p.most:
		return stop
	case p.w.fifo():
		return skipList
	}
	return goOn
}

// setAside keeps the progress of the walk.
func (p *passing) setAside() {
	if len(p.messages) == 0 {
		return
	}
	w := p.w
	// One that was never received always goes: it would hold the floor of FreshList.
	going := slices.DeleteFunc(slices.Clone(p.messages), func(m *Message) bool {
		return m.Aside || len(p.messages) <= keptInPlace && (w.fifo() || m.Receives > 0)
	})
	w.loadGroups(going)
	for _, m := range going {
		if !w.fifo() || w.head(w.group(m.Group)) == m {
			w.shift(m, VisiblePlace(w.Queue.Kind, m.Receives), 0, true)
		}
	}
	w.work.settled += len(going)
	w.reline()
}

// key returns the key of a message that the walk has passed by or left on a shelf; zero for none.
func (p *passing) key(unreadable keys) engine.KeyID {
	if len(p.messages) > 0 {
		return p.messages[0].Key
	}
	for _, s := range p.w.shelves {
		if s.Size > 0 && unreadable.has(s.Key) {
			return s.Key
		}
	}
	return 0
}

// offersReadable reports whether a receive may find a message other than those it has taken.
func (w *Window) offersReadable(unreadable keys, taken []*Message) bool {
	if len(unreadable) == 0 || !w.offers() {
		return w.offers()
	}
	pass := w.passing()
	none := w.offer(unreadable, func(m *Message) verdict {
		switch {
		case unreadable.has(m.Key):
			return pass.by(m)
		case slices.Contains(taken, m):
			return goOn
		}
		return stop
	})
	pass.setAside()
	return !none
}
