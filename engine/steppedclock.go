package engine

import (
	"context"
	"time"
)

// SteppedClock is a [Clock] that knows who acts on its timers. A test clock needs that
// to finish the work of one moment before it steps to the next; see engine/testbench/clock.
type SteppedClock interface {
	Clock
	// Begin announces an actor: a goroutine that waits only in Select, in Outside or
	// for the store. Call it before the go statement, and End when the actor is done.
	Begin()
	End()
	// BeginReceive makes the caller an actor that waits for a queue's messages, until
	// it stops the returned timeout.
	BeginReceive(ctx context.Context, p ReceiveParams) Timer
	// Select is [Signals.Select] for an actor. Nobody else may call it.
	Select(s Signals) <-chan struct{}
	// Outside is called by an actor with true before it waits for another program, and
	// with false afterwards.
	Outside(waits bool)
	// NewPace is NewTimer for work that does not make up for a late step.
	NewPace(at time.Time) Timer
	// NewTimeout is NewTimer for a wait that must also end while the clock is frozen.
	NewTimeout(at time.Time) Timer
	// Frozen reports whether a test has stopped the clock.
	Frozen() bool
}

// Signals are channels to wait for. Any may be nil. The last is the clock's own.
type Signals [6]<-chan struct{}

// Select receives from one of the channels and returns it.
func (s Signals) Select() <-chan struct{} {
	select {
	case <-s[0]:
		return s[0]
	case <-s[1]:
		return s[1]
	case <-s[2]:
		return s[2]
	case <-s[3]:
		return s[3]
	case <-s[4]:
		return s[4]
	case <-s[5]:
		return s[5]
	}
}

// stepped returns c, with methods that track nothing if it lacks its own.
func stepped(c Clock) SteppedClock {
	if s, ok := c.(SteppedClock); ok {
		return s
	}
	return plainClock{c}
}

type plainClock struct{ Clock }

func (plainClock) Begin()                           {}
func (plainClock) End()                             {}
func (plainClock) Select(s Signals) <-chan struct{} { return s.Select() }
func (plainClock) Outside(bool)                     {}
func (plainClock) Frozen() bool                     { return false }
func (c plainClock) NewPace(at time.Time) Timer     { return c.NewTimer(at) }
func (c plainClock) NewTimeout(at time.Time) Timer  { return c.NewTimer(at) }

func (c plainClock) BeginReceive(_ context.Context, p ReceiveParams) Timer {
	return c.NewTimer(c.Now().Add(p.Wait))
}
