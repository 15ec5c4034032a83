package sqlite

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"queues/engine/internal/codec"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// maxFindings limits the findings of one rule of [Check].
const maxFindings = 10

// Check looks for damage and broken invariants in a data folder that no process
// has open. It writes only to the lock file, and does not create it. It returns
// all findings, joined. Its run time grows with the data.
//
// Its errors are as for [Open]; a finding in readable data is not an
// [engine.Error].
func Check(ctx context.Context, dir string) error { return datafile.Check(ctx, dir, rowRules()) }

// CheckFile is [Check] for a single file that no process writes, such as a
// copy. It changes nothing.
func CheckFile(ctx context.Context, path string) error {
	return datafile.CheckFile(ctx, path, rowRules())
}

// rowRules returns the checks of the rows.
func rowRules() datafile.Rules {
	return datafile.Rules{
		ToStart: func(ctx context.Context, c *sqlitedb.Conn) error { return checkRules(ctx, c, startRules) },
		All: func(ctx context.Context, c *sqlitedb.Conn, current bool) error {
			if !current {
				return checkRules(ctx, c, fileRules)
			}
			return errors.Join(checkStored(ctx, c),
				checkRules(ctx, c, slices.Concat(fileRules, startRules, rules, fifoRules, fairRules, bodyRules)))
		},
	}
}

// rule is an invariant with a query for its violations. The first column
// describes each one.
type rule struct{ text, query string }

// fileRules hold whatever the schema.
var fileRules = []rule{
	{"integrity", `SELECT integrity_check FROM pragma_integrity_check WHERE integrity_check <> 'ok'`},
}

// startRules must hold for the store to start.
var startRules = []rule{
	{"a queue without a state", `SELECT 'queue ' || number FROM queues WHERE number NOT IN (SELECT number FROM queue_state)`},
	{"a state without a queue", `SELECT 'queue ' || number FROM queue_state
		WHERE number > 0 AND number NOT IN (SELECT number FROM queues)`},
}

