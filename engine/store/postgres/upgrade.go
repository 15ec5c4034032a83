package postgres

import "queues/engine"

// The first schema versions that know large and encrypted messages, upstreams, and partitions.
const (
	chunksSince     = 2
	upstreamsSince  = 6
	partitionsSince = 10
)

// dataKeyKind is the kind of the records without which no message is encrypted. The SQL
// function send looks for it too.
const dataKeyKind = "data-key"

// upstreamKind is the kind of the records of upstreams. The SQL function send reads their stage.
const upstreamKind = "upstream"

const oldestVersionSQL = `select max(oldest) from migration where number > 0`

// upgraded reports whether the schema admits only nodes from a version on.
func (t *transaction) upgraded(since int64) (bool, error) {
	if t.driver.oldestAdmitted.Load() >= since {
		return true, nil
	}
	var oldest int64
	if _, err := t.row(oldestVersionSQL, nil, &oldest); err != nil {
		return false, err
	}
	t.driver.oldestAdmitted.Store(oldest)
	return oldest >= since, nil
}

// MayPartition implements [store.Tx].
func (t *transaction) MayPartition() (bool, error) { return t.upgraded(partitionsSince) }

// needUpgrade refuses a feature while the schema admits nodes that would mishandle its messages.
func (t *transaction) needUpgrade(feature string, since int64) error {
	upgraded, err := t.upgraded(since)
	if err != nil || upgraded {
		return err
	}
	return &engine.Error{Code: engine.Unavailable, Text: feature + " must wait for the end of the upgrade; replace all older nodes, then run `queues postgres migrate`"}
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
