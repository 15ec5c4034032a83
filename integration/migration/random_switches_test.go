//go:build external

package migration

import (
	"context"
	"flag"
	"math/rand/v2"
	"sync"
	"testing"

	"queues/engine/base/polltest"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

var rounds = flag.Int("rounds", 8, "how often the random tests migrate and roll back each topic")

func TestRandomSwitchesFailNoCall(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		a := newApplication(newOperator(t, startFakeAccount(t, switchTestBehavior(), runbookPolicies(t)), overPostgres, pullLimit))
		a.attach()
		a.deploy(firstRelease, a.throughQueues())
		a.switchAtRandom()
		a.verify()
	})
}

func TestRandomSwitchesWithFaultsAndKills(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		a := newApplication(newOperator(t, startFakeAccount(t, switchTestBehavior(), runbookPolicies(t)), overPostgres, pullLimit))
		a.killsNodes = true
		a.attach()
		a.deploy(firstRelease, a.throughQueues())
		a.origin.fake.SetBehavior(switchTestBehavior().WithFaults(0.004))

		killing, stopKilling := context.WithCancel(t.Context())
		var killer sync.WaitGroup
		killer.Go(func() { t.Logf("%d kills", a.killRepeatedly(killing)) })
		t.Cleanup(killer.Wait)
		a.switchAtRandom()
		stopKilling()
		killer.Wait()
		a.verify()
	})
}

// randomSwitcher makes the switches that an operator may make, in a random order.
type randomSwitcher struct {
	*application
	count int
}

// switchAtRandom makes every topic local in each round, because random switches alone would rarely achieve that.
func (a *application) switchAtRandom() {
	s := &randomSwitcher{application: a}
	for range *rounds {
		a.sendBacklogs()
		for topic := range firstRelease {
			s.makeLocal(topic)
		}
		a.sendBacklogs()
		for range 3 {
			a.awaitTraffic()
			for topic := range firstRelease {
				s.switchAnyPartOf(topic)
			}
		}
		a.awaitTraffic()
	}
	a.t.Logf("%d switches", s.count)
}

func (s *randomSwitcher) makeLocal(topic string) {
	switchAll := func() {
		in := apitypes.Switch{To: upstream.Local, SendersPaused: hasFIFOName(topic)}
		for _, queue := range firstRelease[topic] {
			s.switchOne("queues", queue, in)
		}
		for _, queue := range firstRelease[topic] {
			polltest.Until(s.t, queue+" is local, because its backlog fits", func() bool {
				got, _ := s.status(s.prefix + queue) // zero if the node is dead
				return got.Stage == upstream.Local
			})
		}
		s.switchOne("topics", topic, in)
	}
	if !hasFIFOName(topic) {
		switchAll()
		return
	}
	for _, queue := range firstRelease[topic] {
		s.switchOne("queues", queue, apitypes.Switch{To: upstream.Pull})
	}
	s.whileFIFOPaused(switchAll)
}

func pick[T any](choices ...T) T { return choices[rand.IntN(len(choices))] }

func (s *randomSwitcher) switchAnyPartOf(topic string) {
	if rand.IntN(4) == 0 {
		s.switchOne("topics", topic, apitypes.Switch{To: upstream.Proxy})
		return
	}
	s.switchOne("queues", pick(firstRelease[topic]...), apitypes.Switch{To: pick(upstream.Proxy, upstream.Proxy, upstream.Pull, upstream.Local)})
}

// switchOne repeats a failed switch only if faults and kills can explain the failure.
func (s *randomSwitcher) switchOne(collection, name string, in apitypes.Switch) {
	var err error
	polltest.Poll(waitTimeout, func() bool {
		err = s.switchByAPI(collection, name, in)
		return err == nil || !s.killsNodes
	})
	check(s.t, err)
	s.count++
}
