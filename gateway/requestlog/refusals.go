package requestlog

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

const (
	// maxRefusedQueues bounds the queues and topics whose refusals are kept, and maxRefusedCallers the
	// entries of each for one combination of action and reason.
	maxRefusedQueues  = 10_000
	maxRefusedCallers = 8
	// refusalQuiet is how long refusals are reported after the last one, if they were due to a limit or such
	// requests have succeeded since. Otherwise the caller may be backing off, and refusalPatience applies.
	refusalQuiet    = time.Minute
	refusalPatience = 15 * time.Minute
)

// refusal is the stored form of a [diagnose.Refusal].
type refusal struct {
	diagnose.Refusal
	// address is the address of the latest caller.
	address string
	last    time.Time
	count   int
	// superseded is true if any caller was allowed the action after the last refusal.
	superseded bool
}

func (r *refusal) isRecent(now time.Time) bool {
	if r.superseded || r.Reason >= diagnose.StoreFailing {
		return now.Sub(r.last) < refusalQuiet
	}
	return now.Sub(r.last) < refusalPatience
}

// isRepeated reports whether there were enough refusals to report. Clients recover from a few transient errors by themselves.
func (r *refusal) isRepeated() bool {
	isTransient := r.Reason >= diagnose.SessionExpired && r.Limit != engine.LimitStoredBytes
	return !isTransient || r.count >= diagnose.MinCount
}

// mayExplainSilence reports whether the refusal may be the reason why the queue's consumers have stopped.
func (r *refusal) mayExplainSilence() bool {
	return !r.superseded && r.Reason < diagnose.StoreFailing && (r.Action == engine.ActionReceive || r.Action == engine.ActionFind)
}

// refusals holds the refused requests of each queue and topic.
type refusals struct {
	// any lets successful requests skip the lock while byQueue is empty.
	any     atomic.Bool
	mu      sync.Mutex
	byQueue map[engine.QueueID][]refusal
	// examined implements [Log.MayExamine].
	examined engine.Limiter[string]
}

// add counts a refused request that came from address.
func (rs *refusals) add(queue engine.QueueID, r diagnose.Refusal, address string, now time.Time) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	list := rs.byQueue[queue]
	if list == nil && len(rs.byQueue) >= maxRefusedQueues {
		for other := range rs.byQueue {
			delete(rs.byQueue, other)
			break
		}
	}
	next := refusal{Refusal: r, address: address, last: now, count: 1}
	i := next.entryIn(list)
	if i < 0 {
		i = len(list)
		list = append(list, refusal{})
	}
	next.Since = now
	if old := &list[i]; old.isRecent(now) {
		next.Since = old.Since
		next.count += old.count
	}
	list[i] = next
	rs.set(queue, list)
}

// entryIn returns the index of the entry that r continues, or -1 if r needs a new entry. Callers who are refused
// for their own key or permissions get an entry each, so that fixing one caller does not hide the others.
func (r *refusal) entryIn(list []refusal) int {
	oldest, callers := -1, 0
	for i, old := range list {
		if old.Compare(r.Refusal) != 0 || old.Stranger != r.Stranger {
			continue
		}
		if r.Reason > diagnose.Denied || old.Key == r.Key && old.address == r.address {
			return i
		}
		callers++
		if oldest < 0 || old.last.Before(list[oldest].last) {
			oldest = i
		}
	}
	if callers < maxRefusedCallers {
		return -1
	}
	return oldest
}

// set replaces a queue's refusals. rs.mu must be held.
func (rs *refusals) set(queue engine.QueueID, list []refusal) {
	rs.byQueue[queue] = list
	if len(list) == 0 {
		delete(rs.byQueue, queue)
	}
	rs.any.Store(len(rs.byQueue) > 0)
}

// allowed records that a request was authorized. That ends a refusal of the same key at the same address,
// unless the refusal was due to a limit, which only some requests exceed.
func (rs *refusals) allowed(queue engine.QueueID, action engine.Action, key, address string) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	list := rs.byQueue[queue]
	if list == nil {
		return
	}
	kept := list[:0]
	for _, r := range list {
		isSameAction := r.Action == action || r.Action == engine.ActionFind
		isDisproved := r.Reason < diagnose.Denied || r.Reason == diagnose.Denied && r.Action == action
		if !isDisproved || r.Key != key || r.address != address {
			r.superseded = r.superseded || isSameAction
			kept = append(kept, r)
		}
	}
	rs.set(queue, kept)
}

func (rs *refusals) forget(queue engine.QueueID) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.set(queue, nil)
}

