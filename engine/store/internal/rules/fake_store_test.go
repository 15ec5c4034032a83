package rules_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/internal/rules"
)

// The clock starts at the beginning of a minute and of a deduplication generation.
const start rules.Time = 1_800_000_000_000

// The settings of a new queue.
const (
	retention = 24 * time.Hour
	timeout   = 30 * time.Second
)

// These keep the tables of tests short.
const (
	ms       = time.Millisecond
	standard = engine.Standard
	fifo     = engine.FIFO
)

var kindNames = map[engine.Kind]string{standard: "standard", fifo: "FIFO"}

// fakeStore is a store in memory: queues, a clock and one transaction at a time.
type fakeStore struct {
	*testing.T
	now     rules.Time
	queues  []*queue
	uploads map[engine.BodyID]rules.Upload

	// These apply to the next transactions. Each begins as if it had done the work before.
	limits     rules.Limits
	room       rules.FreeSpace
	before     rules.Work
	distrusted bool
	replicated bool
	guessing   bool
	// keep is the weight that a queue may keep in memory after a commit, or zero if there is none.
	keep       int
	noPrefetch bool
	// readError fails every read, and namedError every lookup of a queue.
	readError  error
	namedError error
	// changeResult, if not nil, changes the result of every query, as a damaged database would.
	changeResult func(*rules.Query)
	// damaged turns the consistency check off.
	damaged bool

	// These describe the last transaction.
	work  rules.Work
	trips int
	rows  int

	tx          *rules.Tx
	open        []*rules.Queue
	afterCommit []func()
}

func newFakeStore(t *testing.T) *fakeStore {
	return &fakeStore{T: t, now: start, uploads: make(map[engine.BodyID]rules.Upload)}
}

// forEachCacheMode runs a test with many, few and no rows cached in memory. Results must not depend on the cache.
func forEachCacheMode(t *testing.T, test func(*fakeStore)) {
	t.Helper()
	for name, prepare := range map[string]func(*fakeStore){
		"cached":     func(store *fakeStore) { store.keep = 1 << 30 },
		"shrunk":     func(store *fakeStore) { store.keep = 6000 },
		"prefetched": func(*fakeStore) {},
		"row by row": func(store *fakeStore) {
			store.noPrefetch = true
			store.limits.ReadRows = 1
		},
	} {
		t.Run(name, func(t *testing.T) {
			store := newFakeStore(t)
			prepare(store)
			test(store)
		})
	}
}

func (store *fakeStore) advance(d time.Duration) { store.now = store.now.Add(d) }

// in returns the time d from now.
func (store *fakeStore) in(d time.Duration) time.Time { return store.now.UTC().Add(d) }

// Read implements [rules.Reader].
func (store *fakeStore) Read(queries []*rules.Query) error {
	store.trips++
	for _, query := range queries {
		i := slices.IndexFunc(store.queues, func(q *queue) bool { return q.state.Epoch == query.Epoch })
		switch {
		case query.Kind == rules.OneUpload:
			query.Upload = store.uploads[engine.BodyID(query.Key)]
		case query.Limit < 0:
			return fmt.Errorf("a query has the limit %d", query.Limit)
		case i >= 0:
			store.queues[i].runQuery(query)
		}
		if store.changeResult != nil {
			store.changeResult(query)
		}
		store.rows += len(query.Messages) + len(query.Groups)
	}

	const endless = 20_000
	if store.trips > endless {
		return errors.New("the transaction never stops reading")
	}
	return store.readError
}

func (store *fakeStore) newTx() *rules.Tx {
	store.trips = 0
	store.rows = 0
	tx := &rules.Tx{
		Reader:      store,
		QueueByName: store.named,
		Now:         store.now,
		MayExpire:   !store.distrusted,
		Limits:      store.limits,
		FreeSpace:   store.room,
	}
	tx.SetWork(store.before)
	return tx
}

func (store *fakeStore) named(name engine.QueueName) (*rules.Queue, error) {
	i := slices.IndexFunc(store.queues, func(q *queue) bool { return q.settings.Name == name })
	if i < 0 || store.namedError != nil {
		return nil, store.namedError
	}
	return store.queues[i].join(nil), nil
}

// inOneTx runs calls in one transaction. The results of receives come with its commit.
func (store *fakeStore) inOneTx(calls func()) {
	store.Helper()
	if store.tx != nil {
		calls()
	} else if err := store.try(calls); err != nil {
		store.Fatal(err)
	}
}

// try runs calls in one transaction and returns its error.
func (store *fakeStore) try(calls func()) error {
	store.tx = store.newTx()
	err := rules.Run(func() error {
		calls()
		rules.Fill(store.open)
		return store.commit()
	})

	store.work = store.tx.Work()
	store.tx = nil
	store.open = nil
	after := store.afterCommit
	store.afterCommit = nil
	if err != nil {
		return err
	}

	for _, finish := range after {
		finish()
	}
	return nil
}

