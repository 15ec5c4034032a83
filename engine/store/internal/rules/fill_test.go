package rules_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// row describes messages that a queue has when its test begins. Their IDs count from 1.
type row struct {
	// n is how many there are; zero means one.
	n     int
	group string
	// receives is at least one for a message in flight.
	receives int64
	// justReceived dates the last receive now instead of at its arrival.
	justReceived bool
	// inFlight and delayed say for how long it is hidden from now on; negative for overdue.
	inFlight time.Duration
	delayed  time.Duration
	key      engine.KeyID
	parked   bool
	// age is the time since its arrival, and sentAge that since its send if that is longer.
	age     time.Duration
	sentAge time.Duration
	// source makes it a dead letter that had two receives there.
	source *queue
	// size is its [rules.Message].Size; zero for a small one.
	size  int
	large *engine.LargeBody
}

// ownGroup gives each message of a row another group.
const ownGroup = "*"

// late is the number of receives with which a standard queue's message loses its place.
const late = 3

func (r row) message(kind engine.Kind, id rules.ID, now rules.Time) *rules.Message {
	content := engine.Message{ID: messageID(id), Group: r.group, Key: r.key, Large: r.large}
	if r.group == ownGroup {
		content.Group = fmt.Sprint("group", id)
	}

	m := &rules.Message{
		ID:      id,
		Arrived: now.Back(r.age),
		Sent:    now.Back(max(r.age, r.sentAge)),
		Group:   rules.GroupKey(kind, content.Group),
		DataKey: r.key,
		Large:   r.large,
		Meta:    codec.EncodeMessage(&content),
		Body:    "body",
	}
	if r.size > 0 {
		m.Body = strings.Repeat("x", r.size-len(m.Meta))
	}
	content.Body = m.Body
	m.Meta = codec.EncodeMessage(&content) // the checksum covers the body
	m.Size = int64(len(m.Meta) + len(m.Body))
	if r.source != nil {
		m.Origin = &rules.Origin{Source: r.source.settings.Name, Receives: 2, FirstReceived: m.Sent}
	}

	m.Receives = r.receives
	m.Parked = r.parked
	hasFairGroup := r.group != "" && kind != engine.FIFO
	switch {
	case r.inFlight != 0:
		m.Place = rules.InFlight
		m.Due = now + rules.Time(r.inFlight.Milliseconds())
		m.Receives = max(r.receives, 1)
	case r.delayed != 0:
		m.Place = rules.Delayed
		m.Due = now + rules.Time(r.delayed.Milliseconds())
	case r.receives > 0 || r.parked || hasFairGroup:
		m.Place = rules.VisiblePlace(kind, r.receives)
	}

	if m.Receives > 0 {
		m.Stamp = int64(id)
		m.FirstReceived = m.Arrived
		m.LastReceived = m.Arrived
		if r.justReceived {
			m.LastReceived = now
		}
	}
	return m
}

func messageID(id rules.ID) (full engine.MessageID) {
	binary.BigEndian.PutUint64(full[8:], uint64(id))
	return full
}

// fill stores rows without the rules' help. The groups of a FIFO queue line up by their
// first messages.
func (q *queue) fill(rows []row) {
	state := &q.state
	var parkings []rules.Parking
	parked := make(map[rules.Parking]*rules.Extent)
	for _, r := range rows {
		for range max(r.n, 1) {
			state.LastID++
			m := r.message(q.kind, state.LastID, q.store.now)
			q.messages = append(q.messages, m)
			state.Tally(m, q.kind)
			state.SweepAt = q.store.now
			if m.Group != (rules.Key{}) {
				q.fillGroup(m)
			}
			if m.Parked && parked[m.Parking()] == nil {
				parkings = append(parkings, m.Parking())
				parked[m.Parking()] = &rules.Extent{}
			}
			if m.Parked {
				parked[m.Parking()].Include(int64(m.ID))
			}
		}
	}

	for _, p := range parkings {
		for _, n := range []int64{int64(p.DataKey), int64(p.Place), parked[p].Floor, parked[p].Size} {
			state.Parked += string(binary.AppendUvarint(nil, uint64(n)))
		}
	}
	state.Ledger.Open = codec.Minute{Number: start.Minute(), Last: state.Counts()}
}

func (q *queue) fillGroup(m *rules.Message) {
	g := q.groups[m.Group]
	g.Key = m.Group
	isMember := m.Place == rules.Ready && !m.Parked
	hidden := m.Place == rules.InFlight
	if q.kind == engine.FIFO {
		isMember = true
		hidden = m.Place.Hidden() || m.Parked
	}

	if isMember && !hidden && g.Members.Size == 0 {
		g.Position = int64(m.ID)
		q.state.Lists[rules.ReadyGroupList].Include(g.Position)
		q.state.LastPosition = g.Position
	}

	if isMember {
		g.Members.Include(int64(m.ID))
	}
	if hidden {
		g.Hidden++
	}
	q.groups[m.Group] = g
}
