package requestlog

import (
	"cmp"
	"slices"
	"time"
	"unique"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// Callers lists who has sent to a queue, received from it, or published to a topic through this node.
type Callers struct {
	// List is sorted by name and account.
	List []Caller
	// Since is the time after which every caller is listed. It is the node's start, unless callers were dropped.
	Since time.Time
	// Cut is true if callers were dropped because there were more than [MaxCallers].
	Cut bool
}

// Counts holds the numbers of messages that a caller sent or received, and that it deleted.
type Counts struct {
	Messages int64
	Deletes  int64
}

// Caller summarizes what one principal has done in one role, from all of its addresses.
type Caller struct {
	// Name is as in [Who], so all anonymous clients of an account are one caller.
	Name    string
	Account string
	// Total counts since the caller was first seen. Minute counts the last minute; its
	// oldest ten seconds are prorated.
	Total  Counts
	Minute Counts
	// Last is the time of the last call, which can be a delete, or a receive that found nothing or still waits.
	Last time.Time
	// Addresses has one entry for each address, most recently active first. It is never empty.
	Addresses []Address
	// HasMoreAddresses is true if the caller has reached [MaxAddresses].
	HasMoreAddresses bool
}

// Address describes the last call from one of a caller's addresses.
type Address struct {
	Who
	Last time.Time
}

// Label returns a name for the caller that is never empty, unless its only address is unknown.
func (c *Caller) Label() string {
	if len(c.Addresses) == 1 {
		return cmp.Or(c.Name, c.Addresses[0].Address)
	}
	return cmp.Or(c.Name, "anonymous")
}

// Senders returns the callers that have sent to a queue. A nil log has none.
func (l *Log) Senders(queue engine.QueueID) Callers { return l.callersOf(sendersOf(queue)) }

// Receivers returns the callers that have received or deleted a queue's messages. A nil log has none.
func (l *Log) Receivers(queue engine.QueueID) Callers { return l.callersOf(receiversOf(queue)) }

// Publishers returns the callers that have published to a topic of the given name. A nil log has none.
func (l *Log) Publishers(topic engine.QueueName) Callers {
	return l.callersOf(listKey{topic: unique.Make(topic)})
}

func (l *Log) callersOf(key listKey) Callers {
	if l == nil {
		return Callers{}
	}

	l.callers.mu.Lock()
	list := l.callers.peek(key)
	result := Callers{Since: timeOf(list.since), Cut: list.cut}
	kept := slices.Clone(list.callers)
	for i := range kept {
		kept[i].sources = slices.Clone(kept[i].sources)
	}
	l.callers.mu.Unlock()

	now := l.clock.Now().UnixMilli()
	for _, c := range kept {
		c.advance(now)
		result.List = append(result.List, Caller{
			Name:             c.name,
			Account:          c.account,
			Total:            Counts{Messages: c.total[moved], Deletes: c.total[deleted]},
			Minute:           Counts{Messages: c.lastMinute(moved, now), Deletes: c.lastMinute(deleted, now)},
			Last:             timeOf(c.last),
			Addresses:        addressesOf(c.sources),
			HasMoreAddresses: len(c.sources) == MaxAddresses,
		})
	}

	slices.SortFunc(result.List, func(a, b Caller) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Account, b.Account))
	})
	return result
}

// addressesOf returns the most recent source of each address. It reorders sources.
func addressesOf(sources []source) (addresses []Address) {
	slices.SortStableFunc(sources, func(a, b source) int { return cmp.Compare(b.latest(), a.latest()) })

	listed := map[string]bool{}
	for _, s := range sources {
		if who := s.who.Value(); !listed[who.Address] {
			listed[who.Address] = true
			addresses = append(addresses, Address{Who: who, Last: timeOf(s.latest())})
		}
	}
	return addresses
}

// visitReceivers calls visit for each source of each of a queue's receivers. It does nothing if l is nil.
func (l *Log) visitReceivers(queue engine.QueueID, visit func(*source)) {
	if l == nil {
		return
	}

	l.callers.mu.Lock()
	defer l.callers.mu.Unlock()
	for _, c := range l.callers.peek(receiversOf(queue)).callers {
		for i := range c.sources {
			visit(&c.sources[i])
		}
	}
}

// LastReceive returns the time of the last receive from a queue, including empty receives. It returns the
// zero time if none is recorded or l is nil.
func (l *Log) LastReceive(queue engine.QueueID) time.Time {
	var last int64
	l.visitReceivers(queue, func(s *source) { last = max(last, s.last[moved]) })
	return timeOf(last)
}

// LateDeletes counts the consecutive deletes that arrived after the visibility timeout, for the callers
// that were processing messages at the given time or later. A nil log returns zero.
func (l *Log) LateDeletes(queue engine.QueueID, since time.Time) (late diagnose.LateDeleteCount) {
	l.visitReceivers(queue, func(s *source) {
		if nextDelete := timeOf(s.last[deleted]).Add(s.late.Longest); nextDelete.After(since) {
			late.Add(s.late)
		}
	})
	return late
}
