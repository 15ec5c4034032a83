package encryption

import (
	"context"
	"encoding/json"
	"maps"

	"queues/engine"
)

type object map[string]json.RawMessage

// sealerOfRecords returns a function that encrypts the secret fields in a record value of the given kind.
func (s *Store) sealerOfRecords(ctx context.Context, kind string) (func([]byte) []byte, error) {
	declared := engine.RecordKindOf(kind)
	if !declared.HasSecrets() || s.ring.Load().encryptionOff() {
		return func(value []byte) []byte { return value }, nil
	}

	common, err := s.commonKey(ctx)
	if err != nil {
		return nil, err
	}
	if common.err != nil && !declared.SecretsOptional {
		return nil, common.err
	}

	return func(value []byte) []byte {
		sealed, _ := common.sealFields(kind, value)
		return sealed
	}, nil
}

// commonKey returns the common data key, loading or creating it if necessary. The caller must also check
// the key's err field.
func (s *Store) commonKey(ctx context.Context) (*dataKey, error) {
	if s.ring.Load().keys[commonID] == nil {
		if err := s.withKeyLock(ctx, s.loadDataKeys, s.ensureDataKeys); err != nil {
			return nil, err
		}
	}
	if common := s.ring.Load().keys[commonID]; common != nil {
		return common, nil
	}
	return &dataKey{err: errNoFile}, nil // only a node with a key file can create the key
}

// sealFields returns a record's value with its secret fields encrypted, or removed if the key cannot be
// used. It also reports whether the value had secret fields.
func (k *dataKey) sealFields(kind string, value []byte) ([]byte, bool) {
	var fields object
	if json.Unmarshal(value, &fields) != nil {
		return value, false // the record is being removed
	}

	declared := engine.RecordKindOf(kind)
	hidden := maps.Clone(fields)
	maps.DeleteFunc(hidden, func(name string, _ json.RawMessage) bool { return !declared.IsSecret(name) })
	if len(hidden) == 0 {
		return value, false
	}

	maps.DeleteFunc(fields, func(name string, _ json.RawMessage) bool { return hidden[name] != nil })
	if k.err == nil {
		plaintext := must(json.Marshal(hidden))
		ciphertext := k.cipher.sealCopy(plaintext, []byte(kind))
		fields[engine.SealedField] = must(json.Marshal(ciphertext))
	}
	return must(json.Marshal(fields)), true
}

// PutRecord stores a record with its secret fields encrypted. Removing a record needs no key, and neither
// does rewriting one whose secret fields are all still encrypted.
func (s *Store) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if r.Value == nil || isStillSealed(r) {
		return s.Store.PutRecord(ctx, r)
	}

	seal, err := s.sealerOfRecords(ctx, r.Kind)
	if err != nil {
		return engine.Record{}, err
	}

	plain := r.Value
	r.Value = seal(plain)
	stored, err := s.Store.PutRecord(ctx, r)
	if err != nil {
		return engine.Record{}, err
	}

	stored.Value = plain
	return stored, nil
}

func isStillSealed(r engine.Record) bool {
	if !engine.RecordKindOf(r.Kind).HasSecrets() || !r.Sealed() {
		return false
	}
	_, hasPlainSecrets := (&dataKey{err: errNoFile}).sealFields(r.Kind, r.Value)
	return !hasPlainSecrets
}

// sealRecord changes p so that the record stored with the edits has its secret fields encrypted.
func (s *Store) sealRecord(ctx context.Context, p *engine.EditParams) error {
	seal, err := s.sealerOfRecords(ctx, p.Record.Kind)
	if err != nil {
		return err
	}
	plain := *p
	p.RecordValue = func(results []engine.Edited) []byte { return seal(plain.RecordAfter(results).Value) }
	p.Record = &engine.Record{
		Kind:    p.Record.Kind,
		Key:     p.Record.Key,
		Version: p.Record.Version,
		Value:   []byte("{}"),
	}
	return nil
}

// Record returns a record, with its secret fields decrypted if the key is available.
func (s *Store) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	r, err := s.Store.Record(ctx, kind, key)
	if err != nil {
		return engine.Record{}, err
	}

	s.ring.Load().openRecord(&r)
	return r, nil
}

// Records returns one page of records, with their secret fields decrypted if the key is available.
func (s *Store) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	page, err := s.Store.Records(ctx, p)
	if err != nil {
		return nil, err
	}

	for i := range page {
		s.ring.Load().openRecord(&page[i])
	}
	return page, nil
}

// openRecord decrypts a record's secret fields in place. If it cannot, it leaves the record unchanged.
func (r *keyRing) openRecord(record *engine.Record) {
	common := r.keys[commonID]
	if !engine.RecordKindOf(record.Kind).HasSecrets() || common == nil || common.err != nil {
		return
	}

	var fields object
	var sealed []byte
	if json.Unmarshal(record.Value, &fields) != nil || json.Unmarshal(fields[engine.SealedField], &sealed) != nil {
		return
	}

	delete(fields, engine.SealedField)
	if hidden, ok := common.cipher.open(sealed, []byte(record.Kind)); ok && json.Unmarshal(hidden, &fields) == nil {
		record.Value = must(json.Marshal(fields))
	}
}
