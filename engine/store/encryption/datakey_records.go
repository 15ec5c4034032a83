package encryption

import (
	"context"
	"slices"

	"queues/engine"
)

// withKeyLock runs the steps in order while holding the lock on data key records. It stops at the first
// error.
func (s *Store) withKeyLock(ctx context.Context, steps ...func(context.Context) error) error {
	select {
	case s.keyLock <- struct{}{}:
		defer func() { <-s.keyLock }()
	case <-ctx.Done():
		return ctx.Err()
	}

	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// dataKeys reads the records of wrapped data keys. A record with an invalid ID decodes to nil.
var dataKeys = engine.Records[*wrappedKey]{
	Kind: recordKind,
	Decode: func(r engine.Record) *wrappedKey {
		if w, ok := readRecord(r); ok {
			return &w
		}
		return nil
	},
}

// readDataKeys returns the store's data keys.
func (s *Store) readDataKeys(ctx context.Context) ([]wrappedKey, error) {
	stored, err := dataKeys.List(ctx, s.Store)
	if err != nil {
		return nil, err
	}

	var all []wrappedKey
	for _, w := range stored {
		if w != nil {
			all = append(all, *w)
		}
	}
	return all, nil
}

// loadDataKeys reads the data keys from the database and adds them to the in-memory key ring.
func (s *Store) loadDataKeys(ctx context.Context) error {
	stored, err := s.readDataKeys(ctx)
	if err != nil {
		return err
	}

	s.updateRing(func(r *keyRing) *keyRing { return r.withStored(stored) })
	return nil
}

// putDataKey stores a data key and adds it to the key ring. If another node has written the record first, it
// loads the stored keys instead.
func (s *Store) putDataKey(ctx context.Context, w wrappedKey) error {
	r, err := s.Store.PutRecord(ctx, w.record())
	switch {
	case engine.HasCode(err, engine.RecordChanged):
		return s.loadDataKeys(ctx)
	case engine.HasCode(err, engine.OutcomeUnknown): // only the key's outcome is unknown; the caller's operation has not begun
		return &engine.Error{Code: engine.Unavailable, Text: "a data key could not be stored", Err: err}
	case err != nil:
		return err
	}

	w.recordVersion = r.Version
	s.updateRing(func(r *keyRing) *keyRing { return r.with(w) })
	return nil
}

// ensureDataKeys stores any data keys that are in memory but missing from the store. It also creates the
// common data key and the server key's data key if they do not exist.
func (s *Store) ensureDataKeys(ctx context.Context) error {
	for _, d := range s.ring.Load().keys {
		if d.recordVersion == 0 && d.Key != "" {
			if err := s.putDataKey(ctx, d.wrappedKey); err != nil {
				return err
			}
		}
	}

	r := s.ring.Load()
	if r.file == nil {
		return nil
	}
	if d, err := r.common(); d == nil && err == nil {
		if err := s.createCommonKey(ctx, r); err != nil {
			return err
		}
	}

	return s.ensureDataKeyFor(ctx, r.file.server())
}

// createCommonKey generates and stores the common data key, which hashes deduplication IDs and encrypts
// secrets in records. It logs a warning if this replaces an existing key.
func (s *Store) createCommonKey(ctx context.Context, r *keyRing) error {
	w := wrap(commonID, randomKey(), r.file.server(), 0)
	if old := r.keys[commonID]; old != nil {
		s.options.Log.Warn("the common data key cannot be read, so it is replaced; deduplication forgets earlier sends")
		w.recordVersion = old.recordVersion
	}
	return s.putDataKey(ctx, w)
}

// ensureDataKeyFor creates a data key for the newest version of k if there is none. It does nothing if k
// is disabled or the key file cannot unwrap the common data key.
func (s *Store) ensureDataKeyFor(ctx context.Context, k *Key) error {
	r := s.ring.Load()
	if common, _ := r.common(); common == nil || !k.Enabled || r.sealing[k.Name] != nil {
		return nil
	}
	return s.putDataKey(ctx, wrap(randomID(), randomKey(), k, k.Newest().Number))
}

// ringFor returns a key ring with an entry for the data key of each of n messages. It reloads the data
// keys if any is unknown, because another node may have just created it.
func (s *Store) ringFor(ctx context.Context, n int, message func(int) *engine.Message) (*keyRing, error) {
	r := s.ring.Load()
	var unknown []engine.KeyID
	for i := range n {
		if m := message(i); !r.knows(m) && !slices.Contains(unknown, m.Key) {
			unknown = append(unknown, m.Key)
		}
	}
	if unknown == nil {
		return r, nil
	}

	err := s.withKeyLock(ctx, s.loadDataKeys, func(context.Context) error {
		for _, id := range unknown {
			if s.ring.Load().keys[id] == nil {
				s.updateRing(func(r *keyRing) *keyRing { return r.with(wrappedKey{id: id}) })
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	return s.ring.Load(), nil
}
