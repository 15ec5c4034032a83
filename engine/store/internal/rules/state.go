package rules

import (
	"encoding/binary"
	"errors"
	"strings"

	"queues/engine"
	"queues/engine/internal/codec"
)

// ErrState is returned for bytes that are not a valid state.
var ErrState = errors.New("the stored state of a queue cannot be read")

// State is all that a queue stores about its messages as a whole.
type State struct {
	// Version grows with each commit. Token is new and random with each.
	Version, Token int64
	Epoch          Epoch
	// Revision is that of the queue's settings.
	Revision int64
	// Committed is the time of the last commit, and Purged that of the last purge.
	Committed, Purged Time
	// LastID and LastPosition are the last message id and place in line given out.
	LastID       ID
	LastPosition int64
	// RenewedID: messages with a lower id are from before the database was set back.
	RenewedID ID
	Bytes     int64
	// Count has the messages in each place.
	Count [places]int64
	// Lists has the extent of each of the queue's own lists.
	Lists [queueLists]Extent
	// Oldest: no message was sent before it. It is Never without messages.
	Oldest Time
	// Expired is zero unless more messages have expired than a transaction removes.
	Expired Watermark
	// Redelay is zero unless messages of a FIFO queue still have an earlier delay.
	Redelay Redelay
	// DeadLettersPending is true while receives have left dead letters for a sweep.
	DeadLettersPending bool
	// MoveFrom: a move task finds nothing to move below this id.
	MoveFrom ID
	// SweepAt is when the queue needs a sweep at the latest; Never for no time.
	SweepAt Time
	Ledger  codec.Ledger
	// Parked has the extents of the lists of parked messages: see [State.Parkings].
	Parked string
	// Newer holds fields that later versions have added. This version preserves them, so
	// that both can run together.
	Newer string
}

// Extent says where a list begins, so that no read walks deleted rows twice.
type Extent struct {
	// Floor: no entry has a lower sort key. It means nothing while the list is empty.
	Floor int64
	Size  int64
}

// Include counts an entry with this sort key.
func (e *Extent) Include(key int64) {
	e.Size++
	if e.Size == 1 || key < e.Floor {
		e.Floor = key
	}
}

// Watermark covers the messages up to both an id and a send time. They have expired, and a
// longer retention does not bring them back.
type Watermark struct {
	ID   ID
	Sent Time
}

// Redelay covers the messages below an id that are younger than the longest delay.
type Redelay struct {
	Below     ID
	LongestMS int64
}

// NewState returns the first state of a queue.
func NewState(epoch Epoch, revision int64, now Time) State {
	return State{Version: 1, Epoch: epoch, Revision: revision, Committed: now, Oldest: Never, SweepAt: Never}
}

// Counts returns the sizes of the queue, without Oldest.
func (s *State) Counts() engine.Counts {
	return engine.Counts{Visible: s.visible(), InFlight: s.Count[InFlight], Delayed: s.Count[Delayed]}
}

func (s *State) visible() int64 { return s.Count[Fresh] + s.Count[Ready] + s.Count[Late] }

// SameCommit reports whether two states were written by the same commit.
func (s *State) SameCommit(o *State) bool { return s.Version == o.Version && s.Token == o.Token }

// expiring reports whether the lists still begin with expired messages.
func (s *State) expiring() bool { return s.Expired.ID != 0 }

func (s *State) redelaying() bool { return s.Redelay.Below != 0 }

// lagging reports whether the lists have messages that must not be received.
func (s *State) lagging() bool { return s.expiring() || s.redelaying() }

// HasWork reports whether a sweep has something to do, whatever the time.
func (s *State) HasWork() bool { return s.lagging() || s.DeadLettersPending }

// A group is noisy if it has at least noisyInFlight messages in flight, and more than
// 1/noisyShare of the queue's.
const (
	noisyInFlight = 30
	noisyShare    = 10
)

// isNoisy reports whether a group of a standard queue must wait for the others.
func (s *State) isNoisy(g *Group) bool {
	return g.Hidden >= noisyInFlight && g.Hidden*noisyShare > s.Count[InFlight]
}

