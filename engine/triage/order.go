package triage

// A redrive of dead letters changes the order of a FIFO group only if the request allows that. The order changes if
// a message leaves while an earlier message of its group stays. It also changes if a trial fails, because the
// trial's message then returns behind the later messages of its group.
//
// Messages without a source are moved in those cases too, because users move them to get them out of the way. The
// plan counts them as reordered, so that the caller can warn.
//
// A redrive of only the first dead letters of a group has the risk of a trial, and the plan reports that too. A later
// redrive cannot restore the order, because a redriven message is a new message that has no record of its old position.

import (
	"context"
	"hash/fnv"
	"slices"

	"queues/engine"
	"queues/engine/triage/search"
)

// anyGroup stands for the group of a FIFO message whose group cannot be read. Leaving that message out blocks all groups.
const anyGroup = 1

// maxTrialGroups limits the groups in which a trial looks for its message.
const maxTrialGroups = 100_000

// groupOf returns the hash of a FIFO message's group. Dead letters from different queues are in different groups.
func groupOf(m *engine.Peeked) uint64 {
	if m.Group == "" { // the message is corrupt
		return anyGroup
	}

	hash := fnv.New64a()
	_, _ = hash.Write([]byte(m.Source.Name + " " + m.Group)) // never fails
	return hash.Sum64()
}

func isDeadLetter(m *engine.Peeked) bool { return m.Source.Name != "" }

// block records that a message of a group stays in the queue. A zero group has no order.
func (p *Progress) block(group uint64) {
	if group != 0 && len(p.BlockedGroups) < maxBlockedGroups {
		p.BlockedGroups[group] = true
	}
}

// orderCheck holds what a selector needs to keep the order of dead letters.
type orderCheck struct {
	// watchesOthers is true if messages that are not selected matter to the order of the selected messages.
	watchesOthers bool
	// named has the groups of the watched messages that the request names by number, and is nil if it names none.
	named map[uint64]bool
	// last has the sequence number of each group's last watched message. It is nil except in a trial.
	last map[uint64]uint64
	// passed is the PassedGroups of the plan. It is nil in a task, which warns of nothing.
	passed map[uint64]bool
}

// watches reports whether the order of a message's group is checked.
func (o *orderCheck) watches(m *engine.Peeked) bool { return isDeadLetter(m) || o.passed != nil }

// hasOrder reports whether a message must not overtake the messages of its group that stay. In an archive it may, because
// those have been processed.
func (s *selector) hasOrder() bool {
	return s.Kind == Redrive && s.read.Kind == engine.FIFO && !s.read.IsArchive()
}

// prepareOrder reads what the selector must know about the queue's groups before its first step.
func (s *selector) prepareOrder(ctx context.Context) error {
	if !s.hasOrder() {
		return nil
	}

	s.order.watchesOthers = true
	if len(s.Filter.Sequences) > 0 {
		s.order.named = map[uint64]bool{}
		err := scanHeads(ctx, s.search, s.read, search.Query{Filter: search.Filter{Sequences: s.Filter.Sequences}}, func(m *engine.Peeked) bool {
			if s.order.watches(m) {
				s.order.named[groupOf(m)] = true
			}
			return true
		})
		if err != nil {
			return err
		}
		s.order.watchesOthers = len(s.order.named) > 0
	}
	if !s.TryFirst || !s.order.watchesOthers {
		return nil
	}

	s.order.last = map[uint64]uint64{}
	return scanHeads(ctx, s.search, s.read, search.Query{}, func(m *engine.Peeked) bool {
		group := groupOf(m)
		if s.order.watches(m) && (s.order.last[group] != 0 || len(s.order.last) < maxTrialGroups) {
			s.order.last[group] = m.Sequence
		}
		return true
	})
}

// watchOthers changes a step's query so that each dead letter that is not selected blocks its group in p. It returns
// the function that the step must call for each message, which calls visit for the selected messages.
func (s *selector) watchOthers(q *search.Query, p *Progress, visit func(*engine.Peeked) bool) func(*engine.Peeked) bool {
	if !s.order.watchesOthers {
		return visit
	}

	stays := func(m *engine.Peeked) {
		group := groupOf(m)
		if s.order.named != nil && !s.order.named[group] && group != anyGroup {
			return
		}

		if isDeadLetter(m) {
			p.block(group)
		} else if s.order.passed != nil && len(s.order.passed) < maxBlockedGroups {
			s.order.passed[group] = true
		}
	}
	q.Missed = stays

	// The store would apply these two conditions, and not return the other messages.
	sequences, state := q.Sequences, q.State
	if len(sequences) == 0 && state == 0 {
		return visit
	}
	if len(sequences) > 0 {
		q.Until = min(q.Until, slices.Max(sequences))
	}
	q.Sequences, q.State, q.Want = nil, 0, 0

	return func(m *engine.Peeked) bool {
		isNamed := len(sequences) == 0 || slices.Contains(sequences, m.Sequence)
		if isNamed && (state == 0 || m.State == state) {
			return visit(m)
		}
		stays(m)
		return true
	}
}

