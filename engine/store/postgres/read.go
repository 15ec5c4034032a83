package postgres

import (
	"bytes"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// Each statement runs all queries of one kind. Every lookup is a lateral join with a limit, which forces
// the planner to use the intended index.
const (
	fromQueries = ` from unnest($1::bigint[], $2::uuid[], $3::bigint[], $4::bigint[], $5::bigint[], $6::bigint[])
		with ordinality a(epoch, key, start, start_id, most, inline, n) `
	forEachQuery    = fromQueries + `cross join lateral `
	messageSize     = `octet_length(m.meta) + octet_length(m.body)`
	messageColumns  = `a.n, m.id, m.arrived, m.sent, ` + messageSize + `, coalesce(m.group_key, d.group_key), m.origin`
	deliveryColumns = `d.place, d.due, d.stamp, d.first, d.received, d.previous, d.receives, d.touched`
	// For a message larger than a.inline, selectMessages returns no body and only the first
	// codec.HeadBytes of meta.
	selectMessages = `select ` + messageColumns + `,
		case when ` + messageSize + ` <= a.inline then m.meta else substr(m.meta, 1, 49) end,
		case when ` + messageSize + ` <= a.inline then m.body end, ` + deliveryColumns + forEachQuery
	withDelivery = ` m left join lateral (select * from deliveries where epoch = a.epoch and id = m.id limit 1) d on true`
	withMessage  = ` d cross join lateral (select * from messages where epoch = a.epoch and id = d.id limit 1) m`
	selectGroups = `select a.n, g.group_key, g.version, g.head, g.members, g.hidden, coalesce(g.position, 0)` + forEachQuery

	oneMessage     = `(select * from messages where epoch = a.epoch and id = a.start limit 1)` + withDelivery
	readMessageSQL = selectMessages + oneMessage
	readPrefixSQL  = `select ` + messageColumns + `, m.meta, substr(m.body, 1, a.most::int), ` + deliveryColumns + forEachQuery + oneMessage
	readAllSQL     = selectMessages + `(select * from messages where epoch = a.epoch and id >= a.start order by id limit a.most)` + withDelivery
	readNewestSQL  = selectMessages + `(select * from messages where epoch = a.epoch and id <= a.start and id >= a.start_id
		order by id desc limit a.most)` + withDelivery
	readAgedSQL = selectMessages + `(select * from messages where epoch = a.epoch and sent is not null
		and (sent, id) >= (a.start, a.start_id) order by sent, id limit a.most)` + withDelivery
	// With "group_key = a.key", the planner could choose the primary key instead of the group index.
	readMembersSQL = selectMessages + `(select * from messages where epoch = a.epoch and (group_key, id) >= (a.key, a.start) and group_key <= a.key
		order by group_key, id limit a.most)` + withDelivery
	readDueSQL = selectMessages + `(select * from deliveries where epoch = a.epoch and due is not null
		and (due, id) >= (a.start, a.start_id) order by due, id limit a.most)` + withMessage
	readListSQL = selectMessages + `(select * from deliveries where epoch = a.epoch and (list, id) >= (a.key, a.start) and list <= a.key
		order by list, id limit a.most)` + withMessage
	readGroupSQL       = selectGroups + `(select * from groups where epoch = a.epoch and group_key = a.key order by version desc limit 1) g`
	readReadyGroupsSQL = selectGroups + `(select * from groups where epoch = a.epoch and position >= a.start order by position limit a.most) g`

	// newestDedupEntry finds the deduplication entry of a.key that is valid at the time a.start. 300000 is
	// rules.GenerationSpan in milliseconds.
	newestDedupEntry = `(select m.* from (values (0), (1)) back(n) cross join lateral (
			select at, until, value from dedup_entries
			where generation = a.start / 300000 - back.n and epoch = a.epoch and key = a.key
			order by version desc limit 1) m
		where m.until > a.start limit 1) m`
	readDedupEntrySQL = `select a.n, m.at, m.until, m.value` + forEachQuery + newestDedupEntry

	// The row lock blocks garbage collection, an abort and further chunks until the transaction ends.
	readUploadSQL = `select a.n, coalesce(u.queue, 0), coalesce(u.chunks, 0), coalesce(u.bytes, 0), coalesce(u.until, 0),
			u.until is null and (select n from chunks where body = a.key and n = 0) is not null` + fromQueries + `
		left join lateral (select * from uploads where body = a.key limit 1 for update) u on true`

	readDueIDsSQL = `select a.n, array(select id from deliveries where epoch = a.epoch and due is not null
		and (due, id) >= (a.start, a.start_id) order by due, id limit a.most)` + fromQueries
	readRetriedIDsSQL = `select a.n, array(select id from (
		select id, receives from deliveries where epoch = a.epoch and id >= a.start order by id limit a.most) d where receives >= 2)` + fromQueries
)

// readStatement returns the statement for a kind of query, and the function that
// scans its rows.
func readStatement(kind rules.QueryKind) (string, func(pgx.Rows, []*rules.Query) error) {
	switch kind {
	case rules.AllList, rules.FreshList:
		return readAllSQL, scanMessages
	case rules.NewestList:
		return readNewestSQL, scanMessages
	case rules.AgedList:
		return readAgedSQL, scanMessages
	case rules.GroupList:
		return readMembersSQL, scanMessages
	case rules.DueList:
		return readDueSQL, scanMessages
	case rules.ReadyList, rules.LateList, rules.FairList:
		return readListSQL, scanMessages
	case rules.ReadyGroupList:
		return readReadyGroupsSQL, scanGroups
	case rules.OneGroup:
		return readGroupSQL, scanGroups
	case rules.OneDedupEntry:
		return readDedupEntrySQL, scanDedupEntries
	case rules.OneUpload:
		return readUploadSQL, scanUploads
	case rules.BodyPrefix:
		return readPrefixSQL, scanMessages
	case rules.DueIDs:
		return readDueIDsSQL, scanIDs
	case rules.RetriedIDs:
		return readRetriedIDsSQL, scanIDs
	}
	return readMessageSQL, scanMessages
}

// Read runs the queries in one round trip, and stores each query's results in that [rules.Query].
func (r *reader) Read(all []*rules.Query) error {
	if len(all) == 0 {
		return nil
	}

	var byKind [rules.QueryKinds][]*rules.Query
	for _, q := range all {
		byKind[q.Kind] = append(byKind[q.Kind], q)
	}

	for kind, queries := range byKind {
		if len(queries) == 0 {
			continue
		}
		var t arrays
		for _, q := range queries {
			t.row().ints(int64(q.Epoch)).keys(q.Key).ints(q.From.Key, int64(q.From.ID), q.Limit, q.ContentUpTo)
		}
		sql, take := readStatement(rules.QueryKind(kind))
		r.batch().Queue(sql, t.args(nil)...).Query(func(rows pgx.Rows) error { return take(rows, queries) })
	}

	return r.send()
}

func scanMessages(rows pgx.Rows, queries []*rules.Query) error {
	var (
		n                                                            int64
		row                                                          rules.Message
		sent, place, due, stamp, first, received, previous, receives pgtype.Int8
		group                                                        pgtype.UUID
		origin, meta, body                                           pgtype.DriverBytes
		touched                                                      pgtype.Bool
	)

	_, err := pgx.ForEachRow(rows, []any{
		&n, (*int64)(&row.ID), (*int64)(&row.Arrived), &sent, &row.Size, &group, &origin, &meta, &body,
		&place, &due, &stamp, &first, &received, &previous, &receives, &touched,
	}, func() error {
		m := row
		m.Sent = m.Arrived
		m.Group = group.Bytes
		m.Body = string(body)
		if sent.Valid {
			m.Sent = rules.Time(sent.Int64)
		}

		m.Delivery = rules.Delivery{
			Due:              rules.Time(due.Int64),
			Stamp:            stamp.Int64,
			Receives:         receives.Int64,
			Touched:          touched.Bool,
			FirstReceived:    rules.Time(first.Int64),
			LastReceived:     rules.Time(received.Int64),
			PreviousReceived: rules.Time(previous.Int64),
		}
		m.SetStoredPlace(place.Int64)

		m.DataKey, m.Large = codec.DecodeHead(meta)
		if body != nil {
			m.Meta = bytes.Clone(meta)
		}
		m.Origin, m.OriginErr = rules.DecodeOrigin(origin)

		queries[n-1].Messages = append(queries[n-1].Messages, &m)
		return nil
	})
	return err
}

func scanGroups(rows pgx.Rows, queries []*rules.Query) error {
	var n int64
	var key pgtype.UUID
	var g rules.Group
	_, err := pgx.ForEachRow(rows, []any{&n, &key, &g.Version, &g.Members.Floor, &g.Members.Size, &g.Hidden, &g.Position}, func() error {
		g.Key = key.Bytes
		queries[n-1].Groups = append(queries[n-1].Groups, g)
		return nil
	})
	return err
}

func scanDedupEntries(rows pgx.Rows, queries []*rules.Query) error {
	var n int64
	var m rules.DedupEntry
	_, err := pgx.ForEachRow(rows, []any{&n, &m.At, &m.Until, &m.Value}, func() error {
		queries[n-1].DedupEntry = m
		return nil
	})
	return err
}

func scanUploads(rows pgx.Rows, queries []*rules.Query) error {
	var n int64
	var u rules.Upload
	var taken bool
	_, err := pgx.ForEachRow(rows, []any{&n, &u.Queue, &u.Chunks, &u.Bytes, &u.Until, &taken}, func() error {
		queries[n-1].Upload = u
		queries[n-1].Taken = taken
		return nil
	})
	return err
}

func scanIDs(rows pgx.Rows, queries []*rules.Query) error {
	var n int64
	var ids []int64
	_, err := pgx.ForEachRow(rows, []any{&n, &ids}, func() error {
		q := queries[n-1]
		for _, id := range ids {
			q.IDs = append(q.IDs, rules.ID(id))
		}
		return nil
	})
	return err
}
