package encryption

import (
	"context"

	"queues/engine"
)

// subscriptionKinds are the kinds whose consumers stop without the common data key.
var subscriptionKinds = engine.RecordKindsWhere(func(k engine.RecordKind) bool { return k.NeededForDelivery })

// recordsOf returns the records of some kinds as they are stored.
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

// sealSubscriptions encrypts the secrets of subscriptions, topics and channels that were stored before
// there was a key file, or by a version that left them plain.
func (s *Store) sealSubscriptions(ctx context.Context) error {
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
		// A node that changed it meanwhile has sealed it, or causes a notification when it leaves.
		if _, err := s.Store.PutRecord(ctx, r); err != nil && !engine.HasCode(err, engine.RecordChanged) {
			return err
		}
	}
	return nil
}
