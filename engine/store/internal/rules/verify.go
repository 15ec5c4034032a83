package rules

import (
	"errors"
	"fmt"

	"queues/engine"
)

// The checks in this file find damage that has left a row readable. On SQLite, a false alarm stops the sends of
// every queue until a restart, so each check tests only what is never true of intact data. They hold on several nodes
// too, because a driver reports a conflict instead of returning rows that are newer than the queue's state.

var (
	// ErrCorrupt is wrapped by every error which means that the stored data is damaged.
	ErrCorrupt = errors.New("the data is corrupt")
	// ErrMissing means that a row which must exist was not found.
	ErrMissing = fmt.Errorf("%w: a stored message is missing", ErrCorrupt)
	// ErrTooOld means that a message's stored send time is before its queue's [State].Oldest.
	ErrTooOld = fmt.Errorf("%w: a stored message is older than its queue's oldest message", ErrCorrupt)
)

// verifyResult aborts the transaction if a row does not belong in the result of its query. A database finds rows
// through an index, and does not compare a row with its index entry.
func (w *workingSet) verifyResult(query *Query) {
	for i, row := range query.Messages {
		hasGroup := row.Group != Key{} || !w.fifo
		if !hasGroup || !row.hasValidPlace() || !query.selects(row) || !query.isInOrder(i) {
			Abort(fmt.Errorf("%w: message %d contradicts the query that found it", ErrCorrupt, row.ID))
		}
	}

	for _, row := range query.Groups {
		if query.Kind == OneGroup && row.Key != query.Key {
			Abort(fmt.Errorf("%w: the row of group %x has another key", ErrCorrupt, query.Key))
		}
	}
}

// hasValidPlace reports whether the message's delivery state is one that a list of the queue can hold.
func (m *Message) hasValidPlace() bool {
	switch {
	case m.Place == Fresh:
		return m.Delivery == Delivery{}
	case m.Parked && (m.DataKey == 0 || m.Place.Hidden()):
		return false
	}
	return m.Place.Valid() && m.Place.Hidden() == (m.Due != 0)
}

// selects reports whether a message meets the query's condition.
func (q *Query) selects(m *Message) bool {
	switch q.Kind {
	case OneMessage:
		return m.ID == ID(q.From.Key)
	case DueList:
		return m.Place.Hidden()
	case GroupList:
		return m.Group == q.Key
	case ReadyList, LateList, FairList:
		return m.ListKey(engine.Standard) == q.Key // a FIFO queue has only parked messages in these lists
	}
	return true
}

// isInOrder reports whether message i of the result follows the previous message, or the start of the query.
func (q *Query) isInOrder(i int) bool {
	key := q.Kind.sortKey(q.Messages[i])
	switch {
	case q.Kind == NewestList:
		return key.Key <= q.From.Key && (i == 0 || q.Messages[i].ID < q.Messages[i-1].ID)
	case i == 0:
		return key.compare(q.From) >= 0
	}
	return key.compare(q.Kind.sortKey(q.Messages[i-1])) > 0
}

// verifyGroup aborts the transaction if a group's row is impossible, or contradicts the group's messages in
// memory. A message whose group key has changed belongs to a group that counts no messages.
func (w *workingSet) verifyGroup(g *group) {
	countsAll := int64(g.members.entries.len()) <= g.Members.Size && g.Hidden >= 0
	hidesTooMany := w.fifo && g.Hidden > g.Members.Size
	isReadyButEmpty := g.Position != 0 && g.Members.Size == 0
	isStranded := w.fifo && g.Position == 0 && g.beginsWithAvailable()
	if !countsAll || hidesTooMany || isReadyButEmpty || isStranded {
		Abort(fmt.Errorf("%w: the row of group %x contradicts its messages", ErrCorrupt, g.Key))
	}
}

// beginsWithAvailable reports whether the group's first message is in memory and can be received.
func (g *group) beginsWithAvailable() bool {
	loaded := g.members.loadedPrefix()
	return len(loaded) > 0 && !loaded[0].message.Place.Hidden() && !loaded[0].message.Parked
}
