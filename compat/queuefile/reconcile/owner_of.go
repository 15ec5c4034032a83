package reconcile

import (
	"context"

	"queues/engine"
)

// OwnerOf returns the owner of the file that declares the queue or topic with the ID, or "" if no file does.
// It checks no permissions.
func (s *Service) OwnerOf(ctx context.Context, id engine.QueueID) (string, error) {
	r, err := declarations.Get(ctx, s.Engine, id.String())
	if err != nil || r.Dropped {
		return "", err
	}
	return r.Owner, nil
}
