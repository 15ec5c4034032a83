package rules

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"queues/engine"
	"queues/engine/internal/codec"
)

// Number is the store's internal identifier for a queue or a partition. Numbers are never reused.
type Number int64

// Epoch identifies a queue's messages since its last purge. Epochs and queue numbers come
// from one counter.
type Epoch int64

// ID is a message's sequence number. It rises with each message that arrives in a queue.
type ID int64

// Key is the hash of a message group ID, a deduplication ID or a receive attempt ID. Zero means none.
type Key [16]byte

func hash(text string) Key {
	sum := sha256.Sum256([]byte(text))
	return Key(sum[:16])
}

// GroupKey returns the key of a message group. It returns zero for a standard queue's message without a
// group.
func GroupKey(kind engine.Kind, name string) Key {
	// The engine rejects FIFO messages without a group. Should one arrive anyway, it needs a key to be
	// receivable.
	if name == "" && kind != engine.FIFO {
		return Key{}
	}
	return hash(name)
}

// Place is the stage of a message's lifecycle. Its values are stored and must not change.
type Place int16

// The lifecycle stages.
const (
	// Fresh is visible and has no delivery row.
	Fresh Place = iota
	Delayed
	InFlight
	// Ready is visible. A message with a group on a standard queue is never Fresh.
	Ready
	// Late is a visible message of a standard queue that was received more than maxReceivesBeforeLate times.
	// It is delivered after all others until it is overdue; see [lateScan].
	Late
	places
)

// maxReceivesBeforeLate is how often a standard queue's message may be received before it becomes [Late].
const maxReceivesBeforeLate = 2

// VisiblePlace returns the lifecycle stage of a message that becomes visible after the given number of
// receives: [Late] if a standard queue has delivered it more than maxReceivesBeforeLate times, and
// otherwise [Ready].
func VisiblePlace(kind engine.Kind, receives int64) Place {
	if receives > maxReceivesBeforeLate && kind != engine.FIFO {
		return Late
	}
	return Ready
}

// Hidden reports whether a message in this place is invisible until its due time.
func (p Place) Hidden() bool { return p == Delayed || p == InFlight }

// Valid reports whether p is one of the defined lifecycle stages.
func (p Place) Valid() bool { return p >= Fresh && p < places }

// Message combines a message row and its delivery row. The message row is immutable except for Origin.
type Message struct {
	ID ID
	// Arrived is when the message entered this queue. The retention period counts from Sent, which is
	// earlier for a standard queue's dead letter.
	Arrived Time
	Sent    Time
	// Size is the combined size of Meta and the uncompressed Body in bytes.
	Size int64
	// SavedBytes is how many bytes shorter Body is because it is compressed, or zero; see [codec.CompressBody].
	SavedBytes int
	Group      Key
	// Origin is nil unless the message is a dead letter, was pulled, shows another send time than Sent, or has a last error.
	Origin *Origin
	// DataKey, Large.ID and Large.Bytes are decoded from the start of Meta; see [codec.DecodeHead].
	DataKey engine.KeyID
	Large   *engine.LargeBody
	// OriginErr says why Origin could not be read.
	OriginErr error `json:"-"`
	// Meta and Body are the content. Meta is nil until both are read.
	Meta []byte
	Body string
	Delivery

	// stored is what the database has, unless the message is new.
	stored  Delivery
	isNew   bool
	gone    bool
	changed bool
	// originChanged is true if Origin differs from the stored value.
	originChanged bool
	// leftBecause is set if the message has expired or was dropped. It matters only in an archive.
	leftBecause engine.GapCause
}

// Bytes returns the size that counts toward byte limits, including a large body.
func (m *Message) Bytes() int64 {
	if m.Large != nil {
		return m.Size + m.Large.Bytes
	}
	return m.Size
}

// pulledBytes returns what the message adds to [State].PulledBytes.
func (m *Message) pulledBytes() int64 {
	if m.Origin == nil || !m.Origin.IsPulled {
		return 0
	}
	return m.Bytes()
}

