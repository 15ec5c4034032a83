package store

import (
	"context"
	"slices"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// Edit deletes the messages named in params.Edits, makes them visible or moves them to other queues. It stores
// params.Record, if set, in the same commit.
func (s *Store) Edit(ctx context.Context, params engine.EditParams) (engine.EditResult, error) {
	return onQueue(ctx, s, params.Queue, func(entry *Entry, result *engine.EditResult) error {
		targets, err := s.editTargets(ctx, params.Edits)
		if err != nil {
			return err
		}

		account := AccountParams{Account: entry.Name.Account, Limit: params.AccountLimit}
		for _, edit := range params.Edits {
			if edit.Content != nil {
				account.Adds += int64(edit.Content.Size())
			}
		}

		first, others := entry.numbersOfEdits(params.Edits)
		return s.withAccountSize(ctx, account, func(size AccountSize) error {
			return s.submit(ctx, &call{
				name:   "an edit",
				queue:  first,
				others: append(others, targets...),
				bytes:  int(account.Adds),
				run: func(t *Transaction, q *rules.Queue) (err error) {
					*result, err = t.edit(q, &params, targets, size)
					return err
				},
			})
		})
	})
}

// numbersOfEdits returns the partitions that hold the edited messages, or partition 0 if there are none.
func (e *Entry) numbersOfEdits(edits []engine.Edit) (first rules.Number, others []rules.Number) {
	for _, edit := range edits {
		index := rules.PartitionOf(edit.Sequence)
		number := e.Number.Partition(index)
		if index < e.Partitions() && !slices.Contains(others, number) {
			others = append(others, number)
		}
	}

	if len(others) == 0 {
		return e.Number, nil
	}
	return others[0], others[1:]
}

// editTargets returns the numbers of the queues that the edits move messages to, omitting queues that do
// not exist.
func (s *Store) editTargets(ctx context.Context, edits []engine.Edit) (numbers []rules.Number, err error) {
	seen := map[engine.QueueID]bool{{}: true}
	for _, edit := range edits {
		if seen[edit.Target] {
			continue
		}
		seen[edit.Target] = true

		e, err := s.Entry(ctx, edit.Target)
		if engine.HasCode(err, engine.QueueNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}

		numbers = append(numbers, e.Number)
	}

	return numbers, nil
}

func (t *Transaction) edit(queue *rules.Queue, params *engine.EditParams, targets []rules.Number, size AccountSize) (engine.EditResult, error) {
	// A task that removes messages frees space, so it may write its record even on a full disk. The number
	// and size of these records are limited.
	addsData := slices.ContainsFunc(params.Edits, func(e engine.Edit) bool { return e.Op >= engine.EditMove })
	if t.diskFullErr != nil && addsData {
		return engine.EditResult{}, t.diskFullErr
	}

	byID := make(map[engine.QueueID]*rules.Queue)
	for _, number := range targets {
		target, err := t.Queue(number)
		if engine.HasCode(err, engine.QueueNotFound) {
			continue
		}
		if err != nil {
			return engine.EditResult{}, err
		}

		byID[target.ID] = target
	}

	edits, err := queue.Edit(params, t.otherBytes(size, queue.Name.Account, queue.Number), byID)
	if err != nil {
		return engine.EditResult{}, err
	}

	result := engine.EditResult{Edits: edits}
	if params.Record != nil {
		// A RecordChanged error must undo the edits, so it aborts the transaction.
		result.Record = must(t.driver.PutRecord(params.RecordAfter(result.Edits)))
	}
	return result, nil
}
