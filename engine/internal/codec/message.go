package codec

import (
	"crypto/md5"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"queues/engine"
)

// The first byte of an encoded message is its version, plus a flag for each optional part. The PostgreSQL driver's
// garbage collection tests hasLarge in SQL.
const (
	messageVersion = 1
	hasKey         = 2
	hasLarge       = 4
	hasDigest      = 8
	hasChecksum    = 16
	hasPlainSize   = 32
	allFlags       = hasKey | hasLarge | hasDigest | hasChecksum | hasPlainSize
)

// minDigestedBytes is the body size from which the digest is stored. A shorter body is cheap to hash again.
const minDigestedBytes = 1 << 10

// prefixBytes is the length of the version and the ID, with which every message begins.
const prefixBytes = 1 + 16

// ErrMessage is returned for bytes that [EncodeMessage] cannot have produced.
var ErrMessage = errors.New("the stored message cannot be read")

// EncodeMessage encodes every field of a message except its body. The format is a version byte, the
// message ID, the optional large body ID and size, the optional data key ID, length-prefixed strings and
// attributes, the optional size before encryption, the optional digest of the body, and a checksum that also covers
// the body. The optional IDs and the large body's size have fixed lengths, so that SQL can read them.
//
// To store a message again, first [Verify] it, or the new checksum would hide that it has changed.
func EncodeMessage(m *engine.Message) []byte {
	size := prefixBytes + len(m.Sender) + len(m.Trace) + len(m.Group) + len(m.Dedup) + 5*4 + md5.Size + crc32.Size
	for _, a := range m.Attributes {
		size += len(a.Name) + len(a.Type) + len(a.Value) + 3*4
	}

	b := make([]byte, 0, size)
	b = append(b, messageVersion|hasChecksum)
	b = append(b, m.ID[:]...)
	b = appendOptional(b, m)
	for _, s := range []string{m.Sender, m.Trace, m.Group, m.Dedup} {
		b = appendText(b, s)
	}
	b = appendAttributes(b, m)

	if m.PlainSize > 0 {
		b[0] |= hasPlainSize
		b = binary.AppendUvarint(b, uint64(m.PlainSize))
	}
	if len(m.Body) >= minDigestedBytes && m.HasDigest() {
		b[0] |= hasDigest
		b = append(b, m.Digest.Sum[:]...)
	}
	return binary.BigEndian.AppendUint32(b, checksum(b, m.Body))
}

func appendAttributes(b []byte, m *engine.Message) []byte {
	// Store the count plus one to distinguish nil from empty. Values do the same.
	if m.Attributes == nil {
		return binary.AppendUvarint(b, 0)
	}

	b = binary.AppendUvarint(b, uint64(len(m.Attributes))+1)
	for _, a := range m.Attributes {
		b = appendText(b, a.Name)
		b = appendText(b, a.Type)
		if a.Value == nil {
			b = binary.AppendUvarint(b, 0)
			continue
		}
		b = binary.AppendUvarint(b, uint64(len(a.Value))+1)
		b = append(b, a.Value...)
	}
	return b
}

// appendOptional appends the large body and the data key ID if m has them, and sets their flags in b[0].
func appendOptional(b []byte, m *engine.Message) []byte {
	l := m.Large
	if l != nil {
		b[0] |= hasLarge
		b = binary.BigEndian.AppendUint64(append(b, l.ID[:]...), uint64(l.Bytes))
	}
	if m.Key != 0 {
		b[0] |= hasKey
		b = binary.BigEndian.AppendUint64(b, uint64(m.Key))
	}

	if l != nil {
		var text byte
		if l.Text {
			text = 1
		}
		b = append(b, text)
		b = appendText(b, l.Digest)
		b = appendText(b, l.Secret)
	}
	return b
}

// head decodes the large body's ID and size and the data key ID into m, if flags says that they are
// present.
func (r *reader) head(flags byte, m *engine.Message) {
	if flags&hasLarge != 0 {
		m.Large = new(engine.LargeBody)
		copy(m.Large.ID[:], r.take(16))
		m.Large.Bytes = r.positive()
	}
	if flags&hasKey != 0 {
		m.Key = engine.KeyID(r.positive())
	}
}

// optional decodes the output of appendOptional into m.
func (r *reader) optional(flags byte, m *engine.Message) {
	r.head(flags, m)
	if l := m.Large; l != nil {
		l.Text = r.uvarint() != 0
		l.Digest = r.text()
		l.Secret = r.text()
	}
}

