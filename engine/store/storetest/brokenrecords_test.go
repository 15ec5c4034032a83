package storetest

import (
	"context"
	"time"

	"queues/engine"
)

// recordFaults break records and leases.
func recordFaults() []brokenStore {
	return []brokenStore{
		{"RecordsIgnoreVersions", "Records", false, func(b *bent) {
			b.putRecord = func(ctx context.Context, r engine.Record) (engine.Record, error) {
				b.world.mu.Lock()
				r.Version = b.world.records[recordName{r.Kind, r.Key}].Version
				b.world.mu.Unlock()
				return b.Model.PutRecord(ctx, r)
			}
		}},
		{"RecordVersionsComeBack", "Records", false, func(b *bent) {
			b.putRecord = func(ctx context.Context, r engine.Record) (engine.Record, error) {
				b.world.mu.Lock()
				b.world.versions = b.world.records[recordName{r.Kind, r.Key}].Version
				b.world.mu.Unlock()
				return b.Model.PutRecord(ctx, r)
			}
		}},
		{"RecordsShareTheirValue", "Records", false, func(b *bent) {
			b.putRecord = func(ctx context.Context, r engine.Record) (engine.Record, error) {
				stored, err := b.Model.PutRecord(ctx, r)
				if err == nil && r.Value != nil {
					b.world.mu.Lock()
					b.world.records[recordName{r.Kind, r.Key}] = engine.Record{Kind: r.Kind, Key: r.Key, Version: stored.Version, Value: r.Value}
					b.world.mu.Unlock()
				}
				return stored, err
			}
		}},
		{"RestartForgetsRecords", "Records", false, func(b *bent) { b.reopened = func(m *Model) { clear(m.world.records) } }},
		{"LeasesAreForAll", "Leases", false, func(b *bent) {
			b.lease = func(context.Context, engine.LeaseParams) (bool, error) { return true, nil }
		}},
		{"LeasesLastForEver", "Leases", false, func(b *bent) {
			b.lease = func(ctx context.Context, p engine.LeaseParams) (bool, error) {
				if p.For > 0 {
					p.For = 100 * time.Hour
				}
				return b.Model.Lease(ctx, p)
			}
		}},
		{"LeasesAreNotKept", "Leases", false, func(b *bent) {
			b.lease = func(ctx context.Context, p engine.LeaseParams) (bool, error) {
				b.world.mu.Lock()
				held := b.world.leases[p.Name]
				b.world.mu.Unlock()
				if held.holder == p.Holder && p.For > 0 {
					return true, nil // to its first end
				}
				return b.Model.Lease(ctx, p)
			}
		}},
		{"AnybodyGivesLeasesBack", "Leases", false, func(b *bent) {
			b.lease = func(ctx context.Context, p engine.LeaseParams) (bool, error) {
				if p.For == 0 {
					b.world.mu.Lock()
					defer b.world.mu.Unlock()
					delete(b.world.leases, p.Name)
					return false, nil
				}
				return b.Model.Lease(ctx, p)
			}
		}},
	}
}
