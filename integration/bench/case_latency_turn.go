//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"queues/cmd/queues/loadgen"
)

// queueTurn is one turn of the actions that deal with queues.
type queueTurn struct {
	*queueBench
	conns int
	got   map[loadgen.Action]loadgen.Measure
}

// length is the duration of each timed action.
func (q *queueBench) length() time.Duration { return q.duration / 8 }

// once measures requests that are each made once.
func (t *queueTurn) once(ctx context.Context, asks []loadgen.Call, took func(i int, body []byte)) error {
	m, err := t.server.under(ctx, loadgen.Options{Conns: t.conns, Jobs: int64(len(asks))}, loadgen.InTurn(asks, took))
	if err == nil {
		t.keep(m, asks[0].Request.Action)
	}
	return err
}

// timed measures requests that are made again and again, a cycle for each
// connection, for as long as its actions need.
func (t *queueTurn) timed(ctx context.Context, cycles ...[]loadgen.Call) error {
	var actions []loadgen.Action
	for _, a := range cycles[0] {
		if !slices.Contains(actions, a.Request.Action) {
			actions = append(actions, a.Request.Action)
		}
	}
	d := t.length() * time.Duration(len(actions))
	m, err := whole(actions, func() (loadgen.Measure, error) {
		return t.server.under(ctx, loadgen.Options{Conns: t.conns, Duration: d}, loadgen.Cycles(cycles...))
	})
	if err != nil {
		return err
	}
	for _, a := range actions {
		t.keep(m, a)
	}
	return nil
}

// maxWindows limits how often a timed measurement restarts.
const maxWindows = 100

// whole measures until all actions were seen. On a busy machine a window may
// cover only the end of a cycle; then another follows.
func whole(actions []loadgen.Action, window func() (loadgen.Measure, error)) (loadgen.Measure, error) {
	var m loadgen.Measure
	for range maxWindows {
		more, err := window()
		if err != nil {
			return m, err
		}
		m.Add(more)
		if !slices.ContainsFunc(actions, func(a loadgen.Action) bool { return m.Actions[a] == nil }) {
			return m, nil
		}
	}
	return m, fmt.Errorf("%w: a cycle is never whole", loadgen.ErrEmpty)
}

// keep keeps what a measure says of one action. Rates and CPU are those of all
// requests beside it.
func (t *queueTurn) keep(m loadgen.Measure, a loadgen.Action) {
	m.Latency = m.Actions[a]
	m.Jobs = m.Requests()
	m.Messages = m.Requests()
	t.got[a] = m
}

// lifetimes makes queues, purges and deletes them: none can be purged twice
// within a minute, and no name used again.
func (t *queueTurn) lifetimes(ctx context.Context) error {
	t.lives++
	prefix := fmt.Sprintf("latency-life-%d-", t.lives)
	w := t.server.Wire
	var creates, fills, purges, checks, deletes []loadgen.Call
	for i := range t.number(t.conns) {
		name := fmt.Sprintf("%s%d", prefix, i)
		url := named(t.dead, name)
		creates = append(creates, w.CreateQueue(name, false).Expect(loadgen.Queue(url)))
		fills = append(fills, w.SendBatch(url, purged).Expect(loadgen.Members("MessageId", purged)))
		purges = append(purges, w.PurgeQueue(url).Expect(loadgen.Nothing))
		checks = append(checks, w.GetQueueAttributes(url).Expect(loadgen.Attributes("ApproximateNumberOfMessages", "0")))
		deletes = append(deletes, w.DeleteQueue(url).Expect(loadgen.Nothing))
	}
	if err := t.once(ctx, creates, nil); err != nil {
		return err
	}
	if err := t.server.done(ctx, fills...); err != nil {
		return err
	}
	if err := t.once(ctx, purges, nil); err != nil {
		return err
	}
	if err := t.server.done(ctx, checks...); err != nil {
		return err
	}
	if err := t.once(ctx, deletes, nil); err != nil {
		return err
	}
	return t.server.done(ctx, w.ListQueuesOf(prefix).Expect(loadgen.Queues(prefix, 0)))
}

// lookedTags are the tags of the queues that are looked at.
var lookedTags = []string{"owner", "bench", "stage", "production", "cost-centre", "1234"}

// looks measures the read-only actions.
func (t *queueTurn) looks(ctx context.Context) error {
	w := t.server.Wire
	lists := w.ListQueuesOf("latency-looked-").Expect(loadgen.Queues("latency-looked-", lookedAt))
	sources := w.ListDeadLetterSourceQueues(t.dead).Expect(loadgen.Queues("latency-looked-", lookedAt))
	var finds, attributes, tags [][]loadgen.Call
	for i, url := range t.looked {
		finds = append(finds, []loadgen.Call{w.GetQueueURL(fmt.Sprintf("latency-looked-%d", i)).Expect(loadgen.Queue(url))})
		attributes = append(attributes, []loadgen.Call{w.GetQueueAttributes(url).Expect(
			loadgen.Attributes("VisibilityTimeout", loadgen.Hidden, "QueueArn", arnOf(url)), loadgen.Times("Sid", 1))})
		tags = append(tags, []loadgen.Call{w.ListQueueTags(url).Expect(loadgen.Tags(lookedTags...))})
	}
	for _, cycles := range [][][]loadgen.Call{{{lists}}, {{sources}}, finds, attributes, tags} {
		if err := t.timed(ctx, cycles...); err != nil {
			return err
		}
	}
	return nil
}
