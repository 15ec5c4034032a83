package rules

import (
	"math/rand/v2"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
)

// held reports whether a message is in flight, also when promotion lags.
func (w *Window) held(m *Message) bool { return m.Place == InFlight && m.Due > w.Now }

// resolve returns the message that a reference may act on.
func (w *Window) resolve(ref engine.Ref, stale engine.StaleRule, refuseExpired bool) (*Message, error) {
	r, ok := codec.DecodeRef(ref)
	switch {
	case !ok:
		return nil, refuse(engine.InvalidReceipt, "the reference is malformed")
	case r.Queue != w.Number:
		return nil, refuse(engine.InvalidReceipt, "the reference belongs to another queue")
	case r.Epoch != w.Epoch:
		return nil, refuse(engine.MessageGone, "the message was purged")
	}
	if r.Message < w.Renewed {
		// The reference may be from the history that the database has lost.
		stale = engine.StaleFails
	}
	switch m := w.find(r.Message); {
	case m == nil || m.Stamp == 0:
		return nil, refuse(engine.MessageGone, "the message is acknowledged or gone")
	case m.Stamp != r.Stamp && stale == engine.StaleFails,
		m.Stamp != r.Stamp && stale == engine.StaleFailsInFlight && w.held(m):
		return nil, refuse(engine.StaleReceipt, "the message was received again since")
	case refuseExpired && !w.held(m):
		return nil, refuse(engine.ExpiredReceipt, "the deadline has passed")
	default:
		return m, nil
	}
}

// Acknowledge removes received messages; see [engine.Store].
func (w *Window) Acknowledge(p engine.AcknowledgeParams) []error {
	results := make([]error, len(p.Refs))
	for i, ref := range p.Refs {
		var m *Message
		if m, results[i] = w.resolve(ref, p.Stale, p.RefuseExpired); m != nil {
			w.remove(m)
			w.tx.totals.Deleted++
		}
	}
	w.reline()
	w.tx.confirm = true
	return results
}

// ChangeVisibility sets new deadlines; see [engine.Store].
func (w *Window) ChangeVisibility(p engine.ChangeVisibilityParams) []error {
	results := make([]error, len(p.Changes))
	for i, c := range p.Changes {
		m, err := w.resolve(c.Ref, p.Stale, p.RefuseExpired)
		due := w.Now + Millis(c.Timeout)
		switch {
		case m == nil:
			results[i] = err
		case c.Timeout <= 0:
			m.Touched = true
			w.giveBack(m)
		case p.MaxTotal > 0 && due > m.Received+Millis(p.MaxTotal):
			left := max(0, p.MaxTotal-time.Duration(w.Now-m.Received)*time.Millisecond)
			results[i] = &engine.Error{Code: engine.VisibilityLimit, Text: "the message would be hidden for too long", MaxTimeout: left}
		default:
			m.Touched = true
			w.place(m, InFlight, due)
		}
	}
	w.reline()
	return results
}

// Release undoes receives; see [engine.Store]. With always it also undoes those whose
// deadline has passed.
func (w *Window) Release(refs []engine.Ref, always bool) {
	for _, ref := range refs {
		m, _ := w.resolve(ref, engine.StaleFails, !always) // all others are left alone
		if m == nil {
			continue
		}
		m.Receives--
		if m.Receives == 0 {
			m.First = 0
		}
		m.Stamp = rand.Int64()
		m.Received = m.Previous
		w.tx.totals.Undone++
		w.reveal(m)
		if w.fifo() {
			w.applyDelay(m)
		}
	}
	w.reline()
}
