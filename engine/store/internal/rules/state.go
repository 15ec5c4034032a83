package rules

import (
	"encoding/binary"
	"errors"
	"math"

	"queues/engine"
	"queues/engine/internal/codec"
)

// Never is later than every time and higher than every id.
const Never = math.MaxInt64

// ErrState is returned for bytes that are not a valid state.
var ErrState = errors.New("the stored state of a queue cannot be read")

// State is all that a queue stores about itself as a whole. Times are Unix milliseconds.
type State struct {
	// Version grows with each commit, and Token is new and random with each.
	Version, Token int64
	// Epoch is the key of the queue's rows until the next purge.
	Epoch int64
	// Settings is the revision of the queue's settings.
	Settings int64
	// Latest is the time of the last commit, and Purged that of the last purge.
	Latest, Purged int64
	// LastID and LastTurn are the last message id and place in line given out.
	LastID, LastTurn int64
	// Renewed: messages with a lower id are from before the database was set back.
	Renewed int64
	Bytes   int64
	// Count has the messages in each place.
	Count [places]int64
	// Lists has the extent of each of the queue's lists.
	Lists [queueLists]Extent
	// Oldest: no message was sent before it.
	Oldest int64
	// Messages up to both the id and the send time have expired, and wait for removal.
	ExpiredUpToID, ExpiredUpToMS int64
	// The delay of a FIFO queue has changed. Messages below the id that are younger than
	// the span still have the old one.
	RedelayBelowID, RedelaySpanMS int64
	// DeadLettersPending is 1 while receives have left dead letters for a sweep, and else 0.
	DeadLettersPending int64
	// MoveFrom: a move task finds nothing to move below this id.
	MoveFrom int64
	// Alarm is the time in the queue's alarm row; Never for none.
	Alarm  int64
	Ledger codec.Ledger
	// Aside has the extents of the shelves; see [State.Shelves].
	Aside string
	// Newer holds fields added by later versions. This version preserves them, so
	// both can run together.
	Newer string
}

// Extent says where a list begins, so that no read walks deleted rows twice.
type Extent struct {
	// Floor: no entry has a lower key. It means nothing while the list is empty.
	Floor int64
	Size  int64
}

// NewState returns the first state of a queue.
func NewState(epoch, settings, now int64) State {
	return State{Version: 1, Epoch: epoch, Settings: settings, Latest: now, Oldest: Never, Alarm: Never}
}

// Counts returns the sizes of the queue, without Oldest.
func (s *State) Counts() engine.Counts {
	return engine.Counts{Visible: s.Count[Fresh] + s.Count[Ready] + s.Count[Late], InFlight: s.Count[InFlight], Delayed: s.Count[Delayed]}
}

// each visits the numbers in their stored order.
func (s *State) each(visit func(*int64)) {
	for _, n := range [...]*int64{
		&s.Version, &s.Token, &s.Epoch, &s.Settings, &s.Latest, &s.Purged, &s.LastID, &s.LastTurn, &s.Renewed, &s.Bytes,
		&s.Oldest, &s.ExpiredUpToID, &s.ExpiredUpToMS, &s.RedelayBelowID, &s.RedelaySpanMS, &s.DeadLettersPending, &s.MoveFrom, &s.Alarm,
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

// asideTag begins the field Aside, which the first version takes for a part of Newer.
const asideTag = 1

// Encode returns the stored form.
func (s *State) Encode() []byte {
	b := make([]byte, 0, 256)
	s.each(func(n *int64) { b = binary.AppendUvarint(b, uint64(*n)) })
	added := s.Newer
	if s.Aside != "" {
		added = string(binary.AppendUvarint([]byte{asideTag}, uint64(len(s.Aside)))) + s.Aside + added
	}
	b = append(binary.AppendUvarint(b, uint64(len(added))), added...)
	return s.Ledger.Append(b)
}

// DecodeState reads what [State.Encode] wrote.
func DecodeState(b []byte) (s State, err error) {
	s.each(func(n *int64) { *n, b = number(b) })
	size, b := number(b)
	if uint64(size) > uint64(len(b)) {
		return State{}, ErrState
	}
	added := b[:size]
	b = b[size:]
	if len(added) > 0 && added[0] == asideTag {
		if size, added = number(added[1:]); size <= 0 || size > int64(len(added)) {
			return State{}, ErrState
		}
		s.Aside = string(added[:size])
		added = added[size:]
	}
	s.Newer = string(added)
	if s.Ledger, err = codec.DecodeLedger(b); err != nil || len(b) == 0 {
		return State{}, ErrState
	}
	return s, nil
}

// number reads one number. The rest is nil if there was none.
func number(b []byte) (n int64, rest []byte) {
	u, size := binary.Uvarint(b)
	if size <= 0 {
		return 0, nil
	}
	return int64(u), b[size:]
}
