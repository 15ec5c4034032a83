package encryption

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"queues/engine"
)

// quoting has the kinds of records that may quote messages, with the fields of their JSON
// that do; nil for all. A node that cannot open them sees the record without those fields.
var quoting = map[string][]string{
	"triage-task": nil,            // its filter, and the new value of a field
	"consumer":    {"last_error"}, // an endpoint's or a function's answer
}

// sealedField takes the place of the quoting fields.
const sealedField = "sealed"

type object map[string]json.RawMessage

// sealerOfQuotes returns a function that seals the values of a kind of records.
func (s *Store) sealerOfQuotes(ctx context.Context, kind string) (func([]byte) []byte, error) {
	names, quotes := quoting[kind]
	if !quotes || s.ring.Load().off() {
		return func(value []byte) []byte { return value }, nil
	}
	if s.ring.Load().keys[commonID] == nil {
		if err := s.inTurn(ctx, s.load, s.provide); err != nil {
			return nil, err
		}
	}
	common := s.ring.Load().keys[commonID]
	if common == nil { // only a node with a key file makes one
		common = &dataKey{err: errNoFile}
	}
	if common.err != nil && names == nil { // else the record is of use without its quotes
		return nil, common.err
	}
	return func(value []byte) []byte {
		var fields object
		if json.Unmarshal(value, &fields) != nil {
			return value // a removal
		}
		quoted := maps.Clone(fields)
		maps.DeleteFunc(quoted, func(name string, _ json.RawMessage) bool { return names != nil && !slices.Contains(names, name) })
		if len(quoted) == 0 {
			return value
		}
		maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return quoted[name] != nil })
		if common.err == nil {
			fields[sealedField] = must(json.Marshal(common.box.sealCopy(must(json.Marshal(quoted)), []byte(kind))))
		}
		return must(json.Marshal(fields))
	}, nil
}

// PutRecord seals what may quote a message.
func (s *Store) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	seal, err := s.sealerOfQuotes(ctx, r.Kind)
	if err != nil {
		return engine.Record{}, err
	}
	plain := r.Value
	r.Value = seal(plain)
	if r, err = s.Store.PutRecord(ctx, r); err == nil {
		r.Value = plain
	}
	return r, err
}

// sealRecord is PutRecord's part of an edit.
func (s *Store) sealRecord(ctx context.Context, p *engine.EditParams) error {
	seal, err := s.sealerOfQuotes(ctx, p.Record.Kind)
	plain := *p
	p.RecordValue = func(results []engine.Edited) []byte { return seal(plain.RecordAfter(results).Value) }
	p.Record = &engine.Record{Kind: p.Record.Kind, Key: p.Record.Key, Version: p.Record.Version, Value: []byte("{}")}
	return err
}

// Records opens what PutRecord has sealed.
func (s *Store) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	page, err := s.Store.Records(ctx, p)
	for i := range page {
		s.ring.Load().openRecord(&page[i])
	}
	return page, err
}

func (r *ring) openRecord(record *engine.Record) {
	common := r.keys[commonID]
	if _, quotes := quoting[record.Kind]; !quotes || common == nil || common.err != nil {
		return
	}
	var fields object
	var sealed []byte
	if json.Unmarshal(record.Value, &fields) != nil || json.Unmarshal(fields[sealedField], &sealed) != nil {
		return
	}
	delete(fields, sealedField)
	if quoted, ok := common.box.open(sealed, []byte(record.Kind)); ok && json.Unmarshal(quoted, &fields) == nil {
		record.Value = must(json.Marshal(fields))
	}
}
