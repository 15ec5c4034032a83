package engine

import (
	"context"
	"log/slog"
	"slices"
	"time"
)

// Removal records that an operator removed a failing message from a FIFO group. Messages that were
// received in the same batches have equally high receive counts, and the record prevents them from being
// reported as failing too.
type Removal struct {
	Group string
	// Sequence, Receives and LastReceived describe the removed message.
	Sequence     uint64
	Receives     int
	LastReceived time.Time
}

// ExplainsFailuresOf reports whether all failed receives of m can be blamed on the removed message,
// because m was received behind that message in the same FIFO group and has not failed more often.
func (r Removal) ExplainsFailuresOf(m *Peeked) bool {
	failed := m.ReceivesHere
	if m.State == StateInFlight {
		failed--
	}
	wasBehind := m.Group == r.Group && m.Sequence > r.Sequence && !m.FirstReceived.After(r.LastReceived)
	return wasBehind && failed <= r.Receives
}

const (
	// maxRemovals bounds [Settings].Removals.
	maxRemovals = 20
	// unblockPages limits the pages that one search reads. Messages beyond the limit are not released
	// early.
	unblockPages = 20
)

// EditAndUnblock applies edits like [Grant.Edit] and then unblocks the affected FIFO groups. If the first
// message of a group is removed or moved and params.InFlight is set, the group's other in-flight messages
// become visible immediately. Wherever in its batch the message was, the others get their last receive back, because they
// would otherwise become dead letters without another attempt. It also records a [Removal] for each repeatedly received
// message.
//
// The removals and the releases are separate commits. If they fail, the failure is only logged, so that a
// message can be removed even when the disk is full.
func (g Grant) EditAndUnblock(ctx context.Context, params EditParams, targets ...Grant) (EditResult, error) {
	if err := g.requireAction(ActionEdit); err != nil {
		return EditResult{}, err
	}

	leaving, err := g.messagesLeavingGroups(ctx, params.Edits)
	if err != nil {
		return EditResult{}, err
	}

	// Find the in-flight messages before the edit, because afterwards they may belong to a new receive.
	var inFlight []Peeked
	if params.InFlight && len(leaving) > 0 {
		inFlight, err = g.peekPages(ctx, PeekParams{State: StateInFlight, After: leaving[0].Sequence})
		if err != nil {
			return EditResult{}, err
		}
	}

	heads, err := g.blockingHeads(ctx, leaving, inFlight)
	if err != nil {
		return EditResult{}, err
	}

	exhausted, err := g.exhaustedWith(ctx, leaving, params.InFlight)
	if err != nil {
		return EditResult{}, err
	}

	g.recordRemovals(ctx, leaving)
	res, err := g.Edit(ctx, params, targets...)
	if err != nil {
		return EditResult{}, err
	}

	hasLeft := map[uint64]bool{}
	for i, done := range res.Edits {
		hasLeft[params.Edits[i].Sequence] = done.Err == nil
	}

	unblocked, spared := map[string]bool{}, map[string]bool{}
	for _, m := range leaving {
		if _, isHead := heads[m.Sequence]; isHead && hasLeft[m.Sequence] {
			unblocked[m.Group] = true
		}
		if g.hasUsedLastReceive(&m) && hasLeft[m.Sequence] {
			spared[m.Group] = true
		}
	}

	// A message must not be in both lists, or it would get two receives back.
	inFlight = slices.DeleteFunc(inFlight, func(m Peeked) bool { return !unblocked[m.Group] })
	exhausted = slices.DeleteFunc(exhausted, func(m Peeked) bool {
		return !spared[m.Group] || slices.ContainsFunc(inFlight, func(other Peeked) bool { return other.Sequence == m.Sequence })
	})
	res.Released = g.releaseBatches(ctx, slices.Concat(exhausted, inFlight))
	return res, nil
}

func (g Grant) hasUsedLastReceive(m *Peeked) bool {
	return g.Redrive != nil && m.ReceivesHere >= max(g.Redrive.MaxReceives, 1)
}

// exhaustedWith returns the messages that have used their last receive in the same group as a leaving message.
func (g Grant) exhaustedWith(ctx context.Context, leaving []Peeked, evenInFlight bool) ([]Peeked, error) {
	groups := map[string]bool{}
	for _, m := range leaving {
		if g.hasUsedLastReceive(&m) {
			groups[m.Group] = true
		}
	}
	if len(groups) == 0 {
		return nil, nil
	}

	found, err := g.peekPages(ctx, PeekParams{})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(m Peeked) bool {
		return !groups[m.Group] || !g.hasUsedLastReceive(&m) || m.State == StateInFlight && !evenInFlight
	}), nil
}

