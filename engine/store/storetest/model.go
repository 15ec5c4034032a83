package storetest

import (
	"context"
	"crypto/rand"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"queues/engine"
)

// Model is the in-memory reference implementation of [engine.Store]. It is as simple as the contract
// allows: it has one lock and one list of messages per queue, and every call scans that whole list.
type Model struct {
	data   *modelData
	clock  engine.Clock
	closed bool

	// rank, if set, orders messages and groups where the contract leaves the order unspecified. The
	// randomized test sets it to follow the store under test: it is negative for messages that the store
	// dead-lettered, and rankedLast for messages that the store did not return.
	rank func(*modelMessage) int
	// returnedLast: frequently returned messages rank behind those of noisy
	// groups. Otherwise noisy groups rank last.
	returnedLast bool
	// anyOrder makes rank alone decide the order of a standard queue, as if each message had its own
	// partition.
	anyOrder bool
	// moveProgress, if set, returns how many messages a move task should have moved, and whether it may finish.
	moveProgress func(engine.MoveID) (moved int64, ends bool)
}

var _ engine.Store = (*Model)(nil)

// rankedLast is the rank of a message that the store under test did not return.
const rankedLast = math.MaxInt

// Follow makes the model's next receives prefer the given bodies, in their order, wherever the contract leaves
// the order unspecified. Bodies must be unique.
func (m *Model) Follow(bodies []string) {
	m.rank = func(msg *modelMessage) int {
		if i := slices.Index(bodies, msg.Body); i >= 0 {
			return i
		}
		return rankedLast
	}
}

// modelData is the data that all nodes of a model share, and that survives a restart. Callers of its methods
// must hold mu.
type modelData struct {
	mu         sync.Mutex
	secret     [32]byte
	latest     time.Time
	queues     map[engine.QueueID]*modelQueue
	deleted    map[engine.QueueName]time.Time
	refs       map[engine.Ref]modelRef
	deliveries uint64
	arrivals   uint64
	// moves are the move tasks, the oldest first.
	moves []*modelMove
	// bodies are the uploads and the large bodies, until they are swept.
	bodies map[engine.BodyID]*modelBody

	records  map[recordName]engine.Record
	versions int64
	leases   map[string]modelLease
	// revision counts changes. changed holds the last revision of each queue, including deleted queues.
	// The next change closes the channels in waiting.
	revision int
	changed  map[engine.QueueID]int
	waiting  []chan struct{}
	// reports holds the report callback of each open node.
	reports map[*Model]engine.ReportFunc
}

type modelQueue struct {
	*engine.Queue
	// messages are in the order they were sent.
	messages []*modelMessage
	sequence uint64
	purged   time.Time
	// stats are as of the last commit, and the uncommitted fields hold the totals of the call in progress.
	stats               engine.QueueStats
	uncommitted         engine.Totals
	uncommittedLifetime engine.LifetimeTotals
	marks               engine.Marks
	// oldestRemoved is the earliest send time of the messages that the call in progress has removed.
	oldestRemoved time.Time
	// deadLetters is nil unless the call in progress has moved messages that were received too often.
	deadLetters *engine.DeadLetters
	// points holds the queue's per-minute statistics.
	points []engine.Point
	// missing lists the messages that the gaps in stats count.
	missing []missingMessage
	// trimmedUnordered is true once the trimming of an archive has ended among messages whose order is unspecified.
	trimmedUnordered bool

	// groups, turns and orderedAt track the order in which a FIFO queue serves its groups.
	groups    map[string]*modelGroup
	turns     uint64
	orderedAt time.Time
	// sends holds a FIFO queue's deduplication entries.
	sends map[string]modelSend
	// untrusted is true while nothing expires.
	untrusted bool
	// keepsEarlier is true while the queue has a message from before the reduction in EarlierRetention. Only the start
	// of a call ends it.
	keepsEarlier bool
	// deadLettersPending is true while receives have left messages that must become dead
	// letters.
	deadLettersPending bool
	// attempts are the receives of a FIFO queue that can be repeated.
	attempts map[string]modelAttempt
}

// place is where a message is in its life.
type place uint8

const (
	visible place = iota
	delayed
	inFlight
)

