package storetest

import (
	"slices"
	"testing"
	"time"

	"queues/engine"
)

// plantedFault is one mistake that a store could make.
type plantedFault struct {
	name string
	// area is the part of the suite that has to notice it.
	area string
	// walk is true if the randomized test must detect the fault too, except with -short.
	walk  bool
	fault fault
}

// plantedFaults are of different kinds: an ignored parameter, a wrong result, a lost
// message, a missing report, state that a restart loses. They need not cover every rule.
var plantedFaults = []plantedFault{
	{name: "CreateIgnoresTheCooldown", area: "Queues", walk: true, fault: on(func(p *engine.CreateQueueParams) { p.Cooldown = 0 })},
	{
		name:  "DedupScopeIsTheQueue",
		area:  "Dedup",
		walk:  true,
		fault: on(func(p *engine.CreateQueueParams) { p.DedupPerGroup = false }),
	},
	{name: "UpdateNeverTouches", area: "Update", walk: true, fault: on(func(p *engine.UpdateQueueParams) { p.Touch = false })},
	{
		name: "SendReversesABatch",
		area: "Send",
		walk: true,
		fault: on(func(p *engine.SendParams) {
			p.Messages = slices.Clone(p.Messages)
			slices.Reverse(p.Messages)
		}),
	},
	{
		name: "TopicKnowsNoDuplicates",
		area: "Publish",
		walk: true,
		fault: on(func(p *engine.PublishParams) {
			*p = p.Clone()
			for i := range p.Messages {
				p.Messages[i].Dedup = p.Messages[i].ID.String()
			}
		}),
	},
	{
		name: "CopyGoesToTheFirstQueue",
		area: "Concurrent",
		walk: true,
		fault: on(func(p *engine.PublishParams) {
			*p = p.Clone()
			for _, m := range p.Messages {
				if last := len(m.Copies) - 1; last > 0 && (m.Copies[0].Dedup == "") == (m.Copies[last].Dedup == "") {
					m.Copies[last].Queue = m.Copies[0].Queue
				}
			}
		}),
	},
	{name: "ByteLimitsIgnored", area: "ByteLimits", fault: on(func(p *engine.SendParams) { p.Limits = engine.ByteLimits{} })},
	{name: "InFlightLimitIgnored", area: "Receive", walk: true, fault: on(func(p *engine.ReceiveParams) { p.InFlightLimit = 0 })},
	{name: "AttemptForgotten", area: "Attempts", walk: true, fault: on(func(p *engine.ReceiveParams) { p.AttemptID = "" })},
	{name: "NextDueMissing", area: "Receive", walk: true, fault: on(func(r *engine.ReceiveResult) { r.NextDue = time.Time{} })},
	{
		name: "ClaimedButNotReturned",
		area: "Order",
		walk: true,
		fault: on(func(r *engine.ReceiveResult) {
			if n := len(r.Messages); n > 4 {
				r.Messages = r.Messages[:n-1]
			}
		}),
	},
	{name: "GroupOutOfOrder", area: "FIFO", walk: true, fault: on(func(r *engine.ReceiveResult) { slices.Reverse(r.Messages) })},
	{
		name:  "StaleHandleDeletes",
		area:  "Stale",
		walk:  true,
		fault: on(func(p *engine.AcknowledgeParams) { p.Stale = engine.AcceptStale }),
	},
	{
		name:  "ExpiredHandleDeletes",
		area:  "FIFOLocks",
		walk:  true,
		fault: on(func(p *engine.AcknowledgeParams) { p.RejectExpired = false }),
	},
	{
		name: "MaxTotalOneTickShort",
		area: "Visibility",
		walk: true,
		fault: on(func(p *engine.ChangeVisibilityParams) {
			p.MaxTotal = max(0, p.MaxTotal-time.Millisecond)
		}),
	},
	{
		name: "DeadLetterOneTooLate",
		area: "Redrive",
		fault: on(func(p *engine.CreateQueueParams) {
			if p.Settings.Redrive != nil {
				p.Settings.Redrive = &engine.Redrive{Target: p.Settings.Redrive.Target, MaxReceives: p.Settings.Redrive.MaxReceives + 1}
			}
		}),
	},
	{name: "MoveIgnoresItsRate", area: "MoveRate", fault: on(func(p *engine.StartMoveParams) { p.Rate = 0 })},
	{name: "EditTakesWhatIsInFlight", area: "Edit", walk: true, fault: on(func(p *engine.EditParams) { p.InFlight = true })},
	{name: "CountsInFlightAsVisible", area: "Counts", walk: true, fault: on(func(c *engine.Counts) { c.Visible += c.InFlight })},
	{name: "NothingReportedReady", area: "Reports", walk: true, fault: on(func(r *engine.Report) { r.Ready = 0 })},
	{
		name: "ReportedDueTooLate",
		area: "Reports",
		walk: true,
		fault: on(func(r *engine.Report) {
			if !r.Due.IsZero() {
				r.Due = r.Due.Add(time.Millisecond)
			}
		}),
	},
	{name: "RestartForgetsRecords", area: "Records", fault: on(func(restarted *Model) { clear(restarted.data.records) })},
}

// TestSuiteDetectsInjectedFaults proves that the suite can fail: it breaks one rule of
// the model at a time.
func TestSuiteDetectsInjectedFaults(t *testing.T) {
	t.Parallel()
	for _, planted := range plantedFaults {
		t.Run(planted.name, func(t *testing.T) {
			t.Parallel()
			h := faultyHarness(planted.fault)
			if !detectedByArea(t, h, planted.area) {
				t.Errorf("the tests of %s pass with the injected fault, want a failure", planted.area)
			}
			if planted.walk && !testing.Short() && !detectedByRandomTest(t, h) {
				t.Error("the randomized test passes with the injected fault, want a failure")
			}
		})
	}
}

// detectedByArea runs one part of the suite until a test fails.
func detectedByArea(t *testing.T, h Harness, name string) bool {
	all := areas(h.Features)
	i := slices.IndexFunc(all, func(a area) bool { return a.name == name })
	return slices.ContainsFunc(all[i].tests, func(tc test) bool {
		return fails(t, func(t testing.TB) { runTest(t, h, tc) })
	})
}

// detectedByRandomTest reports whether the randomized test fails for any of a few seeds.
func detectedByRandomTest(t *testing.T, h Harness) bool {
	for seed := uint64(1); seed <= 24; seed++ {
		if fails(t, func(t testing.TB) { runRandomTest(t, h, seed, 1500) }) {
			return true
		}
	}
	return false
}