// rules are the remaining invariants of all queue kinds.
var rules = []rule{
	{"an epoch used twice", `SELECT 'epoch ' || epoch FROM queue_state WHERE number > 0 AND (
		epoch IN (SELECT epoch FROM garbage)
		OR epoch IN (SELECT o.epoch FROM queue_state AS o WHERE o.number > 0 GROUP BY o.epoch HAVING count(*) > 1))`},
	{"a queue of no kind", `SELECT 'queue ' || number FROM queues WHERE kind NOT IN (0, 1)`},
	{"a queue without a name", `SELECT 'queue ' || number FROM queues WHERE '' IN (slug, account, region, name)`},
	{"a number from the future", `SELECT 'queue ' || s.number FROM queue_state AS s JOIN queue_state AS o ON o.number = 0
		WHERE s.number > 0 AND (s.number >= o.epoch OR s.epoch >= o.epoch OR s.cursor >= o.cursor)`},
	{"a message from the future", `SELECT 'message ' || m.id FROM messages AS m JOIN queue_state AS o ON o.number = 0
		WHERE m.id >= o.cursor OR m.arrived > o.cut`},
	{"a message before its time", `SELECT 'message ' || id FROM (SELECT id, arrived, lag(arrived) OVER (ORDER BY id) AS before FROM messages)
		WHERE arrived < before`},
	{"a message of no queue", `SELECT 'message ' || id FROM messages
		WHERE queue NOT IN (SELECT epoch FROM queue_state WHERE number > 0 UNION SELECT epoch FROM garbage)`},
	{"an expiry watermark past the cursor", `SELECT 'queue ' || number FROM queue_state JOIN queues USING (number) WHERE kind = 0 AND cut > cursor`},
	{"a delivery without its message", `SELECT 'message ' || d.id FROM deliveries AS d LEFT JOIN messages AS m ON m.id = d.id
		WHERE m.id IS NULL OR m.queue <> d.queue`},
	{"a held message without a delivery", `SELECT 'message ' || m.id FROM messages AS m LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.fresh = 0 AND d.id IS NULL`},
	{"a message that no receive finds", `SELECT 'message ' || m.id FROM messages AS m
		JOIN queue_state AS s ON s.epoch = m.queue JOIN queues AS k ON k.number = s.number AND k.kind = 0
		LEFT JOIN deliveries AS d ON d.id = m.id
		WHERE m.fresh = 1 AND m.id > s.cut AND m.id <= s.cursor AND d.id IS NULL`},
	{"a message that is received twice", `SELECT 'message ' || m.id FROM messages AS m
		JOIN queue_state AS s ON s.epoch = m.queue JOIN queues AS k ON k.number = s.number AND k.kind = 0
		JOIN deliveries AS d ON d.id = m.id
		WHERE m.fresh = 1 AND m.id > s.cursor`},
	{"a delivery in a state that cannot be", `SELECT 'message ' || d.id FROM deliveries AS d JOIN messages AS m ON m.id = d.id
		LEFT JOIN queue_state AS s ON s.epoch = m.queue LEFT JOIN queues AS k ON k.number = s.number
		WHERE d.state = 0 OR d.state > 4 OR (d.state < 0 AND k.kind = 1) OR (d.state IN (1, 2)) <> (d.due IS NOT NULL)
		OR d.receives < 0 OR (d.receives = 0) <> (d.first_receive IS NULL)
		OR (d.state = 1 AND (d.receives > 0 OR m.fresh = 1))
		OR (d.state = 3 AND d.receives > 2 AND k.kind = 0) OR (d.state = 4 AND k.kind = 1) OR (d.state = 4 AND d.receives < 3)`},
	{"a dead-letter origin without its message", `SELECT 'message ' || b.id FROM moved AS b LEFT JOIN messages AS m ON m.id = b.id
		WHERE m.id IS NULL OR m.queue <> b.queue`},
	{"an invalid dead-letter origin", `SELECT 'message ' || b.id FROM moved AS b JOIN messages AS m ON m.id = b.id LEFT JOIN deliveries AS d ON d.id = b.id
		LEFT JOIN queue_state AS s ON s.epoch = b.queue AND s.number > 0 LEFT JOIN queues AS q ON q.number = s.number
		WHERE b.sent > m.arrived OR b.prior < min(b.first, 1) OR b.first > m.arrived OR (m.fresh = 0 AND d.grp IS NULL)
		OR (q.kind = 0 AND b.sent IS NULL) OR (q.kind <> 0 AND b.sent IS NOT NULL)`},
	{"dead-letter origins that are counted wrong", `SELECT 'queue ' || s.number || ' counts ' || s.moved FROM queue_state AS s
		WHERE s.number > 0 AND s.moved <> (SELECT count(*) FROM moved WHERE queue = s.epoch)`},
	{"a move task without its source", `SELECT 'task ' || number FROM moves WHERE source NOT IN (SELECT number FROM queues)`},
	{"too many move tasks", `SELECT 'queue ' || source FROM moves GROUP BY source HAVING sum(status < 2) > 1 OR count(*) > 10`},
	{"a move task that cannot be", `SELECT 'task ' || m.number FROM moves AS m JOIN queue_state AS o ON o.number = 0
		WHERE m.status NOT BETWEEN 0 AND 4 OR m.failure NOT BETWEEN 0 AND 3 OR (m.status = 3) <> (m.failure > 0)
		OR m.moved < 0 OR m.to_move < 0 OR m.boundary >= o.cursor OR m.started > o.cut
		OR (m.target_name IS NULL AND coalesce(m.target_account, m.target_region) IS NOT NULL)`},
	{"minutes without their queue", `SELECT DISTINCT 'queue ' || (slot / 64) FROM minutes WHERE slot / 64 NOT IN (SELECT number FROM queues)`},
	{"bytes that differ from the rows", `SELECT 'queue ' || s.number || ' counts ' || s.bytes || ' has ' || coalesce(r.bytes, 0)
		FROM queue_state AS s LEFT JOIN (
			SELECT queue, sum(size) AS bytes FROM (
				SELECT queue, ` + sizeColumn + ` + coalesce(large, 0) AS size FROM messages LIMIT -1 -- or bodies would be sorted too
			) GROUP BY queue
		) AS r ON r.queue = s.epoch
		WHERE s.number > 0 AND s.bytes <> coalesce(r.bytes, 0)`},
	{"counters that differ from the rows", `SELECT 'queue ' || s.number || ' counts '
			|| s.fresh || ' ' || s.delayed || ' ' || s.in_flight || ' ' || s.again || ' ' || s.late || ' has '
			|| coalesce(r.fresh, 0) || ' ' || coalesce(r.delayed, 0) || ' ' || coalesce(r.in_flight, 0)
			|| ' ' || coalesce(r.again, 0) || ' ' || coalesce(r.late, 0)
		FROM queue_state AS s LEFT JOIN (
			SELECT m.queue AS epoch, sum(d.id IS NULL AND (k.kind IS NOT 1 OR m.id <= s.cursor)) AS fresh,
				sum(d.state IS 1 OR d.id IS NULL AND k.kind = 1 AND m.id > s.cursor) AS delayed,
				sum(d.state IS 2) AS in_flight, sum(d.state = 3 OR d.state < 0) AS again, sum(d.state IS 4) AS late
			FROM messages AS m LEFT JOIN deliveries AS d ON d.id = m.id
			LEFT JOIN queue_state AS s ON s.epoch = m.queue LEFT JOIN queues AS k ON k.number = s.number GROUP BY m.queue
		) AS r ON r.epoch = s.epoch
		WHERE s.number > 0 AND (s.fresh <> coalesce(r.fresh, 0) OR s.delayed <> coalesce(r.delayed, 0)
			OR s.in_flight <> coalesce(r.in_flight, 0) OR s.again <> coalesce(r.again, 0) OR s.late <> coalesce(r.late, 0))`},
}

