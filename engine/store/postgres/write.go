package postgres

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// writePart is one clause of the single statement that writes a transaction's rows. Clauses without rows
// are omitted, because even an empty clause costs database time.
type writePart int

// The conditions come first. If one of them fails, nothing is written.
const (
	ifState writePart = iota
	ifNoDedupEntry
	newState
	oldState
	newMessage
	changedOrigin
	oldMessage
	newDelivery
	changedDelivery
	oldDelivery
	newGroup
	oldGroup
	newDedupEntry
	takenBody
	orphanedBody
	newSweep
	oldSweep
	newMinute
	writeParts
)

// text returns the SQL template of one precondition or table change in the statement that writes a
// transaction's rows. The characters #, % and & are placeholders for parameters of type bigint, uuid and
// bytea.
func (p writePart) text() string {
	const (
		ok             = ` where (select yes from ok)`
		insertDelivery = `insert into deliveries (epoch, id, due, stamp, first, received, previous, receives, place, touched, group_key, list)
			select epoch, id, nullif(due, 0), stamp, first, received, previous, receives, place, touched = 1, group_key, list
			from (select #, #, #, #, #, #, #, #, #, #, %, %) a(epoch, id, due, stamp, first, received, previous, receives, place, touched, group_key, list)` + ok
	)

	// Rows are looked up by key and then deleted by ctid.
	remove := func(table, arrays, key string) string {
		return `delete from ` + table + ` where ctid = any (array(select r.ctid from (select ` + arrays + `) a(` + key + `)
			cross join lateral (select ctid from ` + table + ` where (` + key + `) = row(a.*) limit 1) r` + ok + `))`
	}

	return [...]string{
		// After a long wait for the locks the deadlines would be too early.
		ifState: `clock_timestamp() < transaction_timestamp() + interval '250 ms' and not exists (
			select from (select #, #, #) a(queue, version, token)
			where a.token is distinct from (select token from states where queue = a.queue and version = a.version))`,
		ifNoDedupEntry: `not exists (select from (select #, #, %) a(epoch, start, key) cross join lateral ` + newestDedupEntry + `)`,
		newState:       `insert into states (queue, version, token, epoch, latest, bytes, data) select * from (select #, #, #, #, #, #, &) a` + ok,
		oldState:       remove("states", "#, #", "queue, version"),
		newMessage: `insert into messages (epoch, id, arrived, sent, group_key, origin, meta, body)
			select epoch, id, arrived, nullif(sent, arrived), group_key, origin, meta, body
			from (select #, #, #, #, %, &, &, &) a(epoch, id, arrived, sent, group_key, origin, meta, body)` + ok,
		changedOrigin: `update messages m set origin = a.origin from (select #, #, &) a(epoch, id, origin)
			cross join lateral (select ctid from messages where epoch = a.epoch and id = a.id limit 1) r` + ok + ` and m.ctid = r.ctid`,
		oldMessage:  remove("messages", "#, #", "epoch, id"),
		newDelivery: insertDelivery,
		changedDelivery: insertDelivery + ` on conflict (epoch, id) do update
			set (due, stamp, first, received, previous, receives, place, touched, list) = (excluded.due, excluded.stamp, excluded.first,
				excluded.received, excluded.previous, excluded.receives, excluded.place, excluded.touched, excluded.list)`,
		oldDelivery: remove("deliveries", "#, #", "epoch, id"),
		newGroup: `insert into groups (epoch, group_key, version, head, members, hidden, position, emptied)
			select epoch, group_key, version, head, members, hidden, nullif(position, 0), case when members + hidden = 0 then now end
			from (select #, %, #, #, #, #, #, #) a(epoch, group_key, version, head, members, hidden, position, now)` + ok,
		oldGroup:      remove("groups", "#, %, #", "epoch, group_key, version"),
		newDedupEntry: `insert into dedup_entries (generation, epoch, version, at, until, key, value) select * from (select #, #, #, #, #, %, &) a` + ok,
		takenBody:     `delete from uploads where body = any (array(select * from (select %) a` + ok + `))`,
		orphanedBody:  `insert into uploads (until, body) select * from (select #, %) a` + ok + ` on conflict (body) do update set queue = 0, until = excluded.until`,
		newSweep:      `insert into sweeps (at, queue) select * from (select #, #) a` + ok,
		oldSweep:      remove("sweeps", "#, #", "at, queue"),
		newMinute:     `insert into minutes (queue, minute, statistics) select * from (select #, #, &) a` + ok,
	}[p]
}

// oneRowEach is a flag in the bit set of parts, which says that no part has more than one row. The
// statement then takes scalars, which the database handles much faster than arrays.
const oneRowEach = 1 << writeParts

// writeStatement builds the SQL statement from the parts whose bits are set. The statement returns one
// boolean, which is true if its preconditions held.
func writeStatement(parts uint) string {
	conditions := "true"
	changes := ""
	for p := range writeParts {
		if parts&(1<<p) == 0 {
			continue
		}
		if p < newState {
			conditions += " and " + p.text()
		} else {
			changes += fmt.Sprintf(",\np%d as (%s)", p, p.text())
		}
	}

	var sql strings.Builder
	n := 0
	column := "unnest($%d::%s[])"
	if parts&oneRowEach != 0 {
		column = "$%d::%s"
	}
	for _, r := range "with ok as materialized (select " + conditions + " as yes)" + changes + "\nselect yes from ok" {
		if i := strings.IndexRune("#%&", r); i >= 0 {
			n++
			fmt.Fprintf(&sql, column, n, [...]string{"bigint", "uuid", "bytea"}[i])
		} else {
			sql.WriteRune(r)
		}
	}
	return sql.String()
}

