package rules_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/check"
	"queues/engine/store/internal/rules"
)

// tables are the rows of one queue, as a driver keeps them.
type tables struct {
	kind  engine.Kind
	state rules.State
	// messages are in the order of their IDs.
	messages     []*rules.Message
	groups       map[rules.Key]rules.Group
	dedupEntries map[dedupRow]rules.DedupEntry
}

type dedupRow struct {
	generation int64
	key        rules.Key
}

func (tbl *tables) index(id rules.ID) (int, bool) {
	return slices.BinarySearchFunc(tbl.messages, id, func(m *rules.Message, id rules.ID) int { return cmp.Compare(m.ID, id) })
}

// message returns a row, or nil if there is none.
func (tbl *tables) message(id rules.ID) *rules.Message {
	if i, found := tbl.index(id); found {
		return tbl.messages[i]
	}
	return nil
}

// rowOf copies what a database keeps of a message.
func rowOf(m *rules.Message, withContent bool) *rules.Message {
	row := &rules.Message{
		ID:        m.ID,
		Arrived:   m.Arrived,
		Sent:      m.Sent,
		Size:      m.Size,
		Group:     m.Group,
		Origin:    m.Origin,
		DataKey:   m.DataKey,
		Large:     m.Large,
		OriginErr: m.OriginErr,
		Delivery:  m.Delivery,
	}
	if withContent {
		row.Meta = m.Meta
		row.Body = m.Body
	}
	return row
}

func (tbl *tables) runQuery(q *rules.Query) {
	switch q.Kind {
	case rules.OneMessage:
		if m := tbl.message(rules.ID(q.From.Key)); m != nil {
			q.Messages = append(q.Messages, rowOf(m, m.Size <= q.ContentUpTo))
		}
	case rules.BodyPrefix:
		if m := tbl.message(rules.ID(q.From.Key)); m != nil {
			q.Messages = append(q.Messages, &rules.Message{ID: m.ID, Meta: m.Meta, Body: m.Body[:min(len(m.Body), int(q.Limit))]})
		}
	case rules.OneGroup:
		if g, found := tbl.groups[q.Key]; found {
			q.Groups = append(q.Groups, g)
		}
	case rules.ReadyGroupList:
		q.Groups = tbl.readyGroups(q)
	case rules.OneDedupEntry:
		q.DedupEntry = tbl.dedupEntry(q.Key, rules.Time(q.From.Key))
	case rules.DueIDs, rules.RetriedIDs:
		for _, m := range tbl.list(q) {
			if q.Kind == rules.DueIDs || m.Receives >= 2 {
				q.IDs = append(q.IDs, m.ID)
			}
		}
	default:
		for _, m := range tbl.list(q) {
			q.Messages = append(q.Messages, rowOf(m, m.Size <= q.ContentUpTo))
		}
	}
}

func (tbl *tables) list(q *rules.Query) []*rules.Message {
	switch q.Kind {
	case rules.AgedList:
		return tbl.byTime(q, func(m *rules.Message) (rules.Time, bool) { return m.Sent, m.IsAged() })
	case rules.DueList, rules.DueIDs:
		return tbl.byTime(q, func(m *rules.Message) (rules.Time, bool) { return m.Due, m.Due != 0 })
	case rules.GroupList:
		return tbl.byID(q, func(m *rules.Message) bool { return m.Group == q.Key && tbl.kind == engine.FIFO })
	case rules.FairList:
		return tbl.byID(q, func(m *rules.Message) bool { return m.Group == q.Key && m.ListKey(tbl.kind) == q.Key })
	case rules.ReadyList, rules.LateList:
		return tbl.byID(q, func(m *rules.Message) bool { return m.Group != q.Key && m.ListKey(tbl.kind) == q.Key })
	case rules.RetriedIDs:
		return tbl.byID(q, func(m *rules.Message) bool { return m.Place != rules.Fresh })
	case rules.NewestList:
		return tbl.newest(q)
	}
	return tbl.byID(q, func(*rules.Message) bool { return true })
}

func (tbl *tables) byID(q *rules.Query, listed func(*rules.Message) bool) (found []*rules.Message) {
	for i, _ := tbl.index(rules.ID(q.From.Key)); i < len(tbl.messages) && len(found) < int(q.Limit); i++ {
		if listed(tbl.messages[i]) {
			found = append(found, tbl.messages[i])
		}
	}
	return found
}

func (tbl *tables) newest(q *rules.Query) (found []*rules.Message) {
	end, _ := tbl.index(rules.ID(q.From.Key + 1))
	for _, m := range slices.Backward(tbl.messages[:end]) {
		if m.ID < q.From.ID || len(found) == int(q.Limit) {
			break
		}
		found = append(found, m)
	}
	return found
}

func (tbl *tables) byTime(q *rules.Query, key func(*rules.Message) (at rules.Time, listed bool)) (found []*rules.Message) {
	for _, m := range tbl.messages {
		at, listed := key(m)
		if listed && cmp.Or(cmp.Compare(int64(at), q.From.Key), cmp.Compare(m.ID, q.From.ID)) >= 0 {
			found = append(found, m)
		}
	}
	slices.SortStableFunc(found, func(a, b *rules.Message) int {
		first, _ := key(a)
		second, _ := key(b)
		return cmp.Compare(first, second)
	})
	return found[:min(len(found), int(q.Limit))]
}

