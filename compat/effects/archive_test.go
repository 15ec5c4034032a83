package effects_test

import (
	"strings"
	"testing"
	"time"

	"queues/compat/effects"
	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/triage"
	"queues/engine/triage/search"
)

func TestArchiveTags(t *testing.T) {
	t.Parallel()
	s := newFixture(t).scope()
	plain, archive, source := planned("q"), planned("q", archiveSize("1MiB")), planned("q", archivedIn("kept"))
	withUpstream := with(source, func(q *engine.Queue) { q.HasUpstream = true })

	wantEffects(t, s.Archive(nil, plain), "")
	wantEffects(t, s.Archive(nil, archive), "archive-size", "for 4 days", "exceeds 1MiB", "not PostgreSQL")
	wantEffects(t, s.Archive(archive, archive), "")
	wantEffects(t, s.Archive(archive, with(archive, archiveSize("2MiB"))), "archive-size", "exceeds 2MiB")
	wantEffects(t, s.Archive(archive, plain), "")
	wantEffects(t, s.Archive(source, archive), "archive-size archive", "no longer kept")

	wantEffects(t, s.Archive(plain, source), "archive", "moves to kept")
	wantEffects(t, s.Archive(source, source), "")
	wantEffects(t, s.Archive(source, with(source, archivedIn("other"))), "archive", "moves to other")
	wantEffects(t, s.Archive(source, plain), "archive", "kept keeps the messages")
	wantEffects(t, s.Archive(plain, withUpstream), "archive archive-upstream!")
	wantEffects(t, []effects.Effect{effects.SmallArchive(archive)}, "archive-small", "keeps only 1MiB")
}

func TestArchiveInASharedDatabaseNeedsRoom(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(o *engine.Options) { o.Nodes = func() int { return 1 } })
	wantEffects(t, f.scope().Archive(nil, planned("q", archiveSize("1MiB"))), "archive-size", "PostgreSQL reports no free space")
}

func TestArchiveSizeThatDropsOrExposesMessagesIsALoss(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create("plain")
	f.create("kept", archiveSize("4MiB"))
	wantEffects(t, f.edit("plain", archiveSize("1MiB")), "archive-size")
	wantEffects(t, f.edit("kept", archiveSize("")), "archive-exposes!!")

	f.send("plain", "m")
	large := strings.Repeat("x", 400<<10)
	f.send("kept", large, large, large)
	wantEffects(t, f.edit("plain", archiveSize("1MiB")), "archive-size archive-drops!!")
	wantEffects(t, f.edit("kept", archiveSize("2MiB")), "archive-size")
	wantEffects(t, f.edit("kept", archiveSize("1MiB")), "archive-size archive-drops!!", "dropped at once")
	wantEffects(t, f.edit("kept", archiveSize("")), "archive-exposes!!")

	v := f.view()
	f.wantEveryFailure(func() ([]effects.Effect, error) {
		return v.Queue(f.changed("kept"), f.changed("kept", archiveSize("1MiB")))
	})
}

func TestEndOfAnArchiveNamesItsVisibleQueues(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.create("kept", archiveSize("1MiB"))
	f.create("orders", archivedIn("kept"))
	f.create("secret", archivedIn("kept"))
	f.hide("secret")

	wantEffects(t, f.edit("kept", archiveSize("")), "archive-exposes!! archived:orders!")
	wantEffects(t, f.edit("kept"), "")

	f.create("plain")
	f.create("misconfigured", archivedIn("plain"))
	wantEffects(t, f.edit("plain"), "")
	wantEffects(t, f.view().ArchiveUsers(planned("gone", archiveSize("1MiB")), planned("gone")), "")
}

func TestReplayStatesTheGapsOfItsRange(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	archive := f.create("kept", archiveSize("1MiB"))
	f.create("orders", archivedIn("kept"))
	f.advance(time.Hour)
	v := f.view()
	early, late := start.Add(time.Minute), start.Add(10*time.Minute)
	v.All.Find(archive.Name).Gaps = []engine.Gap{
		{Cause: engine.GapDropped, First: early, Last: early, Messages: 2},
		{Cause: engine.GapReplayed, First: late, Last: late, Messages: 2},
	}
	replay := func(filter search.Filter) []effects.Effect {
		return v.Bulk(effects.Bulk{Request: triage.Request{Kind: triage.Redrive, Filter: filter}, Source: archive, Plan: &triage.Plan{}})
	}

	end := start.Add(time.Hour)
	wantEffects(t, replay(search.Filter{ArrivedFrom: start, ArrivedBefore: end}), "replay range gap:dropped:kept! gap:replayed:kept",
		"from 2026-03-04T03:00:00Z until before 2026-03-04T04:00:00Z", "lacks 2 messages")
	wantEffects(t, replay(search.Filter{ArrivedFrom: late, ArrivedBefore: end}), "replay range gap:replayed:kept")
	wantEffects(t, replay(search.Filter{ArrivedFrom: start, ArrivedBefore: early, From: []string{"billing"}}), "replay range gap:not_set_up:billing!")
	wantEffects(t, replay(search.Filter{ArrivedFrom: start}), "replay")
	wantEffects(t, replay(search.Filter{ArrivedBefore: end}), "replay")
}

func TestGapSaysWhatIsMissingAndWhy(t *testing.T) {
	t.Parallel()
	v := newFixture(t).view()
	const span = "between 2026-03-04T03:00:00Z and 2026-03-04T03:01:00Z, because "
	for _, c := range []struct {
		cause    engine.GapCause
		queue    string
		messages int64
		isMoment bool
		want     string
	}{
		{cause: engine.GapNotSetUp, queue: "kept", want: "No queue uses kept as its archive now"},
		{cause: engine.GapNotSetUp, queue: "q", want: "may lack some messages that were deleted from q " + span + "for some or all"},
		{cause: engine.GapRestored, queue: "kept", want: "may lack some messages that were deleted " + span + "the data was then restored"},
		{cause: engine.GapSkipped, queue: "q", messages: 2, want: "kept lacks 2 messages that were deleted from q " + span + "it was missing"},
		{cause: engine.GapDropped, queue: "kept", messages: 1, isMoment: true, want: "1 message that was deleted at 2026-03-04T03:00:00Z, because it had to drop"},
		{cause: engine.GapExpired, queue: "kept", want: "lacks the messages that were deleted " + span + "its retention period"},
		{cause: engine.GapReplayed, queue: "kept", want: span + "an earlier replay"},
		{cause: engine.GapRemoved, queue: "kept", want: span + "somebody has taken them out"},
	} {
		gap := monitor.ArchiveGap{Gap: engine.Gap{Cause: c.cause, First: start, Last: start.Add(time.Minute), Messages: c.messages}, Queue: c.queue}
		if c.isMoment {
			gap.Last = gap.First
		}
		if got := v.DescribeGap(named("kept"), gap); !strings.Contains(got, c.want) {
			t.Errorf("DescribeGap(%+v) = %q, want %q in it", gap, got, c.want)
		}
	}
}
