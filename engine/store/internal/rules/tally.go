package rules

import (
	"queues/engine"
)

// Tally counts a stored message into a state that began as [NewState]. It is
// for callers that scan all rows of a queue. The floors that it leaves are
// exact. It leaves out the shelves.
func (s *State) Tally(m *Message, kind engine.Kind) {
	s.Count[m.Place]++
	s.Bytes += m.Bytes()
	s.Oldest = min(s.Oldest, m.Sent)
	s.Lists[AllList].Include(m.ID)
	if m.Sent < m.Arrived {
		s.Lists[AgedList].Include(m.Sent)
	}
	switch {
	case m.Place.Hidden():
		s.Lists[DueList].Include(m.Due)
	case kind == engine.FIFO, m.Aside:
	case m.Place == Fresh:
		s.Lists[FreshList].Include(m.ID)
	case m.Place == Late:
		s.Lists[LateList].Include(m.ID)
	case m.Group == Key{}:
		s.Lists[ReadyList].Include(m.ID)
	}
}

// Include counts an entry with this key.
func (e *Extent) Include(key int64) {
	e.Size++
	if e.Size == 1 || key < e.Floor {
		e.Floor = key
	}
}

// VisiblePlace returns the place of a visible message that has a delivery row.
func VisiblePlace(kind engine.Kind, receives int64) Place {
	if receives > keptReturns && kind != engine.FIFO {
		return Late
	}
	return Ready
}

// GroupOf returns the key of a message's group in a queue of some kind.
func GroupOf(kind engine.Kind, name string) Key {
	if kind == engine.FIFO {
		return hash(name) // the engine refuses an empty name, but no message may be left out of line
	}
	return GroupKey(name)
}

// Noisy reports whether a group of a standard queue is noisy with held messages
// in flight.
func (s *State) Noisy(held int64) bool {
	return held >= noisyHeld && held*noisyShare > s.Count[InFlight]
}
