// Package check verifies that the rows of a store agree with each other and with the queue
// rules. A driver scans its tables in one snapshot and passes the rows to a [Checker]. Memory
// grows with the queues and the large bodies, not with messages or groups.
package check

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// ErrCorruptQueue is wrapped by a finding that affects only one queue and can be fixed by deleting that
// queue.
var ErrCorruptQueue = errors.New("corrupt queue state")

// maxFindings bounds how often one rule is reported.
const maxFindings = 10

// Checker finds inconsistencies in a store. Pass it all garbage epochs, then all queues, then all states,
// and then the other rows. Call [Checker.Findings] last.
type Checker struct {
	lastNumber int64
	byNumber   map[rules.Number]*queue
	byEpoch    map[rules.Epoch]*queue
	garbage    map[rules.Epoch]bool
	bodies     map[engine.BodyID]*body
	group      groupTally

	findings []error
	broken   map[string]int
	// violations counts the calls of Report.
	violations int
	corrupt    engine.CorruptMessagesError
}

// queue holds the stored and the recomputed state of one partition.
type queue struct {
	engine.Queue
	name     string
	index    int
	revision int64
	// corrupt is true if its state cannot be read.
	corrupt bool
	// stored is nil until a state has been read. counted is the state recomputed from the rows.
	stored  *rules.State
	counted rules.State
	parked  map[rules.Parking]rules.Extent
	// arrived is the time of arrival of the last message seen.
	arrived rules.Time
}

func (q *queue) fifo() bool { return q.Kind == engine.FIFO }

// New returns an empty consistency checker for a store's rows. lastNumber is the highest value that the
// store has allocated from its counter for queue numbers and epochs.
func New(lastNumber int64) *Checker {
	return &Checker{
		lastNumber: lastNumber,
		byNumber:   map[rules.Number]*queue{},
		byEpoch:    map[rules.Epoch]*queue{},
		garbage:    map[rules.Epoch]bool{},
		bodies:     map[engine.BodyID]*body{},
		broken:     map[string]int{},
	}
}

// Report records a violation of a rule. format and args describe where it occurred. Drivers call Report
// for rules that are specific to their own tables.
func (c *Checker) Report(rule, format string, args ...any) {
	c.violations++
	c.broken[rule]++
	if c.broken[rule] <= maxFindings {
		c.findings = append(c.findings, fmt.Errorf("%s: %s", rule, fmt.Sprintf(format, args...)))
	}
}

// Violations returns how many violations have been reported so far.
func (c *Checker) Violations() int { return c.violations }

// Corrupt returns the messages and the queue settings that have changed, or nil if there are none. They are not among
// the [Checker.Findings], because they do not affect the rest of the store.
func (c *Checker) Corrupt() *engine.CorruptMessagesError {
	if len(c.corrupt.Messages)+len(c.corrupt.Settings) == 0 {
		return nil
	}
	return &c.corrupt
}

// Garbage records that an epoch belongs to a purged or deleted queue, so that its remaining rows are not
// reported as violations.
func (c *Checker) Garbage(epoch rules.Epoch) { c.garbage[epoch] = true }

// Queue registers and checks the catalog row of a queue. decodeErr is the error from decoding the row, if
// any.
func (c *Checker) Queue(number rules.Number, revision int64, settings *engine.Queue, decodeErr error) {
	name := settings.Name
	for index := range settings.Partitions() {
		c.addPartition(number.Partition(index), revision, settings)
	}
	if settings.Damage != engine.NoDamage {
		c.corrupt.Settings = append(c.corrupt.Settings, name)
	}

	q := c.byNumber[number]
	partitionedFIFO := q.fifo() && q.Partitions() > 1
	switch {
	case decodeErr != nil || q.Kind > engine.FIFO || partitionedFIFO:
		c.Report("corrupt queue settings", "queue %s", q.name)
	case slices.Contains([]string{q.Slug, name.Account, name.Region, name.Name}, ""):
		c.Report("a queue without a name", "number %d", number)
	}
}

func (c *Checker) addPartition(number rules.Number, revision int64, settings *engine.Queue) {
	c.byNumber[number] = &queue{
		Queue:    *settings,
		name:     settings.Name.Account + "/" + settings.Name.Region + "/" + settings.Name.Name,
		index:    number.Index(),
		revision: revision,
		counted:  rules.NewState(0, 0, 0),
		parked:   map[rules.Parking]rules.Extent{},
	}
}