type modelMessage struct {
	engine.Message
	sequence uint64
	size     int64
	sent     time.Time
	arrived  time.Time
	// sentShown is shown in place of sent, unless it is zero.
	sentShown time.Time
	place     place
	// due is the end of the delay or the deadline; it stays when that is over.
	due time.Time
	// receives counts the receives in all queues, and receivesHere only in this queue.
	receives     int
	receivesHere int
	// first and last are the times of the first and the last receive.
	first time.Time
	last  time.Time
	// before is the previous value of last.
	before time.Time
	// delivery is the number of the last receive; zero when there is none or
	// it was released. ref is its reference.
	delivery uint64
	ref      engine.Ref
	// touched: the deadline was changed since the last receive.
	touched bool
	// wasUnreadable is true if a receive was unable to read the message's key since its last delivery.
	wasUnreadable bool
	// arrival numbers the message's arrival in the queue, among all arrivals.
	arrival uint64
	// source is the queue whose redrive brought it here.
	source engine.QueueName
	// isPulled is true if the message came from an upstream, directly or as a dead letter of another queue.
	isPulled bool
	// lastError is what the last edit has set, here or before a redrive.
	lastError string
	// batch identifies dead letters that arrived together in unspecified order. It is the first of their
	// sequence numbers, or zero.
	batch uint64
}

type modelRef struct {
	queue    engine.QueueID
	message  engine.MessageID
	arrival  uint64
	delivery uint64
}

// NewModel makes an empty store. The report function may be nil.
func NewModel(clock engine.Clock, report engine.ReportFunc) *Model {
	w := &modelData{
		queues:  make(map[engine.QueueID]*modelQueue),
		deleted: make(map[engine.QueueName]time.Time),
		refs:    make(map[engine.Ref]modelRef),
		bodies:  make(map[engine.BodyID]*modelBody),
		records: make(map[recordName]engine.Record),
		leases:  make(map[string]modelLease),
		changed: make(map[engine.QueueID]int),
		reports: make(map[*Model]engine.ReportFunc),
	}
	_, _ = rand.Read(w.secret[:])
	return (&Model{data: w}).Node(clock, report)
}

// Node returns another store that shares the model's data. Calling it after Close simulates a restart.
func (m *Model) Node(clock engine.Clock, report engine.ReportFunc) *Model {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	node := &Model{data: m.data, clock: clock}
	m.data.reports[node] = report
	return node
}

// fail returns an error with the given code.
func fail(code engine.Code, text string) error {
	return &engine.Error{Code: code, Text: text}
}

// begin returns the time of a call, or the error that rejects it. The lock must
// be held.
func (m *Model) begin(ctx context.Context) (time.Time, error) {
	if m.closed {
		return time.Time{}, fail(engine.Closed, "the store is closed")
	}
	if err := ctx.Err(); err != nil {
		return time.Time{}, err
	}
	if now := m.clock.Now(); now.After(m.data.latest) {
		m.data.latest = now
	}
	return m.data.latest, nil
}

// queue returns a queue and the time of the call, or the error that rejects the call. The lock must be
// held.
func (m *Model) queue(ctx context.Context, id engine.QueueID) (*modelQueue, time.Time, error) {
	now, err := m.begin(ctx)
	if err != nil {
		return nil, now, err
	}
	q := m.data.queues[id]
	if q == nil {
		return nil, now, fail(engine.QueueNotFound, "the queue does not exist")
	}
	return q, now, nil
}

// commit finishes a call, given one report for each queue that the call touched. It updates the statistics
// of those queues, and delivers the non-empty reports to all nodes.
func (d *modelData) commit(all ...engine.Report) {
	var said []engine.Report
	for _, r := range all {
		if q := d.queues[r.Queue]; q != nil {
			d.record(q)
			r.DeadLetters = q.deadLetters
			q.deadLetters = nil
		}
		if r.Ready > 0 || !r.Due.IsZero() || r.Deleted || r.DeadLetters != nil {
			said = append(said, r)
		}
	}

	if len(said) == 0 {
		return
	}
	for _, report := range d.reports {
		if report != nil {
			report(slices.Clone(said))
		}
	}
}

// expired reports whether the message has expired. It is false if the clock was
// untrusted when the queue was last settled.
func (q *modelQueue) expired(msg *modelMessage, now time.Time) bool {
	return !q.untrusted && !now.Before(msg.sent.Add(q.period()))
}

// period returns the retention period that applies to all of the queue's messages.
func (q *modelQueue) period() time.Duration {
	if q.keepsEarlier {
		return max(q.Retention, q.EarlierRetention.Period)
	}
	return q.Retention
}

// isFromBeforeReduction reports whether a message was sent under the queue's earlier retention period.
func (q *modelQueue) isFromBeforeReduction(msg *modelMessage) bool {
	return !msg.sent.After(q.EarlierRetention.Until)
}