// IsAged reports whether the message was sent before it arrived in this queue, which puts it in
// [AgedList].
func (m *Message) IsAged() bool { return m.Sent < m.Arrived }

// ListKey returns the database index key by which a query for [ReadyList], [LateList] or [FairList] finds
// this visible message. It returns zero if no such query should find the message.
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

// isDeadLetter reports whether the message was moved to a dead-letter queue, locally or upstream.
func (m *Message) isDeadLetter() bool { return m.Origin != nil && m.Origin.Source.Name != "" }

// history returns a copy of the message's origin that also includes the receives in this queue.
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

// sentTimestamp returns the send time that consumers see.
func (m *Message) sentTimestamp() Time {
	if m.Origin == nil || m.Origin.Sent == 0 {
		return m.Sent
	}
	return m.Origin.Sent
}

func (m *Message) lastError() string {
	if m.Origin == nil {
		return ""
	}
	return m.Origin.LastError
}

// content holds the encoded parts of a message that are needed to deliver it.
type content struct {
	meta  []byte
	body  string
	saved int
	// group is the key of a FIFO message's group. It comes from the row, because meta may be corrupt.
	group Key
	// dedupByID is true for a FIFO queue's dead letter, whose deduplication ID is its message ID.
	dedupByID bool
	originErr error
}

func (m *Message) content(kind engine.Kind) content {
	c := content{
		meta:      m.Meta,
		body:      m.Body,
		saved:     m.SavedBytes,
		originErr: m.OriginErr,
	}
	if kind == engine.FIFO {
		c.group = m.Group
		c.dedupByID = m.isDeadLetter()
	}
	return c
}

// decode returns the message, or an error if it is corrupt. c.body must be the whole body.
func (c content) decode() (engine.Message, error) {
	m, err := c.decodeUnchecked()
	if err != nil {
		return engine.Message{}, err
	}
	if err := codec.Verify(c.meta, m.Body); err != nil {
		return engine.Message{}, err
	}
	return m, nil
}

// decodeUnchecked is like decode, but ignores the checksum, so that a prefix of the body is enough.
func (c content) decodeUnchecked() (engine.Message, error) {
	if c.originErr != nil {
		return engine.Message{}, c.originErr
	}

	m, err := codec.DecodeMessage(c.meta)
	if err != nil {
		return engine.Message{}, err
	}

	m.Body, err = codec.DecompressBody(c.body, c.saved)
	if err != nil {
		return engine.Message{}, err
	}

	if c.dedupByID {
		m.Dedup = m.ID.String()
	}
	return m, nil
}

// DecodeContent returns the message that Meta and the whole Body hold, or an error if they are corrupt.
func (m *Message) DecodeContent() (engine.Message, error) {
	return content{meta: m.Meta, body: m.Body, saved: m.SavedBytes}.decode()
}

// Delivery is the mutable state of a message. A [Fresh] message has no delivery row, and a zero Delivery.
type Delivery struct {
	Place Place
	// Due is when a hidden message becomes visible; zero for a visible one.
	Due Time
	// Stamp changes with each receive. It distinguishes the latest delivery reference from stale
	// references, and from references to other messages; see [State.newStamp].
	Stamp int64
	// Receives counts the receives in this queue. PreviousReceived is the time of the receive before the
	// last, which a release restores. FirstReceived is wall time, because consumers see it.
	Receives         int64
	FirstReceived    Time
	LastReceived     Time
	PreviousReceived Time
	// Touched is true if its visibility has changed since the last receive.
	Touched bool
	// Parked is true while receives cannot read a visible message: see [Parking].
	Parked bool
}

// parkedBit is added to the stored place of a parked message.
const parkedBit = 8

// StoredPlace packs the Place and Parked fields into one integer for the database.
func (d *Delivery) StoredPlace() int64 {
	if d.Parked {
		return int64(d.Place) | parkedBit
	}
	return int64(d.Place)
}

