//go:build linux

package main

import (
	"context"

	"queues/cmd/queues/loadgen"
)

// otherAccount is the account that is granted a permission.
const otherAccount = "123456789012"

// change is a change of a queue and a read that verifies it.
type change struct{ does, shows loadgen.Call }

// changesOf are changes of a queue, in cycles after which it is as before.
func (q *queueBench) changesOf(url string) [][]change {
	w := q.server.Wire
	attributes := func(judge loadgen.Check) loadgen.Call { return w.GetQueueAttributes(url).Expect(judge) }
	set := func(seconds string) change {
		return change{
			w.SetQueueAttributes(url, "VisibilityTimeout", seconds).Expect(loadgen.Nothing), attributes(loadgen.Attributes("VisibilityTimeout", seconds)),
		}
	}
	tags := w.ListQueueTags(url)
	return [][]change{
		{set("30"), set(loadgen.Hidden)},
		{
			{w.TagQueue(url, "stage", "bench").Expect(loadgen.Nothing), tags.Expect(loadgen.Tags("stage", "bench"))},
			{w.UntagQueue(url, "stage").Expect(loadgen.Nothing), tags.Expect(loadgen.Tags())},
		},
		{
			{w.AddPermission(url, "bench", otherAccount, "SendMessage").Expect(loadgen.Nothing), attributes(loadgen.Times("Sid", 1))},
			{w.RemovePermission(url, "bench").Expect(loadgen.Nothing), attributes(loadgen.Times("Sid", 0))},
		},
	}
}

// proveChanges makes each change of each queue once and verifies its effect.
func (q *queueBench) proveChanges(ctx context.Context) error {
	var all []loadgen.Call
	for _, url := range q.changed {
		for _, cycle := range q.changesOf(url) {
			for _, c := range cycle {
				all = append(all, c.does, c.shows)
			}
		}
	}
	_, err := q.server.under(ctx, loadgen.Options{Conns: 1, Jobs: 1}, loadgen.Cycles(all))
	return err
}

// changes measures the actions that change a queue, with one queue per
// connection, and verifies that the queues end up unchanged.
func (t *queueTurn) changes(ctx context.Context) error {
	var cycles [][][]loadgen.Call
	var ends []loadgen.Call
	for _, url := range t.changed[:t.conns] {
		for k, changes := range t.changesOf(url) {
			if k == len(cycles) {
				cycles = append(cycles, nil)
			}
			var cycle []loadgen.Call
			for _, c := range changes {
				cycle = append(cycle, c.does)
			}
			cycles[k] = append(cycles[k], cycle)
			ends = append(ends, changes[len(changes)-1].shows)
		}
	}
	for _, c := range cycles {
		if err := t.timed(ctx, c...); err != nil {
			return err
		}
	}
	return t.server.done(ctx, ends...)
}
