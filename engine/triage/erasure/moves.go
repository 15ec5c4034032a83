package erasure

// One pass through the queues is no snapshot: a match can move from a queue that the pass has not reached to a queue
// that it has finished. So a pass follows the direction in which messages move by themselves, from backlogs to queues,
// and on to dead-letter queues and archives. The queues count the moves in any other direction, and such a move repeats
// the check.

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"queues/engine"
)

const (
	maxChecks = 3
	// maxDepth ends a cycle of dead-letter queues.
	maxDepth = 7
)

// moves changes whenever a pass may have missed a message that has moved.
type moves struct {
	// Order is a checksum of the order in which the queues are searched.
	Order uint32 `json:",omitempty"`
	// Counts has the number of messages that have left each queue against that order, unless it is zero.
	Counts map[string]int64 `json:",omitempty"`
}

// deadLetterQueueOf returns nil unless the queue's dead-letter queue is one of the queues.
func deadLetterQueueOf(q *engine.Queue, queues map[engine.QueueName]*engine.Queue) *engine.Queue {
	if q.Redrive == nil {
		return nil
	}
	return queues[q.Redrive.Target]
}

// depthsOf returns the length of the longest chain of sources that leads to each queue, and more for an archive. A
// pass searches by depth.
func depthsOf(queues map[engine.QueueName]*engine.Queue) map[engine.QueueName]int {
	depths := map[engine.QueueName]int{}
	for _, q := range queues {
		if q.IsArchive() {
			depths[q.Name] = maxDepth + 1
		}
		for depth := 1; depth <= maxDepth; depth++ {
			if q = deadLetterQueueOf(q, queues); q == nil {
				break
			}
			depths[q.Name] = max(depths[q.Name], depth)
		}
	}
	return depths
}

func (e *Erasure) readMoves() (moves, error) {
	stats, err := e.services.Engine.OperatorStats(e.ctx, engine.StatsParams{})
	if err != nil {
		return moves{}, err
	}

	queues := map[engine.QueueName]*engine.Queue{}
	for _, s := range stats.Queues {
		if e.covers(s.Queue.Name) && e.may(s.Queue, engine.ActionPeek) {
			queues[s.Queue.Name] = s.Queue
		}
	}

	m := moves{Counts: map[string]int64{}}
	depths := depthsOf(queues)
	for _, s := range stats.Queues {
		q := s.Queue
		if queues[q.Name] != q {
			continue
		}

		if q.HasArchive() || q.IsArchive() {
			m.Order ^= crc32.ChecksumIEEE(fmt.Append(nil, q.ID, q.ArchiveName()))
		}

		count := s.Lifetime.Redriven
		if dead := deadLetterQueueOf(q, queues); dead != nil {
			m.Order ^= crc32.ChecksumIEEE(fmt.Append(nil, q.ID, dead.ID))
			if depths[dead.Name] <= depths[q.Name] {
				count += s.Totals.DeadLettered
			}
		}
		if count > 0 {
			m.Counts[q.Name.Name] = count
		}
	}
	return m, nil
}

// covers reports whether a queue is selected, even if it was created or deleted after the queues were listed.
func (e *Erasure) covers(name engine.QueueName) bool {
	return e.queues[name] != nil || name.Namespace == e.request.Space && e.request.Selects(name.Name)
}

func (e *Erasure) beginCheck() (err error) {
	e.begin(checking)
	e.Checks++
	if e.Moves, err = e.readMoves(); err != nil {
		return err
	}

	// An earlier list may lack a queue to which a match has moved before the moves were read.
	return e.listQueues()
}

// endCheck reports whether the check that has just searched its last place is final. Otherwise it begins another.
func (e *Erasure) endCheck() (bool, error) {
	now, err := e.readMoves()
	if err != nil {
		return false, err
	}

	var moved []finding
	if now.Order != e.Moves.Order {
		moved = append(moved, finding{Name: e.request.Pattern, Problem: "Dead-letter queues or archives were changed during the search. Erase again."})
	}
	for _, name := range slices.Sorted(maps.Keys(now.Counts)) {
		if now.Counts[name] != e.Moves.Counts[name] {
			const problem = "Messages moved from it to other queues during the search. Erase again when its redrive has ended."
			moved = append(moved, finding{Name: name, Problem: problem})
		}
	}

	if len(moved) > 0 && len(e.Left) == 0 && e.Checks < maxChecks {
		return false, e.beginCheck()
	}
	e.Left = append(e.Left, moved...)
	return true, nil
}
