package postgres

import "queues/engine/store/internal/rules"

// maxWindowBytes limits the size of one queue's cached window.
const maxWindowBytes = 2 << 20

// windowCache keeps the windows of a lane between its exchanges. It is never
// authoritative: each exchange compares them with the states in the database.
type windowCache struct {
	kept          map[int64]*rules.Window
	weight, limit int
}

// take removes windows from the cache, so that they are lost if their exchange
// fails. It reports whether all are cached and probably current. A wrong guess
// costs a round trip.
func (c *windowCache) take(numbers []int64) (windows map[int64]*rules.Window, trusted bool) {
	windows = make(map[int64]*rules.Window, len(numbers))
	trusted = true
	for _, number := range numbers {
		w := c.remove(number)
		windows[number] = w
		trusted = trusted && w != nil && w.Lasting()
	}
	return windows, trusted
}

func (c *windowCache) remove(number int64) *rules.Window {
	w := c.kept[number]
	if w != nil {
		delete(c.kept, number)
		c.weight -= w.Weight()
	}
	return w
}

// keep caches a committed window, evicting random ones to make room.
func (c *windowCache) keep(w *rules.Window) {
	c.remove(w.Number)
	w.Committed(min(maxWindowBytes, max(c.limit-c.weight, c.limit/64)))
	c.kept[w.Number] = w
	c.weight += w.Weight()
	if c.weight <= c.limit {
		return
	}
	for number := range c.kept {
		c.remove(number)
		if c.weight <= c.limit {
			return
		}
	}
}
