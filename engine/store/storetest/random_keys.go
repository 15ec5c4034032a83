package storetest

import "queues/engine"

// loseKeys changes which keys are unreadable. Like the encryption layer, it wakes all waiting receivers.
func (rt *randomTest) loseKeys() {
	rt.lost = pick(rt.gen, nil, nil, nil, []engine.KeyID{1}, []engine.KeyID{2, 3}, []engine.KeyID{1, 2})
	rt.log.note("the keys %v are lost", rt.lost)
	clear(rt.waiters)
}

// unreadable returns the keys that receives from a queue cannot read. It returns none if the queue has a
// redrive policy, because it is unspecified when an unreadable message is dead-lettered.
func (rt *randomTest) unreadable(q *queuePair) []engine.KeyID {
	if rt.view.redrives(q) {
		return nil
	}
	return rt.lost
}
