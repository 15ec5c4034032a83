package engine

import "context"

// Handoff is a receive that a store has begun for a waiting long poll, in the transaction that made a message
// available. The poll gets its result from the next call of [Store].Receive.
type Handoff interface {
	// Abandon releases the claimed messages, because the poll has ended without that call. ctx is the poll's
	// context, which may be canceled.
	Abandon(ctx context.Context)
}

// Park lets the store repeat the receive p, which has found no messages, through [Wakeups.HandOff]. It does
// nothing if w is nil.
func (w *Waiter) Park(p *ReceiveParams) {
	if w == nil {
		return
	}
	w.wakeups.mu.Lock()
	defer w.wakeups.mu.Unlock()
	w.parked = new(*p)
}

// Unpark reverses [Waiter.Park]. It returns the receive that the store has begun in the meantime, or nil if
// there is none or w is nil. The caller must deliver or release the messages of that receive.
func (w *Waiter) Unpark() Handoff {
	if w == nil {
		return nil
	}
	w.wakeups.mu.Lock()
	defer w.wakeups.mu.Unlock()
	h := w.handoff
	w.parked = nil
	w.handoff = nil
	return h
}

// HandOff calls begin with the parked receive that has waited longest on the queue, and wakes its long poll
// to wait for the result. It does nothing if no receive is parked. begin must not block.
//
// A poll gets only one handoff, because even a failed handoff reserves memory until the poll ends. If that
// poll is still first, HandOff does nothing, and the commit's report wakes the poll.
func (w *Wakeups) HandOff(queue QueueID, begin func(*ReceiveParams) Handoff) {
	w.mu.Lock()
	defer w.mu.Unlock()

	l := w.waitLists[queue]
	if l == nil {
		return
	}

	for e := l.waiters.Front(); e != nil; e = e.Next() {
		waiter := e.Value.(*Waiter)
		if waiter.parked == nil {
			continue
		}
		if !waiter.hadHandoff {
			waiter.handoff = begin(waiter.parked)
			waiter.hadHandoff = true
			waiter.parked = nil
			waiter.notify()
		}
		return
	}
}
