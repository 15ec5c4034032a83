package engine

import (
	"bytes"
	"context"
	"encoding/json"
)

// Records reads and writes the records of one kind as values of type T. It has no state,
// so a feature declares it once, as a package variable.
type Records[T any] struct {
	Kind string
	// Decode returns a record's value. It cannot fail: it must also choose a value for a missing record
	// (version zero) and for a corrupt record, so that one bad record does not hide the others.
	Decode func(Record) T
	// Encode returns the stored form of a value. Nil means [json.Marshal].
	Encode func(T) ([]byte, error)
}

// Get returns the value of one record.
func (r Records[T]) Get(ctx context.Context, store RecordStore, key string) (T, error) {
	record, err := store.Record(ctx, r.Kind, key)
	if err != nil {
		var none T
		return none, err
	}
	return r.Decode(record), nil
}

// List returns the values of all records, ordered by key.
func (r Records[T]) List(ctx context.Context, store RecordStore) ([]T, error) {
	records, err := AllRecords(ctx, store, r.Kind)
	if err != nil {
		return nil, err
	}
	values := make([]T, len(records))
	for i, record := range records {
		values[i] = r.Decode(record)
	}
	return values, nil
}

// Update reads a record, applies change, and writes the result, retrying if another writer got there
// first. If change returns nil, the record is deleted. Nothing is written if change fails or leaves the
// value unchanged. Update returns the value that is stored afterwards.
func (r Records[T]) Update(ctx context.Context, store RecordStore, key string, change func(T) (*T, error)) (T, error) {
	var none T
	for {
		record, err := store.Record(ctx, r.Kind, key)
		if err != nil {
			return none, err
		}

		value, differs, err := r.apply(record, change)
		if err != nil {
			return none, err
		}
		if !differs {
			return r.Decode(record), nil
		}

		record.Value = value
		record, err = store.PutRecord(ctx, record)
		if HasCode(err, RecordChanged) {
			continue
		}
		if err != nil {
			return none, err
		}
		return r.Decode(record), nil
	}
}

// apply runs change on a record's value. It returns the encoded result and whether it must be written.
func (r Records[T]) apply(record Record, change func(T) (*T, error)) (value []byte, differs bool, err error) {
	old := r.Decode(record)
	// Compare with a fresh encoding, because encryption reorders the fields of the stored bytes.
	before, err := r.encode(old)
	if err != nil {
		return nil, false, err
	}

	changed, err := change(old)
	if err != nil {
		return nil, false, err
	}

	exists := record.Version != 0
	if changed == nil {
		return nil, exists, nil
	}

	value, err = r.encode(*changed)
	if err != nil {
		return nil, false, err
	}
	return value, !exists || !bytes.Equal(value, before), nil
}

func (r Records[T]) encode(value T) ([]byte, error) {
	if r.Encode == nil {
		return json.Marshal(value)
	}
	return r.Encode(value)
}

// Watch returns a channel that is closed at the next change of a record, on any node.
// Call it before reading the records. Spurious wake-ups are possible.
func (r Records[T]) Watch(e *Engine) <-chan struct{} { return e.Notified(RecordsOf(r.Kind)) }
