package triage

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/triage/search"
)

// One call stops counting after this time or this many steps. A longer dry run takes more calls.
const (
	maxCountTime  = 2 * time.Second
	maxCountSteps = 40
)

// exampleBytes bounds each side of an [Example].
const exampleBytes = 1 << 10

// Plan is what a request would do, or has done.
type Plan struct {
	Progress
	// Scanned counts the messages examined, Count the messages to redrive or delete, and Changed the
	// messages whose body is modified.
	Scanned int64
	Count   int64
	Changed int64
	Targets []Target
	Example *Example
	// Ineffective has the indexes of the assignments that changed none of the modified bodies.
	Ineffective []int `json:",omitempty"`
	// Skipped counts the bodies that the filter could not read; see [search.Progress].
	Skipped int64 `json:",omitempty"`
	// InFlight and Delayed count the messages of Count in those states, and Reordered the messages that can change
	// the order of their FIFO group.
	InFlight  int64 `json:",omitempty"`
	Delayed   int64 `json:",omitempty"`
	Reordered int64 `json:",omitempty"`
	// PassedGroups has the hashes of the FIFO groups in which an unselected message without a source stays. Once the
	// map is full, that is assumed of every group.
	PassedGroups map[uint64]bool
	// ReturnedGroups is the same for the FIFO groups in which a dead letter goes back to its source.
	ReturnedGroups map[uint64]bool
	// DeletedLate counts the messages of Count that are in [Request].DeletedLate. Only a dry run sets it.
	DeletedLate int64 `json:",omitempty"`
	// UnusedTargets names the queues that a dry run has opened, but to which it would move no message. A task needs
	// them to give the same reasons for the messages that it leaves out.
	UnusedTargets []engine.QueueName `json:"-"`
}

// Target counts the messages that go to one queue.
type Target struct {
	Queue engine.QueueName
	Count int64
	// Bytes is their size, as the storage limits count it.
	Bytes int64
}

// Example shows the edited fields of the first modified body, before and after the change.
type Example struct {
	Before string
	After  string
}

// newPlan returns an empty plan that covers the queue's current messages, up to the sequence number until
// if it is not nil.
func newPlan(ctx context.Context, g engine.Grant, until *uint64) (Plan, error) {
	last, err := search.LastSequence(ctx, g)
	if err != nil {
		return Plan{}, err
	}

	if until != nil {
		last = min(last, *until)
	}
	return Plan{Progress: newProgress(last), PassedGroups: map[uint64]bool{}, ReturnedGroups: map[uint64]bool{}}, nil
}

// Matched returns the number of messages that match the filter, including those that are left out.
func (p *Plan) Matched() int64 {
	n := p.Count
	for _, left := range p.LeftOut {
		n += left
	}
	return n
}