// SetStoredPlace sets the Place and Parked fields from an integer that [Delivery.StoredPlace] returned.
func (d *Delivery) SetStoredPlace(n int64) {
	d.Place = Place(n &^ parkedBit)
	d.Parked = n&parkedBit != 0
}

// Origin holds a message's history in earlier queues, and its last delivery error.
type Origin struct {
	// Source is the queue from which the message was last dead-lettered, or zero.
	Source        engine.QueueName
	Receives      int64
	FirstReceived Time
	// Sent is the send time that consumers see, or zero if that is [Message].Sent. The two differ for a
	// message that was sent to an upstream, for a FIFO queue's dead letter, and if the store's clock was
	// ahead of the wall clock.
	Sent Time
	// LastError is the error of the last failed delivery; see [engine.Peeked].
	LastError string
	// IsPulled is true for a message that was pulled from an upstream, and for its dead letter.
	IsPulled bool
}

// originOf converts a message's upstream history to an Origin. It returns nil if h is nil.
func originOf(h *engine.UpstreamOrigin) *Origin {
	if h == nil {
		return nil
	}
	o := &Origin{Source: h.Source, Sent: TimeOf(h.Sent), IsPulled: true}
	if h.Receives > 0 {
		o.Receives = int64(h.Receives)
		o.FirstReceived = TimeOf(h.FirstReceived)
	}
	return o
}

// ErrOrigin is returned for bytes that are not a valid origin, or that do not match their checksum.
var ErrOrigin = errors.New("the stored origin of a dead letter cannot be read")

// Encode returns the stored form, or nil if o is nil. It has its own checksum, because the message's checksum stays the
// same in every queue, and a changed source would send a redrive to another queue. New fields must be appended at the
// end, where older versions ignore them.
func (o *Origin) Encode() []byte {
	if o == nil {
		return nil
	}

	b := appendNumbers(nil, o.Receives, int64(o.FirstReceived))
	for _, text := range []string{o.Source.Account, o.Source.Region, o.Source.Name} {
		b = appendText(b, text)
	}

	b = appendNumbers(b, int64(o.Sent))
	b = appendText(b, o.LastError)
	return appendNumbers(b, originChecksum(b, o.IsPulled))
}

// originChecksum is inverted for a pulled message. That is how format 5 stores IsPulled, because a field after the
// checksum could change unnoticed.
func originChecksum(b []byte, isPulled bool) int64 {
	sum := crc32.ChecksumIEEE(b)
	if isPulled {
		sum = ^sum
	}
	return int64(sum)
}

// DecodeOrigin reads what [Origin.Encode] wrote. An origin from format 1 has no checksum, and ends before its last
// fields if they are zero.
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
	if covered := b[:len(b)-len(d.rest)]; len(d.rest) > 0 {
		sum := d.number()
		o.IsPulled = sum != originChecksum(covered, false)
		if sum != originChecksum(covered, o.IsPulled) {
			return nil, ErrOrigin
		}
	}

	if d.failed {
		return nil, ErrOrigin
	}
	return &o, nil
}

// Group is the row of a message group.
type Group struct {
	Key Key
	// Version is the version of the queue's state when this row was written, or zero if the group has no
	// row.
	Version int64
	// Members is the extent of its [GroupList] or [FairList].
	Members Extent
	// Hidden counts its messages in flight and, on a FIFO queue, those delayed or parked.
	Hidden int64
	// Position is the group's sort key in the ready-group list, or zero if it is not in that list. On a
	// standard queue it is the ID of the group's first member.
	Position int64
}

// Empty reports whether the group has no members and no hidden messages, and so needs no row.
func (g *Group) Empty() bool { return g.Members.Size == 0 && g.Hidden == 0 }

// Upload is the row of a large body that belongs to no message, because it has not been sent yet or its
// message was deleted.
type Upload struct {
	// Queue is the queue that the body may be sent to. It is zero once the upload has ended.
	Queue  Number
	Chunks int64
	Bytes  int64
	// Until is when it times out. From then on its chunks are garbage.
	Until Time
}

// IsLive reports whether the upload belongs to the queue and has neither ended nor timed out.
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
