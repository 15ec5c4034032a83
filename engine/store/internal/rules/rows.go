package rules

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"queues/engine"
)

// Place is where a message is in its life.
type Place int16

// The places.
const (
	// Fresh is visible and has no delivery row.
	Fresh Place = iota
	Delayed
	InFlight
	// Ready is visible. A message with a group on a standard queue is never Fresh.
	Ready
	// Late is visible on a standard queue and was received more than twice.
	Late
	places
)

// Hidden reports whether a message in this place waits for its due time.
func (p Place) Hidden() bool { return p == Delayed || p == InFlight }

// ListKind names an order of rows that the database has an index for.
type ListKind uint8

// The lists.
const (
	// AllList has all messages, by id.
	AllList ListKind = iota
	// AgedList has the messages that were sent before they arrived, by that time.
	AgedList
	// DueList has the hidden messages, by due time.
	DueList
	// FreshList, ReadyList and LateList have the messages of a standard queue in these
	// places, by id. ReadyList leaves out those with a group.
	FreshList
	ReadyList
	LateList
	// LineList has the groups that a receive can take from, by turn.
	LineList
	// RunList has the messages of one group of a FIFO queue, by id.
	RunList
	// FairList has the ready messages of one group of a standard queue, by id.
	FairList
	// NewestList has all messages, the highest id first.
	NewestList

	queueLists = RunList
)

// Key is the hash of a group's name or of what a memo is about; zero for none.
type Key [16]byte

func hash(text string) Key {
	sum := sha256.Sum256([]byte(text))
	return Key(sum[:16])
}

// GroupKey returns the key of a message group.
func GroupKey(name string) Key {
	if name == "" {
		return Key{}
	}
	return hash(name)
}

// Key returns what the column delivery.list has for ReadyList and LateList.
func (k ListKind) Key() Key { return Key{15: byte(k)} }

// Message is a row of the table message with its row of the table delivery.
type Message struct {
	ID            int64
	Arrived, Sent int64
	// Size is that of Meta and Body together.
	Size   int64
	Group  Key
	Origin *Origin
	// Key and the ID and Bytes of Large repeat what Meta has.
	Key   engine.KeyID
	Large *engine.LargeBody
	// Damage reports why Origin could not be read. It fails only the calls that
	// need the content.
	Damage error
	// Meta is nil until it is read, together with Body.
	Meta []byte
	Body string
	Delivery

	// stored is what the database has, unless the message is new.
	stored             Delivery
	isNew, gone, dirty bool
}

// Bytes returns what a message counts against the limits.
func (m *Message) Bytes() int64 {
	if m.Large != nil {
		return m.Size + m.Large.Bytes
	}
	return m.Size
}

// Delivery is what changes about a message. It is zero for a fresh one.
type Delivery struct {
	Place Place
	// Due is zero unless the message is hidden.
	Due, Stamp int64
	// First, Received and Previous are the times of the first, the last and the last but
	// one of its Receives in this queue.
	First, Received, Previous, Receives int64
	Touched                             bool
	// Aside is true while a visible message is on a [Shelf].
	Aside bool
}

// asideBit is added to the place of a message on a shelf.
const asideBit = 8

// StoredPlace returns what the column delivery.place has.
func (d *Delivery) StoredPlace() int64 {
	if d.Aside {
		return int64(d.Place) | asideBit
	}
	return int64(d.Place)
}

// SetStoredPlace reads what [Delivery.StoredPlace] returned.
func (d *Delivery) SetStoredPlace(n int64) {
	d.Place = Place(n &^ asideBit)
	d.Aside = n&asideBit != 0
}

// List returns what the column delivery.list has for a message; zero for none.
func (m *Message) List(kind engine.Kind) Key {
	switch {
	case m.Aside:
		return m.Shelf().List()
	case kind == engine.FIFO:
		return Key{}
	case m.Place == Late:
		return LateList.Key()
	case m.Place != Ready:
		return Key{}
	case m.Group == Key{}:
		return ReadyList.Key()
	}
	return m.Group
}

// Origin is a dead letter's history in earlier queues.
type Origin struct {
	Source engine.QueueName
	// Receives counts the receives in earlier queues.
	Receives       int64
	FirstReceiveMS int64
}

// ErrOrigin is returned for bytes that are not a valid origin.
var ErrOrigin = errors.New("the stored origin of a dead letter cannot be read")

// Encode returns the stored form; nil for nil.
func (o *Origin) Encode() []byte {
	if o == nil {
		return nil
	}
	b := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(o.Receives)), uint64(o.FirstReceiveMS))
	for _, text := range []string{o.Source.Account, o.Source.Region, o.Source.Name} {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

// DecodeOrigin reads what [Origin.Encode] wrote.
func DecodeOrigin(b []byte) (*Origin, error) {
	if b == nil {
		return nil, nil
	}
	var o Origin
	o.Receives, b = number(b)
	o.FirstReceiveMS, b = number(b)
	for _, text := range []*string{&o.Source.Account, &o.Source.Region, &o.Source.Name} {
		size, rest := number(b)
		if rest == nil || uint64(size) > uint64(len(rest)) {
			return nil, ErrOrigin
		}
		*text = string(rest[:size])
		b = rest[size:]
	}
	return &o, nil
}

// Group is a row of the table grp.
type Group struct {
	Key Key
	// Version is that of the state which was written with it; zero without a row.
	Version int64
	// Members is the extent of its RunList or FairList.
	Members Extent
	// Hidden counts its messages in flight and, on a FIFO queue, those delayed or on a shelf.
	Hidden int64
	// Turn is its place in line; zero for none. On a standard queue it is the id of its
	// first member.
	Turn int64
}

// MemoSpan is how long a memo is valid by default, and the length of a generation, in milliseconds.
const MemoSpan = int64(engine.DedupWindow / 1e6)

// Memo is a row of the table memo.
type Memo struct {
	Key Key
	// It is valid from At to just before Until.
	At, Until int64
	Value     []byte
}

// Generations returns those in which the memo needs a row. A look-up reads the current
// generation and the one before it.
func (m Memo) Generations(yield func(int64) bool) {
	for g := m.At / MemoSpan; g*MemoSpan < m.Until && yield(g); {
		g += 2
	}
}

// DedupKey returns the key of the memo of a send. The group is empty unless the queue
// deduplicates within groups. It is a hash of that text, so a group cannot run into an id.
func DedupKey(group, id string) Key { return hash("d" + group + "\x00" + id) }

// SentMemo returns the value of the memo of a send. How long the message has waited may
// follow: see [Window.Admit].
func SentMemo(id engine.MessageID, sequence int64) []byte {
	return binary.AppendUvarint(id[:], uint64(sequence))
}

// AttemptKey returns the key of the memo of a receive. Its value has the id and the stamp
// of each delivery, as unsigned varints.
func AttemptKey(id string) Key { return hash("a" + id) }
