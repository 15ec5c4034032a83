//go:build external

package migration

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
	"queues/integration/internal/fakeaws"
)

var switches = flag.Int("switches", 10, "random switches of each queue in a long test")

// switchTest switches one queue between stages under steady sends and receives.
type switchTest struct {
	*cluster
	name            string
	deadLetterQueue string
	isFIFO          bool
	// direct sends to the upstream, as a producer that cannot move does.
	direct client
	// function is the address of the Runtime API, if the queue has a function.
	function string
	// pace is the longest pause of a producer.
	pace   time.Duration
	ledger upstreamtest.Checker
	// beforeSwitch runs before each switch. It may be nil.
	beforeSwitch func()

	cuts         atomic.Int64
	invoked      atomic.Int64
	failures     atomic.Int64
	firstFailure atomic.Pointer[error]
}

// switchTestMaxReceiveCount is the lowest limit that a switch accepts without --force.
const switchTestMaxReceiveCount = 3

// switchTestBehavior also hides messages from long polls, and shortens the lag of the counts like the waits.
func switchTestBehavior() fakeaws.Behavior {
	b := fakeaws.Realistic()
	b.HidingRate = 0.001
	b.CountsLag = 4 * time.Second
	return b
}

func (c *cluster) newSwitchTest(isFIFO bool) *switchTest {
	var name, url, dead string
	if c.origin.fake == nil {
		name, url = c.declare(isFIFO)
	} else {
		name, url, dead = c.declareWithDeadLetters(isFIFO, switchTestMaxReceiveCount)
	}
	return &switchTest{
		cluster:         c,
		name:            name,
		deadLetterQueue: dead,
		isFIFO:          isFIFO,
		direct:          sdkClient{c.origin.sdk, url},
		pace:            300 * time.Millisecond,
		ledger:          upstreamtest.Checker{Ordered: isFIFO, MayRepeat: c.origin.mayRepeat},
	}
}

func (t *switchTest) addFunction() {
	t.function = freeAddress(t.t).String()
	t.args = append(t.args, "--declare", fmt.Sprintf("queues: {%s: {functions: {worker: {listen: %q, timeout: 5}}}}", t.name, t.function))
}

func jitter(limit time.Duration) { time.Sleep(rand.N(limit)) }

func (t *switchTest) fail(err error) {
	if text := err.Error(); strings.Contains(text, "OverLimit") || strings.Contains(text, "storage_limit") {
		t.t.Errorf("%s: a storage limit has rejected a call, which no kill explains: %v", t.name, err)
	}

	t.failures.Add(1)
	t.firstFailure.CompareAndSwap(nil, &err)
	jitter(200 * time.Millisecond)
}

// produce repeats each send until it is acknowledged.
func (t *switchTest) produce(sending context.Context, group string, next func() client) {
	for m := (upstreamtest.Message{Group: group, N: 1}); sending.Err() == nil; {
		var groupID, dedupID *string
		if t.isFIFO {
			groupID = &group
			dedupID = new(fmt.Sprint(group, "-", m.N))
		}
		id, err := next().send(t.t.Context(), m.Body(), groupID, dedupID)
		if err != nil {
			t.fail(err)
			continue
		}
		t.ledger.Sent(m, id)
		m.N++
		jitter(t.pace)
	}
}

func (t *switchTest) anyClient() client { return t.client(rand.IntN(protocols), t.name) }

func (t *switchTest) consume(working context.Context) {
	for working.Err() == nil {
		// A waiting long poll gets each message in the commit that stores it, which would leave none for the function.
		if t.function != "" {
			jitter(t.pace)
		}

		until := time.Now().Add(visibility)
		messages, err := t.anyClient().receive(t.t.Context(), 1+rand.IntN(10))
		if err != nil {
			t.fail(err)
		}
		batch := deliveries(messages)
		t.ledger.Received(batch, until)
		for i := range batch {
			t.ledger.Deleting(batch[i : i+1])
			if !t.delete(messages[i].Handle, until) {
				break
			}
			t.ledger.Deleted(batch[i], until)
		}
	}
}

// delete repeats a delete until it succeeds or the message's visibility timeout ends. Giving up earlier would
// use up a receive of the rest of the batch, which the test would blame on the server.
func (t *switchTest) delete(handle string, until time.Time) (isDeleted bool) {
	for {
		err := t.anyClient().delete(t.t.Context(), handle)
		if err == nil || time.Now().After(until) {
			return err == nil
		}
		t.fail(err)
	}
}