// orderConflict returns the reason why moving a message could change the order of its group, or "".
func (s *selector) orderConflict(m *engine.Peeked, group uint64, blocked map[uint64]bool) Reason {
	switch {
	case blocked[group], blocked[anyGroup]:
		return BehindGroup
	case len(blocked) >= maxBlockedGroups:
		return TooManyGroups
	case s.order.last != nil && isDeadLetter(m) && s.order.last[group] != m.Sequence:
		return HasFollowers
	}
	return ""
}

// reordersAnyway reports whether a move can change the order of a group in a way that holds no message back.
func (s *selector) reordersAnyway(m *engine.Peeked, it item) bool {
	switch o := &s.order; {
	case !s.hasOrder():
		return false
	case it.target.ID == s.read.ID: // the message goes behind the rest of its group
		return true
	case isDeadLetter(m):
		return false
	case o.passed[it.group], o.passed[anyGroup], len(o.passed) >= maxBlockedGroups:
		return true
	default:
		return o.last != nil && o.last[it.group] != m.Sequence
	}
}

// SplitsGroup reports whether dead letters may return to their source while other dead letters of their FIFO group stay.
func (p *Plan) SplitsGroup() bool {
	if len(p.ReturnedGroups) == 0 || len(p.BlockedGroups) == 0 {
		return false
	}
	if p.BlockedGroups[anyGroup] || max(len(p.ReturnedGroups), len(p.BlockedGroups)) >= maxBlockedGroups {
		return true
	}

	for group := range p.ReturnedGroups {
		if p.BlockedGroups[group] {
			return true
		}
	}
	return false
}

// findFollower completes a plan for [Plan.SplitsGroup] if the request names its messages by number, because the scan
// then ends at the last of them.
func (s *selector) findFollower(ctx context.Context, p *Plan) error {
	if len(s.Filter.Sequences) == 0 || len(p.ReturnedGroups) == 0 || !p.Complete() {
		return nil
	}

	return scanHeads(ctx, s.search, s.read, search.Query{After: slices.Max(s.Filter.Sequences), Until: p.Until}, func(m *engine.Peeked) bool {
		follows := p.ReturnedGroups[groupOf(m)]
		if follows {
			p.block(groupOf(m))
		}
		return !follows
	})
}

// Overtakes reports whether moving one message out of a FIFO queue would leave an earlier message of its
// group behind. The caller must have authorized the move.
func (s *Service) Overtakes(ctx context.Context, g engine.Grant, m *engine.Peeked) (bool, error) {
	return s.groupHasOther(ctx, g, m, search.Query{Until: m.Sequence})
}

// HasFollowers is [Service.Overtakes] for the later messages of the group.
func (s *Service) HasFollowers(ctx context.Context, g engine.Grant, m *engine.Peeked) (bool, error) {
	return s.groupHasOther(ctx, g, m, search.Query{After: m.Sequence})
}

// groupHasOther reports whether a query finds another message of the FIFO group of m.
func (s *Service) groupHasOther(ctx context.Context, g engine.Grant, m *engine.Peeked, q search.Query) (bool, error) {
	if g.Kind != engine.FIFO {
		return false, nil
	}

	read, err := s.engine.Reopen(ctx, engine.ActionInspect, g.Name, g.ID)
	if err != nil {
		return false, err
	}

	found := false
	err = scanHeads(ctx, s.search, read, q, func(other *engine.Peeked) bool {
		found = other.Sequence != m.Sequence && other.Source == m.Source && other.Group == m.Group
		return !found
	})
	return found, err
}

// scanHeads calls visit for the messages of a query, without their bodies, until visit returns false.
func scanHeads(ctx context.Context, searcher *search.Searcher, g engine.Grant, q search.Query, visit func(*engine.Peeked) bool) error {
	for more := true; more; {
		done, err := searcher.Step(ctx, g, q, func(m *engine.Peeked) bool {
			more = visit(m)
			return more
		})
		if err != nil {
			return err
		}

		q.After = done.Next
		more = more && done.Next != 0
	}
	return nil
}