// StateRow is the stored row of a queue state. Epoch, Committed and Bytes duplicate values encoded in
// Data.
type StateRow struct {
	Queue     rules.Number
	Epoch     rules.Epoch
	Committed rules.Time
	Bytes     int64
	Data      []byte
}

// State registers and checks a queue's state row. It returns the decoded state, or nil if the row is
// corrupt or belongs to no queue.
func (c *Checker) State(row StateRow) *rules.State {
	// Damaged settings do not say how many partitions the queue has.
	if first := c.byNumber[row.Queue.Queue()]; first != nil && first.Damage != engine.NoDamage && c.byNumber[row.Queue] == nil {
		c.addPartition(row.Queue, first.revision, &first.Queue)
	}

	q := c.byNumber[row.Queue]
	st, err := rules.DecodeState(row.Data)
	switch {
	case q == nil:
		c.Report("a state without a queue", "number %d", row.Queue)
		return nil
	case err != nil:
		// The queue's other rows cannot be checked without a state, so they are treated as garbage.
		q.corrupt = true
		c.garbage[row.Epoch] = true
		c.findings = append(c.findings, fmt.Errorf("%w: queue %s", ErrCorruptQueue, q.name))
		return nil
	case q.stored != nil:
		c.Report("a queue with several states", "queue %s", q.name)
	case st.Epoch != row.Epoch || st.Committed != row.Committed || st.Bytes != row.Bytes:
		c.Report("a state that differs from its columns", "queue %s", q.name)
	case c.byEpoch[st.Epoch] != nil || c.garbage[st.Epoch]:
		c.Report("an epoch used twice", "queue %s, epoch %d", q.name, st.Epoch)
	case st.Revision != q.revision:
		c.Report("state revision differs from the queue's revision", "queue %s has revision %d, its state %d", q.name, q.revision, st.Revision)
	case max(int64(row.Queue.Queue()), int64(st.Epoch), q.revision) > c.lastNumber:
		c.Report("number exceeds the last allocated number", "queue %s", q.name)
	}

	q.stored = &st
	c.byEpoch[st.Epoch] = q
	return &st
}

// Owner returns the kind and state of the queue that owns an epoch. The state is nil if no queue owns it.
func (c *Checker) Owner(epoch rules.Epoch) (engine.Kind, *rules.State) {
	if q := c.byEpoch[epoch]; q != nil {
		return q.Kind, q.stored
	}
	return engine.Standard, nil
}

// Sweep registers and checks the row that schedules a queue's next sweep.
func (c *Checker) Sweep(number rules.Number, at rules.Time) {
	q := c.byNumber[number]
	switch {
	case q == nil:
		c.Report("a sweep without a queue", "number %d", number)
	case q.counted.SweepAt != rules.Never:
		c.Report("a queue with several sweeps", "queue %s", q.name)
	default:
		q.counted.SweepAt = at
	}
}

// DedupEntry checks the row of a deduplication entry. It ignores entries of unknown epochs, which are deleted
// when they expire.
func (c *Checker) DedupEntry(epoch rules.Epoch, generation int64, m rules.DedupEntry) {
	q := c.byEpoch[epoch]
	if q == nil {
		return
	}
	brief := m.At >= 0 && m.Until <= m.At.Add(engine.MaxDedupWindow)
	timely := brief && m.At <= q.stored.Committed && slices.Contains(slices.Collect(m.Generations), generation)
	if !q.fifo() || !timely || len(m.Value) == 0 {
		c.Report("invalid deduplication entry", "queue %s, from %d to %d", q.name, m.At, m.Until)
	}
}

// Minute checks that a per-minute statistics row can be decoded.
func (c *Checker) Minute(number rules.Number, minute int64, stored []byte) {
	if m, err := codec.DecodeMinute(stored); err != nil || m.Number != minute {
		c.Report("corrupt per-minute statistics", "number %d, minute %d", number, minute)
	}
}

// Block checks that a block of a queue's history can be decoded.
func (c *Checker) Block(number rules.Number, b codec.Block) {
	if _, err := b.Unpack(nil); err != nil {
		c.Report("corrupt history block", "number %d, step %d, minute %d", number, b.Step, b.Start)
	}
}