// readings decode the values that SQL cannot check. A corrupt one would keep
// the store from opening, or stay invisible.
var readings = []struct {
	query string
	read  func(sqlitedb.Row) error
}{
	{`SELECT ` + queueColumns + ` FROM queues`, func(r sqlitedb.Row) error {
		_, err := readQueue(r)
		return err
	}},
	{`SELECT ` + moveColumns + ` FROM moves`, func(r sqlitedb.Row) error {
		_, err := readMove(r)
		return err
	}},
	{`SELECT ledger FROM queue_state`, func(r sqlitedb.Row) error {
		_, err := codec.DecodeLedger(r.Blob(0))
		return err
	}},
	{`SELECT figures FROM minutes`, func(r sqlitedb.Row) error {
		_, err := codec.DecodeMinute(r.Blob(0))
		return err
	}},
	{messageCopiesSQL, checkMessage},
}

// checkStored decodes all encoded values.
func checkStored(ctx context.Context, c *sqlitedb.Conn) error {
	var findings []error
	for _, reading := range readings {
		n := 0
		err := c.Query(reading.query, func(r sqlitedb.Row) error {
			if err := reading.read(r); err != nil {
				n++
				if n <= maxFindings {
					findings = append(findings, err)
				}
			}
			return ctx.Err()
		})
		findings = append(findings, err)
	}
	return errors.Join(findings...)
}

func checkRules(ctx context.Context, c *sqlitedb.Conn, some []rule) error {
	var findings []error
	for _, rule := range some {
		if err := ctx.Err(); err != nil {
			findings = append(findings, err)
			break
		}
		n := 0
		err := c.Query(rule.query, func(r sqlitedb.Row) error {
			n++
			if n <= maxFindings {
				findings = append(findings, fmt.Errorf("%s: %s", rule.text, r.Text(0)))
			}
			return nil
		})
		if err != nil {
			findings = append(findings, fmt.Errorf("%s: %w", rule.text, err))
		}
	}
	return errors.Join(findings...)
}
