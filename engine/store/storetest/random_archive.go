package storetest

import (
	"slices"

	"queues/engine"
)

// addArchiveTags mostly makes the first queue of each kind archive its messages in the second. Other pairs, and archives
// that are missing or of the wrong kind, occur too.
func (rt *randomTest) addArchiveTags(tags map[string]string, name string, kind engine.Kind) {
	if rt.gen.chance(4) {
		return
	}

	names := queueNames[rt.gen.mostly(kind)]
	if name != queueNames[kind][1] && !rt.gen.chance(10) {
		tags[engine.TagArchive] = names[1]
		return
	}

	// A few large bodies fill a small archive. A queue may have partitions when it becomes an archive, and the model has none.
	tags[engine.TagArchiveSize] = "1GiB"
	if !rt.model.anyOrder {
		tags[engine.TagArchiveSize] = pick(rt.gen, "1MiB", "4MiB", "1GiB")
	}
}

// sweepOverfullArchives runs the due sweeps if an archive exceeds its size, because it is unspecified how soon
// a store trims an archive that has become smaller or has got messages in another way than by a delete.
func (rt *randomTest) sweepOverfullArchives() {
	for _, q := range rt.queues {
		if mq := rt.view.queue(q); mq != nil && mq.isOverfull() {
			rt.e.drain()
			rt.sweep()
			return
		}
	}
}

// replaceUnspecifiedArchives deletes and recreates each archive in which a correct store may hold other messages than
// the model, so that the test can go on comparing the store with the model.
func (rt *randomTest) replaceUnspecifiedArchives() {
	for _, q := range rt.queues {
		if mq := rt.view.queue(q); mq != nil && mq.trimmedUnordered {
			rt.deleteQueue(q)
			rt.createNamed(q.name)
		}
	}
}

// sameGaps checks that the store counts the same missing messages as the model, and that each is within a gap. How a
// store joins gaps is unspecified.
func (c *comparer) sameGaps(model *modelQueue, got engine.QueueStats) {
	c.e.t.Helper()
	counts := func(s *engine.QueueStats) [4]int64 {
		expired := s.Missing(engine.GapExpired)
		removed := s.Missing(engine.GapRemoved)
		if !model.purged.IsZero() { // a purge may have come before the store applied an expiry
			removed += expired
			expired = 0
		}
		return [...]int64{s.Missing(engine.GapSkipped), s.Missing(engine.GapDropped), expired, removed}
	}
	isNotSetUp := func(gap engine.Gap) bool { return gap.Cause == engine.GapNotSetUp }
	want := model.stats
	if counts(&got) != counts(&want) || slices.ContainsFunc(got.Gaps, isNotSetUp) != slices.ContainsFunc(want.Gaps, isNotSetUp) {
		c.log.failf("the store has the gaps\n%+v, the model\n%+v", got.Gaps, want.Gaps)
	}

	for _, m := range model.missing {
		covers := func(gap engine.Gap) bool {
			return !isNotSetUp(gap) && !m.deletedAt.Before(gap.First) && !m.deletedAt.After(gap.Last)
		}
		if !slices.ContainsFunc(got.Gaps, covers) {
			c.log.failf("%s was deleted at %v and is missing, but the gaps are %+v", m.body, m.deletedAt, got.Gaps)
		}
	}
}
