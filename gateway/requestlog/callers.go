package requestlog

import (
	"sync"
	"unique"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

const (
	// MaxCallers is the number of most recent principals that are kept for each role in a queue or topic.
	MaxCallers = 16
	// MaxAddresses is the number of most recent addresses that are kept for each of those principals.
	MaxAddresses = 1000
	// generationSize is the minimum number of addresses retained across all queues and topics. The maximum
	// is twice that.
	generationSize = 30_000
	// The last minute is counted in steps of stepMillis.
	steps      = 6
	stepMillis = 60_000 / steps
)

// listKey names a list of callers: the senders or the receivers of a queue, or the publishers of a topic. The roles
// have separate lists, so that a large fleet of workers cannot displace a rare sender.
type listKey struct {
	queue    engine.QueueID
	receives bool
	topic    unique.Handle[engine.QueueName]
}

func sendersOf(queue engine.QueueID) listKey   { return listKey{queue: queue} }
func receiversOf(queue engine.QueueID) listKey { return listKey{queue: queue, receives: true} }

// verb indexes the counts of a caller.
type verb int

const (
	// moved counts a sender's sent messages, or a receiver's received messages.
	moved verb = iota
	deleted
	verbs
)

// callerList is the stored form of [Callers]. Times are in Unix milliseconds.
type callerList struct {
	callers []caller
	// since is the time after which no call is missing from the list.
	since int64
	cut   bool
	// size counts the sources of all callers.
	size int
}

// caller is the stored form of a [Caller].
type caller struct {
	name    string
	account string
	total   [verbs]int64
	last    int64
	// recent holds message counts for intervals of stepMillis, beginning with the interval of the latest
	// call.
	recent  [steps + 1][verbs]uint32
	sources []source
}

// source is one of a caller's machines. A machine with several programs or sessions has several sources.
type source struct {
	who  unique.Handle[Who]
	last [verbs]int64
	// late counts the current run of late deletes, and redelivered counts the punctual deletes of
	// redelivered messages during that run.
	late        diagnose.LateDeleteCount
	redelivered int64
}

func (s *source) latest() int64 { return max(s.last[moved], s.last[deleted]) }

// advance shifts the sliding window of recent counts so that it begins with the interval that contains
// now.
func (c *caller) advance(now int64) {
	if elapsed := min(now/stepMillis-c.last/stepMillis, steps+1); elapsed > 0 {
		copy(c.recent[elapsed:], c.recent[:])
		clear(c.recent[:elapsed])
	}
}

// lastMinute returns the number of messages of kind v in the last minute. Call advance first.
func (c *caller) lastMinute(v verb, now int64) int64 {
	n := int64(c.recent[steps][v]) * (stepMillis - now%stepMillis) / stepMillis
	for _, step := range c.recent[:steps] {
		n += int64(step[v])
	}
	return n
}

// callers holds the lists in a cache with two generations. Using a list moves it to the young generation. When
// that generation is full, it replaces the old generation, which evicts unused lists without a timer or a scan.
type callers struct {
	mu    sync.Mutex
	young map[listKey]*callerList
	old   map[listKey]*callerList
	// size counts the sources in young.
	size int
	// youngSince is when the young generation began. No evicted list had a call after since.
	youngSince int64
	since      int64
}

// record records that a caller sent, published or received n messages.
func (cs *callers) record(key listKey, who unique.Handle[Who], now int64, n int) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.count(key, who, now, moved, n)
}

// deleteTiming sorts the deletes of one request by whether they arrived within the visibility timeout.
type deleteTiming struct {
	late diagnose.LateDeleteCount
	// first counts the punctual deletes after a message's first receive.
	first int64
	// redelivered counts the punctual deletes after a later receive.
	redelivered int64
}

// recordDeletes records that a caller deleted n messages, and continues or ends its run of late deletes.
func (cs *callers) recordDeletes(queue engine.QueueID, who unique.Handle[Who], now int64, n int, timing deleteTiming) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	s := cs.count(receiversOf(queue), who, now, deleted, n)
	s.late.Add(timing.late)
	s.redelivered += timing.redelivered

	// A worker that holds a job until a set time, as Celery does for a countdown, runs every copy and deletes
	// the last copy in time. So each late delete accounts for one punctual delete of a redelivered message.
	if timing.first > 0 || s.redelivered > s.late.Count {
		s.late = diagnose.LateDeleteCount{}
		s.redelivered = 0
	}
}

// count adds a call with n messages to a list, and returns the call's source. cs.mu must be held.
func (cs *callers) count(key listKey, who unique.Handle[Who], now int64, v verb, n int) *source {
	list := cs.use(key, now)
	sizeBefore := list.size
	c := list.callerFor(who.Value())
	s := list.sourceFor(c, who)
	cs.size += list.size - sizeBefore

	c.advance(now)
	c.last = max(c.last, now)
	c.total[v] += int64(n)
	c.recent[0][v] += uint32(n)
	s.last[v] = max(s.last[v], now)
	return s
}

// use returns a list in the young generation, and creates the list if necessary. cs.mu must be held.
func (cs *callers) use(key listKey, now int64) *callerList {
	if cs.size >= generationSize {
		if len(cs.old) > 0 {
			cs.since = cs.youngSince
		}
		cs.old = cs.young
		cs.young = map[listKey]*callerList{}
		cs.youngSince = now
		cs.size = 0
	}

	list := cs.young[key]
	if list == nil {
		list = cs.peek(key)
		delete(cs.old, key)
		cs.young[key] = list
		cs.size += list.size
	}
	return list
}

// peek returns a list without using it. If there is none, the result is a new, empty list. cs.mu must be held.
func (cs *callers) peek(key listKey) *callerList {
	if list := cs.young[key]; list != nil {
		return list
	}
	if list := cs.old[key]; list != nil {
		return list
	}
	return &callerList{since: cs.since}
}

// callerFor returns the entry of who's principal, and creates it if necessary. At MaxCallers it replaces the
// least recently active caller.
func (l *callerList) callerFor(who Who) *caller {
	oldest := 0
	for i := range l.callers {
		c := &l.callers[i]
		if c.name == who.Name && c.account == who.Account {
			return c
		}
		if c.last < l.callers[oldest].last {
			oldest = i
		}
	}

	added := caller{name: who.Name, account: who.Account}
	if len(l.callers) < MaxCallers {
		l.callers = append(l.callers, added)
		return &l.callers[len(l.callers)-1]
	}

	c := &l.callers[oldest]
	l.since = max(l.since, c.last)
	l.cut = true
	l.size -= len(c.sources)
	*c = added
	return c
}

// sourceFor returns c's source for who, and creates it if necessary. At MaxAddresses it replaces the least recently
// active source.
func (l *callerList) sourceFor(c *caller, who unique.Handle[Who]) *source {
	for i := range c.sources {
		if c.sources[i].who == who {
			return &c.sources[i]
		}
	}

	if len(c.sources) < MaxAddresses {
		c.sources = append(c.sources, source{who: who})
		l.size++
		return &c.sources[len(c.sources)-1]
	}

	oldest := &c.sources[0]
	for i := range c.sources {
		if c.sources[i].latest() < oldest.latest() {
			oldest = &c.sources[i]
		}
	}
	*oldest = source{who: who}
	return oldest
}

func (cs *callers) forget(queue engine.QueueID) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, key := range []listKey{sendersOf(queue), receiversOf(queue)} {
		if list := cs.young[key]; list != nil {
			cs.size -= list.size
		}
		delete(cs.young, key)
		delete(cs.old, key)
	}
}
