package rules

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"queues/engine"
	"queues/engine/internal/codec"
)

// Number identifies a queue, or a partition of it, for as long as it lives. A store never uses one twice.
type Number int64

// Epoch identifies a queue's messages since its last purge. Epochs and queue numbers come
// from one counter.
type Epoch int64

// ID is a message's sequence number. It rises with each message that arrives in a queue.
type ID int64

// Key is the hash of a message group's name, or of what a memo is about. Zero means none.
type Key [16]byte

func hash(text string) Key {
	sum := sha256.Sum256([]byte(text))
	return Key(sum[:16])
}

// GroupKey returns the key of a message group in a queue of some kind.
func GroupKey(kind engine.Kind, name string) Key {
	// The engine refuses a FIFO message without a group, but one must not be left out of line.
	if name == "" && kind != engine.FIFO {
		return Key{}
	}
	return hash(name)
}

// Place is where a message is in its life. The numbers are stored.
type Place int16

// The places.
const (
	// Fresh is visible and has no delivery row.
	Fresh Place = iota
	Delayed
	InFlight
	// Ready is visible. A message with a group on a standard queue is never Fresh.
	Ready
	// Late is visible on a standard queue, behind all others until it is overdue; see [overdueFirst].
	Late
	places
)

// keptReturns is how often a standard queue's message may return and keep its place.
const keptReturns = 2

// VisiblePlace returns the place of a visible message that has a delivery row.
func VisiblePlace(kind engine.Kind, receives int64) Place {
	if receives > keptReturns && kind != engine.FIFO {
		return Late
	}
	return Ready
}

// Hidden reports whether a message in this place waits for its due time.
func (p Place) Hidden() bool { return p == Delayed || p == InFlight }

// Valid reports whether p is one of the places.
func (p Place) Valid() bool { return p >= Fresh && p < places }

// Message is a message row together with its delivery row. Of the former only Origin ever changes.
type Message struct {
	ID ID
	// Sent starts the retention. It is before Arrived for a standard queue's dead letter.
	Arrived, Sent Time
	// Size is that of Meta and Body together, in bytes.
	Size  int64
	Group Key
	// Origin is nil unless the message is a dead letter, was pulled from an upstream, or has a last error.
	Origin *Origin
	// DataKey and the ID and Bytes of Large repeat what Meta has: see [codec.DecodeHead].
	DataKey engine.KeyID
	Large   *engine.LargeBody
	// Damage says why Origin could not be read.
	Damage error `json:"-"`
	// Meta and Body are the content. Meta is nil until both are read.
	Meta []byte
	Body string
	Delivery

	// stored is what the database has, unless the message is new.
	stored               Delivery
	isNew, gone, changed bool
	// originChanged is true if the database has another Origin.
	originChanged bool
}

// Bytes returns what a message counts against the byte limits.
func (m *Message) Bytes() int64 {
	if m.Large != nil {
		return m.Size + m.Large.Bytes
	}
	return m.Size
}

// IsAged reports whether the message is in [AgedList].
func (m *Message) IsAged() bool { return m.Sent < m.Arrived }

// ListKey returns the key under which the database lists a visible message's delivery row;
// zero for none. A query for [ReadyList], [LateList] or [FairList] asks for such a key.
func (m *Message) ListKey(kind engine.Kind) Key {
	switch {
	case m.Parked:
		return m.Parking().listKey()
	case kind == engine.FIFO:
		return Key{}
	case m.Place == Late:
		return LateList.listKey()
	case m.Place != Ready:
		return Key{}
	case m.Group == Key{}:
		return ReadyList.listKey()
	}
	return m.Group
}

// isDeadLetter reports whether a redrive has moved the message, here or in an upstream.
func (m *Message) isDeadLetter() bool { return m.Origin != nil && m.Origin.Source.Name != "" }

// history returns the origin of a message with its receives in this queue added.
func (m *Message) history() (all Origin) {
	if m.Origin != nil {
		all = *m.Origin
	}
	if all.Receives == 0 {
		all.FirstReceived = m.FirstReceived
	}
	all.Receives += m.Receives
	return all
}

func (m *Message) lastError() string {
	if m.Origin == nil {
		return ""
	}
	return m.Origin.LastError
}

// content is what it takes to hand a message to a receiver.
type content struct {
	meta []byte
	body string
	// dedupByID is true for a FIFO queue's dead letter.
	dedupByID bool
	damage    error
}

func (m *Message) content(kind engine.Kind) content {
	return content{meta: m.Meta, body: m.Body, dedupByID: kind == engine.FIFO && m.isDeadLetter(), damage: m.Damage}
}

func (c content) decode() (engine.Message, error) {
	m, err := codec.DecodeMessage(c.meta)
	m.Body = c.body
	if c.dedupByID {
		m.Dedup = m.ID.String()
	}
	return m, cmp.Or(c.damage, err)
}

