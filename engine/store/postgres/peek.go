package postgres

import (
	"context"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

const (
	// viewRows is how many messages one search of a view looks at.
	viewRows = 2000
	// viewIDs is how many it looks at if it needs only their ids.
	viewIDs = 150_000
	// maxSuspects is how many groups BlockedGroups looks into.
	maxSuspects = 100
)

// idOf returns the id of a sequence number that a caller gave.
func idOf(sequence uint64) int64 { return int64(min(sequence, rules.Never-1)) }

// Peek returns one page of a queue's messages.
func (s *Store) Peek(ctx context.Context, p engine.PeekParams) (engine.PeekResult, error) {
	return inView(ctx, s, p.Queue, func(v *view) (res engine.PeekResult) {
		rows := viewRows
		if p.State == engine.AnyState && len(p.Sequences) == 0 {
			rows = min(rows, max(p.Limit, 1))
		}
		// One extra row shows whether there are more.
		ids := v.candidates(p, rows+1)
		res.Scanned = min(rows, len(ids))
		bytes := int64(0)
		for _, m := range v.live(ids[:res.Scanned]...) {
			if p.State != engine.AnyState && p.State != m.State {
				continue
			}
			res.Messages = append(res.Messages, m.Peeked)
			bytes += m.size
			if bytes >= engine.MaxPeekBytes || len(res.Messages) >= p.Limit {
				res.Scanned = slices.Index(ids, idOf(m.Sequence)) + 1
				break
			}
		}
		if res.Scanned < len(ids) {
			res.Next = uint64(ids[res.Scanned-1])
		}
		v.fill(res.Messages, p.BodyBytes)
		return res
	})
}

// candidates returns the next ids that a peek has to look at, in its order: at least
// limit of them, unless the queue ends before.
func (v *view) candidates(p engine.PeekParams, limit int) (ids []int64) {
	all := v.Lists[rules.AllList]
	hidden := v.Lists[rules.DueList]
	first := all.Floor
	last := v.LastID
	if !p.Newest {
		first = max(first, idOf(p.After)+1)
	} else if p.After > 0 {
		last = idOf(p.After) - 1
	}
	switch {
	case len(p.Sequences) > 0:
		for _, sequence := range p.Sequences {
			ids = append(ids, idOf(sequence))
		}
	case (p.State == engine.StateInFlight || p.State == engine.StateDelayed && v.RedelayBelowID == 0) && hidden.Size <= viewIDs:
		// A few hidden messages are found without a walk through a deep backlog.
		ids = v.ids(viewHiddenSQL, hidden, viewIDs, hidden.Floor)
	case p.Newest:
		return v.ids(viewNewestSQL, all, limit, first, last)
	default:
		return v.ids(viewOldestSQL, all, limit, first, last)
	}
	ids = slices.DeleteFunc(ids, func(id int64) bool { return id < first || id > last })
	slices.Sort(ids)
	if p.Newest {
		slices.Reverse(ids)
	}
	return slices.Compact(ids)
}

// Standing reports what stands between a message and its next receive.
func (s *Store) Standing(ctx context.Context, queue engine.QueueID, sequence uint64) (engine.Standing, error) {
	return inView(ctx, s, queue, func(v *view) engine.Standing {
		if found := v.live(idOf(sequence)); len(found) > 0 {
			return v.standing(found[0])
		}
		if v.err == nil {
			v.err = &engine.Error{Code: engine.MessageGone, Text: "the message is gone"}
		}
		return engine.Standing{}
	})
}

func (v *view) standing(m viewed) (st engine.Standing) {
	late := func(m viewed) bool { return rules.VisiblePlace(v.queue.Kind, int64(m.ReceivesHere)) == rules.Late }
	// It counts backwards: the front of a busy queue is in flight.
	for _, other := range v.live(v.candidates(engine.PeekParams{Newest: true, After: m.Sequence}, viewRows)...) {
		if other.State == engine.StateVisible && !late(other) {
			st.Ahead++
		}
	}
	st.Late, st.Ahead, st.More = late(m), min(st.Ahead, engine.MaxCounted), st.Ahead > engine.MaxCounted
	if !v.fifo() {
		st.Noisy = m.group != rules.Key{} && v.Noisy(v.group(m.group).Hidden)
		return st
	}
	run := v.run(m.group)
	if i := slices.IndexFunc(run, func(o viewed) bool { return o.State != engine.StateVisible }); i >= 0 && run[i].Sequence < m.Sequence {
		st.WaitsFor = run[i].Sequence
	}
	return st
}

// run returns the first messages of a FIFO queue's group.
func (v *view) run(group rules.Key) []viewed {
	members := v.group(group).Members
	return v.live(v.ids(viewMembersSQL, members, engine.MaxCounted+1, [16]byte(group), members.Floor)...)
}

// BlockedGroups returns groups whose first message keeps coming back.
func (s *Store) BlockedGroups(ctx context.Context, queue engine.QueueID, limit int) ([]engine.BlockedGroup, error) {
	return inView(ctx, s, queue, func(v *view) (blocked []engine.BlockedGroup) {
		if !v.fifo() {
			return nil
		}
		deliveries := v.Lists[rules.AllList]
		deliveries.Size -= v.Count[rules.Fresh]
		retried := v.ids(viewRetriedSQL, deliveries, viewIDs, deliveries.Floor)
		seen := make(map[rules.Key]bool)
		for _, m := range v.live(retried[:min(len(retried), viewRows)]...) {
			if seen[m.group] || len(seen) == maxSuspects || len(blocked) >= limit {
				continue
			}
			seen[m.group] = true
			if run := v.run(m.group); len(run) > 1 && run[0].Sequence == m.Sequence {
				head := []engine.Peeked{m.Peeked}
				v.fill(head, 0)
				blocked = append(blocked, engine.BlockedGroup{
					Group: head[0].Group, Head: m.Sequence, Receives: m.ReceivesHere, Behind: len(run) - 1, Since: run[1].Arrived,
				})
			}
		}
		return blocked
	})
}
