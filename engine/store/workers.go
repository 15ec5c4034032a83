package store

import (
	"sync/atomic"
	"time"

	"queues/engine/store/internal/rules"
)

// leastWorkers take calls however low the load is, unless the limit is one.
const leastWorkers = 2

// workers divides the queues among a number of workers that follows the load. Any division is
// safe, also while it changes: locks and the states' versions order the transactions.
type workers struct {
	all []*worker
	// active is how many of them get new calls. It is a power of two. So if nodes disagree, a
	// worker of the one with more shares its queues with only one worker of the other.
	active     atomic.Int32
	load       load
	cacheBytes int
}

func (ws *workers) start(s *Store) {
	limit := max(s.o.Workers, 1)
	ws.active.Store(int32(min(limit, leastWorkers)))
	ws.load.window = time.Second
	ws.cacheBytes = s.o.CacheBytes
	for range limit {
		w := newWorker(s)
		w.cache.limit = ws.cacheShare()
		ws.all = append(ws.all, w)
	}
	for _, w := range ws.all {
		go w.loop()
	}
}

// of returns the worker that takes the calls of a queue. Its partitions get different ones.
func (ws *workers) of(number rules.Number) *worker {
	return ws.all[(int(number.Queue())+number.Index())%int(ws.active.Load())]
}

// cacheShare returns how many bytes the cache of one worker may have.
func (ws *workers) cacheShare() int { return ws.cacheBytes / int(ws.active.Load()) }

// noteCommit doubles or halves the active workers if the load asks for it.
func (ws *workers) noteCommit(now time.Time, calls int, took time.Duration) {
	active := ws.active.Load()
	v, _ := ws.load.add(now, calls, took, int(active))
	switch {
	case v == double && int(2*active) <= len(ws.all):
		ws.active.Store(2 * active)
	case v == halve && active > leastWorkers:
		ws.active.Store(active / 2)
		for _, w := range ws.all[active/2 : active] {
			go w.clearCache() // it may be in a transaction, even this one
		}
	}
}

// ActiveWorkers returns how many transactions on messages may run at a time just now.
func (s *Store) ActiveWorkers() int { return int(s.workers.active.Load()) }
