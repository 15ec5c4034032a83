package sqlite

import (
	"bytes"
	"fmt"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// bodyRules are the rules of large bodies. One that is due may have lost pieces.
var bodyRules = []rule{
	{"a body without its message", `SELECT 'body ' || hex(b.id) FROM bodies AS b LEFT JOIN messages AS m ON m.id = b.message
		WHERE b.due IS NULL AND m.large IS NULL`},
	{"a body that cannot be", `SELECT 'body ' || hex(b.id) FROM bodies AS b JOIN queue_state AS o ON o.number = 0
		WHERE length(b.id) <> 16 OR b.pieces < 1 OR b.due IS NOT NULL AND b.message IS NOT NULL
		OR b.due NOT BETWEEN 0 AND o.cut + ` + fmt.Sprint(spanMS(engine.UploadTimeout))},
	{"a piece without its body", `SELECT DISTINCT 'body ' || hex(body) FROM pieces WHERE body NOT IN (SELECT id FROM bodies)`},
	{"a message without its whole body", `SELECT 'message ' || m.id FROM messages AS m LEFT JOIN bodies AS b ON b.message = m.id
		WHERE m.large IS NOT NULL AND (b.id IS NULL OR b.pieces <> 1 + (m.large - 1) / ` + fmt.Sprint(engine.ChunkBytes) + `
			OR (b.pieces, 0, b.pieces - 1, b.bytes) IS NOT (
				SELECT count(*), min(number), max(number), sum(octet_length(data)) FROM pieces WHERE body = b.id))`},
}

// messageCopiesSQL reads messages with all that other columns repeat of their meta.
const messageCopiesSQL = `SELECT m.id, m.meta, m.large, b.id, iif(d.state < 0, -d.state, g.data_key) FROM messages AS m
	LEFT JOIN bodies AS b ON m.large IS NOT NULL AND b.message = m.id LEFT JOIN deliveries AS d ON d.id = m.id
	LEFT JOIN groups AS g ON g.number = m.grp AND g.head = m.id AND g.turn < 0
		AND (g.queue, g.head) IN (SELECT o.queue, o.head FROM queue_state AS s JOIN groups AS o ON o.queue = s.epoch
			WHERE s.number > 0 AND o.turn < 0 AND o.head > s.cut)`

// checkMessage checks a row of messageCopiesSQL.
func checkMessage(r sqlitedb.Row) error {
	m, err := codec.DecodeMessage(r.Blob(1))
	l := m.Large
	switch {
	case err != nil:
		return fmt.Errorf("message %d: %w", r.Int(0), err)
	case l == nil && r[2] != nil, l != nil && (l.Bytes != r.Int(2) || !bytes.Equal(l.ID[:], r.Blob(3))):
		return fmt.Errorf("a message without the body that it names: message %d", r.Int(0))
	case r[4] != nil && r.Int(4) != int64(m.Key):
		return fmt.Errorf("a message set aside under another key: message %d", r.Int(0))
	}
	return nil
}
