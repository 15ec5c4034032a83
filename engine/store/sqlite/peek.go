package sqlite

import (
	"context"
	"math"
	"slices"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// lastID is above the id of every message.
const lastID = math.MaxInt64

// idOf returns the id of a sequence number that a caller gave.
func idOf(sequence uint64) int64 { return int64(min(sequence, lastID)) }

// Peek returns one page of a queue's messages.
func (s *Store) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	var res engine.PeekResult
	err := s.view(ctx, p.Queue, func(v *view) error {
		rows := viewRows
		if p.State == engine.AnyState && len(p.Sequences) == 0 {
			rows = min(rows, max(p.Limit, 1))
		}
		// One extra id shows whether there is another page.
		ids, err := v.candidates(p, rows+1)
		if err != nil {
			return err
		}
		res.Scanned = min(rows, len(ids))
		bytes := 0
		err = v.each(ids[:res.Scanned], p.State, p.BodyBytes, func(m viewed) bool {
			res.Messages = append(res.Messages, m.Peeked)
			bytes += m.Bytes - m.large
			if bytes < engine.MaxPeekBytes && len(res.Messages) < p.Limit {
				return true
			}
			res.Scanned = slices.Index(ids, idOf(m.Sequence)) + 1
			return false
		})
		if res.Scanned < len(ids) {
			res.Next = uint64(ids[res.Scanned-1])
		}
		return err
	})
	if err != nil {
		return engine.PeekResult{}, err
	}
	return res, nil
}

// candidates returns the next ids that a peek has to look at, in its order.
func (v *view) candidates(p engine.PeekParams, limit int) ([]int64, error) {
	above := idOf(p.After)
	below := int64(lastID)
	all := v.all
	hidden := v.hidden
	if p.Newest {
		all = v.allBack
		hidden = v.hiddenBack
		if p.After > 0 {
			above, below = 0, above
		}
	}
	fifo := v.snapshot.Kind == engine.FIFO
	switch {
	case len(p.Sequences) > 0:
		var ids []int64
		for _, sequence := range p.Sequences {
			if id := idOf(sequence); id > above && id < below {
				ids = append(ids, id)
			}
		}
		slices.Sort(ids)
		if p.Newest {
			slices.Reverse(ids)
		}
		return slices.Compact(ids), nil
	case p.State == engine.StateDelayed && fifo && v.snapshot.Delay == 0:
		return nil, nil
	case (p.State == engine.StateInFlight || p.State == engine.StateDelayed && !fifo) && v.fewHidden():
		// A few hidden messages are found without a walk through a deep backlog.
		return v.ids(hidden, v.epoch, above, below, limit)
	}
	return v.ids(all, v.epoch, above, below, limit)
}

func (v *view) fewHidden() bool { return v.delayed+v.inFlight <= maxSortedIDs }

// Standing reports what delays a message's next receive.
func (s *Store) Standing(ctx context.Context, queue engine.QueueID, sequence uint64) (engine.Standing, error) {
	var st engine.Standing
	var found []viewed
	err := s.view(ctx, queue, func(v *view) (err error) {
		id := idOf(sequence)
		if found, err = v.live(id); err != nil || len(found) == 0 {
			return err
		}
		if err := v.countAhead(id, &st); err != nil {
			return err
		}
		if v.snapshot.Kind == engine.Standard {
			st.Late = found[0].ReceivesHere > keptReturns
			return v.groupFlights.Run(func(r sqlitedb.Row) error {
				st.Noisy = r.Int(0) >= noisyLeast && r.Int(0)*noisyShare > v.inFlight
				return nil
			}, found[0].group)
		}
		before, err := v.group(found[0].group, id)
		if i := slices.IndexFunc(before, func(m viewed) bool { return m.State != engine.StateVisible }); i >= 0 {
			st.WaitsFor = before[i].Sequence
		}
		return err
	})
	if err == nil && len(found) == 0 {
		err = errMessageGone()
	}
	return st, err
}

// countAhead counts backwards from a message: the front of a busy queue is in flight.
func (v *view) countAhead(id int64, st *engine.Standing) error {
	ids, err := v.ids(v.allBack, v.epoch, 0, id, viewRows)
	if err != nil {
		return err
	}
	return v.each(ids, engine.StateVisible, noContent, func(m viewed) bool {
		switch {
		case m.ReceivesHere > keptReturns && v.snapshot.Kind == engine.Standard:
		case st.Ahead == engine.MaxCounted:
			st.More = true
		default:
			st.Ahead++
		}
		return !st.More
	})
}

// group returns the first live messages of a FIFO group, with ids less than
// below.
func (v *view) group(number, below int64) ([]viewed, error) {
	ids, err := v.ids(v.members, number, 0, below, engine.MaxCounted+1)
	if err != nil {
		return nil, err
	}
	return v.live(ids...)
}

// maxSuspects is how many groups BlockedGroups looks into.
const maxSuspects = 100

// BlockedGroups returns groups whose first message keeps coming back.
func (s *Store) BlockedGroups(ctx context.Context, queue engine.QueueID, limit int) ([]engine.BlockedGroup, error) {
	var blocked []engine.BlockedGroup
	err := s.view(ctx, queue, func(v *view) error {
		if v.snapshot.Kind != engine.FIFO {
			return nil
		}
		suspects, err := v.suspects()
		if err != nil {
			return err
		}
		for _, head := range suspects {
			group, err := v.group(head.group, lastID)
			if err != nil {
				return err
			}
			if len(group) < 2 || group[0].Sequence != head.Sequence {
				continue
			}
			err = v.each([]int64{idOf(head.Sequence)}, engine.AnyState, 0, func(m viewed) bool {
				blocked = append(blocked, engine.BlockedGroup{
					Group: m.Group, Head: m.Sequence, Receives: m.ReceivesHere, Behind: len(group) - 1, Since: group[1].Arrived,
				})
				return true
			})
			if err != nil || len(blocked) >= limit {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return blocked, nil
}

// suspects returns the oldest messages that were received twice or more, one of a group.
func (v *view) suspects() ([]viewed, error) {
	held, err := v.candidates(engine.PeekParams{State: engine.StateInFlight}, viewRows)
	if err != nil {
		return nil, err
	}
	ids, err := v.ids(v.retried, v.epoch, 0, lastID, viewRows)
	if err != nil {
		return nil, err
	}
	ids = append(ids, held...)
	slices.Sort(ids)
	var suspects []viewed
	err = v.each(ids, engine.AnyState, noContent, func(m viewed) bool {
		if m.ReceivesHere >= 2 && !slices.ContainsFunc(suspects, func(s viewed) bool { return s.group == m.group }) {
			suspects = append(suspects, m)
		}
		return len(suspects) < maxSuspects
	})
	return suspects, err
}
