// Package audit verifies that the tables of the PostgreSQL store agree with each other.
// It reads each table from end to end. Its memory grows with the queues, not with their
// messages or groups.
package audit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"queues/engine"
	"queues/engine/internal/codec"
	"queues/engine/store/internal/rules"
)

// ErrDamagedQueue is the cause of a finding that concerns one queue alone, and that deleting
// the queue cures.
var ErrDamagedQueue = errors.New("a state that cannot be read")

// maxFindings bounds how often one rule is reported.
const maxFindings = 10

const (
	// The statistics may call a full table empty. Without nested loops no plan is quadratic.
	settingsSQL = `set local enable_nestloop = off; set local enable_mergejoin = on; set local enable_hashjoin = off;
		set local enable_seqscan = off; set local enable_sort = off`

	garbageSQL = `select epoch from garbage`
	queuesSQL  = `select number, revision, format('%s/%s/%s', account, region, name), kind, settings, tags,
		(select coalesce(pg_sequence_last_value('number'), 0)) from queue`
	statesSQL  = `select queue, version, token, epoch, latest, bytes, data from state`
	alarmsSQL  = `select queue, at from alarm`
	minutesSQL = `select queue, minute, figures from minute`
	memosSQL   = `select epoch, generation, version, at, coalesce(until, at + 300000), octet_length(value) from memo`
	tasksSQL   = `select queue, coalesce(tasks, '[]'), moving.queue is not null from move full join moving using (queue)`
)

// queue is what the audit knows of one queue.
type queue struct {
	engine.Queue
	name     string
	revision int64
	// damaged is true if its state cannot be read.
	damaged bool
	// stored is nil unless a state was read, and counted is what the rows add up to.
	stored  *rules.State
	counted rules.State
	shelves map[rules.Shelf]rules.Extent
	// arrived is the time of arrival of the last message seen.
	arrived int64
}

func (q *queue) fifo() bool { return q.Kind == engine.FIFO }

type audit struct {
	batch             pgx.Batch
	byNumber, byEpoch map[int64]*queue
	garbage           map[int64]bool
	lastNumber        int64

	findings []error
	broken   map[string]int
}

// Run returns what is wrong. The connection must be in a transaction in which the tables do
// not change, and have the store's schema as its search path.
func Run(ctx context.Context, c *pgx.Conn) (findings []error, err error) {
	if _, err := c.Exec(ctx, settingsSQL); err != nil {
		return nil, err
	}
	a := &audit{byNumber: map[int64]*queue{}, byEpoch: map[int64]*queue{}, garbage: map[int64]bool{}, broken: map[string]int{}}
	for _, step := range []func(){a.queues, a.states, a.alarms, a.messages, a.bodies, a.groups, a.memos, a.minutes, a.tasks} {
		step()
	}
	if err := c.SendBatch(ctx, &a.batch).Close(); err != nil {
		return nil, err
	}
	for _, number := range slices.Sorted(maps.Keys(a.byNumber)) {
		a.compare(a.byNumber[number])
	}
	return a.findings, nil
}

// each adds a query to the batch. Its rows will be scanned and visited one by one.
func (a *audit) each(query string, scans []any, visit func()) {
	a.batch.Queue(query).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, scans, func() error {
			visit()
			return nil
		})
		return err
	})
}

// report notes a broken rule, and where.
func (a *audit) report(rule, format string, args ...any) {
	a.broken[rule]++
	if a.broken[rule] <= maxFindings {
		a.findings = append(a.findings, fmt.Errorf("%s: %s", rule, fmt.Sprintf(format, args...)))
	}
}

func (a *audit) queues() {
	var epoch, number int64
	a.each(garbageSQL, []any{&epoch}, func() { a.garbage[epoch] = true })
	var row queue
	var settings, tags []byte
	var kind int16
	a.each(queuesSQL, []any{&number, &row.revision, &row.name, &kind, &settings, &tags, &a.lastNumber}, func() {
		q := row
		q.Kind = engine.Kind(kind)
		q.counted = rules.NewState(0, 0, 0)
		q.shelves = map[rules.Shelf]rules.Extent{}
		if codec.DecodeSettings(string(settings), string(tags), &q.Queue) != nil || q.Kind > engine.FIFO {
			a.report("a queue that cannot be read", "queue %s", q.name)
		}
		a.byNumber[number] = &q
	})
}

func (a *audit) states() {
	var number, version, token, epoch, latest, bytes int64
	var data []byte
	a.each(statesSQL, []any{&number, &version, &token, &epoch, &latest, &bytes, &data}, func() {
		q := a.byNumber[number]
		st, err := rules.DecodeState(data)
		switch {
		case q == nil:
			a.report("a state without a queue", "number %d", number)
			return
		case err != nil:
			// Its rows have nothing to be compared with, and go when the queue is deleted.
			q.damaged = true
			a.garbage[epoch] = true
			a.findings = append(a.findings, fmt.Errorf("%w: queue %s", ErrDamagedQueue, q.name))
			return
		case q.stored != nil:
			a.report("a queue with several states", "queue %s", q.name)
		case st.Version != version || st.Token != token || st.Epoch != epoch || st.Latest != latest || st.Bytes != bytes:
			a.report("a state that differs from its columns", "queue %s", q.name)
		case a.byEpoch[epoch] != nil || a.garbage[epoch]:
			a.report("an epoch used twice", "queue %s, epoch %d", q.name, epoch)
		case st.Settings != q.revision:
			a.report("a state of other settings", "queue %s has revision %d, its state %d", q.name, q.revision, st.Settings)
		case max(number, epoch, q.revision) > a.lastNumber:
			a.report("a number from the future", "queue %s", q.name)
		}
		q.stored = &st
		a.byEpoch[st.Epoch] = q
	})
}

