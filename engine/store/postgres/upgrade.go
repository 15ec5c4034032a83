package postgres

import "queues/engine"

// chunksSince is the first schema version that knows large and encrypted messages.
const chunksSince = 2

// dataKeyKind is the kind of the records without which no message is encrypted. The SQL
// function send looks for it too.
const dataKeyKind = "data-key"

const oldestVersionSQL = `select max(oldest) from migration where number > 0`

// needUpgrade refuses a feature while the schema admits nodes that would mishandle its messages.
func (t *transaction) needUpgrade(feature string) error {
	if t.driver.upgraded.Load() {
		return nil
	}
	var oldest int
	if _, err := t.row(oldestVersionSQL, nil, &oldest); err != nil {
		return err
	}
	if oldest < chunksSince {
		return &engine.Error{Code: engine.Unavailable, Text: feature + " must wait for the end of the upgrade; replace all older nodes, then run `queues postgres migrate`"}
	}
	t.driver.upgraded.Store(true)
	return nil
}
