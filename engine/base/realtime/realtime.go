// Package realtime waits for people, files, sockets and other nodes. The time of messages comes from engine.Clock.
package realtime

import (
	"context"
	"time"
)

// Sleep waits for d, and returns false if ctx is done first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d): //nolint:forbidigo // see the package comment
		return true
	}
}
