package postgres

import (
	"context"

	"queues/engine"
)

// piecesSince is the first schema version that knows large and encrypted messages.
const piecesSince = 2

// dataKeyKind is the kind of the records without which no message is encrypted. The SQL
// function send looks for it too.
const dataKeyKind = "data-key"

const oldestVersionSQL = `select max(oldest) from migration where number > 0`

// needUpgrade refuses a feature while the schema admits nodes that would mishandle its messages.
func (s *Store) needUpgrade(ctx context.Context, feature string) error {
	if s.upgraded.Load() {
		return nil
	}
	oldest, err := ask(ctx, s, func(ctx context.Context, c *conn) (oldest int, err error) {
		err = c.QueryRow(ctx, oldestVersionSQL).Scan(&oldest)
		return oldest, err
	})
	if err != nil {
		return err
	}
	if oldest < piecesSince {
		return &engine.Error{Code: engine.Unavailable, Text: feature + " must wait for the end of the upgrade; replace all older nodes, then run `queues migrate`"}
	}
	s.upgraded.Store(true)
	return nil
}