func (store *fakeStore) commit() error {
	const maxChecked = 400 // the check of a long queue would take most of its test's time
	for _, open := range store.open {
		q := store.queues[open.Number-1]
		q.last = open.Changes(store.replicated)
		q.settings = open.Queue
		if err := q.apply(&q.last); err != nil {
			return err
		}

		if !store.damaged && len(q.messages) <= maxChecked {
			if err := q.findings(open.Number, q.settings); err != nil {
				return err
			}
		}

		if store.keep > 0 {
			open.Committed()
			open.Shrink(store.keep)
			q.cached = open
		}
	}
	return nil
}

// queue is a queue in a fakeStore. Each call is its own transaction, unless it runs inside inOneTx.
type queue struct {
	tables
	store    *fakeStore
	number   rules.Number
	settings *engine.Queue
	cached   *rules.Queue
	// last are the changes of its last transaction.
	last rules.Changes
}

func (store *fakeStore) standard(rows ...row) *queue { return store.create(engine.Standard, rows...) }

func (store *fakeStore) fifo(rows ...row) *queue { return store.create(engine.FIFO, rows...) }

func (store *fakeStore) create(kind engine.Kind, rows ...row) *queue {
	store.Helper()
	n := len(store.queues) + 1
	q := &queue{store: store, number: rules.Number(n)}
	q.settings = &engine.Queue{
		ID:       engine.QueueID{byte(n)},
		Slug:     "slug",
		Kind:     kind,
		Name:     engine.QueueName{Namespace: engine.Namespace{Account: "account", Region: "region"}, Name: fmt.Sprint("queue", n)},
		Settings: engine.Settings{Retention: retention, VisibilityTimeout: timeout},
	}
	q.tables = tables{
		kind:         kind,
		state:        rules.NewState(rules.Epoch(100*n), 1, store.now),
		groups:       make(map[rules.Key]rules.Group),
		dedupEntries: make(map[dedupRow]rules.DedupEntry),
	}
	q.fill(rows)
	store.queues = append(store.queues, q)
	return q
}

// join adds the queue to the transaction, and settles it. expect may announce a call.
func (q *queue) join(expect func(*rules.Queue)) *rules.Queue {
	store := q.store
	i := slices.IndexFunc(store.open, func(open *rules.Queue) bool { return open.Number == q.number })
	isNew := i < 0
	if isNew {
		i = len(store.open)
		store.open = append(store.open, q.load())
		store.open[i].Begin(store.tx)
	}

	open := store.open[i]
	if expect != nil {
		expect(open)
		store.prefetch()
	}
	if isNew {
		open.Settle()
	}
	return open
}

func (store *fakeStore) prefetch() {
	if !store.noPrefetch {
		rules.Prefetch(store.open, store.guessing)
	}
}

// load takes the queue out of the cache, so that it is lost if its transaction fails.
func (q *queue) load() *rules.Queue {
	cached := q.cached
	q.cached = nil
	if cached != nil {
		return cached
	}
	return rules.New(q.settings, q.number, q.state)
}

// do runs a call without prefetching.
func (q *queue) do(call func(*rules.Queue)) {
	q.store.Helper()
	q.store.inOneTx(func() { call(q.join(nil)) })
}

func (q *queue) settle() {
	q.store.Helper()
	q.do(func(*rules.Queue) {})
}

// view looks at the stored queue.
func (q *queue) view(look func(rules.View)) {
	q.store.Helper()
	snapshot := rules.New(q.settings, q.number, q.state)
	snapshot.Begin(q.store.newTx())
	err := rules.Run(func() error {
		look(rules.NewView(snapshot))
		return nil
	})
	if err != nil {
		q.store.Fatal(err)
	}
}

// ids returns the IDs of the stored messages for which pass returns true, formatted by [runs].
func (q *queue) ids(pass func(*rules.Message) bool) string {
	var ids []uint64
	for _, m := range q.messages {
		if pass(m) {
			ids = append(ids, uint64(m.ID))
		}
	}
	return runs(ids)
}

func (q *queue) stored() string { return q.ids(func(*rules.Message) bool { return true }) }

func (q *queue) parked() string { return q.ids(func(m *rules.Message) bool { return m.Parked }) }

func (q *queue) at(place rules.Place) string {
	return q.ids(func(m *rules.Message) bool { return m.Place == place })
}

func (q *queue) totals() engine.Totals { return q.state.Ledger.Totals }

// woke reports whether the last transaction wakes a receive that waits.
func (q *queue) woke() bool { return q.last.Report.Ready > 0 }

func (q *queue) wrote() bool { return q.last.After != nil }

// runs formats IDs in the given order, collapsing ranges, as in "4-7 1 9".
func runs(ids []uint64) string {
	var all []string
	for len(ids) > 0 {
		n := 1
		for n < len(ids) && ids[n] == ids[n-1]+1 {
			n++
		}
		all = append(all, span(int(ids[0]), int(ids[n-1])))
		ids = ids[n:]
	}
	return strings.Join(all, " ")
}

// span writes the IDs from first to last as [runs] does.
func span(first, last int) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprint(first, "-", last)
}

func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

// noError stands for the code of a call that has succeeded. The rules never return this one.
const noError = engine.Closed

func code(err error) engine.Code {
	if err == nil {
		return noError
	}
	return engine.ErrorCode(err)
}
