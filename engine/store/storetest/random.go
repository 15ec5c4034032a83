package storetest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"queues/engine"
)

var stepsFlag = flag.Int("storetest.steps", 1500, "steps of each randomized store test; with -short a third of them")

// randomTest makes random calls to a store and the same calls to a model, under one
// clock, and compares every result. Its methods choose and make the calls.
type randomTest struct {
	t     testing.TB
	e     *env
	model *Model

	gen      *generator
	view     modelView
	compare  *comparer
	inFlight *inFlightChecker
	log      *callLog

	queues []*queuePair
	topics []*topicPair
	// hot is the queue that currently gets most of the calls.
	hot *queuePair
	// handles are all references ever received, the oldest first.
	handles []deliveryPair
	// refs maps the model's references to the store's references.
	refs  map[engine.Ref]engine.Ref
	tasks []taskPair
	// waiters holds the queues with a simulated waiter: a receive was empty, and
	// no report has announced more since. The value is the earliest time at which
	// the waiter retries; zero for never.
	waiters map[*queuePair]time.Time
	// uploads are all large bodies ever begun, the oldest first.
	uploads []*uploadPair
	// lost lists the keys that receives currently cannot read.
	lost []engine.KeyID
}

// queuePair is one queue in both stores. It stays when it is deleted.
type queuePair struct {
	number  int
	name    engine.QueueName
	real    engine.QueueID
	model   engine.QueueID
	deleted bool
	// crowded is true if the queue has exceeded maxRandomMessages since it was last fully swept and counted.
	crowded bool
	kind    engine.Kind
	// repeated is when a receive under an attempt ID was last made.
	repeated map[string]time.Time
	// last is the last sequence sent to each group.
	last map[string]uint64
	// handles are the references received from this queue, the oldest first.
	handles []deliveryPair
}

func (q *queuePair) String() string { return fmt.Sprintf("queue%d(%s)", q.number, q.name.Name) }

// deliveryPair is one delivery in both stores.
type deliveryPair struct {
	queue    *queuePair
	real     engine.Ref
	model    engine.Ref
	body     string
	receives int
}

func (p deliveryPair) String() string { return fmt.Sprintf("%s#%d", p.body, p.receives) }

// weightedOp is one kind of step and how often it is taken.
type weightedOp struct {
	weight int
	run    func(*randomTest)
}

func newRandomTest(e *env, seed uint64) *randomTest {
	model := NewModel(e.clock, nil)
	model.anyOrder = e.h.Features.Partitioned
	view := modelView{model}
	log := &callLog{t: e.t, clock: e.clock, seed: seed}
	return &randomTest{
		t:        e.t,
		e:        e,
		model:    model,
		view:     view,
		log:      log,
		gen:      &generator{rng: rand.New(rand.NewPCG(seed, 0))},
		compare:  newComparer(e, view, log),
		inFlight: &inFlightChecker{t: e.t, view: view, log: log, byBody: make(map[string]inFlightDelivery)},
		refs:     make(map[engine.Ref]engine.Ref),
		waiters:  make(map[*queuePair]time.Time),
	}
}

// runRandomTest runs the randomized test for the given number of steps.
func runRandomTest(t testing.TB, h Harness, seed uint64, steps int) {
	e := newEnv(t, h)
	defer e.finish()
	w := newRandomTest(e, seed)
	defer w.log.explain()

	ops := weightedOps(h.Features)
	total := 0
	for _, op := range ops {
		total += op.weight
	}

	for _, kind := range []engine.Kind{engine.Standard, engine.FIFO} {
		for _, name := range queueNames[kind] {
			w.createNamed(named(name))
		}
	}
	w.createTopics()

	var statistics mirror
	for step := range steps {
		w.log.step = step
		if step%followEvery == 0 {
			statistics.follow(e)
		}

		n := w.gen.rng.IntN(total)
		for _, op := range ops {
			n -= op.weight
			if n < 0 {
				op.run(w)
				break
			}
		}

		w.sweepEarlierRetention()
		w.sweepOverfullArchives()
		w.replaceUnspecifiedArchives()
		w.checkWaiters()
		w.spotCheck()
	}

	w.finish()
}

// sweepEarlierRetention runs the due sweeps if a queue has had an earlier retention period. Only a transaction finds that
// the last message with that period has expired, so a peek may show later messages until then.
func (rt *randomTest) sweepEarlierRetention() {
	for _, q := range rt.queues {
		if mq := rt.model.data.queues[q.model]; mq != nil && mq.EarlierRetention.Period > mq.Retention {
			rt.e.drain()
			return
		}
	}
}

// queue chooses a random queue: usually the hot queue, and occasionally a deleted queue. It may return
// nil.
func (rt *randomTest) queue() *queuePair {
	if len(rt.queues) == 0 {
		return nil
	}
	if rt.hot == nil || rt.hot.deleted || rt.gen.chance(30) {
		rt.hot = pick(rt.gen, rt.queues...)
	}
	if !rt.hot.deleted && !rt.gen.chance(5) {
		return rt.hot
	}
	for range 8 {
		if q := pick(rt.gen, rt.queues...); !q.deleted || rt.gen.chance(20) {
			return q
		}
	}
	return nil
}

// finish makes everything visible and receives it.
func (rt *randomTest) finish() {
	rt.lost = nil
	clear(rt.waiters) // as when keys come back during the randomized test
	rt.drainMoves()
	rt.e.clock.Advance(13 * time.Hour)
	rt.drainMoves()

	for _, q := range rt.queues {
		if q.deleted {
			continue
		}
		rt.checkCounts(q, true)
		hidden := time.Hour
		for rt.receive(q, engine.ReceiveParams{Max: 10, Visibility: &hidden}) > 0 {
			continue
		}
		rt.checkCounts(q, true)
	}

	rt.checkBodies(rt.uploads...)
}

// followEvery is the number of steps between two checks of incremental statistics.
const followEvery = 100
