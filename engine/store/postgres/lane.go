package postgres

import (
	"context"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/store/internal/batch"
	"queues/engine/store/internal/rules"
)

// call is one request on its way through a lane.
type call struct {
	batch.Ticket
	queue int64
	since time.Time
	// expect announces what run will need; nil for nothing.
	expect func(*rules.Window)
	// run applies the rules. It may run more than once. After an error the window
	// is still valid.
	run func(*rules.Window) error
	// undo runs as a separate call if the caller has left. Only a receive has
	// one.
	undo func(*rules.Window) error
	err  error
}

// lane runs the exchanges for a subset of a node's queues, one at a time. Each
// exchange batches all calls that are waiting.
type lane struct {
	s     *Store
	inbox *batch.Inbox[*call]
	cache windowCache
	// calls are in the exchange in progress, and next were taken from the inbox
	// for the next one.
	calls, next []*call
	// gathered keeps an exchange that is tried again, or split, from growing further.
	gathered bool
	done     chan struct{}
}

func (s *Store) startLanes() {
	for range s.o.Lanes {
		l := &lane{s: s, inbox: batch.New[*call](), done: make(chan struct{})}
		l.cache.kept = make(map[int64]*rules.Window)
		if !s.o.NoCache {
			l.cache.limit = int(s.o.CacheBytes) / s.o.Lanes
		}
		s.lanes = append(s.lanes, l)
		go l.loop()
	}
}

// stopLanes completes the submitted calls and stops the lanes.
func (s *Store) stopLanes() {
	for _, l := range s.lanes {
		l.inbox.Close(errClosed())
	}
	for _, l := range s.lanes {
		<-l.done
	}
}

// Busy reports whether a call with the given body size may be refused because
// too much work is waiting for the database. It does not block.
func (s *Store) Busy(bytes int64) bool {
	return slices.ContainsFunc(s.lanes, func(l *lane) bool { return l.inbox.Busy(bytes) })
}

// submit hands a call to the lane of its queue and waits for the outcome.
func (s *Store) submit(ctx context.Context, e *entry, name string, bytes int, c *call) error {
	c.queue = e.number
	c.since = time.Now() //nolint:forbidigo // the database takes real time
	if err := s.lanes[e.number%int64(len(s.lanes))].inbox.Put(c, bytes, false); err != nil {
		return err
	}
	return c.Await(ctx, name, false)
}

func (l *lane) loop() {
	defer close(l.done)
	var away error
	for len(l.next) > 0 || l.inbox.Wait() {
		calls := l.inbox.Take(l.next)
		l.next = nil
		l.gathered = false
		if away != nil {
			// These have waited for the database as long as those before them.
			calls = slices.DeleteFunc(calls, func(c *call) bool {
				late := !c.since.IsZero() && time.Since(c.since) > connectionWait //nolint:forbidigo // the database takes real time
				if late {
					c.Answer(away)
				}
				return late
			})
		}
		if len(calls) == 0 {
			continue
		}
		if away = l.serve(calls); away != nil && engine.ErrorCode(away) != engine.Unavailable {
			away = nil
		}
	}
}

// serve answers calls, and returns the error that they all got.
func (l *lane) serve(calls []*call) error {
	numbers := make([]int64, len(calls))
	for i, c := range calls {
		numbers[i] = c.queue
	}
	l.calls = calls
	err := l.s.exchange(context.Background(), l.s.withLane, numbers, l.try)
	calls = l.calls
	l.calls = nil
	if isDamage(context.Background(), err) && len(calls) > 1 {
		// One damaged row must not fail the calls that do not need it.
		_ = l.serve(slices.Clone(calls[:len(calls)/2]))
		_ = l.serve(calls[len(calls)/2:])
		return nil
	}
	for _, c := range calls {
		if err != nil {
			c.err = err
		}
		if !c.Answer(c.err) && c.err == nil && c.undo != nil {
			l.next = append(l.next, &call{queue: c.queue, run: c.undo})
		}
	}
	return err
}

// try is one attempt of an exchange. It takes one round trip if the cached
// windows have all that the calls need and no other node has written their
// queues.
func (l *lane) try(x *exchange) error {
	kept, trusted := l.cache.take(x.numbers)
	if trusted {
		x.now = l.s.now()
		for _, number := range x.numbers {
			x.use(kept[number])
		}
	} else {
		if err := x.open(kept); err != nil {
			return err
		}
		l.gather(x)
	}
	l.decide(x)
	if err := x.commit(len(l.calls), false); err != nil {
		return err
	}
	for _, w := range x.windows {
		l.cache.keep(w)
	}
	return nil
}

// gather adds the calls that have come for the same queues during the wait for their locks.
func (l *lane) gather(x *exchange) {
	if len(l.next) > 0 || l.gathered {
		return
	}
	l.gathered = true
	for _, c := range l.inbox.Take(nil) {
		if _, locked := x.byNumber[c.queue]; locked {
			l.calls = append(l.calls, c)
		} else {
			l.next = append(l.next, c)
		}
	}
}

// decide runs the calls. The receives come last: they get what the others send
// and release.
func (l *lane) decide(x *exchange) {
	for _, c := range l.calls {
		if w := x.byNumber[c.queue]; w == nil {
			c.err = errQueueNotFound()
		} else if c.expect != nil {
			c.expect(w)
		}
	}
	for _, receives := range [...]bool{false, true} {
		rules.Prefetch(x.windows, !x.locked)
		if !receives {
			for _, w := range x.windows {
				w.Settle()
			}
		}
		for _, c := range l.calls {
			if w := x.byNumber[c.queue]; w != nil && receives == (c.undo != nil) {
				c.err = c.run(w)
			}
		}
	}
	rules.Fill(x.windows)
}
