package legacy

import (
	"queues/engine"
	"queues/engine/store/internal/rules"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/transfer"
)

// Beside min(), SQLite takes a bare column from the row of the minimum: the head. A group
// whose stored head has expired may have no turn yet. It goes to the end of the line.
const fifoGroupsSQL = `SELECT g.name, min(m.id), count(*), sum(` + hiddenSQL + ` > 0),
		CASE WHEN ` + hiddenSQL + ` > 0 THEN 0 WHEN g.state = 1 THEN abs(g.turn)
			ELSE m.id + coalesce((SELECT max(abs(turn)) FROM groups WHERE queue = ?1 AND state = 1), 0) END
	FROM groups AS g CROSS JOIN messages AS m ON m.grp = g.number AND m.id > ?2 LEFT JOIN deliveries AS d ON d.id = m.id
	WHERE g.queue = ?1 GROUP BY g.name`

// The groups of standard queues are tallied from their messages, since versions before 4
// kept none. There may be too many for memory.
const (
	createTalliesSQL = `CREATE TEMP TABLE tallies (epoch, grp, floor, members, hidden, PRIMARY KEY (epoch, grp)) WITHOUT ROWID`
	tallySQL         = `INSERT INTO tallies VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE
		SET floor = coalesce(floor, excluded.floor), members = members + excluded.members, hidden = hidden + excluded.hidden`
	fairGroupsSQL = `SELECT grp, floor, members, hidden, floor FROM tallies WHERE epoch = ?`
)

func (q *queue) inFairGroup(m *rules.Message) bool { return !q.fifo() && m.Group != rules.Key{} }

// tallyGroup takes the messages of a queue in the order of their ids.
func (q *queue) tallyGroup(m *rules.Message) error {
	switch {
	case !q.inFairGroup(m):
	case m.Place == rules.Ready:
		return q.tally.Run(nil, int64(q.state.Epoch), m.Group[:], int64(m.ID), int64(1), int64(0))
	case m.Place == rules.InFlight:
		return q.tally.Run(nil, int64(q.state.Epoch), m.Group[:], nil, int64(0), int64(1))
	}
	return nil
}

func (q *queue) groups() error {
	if q.fifo() {
		return q.conn.Query(fifoGroupsSQL, func(r sqlitedb.Row) error {
			return q.group(rules.GroupKey(engine.FIFO, r.Text(0)), r)
		}, q.bounds()...)
	}
	return q.conn.Query(fairGroupsSQL, func(r sqlitedb.Row) error { return q.group(rules.Key(r.Blob(0)), r) }, int64(q.state.Epoch))
}

func (q *queue) group(key rules.Key, r sqlitedb.Row) error {
	g := rules.Group{Key: key, Members: rules.Extent{Floor: r.Int(1), Size: r.Int(2)}, Hidden: r.Int(3), Position: r.Int(4)}
	if g.Position != 0 {
		q.state.Lists[rules.LineList].Include(g.Position)
	}
	if q.fifo() {
		q.state.LastPosition = max(q.state.LastPosition, g.Position)
	}
	return q.yield(transfer.Group{Epoch: q.state.Epoch, Group: g})
}
