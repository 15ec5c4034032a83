package storetest

import "queues/engine"

// loseKeys changes what receives cannot read. Waiting receives try again, as the layer
// that encrypts sees to.
func (w *walk) loseKeys() {
	w.lost = pick(w.gen, nil, nil, nil, []engine.KeyID{1}, []engine.KeyID{2, 3}, []engine.KeyID{1, 2})
	w.log.note("the keys %v are lost", w.lost)
	clear(w.parked)
}

// unreadable returns the keys that receives from a queue lack. With a redrive they lack
// none: when an unreadable message becomes a dead letter is open.
func (w *walk) unreadable(q *walkQueue) []engine.KeyID {
	if w.view.redrives(q) {
		return nil
	}
	return w.lost
}
