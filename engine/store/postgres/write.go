package postgres

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const insertStateSQL = `insert into state (queue, version, token, epoch, latest, bytes, data) values ($1, $2, $3, $4, $5, $6, $7)`

// insertState stores the first state of a queue.
func insertState(b *pgx.Batch, number int64, st rules.State) {
	b.Queue(insertStateSQL, number, st.Version, st.Token, st.Epoch, st.Latest, st.Bytes, st.Encode())
}

// writePart is a part of the one statement that writes an exchange. A statement has only
// the parts that it has rows for, since each costs the database time even without any.
type writePart int

// The conditions come first. If one of them fails, nothing is written.
const (
	ifState writePart = iota
	ifNoMemo
	newState
	oldState
	newMessage
	oldMessage
	newDelivery
	changedDelivery
	oldDelivery
	newGroup
	oldGroup
	newMemo
	timedMemo
	takenBody
	looseBody
	newAlarm
	oldAlarm
	newMinute
	writeParts
)

// text returns the SQL of a part. Each of #, % and & is a parameter: a column of bigint,
// uuid and bytea.
func (p writePart) text() string {
	const (
		ok             = ` where (select yes from ok)`
		insertDelivery = `insert into delivery (epoch, id, due, stamp, first, received, previous, receives, place, touched, grp, list)
			select epoch, id, nullif(due, 0), stamp, first, received, previous, receives, place, touched = 1, grp, list
			from (select #, #, #, #, #, #, #, #, #, #, %, %) a(epoch, id, due, stamp, first, received, previous, receives, place, touched, grp, list)` + ok
	)
	// A row is found by its key, and deleted by its address.
	remove := func(table, arrays, key string) string {
		return `delete from ` + table + ` where ctid = any (array(select r.ctid from (select ` + arrays + `) a(` + key + `)
			cross join lateral (select ctid from ` + table + ` where (` + key + `) = row(a.*) limit 1) r` + ok + `))`
	}
	return [...]string{
		// After a long wait for the locks the deadlines would be too early.
		ifState: `clock_timestamp() < transaction_timestamp() + interval '250 ms' and not exists (
			select from (select #, #, #) a(queue, version, token)
			where a.token is distinct from (select token from state where queue = a.queue and version = a.version))`,
		ifNoMemo: `not exists (select from (select #, #, %) a(epoch, start, key) cross join lateral ` + newestMemo + `)`,
		newState: `insert into state (queue, version, token, epoch, latest, bytes, data) select * from (select #, #, #, #, #, #, &) a` + ok,
		oldState: remove("state", "#, #", "queue, version"),
		newMessage: `insert into message (epoch, id, arrived, sent, grp, origin, meta, body)
			select epoch, id, arrived, nullif(sent, arrived), grp, origin, meta, body
			from (select #, #, #, #, %, &, &, &) a(epoch, id, arrived, sent, grp, origin, meta, body)` + ok,
		oldMessage:  remove("message", "#, #", "epoch, id"),
		newDelivery: insertDelivery,
		changedDelivery: insertDelivery + ` on conflict (epoch, id) do update
			set (due, stamp, first, received, previous, receives, place, touched, list) = (excluded.due, excluded.stamp, excluded.first,
				excluded.received, excluded.previous, excluded.receives, excluded.place, excluded.touched, excluded.list)`,
		oldDelivery: remove("delivery", "#, #", "epoch, id"),
		newGroup: `insert into grp (epoch, grp, version, head, members, hidden, turn, emptied)
			select epoch, grp, version, head, members, hidden, nullif(turn, 0), case when members + hidden = 0 then now end
			from (select #, %, #, #, #, #, #, #) a(epoch, grp, version, head, members, hidden, turn, now)` + ok,
		oldGroup:  remove("grp", "#, %, #", "epoch, grp, version"),
		newMemo:   `insert into memo (generation, epoch, version, at, key, value) select * from (select #, #, #, #, %, &) a` + ok,
		timedMemo: `insert into memo (generation, epoch, version, at, until, key, value) select * from (select #, #, #, #, #, %, &) a` + ok,
		takenBody: `delete from upload where body = any (array(select * from (select %) a` + ok + `))`,
		looseBody: `insert into upload (until, body) select * from (select #, %) a` + ok + ` on conflict (body) do update set queue = 0, until = excluded.until`,
		newAlarm:  `insert into alarm (at, queue) select * from (select #, #) a` + ok,
		oldAlarm:  remove("alarm", "#, #", "at, queue"),
		newMinute: `insert into minute (queue, minute, figures) select * from (select #, #, &) a` + ok,
	}[p]
}

// oneRowEach is set with the bits of the parts if none has more than one row. The statement
// then takes plain values, which the database sets up much faster than arrays.
const oneRowEach = 1 << writeParts

