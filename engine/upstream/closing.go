package upstream

import (
	"context"
	"time"

	"queues/engine"
)

// advanceToLocal runs until this node stops pulling. Whenever a switch to the Local stage is pending, it
// moves the FIFO queue from Pull through Closing to Local as each step becomes safe.
func (p *puller) advanceToLocal(ctx context.Context) {
	for p.term.Err() == nil {
		changed := p.followed.next()
		cached, _ := p.cached()
		if !cached.isSwitchingToLocal() {
			select {
			case <-changed:
			case <-p.term.Done():
			}
			continue
		}

		next := cached
		p.advance(&next)
		if next != cached {
			_, _ = p.update(ctx, p.advance) // the next round tries again
		}
		p.sleep(p.term, p.options.Waits.Arrival/10)
	}
}

// advance updates the stage in s for a pending switch to Local, based on when this puller last saw a
// backlog upstream and last caught up (see [state.advance]). It does nothing if pulling has stopped.
func (p *puller) advance(s *state) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.pulls() && p.term.Err() == nil {
		s.advance(p.options.Waits, p.clock.Now(), p.lastBacklog, p.lastCaughtUp)
	}
}

// noteBacklog records that an old message may still be upstream, which restarts the wait before a FIFO
// queue may switch to the Local stage.
func (p *puller) noteBacklog() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastBacklog = p.clock.Now()
}

// noteCaughtUp records that a poll at the given time found no backlog upstream, which lets a FIFO queue's
// switch to the Local stage proceed.
func (p *puller) noteCaughtUp(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastCaughtUp = engine.Latest(p.lastCaughtUp, at)
}