// messagesLeavingGroups returns the received messages that the edits take out of FIFO groups, oldest first.
func (g Grant) messagesLeavingGroups(ctx context.Context, edits []Edit) ([]Peeked, error) {
	var sequences []uint64
	for _, e := range edits {
		if e.Op != EditRelease {
			sequences = append(sequences, e.Sequence)
		}
	}
	if g.Kind != FIFO || len(sequences) == 0 {
		return nil, nil
	}

	found, err := g.peekPages(ctx, PeekParams{Sequences: sequences})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(m Peeked) bool { return m.ReceivesHere == 0 }), nil
}

// peekPages reads up to unblockPages pages of matching messages, oldest first and without their content.
func (g Grant) peekPages(ctx context.Context, p PeekParams) ([]Peeked, error) {
	p.Queue = g.ID
	p.Limit = MaxPeek

	var found []Peeked
	for range unblockPages {
		page, err := g.engine.store.Peek(ctx, p)
		if err != nil {
			return nil, err
		}
		for _, m := range page.Messages {
			m.Message = Message{ID: m.ID, Group: m.Group} // attributes can be large
			found = append(found, m)
		}

		if page.Next == 0 {
			break
		}
		p.After = page.Next
	}
	return found, nil
}

// blockingHeads finds the messages in leaving that wait for no earlier message in their FIFO group, while
// other messages of that group are in flight. It maps their sequence numbers to their group IDs.
func (g Grant) blockingHeads(ctx context.Context, leaving, inFlight []Peeked) (map[uint64]string, error) {
	heads := map[uint64]string{}
	for _, m := range leaving {
		if !slices.ContainsFunc(inFlight, func(h Peeked) bool { return h.Group == m.Group }) {
			continue
		}

		status, err := g.engine.store.DeliveryStatus(ctx, g.ID, m.Sequence)
		switch {
		case err != nil && ErrorCode(err) != MessageGone:
			return nil, err
		case err == nil && status.WaitsFor == 0:
			heads[m.Sequence] = m.Group
		}
	}
	return heads, nil
}

// recordRemovals saves a [Removal] in the queue's settings for each leaving message that was received more
// than once. It runs before the edit, so that the next message in the group is never reported as failing.
func (g Grant) recordRemovals(ctx context.Context, leaving []Peeked) {
	var removals []Removal
	for _, m := range leaving {
		if m.ReceivesHere > 1 {
			last := g.engine.WallTime(m.LastReceived) // it is compared with FirstReceived, which is wall time
			removals = append(removals, Removal{
				Group:        m.Group,
				Sequence:     m.Sequence,
				Receives:     m.ReceivesHere,
				LastReceived: last,
			})
		}
	}
	if len(removals) == 0 {
		return
	}

	_, err := g.engine.store.UpdateQueue(ctx, UpdateQueueParams{
		Queue: g.ID,
		Change: func(q *Queue) error {
			all := slices.Concat(q.Removals, removals)
			q.Removals = all[max(0, len(all)-maxRemovals):]
			return nil
		},
	})
	if err != nil {
		g.engine.options.Log.Warn("cannot record the removal of a failing message from its FIFO group", slog.String("queue", g.Name.Name), slog.Any("error", err))
	}
}

// releaseBatches makes messages visible and undoes each last receive. It returns the messages that were in flight
// until then, and logs errors.
func (g Grant) releaseBatches(ctx context.Context, messages []Peeked) (released []Peeked) {
	for chunk := range slices.Chunk(messages, MaxEdits) {
		var p EditParams
		for _, m := range chunk {
			p.Edits = append(p.Edits, Edit{Sequence: m.Sequence, Op: EditRelease, UndoesReceive: g.hasUsedLastReceive(&m)})
		}
		res, err := g.Edit(ctx, p)
		if err != nil {
			g.engine.options.Log.Warn("cannot release the other in-flight messages of a FIFO group", slog.String("queue", g.Name.Name), slog.Any("error", err))
			break
		}

		for i, done := range res.Edits {
			if done.Err == nil && chunk[i].State == StateInFlight {
				released = append(released, chunk[i])
			}
		}
	}
	return released
}