// positive reads a positive number of eight bytes.
func (r *reader) positive() (n int64) {
	if b := r.take(8); b != nil {
		n = int64(binary.BigEndian.Uint64(b))
	}
	r.failed = r.failed || n <= 0
	return n
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

// DecodeMessage unpacks what [EncodeMessage] packed, except the digest; see [DecodeDigest]. The result
// shares no memory with b. It does not check the checksum; see [Verify].
func DecodeMessage(b []byte) (engine.Message, error) {
	var m engine.Message
	if len(b) < prefixBytes || b[0]&^allFlags != messageVersion {
		return m, ErrMessage
	}

	m.ID = DecodeID(b)
	d := reader{rest: withoutChecksum(b)[prefixBytes:]}
	d.optional(b[0], &m)
	m.Sender = d.text()
	m.Trace = d.text()
	m.Group = d.text()
	m.Dedup = d.text()
	m.Attributes = d.attributes()
	if b[0]&hasPlainSize != 0 {
		m.PlainSize = int(d.uvarint())
		d.failed = d.failed || m.PlainSize <= 0
	}
	if b[0]&hasDigest != 0 {
		d.take(md5.Size)
	}

	if d.failed || len(d.rest) > 0 {
		return engine.Message{}, ErrMessage
	}
	return m, nil
}

// DecodeID returns the message ID of an encoded message, even if the rest cannot be decoded. It returns zero if b
// is too short.
func DecodeID(b []byte) (id engine.MessageID) {
	if len(b) >= prefixBytes {
		copy(id[:], b[1:])
	}
	return id
}

// DecodeDigest returns the digest in an encoded message, or nil if it has none. body must be the whole body
// that was stored with b.
func DecodeDigest(b []byte, body string) *engine.BodyDigest {
	b = withoutChecksum(b)
	if len(b) < prefixBytes+md5.Size || b[0]&hasDigest == 0 {
		return nil
	}
	return &engine.BodyDigest{Body: body, Sum: [md5.Size]byte(b[len(b)-md5.Size:])}
}

func (r *reader) attributes() []engine.Attribute {
	countPlusOne := r.uvarint()
	if countPlusOne == 0 {
		return nil
	}

	count := countPlusOne - 1
	// Each attribute takes three bytes at least, which bounds the allocation.
	if count > uint64(len(r.rest))/3 {
		r.failed = true
		return nil
	}

	attributes := make([]engine.Attribute, count)
	for i := range attributes {
		attributes[i] = engine.Attribute{Name: r.text(), Type: r.text()}
		if size := r.uvarint(); size > 0 {
			attributes[i].Value = append([]byte{}, r.take(size-1)...)
		}
	}
	return attributes
}

// reader decodes numbers and strings from a byte slice. On truncated input it sets failed and returns zero
// values.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) uvarint() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.failed = true
		r.rest = nil
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) take(n uint64) []byte {
	if n > uint64(len(r.rest)) {
		r.failed = true
		r.rest = nil
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) text() string { return string(r.take(r.uvarint())) }

// refBytes is the length of a reference: four numbers of eight bytes.
const refBytes = 32

// Ref is the decoded form of an [engine.Ref], which identifies one delivery of one message.
type Ref struct {
	// Queue is the queue's number. Epoch changes with each purge.
	Queue int64
	Epoch int64
	// Message is the message's number, Stamp is random and new with each receive.
	Message int64
	Stamp   int64
}

// Encode packs the message reference into the opaque bytes that a receipt handle carries.
func (r Ref) Encode() engine.Ref {
	var b [refBytes]byte
	binary.BigEndian.PutUint64(b[0:], uint64(r.Queue))
	binary.BigEndian.PutUint64(b[8:], uint64(r.Epoch))
	binary.BigEndian.PutUint64(b[16:], uint64(r.Message))
	binary.BigEndian.PutUint64(b[24:], uint64(r.Stamp))
	return engine.Ref(b[:])
}

// DecodeRef decodes the message reference from a receipt handle, as written by [Ref.Encode]. It returns
// false if the length is wrong.
func DecodeRef(ref engine.Ref) (Ref, bool) {
	if len(ref) != refBytes {
		return Ref{}, false
	}
	b := []byte(ref)
	return Ref{
		Queue:   int64(binary.BigEndian.Uint64(b[0:])),
		Epoch:   int64(binary.BigEndian.Uint64(b[8:])),
		Message: int64(binary.BigEndian.Uint64(b[16:])),
		Stamp:   int64(binary.BigEndian.Uint64(b[24:])),
	}, true
}
