package server

import (
	"math"

	"queues/engine"
	"queues/engine/upstream"
)

// maxDiskReserve is the most free disk space that the pull leaves to senders.
const maxDiskReserve = 2 << 30

// diskSpace leaves senders a quarter of the space that the store has or could have, up to maxDiskReserve. Empty queues may
// use half of that reserve.
func diskSpace(status engine.StoreStatus) upstream.Space {
	if status.FreeBytes < 0 {
		return upstream.Space{Free: math.MaxInt64 / 2, Margin: math.MaxInt64 / 2}
	}

	reserve := min((status.FreeBytes+max(0, status.DataBytes))/4, maxDiskReserve)
	return upstream.Space{Free: status.FreeBytes - reserve, Margin: reserve / 2}
}
