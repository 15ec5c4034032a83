package requestlog

import (
	"cmp"
	"slices"
	"sync"
	"time"
	"unique"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

const (
	// MaxCallers is the number of most recent callers that are kept for each queue.
	MaxCallers = 16
	// generationSize is the minimum number of callers retained across all queues. The maximum
	// is twice that.
	generationSize = 30_000
	// The last minute is counted in steps of stepMillis.
	steps      = 6
	stepMillis = 60_000 / steps
)

// Counts holds the numbers of messages that a caller sent, received and deleted.
type Counts struct {
	Sends    int64
	Receives int64
	Deletes  int64
}

// Caller summarizes one client's use of a queue.
type Caller struct {
	Who
	// Total counts since the caller was first seen. Minute counts the last minute; its
	// oldest ten seconds are prorated.
	Total  Counts
	Minute Counts
	// Last is the time of the last send, receive or delete. LastReceive includes
	// receives that found nothing or still wait. Zero means never.
	Last        time.Time
	LastSend    time.Time
	LastReceive time.Time
}

// verb indexes the counts of a caller.
type verb int

const (
	sent verb = iota
	received
	deleted
	verbs
)

// caller is the stored form of a [Caller]. Times are in Unix milliseconds.
type caller struct {
	who   unique.Handle[Who]
	total [verbs]int64
	last  [verbs]int64
	// recent holds message counts for intervals of stepMillis, beginning with the interval of the latest
	// call.
	recent [steps + 1][verbs]uint32
	// late counts the current run of late deletes, and redelivered counts the punctual deletes of
	// redelivered messages during that run.
	late        diagnose.LateDeleteCount
	redelivered int64
}

func (c *caller) latest() int64 { return max(c.last[sent], c.last[received], c.last[deleted]) }

// advance shifts the sliding window of recent counts so that it begins with the interval that contains
// now.
func (c *caller) advance(now int64) {
	if elapsed := min(now/stepMillis-c.latest()/stepMillis, steps+1); elapsed > 0 {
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

// callers tracks the callers of each queue in a cache with two generations. Using a queue moves it to the
// young generation. When that generation is full, it replaces the old generation, which evicts unused
// queues without a timer or a scan.
type callers struct {
	mu    sync.Mutex
	young map[engine.QueueID][]caller
	old   map[engine.QueueID][]caller
	// size counts the callers in young.
	size int
}

// record records that a caller sent, received or deleted n messages.
func (cs *callers) record(queue engine.QueueID, who unique.Handle[Who], now int64, v verb, n int) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.find(queue, who).count(now, v, n)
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
	c := cs.find(queue, who)
	c.count(now, deleted, n)
	c.late.Add(timing.late)
	c.redelivered += timing.redelivered

	// A worker that holds a job until a set time, as Celery does for a countdown, runs every copy and deletes
	// the last copy in time. So each late delete accounts for one punctual delete of a redelivered message.
	if timing.first > 0 || c.redelivered > c.late.Count {
		c.late = diagnose.LateDeleteCount{}
		c.redelivered = 0
	}
}

func (c *caller) count(now int64, v verb, n int) {
	c.advance(now)
	c.last[v] = max(c.last[v], now)
	c.total[v] += int64(n)
	c.recent[0][v] += uint32(n)
}

// find returns a caller's entry for a queue, and creates it if necessary. At MaxCallers it replaces the
// least recently active caller. cs.mu must be held.
func (cs *callers) find(queue engine.QueueID, who unique.Handle[Who]) *caller {
	if cs.size >= generationSize {
		cs.old = cs.young
		cs.young = map[engine.QueueID][]caller{}
		cs.size = 0
	}

	list, ok := cs.young[queue]
	if !ok {
		list = cs.old[queue]
		delete(cs.old, queue)
		cs.young[queue] = list
		cs.size += len(list)
	}

	oldest := 0
	for i := range list {
		if list[i].who == who {
			return &list[i]
		}
		if list[i].latest() < list[oldest].latest() {
			oldest = i
		}
	}

	if len(list) == MaxCallers {
		list[oldest] = caller{who: who}
		return &list[oldest]
	}
	list = append(list, caller{who: who})
	cs.young[queue] = list
	cs.size++
	return &list[len(list)-1]
}

func (cs *callers) forget(queue engine.QueueID) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.size -= len(cs.young[queue])
	delete(cs.young, queue)
	delete(cs.old, queue)
}

// of returns the callers of a queue. cs.mu is held.
func (cs *callers) of(queue engine.QueueID) []caller {
	if list, ok := cs.young[queue]; ok {
		return list
	}
	return cs.old[queue]
}

// Callers returns the recent callers of a queue, sorted by name and address. It returns nil if l is nil.
func (l *Log) Callers(queue engine.QueueID) []Caller {
	if l == nil {
		return nil
	}
	l.callers.mu.Lock()
	kept := slices.Clone(l.callers.of(queue))
	l.callers.mu.Unlock()

	now := l.clock.Now().UnixMilli()
	var list []Caller
	for _, c := range kept {
		c.advance(now)
		list = append(list, Caller{
			Who:         c.who.Value(),
			Total:       Counts{Sends: c.total[sent], Receives: c.total[received], Deletes: c.total[deleted]},
			Minute:      Counts{Sends: c.lastMinute(sent, now), Receives: c.lastMinute(received, now), Deletes: c.lastMinute(deleted, now)},
			Last:        timeOf(c.latest()),
			LastSend:    timeOf(c.last[sent]),
			LastReceive: timeOf(c.last[received]),
		})
	}

	slices.SortStableFunc(list, func(a, b Caller) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address))
	})
	return list
}

// LastReceive returns the time of the last receive from a queue, including empty receives. It returns the
// zero time if none is recorded or l is nil.
func (l *Log) LastReceive(queue engine.QueueID) time.Time {
	if l == nil {
		return time.Time{}
	}
	l.callers.mu.Lock()
	defer l.callers.mu.Unlock()
	var last int64
	for _, c := range l.callers.of(queue) {
		last = max(last, c.last[received])
	}
	return timeOf(last)
}

// LateDeletes counts the consecutive deletes that arrived after the visibility timeout, for the callers
// that were processing messages at the given time or later. A nil log returns zero.
func (l *Log) LateDeletes(queue engine.QueueID, since time.Time) (late diagnose.LateDeleteCount) {
	if l == nil {
		return late
	}

	l.callers.mu.Lock()
	defer l.callers.mu.Unlock()
	for _, c := range l.callers.of(queue) {
		if nextDelete := timeOf(c.last[deleted]).Add(c.late.Longest); nextDelete.After(since) {
			late.Add(c.late)
		}
	}
	return late
}
