// Package encryption encrypts messages at rest, as a layer around an [engine.Store].
//
// There are three levels of keys. The key file has key encryption keys, each with versions
// of material. A version wraps data keys, which the store keeps in records. Each message is
// sealed under a key of its own, derived from a data key.
//
// The layer is there even without a key file. It passes everything through while the store
// has no data key. Once it has one, the layer rejects what it would have to encrypt, and
// treats encrypted messages as unreadable, so that nobody ever receives ciphertext.
//
// DESIGN.md has the reasons.
package encryption