// Refusals returns the requests that this node has refused, for each queue and topic, sorted by
// [diagnose.Refusal.Compare]. It returns nil if there are none or l is nil.
func (l *Log) Refusals() map[engine.QueueID][]diagnose.Refusal {
	if l == nil || !l.refusals.any.Load() {
		return nil
	}
	now := l.clock.Now()
	rs := &l.refusals
	rs.mu.Lock()
	defer rs.mu.Unlock()
	all := map[engine.QueueID][]diagnose.Refusal{}
	for queue, list := range rs.byQueue {
		list = slices.DeleteFunc(list, func(r refusal) bool { return !r.isRecent(now) && !r.mayExplainSilence() })
		rs.set(queue, list)
		for _, r := range list {
			r.Ongoing = r.isRecent(now) && r.isRepeated()
			if r.Ongoing || r.mayExplainSilence() {
				all[queue] = append(all[queue], r.Refusal)
			}
		}
		slices.SortStableFunc(all[queue], diagnose.Refusal.Compare)
	}
	return all
}

// MayExamine reports whether another refused request of a verified caller may be decoded to find its [Target].
// It limits their rate, so that refusing stays cheap.
func (l *Log) MayExamine(caller string) bool {
	return l.refusals.examined.Take(caller, engine.Rate{PerSecond: 10, Burst: 20}, l.clock.Now()) == 0
}

// Target is the queue or topic that a request is for, and the action on it.
type Target struct {
	Action engine.Action
	ID     engine.QueueID
	Name   engine.QueueName
	Topic  bool
}

// RefusedEarly records a request that was refused before it reached the engine. The caller must have
// proved its identity, and the policies must allow it the action, or anyone could forge a notice.
func (t *Trace) RefusedEarly(target Target, reason diagnose.RefusalReason, limit engine.Limit) {
	if !target.Topic {
		t.missed = &target.Name
	}
	t.refuse(target.ID, diagnose.Refusal{Action: target.Action, Reason: reason, Limit: limit})
}

// Refused records that the request failed after it had opened its queue or topic. It does nothing if the
// request opened neither.
func (t *Trace) Refused(reason diagnose.RefusalReason, limit engine.Limit) {
	switch {
	case t.queue != nil:
		t.refuse(t.queue.ID, diagnose.Refusal{Action: t.engineAction, Reason: reason, Limit: limit})
	case t.publishesTo != nil:
		t.refuse(t.publishesTo.ID, diagnose.Refusal{Action: engine.ActionSend, Reason: reason, Limit: limit})
	}
}

// Denied records that the policies refused the request. It ignores anonymous callers, and strangers from
// other accounts.
func (t *Trace) Denied(action engine.Action, name engine.QueueName, q *engine.Queue, identityAllows bool) {
	who := t.who.Value()
	isStranger := !identityAllows && !t.log.callers.hasUsed(q.ID, who, action) && !t.log.adminCallers.hasUsed(q.ID, who, action)
	isAnonymous := t.Key == "" && !identityAllows
	if isAnonymous || isStranger && who.Account != name.Account {
		return
	}
	t.refuse(q.ID, diagnose.Refusal{Action: action, Reason: diagnose.Denied, Stranger: isStranger})
}

func (t *Trace) refuse(queue engine.QueueID, r diagnose.Refusal) {
	if slices.Contains(diagnose.RefusedActions, r.Action) {
		r.Caller = t.ARN
		r.Key = t.Key
		t.log.refusals.add(queue, r, t.who.Value().Address, t.log.clock.Now())
	}
}

// Allow records that the request may perform the action on a queue or topic.
func (t *Trace) Allow(action engine.Action, queue engine.QueueID) {
	if rs := &t.log.refusals; rs.any.Load() {
		rs.allowed(queue, action, t.Key, t.who.Value().Address)
	}
}

// OnlyRefusals returns an observer that records refusals and their end in t, but no callers or messages.
func (t *Trace) OnlyRefusals() engine.Observer { return refusalObserver{t} }

type refusalObserver struct{ *Trace }

func (o refusalObserver) Opened(action engine.Action, _ engine.QueueName, q *engine.Queue) {
	if q != nil {
		o.queue, o.engineAction = q, action
		o.Allow(action, q.ID)
		if action == engine.ActionSend || action == engine.ActionReceive {
			o.log.adminCallers.record(q.ID, o.who, o.now(), roleOf(action), 0)
		}
	}
}

func (refusalObserver) Sent([]engine.NewMessage)           {}
func (refusalObserver) Received([]engine.Delivery)         {}
func (refusalObserver) Undone([]engine.Delivery)           {}
func (refusalObserver) Acknowledged([]engine.Ref, []error) {}
func (refusalObserver) Changed([]engine.Change, []error)   {}
func (refusalObserver) Caller() string                     { return "" }

// hasUsed reports whether who's principal is a recent producer of the queue if action is a send, a recent
// producer or consumer if action is a lookup, and otherwise a recent consumer.
func (cs *callers) hasUsed(queue engine.QueueID, who Who, action engine.Action) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return slices.ContainsFunc(cs.of(queue), func(c caller) bool {
		known := c.who.Value()
		hasRole := c.last[roleOf(action)] != 0 || action == engine.ActionFind
		return known.Name == who.Name && known.Account == who.Account && hasRole
	})
}

// roleOf returns sent for the action of a producer, and received for the actions of a consumer.
func roleOf(action engine.Action) verb {
	if action == engine.ActionSend {
		return sent
	}
	return received
}