// Delivery is what changes about a message. A fresh message has no such row, and zeros here.
type Delivery struct {
	Place Place
	// Due is when a hidden message becomes visible; zero for a visible one.
	Due Time
	// Stamp is random, and new with each receive. It tells the latest reference from older ones.
	Stamp int64
	// Receives counts those in this queue. The times are of the first, the last and the last but one.
	Receives                                      int64
	FirstReceived, LastReceived, PreviousReceived Time
	// Touched is true if its visibility has changed since the last receive.
	Touched bool
	// Parked is true while receives cannot read a visible message: see [Parking].
	Parked bool
}

// parkedBit is added to the stored place of a parked message.
const parkedBit = 8

// StoredPlace returns Place and Parked as one number.
func (d *Delivery) StoredPlace() int64 {
	if d.Parked {
		return int64(d.Place) | parkedBit
	}
	return int64(d.Place)
}

// SetStoredPlace reads what [Delivery.StoredPlace] returned.
func (d *Delivery) SetStoredPlace(n int64) {
	d.Place = Place(n &^ parkedBit)
	d.Parked = n&parkedBit != 0
}

// Origin is a message's history in earlier queues, and its last error in any.
type Origin struct {
	// Source is the last queue whose redrive has moved it; zero for none.
	Source        engine.QueueName
	Receives      int64
	FirstReceived Time
	// Sent is when it was sent to an upstream; zero if it was sent here.
	Sent Time
	// LastError is that of [engine.Peeked].
	LastError string
}

// originOf returns nil for no history.
func originOf(h *engine.History) *Origin {
	if h == nil {
		return nil
	}
	o := &Origin{Source: h.Source, Sent: TimeOf(h.Sent)}
	if h.Receives > 0 {
		o.Receives = int64(h.Receives)
		o.FirstReceived = TimeOf(h.FirstReceived)
	}
	return o
}

// ErrOrigin is returned for bytes that are not a valid origin.
var ErrOrigin = errors.New("the stored origin of a dead letter cannot be read")

// Encode returns the stored form; nil for nil. New parts go to the end, where older versions ignore them.
func (o *Origin) Encode() []byte {
	if o == nil {
		return nil
	}
	b := appendNumbers(nil, o.Receives, int64(o.FirstReceived))
	for _, text := range []string{o.Source.Account, o.Source.Region, o.Source.Name} {
		b = appendText(b, text)
	}
	if o.Sent != 0 || o.LastError != "" {
		b = appendNumbers(b, int64(o.Sent))
	}
	if o.LastError != "" {
		b = appendText(b, o.LastError)
	}
	return b
}

// DecodeOrigin reads what [Origin.Encode] wrote.
func DecodeOrigin(b []byte) (*Origin, error) {
	if b == nil {
		return nil, nil
	}
	d := decoder{rest: b}
	o := Origin{Receives: d.number(), FirstReceived: Time(d.number())}
	o.Source.Account = d.text()
	o.Source.Region = d.text()
	o.Source.Name = d.text()
	if len(d.rest) > 0 {
		o.Sent = Time(d.number())
	}
	if len(d.rest) > 0 {
		o.LastError = d.text()
	}
	if d.failed {
		return nil, ErrOrigin
	}
	return &o, nil
}

// Group is the row of a message group.
type Group struct {
	Key Key
	// Version is that of the state which was written with it; zero without a row.
	Version int64
	// Members is the extent of its [GroupList] or [FairList].
	Members Extent
	// Hidden counts its messages in flight and, on a FIFO queue, those delayed or parked.
	Hidden int64
	// Position is its place in line; zero for none. On a standard queue it is the id of its
	// first member.
	Position int64
}

// Empty reports whether the row says no more than its absence would.
func (g *Group) Empty() bool { return g.Members.Size == 0 && g.Hidden == 0 }

// Upload is the row of a large body that no message has: not yet, or no longer.
type Upload struct {
	// Queue may take the body. It is zero once the upload has ended.
	Queue         Number
	Chunks, Bytes int64
	// Until is when it times out. From then on its chunks are garbage.
	Until Time
}

// IsLive reports whether a queue may add to the upload, or take it.
func (u Upload) IsLive(queue Number, now Time) bool { return u.Queue == queue && u.Until > now }

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func appendText(b []byte, text string) []byte {
	return append(appendNumbers(b, int64(len(text))), text...)
}

// decoder reads what appendNumbers and appendText wrote. After a failure it returns zeros.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) fail() {
	d.rest = nil
	d.failed = true
}

func (d *decoder) number() int64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 {
		d.fail()
		return 0
	}
	d.rest = d.rest[size:]
	return int64(n)
}

func (d *decoder) text() string {
	size := uint64(d.number())
	if size > uint64(len(d.rest)) {
		d.fail()
		return ""
	}
	text := string(d.rest[:size])
	d.rest = d.rest[size:]
	return text
}
