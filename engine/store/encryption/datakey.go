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

// recordKind is the kind of the records that hold data keys.
const recordKind = engine.DataKeyRecord

// commonID identifies the common data key, which hashes deduplication IDs and encrypts records, but never
// messages. The whole store shares it, so that hashes stay the same when a queue's key changes.
const commonID engine.KeyID = 1

// wrappedKey is the stored form of a data key, encrypted with a key from the key file.
type wrappedKey struct {
	// Key and Version name the material that wraps it.
	Key     string `json:"key"`
	Version int    `json:"version"`
	// FirstVersion is the key version that first wrapped the data key. The data key encrypts new messages
	// only while that version is the newest.
	FirstVersion int    `json:"first_version"`
	Sealed       []byte `json:"sealed"`

	id engine.KeyID
	// recordVersion is the version of the data key's record, or zero if the record may be missing from the store.
	recordVersion int64
}

// dataKey is a data key with the result of unwrapping it.
type dataKey struct {
	wrappedKey
	// secret and cipher are nil if the file lacks the material.
	secret []byte
	cipher *xaesCipher
	// hmacKey is the HMAC key for deduplication IDs. Only the common data key has it.
	hmacKey []byte
	// err says why the data key cannot be used, or is nil.
	err error
}

// wrap encrypts the secret of a data key with the newest version of k, so that the data key can be stored.
func wrap(id engine.KeyID, secret []byte, k *Key, firstVersion int) wrappedKey {
	w := wrappedKey{id: id, Key: k.Name, Version: k.Newest().Number, FirstVersion: firstVersion}
	w.Sealed = k.Newest().cipher.sealCopy(secret, w.additionalData())
	return w
}

// additionalData returns the authenticated data for wrapping. It prevents an attacker who can write to the
// store from changing a data key's ID or first version.
func (w *wrappedKey) additionalData() []byte {
	return fmt.Appendf(nil, "%s %d %d", recordKind, w.id, w.FirstVersion)
}

func randomID() engine.KeyID { return engine.KeyID(binary.BigEndian.Uint64(randomKey())>>2 | 1<<62) }

func (w *wrappedKey) record() engine.Record {
	return engine.Record{
		Kind:    recordKind,
		Key:     fmt.Sprintf("%016x", int64(w.id)),
		Version: w.recordVersion,
		Value:   must(json.Marshal(w)),
	}
}

// readRecord decodes the record of a data key. It returns false if the record's key is not a data key ID.
// A corrupt value yields a data key that cannot be unwrapped.
func readRecord(r engine.Record) (w wrappedKey, ok bool) {
	id, err := strconv.ParseInt(r.Key, 16, 64)
	if json.Unmarshal(r.Value, &w) != nil || !validName().MatchString(w.Key) || len(w.Sealed) != nonceBytes+keyBytes+tagBytes {
		w = wrappedKey{}
	}
	w.id = engine.KeyID(id)
	w.recordVersion = r.Version
	return w, err == nil && id > 0 && w.record().Key == r.Key
}

// unwrap decrypts the data key with the key file. If the data key cannot be used, the result's err field
// says why.
func (w wrappedKey) unwrap(f *File) *dataKey {
	d := &dataKey{wrappedKey: w}
	if w.Key == "" {
		d.err = keyError(engine.KeyInvalid, "The data key %016x is missing from the store, or corrupt. Restore a backup.", int64(w.id))
		return d
	}

	k, err := f.find(w.Key)
	if err != nil {
		d.err = err
		return d
	}

	v, err := k.version(w.Version)
	if err != nil {
		d.err = err
		return d
	}

	secret, ok := v.cipher.open(slices.Clone(w.Sealed), w.additionalData())
	if !ok {
		d.err = keyError(engine.KeyInvalid, "The key file has other material for version %d of the encryption key %q than the data was encrypted with.", w.Version, w.Key)
		return d
	}

	d.secret = secret
	if w.id != commonID {
		d.cipher = newXAESCipher(secret)
		d.err = k.checkEnabled()
		return d
	}

	// The common data key works even if the server key is disabled, because FIFO queues with other keys
	// need it.
	derived := must(hkdf.Expand(sha256.New, secret, "common", 2*keyBytes))
	d.cipher = newXAESCipher(derived[:keyBytes])
	d.hmacKey = derived[keyBytes:]
	return d
}

// hash returns the HMAC that is stored in place of a deduplication ID. k must be the common data key.
func (k *dataKey) hash(queue engine.QueueID, dedup string) string {
	h := hmac.New(sha256.New, k.hmacKey)
	b := make([]byte, 0, 144)
	b = append(b, queue[:]...)
	b = append(b, dedup...)
	h.Write(b)
	return hashedDedupPrefix + base64.RawURLEncoding.EncodeToString(h.Sum(b[:0]))
}
