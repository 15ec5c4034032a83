package api

import (
	"cmp"
	"slices"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// planOf converts the plan of a bulk delete or redrive to its API form, where of is the number of messages
// in the queue. Each target queue includes its diagnosed problems, so that users can see whether that queue
// is still failing.
func planOf(p *triage.Plan, of int64, can apitypes.Permissions, problemsOf func(engine.QueueName) []*apitypes.Notice) *apitypes.Plan {
	out := &apitypes.Plan{
		Preview:     apitypes.Preview{Effects: []apitypes.Effect{}},
		Matched:     p.Matched(),
		Count:       p.Count,
		Changed:     p.Changed,
		Scanned:     p.Scanned,
		Skipped:     p.Skipped,
		DeletedLate: p.DeletedLate,
		Of:          of,
		Targets:     []apitypes.PlanTarget{},
		Example:     (*apitypes.Example)(p.Example),
		Ineffective: p.Ineffective,
		LeftOut:     leftOutOf(p.LeftOut),
		Until:       formatSequence(p.Until),
		Can:         can,
	}
	for _, t := range p.Targets {
		out.Targets = append(out.Targets, apitypes.PlanTarget{Queue: t.Queue.Name, Count: t.Count, Problems: problemsOf(t.Queue)})
	}
	slices.SortStableFunc(out.Targets, func(a, b apitypes.PlanTarget) int { return cmp.Compare(b.Count, a.Count) })
	return out
}

func leftOutOf(counts map[triage.Reason]int64) []apitypes.LeftOut {
	list := []apitypes.LeftOut{}
	for reason, count := range counts {
		list = append(list, apitypes.LeftOut{Reason: reason, Text: reason.Text(), Count: count})
	}
	slices.SortFunc(list, func(a, b apitypes.LeftOut) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}

// problemsOfTarget returns the problems of a redrive's target queue, or nil if the caller may not see the queue. It
// omits the queue's dead letters, which are the reason for the redrive.
func (v *callerView) problemsOfTarget(name engine.QueueName) []*apitypes.Notice {
	q := v.view.Find(name)
	if !v.sees(q) {
		return nil
	}
	return slices.DeleteFunc(v.problemsOf(q), func(n *apitypes.Notice) bool {
		return n.Code == diagnose.DeadLetters || n.Code == diagnose.NotArchived
	})
}

func noProblems(engine.QueueName) []*apitypes.Notice { return nil }
