package certificate

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// Once a certificate expires within warnBefore, a warning is logged every remindEvery.
const (
	warnBefore  = 7 * 24 * time.Hour
	remindEvery = 24 * time.Hour
)

// reminder warns of a certificate that nobody renews.
type reminder struct {
	log *slog.Logger

	mu    sync.Mutex
	timer *time.Timer
	// expires is zero while the reminder is off.
	expires time.Time
}

// set sets the expiry time. Zero stops the reminder.
func (r *reminder) set(expires time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expires = expires
	r.schedule()
}

// schedule sets the timer. r.mu must be held.
func (r *reminder) schedule() {
	if r.timer != nil {
		r.timer.Stop()
	}
	if r.expires.IsZero() {
		return
	}
	wait := remindEvery
	if left := time.Until(r.expires); left > warnBefore {
		wait = left - warnBefore
	} else if left > 0 {
		wait = min(wait, left)
	}
	r.timer = time.AfterFunc(wait, r.remind)
}

func (r *reminder) remind() {
	r.mu.Lock()
	expires := r.expires
	r.schedule()
	r.mu.Unlock()
	left := time.Until(expires)
	switch {
	case expires.IsZero() || left > warnBefore: // stopped or renewed meanwhile
	case left > 0:
		r.log.LogAttrs(context.Background(), slog.LevelWarn, "the certificate expires soon: renew it", slog.Time("expires", expires))
	default:
		r.log.LogAttrs(context.Background(), slog.LevelError, "the certificate has expired, and clients refuse it: renew it", slog.Time("expires", expires))
	}
}
