package encryption

import (
	"context"
	"slices"

	"queues/engine"
)

// withKeyLock runs steps that read or write data keys, until one fails.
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

// dataKeys are the wrapped data keys. A record that names none reads as nil.
var dataKeys = engine.Records[*wrapped]{
	Kind: recordKind,
	Decode: func(r engine.Record) *wrapped {
		if w, ok := readRecord(r); ok {
			return &w
		}
		return nil
	},
}

// read returns the store's data keys.
func (s *Store) read(ctx context.Context) ([]wrapped, error) {
	stored, err := dataKeys.List(ctx, s.Store)
	var all []wrapped
	for _, w := range stored {
		if w != nil {
			all = append(all, *w)
		}
	}
	return all, err
}

// load puts the store's data keys into the ring.
func (s *Store) load(ctx context.Context) error {
	stored, err := s.read(ctx)
	if err == nil {
		s.change(func(r *ring) *ring { return r.withStored(stored) })
	}
	return err
}

// put stores a data key. If another node was first, it loads that node's.
func (s *Store) put(ctx context.Context, w wrapped) error {
	r, err := s.Store.PutRecord(ctx, w.record())
	switch {
	case engine.HasCode(err, engine.RecordChanged):
		return s.load(ctx)
	case engine.HasCode(err, engine.OutcomeUnknown): // of the key: the caller's own work has not begun
		return &engine.Error{Code: engine.Unavailable, Text: "a data key could not be stored", Err: err}
	case err != nil:
		return err
	}
	w.stored = r.Version
	s.change(func(r *ring) *ring { return r.with(w) })
	return nil
}

// ensureDataKeys stores the data keys that the store has lost, and creates the server's.
func (s *Store) ensureDataKeys(ctx context.Context) error {
	for _, d := range s.ring.Load().keys {
		if d.stored == 0 && d.Key != "" {
			if err := s.put(ctx, d.wrapped); err != nil {
				return err
			}
		}
	}
	r := s.ring.Load()
	if r.file == nil {
		return nil
	}
	if d, err := r.common(); d == nil && err == nil {
		if err := s.makeCommon(ctx, r); err != nil {
			return err
		}
	}
	return s.ensureDataKeyFor(ctx, r.file.server())
}

// makeCommon stores a new common data key, in place of the ring's.
func (s *Store) makeCommon(ctx context.Context, r *ring) error {
	w := wrap(commonID, randomKey(), r.file.server(), 0)
	if old := r.keys[commonID]; old != nil {
		s.o.Log.Warn("the common data key cannot be read, so it is replaced; deduplication forgets earlier sends")
		w.stored = old.stored
	}
	return s.put(ctx, w)
}

// ensureDataKeyFor makes a data key for the newest version of a key, unless there is one. A file
// that does not open the common data key makes none.
func (s *Store) ensureDataKeyFor(ctx context.Context, k *Key) error {
	r := s.ring.Load()
	if common, _ := r.common(); common == nil || !k.Enabled || r.sealing[k.Name] != nil {
		return nil
	}
	return s.put(ctx, wrap(randomID(), randomKey(), k, k.Newest().Number))
}

// ringFor returns a ring that has the data keys of these messages, which another node may
// have made a moment ago.
func (s *Store) ringFor(ctx context.Context, n int, message func(int) *engine.Message) (*ring, error) {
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
	err := s.withKeyLock(ctx, s.load, func(context.Context) error {
		for _, id := range unknown {
			if s.ring.Load().keys[id] == nil {
				s.change(func(r *ring) *ring { return r.with(wrapped{id: id}) })
			}
		}
		return nil
	})
	return s.ring.Load(), err
}
