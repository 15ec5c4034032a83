package sqlite

import (
	"context"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	recordVersionSQL = `SELECT version FROM records WHERE kind = ? AND key = ?`
	putRecordSQL     = `REPLACE INTO records (kind, key, version, value) VALUES (?, ?, ?, ?)`
	removeRecordSQL  = `DELETE FROM records WHERE kind = ? AND key = ?`
	getRecordSQL     = `SELECT key, version, value FROM records WHERE kind = ? AND key = ?`
	listRecordsSQL   = `SELECT key, version, value FROM records WHERE kind = ? AND key > ? ORDER BY key LIMIT ?`
)

// Record returns one record, with version zero if it is absent.
func (s *Store) Record(ctx context.Context, kind, key string) (engine.Record, error) {
	if err := s.enter(ctx); err != nil {
		return engine.Record{}, err
	}
	defer s.calls.Done()
	found := engine.Record{Kind: kind, Key: key}
	err := s.readers.with(func(rd *reader) error {
		return rd.record.Run(func(r sqlitedb.Row) error {
			found = scanRecord(kind, r)
			return nil
		}, kind, key)
	})
	if err != nil {
		return engine.Record{}, unavailable(err)
	}
	return found, nil
}

// Records returns one page of the records of a kind.
func (s *Store) Records(ctx context.Context, p engine.ListRecordsParams) ([]engine.Record, error) {
	if err := s.enter(ctx); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	var page []engine.Record
	err := s.readers.with(func(rd *reader) error {
		return rd.records.Run(func(r sqlitedb.Row) error {
			page = append(page, scanRecord(p.Kind, r))
			return nil
		}, p.Kind, p.After, int64(max(1, p.Limit)))
	})
	if err != nil {
		return nil, unavailable(err)
	}
	return page, nil
}

// scanRecord reads a row of getRecordSQL or listRecordsSQL.
func scanRecord(kind string, r sqlitedb.Row) engine.Record {
	return engine.Record{Kind: kind, Key: r.Text(0), Version: r.Int(1), Value: append([]byte{}, r.Blob(2)...)}
}

// PutRecord stores or removes a record if its version still matches.
func (s *Store) PutRecord(ctx context.Context, r engine.Record) (engine.Record, error) {
	if err := s.enter(ctx); err != nil {
		return engine.Record{}, err
	}
	defer s.calls.Done()
	var stored engine.Record
	err := s.do(ctx, &request{name: "the change of a record", run: func(t *tx) (err error) {
		if err := t.checkRecord(r); err != nil {
			return err
		}
		if err := t.room(); err != nil && r.Value != nil {
			return err
		}
		stored, err = t.storeRecord(r)
		return err
	}})
	if err != nil {
		return engine.Record{}, err
	}
	return stored, nil
}

// checkRecord returns RecordChanged unless the stored record has the version of r.
func (t *tx) checkRecord(r engine.Record) error {
	has := int64(0)
	if err := t.run(t.w.recordVersion, func(row sqlitedb.Row) error {
		has = row.Int(0)
		return nil
	}, r.Kind, r.Key); err != nil {
		return err
	}
	if has != r.Version {
		return &engine.Error{Code: engine.RecordChanged, Text: "the record " + r.Kind + "/" + r.Key + " was changed by somebody else; read it again"}
	}
	return nil
}

// storeRecord stores or removes a record, and returns it with its new version.
func (t *tx) storeRecord(r engine.Record) (engine.Record, error) {
	if r.Value == nil {
		r.Version = 0
		return r, t.run(t.w.removeRecord, nil, r.Kind, r.Key)
	}
	// Queue numbers are never reused, so neither are versions.
	r.Version = t.w.nextNumber
	t.w.nextNumber++
	return r, t.run(t.w.putRecord, nil, r.Kind, r.Key, r.Version, r.Value)
}
