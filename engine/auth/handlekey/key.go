package handlekey

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"time"
)

const (
	secretBytes = 32
	// maxWrappers is how many of a node's secrets wrap a key. Any one of them unwraps it, so
	// the others may leave the file while no server runs.
	maxWrappers = 8
	// maxCopies leaves room for nodes whose files differ. The oldest copies are dropped.
	maxCopies = 3 * maxWrappers
)

// Material is the secrets that a node has outside the store.
type Material struct {
	// Wrapping are the secrets that may wrap a key, the best first.
	Wrapping [][]byte
	// All are the secrets that may have wrapped one, including Wrapping.
	All [][]byte
	// Encryption is true if Wrapping is from the encryption key file, of which no client
	// knows any part.
	Encryption bool
}

// key is a handle key. Its JSON is the stored form.
type key struct {
	ID string `json:"id"`
	// From and Until are those of [engine.HandleKey].
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until,omitzero"`
	// Encryption is that of the [Material] that wrapped it first.
	Encryption bool          `json:"encryption,omitempty"`
	Copies     []wrappedCopy `json:"copies,omitempty"`

	// secret is nil if this node cannot unwrap the key.
	secret []byte
}

// wrappedCopy is a key's secret under one wrapper.
type wrappedCopy struct {
	// Wrapper identifies the wrapper without revealing it.
	Wrapper []byte `json:"wrapper"`
	Sealed  []byte `json:"sealed"`
}

func newKey(m Material) key {
	k := key{ID: rand.Text(), Encryption: m.Encryption, secret: make([]byte, secretBytes)}
	_, _ = rand.Read(k.secret) // never fails
	return k
}

func (k key) retired() bool { return !k.Until.IsZero() }

func (k key) expired(now time.Time) bool { return k.retired() && !now.Before(k.Until) }

// current reports whether this node can sign with the key, and it is not retired.
func (k key) current() bool { return k.secret != nil && !k.retired() }

// retire ends the key at a time, unless it ends sooner.
func (k *key) retire(until time.Time) {
	if !k.retired() || until.Before(k.Until) {
		k.Until = until
	}
}

// derive returns the name and the cipher that a wrapper has for this key.
func (k key) derive(wrapper []byte) ([]byte, cipher.AEAD) {
	const nameBytes = 16
	derived := must(hkdf.Key(sha256.New, wrapper, []byte(k.ID), recordKind, nameBytes+secretBytes))
	block := must(aes.NewCipher(derived[nameBytes:]))
	return derived[:nameBytes], must(cipher.NewGCMWithRandomNonce(block))
}

// copyUnder returns the sealed secret under the wrapper of that name, or nil.
func (k key) copyUnder(name []byte) []byte {
	for _, c := range k.Copies {
		if bytes.Equal(c.Wrapper, name) {
			return c.Sealed
		}
	}
	return nil
}

// unwrap returns the key's secret, or nil if the material opens no copy.
func (k key) unwrap(m Material) []byte {
	for _, wrapper := range m.All {
		name, box := k.derive(wrapper)
		secret, err := box.Open(nil, nil, k.copyUnder(name), nil)
		if err == nil && len(secret) == secretBytes {
			return secret
		}
	}
	return nil
}

// wrap adds the copies that the material lacks. It leaves the others: they may be those of
// a node with another version of the file.
func (k *key) wrap(m Material) {
	for _, wrapper := range m.Wrapping[:min(len(m.Wrapping), maxWrappers)] {
		name, box := k.derive(wrapper)
		if k.copyUnder(name) == nil {
			added := wrappedCopy{Wrapper: name, Sealed: box.Seal(nil, nil, k.secret, nil)}
			k.Copies = append(slices.Clip(k.Copies), added)
		}
	}
	k.Copies = k.Copies[max(0, len(k.Copies)-maxCopies):]
}

// must is for calls that fail only with an impossible argument.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
