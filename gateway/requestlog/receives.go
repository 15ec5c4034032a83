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

// MaxReceives limits the number of retained receives. A receive is removed when its message is deleted in
// time.
const MaxReceives = 100_000

// End is the outcome of a receive.
type End uint8

// These are the possible outcomes of a receive.
const (
	// InFlight means that the message is still in flight, as far as this node knows.
	InFlight End = iota
	// TimedOut means that the visibility timeout expired.
	TimedOut
	// Released means that the consumer set the visibility timeout to zero, or an operator released the
	// message.
	Released
	// DeletedLate means that the delete arrived after the visibility timeout expired.
	DeletedLate
)

// Receive is one delivery of a message.
type Receive struct {
	Who
	Queue engine.QueueID
	// Number counts the message's receives in all queues, this one included.
	Number int
	// Until is the deadline, or when the message was released.
	At    time.Time
	Until time.Time
	End   End
}

// receive is the stored form of a [Receive]. Times are in Unix milliseconds.
type receive struct {
	message engine.MessageID
	queue   engine.QueueID
	// ref is a hash of the delivery's reference, so it cannot be turned into a receipt handle.
	ref    uint64
	at     int64
	until  int64
	number int32
	prev   int32
	next   int32
	end    End
}

const blockSize = 1024

// block is the unit in which rows are allocated. Its pointers come first, so that the garbage collector
// can skip the rest.
type block struct {
	who  [blockSize]unique.Handle[Who]
	rows [blockSize]receive
}

// receives is a circular linked list, oldest first, whose head is row 0. Deleting a message frees its row,
// so healthy traffic does not evict the records of failures.
type receives struct {
	mu     sync.Mutex
	seed   maphash.Seed
	blocks []*block
	byRef  map[uint64]int32
	// used is the highest row ever allocated. free is the head of the free list.
	used int32
	free int32
}

func (rs *receives) row(i int32) *receive { return &rs.blocks[i/blockSize].rows[i%blockSize] }

func (rs *receives) add(queue engine.QueueID, who unique.Handle[Who], now int64, d *engine.Delivery) {
	ref := maphash.String(rs.seed, string(d.Ref))
	rs.mu.Lock()
	defer rs.mu.Unlock()

	if i, repeated := rs.byRef[ref]; repeated { // a retry with the same receive attempt ID
		rs.remove(i)
	} else if len(rs.byRef) == MaxReceives {
		rs.remove(rs.row(0).next)
	}

	i := rs.allocateRow()
	head := rs.row(0)
	*rs.row(i) = receive{
		message: d.ID,
		queue:   queue,
		ref:     ref,
		number:  int32(d.Receives),
		prev:    head.prev,
		at:      min(now, d.Deadline.UnixMilli()),
		until:   d.Deadline.UnixMilli(),
	}
	rs.row(head.prev).next = i
	head.prev = i
	rs.blocks[i/blockSize].who[i%blockSize] = who
	rs.byRef[ref] = i
}

// allocateRow returns the index of an unused row in the table of recorded receives. It reuses a freed row
// if possible, and otherwise grows the table.
func (rs *receives) allocateRow() int32 {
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

// update calls change on the recorded receive for ref, if there is one. It removes the record if change
// returns false.
func (rs *receives) update(ref engine.Ref, change func(*receive) (stays bool)) {
	hash := maphash.String(rs.seed, string(ref))
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if i, ok := rs.byRef[hash]; ok && !change(rs.row(i)) {
		rs.remove(i)
	}
}

// scan calls visit for every recorded receive in no particular order, locking one block at a time. Reads
// are rare, so scanning is cheaper than maintaining a second index.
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

// Receives returns the recorded receives of a message, oldest first, including receives from before it was
// dead-lettered. Their numbers have gaps where this node has no record. It returns nil if l is nil.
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
		if end == InFlight && r.until <= now {
			end = TimedOut
		}
		list = append(list, Receive{
			Who:    who.Value(),
			Queue:  r.queue,
			Number: int(r.number),
			At:     timeOf(r.at),
			Until:  timeOf(r.until),
			End:    end,
		})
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

// MessagesDeletedLate returns the messages that have a recorded receive with the end [DeletedLate]. It returns nil if l is nil.
func (l *Log) MessagesDeletedLate() map[engine.MessageID]bool {
	if l == nil {
		return nil
	}

	messages := map[engine.MessageID]bool{}
	l.receives.scan(func(r *receive, _ unique.Handle[Who]) {
		if r.end == DeletedLate {
			messages[r.message] = true
		}
	})
	return messages
}

// Release records that an operator released an in-flight message. number is the message's receive count.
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
