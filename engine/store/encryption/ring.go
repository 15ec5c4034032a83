package encryption

import (
	"maps"
	"slices"

	"queues/engine"
)

// keyRing is an immutable snapshot of the key file and the data keys.
type keyRing struct {
	file *File
	keys map[engine.KeyID]*dataKey
	// unreadable lists the data keys that cannot be used, in ascending order.
	unreadable []engine.KeyID
	// sealing maps a key's name to the data key for new messages. That data key has an error if the key is
	// disabled or the file has the wrong material.
	sealing map[string]*dataKey
}

func newKeyRing(f *File, keys map[engine.KeyID]*dataKey) *keyRing {
	r := &keyRing{file: f, keys: keys, sealing: map[string]*dataKey{}}
	for _, id := range slices.Sorted(maps.Keys(keys)) {
		d := keys[id]
		if id == commonID {
			continue
		}
		if d.err != nil {
			r.unreadable = append(r.unreadable, id)
		}

		k, err := f.find(d.Key)
		if err != nil || d.FirstVersion != k.Newest().Number {
			continue
		}

		// Several nodes may each have created a data key. Never choose a key that is not stored, because
		// its messages would be lost.
		other := r.sealing[d.Key]
		hasUsable := other != nil && other.err == nil
		if !hasUsable && d.recordVersion != 0 {
			r.sealing[d.Key] = d
		}
	}

	return r
}

// withFile returns a copy of the ring in which all data keys are unwrapped again with a new key file.
func (r *keyRing) withFile(f *File) *keyRing {
	keys := make(map[engine.KeyID]*dataKey, len(r.keys))
	for id, d := range r.keys {
		keys[id] = d.unwrap(f)
	}
	return newKeyRing(f, keys)
}

// withStored returns a copy of the ring that includes the stored data keys. Keys that are missing from
// stored are kept, and marked as not stored.
func (r *keyRing) withStored(stored []wrappedKey) *keyRing {
	keys := make(map[engine.KeyID]*dataKey, len(r.keys))
	for id, d := range r.keys {
		keys[id] = new(*d)
		keys[id].recordVersion = 0
	}

	for _, w := range stored {
		d := w.unwrap(r.file)
		old := keys[w.id]
		if d.cipher == nil && old != nil && old.cipher != nil {
			// Another node has rewrapped it under a version that our file does not have yet.
			d = old
			old.recordVersion = w.recordVersion
		}
		keys[w.id] = d
	}

	return newKeyRing(r.file, keys)
}

// with returns the ring with one data key added or replaced.
func (r *keyRing) with(w wrappedKey) *keyRing {
	keys := maps.Clone(r.keys)
	keys[w.id] = w.unwrap(r.file)
	return newKeyRing(r.file, keys)
}

// encryptionOff reports whether encryption is not in use: there is no key file, and the store has no data keys.
func (r *keyRing) encryptionOff() bool { return r.file == nil && len(r.keys) == 0 }

var errNoFile = keyError(engine.KeyNotFound, "The data is encrypted, but the server has no key file. Start it with --encryption-keys.")

// checkKeyFile returns an error if the store is encrypted and the key file is absent or has the wrong material
// for the server key. A disabled key is not an error, because an operator chose to disable it.
func (r *keyRing) checkKeyFile() error {
	if r.encryptionOff() {
		return nil
	}
	if r.file == nil {
		return errNoFile
	}
	if _, err := r.common(); err != nil {
		return err
	}

	server := r.file.server()
	if sealer := r.sealing[server.Name]; sealer != nil && server.Enabled {
		return sealer.err
	}
	return nil
}

// keysOf returns the keys for a queue's new messages. k is the key from the key file, or nil if the queue
// is unencrypted. sealer encrypts the messages and hasher hashes their deduplication IDs. Each data key is
// nil if it is not needed or not yet created.
func (r *keyRing) keysOf(q *engine.Queue) (k *Key, sealer, hasher *dataKey, err error) {
	if r.encryptionOff() {
		return nil, nil, nil, nil
	}

	var unusable error
	if r.file != nil && q.Kind == engine.FIFO {
		hasher, unusable = r.common()
	}

	k, err = r.file.keyOf(q)
	if err != nil {
		return nil, nil, nil, err
	}
	if k == nil {
		return nil, nil, hasher, nil
	}

	// Messages encrypted with the wrong material would be lost once the right file is restored.
	sealer = r.sealing[k.Name]
	if sealer == nil {
		_, unusable = r.common()
	} else if sealer.err != nil {
		unusable = sealer.err
	}
	return k, sealer, hasher, unusable
}

// common returns the data key that hashes deduplication IDs and encrypts secrets in records, or nil if
// that key has yet to be stored. An error means that the key file cannot unwrap the key, and may be the
// wrong file.
func (r *keyRing) common() (*dataKey, error) {
	d := r.keys[commonID]
	switch {
	case d == nil || d.recordVersion == 0 || d.Key == "":
		return nil, nil
	case d.err != nil:
		return nil, d.err
	default:
		return d, nil
	}
}

// commonSecret returns the secret of the common data key, or nil if it is unavailable.
func (r *keyRing) commonSecret() []byte {
	if d := r.keys[commonID]; d != nil {
		return d.secret
	}
	return nil
}

// open decrypts a stored message in place. The ring must have its key.
func (r *keyRing) open(m *engine.Message) error {
	d := r.keys[m.Key]
	switch {
	case m.Key == 0:
		return nil
	case m.Key == commonID:
		return errCorrupt
	case d.err != nil:
		return d.err
	default:
		return d.open(m)
	}
}

// cannotRead reports whether the given data key is in the ring but cannot be used.
func (r *keyRing) cannotRead(id engine.KeyID) bool { return r.keys[id] != nil && r.keys[id].err != nil }

// knows reports whether a message is unencrypted or its data key is in the ring.
func (r *keyRing) knows(m *engine.Message) bool { return m.Key == 0 || r.keys[m.Key] != nil }