func (t *switchTest) consumeDeadLetters() (stop func()) {
	return t.accountForDeadLetters(t.name, func() client { return t.client(0, t.deadLetterQueue) }, &t.ledger, visibility)
}

func (t *switchTest) serveFunction(working context.Context) {
	for working.Err() == nil {
		err := invoke(working, t.function, func(messages []received) {
			t.invoked.Add(1)
			t.ledger.Received(deliveries(messages), time.Now().Add(visibility))
			t.ledger.Deleting(deliveries(messages))
		})
		if err != nil && working.Err() == nil {
			t.fail(err)
		}
	}
}

// step is one switch. If it is not awaited, the next switch overrides it.
type step struct {
	to        upstream.Stage
	isAwaited bool
}

// fullRoute has every change from one stage to another.
var fullRoute = []step{
	{upstream.Proxy, true},
	{upstream.Local, true},
	{upstream.Proxy, true},
	{upstream.Pull, true},
	{upstream.Local, true},
	{upstream.Pull, true},
	{upstream.Proxy, true},
}

func randomRoute() (route []step) {
	for range *switches {
		to := []upstream.Stage{upstream.Proxy, upstream.Pull, upstream.Local, upstream.Local}[rand.IntN(4)]
		route = append(route, step{to: to, isAwaited: rand.IntN(4) > 0})
	}
	return route
}

func (t *switchTest) follow(route []step, timeout time.Duration) {
	last := upstream.Proxy
	for _, s := range route {
		if t.beforeSwitch != nil {
			t.beforeSwitch()
		}

		var err error
		isAimed := polltest.Poll(timeout, func() bool {
			err = t.requestStage(t.name, s.to)
			return err == nil
		})
		var waitsFor string
		isReached := isAimed && s.isAwaited && polltest.Poll(timeout, func() bool {
			got, err := t.status(t.name)
			waitsFor = got.WaitsFor
			return err == nil && got.Stage == s.to
		})
		if !isAimed || s.isAwaited && !isReached {
			t.t.Errorf("%s does not reach %s: the error is %v, and it waits for %q", t.name, s.to, err, waitsFor)
			return
		}
		if isReached && s.to == upstream.Local && last != upstream.Local {
			t.cuts.Add(1)
		}
		last = s.to
		time.Sleep(time.Second + rand.N(2*time.Second)) // for some traffic in this stage
	}
}

// run takes the route, and waits until every message has been received.
func (t *switchTest) run(route []step, timeout time.Duration) {
	sending, stopSending := context.WithCancel(t.t.Context())
	working, stopWorking := context.WithCancel(t.t.Context())
	var producers, consumers sync.WaitGroup

	for _, group := range []string{"a", "b", "c"} {
		producers.Go(func() { t.produce(sending, group, t.anyClient) })
	}
	if !t.isFIFO { // it would keep a FIFO queue in pull
		producers.Go(func() { t.produce(sending, "direct", func() client { return t.direct }) })
	}
	for range 2 {
		consumers.Go(func() { t.consume(working) })
	}
	if t.function != "" {
		consumers.Go(func() { t.serveFunction(working) })
	}
	if t.killsNodes {
		defer t.consumeDeadLetters()()
	}

	t.follow(route, timeout)

	stopSending()
	producers.Wait()
	polltest.Poll(timeout, func() bool { return t.ledger.Summary().Missing == 0 })
	stopWorking()
	consumers.Wait()
}

func (t *switchTest) verify(switches int, callsMayFail bool) {
	got := t.ledger.Summary()
	t.t.Logf("%-30s %d switches, %d cuts, %d messages, %d failed calls, longest pause %v",
		t.name, switches, t.cuts.Load(), got.Sent, t.failures.Load(), got.LongestPause.Round(time.Millisecond))
	if got.Sent == 0 || got.Missing > 0 || len(got.Violations) > 0 {
		t.t.Errorf("%s: %d of %d messages are missing; want some sent, none missing and no violations. Violations:\n%s", t.name, got.Missing, got.Sent, strings.Join(got.Violations, "\n"))
	}
	if err := t.firstFailure.Load(); err != nil && !callsMayFail {
		t.t.Errorf("%s: a call has failed: %v", t.name, *err)
	}
	if t.function != "" && t.invoked.Load() == 0 {
		t.t.Error("the function was never invoked")
	}
}

