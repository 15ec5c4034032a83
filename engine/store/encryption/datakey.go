package encryption

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"queues/engine"
)

// recordKind is the kind of the records that hold data keys. PostgreSQL's function send
// rejects plain text once there is one.
const recordKind = engine.DataKeyRecord

// commonID is the data key that hashes deduplication ids and seals records, but no message.
// There is one for the whole store, so that an id keeps its hash whatever happens to its
// queue's key.
const commonID engine.KeyID = 1

// wrapped is a data key as its record has it.
type wrapped struct {
	// Key and Version name the material that wraps it.
	Key     string `json:"key"`
	Version int    `json:"version"`
	// FirstVersion is the version that wrapped it first. It seals new messages only while that is
	// the newest.
	FirstVersion int    `json:"made"`
	Sealed       []byte `json:"sealed"`

	id engine.KeyID
	// stored is the version of its record; zero if the store may lack it.
	stored int64
}

// dataKey is a data key with the result of unwrapping it.
type dataKey struct {
	wrapped
	// secret and box are nil if the file lacks the material.
	secret []byte
	box    *box
	// hashing is derived from the secret of the common key.
	hashing []byte
	// err says why its messages are unreadable.
	err error
}

// wrap wraps a secret under the newest version of a key.
func wrap(id engine.KeyID, secret []byte, k *Key, firstVersion int) wrapped {
	w := wrapped{id: id, Key: k.Name, Version: k.Newest().Number, FirstVersion: firstVersion}
	w.Sealed = k.Newest().box.sealCopy(secret, w.additionalData())
	return w
}

// additionalData keeps whoever can write the store from giving a data key another role.
func (w *wrapped) additionalData() []byte {
	return fmt.Appendf(nil, "%s %d %d", recordKind, w.id, w.FirstVersion)
}

func randomID() engine.KeyID { return engine.KeyID(binary.BigEndian.Uint64(randomKey())>>2 | 1<<62) }

func (w *wrapped) record() engine.Record {
	return engine.Record{Kind: recordKind, Key: fmt.Sprintf("%016x", int64(w.id)), Version: w.stored, Value: must(json.Marshal(w))}
}

// readRecord returns false for a record that names no data key. A damaged value yields a
// key that nothing unwraps.
func readRecord(r engine.Record) (w wrapped, ok bool) {
	id, err := strconv.ParseInt(r.Key, 16, 64)
	if json.Unmarshal(r.Value, &w) != nil || !validName.MatchString(w.Key) || len(w.Sealed) != nonceBytes+keyBytes+tagBytes {
		w = wrapped{}
	}
	w.id = engine.KeyID(id)
	w.stored = r.Version
	return w, err == nil && id > 0 && w.record().Key == r.Key
}

func (w wrapped) unwrap(f *File) *dataKey {
	d := &dataKey{wrapped: w}
	if w.Key == "" {
		d.err = keyError(engine.KeyInvalid, "The data key %016x is missing from the store, or damaged. Restore a backup.", int64(w.id))
		return d
	}
	k, err := f.find(w.Key)
	var v Version
	if err == nil {
		v, err = k.version(w.Version)
	}
	d.err = err
	if err != nil {
		return d
	}
	secret, ok := v.box.open(slices.Clone(w.Sealed), w.additionalData())
	if !ok {
		d.err = keyError(engine.KeyInvalid, "The key file has other material for version %d of the encryption key %q than the data was encrypted with.", w.Version, w.Key)
		return d
	}
	d.secret = secret
	if w.id != commonID {
		d.box = newBox(secret)
		d.err = k.disabled()
		return d
	}
	// It ignores a disabled server's key, which must not stop the FIFO queues of other keys.
	derived := must(hkdf.Expand(sha256.New, secret, "common", 2*keyBytes))
	d.box = newBox(derived[:keyBytes])
	d.hashing = derived[keyBytes:]
	return d
}

// hash returns the stored form of a deduplication id.
func (k *dataKey) hash(queue engine.QueueID, dedup string) string {
	h := hmac.New(sha256.New, k.hashing)
	b := append(append(make([]byte, 0, 144), queue[:]...), dedup...)
	h.Write(b)
	return hashedDedup + base64.RawURLEncoding.EncodeToString(h.Sum(b[:0]))
}
