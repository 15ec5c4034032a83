package engine

import (
	"context"
	"encoding/json"
	"time"
)

// Record is something small that a feature keeps in the store. [Records] gives it a type.
type Record struct {
	// Kind is a constant such as [AlarmRecord], and Key is unique within it. Both are printable
	// ASCII, at most 128 characters each.
	Kind, Key string
	// Version changes with every change, and is never reused, not even after the
	// record was removed and made again. Zero for a record that is not there.
	Version int64
	// Value is at most [MaxRecordBytes] long. It must not be modified.
	Value []byte
}

// MaxRecordBytes bounds the value of a [Record].
const MaxRecordBytes = 256 << 10

// SealedField is the field of a record's JSON that takes the place of encrypted fields. A
// feature sees it only on a node that lacks the key.
const SealedField = "sealed"

// Sealed reports whether the value has a [SealedField].
func (r Record) Sealed() bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(r.Value, &fields) == nil && fields[SealedField] != nil
}

// ListRecordsParams choose a page of records.
type ListRecordsParams struct {
	Kind string
	// After is the last key of the previous page; empty for the first page.
	After string
	// Limit is the size of the page, at least 1.
	Limit int
}

// LeaseParams describe a lease.
type LeaseParams struct {
	// Name identifies the exclusive work.
	Name string
	// Holder identifies the caller: a random id of each process, or of each part of
	// one.
	Holder string
	// For is how long the lease lasts from now; zero releases it.
	For time.Duration
}

// RecordStore is the part of a [Store] that keeps records. An [Engine] is one too.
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
		all = append(all, page...)
		if err != nil || len(page) < p.Limit {
			return all, err
		}
		p.After = page[len(page)-1].Key
	}
}

// DeleteRecord removes a record, whatever its version. An absent one is no error.
func DeleteRecord(ctx context.Context, store RecordStore, kind, key string) error {
	anyValue := Records[struct{}]{Kind: kind, Decode: func(Record) struct{} { return struct{}{} }}
	_, err := anyValue.Update(ctx, store, key, func(struct{}) (*struct{}, error) { return nil, nil })
	return err
}

// Record returns one of a feature's records; see [Store].
func (e *Engine) Record(ctx context.Context, kind, key string) (Record, error) {
	return e.store.Record(ctx, kind, key)
}

// Records returns one page of a feature's records; see [Store].
func (e *Engine) Records(ctx context.Context, p ListRecordsParams) ([]Record, error) {
	return e.store.Records(ctx, p)
}

// PutRecord stores or removes a feature's record; see [Store].
func (e *Engine) PutRecord(ctx context.Context, r Record) (Record, error) {
	if err := checkRecordKind(&r); err != nil {
		return Record{}, err
	}
	stored, err := e.store.PutRecord(ctx, r)
	e.wakeups.notifyAfter(err, RecordsOf(r.Kind))
	return stored, err
}

// Detach returns the context for a change of a record that is also cached
// in memory. It does not end when the caller leaves: the store might then
// commit the change unnoticed.
func Detach(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
}

// Reopen returns a grant again for background work that was allowed when it
// started, and has kept the queue's name and id in a record. It skips
// authorization, so APIs must not use it. It returns QueueNotFound when that
// queue is gone, even if another has its name. A zero id takes the queue that
// has the name now.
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

// Lease acquires, renews or releases a lease; see [Store].
func (e *Engine) Lease(ctx context.Context, p LeaseParams) (bool, error) {
	return e.store.Lease(ctx, p)
}
