package sqlite

import (
	"container/heap"
	"math"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

const (
	removeStateSQL = `DELETE FROM queue_state WHERE number = ?`
	putStatesSQL   = `REPLACE INTO queue_state (number, epoch, cursor, cut, fresh, delayed, in_flight, again, late, moved, fair_groups,
		revision, bytes, ledger) VALUES `
	putStateParams = `(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`
)

// class is the state under which a message is counted. All but fresh are the
// values of deliveries.state.
type class int64

const (
	// fresh: it was sent without a delay and never received, and has no delivery row.
	fresh class = iota
	// delayed: its delay has not ended.
	delayed
	// inFlight: it was received and is hidden.
	inFlight
	// again: it is visible again and keeps its place.
	again
	// late: it is visible again after more than keptReturns receives, so others
	// come first.
	late
	classes
	// absent is the class of a message that is not there, or not any more.
	absent = classes
)

// keptReturns is how often a message can return without losing its place.
const keptReturns = 2

// never is a time that does not come.
const never = math.MaxInt64

// queue is the writer's view of one queue: what all kinds have in common.
type queue struct {
	number   int64
	snapshot *engine.Queue
	// fifo is the same queue as a FIFO queue, nil for a standard one.
	fifo *fifo
	// purged is when the queue was last purged, zero for never.
	purged int64

	// The stored state. The rows of a queue are found by its epoch, which a purge
	// changes.
	epoch int64
	// cursor: every fresh message up to here has a delivery row or is gone.
	cursor int64
	// watermark: every message up to here has expired, whether or not its rows are
	// still there. It never passes the cursor.
	watermark int64
	// count counts the rows that are there, expired ones included.
	count [classes]int64
	// moved is how many of them have a row in moved: they come from another queue.
	moved int64
	// groups is how many message groups of a standard queue have rows.
	groups int64
	// bytes is the size of the rows that count counts.
	bytes int64
	// ledger is a codec.Ledger. It stays packed, which takes a quarter of the memory.
	ledger []byte
	// lastMinute is the newest of the queue's rows in minutes, zero for none.
	lastMinute int64

	// nextDue is a lower bound on the next deadline of a delayed or in-flight
	// message, and nextExpiry on the next expiry. Zero forces a lookup.
	nextDue, nextExpiry int64
	// The flags stand together, so that they share a word.
	deleted bool
	// unknown is true when the stored state must be read before it is used: a
	// transaction that changed it has failed.
	unknown bool
	// expired is true while there may be rows up to the watermark.
	expired bool
	// aside is true while messages or groups may be set aside: see aside.go.
	aside bool
	// deadLetters is true while skipped dead letters remain to be moved.
	// deadLettersAt is when the sweeper last worked on them.
	deadLetters   bool
	deadLettersAt int64

	// effect is nil unless the current transaction changes the queue.
	effect *effect

	// at and index are the queue's place in the agenda; index is -1 outside.
	at    int64
	index int
}

func newQueue(number int64, snapshot *engine.Queue) *queue {
	q := &queue{number: number, epoch: number, snapshot: snapshot, index: -1}
	if snapshot.Kind == engine.FIFO {
		q.fifo = &fifo{queue: q}
	}
	return q
}

// kind is the behaviour that differs between kinds of queue. There are three:
// [standard], [fair] and [fifo].
type kind interface {
	// catchUp applies time-driven changes before a call changes anything.
	catchUp(t *tx) error
	// send stores messages in their order and records the results in sent.
	send(t *tx, messages []packedMessage, sent []engine.Sent) error
	// receive claims visible messages and notes in c what is left.
	receive(t *tx, p engine.ReceiveParams, c *claim) error
	// promote makes messages visible whose deadline or delay is over, at most limit.
	// While more are due, nextDue stays in the past.
	promote(t *tx, limit int64) (promoted int64, err error)
	// removeExpiredRows removes rows up to the watermark, at most limit.
	removeExpiredRows(t *tx, limit int64) (removed int64, err error)
	// reclass must be called when a single message changes its class, or leaves:
	// then to is absent. It updates the counts and the group. The group may be zero
	// on a FIFO queue, which looks it up.
	reclass(t *tx, id, group int64, from, to class) error
	// unreceive changes a delivery row as if its last receive had not happened. It
	// returns the class that the message then has.
	unreceive(t *tx, id int64, d deliveryRow) (class, error)
	// copyIn stores a message of another queue under a new id and in the same group.
	// With new meta it counts as just sent; without, it is a dead letter and visible
	// at once.
	copyIn(t *tx, from candidate, meta any) (id int64, err error)
	// bringBack returns to their places up to limit messages or groups that were set
	// aside under a key, and have at least so many receives.
	bringBack(t *tx, key, receives, limit int64) (n int64, err error)
	// redrive moves the dead letters that receives have skipped.
	redrive(t *tx) error
	// moveSome moves up to n messages for a move task, and ends the task when none are
	// left.
	moveSome(t *tx, m *moveTask, n int64) error
}

// kind returns the queue as the kind that it is now: a standard queue is fair as long
// as it has messages with a group.
func (q *queue) kind() kind {
	switch {
	case q.fifo != nil:
		return q.fifo
	case q.groups > 0:
		return fair{standard{q}}
	}
	return standard{q}
}

// setState takes the stored state from a row, from its column i on.
func (q *queue) setState(r sqlitedb.Row, i int) {
	q.epoch = r.Int(i)
	q.cursor = r.Int(i + 1)
	q.watermark = r.Int(i + 2)
	for c := range q.count {
		q.count[c] = r.Int(i + 3 + c)
	}
	q.moved = r.Int(i + 3 + int(classes))
	q.groups = r.Int(i + 4 + int(classes))
}

// visible is how many messages can be received, expired ones whose rows are
// still there included.
func (q *queue) visible() int64 { return q.count[fresh] + q.count[again] + q.count[late] }

// rows is how many messages have rows.
func (q *queue) rows() int64 { return q.visible() + q.count[inFlight] + q.count[delayed] }

// grouped reports whether messages may have a group, which makes removal more
// expensive.
func (q *queue) grouped() bool { return q.fifo != nil || q.groups > 0 }

// forget resets the cached hints, so that they are looked up again.
func (q *queue) forget() {
	q.nextDue = never
	q.nextExpiry = never
	q.expired = false
	q.deadLetters = false
	q.aside = q.count[again] > 0 || q.fifo != nil && q.count[fresh] > 0
	if q.fifo != nil {
		*q.fifo = fifo{queue: q, receding: q.snapshot.Delay > 0 && q.rows() > 0}
	}
	if q.count[delayed]+q.count[inFlight] > 0 {
		q.nextDue = 0
	}
	if q.rows() > 0 {
		q.nextExpiry = 0
		q.expired = q.watermark > 0
	}
}

// wake returns when the sweeper should look at the queue.
func (q *queue) wake() int64 {
	if q.expired || q.fifo != nil && q.fifo.receding {
		return 0
	}
	if q.deadLetters {
		return min(q.deadLettersAt, q.nextDue, q.nextExpiry, q.minutesEnd())
	}
	return min(q.nextDue, q.nextExpiry, q.minutesEnd())
}

// returned is the class of a message that becomes visible again after a number of
// receives. On a FIFO queue nothing loses its place.
func (q *queue) returned(receives int64) class {
	if receives > keptReturns && q.fifo == nil {
		return late
	}
	return again
}

// hiddenFor returns how long a receive hides its messages, in milliseconds.
func (q *queue) hiddenFor(p engine.ReceiveParams) int64 {
	if p.Visibility != nil {
		return spanMS(*p.Visibility)
	}
	return spanMS(q.snapshot.VisibilityTimeout)
}

// lagging reports, after expire, whether there may be rows of outlived
// messages.
func (q *queue) lagging(t *tx) bool {
	return t.expiry && q.moved > 0 && q.nextExpiry <= t.now
}

// room returns how many messages a receive may take.
func (q *queue) room(p engine.ReceiveParams) int64 {
	if p.InFlightLimit <= 0 {
		return int64(p.Max)
	}
	return min(int64(p.Max), max(0, p.InFlightLimit-q.count[inFlight]))
}

// full reports whether as many messages are in flight as the caller allows.
func (q *queue) full(p engine.ReceiveParams) bool {
	return p.InFlightLimit > 0 && q.count[inFlight] >= p.InFlightLimit
}

// afterReceive returns when a receive that waits should look again.
func (q *queue) afterReceive(t *tx) int64 {
	if q.count[delayed]+q.count[inFlight] == 0 {
		q.nextDue = never
	}
	return max(q.nextDue, t.now+1)
}

// agenda is a heap of queues by when the sweeper should look at them. Queues without
// background work are not in it.
type agenda struct{ queues []*queue }

// update reschedules a queue according to its state.
func (a *agenda) update(q *queue) {
	if q.deleted {
		a.set(q, never)
	} else {
		a.set(q, q.wake())
	}
}

// set schedules a queue, or removes it if at is never.
func (a *agenda) set(q *queue, at int64) {
	switch {
	case at == never && q.index >= 0:
		heap.Remove(a, q.index)
	case at == never:
	case q.index < 0:
		q.at = at
		heap.Push(a, q)
	case q.at != at:
		q.at = at
		heap.Fix(a, q.index)
	}
}

// first returns the queue to look at next, nil for none.
func (a *agenda) first() *queue {
	if len(a.queues) == 0 {
		return nil
	}
	return a.queues[0]
}

// Len is part of heap.Interface, as are Less, Swap, Push and Pop.
func (a *agenda) Len() int { return len(a.queues) }

// Less orders by time.
func (a *agenda) Less(i, j int) bool { return a.queues[i].at < a.queues[j].at }

// Swap also updates the queues' indexes.
func (a *agenda) Swap(i, j int) {
	a.queues[i], a.queues[j] = a.queues[j], a.queues[i]
	a.queues[i].index = i
	a.queues[j].index = j
}

// Push adds a queue at the end.
func (a *agenda) Push(x any) {
	q := x.(*queue)
	q.index = len(a.queues)
	a.queues = append(a.queues, q)
}

// Pop takes the last queue.
func (a *agenda) Pop() any {
	n := len(a.queues) - 1
	q := a.queues[n]
	a.queues[n] = nil
	a.queues = a.queues[:n]
	q.index = -1
	return q
}

// fromMS and toMS convert between the database's time and the engine's.
func fromMS(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

func toMS(t time.Time) int64 { return t.UnixMilli() }

// spanMS returns a span in milliseconds, rounded up: a message is never visible
// too early.
func spanMS(d time.Duration) int64 {
	if d <= 0 {
		return 0
	}
	ms := d.Milliseconds()
	if time.Duration(ms)*time.Millisecond < d {
		ms++
	}
	return ms
}
