package encryption

import (
	"encoding/binary"
	"strings"
	"unsafe"

	"queues/engine"
)

// envelopeVersion is the first byte of an envelope, which is the stored body of an encrypted message. The
// encrypted content follows: the trace header, the deduplication ID, a large body's digest and secret, the
// attribute count, each attribute's name, type and value, and the body. Every string except the body is
// length-prefixed.
const envelopeVersion = 1

// hashedDedupPrefix is the prefix of a hashed deduplication ID.
const hashedDedupPrefix = "#"

var errCorrupt = &engine.Error{Code: engine.KeyInvalid, Text: "The encrypted message is corrupt. Delete it, and check the disk."}

// seal returns a copy of m whose content is encrypted into an envelope in Body. The copy's Dedup field is
// empty.
func (k *dataKey) seal(m *engine.Message) engine.Message {
	out := engine.Message{ID: m.ID, Sender: m.Sender, Group: m.Group, Key: k.id, PlainSize: m.Size()}
	var digest, secret string
	if l := m.Large; l != nil {
		digest = l.Digest
		secret = l.Secret
		out.Large = &engine.LargeBody{ID: l.ID, Bytes: l.Bytes, Text: l.Text}
	}

	size := len(m.Trace) + len(m.Dedup) + len(digest) + len(secret) + 5*binary.MaxVarintLen16 + len(m.Body)
	for _, a := range m.Attributes {
		size += len(a.Name) + len(a.Type) + len(a.Value) + 3*binary.MaxVarintLen32
	}

	b := make([]byte, 1+nonceBytes, 1+nonceBytes+size+tagBytes)
	b[0] = envelopeVersion
	b = appendPart(b, m.Trace)
	b = appendPart(b, m.Dedup)
	b = appendPart(b, digest)
	b = appendPart(b, secret)

	b = binary.AppendUvarint(b, uint64(len(m.Attributes)))
	for _, a := range m.Attributes {
		b = appendPart(b, a.Name)
		b = appendPart(b, a.Type)
		b = appendPart(b, a.Value)
	}

	b = append(b, m.Body...)
	b = append(b, make([]byte, tagBytes)...)
	k.cipher.seal(b[1:len(b)-tagBytes], additionalDataOf(out.Large))
	out.Body = unsafe.String(&b[0], len(b)) // safe because b is not used again
	return out
}

// additionalDataOf returns the authenticated data that binds an envelope to its large body, if any. It
// omits the message ID and the queue, because both can change when a message moves.
func additionalDataOf(l *engine.LargeBody) []byte {
	if l == nil {
		return nil
	}
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 24), l.ID[:]...), uint64(l.Bytes))
}

func appendPart[T string | []byte](b []byte, part T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(part))), part...)
}

// open decrypts a stored message in place. After an error, the message is unchanged.
func (k *dataKey) open(m *engine.Message) error {
	if m.Body == "" || m.Body[0] != envelopeVersion {
		return errCorrupt
	}
	content, ok := k.cipher.open([]byte(m.Body[1:]), additionalDataOf(m.Large))
	if !ok {
		return errCorrupt
	}
	return unpack(content, m)
}

// unpack decodes the decrypted content of an envelope into m.
func unpack(content []byte, m *engine.Message) error {
	r := partReader{rest: content}
	out := *m
	out.Key = 0
	out.PlainSize = 0
	out.Trace = string(r.next())

	// If a move has replaced the hash with the message ID, that deduplication ID stays.
	dedup := r.next()
	if strings.HasPrefix(m.Dedup, hashedDedupPrefix) {
		out.Dedup = string(dedup)
	}

	digest := r.next()
	secret := r.next()
	if m.Large != nil {
		out.Large = new(*m.Large)
		out.Large.Digest = string(digest)
		out.Large.Secret = string(secret)
	}

	for n := r.number(); n > 0 && !r.failed; n-- {
		out.Attributes = append(out.Attributes, engine.Attribute{Name: string(r.next()), Type: string(r.next()), Value: r.next()})
	}
	if r.failed {
		return errCorrupt
	}

	out.Body = unsafe.String(unsafe.SliceData(r.rest), len(r.rest)) // safe because no attribute aliases these bytes
	*m = out
	return nil
}

// clearContent removes the ciphertext and the hashed deduplication ID from a message that cannot be
// decrypted.
func clearContent(m *engine.Message) {
	m.Body = ""
	m.Attributes = nil
	m.Trace = ""
	if strings.HasPrefix(m.Dedup, hashedDedupPrefix) {
		m.Dedup = ""
	}
}

// partReader decodes length-prefixed values. After truncated input, it sets failed and returns empty values.
type partReader struct {
	rest   []byte
	failed bool
}

func (r *partReader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 || n > uint64(len(r.rest)-size) {
		r.rest = nil
		r.failed = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *partReader) next() []byte {
	n := r.number()
	part := r.rest[:n:n]
	r.rest = r.rest[n:]
	return part
}