// Tally counts a stored message into a state that began as [NewState]. It is for callers
// that scan all rows of a queue. The floors that it leaves are exact. It leaves out
// [LineList] and the lists of parked messages.
func (s *State) Tally(m *Message, kind engine.Kind) {
	id := int64(m.ID)
	s.Count[m.Place]++
	s.Bytes += m.Bytes()
	s.Oldest = min(s.Oldest, m.Sent)
	s.Lists[AllList].Include(id)
	if m.IsAged() {
		s.Lists[AgedList].Include(int64(m.Sent))
	}
	switch {
	case m.Place.Hidden():
		s.Lists[DueList].Include(int64(m.Due))
	case kind == engine.FIFO, m.Parked:
	case m.Place == Fresh:
		s.Lists[FreshList].Include(id)
	case m.Place == Late:
		s.Lists[LateList].Include(id)
	case m.Group == Key{}:
		s.Lists[ReadyList].Include(id)
	}
}

// eachNumber visits the numbers in their stored order. pending stands for DeadLettersPending.
func (s *State) eachNumber(pending *int64, visit func(*int64)) {
	for _, n := range [...]*int64{
		&s.Version, &s.Token, (*int64)(&s.Epoch), &s.Revision, (*int64)(&s.Committed), (*int64)(&s.Purged),
		(*int64)(&s.LastID), &s.LastPosition, (*int64)(&s.RenewedID), &s.Bytes, (*int64)(&s.Oldest),
		(*int64)(&s.Expired.ID), (*int64)(&s.Expired.Sent), (*int64)(&s.Redelay.Below), &s.Redelay.LongestMS,
		pending, (*int64)(&s.MoveFrom), (*int64)(&s.SweepAt),
	} {
		visit(n)
	}
	for i := range s.Count {
		visit(&s.Count[i])
	}
	for i := range s.Lists {
		visit(&s.Lists[i].Floor)
		visit(&s.Lists[i].Size)
	}
}

// These tags mark the optional parts of a stored state: Parked and the ledger's detail.
// Whatever follows those parts is kept in Newer.
const (
	parkedTag = "\x01"
	detailTag = "\x02"
)

// Encode returns the stored form.
func (s *State) Encode() []byte {
	var pending int64
	if s.DeadLettersPending {
		pending = 1
	}
	b := make([]byte, 0, 256)
	s.eachNumber(&pending, func(n *int64) { b = appendNumbers(b, *n) })
	added := make([]byte, 0, 64)
	if s.Parked != "" {
		added = appendText(append(added, parkedTag...), s.Parked)
	}
	if s.Ledger.HasDetail() {
		added = s.Ledger.AppendDetail(append(added, detailTag...))
	}
	added = append(added, s.Newer...)
	b = append(binary.AppendUvarint(b, uint64(len(added))), added...)
	return s.Ledger.Append(b)
}

// DecodeState reads what [State.Encode] wrote, or returns [ErrState].
func DecodeState(b []byte) (State, error) {
	var s State
	var pending int64
	d := decoder{rest: b}
	s.eachNumber(&pending, func(n *int64) { *n = d.number() })
	s.DeadLettersPending = pending != 0
	s.Newer = d.text()
	if tagged, ok := strings.CutPrefix(s.Newer, parkedTag); ok {
		added := decoder{rest: []byte(tagged)}
		s.Parked = added.text()
		s.Newer = string(added.rest)
		if s.Parked == "" {
			return State{}, ErrState
		}
	}
	ledger, err := codec.DecodeLedger(d.rest)
	if err != nil || len(d.rest) == 0 {
		return State{}, ErrState
	}
	s.Ledger = ledger
	if tagged, ok := strings.CutPrefix(s.Newer, detailTag); ok {
		rest, err := s.Ledger.ReadDetail([]byte(tagged))
		if err != nil {
			return State{}, ErrState
		}
		s.Newer = string(rest)
	}
	return s, nil
}