func (tbl *tables) readyGroups(q *rules.Query) (found []rules.Group) {
	for _, g := range tbl.groups {
		if g.Position != 0 && g.Position >= q.From.Key {
			found = append(found, g)
		}
	}
	slices.SortFunc(found, func(a, b rules.Group) int { return cmp.Compare(a.Position, b.Position) })
	return found[:min(len(found), int(q.Limit))]
}

func (tbl *tables) dedupEntry(key rules.Key, now rules.Time) rules.DedupEntry {
	for _, generation := range []int64{rules.Generation(now), rules.Generation(now) - 1} {
		if m := tbl.dedupEntries[dedupRow{generation, key}]; m.Until > now {
			return m
		}
	}
	return rules.DedupEntry{}
}

// errConflict is returned for changes whose assumptions about the stored rows are wrong.
var errConflict = errors.New("the changes conflict with the tables")

// apply writes changes. It rejects whatever one of the drivers would refuse.
func (tbl *tables) apply(c *rules.Changes) error {
	if *c.Before != tbl.state {
		return fmt.Errorf("%w: they start from %+v, not %+v", errConflict, *c.Before, tbl.state)
	}
	for _, key := range c.Assumed {
		if tbl.dedupEntry(key, c.Now).Value != nil {
			return fmt.Errorf("%w: there is a deduplication entry", errConflict)
		}
	}

	if c.After == nil {
		return nil
	}
	if c.After.Version != tbl.state.Version+1 || c.After.Token == tbl.state.Token || c.After.Committed != c.Now {
		return fmt.Errorf("the state %+v does not follow %+v", *c.After, tbl.state)
	}

	if c.After.Epoch != tbl.state.Epoch {
		tbl.messages = nil
		clear(tbl.groups)
		clear(tbl.dedupEntries)
	}
	state, err := rules.DecodeState(c.After.Encode())
	tbl.state = state

	for _, entry := range c.DedupEntries {
		for generation := range entry.Generations {
			tbl.dedupEntries[dedupRow{generation, entry.Key}] = entry
		}
	}
	for _, g := range c.Groups {
		err = errors.Join(err, tbl.putGroup(g))
	}
	for _, m := range c.Messages {
		err = errors.Join(err, tbl.putMessage(m))
	}
	return err
}

func (tbl *tables) putGroup(g rules.GroupChange) error {
	old := tbl.groups[g.Key]
	if g.Version != old.Version || !g.Moved && g.Position != old.Position {
		return fmt.Errorf("the group %+v does not follow %+v", g, old)
	}
	g.Version = tbl.state.Version
	tbl.groups[g.Key] = g.Group
	return nil
}

func (tbl *tables) putMessage(m *rules.Message) error {
	message, delivery := m.RowChanges()
	i, exists := tbl.index(m.ID)
	if message == rules.Insert && !exists {
		row := rowOf(m, true)
		row.Delivery = rules.Delivery{}
		tbl.messages = slices.Insert(tbl.messages, i, row)
	}

	row := tbl.message(m.ID)
	if row == nil && message == rules.Keep && delivery == rules.Keep {
		return nil // it came and went in one transaction
	}
	if row == nil || message == rules.Update || message == rules.Insert && exists {
		return fmt.Errorf("message %d cannot have change %d", m.ID, message)
	}

	hasDelivery := row.Place != rules.Fresh
	if delivery != rules.Keep && hasDelivery == (delivery == rules.Insert) {
		return fmt.Errorf("the delivery of message %d cannot have change %d", m.ID, delivery)
	}
	if message == rules.Delete && hasDelivery && delivery != rules.Delete {
		return fmt.Errorf("message %d leaves its delivery behind", m.ID)
	}

	switch {
	case message == rules.Delete:
		tbl.messages = slices.Delete(tbl.messages, i, i+1)
	case delivery == rules.Delete:
		row.Delivery = rules.Delivery{}
	case delivery != rules.Keep:
		row.Delivery = m.Delivery
	}
	return nil
}

// findings runs the store's consistency check.
func (tbl *tables) findings(number rules.Number, settings *engine.Queue) error {
	state := &tbl.state
	c := check.New(rules.Never)
	c.Queue(number, state.Revision, settings, nil)
	c.State(check.StateRow{Queue: number, Epoch: state.Epoch, Committed: state.Committed, Bytes: state.Bytes, Data: state.Encode()})
	c.Sweep(number, state.SweepAt)

	members := make(map[rules.Key][]*rules.Message)
	for _, m := range tbl.messages {
		row := check.MessageRow{
			Epoch:       state.Epoch,
			Message:     *m,
			HasDelivery: m.Place != rules.Fresh,
			Aged:        m.IsAged(),
			ListKey:     m.ListKey(tbl.kind),
		}
		if tbl.kind == engine.FIFO {
			row.FIFOGroup = m.Group
		} else {
			row.FairGroup = m.Group
		}
		c.Message(&row)
		if m.Large != nil {
			for index := range m.Large.Chunks() {
				c.Chunk(m.Large.ID, int64(index), nil)
			}
		}
		members[m.Group] = append(members[m.Group], m)
	}

	for _, key := range slices.SortedFunc(maps.Keys(tbl.groups), func(a, b rules.Key) int { return bytes.Compare(a[:], b[:]) }) {
		for _, m := range members[key] {
			c.Member(state.Epoch, key, m.ID, m.StoredPlace())
		}
		c.Group(state.Epoch, tbl.groups[key])
	}
	for row, entry := range tbl.dedupEntries {
		c.DedupEntry(state.Epoch, row.generation, entry)
	}

	return errors.Join(c.Findings()...)
}
