package clock

import (
	"context"
	"sync"
	"time"

	"queues/engine"
)

// patience is how long the actors get to finish the work of one moment, in wall time.
const patience = 5 * time.Second

// actors are the goroutines that act on time.
type actors struct {
	// answered holds a token after a count has changed.
	answered chan struct{}

	mu sync.Mutex
	// call is closed and replaced at each roll call.
	call chan struct{}
	// Of all actors, resting have answered the last roll call and still wait, and
	// outside wait for another program.
	all, resting, outside int
	// worked is true if any actor has worked since the last roll call.
	worked bool
}

// Begin announces an actor.
func (a *actors) Begin() { a.count(&a.all, 1) }

// End takes an actor off the roll.
func (a *actors) End() { a.count(&a.all, -1) }

// Outside notes whether an actor waits for another program.
func (a *actors) Outside(waits bool) {
	if waits {
		a.count(&a.outside, 1)
	} else {
		a.count(&a.outside, -1)
	}
}

// stir notes that an actor is about to work.
func (a *actors) stir() { a.count(&a.all, 0) }

func (a *actors) count(n *int, by int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	*n += by
	a.worked = true
	nudge(a.answered)
}

// Select waits for a signal, and answers roll calls meanwhile.
func (a *actors) Select(s engine.Signals) <-chan struct{} {
	const own = len(s) - 1
	a.mu.Lock()
	defer a.mu.Unlock()
	a.worked = true
	for {
		for _, c := range s[:own] {
			if ready(c) {
				a.worked = true
				return c
			}
		}
		s[own] = a.call
		a.resting++
		nudge(a.answered)
		a.mu.Unlock()
		got := s.Select()
		a.mu.Lock()
		if s[own] == a.call {
			a.resting--
		}
		if got != s[own] {
			a.worked = true
			return got
		}
	}
}

// scope says whom settle waits for.
type scope uint8

const (
	everybody scope = iota
	// serverOnly leaves out the actors that wait for another program.
	serverOnly
	nobody
)

// settle reports whether the actors ran out of work in time. It needs the clock's turn.
func (a *actors) settle(ctx context.Context, who scope) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for a.callRoll(); ctx.Err() == nil; {
		switch complete, worked := a.answers(who); {
		case !complete:
			engine.Signals{a.answered, ctx.Done()}.Select()
		case worked:
			a.callRoll()
		default:
			return true
		}
	}
	return false
}

func (a *actors) callRoll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	close(a.call)
	a.call, a.resting, a.worked = make(chan struct{}), 0, false
}

func (a *actors) answers(who scope) (complete, worked bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	missing := a.all - a.resting
	return missing == 0 || who == serverOnly && missing == a.outside, a.worked
}
