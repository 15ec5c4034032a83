package sqlite

import (
	"queues/engine"
	"queues/engine/store"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const selectRecords = `SELECT kind, key, version, value FROM records`

var (
	readRecord        = newStatement("record.read", selectRecords+` WHERE kind = ? AND key = ?`)
	readRecords       = newStatement("records.read", selectRecords+` WHERE kind = ? AND key > ? ORDER BY key LIMIT ?`)
	readRecordVersion = newStatement("record.version", `SELECT version FROM records WHERE kind = ? AND key = ?`)
	putRecord         = newStatement("record.put", `REPLACE INTO records (kind, key, version, value) VALUES (?, ?, ?, ?)`)
	deleteRecord      = newStatement("record.delete", `DELETE FROM records WHERE kind = ? AND key = ?`)
)

func (r reader) Record(kind, key string) (engine.Record, error) {
	found := engine.Record{Kind: kind, Key: key}
	err := r.query(readRecord, func(row sqlitedb.Row) error {
		found = scanRecord(row)
		return nil
	}, kind, key)
	return found, err
}

func (r reader) Records(p engine.ListRecordsParams) (page []engine.Record, err error) {
	err = r.query(readRecords, func(row sqlitedb.Row) error {
		page = append(page, scanRecord(row))
		return nil
	}, p.Kind, p.After, int64(p.Limit))
	return page, err
}

// scanRecord decodes a versioned key-value record from a result row of selectRecords.
func scanRecord(row sqlitedb.Row) engine.Record {
	return engine.Record{
		Kind:    row.Text(0),
		Key:     row.Text(1),
		Version: row.Int(2),
		Value:   blobColumn(row.Blob(3)),
	}
}

func (t *tx) PutRecord(r engine.Record) (engine.Record, error) {
	stored, err := t.session.queryInt(readRecordVersion, 0, r.Kind, r.Key)
	if err != nil {
		return engine.Record{}, err
	}
	if stored != r.Version {
		return engine.Record{}, store.ErrRecordChanged(r)
	}

	r.Version = 0
	if r.Value != nil {
		t.lastNumber++
		r.Version = t.lastNumber
	}
	return r, t.putRecord(r)
}

// putRecord stores a record with its version, or deletes the record if its Value is nil.
func (w rowWriter) putRecord(r engine.Record) error {
	if r.Value == nil {
		return w.exec(deleteRecord, r.Kind, r.Key)
	}
	return w.exec(putRecord, r.Kind, r.Key, r.Version, r.Value)
}