// MoveTasks checks the stored move tasks of a source queue. active says whether the driver has scheduled a
// step for them.
func (c *Checker) MoveTasks(source rules.Number, stored []byte, active bool) {
	tasks, err := rules.DecodeMoveTasks(stored)
	q := c.byNumber[source]
	switch {
	case q == nil:
		c.Report("a move task without its source", "number %d", source)
	case err != nil || len(tasks) == 0:
		c.Report("move tasks that cannot be read", "queue %s", q.name)
	case active != (tasks.Active() != nil):
		c.Report("move task status contradicts its schedule", "queue %s", q.name)
	case len(tasks) > rules.KeptTasks || slices.ContainsFunc(tasks, isInvalidTask):
		c.Report("invalid move task", "queue %s", q.name)
	}
}

// isInvalidTask reports whether a move task has a negative number, or a status that contradicts its failure
// reason.
func isInvalidTask(t rules.MoveTask) bool {
	failed := t.Status == engine.MoveFailed
	hasReason := t.Failure != engine.NoFailure
	hasNegativeNumber := t.Moved < 0 || t.ToMove < 0 || t.Rate < 0
	return hasNegativeNumber || failed != hasReason
}

// Findings compares each queue's state with the totals of its rows, and returns every inconsistency found.
func (c *Checker) Findings() []error {
	c.finishGroup(rules.Group{})
	for _, number := range slices.Sorted(maps.Keys(c.byNumber)) {
		if q := c.byNumber[number]; !q.corrupt {
			c.compare(q)
		}
	}
	c.compareBodies()
	return c.findings
}

// compare reports the differences between a queue's stored state and the state recomputed from its rows.
func (c *Checker) compare(q *queue) {
	st := q.stored
	rows := &q.counted
	if st == nil {
		c.Report("a queue without a state", "queue %s", q.name)
		return
	}

	if st.Count != rows.Count {
		c.Report("counters that differ from the rows", "queue %s counts %v, has %v", q.name, st.Count, rows.Count)
	}
	if st.Bytes != rows.Bytes {
		c.Report("bytes that differ from the rows", "queue %s counts %d, has %d", q.name, st.Bytes, rows.Bytes)
	}
	// A message with a corrupt origin stays counted, even after its removal.
	if st.PulledBytes < rows.PulledBytes || st.PulledBytes > st.Bytes {
		c.Report("pulled bytes that differ from the rows", "queue %s counts %d, has %d", q.name, st.PulledBytes, rows.PulledBytes)
	}
	if st.Oldest > rows.Oldest {
		c.Report("message is older than the queue's recorded oldest message", "queue %s", q.name)
	}

	for kind, list := range st.Lists {
		if !covers(list, rows.Lists[kind]) {
			c.Report("a list that differs from the rows", "queue %s, list %d says %+v, is %+v", q.name, kind, list, rows.Lists[kind])
		}
	}
	if !maps.EqualFunc(maps.Collect(st.Parkings), q.parked, covers) {
		c.Report("parked messages that differ from the rows", "queue %s", q.name)
	}

	if st.SweepAt != rows.SweepAt {
		c.Report("a sweep that differs from the state", "queue %s", q.name)
	}
	// Damaged settings do not say for which retention period the sweep was scheduled.
	if needed := q.latestSweep(); st.SweepAt > needed && q.Damage == engine.NoDamage {
		c.Report("a sweep that is too late", "queue %s has %d, needs %d", q.name, st.SweepAt, needed)
	}
}

// covers reports whether the stored summary of a list agrees with the summary counted from its rows: the
// sizes are equal, and no row sorts below the stored lower bound.
func covers(stored, counted rules.Extent) bool {
	return stored.Size == counted.Size && (counted.Size == 0 || stored.Floor <= counted.Floor)
}

// latestSweep returns the latest time at which a sweep must look at the queue.
func (q *queue) latestSweep() rules.Time {
	st := q.stored
	if st.HasWork() {
		return st.Committed
	}

	at := rules.Time(rules.Never)
	if q.counted.Oldest != rules.Never {
		// Expiry may be put off for a minute.
		at = max(q.counted.Oldest.Add(q.RetentionWith(q.counted.Oldest.UTC())), st.Committed.Add(time.Minute))
	}
	if due := q.counted.Lists[rules.DueList]; due.Size > 0 {
		at = min(at, max(rules.Time(due.Floor), st.Committed))
	}
	return at
}
