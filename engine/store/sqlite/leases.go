package sqlite

import (
	"context"
	"sync"
	"time"

	"queues/engine"
)

// leases keeps leases in memory. They need no persistence, because their holders all run in this process.
type leases struct {
	mu   sync.Mutex
	held map[string]lease
}

type lease struct {
	holder string
	until  time.Time
}

func (d driver) Lease(_ context.Context, p engine.LeaseParams) (bool, error) {
	now := d.s.options.Clock.Now()
	l := &d.s.leases
	l.mu.Lock()
	defer l.mu.Unlock()

	if current, ok := l.held[p.Name]; ok && current.holder != p.Holder && now.Before(current.until) {
		return false, nil
	}
	if p.For <= 0 {
		delete(l.held, p.Name)
		return false, nil
	}

	if l.held == nil {
		l.held = make(map[string]lease)
	}
	l.held[p.Name] = lease{p.Holder, now.Add(p.For)}
	return true, nil
}