// expires returns the earliest time at which a message expires if no message is removed.
func (q *modelQueue) expires(msg *modelMessage) time.Time {
	at := msg.sent.Add(q.Retention)
	if q.period() == q.Retention {
		return at
	}
	if q.isFromBeforeReduction(msg) {
		return msg.sent.Add(q.period())
	}

	oldest := slices.MinFunc(q.messages, func(a, b *modelMessage) int { return a.sent.Compare(b.sent) })
	if first := oldest.sent.Add(q.period()); first.After(at) {
		return first
	}
	return at
}

// find returns the unexpired message with the given arrival number, or nil.
func (q *modelQueue) find(arrival uint64, now time.Time) *modelMessage {
	for _, msg := range q.messages {
		if msg.arrival == arrival && !q.expired(msg, now) {
			return msg
		}
	}
	return nil
}

// settle makes due messages visible and, if the clock is trusted, removes expired messages. It returns the
// number of messages that became visible plus the number of in-flight messages that expired.
func (m *Model) settle(q *modelQueue, now time.Time) int {
	ready := 0
	q.untrusted = !m.clock.Trusted()
	q.keepsEarlier = slices.ContainsFunc(q.messages, func(msg *modelMessage) bool {
		return q.isFromBeforeReduction(msg) && (q.untrusted || now.Before(msg.sent.Add(q.EarlierRetention.Period)))
	})

	var kept []*modelMessage
	for _, msg := range q.messages {
		if q.expired(msg, now) {
			if msg.place == inFlight {
				ready++
			}
			q.uncommitted.Expired++
			q.recordDeparture(engine.GapExpired, msg)
			q.oldestRemoved = earlier(q.oldestRemoved, msg.sent)
			continue
		}

		if q.Kind == engine.FIFO {
			q.applyDelay(msg, now)
		}
		if msg.place != visible && !now.Before(msg.due) {
			if msg.place == inFlight {
				q.countReturn(msg)
			}
			msg.place = visible
			ready++
		}
		kept = append(kept, msg)
	}

	q.messages = kept
	if q.Kind == engine.FIFO {
		q.reorderAfterTime(now)
	}
	return ready
}

// settleAndReport settles a queue and returns its report. If a FIFO queue may have
// gained receivable messages, the report counts all that are receivable.
func (m *Model) settleAndReport(q *modelQueue, now time.Time) engine.Report {
	kept := len(q.messages)
	ready := m.settle(q, now)
	if q.Kind == engine.FIFO && (ready > 0 || len(q.messages) < kept) {
		ready = len(q.receivableInOrder(nil, now))
	}
	return engine.Report{Queue: q.ID, Ready: ready}
}

// nextDue returns the earliest time at which an in-flight or delayed message falls
// due, zero for none.
func (q *modelQueue) nextDue(now time.Time) time.Time {
	var at time.Time
	for _, msg := range q.messages {
		if msg.place != visible && !q.expired(msg, now) {
			at = earlier(at, msg.due)
		}
	}
	return at
}

// earlier returns the earlier of two times, where zero is no time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// copyQueue returns a copy that shares nothing with q.
func copyQueue(q *engine.Queue) *engine.Queue {
	c := *q
	c.Settings = q.Settings.Clone()
	c.Tags = maps.Clone(q.Tags)
	return &c
}

// Sweep applies expirations and timeouts in every queue, moves pending dead letters, and deletes unused
// chunks.
func (m *Model) Sweep(ctx context.Context) (engine.SweepResult, error) {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()

	now, err := m.begin(ctx)
	if err != nil {
		return engine.SweepResult{}, err
	}

	var result engine.SweepResult
	for _, q := range m.data.queues {
		report := m.settleAndReport(q, now)
		m.trim(q, &report, now)
		m.data.commit(report)
		result.More = m.movePendingDeadLetters(q, now) || result.More
		result.Next = earlier(result.Next, q.nextDue(now))
		for _, msg := range q.messages {
			if !q.expired(msg, now) {
				result.Next = earlier(result.Next, q.expires(msg))
			}
		}
	}

	result.Next = earlier(result.Next, m.data.sweepBodies(now))
	return result, nil
}

// Secret returns the 32 bytes made with the model.
func (m *Model) Secret() [32]byte { return m.data.secret }

// Health is nil until the model is closed.
func (m *Model) Health(ctx context.Context) error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	_, err := m.begin(ctx)
	return err
}

// Close makes every later call fail with Closed.
func (m *Model) Close() error {
	m.data.mu.Lock()
	defer m.data.mu.Unlock()
	m.closed = true
	delete(m.data.reports, m)
	return nil
}