func (a *audit) alarms() {
	var number, at int64
	a.each(alarmsSQL, []any{&number, &at}, func() {
		switch q := a.byNumber[number]; {
		case q == nil:
			a.report("an alarm without a queue", "number %d", number)
		case q.counted.Alarm != rules.Never:
			a.report("a queue with several alarms", "queue %s", q.name)
		default:
			q.counted.Alarm = at
		}
	})
}

// memos skips the memos of other epochs, which are deleted by age.
func (a *audit) memos() {
	var epoch, generation, version, size int64
	var m rules.Memo
	a.each(memosSQL, []any{&epoch, &generation, &version, &m.At, &m.Until, &size}, func() {
		q := a.byEpoch[epoch]
		timely := m.Until-m.At <= rules.Millis(engine.MaxDedupWindow) && slices.Contains(slices.Collect(m.Generations), generation)
		if q != nil && (!q.fifo() || !timely || m.At > q.stored.Latest || version > q.stored.Version || size == 0) {
			a.report("a deduplication id or attempt that cannot be", "queue %s, from %d to %d", q.name, m.At, m.Until)
		}
	})
}

func (a *audit) minutes() {
	var number, minute int64
	var figures []byte
	a.each(minutesSQL, []any{&number, &minute, &figures}, func() {
		if m, err := codec.DecodeMinute(figures); err != nil || m.Number != minute {
			a.report("a minute that cannot be read", "number %d, minute %d", number, minute)
		}
	})
}

func (a *audit) tasks() {
	var number int64
	var stored []byte
	var moving bool
	a.each(tasksSQL, []any{&number, &stored, &moving}, func() {
		var tasks []engine.MoveTask
		switch q := a.byNumber[number]; {
		case q == nil:
			a.report("a move task without its source", "number %d", number)
		case json.Unmarshal(stored, &tasks) != nil || len(tasks) == 0:
			a.report("move tasks that cannot be read", "queue %s", q.name)
		case moving != (tasks[0].Status <= engine.MoveCancelling):
			a.report("a move task that is listed wrongly", "queue %s", q.name)
		}
	})
}

// compare checks the state of a queue against the totals of its rows.
func (a *audit) compare(q *queue) {
	if q.damaged {
		return
	}
	st := q.stored
	rows := &q.counted
	if st == nil {
		a.report("a queue without a state", "queue %s", q.name)
		return
	}
	if st.Count != rows.Count {
		a.report("counters that differ from the rows", "queue %s counts %v, has %v", q.name, st.Count, rows.Count)
	}
	if st.Bytes != rows.Bytes {
		a.report("bytes that differ from the rows", "queue %s counts %d, has %d", q.name, st.Bytes, rows.Bytes)
	}
	if st.Oldest > rows.Oldest {
		a.report("a message older than the oldest", "queue %s", q.name)
	}
	for kind, list := range st.Lists {
		if !covers(list, rows.Lists[kind]) {
			a.report("a list that differs from the rows", "queue %s, list %d says %+v, is %+v", q.name, kind, list, rows.Lists[kind])
		}
	}
	if !maps.EqualFunc(maps.Collect(st.Shelves), q.shelves, covers) {
		a.report("shelves that differ from the rows", "queue %s", q.name)
	}
	if st.Alarm != rows.Alarm {
		a.report("an alarm that differs from the state", "queue %s", q.name)
	}
	if needed := q.lastAlarm(); st.Alarm > needed {
		a.report("an alarm that is too late", "queue %s has %d, needs %d", q.name, st.Alarm, needed)
	}
}

// covers reports whether a read limited to the stored extent finds exactly the
// counted rows.
func covers(stored, counted rules.Extent) bool {
	return stored.Size == counted.Size && (counted.Size == 0 || stored.Floor <= counted.Floor)
}

// lastAlarm returns the latest time at which a sweep must look at the queue.
func (q *queue) lastAlarm() int64 {
	st := q.stored
	at := int64(rules.Never)
	if st.ExpiredUpToID != 0 || st.RedelayBelowID != 0 || st.DeadLettersPending != 0 {
		return st.Latest
	}
	if q.counted.Oldest != rules.Never {
		// Expiry may be put off for a minute.
		at = max(q.counted.Oldest+rules.Millis(q.Retention), st.Latest+codec.MinuteMS)
	}
	if due := q.counted.Lists[rules.DueList]; due.Size > 0 {
		at = min(at, max(due.Floor, st.Latest))
	}
	return at
}
