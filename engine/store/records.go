package store

import (
	"context"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Record returns one record, with version zero if it is absent.
func (s *Store) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	return withReader(ctx, s, ForOther, func(r Reader) (engine.Record, error) { return r.Record(kind, key) })
}

// Records returns one page of the records of a kind.
func (s *Store) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	p.Limit = max(1, p.Limit)
	return withReader(ctx, s, ForOther, func(r Reader) ([]engine.Record, error) { return r.Records(p) })
}

// PutRecord stores a record, or removes it if its value is nil. It returns a RecordChanged error unless
// the stored version equals r.Version.
func (s *Store) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	return withOpenStore(ctx, s, func(stored *engine.Record) error {
		return s.submit(ctx, &call{
			name: "the change of a record",
			run: func(t *Transaction, _ *rules.Queue) (err error) {
				// Updates are allowed on a full disk because they can free space, for example by resuming a
				// consumer.
				isNew := r.Version == 0 && r.Value != nil
				if t.diskFullErr != nil && isNew {
					return t.diskFullErr
				}

				*stored, err = t.driver.PutRecord(r)
				if engine.ErrorCode(err) != engine.RecordChanged {
					rules.Abort(err)
				}
				return err
			},
		})
	})
}

// ErrRecordChanged returns the error for writing a record whose stored version differs from r.Version.
func ErrRecordChanged(r engine.Record) error {
	return &engine.Error{Code: engine.RecordChanged, Text: "the record " + r.Kind + "/" + r.Key + " was changed by somebody else; read it again"}
}

// Lease acquires, renews or releases a named, expiring lock that all nodes share, and reports whether
// p.Holder now holds it.
func (s *Store) Lease(ctx context.Context, p engine.LeaseParams) (bool, error) {
	return withOpenStore(ctx, s, func(held *bool) (err error) {
		*held, err = s.driver.Lease(ctx, p)
		return err
	})
}
