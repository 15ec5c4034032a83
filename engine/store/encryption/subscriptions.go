package encryption

import (
	"context"

	"queues/engine"
)

// subscriptionKinds are the record kinds whose deliveries stop if the common data key is unavailable.
var subscriptionKinds = engine.RecordKindsWhere(func(k engine.RecordKind) bool { return k.NeededForDelivery })

// recordsOf returns all records of the given kinds without decrypting them.
func (s *Store) recordsOf(ctx context.Context, kinds ...string) (all []engine.Record, err error) {
	for _, kind := range kinds {
		records, err := engine.AllRecords(ctx, s.Store, kind)
		if err != nil {
			return nil, err
		}
		all = append(all, records...)
	}
	return all, nil
}

// sealSubscriptions encrypts the secrets of subscriptions, topics and alarm channels that were stored
// unencrypted before there was a key file.
func (s *Store) sealSubscriptions(ctx context.Context) error {
	// A node that cannot unwrap the common key has nothing to encrypt with, so it leaves the records alone.
	common, _ := s.ring.Load().common()
	if common == nil {
		return nil
	}

	kinds := engine.RecordKindsWhere(func(k engine.RecordKind) bool { return k.EncryptExisting })
	records, err := s.recordsOf(ctx, kinds...)
	if err != nil {
		return err
	}

	for _, r := range records {
		if r.Sealed() {
			continue
		}

		sealed, changed := common.sealFields(r.Kind, r.Value)
		if !changed {
			continue
		}

		r.Value = sealed
		// A node that changed the record concurrently has either encrypted it, or triggers another attempt
		// when it exits.
		if _, err := s.Store.PutRecord(ctx, r); err != nil && !engine.HasCode(err, engine.RecordChanged) {
			return err
		}
	}

	return nil
}
