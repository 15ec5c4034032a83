package postgres

import "queues/engine"

// The first schema versions that know large and encrypted messages, and upstreams.
const (
	chunksSince    = 2
	upstreamsSince = 6
)

// dataKeyKind is the kind of the records without which no message is encrypted. The SQL
// function send looks for it too.
const dataKeyKind = "data-key"

// upstreamKind is the kind of the records of upstreams. The SQL function send reads their stage.
const upstreamKind = "upstream"

const oldestVersionSQL = `select max(oldest) from migration where number > 0`

// needUpgrade refuses a feature while the schema admits nodes that would mishandle its messages.
func (t *transaction) needUpgrade(feature string, since int64) error {
	if t.driver.oldestAdmitted.Load() >= since {
		return nil
	}
	var oldest int64
	if _, err := t.row(oldestVersionSQL, nil, &oldest); err != nil {
		return err
	}
	if oldest < since {
		return &engine.Error{Code: engine.Unavailable, Text: feature + " must wait for the end of the upgrade; replace all older nodes, then run `queues postgres migrate`"}
	}
	t.driver.oldestAdmitted.Store(oldest)
	return nil
}

// admitRecord is needUpgrade for the records that start a feature.
func (t *transaction) admitRecord(kind string) error {
	switch kind {
	case dataKeyKind:
		return t.needUpgrade("encryption", chunksSince)
	case upstreamKind:
		return t.needUpgrade("an upstream", upstreamsSince)
	}
	return nil
}
