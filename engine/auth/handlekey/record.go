package handlekey

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"queues/engine"
)

const (
	// The PostgreSQL import treats a database that has only records of recordKind as empty.
	recordKind = engine.HandleKeysRecord
	recordKey  = "all"
	// storeSecretID stands for the store's own secret, which signed before there was a record.
	storeSecretID = "store"
	// maxKeys limits the size of the record and the cost of checking a forged handle. The oldest keys are
	// dropped.
	maxKeys = 32

	// gracePeriod is how long a key's handles work after it has stopped signing. No message stays
	// in flight for longer.
	gracePeriod = 12 * time.Hour
	// activationDelay is how long a new key in a cluster waits before it signs. That gives the other nodes
	// time to load the key.
	activationDelay = 15 * time.Minute
)

// rotation reports whether the given keys should be replaced by a new key.
type rotation func([]key) bool

func always([]key) bool { return true }
func never([]key) bool  { return false }

// record is the stored list of keys, the oldest first.
type record struct {
	// keys is nil if the record is absent or corrupt.
	keys   []key
	exists bool
}

var records = engine.Records[record]{
	Kind: recordKind,
	Decode: func(stored engine.Record) record {
		r := record{exists: stored.Version != 0}
		if json.Unmarshal(stored.Value, &r.keys) != nil {
			r.keys = nil
		}
		return r
	},
	Encode: func(r record) ([]byte, error) { return json.Marshal(r.keys) },
}

// reconcile merges this node's keys and secrets into the stored record, rotates the keys if rotate says
// so, and returns them oldest first. If only the write fails, it returns both the keys and the error. The
// caller must hold s.mu.
func (s *Service) reconcile(ctx context.Context, rotate rotation) (keys []key, err error) {
	_, err = records.Update(ctx, s.engine, recordKey, func(old record) (*record, error) {
		keys, err = s.updatedKeys(ctx, old, rotate)
		if err != nil {
			return nil, err
		}
		return &record{keys: keys}, nil
	})
	return keys, err
}

// updatedKeys computes the new contents of the record. It adds a key on first use, on rotation, or if this
// node can unwrap no current key, and wraps the keys with this node's secrets.
func (s *Service) updatedKeys(ctx context.Context, old record, rotate rotation) (keys []key, err error) {
	m := s.options.Material()
	keys = s.merge(old.keys, m)
	first := !old.exists && len(keys) == 0
	if first {
		keys, err = s.storeSecretKeys(ctx)
		if err != nil {
			return nil, err
		}
	}

	if first || rotate(keys) {
		keys = s.rotated(keys, m)
	} else if !slices.ContainsFunc(keys, key.current) {
		// Keep the other keys, because another node may use them or the correct file may be restored.
		s.options.Log.Warn("cannot decrypt the receipt handle secret with this node's keys, so a new secret was created; handles signed with other secrets will not work on this node")
		keys = s.appendKey(keys, newKey(m))
	}

	for i := range keys {
		if keys[i].secret != nil && keys[i].ID != storeSecretID {
			keys[i].wrap(m)
		}
	}
	return keys, nil
}

// merge fills in the secrets of the stored keys that this node knows or can unwrap. It also restores keys
// that the record lost in a database failover.
func (s *Service) merge(keys []key, m Material) []key {
	now := s.engine.Clock().Now()
	for _, local := range s.keys {
		i := slices.IndexFunc(keys, func(k key) bool { return k.ID == local.ID })
		if i >= 0 {
			keys[i].secret = local.secret
			if local.retired() {
				keys[i].retire(local.Until)
			}
		} else if local.secret != nil && !local.expired(now) && len(keys) < maxKeys {
			keys = append(keys, local)
		}
	}

	for i, k := range keys {
		if k.ID == storeSecretID {
			keys[i].secret = s.options.StoreSecret[:]
		} else if k.secret == nil {
			keys[i].secret = k.unwrap(m)
		}
	}
	return keys
}

// storeSecretKeys returns the store's own secret as a key if any queue exists, because that secret may have
// signed handles that are still in use. For an empty store it returns nothing.
func (s *Service) storeSecretKeys(ctx context.Context) ([]key, error) {
	stats, err := s.engine.OperatorStats(ctx, engine.StatsParams{})
	if err != nil {
		return nil, err
	}
	if len(stats.Queues) == 0 {
		return nil, nil
	}
	return []key{{ID: storeSecretID, secret: s.options.StoreSecret[:]}}, nil
}

// rotated sets the given receipt handle signing keys to expire after a grace period, and returns them
// followed by a new key. If several nodes can share the store, a replacement key becomes active only after
// activationDelay.
func (s *Service) rotated(keys []key, m Material) []key {
	next := newKey(m)
	start := s.engine.Clock().Now().UTC()
	if len(keys) > 0 && !s.engine.Embedded() {
		start = start.Add(activationDelay)
		next.From = start
	}
	for i := range keys {
		keys[i].retire(start.Add(gracePeriod))
	}
	return s.appendKey(keys, next)
}

// appendKey removes the expired signing keys from keys, appends next, and returns at most the newest
// maxKeys keys.
func (s *Service) appendKey(keys []key, next key) []key {
	now := s.engine.Clock().Now()
	keys = slices.DeleteFunc(keys, func(k key) bool { return k.expired(now) })
	keys = append(keys, next)
	return keys[max(0, len(keys)-maxKeys):]
}
