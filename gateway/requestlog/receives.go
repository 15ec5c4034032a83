package requestlog

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"time"
	"unique"

	"queues/engine"
)

// MaxReceives limits the retained receives. Those that end in a delete are not kept.
const MaxReceives = 100_000

// End is how a receive ended.
type End uint8

// The ends of a receive.
const (
	// Held has not ended, as far as this node knows.
	Held End = iota
	// TimedOut passed its deadline.
	TimedOut
	// Released was ended by a change of visibility to zero, or by an operator.
	Released
	// DeletedLate passed its deadline, and a delete came after that.
	DeletedLate
)

// Receive is one delivery of a message.
type Receive struct {
	Who
	Queue engine.QueueID
	// Number counts the message's receives in all queues, this one included.
	Number int
	// Until is the deadline, or when the message was released.
	At, Until time.Time
	End       End
}

// receive is a [Receive] as it is kept. Times are in Unix milliseconds.
type receive struct {
	message engine.MessageID
	queue   engine.QueueID
	// ref is a hash of the delivery's reference. No handle can be made of it.
	ref                uint64
	at, until          int64
	number, prev, next int32
	end                End
}

const blockSize = 1024

// block has its pointers first, so that the GC need not scan the rest.
type block struct {
	who  [blockSize]unique.Handle[Who]
	rows [blockSize]receive
}

// receives is a circular list, oldest first, whose head is row 0. A delete frees its
// row, so healthy traffic never pushes a failure out. It grows a block at a time.
type receives struct {
	mu     sync.Mutex
	seed   maphash.Seed
	blocks []*block
	byRef  map[uint64]int32
	// used is the highest row ever allocated. free is the head of the free list.
	used, free int32
}

func (rs *receives) row(i int32) *receive { return &rs.blocks[i/blockSize].rows[i%blockSize] }

func (rs *receives) add(queue engine.QueueID, who unique.Handle[Who], now int64, d *engine.Delivery) {
	ref := maphash.String(rs.seed, string(d.Ref))
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if i, repeated := rs.byRef[ref]; repeated { // by its attempt id
		rs.remove(i)
	} else if len(rs.byRef) == MaxReceives {
		rs.remove(rs.row(0).next)
	}
	i := rs.take()
	head := rs.row(0)
	*rs.row(i) = receive{
		message: d.ID, queue: queue, ref: ref, number: int32(d.Receives), prev: head.prev,
		at: min(now, d.Deadline.UnixMilli()), until: d.Deadline.UnixMilli(),
	}
	rs.row(head.prev).next = i
	head.prev = i
	rs.blocks[i/blockSize].who[i%blockSize] = who
	rs.byRef[ref] = i
}

// take returns a free row.
func (rs *receives) take() int32 {
	if i := rs.free; i != 0 {
		rs.free = rs.row(i).next
		return i
	}
	rs.used++
	if int(rs.used/blockSize) == len(rs.blocks) {
		rs.blocks = append(rs.blocks, new(block))
	}
	return rs.used
}

func (rs *receives) remove(i int32) {
	r := rs.row(i)
	rs.row(r.prev).next = r.next
	rs.row(r.next).prev = r.prev
	delete(rs.byRef, r.ref)
	*r = receive{next: rs.free}
	rs.free = i
}

// update lets change edit the receive of a reference, if that is known, and removes it
// unless change returns true.
func (rs *receives) update(ref engine.Ref, change func(*receive) (stays bool)) {
	hash := maphash.String(rs.seed, string(ref))
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if i, ok := rs.byRef[hash]; ok && !change(rs.row(i)) {
		rs.remove(i)
	}
}

// scan visits every receive, in no order. Readers are rare, so they search and spare
// requests a second index. The lock is held for one block at a time.
func (rs *receives) scan(visit func(*receive, unique.Handle[Who])) {
	rs.mu.Lock()
	blocks := rs.blocks
	rs.mu.Unlock()
	for _, b := range blocks {
		rs.mu.Lock()
		for i := range b.rows {
			if b.rows[i].number != 0 {
				visit(&b.rows[i], b.who[i])
			}
		}
		rs.mu.Unlock()
	}
}

// Receives returns the known receives of a message, oldest first, also those before it
// became a dead letter. Gaps in their numbers are receives that are not kept. A nil log
// knows none.
func (l *Log) Receives(message engine.MessageID) []Receive {
	if l == nil {
		return nil
	}
	now := l.clock.Now().UnixMilli()
	var list []Receive
	l.receives.scan(func(r *receive, who unique.Handle[Who]) {
		if r.message != message {
			return
		}
		end := r.end
		if end == Held && r.until <= now {
			end = TimedOut
		}
		list = append(list, Receive{Who: who.Value(), Queue: r.queue, Number: int(r.number), At: timeOf(r.at), Until: timeOf(r.until), End: end})
	})
	slices.SortFunc(list, func(a, b Receive) int { return cmp.Or(a.At.Compare(b.At), a.Number-b.Number) })
	// The message may have been released through another node.
	for i := 1; i < len(list); i++ {
		if r := &list[i-1]; list[i].At.Before(r.Until) {
			r.Until = list[i].At
			r.End = Released
		}
	}
	return list
}

// Release notes that an operator has ended the receive of a message that has this number.
func (l *Log) Release(message engine.MessageID, number int) {
	if l == nil {
		return
	}
	now := l.clock.Now().UnixMilli()
	l.receives.scan(func(r *receive, _ unique.Handle[Who]) {
		if r.message == message && int(r.number) == number && r.until > now {
			r.until = now
			r.end = Released
		}
	})
}

// FailedWithOneConsumer reports whether all known receives from queue that ended without a delete
// since the given time belong to exactly one caller.
func (l *Log) FailedWithOneConsumer(queue engine.QueueID, since time.Time) bool {
	if l == nil {
		return false
	}
	from := since.UnixMilli()
	now := l.clock.Now().UnixMilli()
	var last unique.Handle[Who]
	changes := 0
	l.receives.scan(func(r *receive, who unique.Handle[Who]) {
		if r.queue == queue && r.until >= from && r.until <= now && who != last {
			last = who
			changes++
		}
	})
	return changes == 1
}
