package server

import (
	"context"
	"math"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/upstream"
)

const (
	// maxDiskReserve is the most free disk space that the pull leaves to senders.
	maxDiskReserve = 2 << 30
	// pulledBytesAge is how old the sizes of the migrating queues may be.
	pulledBytesAge = 100 * time.Millisecond
)

// pullSpace implements [upstream.Options].Space with the lower of the disk's space and the rest of --max-pull-bytes.
func (s *Server) pullSpace(ctx context.Context) (upstream.Space, error) {
	space := diskSpace(s.store.Status())
	limit := int64(s.config.MaxPullBytes)
	if limit == 0 {
		return space, nil
	}

	view, err := s.monitor.Recent(ctx, pulledBytesAge)
	if err != nil {
		return upstream.Space{}, err
	}
	if free := limit - migratingBytes(view); free < space.Free {
		return upstream.Space{Free: free, Margin: min(limit/8, space.Margin)}, nil
	}
	return space, nil
}

// diskSpace leaves senders a quarter of the space that the store has or could have, up to maxDiskReserve. Empty queues may
// use half of that reserve.
func diskSpace(status engine.StoreStatus) upstream.Space {
	if status.FreeBytes < 0 {
		return upstream.Space{Free: math.MaxInt64 / 2, Margin: math.MaxInt64 / 2}
	}

	reserve := min((status.FreeBytes+max(0, status.DataBytes))/4, maxDiskReserve)
	return upstream.Space{Free: status.FreeBytes - reserve, Margin: reserve / 2}
}

// migratingBytes returns the size of the queues that have an upstream, and of their dead-letter queues.
func migratingBytes(view *monitor.View) (bytes int64) {
	isCounted := map[*monitor.Queue]bool{}
	for _, source := range view.Queues {
		if !source.Queue.HasUpstream {
			continue
		}
		for q := source; q != nil && !isCounted[q]; q = view.Target(q) {
			isCounted[q] = true
			bytes += q.Bytes
		}
	}
	return bytes
}
