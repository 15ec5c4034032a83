package audit

import (
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

const (
	messagesSQL = `select epoch, id, arrived, sent, m.grp, origin, meta, octet_length(body), d.id is not null,
			coalesce(place, 0), due, coalesce(first, 0), coalesce(received, 0), coalesce(receives, 0), d.grp, list
		from message m left join delivery d using (epoch, id) order by epoch, id`
	strayDeliveriesSQL = `select epoch, id from delivery d where not exists (select from message where epoch = d.epoch and id = d.id)`

	// groupsSQL puts each row of grp beside what its messages add up to. Only the messages
	// of FIFO queues have their group in the table message.
	groupsSQL = `select epoch, grp, coalesce(version, 0), coalesce(head, 0), coalesce(g.members, 0), coalesce(g.hidden, 0), turn, emptied is not null,
			coalesce(r.first, 0), coalesce(r.members, 0), coalesce(r.hidden, 0), coalesce(r.open, false),
			count(*) over (partition by epoch, grp), lag(turn) over (partition by epoch order by turn)
		from grp g full join (
			select epoch, m.grp, min(id) as first, count(*) as members, count(due) + count(list) as hidden,
				min(id) = min(id) filter (where due is null and list is null) as open
			from message m left join delivery using (epoch, id) where m.grp is not null group by epoch, m.grp
			union all
			select epoch, grp, min(id) filter (where place = 3), count(*) filter (where place = 3), count(*) filter (where place = 2), bool_or(place = 3)
			from delivery where grp is not null group by epoch, grp) r using (epoch, grp)`
)

// owner returns the queue of an epoch; nil for garbage, and for an epoch that it reports.
func (a *audit) owner(epoch int64, rule string) *queue {
	q := a.byEpoch[epoch]
	if q == nil && !a.garbage[epoch] {
		a.report(rule, "epoch %d", epoch)
	}
	return q
}

// messageRow is a message with the columns that only repeat something for an index.
type messageRow struct {
	rules.Message
	sent, due       pgtype.Int8
	run, fair, list pgtype.UUID
	delivered       bool
	origin          []byte
}

func (a *audit) messages() {
	var epoch, place int64
	var m messageRow
	scans := []any{
		&epoch, &m.ID, &m.Arrived, &m.sent, &m.run, &m.origin, &m.Meta, &m.Size, &m.delivered,
		&place, &m.due, &m.First, &m.Received, &m.Receives, &m.fair, &m.list,
	}
	a.each(messagesSQL, scans, func() {
		q := a.owner(epoch, "a message of no queue")
		if q == nil {
			return
		}
		m.Sent = m.Arrived
		m.Due = m.due.Int64
		m.Size += int64(len(m.Meta))
		if m.sent.Valid {
			m.Sent = m.sent.Int64
		}
		m.SetStoredPlace(place)
		m.Key, m.Large = codec.DecodeHead(m.Meta)
		m.Group = m.fair.Bytes
		if q.fifo() {
			m.Group = m.run.Bytes
		}
		if rule := m.breaks(q); rule != "" {
			a.report(rule, "queue %s, message %d", q.name, m.ID)
		}
		q.arrived = m.Arrived
		if m.hasPlace() {
			q.counted.Tally(&m.Message, q.Kind)
		}
		if m.Aside {
			extent := q.shelves[m.Shelf()]
			extent.Include(m.ID)
			q.shelves[m.Shelf()] = extent
		}
	})
	a.each(strayDeliveriesSQL, []any{&epoch, &m.ID}, func() {
		a.report("a delivery without its message", "epoch %d, message %d", epoch, m.ID)
	})
}

func (m *messageRow) hasPlace() bool { return m.Place >= rules.Fresh && m.Place <= rules.Late }

// breaks returns the first rule that a message breaks; empty for none.
func (m *messageRow) breaks(q *queue) string {
	content, err := codec.DecodeMessage(m.Meta)
	origin, originErr := rules.DecodeOrigin(m.origin)
	switch {
	case err != nil || originErr != nil:
		return "a message that cannot be read"
	case m.ID > q.stored.LastID || max(m.Arrived, m.Received) > q.stored.Latest:
		return "a message from the future"
	case m.Arrived < q.arrived:
		return "a message before its time"
	case m.sent.Valid && (m.Sent >= m.Arrived || origin == nil || q.fifo()):
		return "a past that cannot be"
	case m.Group != rules.GroupOf(q.Kind, content.Group) || m.run.Valid != q.fifo() || m.fair.Valid && q.fifo():
		return "a message in the wrong group"
	case !m.placeFits(q):
		return "a delivery in a state that cannot be"
	case m.list.Bytes != m.List(q.Kind):
		return "a message in the wrong list"
	}
	return ""
}

func (m *messageRow) placeFits(q *queue) bool {
	if m.due.Valid != m.Place.Hidden() || m.Receives < 0 || (m.Receives == 0) != (m.First == 0) {
		return false
	}
	if m.Aside && (m.Key == 0 || m.Place.Hidden()) {
		return false
	}
	switch m.Place {
	case rules.Fresh:
		return !m.delivered
	case rules.Delayed:
		return m.Receives == 0
	}
	return m.Place == rules.InFlight || m.Place == rules.VisiblePlace(q.Kind, m.Receives)
}

// groupRow is a row of grp, zero for none, with what the group's messages add up to.
type groupRow struct {
	stored, counted  rules.Group
	turn, turnBefore pgtype.Int8
	// open: a receive can take from the group.
	emptied, open bool
	versions      int64
}

func (a *audit) groups() {
	var epoch int64
	var g groupRow
	s := &g.stored
	c := &g.counted
	scans := []any{
		&epoch, (*[16]byte)(&s.Key), &s.Version, &s.Members.Floor, &s.Members.Size, &s.Hidden, &g.turn, &g.emptied,
		&c.Members.Floor, &c.Members.Size, &c.Hidden, &g.open, &g.versions, &g.turnBefore,
	}
	a.each(groupsSQL, scans, func() {
		q := a.owner(epoch, "a group of no queue")
		if q == nil {
			return
		}
		if rule := g.breaks(q); rule != "" {
			a.report(rule, "queue %s, group %x says %+v and %d hidden, is %+v and %d", q.name, s.Key, s.Members, s.Hidden, c.Members, c.Hidden)
		}
		if g.turn.Valid {
			q.counted.Lists[rules.LineList].Include(g.turn.Int64)
		}
	})
}

// breaks returns the first rule that a group breaks; empty for none.
func (g *groupRow) breaks(q *queue) string {
	switch {
	case g.versions > 1 || g.stored.Version > q.stored.Version:
		return "a group of the wrong version"
	case !covers(g.stored.Members, g.counted.Members) || g.stored.Hidden != g.counted.Hidden:
		return "a group that differs from its messages"
	case g.stored.Version != 0 && g.emptied != (g.counted.Members.Size+g.counted.Hidden == 0):
		return "a group that is marked wrongly as empty or not"
	case g.open && !g.turn.Valid:
		return "a group that is missing from the line"
	case !g.turn.Valid:
		return ""
	case !g.open:
		return "a group in line that has nothing to receive"
	case g.turn == g.turnBefore, q.fifo() && g.turn.Int64 > q.stored.LastTurn, !q.fifo() && g.turn.Int64 != g.counted.Members.Floor:
		return "a group in the wrong place"
	}
	return ""
}