// killAtCommit calls kill once: when a poll returns messages, or else when they are about to be deleted upstream.
func killAtCommit(kill func(), isBefore bool) fakeaws.Interceptor {
	var isKilled atomic.Bool
	return func(c fakeaws.Call) *fakeaws.Fault {
		isDue := strings.HasPrefix(c.Action, "DeleteMessage") && !c.IsDone
		if isBefore {
			isDue = c.Action == "ReceiveMessage" && bytes.Contains(c.Response, []byte("ReceiptHandle"))
		}
		if !isDue || isKilled.Swap(true) {
			return nil
		}
		kill()
		return fakeaws.Disconnect
	}
}

// killRepeatedly kills nodes: at any time, before the commit of pulled messages, or after it.
func (c *cluster) killRepeatedly(ctx context.Context) (kills int) {
	for ; ; kills++ {
		pause := 3*time.Second + rand.N(5*time.Second)
		if kills%5 == 4 {
			pause = 50 * time.Second // a FIFO switch needs a quiet period without a kill
		}
		select {
		case <-ctx.Done():
			return kills
		case <-time.After(pause):
		}
		i := rand.IntN(len(c.nodes))
		victim := c.nodes[i].Load()
		if aim := rand.IntN(3); aim > 0 {
			c.origin.fake.Intercept(killAtCommit(func() { c.kill(i) }, aim == 1))
			select {
			case <-victim.Done():
			case <-time.After(time.Second):
			}
			c.origin.fake.Intercept(nil)
		}
		c.kill(i)
		if err := c.startNode(i); err != nil {
			c.t.Error(err)
			return kills
		}
	}
}

// runSwitchTests starts the cluster and runs the tests concurrently.
func (c *cluster) runSwitchTests(tests []*switchTest, routeOf func() []step, timeout time.Duration) {
	c.start()
	c.runStartedSwitchTests(tests, routeOf, timeout)
}

func (c *cluster) runStartedSwitchTests(tests []*switchTest, routeOf func() []step, timeout time.Duration) {
	killing, stopKilling := context.WithCancel(c.t.Context())
	var killer, running sync.WaitGroup
	if c.killsNodes {
		killer.Go(func() { c.t.Logf("%d kills", c.killRepeatedly(killing)) })
	}
	for _, t := range tests {
		running.Go(func() {
			route := routeOf()
			t.run(route, timeout)
			t.verify(len(route), c.killsNodes)
		})
	}
	running.Wait()
	stopKilling()
	killer.Wait()
	if !c.killsNodes {
		c.wantNoDeadLetters()
	}
}

func everyChange() []step { return fullRoute }

func onBothStores(t *testing.T, test func(t *testing.T, overPostgres bool)) {
	t.Parallel()
	for name, overPostgres := range map[string]bool{"SQLite": false, "PostgreSQL": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, overPostgres)
		})
	}
}

func TestStageSwitchesFailNoCall(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior()), overPostgres)
		c.encrypt()
		tests := []*switchTest{c.newSwitchTest(true), c.newSwitchTest(false)}
		if !overPostgres { // two nodes cannot share the function's port
			tests[0].addFunction()
		}
		c.limitPull(tests)
		c.runSwitchTests(tests, everyChange, 3*time.Minute)
	})
}

func TestStageSwitchesWithKills(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, switchTestBehavior().WithFaults(0.004)), overPostgres)
		c.killsNodes = true
		c.encrypt()
		tests := []*switchTest{c.newSwitchTest(true), c.newSwitchTest(false)}
		routeOf := func() []step { return fullRoute[:3] }
		if !testing.Short() {
			tests = append(tests, c.newSwitchTest(true), c.newSwitchTest(true))
			routeOf = randomRoute
		}
		c.limitPull(tests)
		c.runSwitchTests(tests, routeOf, 5*time.Minute)
	})
}

func TestStageSwitchesFromAnotherServer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, startOther(t), false)
	c.encrypt()
	tests := []*switchTest{c.newSwitchTest(true), c.newSwitchTest(false)}
	tests[0].ledger.Ordered = false // that server keeps no order
	c.runSwitchTests(tests, everyChange, 3*time.Minute)
}
