package encryption

import (
	"encoding/binary"
	"strings"
	"unsafe"

	"queues/engine"
)

// envelopeVersion is the first byte of an envelope. The sealed content follows: the trace
// header, the deduplication id, a large body's digest and secret, the number of attributes
// and their parts, each with its length before it, and then the body.
const envelopeVersion = 1

// hashedDedup begins the stored deduplication id of an encrypted message.
const hashedDedup = "#"

var errDamaged = &engine.Error{Code: engine.KeyInvalid, Text: "The encrypted message is damaged. Delete it, or restore a backup."}

// seal returns the message as the store gets it, without a deduplication id.
func (k *dataKey) seal(m *engine.Message) engine.Message {
	out := engine.Message{ID: m.ID, Sender: m.Sender, Group: m.Group, Key: k.id}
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
	b = appendPart(appendPart(appendPart(appendPart(b, m.Trace), m.Dedup), digest), secret)
	b = binary.AppendUvarint(b, uint64(len(m.Attributes)))
	for _, a := range m.Attributes {
		b = appendPart(appendPart(appendPart(b, a.Name), a.Type), a.Value)
	}
	b = append(append(b, m.Body...), make([]byte, tagBytes)...)
	k.box.seal(b[1:len(b)-tagBytes], additionalDataOf(out.Large))
	out.Body = unsafe.String(&b[0], len(b)) // nobody else has b
	return out
}

// additionalDataOf ties an envelope to its large body. Ids and queues change when a message moves,
// so it is tied to neither.
func additionalDataOf(l *engine.LargeBody) []byte {
	if l == nil {
		return nil
	}
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 24), l.ID[:]...), uint64(l.Bytes))
}

func appendPart[T string | []byte](b []byte, part T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(part))), part...)
}

// open decrypts a stored message in place, or leaves it as it is.
func (k *dataKey) open(m *engine.Message) error {
	if m.Body == "" || m.Body[0] != envelopeVersion {
		return errDamaged
	}
	content, ok := k.box.open([]byte(m.Body[1:]), additionalDataOf(m.Large))
	if !ok {
		return errDamaged
	}
	return unpack(content, m)
}

// unpack puts the content of an envelope into its message.
func unpack(content []byte, m *engine.Message) error {
	r := parts{rest: content}
	out := *m
	out.Key = 0
	out.Trace = string(r.next())
	// A move has replaced the hash with the message's id.
	dedup := r.next()
	if strings.HasPrefix(m.Dedup, hashedDedup) {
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
		return errDamaged
	}
	out.Body = unsafe.String(unsafe.SliceData(r.rest), len(r.rest)) // no attribute reaches these bytes
	*m = out
	return nil
}

// clearContent removes all of a message that is sealed.
func clearContent(m *engine.Message) {
	m.Body = ""
	m.Attributes = nil
	m.Trace = ""
	if strings.HasPrefix(m.Dedup, hashedDedup) {
		m.Dedup = ""
	}
}

// parts reads lengths and bytes, and stops at the first missing one.
type parts struct {
	rest   []byte
	failed bool
}

func (r *parts) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 || n > uint64(len(r.rest)-size) {
		r.rest = nil
		r.failed = true
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *parts) next() []byte {
	n := r.number()
	part := r.rest[:n:n]
	r.rest = r.rest[n:]
	return part
}
