package encryption

import (
	"fmt"
	"slices"

	"queues/engine"
)

// File is the immutable content of a key file. A nil *File means that the server has no key file.
type File struct {
	Keys []*Key
	// byID has every key under its name and its aliases.
	byID map[string]*Key
}

// Key is a key encryption key.
type Key struct {
	Name    string
	Aliases []string
	// Account restricts the key to the queues of one account. If it is empty, all accounts may use the
	// key.
	Account string
	Enabled bool
	// Versions is in ascending order and is never empty.
	Versions []Version
}

// Version is one version of a key's material.
type Version struct {
	Number int
	// Created is the date of creation, for information only.
	Created string
	cipher  *xaesCipher
	// handleSecret is derived from the material; see [Keys.HandleSecrets].
	handleSecret []byte
}

// Newest returns the version that wraps new data keys.
func (k *Key) Newest() Version { return k.Versions[len(k.Versions)-1] }

func (k *Key) version(number int) (Version, error) {
	i := slices.IndexFunc(k.Versions, func(v Version) bool { return v.Number == number })
	if i < 0 {
		return Version{}, keyError(engine.KeyInvalid, "The key file lacks version %d of the encryption key %q.", number, k.Name)
	}
	return k.Versions[i], nil
}

// checkEnabled returns a KeyDisabled error if the key is disabled, and nil otherwise.
func (k *Key) checkEnabled() error {
	if k.Enabled {
		return nil
	}
	return keyError(engine.KeyDisabled, "The encryption key %q is disabled.", k.Name)
}

// find returns the key with that name or alias.
func (f *File) find(id string) (*Key, error) {
	if f == nil {
		return nil, keyError(engine.KeyNotFound, "The encryption key %.100q is needed, but the server has no key file.", id)
	}
	if k := f.byID[id]; k != nil {
		return k, nil
	}

	const text = `The key file has no encryption key %.100q. Restore the key if messages were encrypted with it. Otherwise add it with "%.400s".`
	return nil, keyError(engine.KeyNotFound, text, id, engine.CreateKeyCommand(id))
}

// server returns the server's own key, which every file has.
func (f *File) server() *Key { return f.byID[engine.ServerKey] }

// keyOf returns the key for a queue's new messages, or nil if the queue is unencrypted. It fails if the
// key is missing, disabled or restricted to another account.
func (f *File) keyOf(q *engine.Queue) (*Key, error) {
	id := q.EncryptionKey()
	if id == "" {
		return nil, nil
	}

	k, err := f.find(id)
	if err != nil {
		return nil, err
	}
	if k.Account != "" && k.Account != q.Name.Account {
		return nil, keyError(engine.KeyDenied, "The encryption key %.100q is for another account.", id)
	}
	return k, k.checkEnabled()
}

func keyError(code engine.Code, format string, args ...any) error {
	return &engine.Error{Code: code, Text: fmt.Sprintf(format, args...)}
}
