package audit

import (
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine"
	"queues/engine/store/internal/check"
	"queues/engine/store/internal/rules"
)

const (
	messagesSQL = `select epoch, id, arrived, coalesce(sent, arrived), sent is not null, origin, meta, body, octet_length(meta) + octet_length(body),
			d.id is not null, coalesce(place, 0), coalesce(due, 0), coalesce(first, 0), coalesce(received, 0), coalesce(receives, 0), m.group_key, d.group_key, list
		from messages m left join deliveries d using (epoch, id) order by epoch, id`
	strayDeliveriesSQL = `select epoch, id from deliveries d where not exists (select from messages where epoch = d.epoch and id = d.id)`

	// groupsSQL returns the members of each group, and then its rows. Only the messages of FIFO
	// queues have their group in the table messages.
	groupsSQL = `select epoch, coalesce(m.group_key, d.group_key), false, id, coalesce(place, 0), 0, 0, 0, 0, 0, false
			from messages m left join deliveries d using (epoch, id) where coalesce(m.group_key, d.group_key) is not null
		union all
		select epoch, group_key, true, 0, 0, version, head, members, hidden, coalesce(position, 0), emptied is not null from groups
		order by 1, 2, 3, 4, 6 desc`
	sharedPositionsSQL = `select epoch, position from groups where position is not null group by epoch, position having count(*) > 1`

	uploadsSQL = `select body, queue, chunks, bytes, until from uploads`
	chunksSQL  = `select body, n, data from chunks order by body, n`
)

func (a *audit) messages() {
	var m check.MessageRow
	var place int64
	var origin, body []byte
	var fifoGroup, fairGroup, list pgtype.UUID
	scans := []any{
		&m.Epoch, &m.ID, &m.Arrived, &m.Sent, &m.Aged, &origin, &m.Meta, &body, &m.Size,
		&m.HasDelivery, &place, &m.Due, &m.FirstReceived, &m.LastReceived, &m.Receives, &fifoGroup, &fairGroup, &list,
	}
	a.each(messagesSQL, scans, func() {
		m.Body = string(body)
		m.SetStoredPlace(place)
		m.Origin, m.OriginErr = rules.DecodeOrigin(origin)
		m.FIFOGroup = fifoGroup.Bytes
		m.FairGroup = fairGroup.Bytes
		m.ListKey = list.Bytes
		a.checker.Message(&m)
	})

	a.each(strayDeliveriesSQL, []any{&m.Epoch, &m.ID}, func() {
		a.checker.Report("a delivery without its message", "epoch %d, message %d", m.Epoch, m.ID)
	})
}

// groupID identifies a message group across all queues.
type groupID struct {
	epoch rules.Epoch
	key   rules.Key
}

func (a *audit) groups() {
	var (
		epoch          rules.Epoch
		g              rules.Group
		isRow, emptied bool
		member         rules.ID
		place          int64
		previous       groupID
	)
	scans := []any{&epoch, (*[16]byte)(&g.Key), &isRow, &member, &place, &g.Version, &g.Members.Floor, &g.Members.Size, &g.Hidden, &g.Position, &emptied}
	a.each(groupsSQL, scans, func() {
		if !isRow {
			a.checker.Member(epoch, g.Key, member, place)
			return
		}

		superseded := previous == groupID{epoch, g.Key}
		previous = groupID{epoch, g.Key}
		if !superseded {
			a.checker.Group(epoch, g)
		}

		_, st := a.checker.Owner(epoch)
		if st == nil {
			return
		}
		switch {
		case superseded || g.Version > st.Version:
			a.checker.Report("a group of the wrong version", "epoch %d, group %x", epoch, g.Key)
		case emptied != g.Empty():
			a.checker.Report("a group that is marked wrongly as empty or not", "epoch %d, group %x", epoch, g.Key)
		}
	})
}

// positions reports groups that share a position in their queue's ready-group list.
func (a *audit) positions() {
	var epoch rules.Epoch
	var position int64
	a.each(sharedPositionsSQL, []any{&epoch, &position}, func() {
		if _, st := a.checker.Owner(epoch); st != nil {
			a.checker.Report("ready group has an invalid position", "epoch %d has several at %d", epoch, position)
		}
	})
}

func (a *audit) bodies() {
	var body engine.BodyID
	var u rules.Upload
	a.each(uploadsSQL, []any{(*[16]byte)(&body), &u.Queue, &u.Chunks, &u.Bytes, &u.Until}, func() { a.checker.Upload(body, u) })

	var index int64
	var data []byte
	a.each(chunksSQL, []any{(*[16]byte)(&body), &index, &data}, func() { a.checker.Chunk(body, index, data) })
}
