package storetest

import (
	"slices"

	"queues/engine"
)

// loseKeys changes what receives cannot read. Waiting receives try again, as the layer
// that encrypts sees to.
func (w *walk) loseKeys() {
	w.lost = pick(w, nil, nil, nil, []engine.KeyID{1}, []engine.KeyID{2, 3}, []engine.KeyID{1, 2})
	w.note("the keys %v are lost", w.lost)
	clear(w.parked)
}

// unreadable returns the keys that receives from a queue lack. With a redrive they lack
// none: when an unreadable message becomes a dead letter is open.
func (w *walk) unreadable(q *walkQueue) []engine.KeyID {
	if w.redrives(q) {
		return nil
	}
	return w.lost
}

// samePassedBy wants a key blamed when the model blames one. Of several any will do.
func (w *walk) samePassedBy(mq *modelQueue, p engine.ReceiveParams, got, want engine.ReceiveResult) {
	w.t.Helper()
	if got.PassedBy == 0 {
		if want.PassedBy != 0 && !got.More {
			w.failf("no key was passed by, the model says %d", want.PassedBy)
		}
		return
	}
	others := slices.DeleteFunc(slices.Clone(p.Unreadable), func(key engine.KeyID) bool { return key == got.PassedBy })
	offered, _ := w.model.offer(mq, w.e.clock.Now())
	if left, _ := w.model.world.readable(mq, offered, others); len(left) == 0 || want.PassedBy == 0 || got.More || got.Limited {
		w.failf("the store says %+v, the model passes by %d", got, want.PassedBy)
	}
}
