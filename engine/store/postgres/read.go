package postgres

import (
	"bytes"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Each statement answers all asks of one kind. Every look-up is lateral and has a limit, which
// leaves the planner no choice.
const (
	fromAsks = ` from unnest($1::bigint[], $2::uuid[], $3::bigint[], $4::bigint[], $5::bigint[], $6::bigint[])
		with ordinality a(epoch, key, start, start_id, most, inline, n) cross join lateral `
	messageSize = `octet_length(m.meta) + octet_length(m.body)`
	// Without its content a message comes with codec.HeadBytes of meta.
	selectMessages = `select a.n, m.id, m.arrived, m.sent, ` + messageSize + `, coalesce(m.grp, d.grp), m.origin,
		case when ` + messageSize + ` <= a.inline then m.meta else substr(m.meta, 1, 49) end,
		case when ` + messageSize + ` <= a.inline then m.body end,
		d.place, d.due, d.stamp, d.first, d.received, d.previous, d.receives, d.touched` + fromAsks
	withDelivery = ` m left join lateral (select * from delivery where epoch = a.epoch and id = m.id limit 1) d on true`
	withMessage  = ` d cross join lateral (select * from message where epoch = a.epoch and id = d.id limit 1) m`
	selectGroups = `select a.n, g.grp, g.version, g.head, g.members, g.hidden, coalesce(g.turn, 0)` + fromAsks

	readMessageSQL = selectMessages + `(select * from message where epoch = a.epoch and id = a.start limit 1)` + withDelivery
	readAllSQL     = selectMessages + `(select * from message where epoch = a.epoch and id >= a.start order by id limit a.most)` + withDelivery
	readNewestSQL  = selectMessages + `(select * from message where epoch = a.epoch and id <= a.start and id >= a.start_id
		order by id desc limit a.most)` + withDelivery
	readAgedSQL = selectMessages + `(select * from message where epoch = a.epoch and sent is not null
		and (sent, id) >= (a.start, a.start_id) order by sent, id limit a.most)` + withDelivery
	// With "grp = a.key" the primary key could give the order too.
	readRunSQL = selectMessages + `(select * from message where epoch = a.epoch and (grp, id) >= (a.key, a.start) and grp <= a.key
		order by grp, id limit a.most)` + withDelivery
	readDueSQL = selectMessages + `(select * from delivery where epoch = a.epoch and due is not null
		and (due, id) >= (a.start, a.start_id) order by due, id limit a.most)` + withMessage
	readListSQL = selectMessages + `(select * from delivery where epoch = a.epoch and (list, id) >= (a.key, a.start) and list <= a.key
		order by list, id limit a.most)` + withMessage
	readGroupSQL = selectGroups + `(select * from grp where epoch = a.epoch and grp = a.key order by version desc limit 1) g`
	readLineSQL  = selectGroups + `(select * from grp where epoch = a.epoch and turn >= a.start order by turn limit a.most) g`

	// newestMemo finds the memo of a.key that is valid at the time a.start. The
	// number is rules.MemoSpan.
	newestMemo = `(select m.* from (values (0), (1)) back(n) cross join lateral (
			select at, coalesce(until, at + 300000) as until, value from memo
			where generation = a.start / 300000 - back.n and epoch = a.epoch and key = a.key
			order by version desc limit 1) m
		where m.until > a.start limit 1) m`
	readMemoSQL = `select a.n, m.at, m.until, m.value` + fromAsks + newestMemo

	// The lock keeps a sweep, a drop and a further piece away until the send has committed.
	readUploadSQL = `select a.n, u.*` + fromAsks + `(select queue, pieces, until from upload where body = a.key limit 1 for update) u`
)

// readStatement returns the statement for a kind of ask, and the function that
// scans its rows.
func readStatement(kind rules.ListKind) (string, func(pgx.Rows, []*rules.Ask) error) {
	switch kind {
	case rules.AllList, rules.FreshList:
		return readAllSQL, takeMessages
	case rules.NewestList:
		return readNewestSQL, takeMessages
	case rules.AgedList:
		return readAgedSQL, takeMessages
	case rules.RunList:
		return readRunSQL, takeMessages
	case rules.DueList:
		return readDueSQL, takeMessages
	case rules.ReadyList, rules.LateList, rules.FairList:
		return readListSQL, takeMessages
	case rules.LineList:
		return readLineSQL, takeGroups
	case rules.OneGroup:
		return readGroupSQL, takeGroups
	case rules.OneMemo:
		return readMemoSQL, takeMemos
	case rules.OneUpload:
		return readUploadSQL, takeUploads
	}
	return readMessageSQL, takeMessages
}

// queueReads adds the statements that answer the asks.
func queueReads(b *pgx.Batch, all []*rules.Ask) {
	var byKind [rules.Kinds][]*rules.Ask
	for _, a := range all {
		byKind[a.Kind] = append(byKind[a.Kind], a)
	}
	for kind, asks := range byKind {
		if len(asks) == 0 {
			continue
		}
		var t arrays
		for _, a := range asks {
			t.row().ints(a.Epoch).keys(a.Key).ints(a.From.Key, a.From.ID, a.Limit, a.Inline)
		}
		sql, take := readStatement(rules.ListKind(kind))
		b.Queue(sql, t.args(nil)...).Query(func(rows pgx.Rows) error { return take(rows, asks) })
	}
}

func takeMessages(rows pgx.Rows, asks []*rules.Ask) error {
	var (
		n                                                            int64
		row                                                          rules.Message
		sent, place, due, stamp, first, received, previous, receives pgtype.Int8
		group                                                        pgtype.UUID
		origin, meta, body                                           pgtype.DriverBytes
		touched                                                      pgtype.Bool
	)
	_, err := pgx.ForEachRow(rows, []any{
		&n, &row.ID, &row.Arrived, &sent, &row.Size, &group, &origin, &meta, &body,
		&place, &due, &stamp, &first, &received, &previous, &receives, &touched,
	}, func() error {
		m := row
		m.Sent = m.Arrived
		m.Group = group.Bytes
		m.Body = string(body)
		if sent.Valid {
			m.Sent = sent.Int64
		}
		m.Delivery = rules.Delivery{
			Due: due.Int64, Stamp: stamp.Int64, First: first.Int64,
			Received: received.Int64, Previous: previous.Int64, Receives: receives.Int64, Touched: touched.Bool,
		}
		m.SetStoredPlace(place.Int64)
		m.Key, m.Large = codec.DecodeHead(meta)
		if body != nil {
			m.Meta = bytes.Clone(meta)
		}
		m.Origin, m.Damage = rules.DecodeOrigin(origin)
		asks[n-1].Messages = append(asks[n-1].Messages, &m)
		return nil
	})
	return err
}

func takeGroups(rows pgx.Rows, asks []*rules.Ask) error {
	var n int64
	var key pgtype.UUID
	var g rules.Group
	_, err := pgx.ForEachRow(rows, []any{&n, &key, &g.Version, &g.Members.Floor, &g.Members.Size, &g.Hidden, &g.Turn}, func() error {
		g.Key = key.Bytes
		asks[n-1].Groups = append(asks[n-1].Groups, g)
		return nil
	})
	return err
}

func takeMemos(rows pgx.Rows, asks []*rules.Ask) error {
	var n int64
	var m rules.Memo
	_, err := pgx.ForEachRow(rows, []any{&n, &m.At, &m.Until, &m.Value}, func() error {
		asks[n-1].Memo = m
		return nil
	})
	return err
}

func takeUploads(rows pgx.Rows, asks []*rules.Ask) error {
	var n int64
	var u rules.Upload
	_, err := pgx.ForEachRow(rows, []any{&n, &u.Queue, &u.Pieces, &u.Until}, func() error {
		asks[n-1].Upload = u
		return nil
	})
	return err
}
