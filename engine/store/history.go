package store

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// BlockRange selects the blocks of a queue's history that have the resolution of BlockKey, starting at
// that key.
type BlockRange struct {
	Queue rules.Number
	codec.BlockKey
}

// RollUp describes how to compact the per-minute statistics rows of a locked queue into history blocks.
type RollUp struct {
	Queue rules.Number
	// Before is the number of the first minute that keeps its row.
	Before int64
	// Blocks are inserted, replacing any stored blocks with the same keys.
	Blocks []codec.Block
	// Kept names the oldest block to keep for each resolution. A resolution that is not listed keeps all
	// its blocks.
	Kept []codec.BlockKey
}

// Points returns a queue's statistics as a time series. It takes no lock.
func (s *Store) Points(ctx context.Context, p engine.PointsParams) (engine.PointsResult, error) {
	return onQueue(ctx, s, p.Queue, func(e *Entry, result *engine.PointsResult) error {
		return s.driver.View(ctx, ForInspection, func(from Reader) (err error) {
			*result, err = s.readPoints(from, e, p)
			return err
		})
	})
}

// readPoints returns the time series of a queue, summed over its partitions.
func (s *Store) readPoints(from Reader, e *Entry, p engine.PointsParams) (sum engine.PointsResult, _ error) {
	states, err := s.registry.readStatesOf(from, e)
	if err != nil {
		return sum, err
	}

	sum, err = s.readPartitionPoints(from, states.partitions[0], p)
	if err != nil {
		return sum, err
	}
	for _, stored := range states.partitions[1:] {
		part, err := s.readPartitionPoints(from, stored, p)
		if err != nil {
			return sum, err
		}
		sum.Points = addPoints(sum.Points, sum.Counts, part.Points, part.Counts)
		sum.Counts.Add(part.Counts)
		sum.Now = engine.Latest(sum.Now, part.Now)
	}

	return sum, nil
}

// readPartitionPoints builds the time series of one partition from its history blocks, its per-minute rows
// and the current minute.
func (s *Store) readPartitionPoints(from Reader, stored QueueState, params engine.PointsParams) (engine.PointsResult, error) {
	queue := stored.Number
	state := stored.State
	oldest := state.OldestQueries()
	if err := from.Read(oldest); err != nil {
		return engine.PointsResult{}, err
	}

	first := params.Resolution.Start(params.From)
	blocks, err := from.Blocks([]BlockRange{{Queue: queue, BlockKey: codec.BlockAt(params.Resolution, first)}})
	if err != nil {
		return engine.PointsResult{}, err
	}

	rows, err := from.Minutes([]rules.Number{queue}, first.UnixMilli()/codec.MinuteMS)
	if err != nil {
		return engine.PointsResult{}, err
	}

	moment := s.driver.Now()
	agesFrom := rules.AgesFrom(moment.Now, moment.Skew)
	counts := inSeconds(state.Stats(oldest, agesFrom).Counts)
	points := unpackPoints(blocks[0], params.Resolution, rows[queue])
	if state.Ledger.Open.Number != 0 {
		open := state.Ledger.Open.Point()
		open.Last = counts
		points = engine.AppendPoint(points, params.Resolution, open)
	}
	points = slices.DeleteFunc(points, func(point engine.Point) bool { return point.Start.Before(first) })
	return engine.PointsResult{Points: points, Counts: counts, Now: max(state.Committed, moment.Now).UTC()}, nil
}

// inSeconds truncates c.Oldest to whole seconds, which is the precision of a point.
func inSeconds(c engine.Counts) engine.Counts {
	c.Oldest = c.Oldest.Truncate(time.Second)
	return c
}

// unpackPoints unpacks the blocks into points and appends the later minutes at resolution r.
func unpackPoints(blocks []codec.Block, r engine.Resolution, minutes []codec.Minute) (points []engine.Point) {
	for _, b := range blocks {
		points, _ = b.Unpack(points) // a corrupt block must not hide the rest; "queues backup verify" reports it
	}
	for i := range minutes {
		points = engine.AppendPoint(points, r, minutes[i].Point())
	}
	return points
}

// rollUp compacts the queues' old per-minute rows into history blocks of every resolution. It needs two
// reads regardless of the number of queues.
func (t *Transaction) rollUp(queues []*rules.Queue) {
	if len(queues) == 0 {
		return
	}

	var numbers []rules.Number
	for _, q := range queues {
		numbers = append(numbers, q.Number)
	}
	rows := must(t.driver.Minutes(numbers, 0))

	var ranges []BlockRange
	for _, q := range queues {
		first := q.Now().UTC()
		if minutes := rows[q.Number]; len(minutes) > 0 {
			first = minutes[0].Point().Start
		}
		for _, r := range engine.Resolutions {
			ranges = append(ranges, BlockRange{Queue: q.Number, BlockKey: codec.BlockAt(r, first)})
		}
	}
	blocks := must(t.driver.Blocks(ranges))

	for i, q := range queues {
		queueBlocks := blocks[i*len(engine.Resolutions):]
		change := rollUpOf(q, rows[q.Number], queueBlocks)
		rules.Abort(t.driver.RollUp(change))
	}
}

// rollUpOf computes the [RollUp] for one queue and records it in the queue's state. minutes holds all the
// queue's per-minute rows, and blocks holds its latest blocks for each resolution.
func rollUpOf(q *rules.Queue, minutes []codec.Minute, blocks [][]codec.Block) RollUp {
	change := RollUp{Queue: q.Number, Before: q.History().RollUpBefore()}
	q.History().RolledUp(0)
	if i := slices.IndexFunc(minutes, func(m codec.Minute) bool { return m.Number >= change.Before }); i >= 0 {
		q.History().RolledUp(minutes[i].Number)
		minutes = minutes[:i]
	}
	if len(minutes) == 0 {
		return change
	}

	for i, r := range engine.Resolutions {
		points := unpackPoints(blocks[i], r, minutes)
		change.Blocks = append(change.Blocks, codec.Pack(r, points)...)
		if r.Retention() > 0 {
			oldestKept := q.Now().UTC().Add(-r.Retention())
			change.Kept = append(change.Kept, codec.BlockAt(r, oldestKept))
		}
	}
	return change
}
