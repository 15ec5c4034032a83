package engine

import (
	"context"
	"encoding/json"
	"time"
)

// Record is a small versioned value in which a feature keeps its state. [Records] provides typed access.
type Record struct {
	// Kind is a constant such as [AlarmRecord], and Key is unique within it. Both are printable
	// ASCII, at most 128 characters each.
	Kind string
	Key  string
	// Version changes with every write and is never reused, even if the record is deleted and recreated.
	// It is zero if the record does not exist.
	Version int64
	// Value is at most [MaxRecordBytes] long. It must not be modified.
	Value []byte
}

// MaxRecordBytes bounds the value of a [Record].
const MaxRecordBytes = 256 << 10

// SealedField is the field of a record's JSON that takes the place of encrypted fields. A
// feature sees it only on a node that lacks the key.
const SealedField = "sealed"

// Sealed reports whether the record has encrypted fields that were not decrypted. See [SealedField].
func (r Record) Sealed() bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(r.Value, &fields) == nil && fields[SealedField] != nil
}

// ListRecordsParams select a page of records.
type ListRecordsParams struct {
	Kind string
	// After is the last key of the previous page; empty for the first page.
	After string
	// Limit is the size of the page, at least 1.
	Limit int
}

// LeaseParams describe a request to acquire, renew or release a lease.
type LeaseParams struct {
	// Name identifies the exclusive work.
	Name string
	// Holder is a random ID that identifies the requesting process or component.
	Holder string
	// For is how long the lease lasts from now; zero releases it.
	For time.Duration
}

// RecordStore is the part of [Store] that stores records. [Engine] also implements it.
type RecordStore interface {
	Record(ctx context.Context, kind, key string) (Record, error)
	Records(ctx context.Context, p ListRecordsParams) ([]Record, error)
	PutRecord(ctx context.Context, r Record) (Record, error)
}

// AllRecords returns all records of a kind, ordered by key.
func AllRecords(ctx context.Context, store RecordStore, kind string) ([]Record, error) {
	var all []Record
	p := ListRecordsParams{Kind: kind, Limit: 500}
	for {
		page, err := store.Records(ctx, p)
		if err != nil {
			return nil, err
		}

		all = append(all, page...)
		if len(page) < p.Limit {
			return all, nil
		}
		p.After = page[len(page)-1].Key
	}
}

// DeleteRecord deletes a record regardless of its version. It succeeds if the record does not exist.
func DeleteRecord(ctx context.Context, store RecordStore, kind, key string) error {
	anyValue := Records[struct{}]{Kind: kind, Decode: func(Record) struct{} { return struct{}{} }}
	_, err := anyValue.Update(ctx, store, key, func(struct{}) (*struct{}, error) { return nil, nil })
	return err
}

// Record returns the record with the given kind and key. A missing record has version zero.
func (e *Engine) Record(ctx context.Context, kind, key string) (Record, error) {
	return e.store.Record(ctx, kind, key)
}

// Records returns one page of the records of a kind, ordered by key.
func (e *Engine) Records(ctx context.Context, p ListRecordsParams) ([]Record, error) {
	return e.store.Records(ctx, p)
}

// PutRecord writes a record, or deletes it if it has no value, and wakes the listeners on the [RecordsOf]
// channel for the record's kind. It returns RecordChanged unless r.Version matches the stored version.
func (e *Engine) PutRecord(ctx context.Context, r Record) (Record, error) {
	if err := checkRecordKind(&r); err != nil {
		return Record{}, err
	}
	stored, err := e.store.PutRecord(ctx, r)
	e.wakeups.notifyAfter(err, RecordsOf(r.Kind))
	return stored, err
}

// Detach returns a context that ignores the cancellation of ctx and times out after 30 seconds. Use it to
// write a record that is also cached in memory, because a canceled write might still commit and leave the
// cache stale.
func Detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
}

// Reopen looks up a queue and returns a [Grant] to perform action on it, without checking permissions. It
// is for background work that was authorized when it started, and APIs must not use it. It returns
// QueueNotFound if the queue with the given ID was deleted, even if a new queue has the same name. A zero
// ID matches any queue with that name.
func (e *Engine) Reopen(ctx context.Context, action Action, name QueueName, id QueueID) (Grant, error) {
	q, err := e.store.FindQueue(ctx, name)
	if err != nil {
		return Grant{}, err
	}
	if q.ID != id && id != (QueueID{}) {
		return Grant{}, &Error{Code: QueueNotFound, Text: "the queue was deleted, and another has its name"}
	}
	return Grant{Queue: q, engine: e, action: action}, nil
}

// Lease acquires, renews or releases a named, expiring lock that all nodes share, and reports whether
// p.Holder now holds it; see [Store].
func (e *Engine) Lease(ctx context.Context, p LeaseParams) (bool, error) {
	return e.store.Lease(ctx, p)
}
