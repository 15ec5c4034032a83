package storetest

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"queues/engine"
)

type recordName struct {
	kind string
	key  string
}

type modelLease struct {
	holder string
	until  time.Time
}

// Record returns one record, with version zero if it is absent.
func (m *Model) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return engine.Record{}, err
	}
	r := m.data.records[recordName{kind, key}]
	return engine.Record{Kind: kind, Key: key, Version: r.Version, Value: bytes.Clone(r.Value)}, nil
}

// Records returns one page of the records of a kind.
func (m *Model) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return nil, err
	}
	var page []engine.Record
	for name, r := range m.data.records {
		if name.kind == p.Kind && name.key > p.After {
			r.Value = bytes.Clone(r.Value)
			page = append(page, r)
		}
	}
	slices.SortFunc(page, func(a, b engine.Record) int { return cmp.Compare(a.Key, b.Key) })
	return page[:min(p.Limit, len(page))], nil
}

// PutRecord stores or removes a record that still has the version given.
func (m *Model) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	if _, err := m.begin(ctx); err != nil {
		return engine.Record{}, err
	}
	if err := m.data.checkRecord(r); err != nil {
		return engine.Record{}, err
	}
	return m.data.storeRecord(r), nil
}

func (d *modelData) checkRecord(r engine.Record) error {
	if d.records[recordName{r.Kind, r.Key}].Version != r.Version {
		return fail(engine.RecordChanged, "the record has another version")
	}
	return nil
}

func (d *modelData) storeRecord(r engine.Record) engine.Record {
	name := recordName{r.Kind, r.Key}
	if r.Value == nil {
		delete(d.records, name)
		r.Version = 0
		return r
	}
	d.versions++
	r.Version = d.versions
	r.Value = bytes.Clone(r.Value)
	d.records[name] = r
	return r
}

// Lease acquires, renews or releases a lease.
func (m *Model) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	now, err := m.begin(ctx)
	if err != nil {
		return false, err
	}
	if l := m.data.leases[p.Name]; l.holder != p.Holder && now.Before(l.until) {
		return false, nil
	}
	m.data.leases[p.Name] = modelLease{p.Holder, now.Add(p.For)}
	return p.For > 0, nil
}