// writeSet collects the rows of a transaction for each [writePart].
type writeSet [writeParts]arrays

// add adds the rows for one queue's changes. If verify is set, it also adds the precondition that c.Before
// is still the queue's current state.
func (s *writeSet) add(c *rules.Changes, verify bool) {
	queue := int64(c.Queue)
	now := int64(c.Now)
	before := c.Before
	if verify {
		s[ifState].row().ints(queue, before.Version, before.Token)
	}
	for _, key := range c.Assumed {
		s[ifNoDedupEntry].row().ints(int64(before.Epoch), now).keys(key)
	}

	st := c.After
	if st == nil {
		return
	}

	epoch := int64(st.Epoch)
	s[newState].row().ints(queue, st.Version, st.Token, epoch, int64(st.Committed), st.Bytes).bytes(st.Encode())
	s[oldState].row().ints(queue, before.Version)

	for _, m := range c.Messages {
		s.addMessage(epoch, c.Kind, m)
	}
	for _, g := range c.Groups {
		s[newGroup].row().ints(epoch).keys(g.Key).ints(st.Version, g.Members.Floor, g.Members.Size, g.Hidden, g.Position, now)
		s[oldGroup].row().ints(epoch).keys(g.Key).ints(g.Version)
	}
	for _, m := range c.DedupEntries {
		s.addDedupEntry(st, m)
	}
	for id, body := range c.Bodies {
		if body.Orphaned {
			s[orphanedBody].row().ints(now).keys(rules.Key(id))
		} else if body.Taken {
			s[takenBody].row().keys(rules.Key(id))
		}
	}

	if st.SweepAt != before.SweepAt {
		s[oldSweep].row().ints(int64(before.SweepAt), queue)
		if st.SweepAt != rules.Never {
			s[newSweep].row().ints(int64(st.SweepAt), queue)
		}
	}
	if c.Minute.Number != 0 {
		s[newMinute].row().ints(queue, c.Minute.Number).bytes(c.Minute.Append(nil))
	}
}

func (s *writeSet) addDedupEntry(st *rules.State, m rules.DedupEntry) {
	for generation := range m.Generations {
		s[newDedupEntry].row().ints(generation, int64(st.Epoch), st.Version, int64(m.At), int64(m.Until)).keys(m.Key).bytes(m.Value)
	}
}

// groupColumns returns the values of the group_key column in the tables messages and deliveries. FIFO queues store
// the group key in the first table and standard queues in the second. The other value is zero.
func groupColumns(m *rules.Message, kind engine.Kind) (fifoGroup, fairGroup rules.Key) {
	if kind == engine.FIFO {
		return m.Group, rules.Key{}
	}
	return rules.Key{}, m.Group
}

func (s *writeSet) addMessage(epoch int64, kind engine.Kind, m *rules.Message) {
	id := int64(m.ID)
	fifoGroup, fairGroup := groupColumns(m, kind)
	message, delivery := m.RowChanges()
	switch message {
	case rules.Insert:
		s[newMessage].row().ints(epoch, id, int64(m.Arrived), int64(m.Sent)).keys(fifoGroup).bytes(m.Origin.Encode(), m.Meta, []byte(m.Body))
	case rules.Update:
		s[changedOrigin].row().ints(epoch, id).bytes(m.Origin.Encode())
	case rules.Delete:
		s[oldMessage].row().ints(epoch, id)
	}

	part := newDelivery
	touched := int64(0)
	switch delivery {
	case rules.Keep:
		return
	case rules.Delete:
		s[oldDelivery].row().ints(epoch, id)
		return
	case rules.Update:
		part = changedDelivery
	}

	if m.Touched {
		touched = 1
	}
	s[part].row().ints(epoch, id, int64(m.Due), m.Stamp, int64(m.FirstReceived), int64(m.LastReceived), int64(m.PreviousReceived)).
		ints(m.Receives, m.StoredPlace(), touched).keys(fairGroup, m.ListKey(kind))
}

// statement returns the SQL and arguments that write the collected rows, or "" if there are none. It
// caches the SQL in texts.
func (s *writeSet) statement(texts *sync.Map) (string, []any) {
	parts := uint(oneRowEach)
	add := (*arrays).firstRow
	if slices.ContainsFunc(s[:], func(a arrays) bool { return a.rows > 1 }) {
		parts = 0
		add = (*arrays).args
	}

	args := make([]any, 0, 32)
	for p := range s {
		if s[p].rows > 0 {
			parts |= 1 << p
			args = add(&s[p], args)
		}
	}
	if len(args) == 0 {
		return "", nil
	}

	sql, known := texts.Load(parts)
	if !known {
		sql = writeStatement(parts)
		texts.Store(parts, sql)
	}
	return sql.(string), args
}
