package rules

import (
	"time"

	"queues/engine"
)

// Queue is one queue as a transaction sees it. Callers may read its exported fields.
type Queue struct {
	*engine.Queue
	Number Number
	State  State

	// stored is the state in the database.
	stored State
	rows   workingSet
	// commits counts the commits since the queue was loaded into memory. consumed is true if there has
	// been a receive since then.
	commits  int
	consumed bool
	pending
}

// pending holds a queue's per-transaction fields, which are reset after the commit.
type pending struct {
	// BytesElsewhere is the size of the other partitions, less the queue's exemption. It must be set before a send
	// that has a byte limit.
	BytesElsewhere int64
	// LastIDElsewhere is the highest ID known to be used in any partition, or zero. New IDs are higher.
	LastIDElsewhere ID

	tx *Tx
	// now is the time of the transaction in this queue. It is never before the last commit.
	now      Time
	expected expected
	// misplaced lists the groups whose position in the ready-group list may need updating.
	misplaced []*group
	claims    []*Claim
	bodies    map[engine.BodyID]BodyChange
	// firstLive caches an ID below which all messages have expired. It is zero until it is needed.
	firstLive ID
	// searchFrom is the ID at which the next receive resumes scanning during a mass expiry.
	searchFrom ID
	// moved counts the messages that have left for other queues.
	moved int
	// dependsOnCommits is true if a response depends on earlier commits; see [Queue.Changes].
	dependsOnCommits bool
	totals           engine.Totals
	marks            engine.Marks
	report           engine.Report
}

// New returns a queue that has none of its rows in memory.
func New(settings *engine.Queue, number Number, state State) *Queue {
	q := &Queue{Queue: settings, Number: number, State: state, stored: state}
	q.rows.state = &q.State
	q.rows.stored = &q.stored
	q.rows.fifo = q.fifo()
	q.rows.clear()
	return q
}

// Begin attaches the queue to a transaction. Call [Queue.Settle] before any operation on messages.
func (q *Queue) Begin(tx *Tx) {
	q.tx = tx
	q.now = max(tx.Now, q.State.Committed)
	q.rows.tx = tx
	q.rows.now = q.now
}

// Now returns the time of the transaction in this queue.
func (q *Queue) Now() Time { return q.now }

// Warm reports whether the queue has stayed cached for several commits. That suggests that other nodes
// seldom write to it, so reading ahead is worthwhile.
func (q *Queue) Warm() bool { return q.commits > 2 }

// Stored returns the queue's last committed state, without this transaction's changes. The caller must not
// modify the result.
func (q *Queue) Stored() *State { return &q.stored }

// HasTakenUpload reports whether a send in this transaction has consumed the upload of the given body.
func (q *Queue) HasTakenUpload(body engine.BodyID) bool { return q.bodies[body].Taken }

func (q *Queue) fifo() bool { return q.Kind == engine.FIFO }

// inFlight reports whether a message is in flight and its visibility timeout has not expired. Place alone
// can be out of date.
func (q *Queue) inFlight(m *Message) bool { return m.Place == InFlight && m.Due > q.now }

// find returns a message; nil if it is gone or has expired.
func (q *Queue) find(id ID) *Message {
	m := q.rows.message(id)
	if m == nil || q.retention().expired(m) {
		return nil
	}
	return m
}

// count adds a message to the counters for its place and group (n = 1) or subtracts it (n = -1), and marks
// the message as changed. It must be called before the lists change, because it may read the message's
// group.
func (q *Queue) count(m *Message, n int64) {
	q.State.Count[m.Place] += n
	q.rows.markChanged(m)
	if m.Group != (Key{}) {
		readyGroups{q}.count(m, n)
	}

	switch {
	case n > 0 && m.Place.Hidden():
		q.report.Due = engine.Earliest(q.report.Due, m.Due.UTC())
	case n > 0:
		q.report.Ready++
	case m.Place.Hidden():
		q.State.MoveFrom = min(q.State.MoveFrom, m.ID)
	}
}

// insert puts a new message at the end of the queue.
func (q *Queue) insert(m *Message, delay time.Duration) {
	m.ID = nextID(q)
	m.Arrived = q.now
	m.Size = int64(len(m.Meta) + len(m.Body) + m.SavedBytes)
	m.isNew = true
	switch {
	case delay > 0:
		m.Place = Delayed
		m.Due = q.now.Add(delay)
	case m.Group != Key{} && !q.fifo():
		m.Place = Ready
	}

	q.count(m, 1)
	q.rows.inAllLists((*list).add, m)
	put(&q.rows.messages, m.ID, m)
	q.rows.contentBytes += len(m.Meta) + len(m.Body) + len(m.lastError())

	q.State.Bytes += m.Bytes()
	q.State.PulledBytes += m.pulledBytes()
	q.State.Oldest = min(q.State.Oldest, m.Sent)
}

// remove takes a message out of the queue. It stays in memory until the commit, since reads
// still find its row.
func (q *Queue) remove(m *Message) {
	q.count(m, -1)
	q.rows.inAllLists((*list).remove, m)
	m.gone = true
	q.State.Bytes -= m.Bytes()
	// A corrupt origin no longer says that its message was pulled, and must not leave its bytes counted forever.
	q.State.PulledBytes = max(0, min(q.State.PulledBytes-m.pulledBytes(), q.State.Bytes))
	q.setOrphaned(m.Large, true)

	freesInFlightSlot := m.Place == InFlight
	mayFreeGroup := m.DataKey != 0 && q.fifo() // the group may have waited for that key
	if freesInFlightSlot || mayFreeGroup {
		q.report.Ready++
	}

	if q.State.Lists[AllList].Size == 0 {
		q.State.Oldest = Never
	}
}

// location is the part of a delivery that decides which list has its message.
type location struct {
	place  Place
	due    Time
	parked bool
}

// relocate changes a message's place, due time and parked flag, and updates the lists and counters to
// match.
func (q *Queue) relocate(m *Message, to location) {
	q.count(m, -1)
	q.rows.placeList(m).apply((*list).remove, m)
	m.Place = to.place
	m.Due = to.due
	m.Parked = to.parked
	q.count(m, 1)
	q.rows.placeList(m).apply((*list).add, m)
}

// makeVisible makes a message [Ready] or [Late]. The only late message of a queue begins a round.
func (q *Queue) makeVisible(m *Message) {
	place := VisiblePlace(q.Kind, m.Receives)
	if place == Late && q.State.Lists[LateList].Size == 0 {
		first := LateRound{Since: m.LastReceived}
		q.State.LateRounds = LateRounds{Quiet: first, Noisy: first}
	}
	q.relocate(m, location{place: place})
}

// endHiding makes a message visible. If the message was in flight, the statistics count it as returned,
// unless a delayed release has undone its only receive. A message that a filter left in the queue has not failed.
func (q *Queue) endHiding(m *Message) {
	switch {
	case m.Place == InFlight && m.Receives == 0:
		q.totals.Undone++
	case m.Place == InFlight:
		q.totals.Returned++
	}
	q.makeVisible(m)
}

// BodyChange says how a transaction changes the owner of a large body.
type BodyChange struct {
	// Taken means that a send has consumed the upload. Orphaned means that no message refers to the body
	// any more.
	Taken    bool
	Orphaned bool
}

// setOrphaned records whether a large body is left without a message and must be deleted. A move passes
// false to keep the body. It does nothing if l is nil.
func (p *pending) setOrphaned(l *engine.LargeBody, orphaned bool) {
	if l != nil {
		put(&p.bodies, l.ID, BodyChange{Taken: p.bodies[l.ID].Taken, Orphaned: orphaned})
	}
}