// Next returns the cursor from which the dry run resumes, empty when it is
// complete. It holds the counts so far, so any node can resume it. Forging one
// is harmless: no real run reads it.
func (p *Plan) Next() string {
	if p.Complete() {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(encode(p))
}

func parsePlan(cursor string) (Plan, error) {
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	if err != nil || len(text) > engine.MaxRecordBytes {
		return Plan{}, ErrBadCursor
	}

	var p Plan
	if err := json.Unmarshal(text, &p); err != nil {
		return Plan{}, ErrBadCursor
	}
	if p.LeftOut == nil || p.BlockedGroups == nil || p.PassedGroups == nil || p.ReturnedGroups == nil || len(p.Targets) > maxTargets {
		return Plan{}, ErrBadCursor
	}
	return p, nil
}

// add adds n to an item's counts: 1 to count it, -1 to undo that.
func (p *Plan) add(it item, n int64) {
	p.Count += n
	switch it.state {
	case engine.StateInFlight:
		p.InFlight += n
	case engine.StateDelayed:
		p.Delayed += n
	default:
	}
	if it.reorders {
		p.Reordered += n
	}
	if it.returns && len(p.ReturnedGroups) < maxBlockedGroups {
		p.ReturnedGroups[it.group] = true
	}
	if it.Op != engine.EditMove {
		return
	}

	i := slices.IndexFunc(p.Targets, func(t Target) bool { return t.Queue == it.target.Name })
	if i < 0 {
		i = len(p.Targets)
		p.Targets = append(p.Targets, Target{Queue: it.target.Name})
	}

	p.Targets[i].Count += n
	p.Targets[i].Bytes += n * it.storedBytes

	if it.Content == nil {
		return
	}

	p.Changed += n
	if p.Example == nil {
		p.Example = &Example{Before: shorten(it.change.Before), After: shorten(it.change.After)}
		p.Ineffective = slices.Clone(it.change.Ineffective)
	}
	p.Ineffective = slices.DeleteFunc(p.Ineffective, func(i int) bool { return !slices.Contains(it.change.Ineffective, i) })
}

func shorten(text string) string {
	if len(text) <= exampleBytes {
		return text
	}
	return strings.ToValidUTF8(text[:exampleBytes], "") + "…"
}

// DryRun returns what a request would do, and changes nothing. cursor is empty or the previous call's
// [Plan.Next]. until is the last sequence number to consider, or nil for all. It requires the same
// permissions as [Service.Do].
func (s *Service) DryRun(ctx context.Context, who engine.Principal, req Request, until *uint64, cursor string) (Plan, error) {
	selector, err := s.selectorFor(ctx, who, req)
	if err != nil {
		return Plan{}, err
	}
	selector.onlyCounts = true

	plan, err := newPlan(ctx, selector.read, until)
	if err != nil {
		return Plan{}, err
	}
	if cursor != "" {
		if plan, err = parsePlan(cursor); err != nil {
			return Plan{}, err
		}
	}

	// Open the targets that earlier calls found, so that they count towards maxTargets.
	if err := selector.openTargets(&plan); err != nil {
		return Plan{}, err
	}

	err = s.scan(ctx, selector, &plan, func(it item) {
		if req.DeletedLate[it.id] {
			plan.DeletedLate++
		}
	})
	if err != nil {
		return Plan{}, err
	}

	if err := selector.findFollower(ctx, &plan); err != nil {
		return Plan{}, err
	}

	for _, t := range plan.Targets {
		if to, isOpen := selector.targets[t.Queue]; isOpen {
			if err := s.engine.CheckMove(ctx, selector.read.Queue, to.Queue); err != nil {
				return Plan{}, err
			}
		}
	}

	for name := range selector.targets {
		if !slices.ContainsFunc(plan.Targets, func(t Target) bool { return t.Queue == name }) {
			plan.UnusedTargets = append(plan.UnusedTargets, name)
		}
	}
	return plan, nil
}

// openTargets opens the queues that an earlier call has opened for a plan.
func (s *selector) openTargets(plan *Plan) error {
	names := slices.Clone(plan.UnusedTargets)
	for _, t := range plan.Targets {
		names = append(names, t.Queue)
	}

	for _, name := range names {
		if _, _, err := s.target(name); err != nil {
			return err
		}
	}
	return nil
}

// scan continues to scan the queue for a limited time. It adds each message that would be redriven or
// deleted to the plan, and passes it to visit.
func (s *Service) scan(ctx context.Context, selector *selector, plan *Plan, visit func(item)) error {
	selector.order.passed = plan.PassedGroups
	if err := selector.prepareOrder(ctx); err != nil {
		return err
	}

	end := s.clock.Now().Add(maxCountTime)
	for i := 0; i < maxCountSteps && !plan.Complete() && s.clock.Now().Before(end); i++ {
		done, err := selector.step(ctx, &plan.Progress, 0, func(it item) bool {
			plan.add(it, 1)
			visit(it)
			return !selector.TryFirst
		})
		if err != nil {
			return err
		}

		plan.Scanned += int64(done.Scanned)
		plan.Skipped += int64(done.Skipped)
		if selector.TryFirst && plan.Count > 0 {
			plan.After = plan.Until
		}
	}

	if plan.Complete() && plan.Count == 0 && plan.LeftOut[HasFollowers] > 0 {
		return ErrNoTrial
	}
	return nil
}
