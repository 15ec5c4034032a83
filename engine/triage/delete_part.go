package triage

import (
	"context"
	"time"

	"queues/engine"
)

// maxPartTime is how long [Service.DeletePart] goes on committing.
const maxPartTime = time.Second

// DeletePart deletes selected messages for a short time, and starts no task. It serves callers that work through
// many queues, for which there are not enough tasks. It begins after the sequence number after, and returns
// where to continue, or zero at the end. The count is valid even after an error.
//
// It has the requirements of [Service.Do], and needs an approval with all of its fields.
func (s *Service) DeletePart(ctx context.Context, who engine.Principal, req Request, approval Approval, after uint64) (deleted int64, next uint64, err error) {
	req.Kind = Delete
	selector, err := s.approvedSelector(ctx, who, req, approval)
	if err != nil {
		return 0, 0, err
	}

	progress := newProgress(*approval.Until)
	progress.After = after
	end := s.clock.Now().Add(maxPartTime)
	for !progress.Complete() && deleted < approval.Count {
		var b batch
		_, err := selector.step(ctx, &progress, 0, func(it item) bool {
			b.add(it)
			return !b.full() && deleted+int64(len(b.items)) < approval.Count
		})
		if err != nil {
			return deleted, 0, err
		}

		n, err := selector.commitAndCount(ctx, b)
		if err != nil {
			return deleted, 0, err
		}

		deleted += n
		if !progress.Complete() && !s.clock.Now().Before(end) {
			return deleted, progress.After, nil
		}
	}
	return deleted, 0, nil
}

// commitAndCount commits a batch, and returns the number of edits that succeeded.
func (s *selector) commitAndCount(ctx context.Context, b batch) (n int64, _ error) {
	if len(b.items) == 0 {
		return 0, nil
	}

	res, err := s.commit(ctx, b, engine.EditParams{})
	if err != nil {
		return 0, err
	}

	for _, edit := range res.Edits {
		if edit.Err == nil {
			n++
		}
	}
	return n, nil
}