// writeStatement puts the parts together whose bits are set. It returns one boolean: whether
// the conditions hold.
func writeStatement(parts uint) string {
	conditions := "true"
	changes := ""
	for p := range writeParts {
		switch {
		case parts&(1<<p) == 0:
		case p < newState:
			conditions += " and " + p.text()
		default:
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

// write has the rows for each part.
type write [writeParts]arrays

// add adds the changes of a window. With verify they apply only if its state
// was the newest.
func (t *write) add(w *rules.Window, c *rules.Changes, verify bool) {
	if verify {
		t[ifState].row().ints(w.Number, c.Before.Version, c.Before.Token)
	}
	for _, key := range c.Assumed {
		t[ifNoMemo].row().ints(w.Epoch, w.Now).keys(key)
	}
	if !c.Write {
		return
	}
	t[newState].row().ints(w.Number, w.Version, w.Token, w.Epoch, w.Latest, w.Bytes).bytes(w.Encode())
	t[oldState].row().ints(w.Number, c.Before.Version)
	for _, m := range c.Messages {
		t.addMessage(w, m)
	}
	for _, g := range c.Groups {
		t[newGroup].row().ints(w.Epoch).keys(g.Key).ints(w.Version, g.Members.Floor, g.Members.Size, g.Hidden, g.Turn, w.Now)
		t[oldGroup].row().ints(w.Epoch).keys(g.Key).ints(g.Version)
	}
	for _, m := range c.Memos {
		t.addMemo(w, m)
	}
	for id, body := range c.Bodies {
		if body.Loose {
			t[looseBody].row().ints(w.Now).keys(rules.Key(id))
		} else if body.Taken {
			t[takenBody].row().keys(rules.Key(id))
		}
	}
	if w.Alarm != c.Before.Alarm {
		t[oldAlarm].row().ints(c.Before.Alarm, w.Number)
		if w.Alarm != rules.Never {
			t[newAlarm].row().ints(w.Alarm, w.Number)
		}
	}
	if c.Minute.Number != 0 {
		t[newMinute].row().ints(w.Number, c.Minute.Number).bytes(c.Minute.Append(nil))
	}
}

func (t *write) addMemo(w *rules.Window, m rules.Memo) {
	if m.Until-m.At == rules.MemoSpan {
		t[newMemo].row().ints(m.At/rules.MemoSpan, w.Epoch, w.Version, m.At).keys(m.Key).bytes(m.Value)
		return
	}
	for generation := range m.Generations {
		t[timedMemo].row().ints(generation, w.Epoch, w.Version, m.At, m.Until).keys(m.Key).bytes(m.Value)
	}
}

func (t *write) addMessage(w *rules.Window, m *rules.Message) {
	run := rules.Key{}
	fair := m.Group
	list := m.List(w.Queue.Kind)
	if w.Queue.Kind == engine.FIFO {
		run = m.Group
		fair = rules.Key{}
	}
	message, delivery := m.Rows()
	switch message {
	case rules.Insert:
		t[newMessage].row().ints(w.Epoch, m.ID, m.Arrived, m.Sent).keys(run).bytes(m.Origin.Encode(), m.Meta, []byte(m.Body))
	case rules.Delete:
		t[oldMessage].row().ints(w.Epoch, m.ID)
	}
	part := newDelivery
	touched := int64(0)
	switch delivery {
	case rules.Keep:
		return
	case rules.Delete:
		t[oldDelivery].row().ints(w.Epoch, m.ID)
		return
	case rules.Update:
		part = changedDelivery
	}
	if m.Touched {
		touched = 1
	}
	t[part].row().ints(w.Epoch, m.ID, m.Due, m.Stamp, m.First, m.Received, m.Previous, m.Receives, m.StoredPlace(), touched).keys(fair, list)
}

// queue adds the statement to a batch, unless it has no parts. It sets holds to false if a
// condition fails.
func (t *write) queue(b *pgx.Batch, texts *sync.Map, holds *bool) {
	parts := uint(oneRowEach)
	add := (*arrays).firstRow
	if slices.ContainsFunc(t[:], func(a arrays) bool { return a.rows > 1 }) {
		parts = 0
		add = (*arrays).args
	}
	args := make([]any, 0, 32)
	for p := range t {
		if t[p].rows > 0 {
			parts |= 1 << p
			args = add(&t[p], args)
		}
	}
	if len(args) == 0 {
		return
	}
	sql, known := texts.Load(parts)
	if !known {
		sql = writeStatement(parts)
		texts.Store(parts, sql)
	}
	b.Queue(sql.(string), args...).QueryRow(func(row pgx.Row) error { return row.Scan(holds) })
}
