//go:build linux

package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"queues/engine/store/postgres/pgtest"
	"queues/integration/torture/wire"
)

// longOutage outlasts the store's timeouts.
const longOutage = 18 * time.Second

// clusterFault is one kind of fault in a cluster.
type clusterFault struct {
	name string
	// cause injects the fault, and returns when the cluster is able to recover.
	cause func(*clusterTrial, context.Context) error
	// noStandby is true if it needs a database without a standby.
	noStandby bool
	// noOutage is true if every running node keeps its connection to the database; see [history.Outage].
	noOutage bool
}

// plan returns the faults of a run: those of a lone database, then all others
// in random order.
func (t *clusterTrial) plan() (plan []clusterFault) {
	add := func(n int, kinds ...clusterFault) {
		kinds = slices.DeleteFunc(kinds, func(m clusterFault) bool { return !strings.Contains(m.name, t.Fault) })
		for i := 0; i < n && len(kinds) > 0; i++ {
			plan = append(plan, kinds[i%len(kinds)])
		}
	}

	kills := t.killsOf(100, 10)
	crashes := kills
	outages := kills / 4
	if t.Short {
		crashes = (kills + 9) / 10
		outages = kills / 2
	}

	if t.disk != nil {
		// A full disk comes first, while the tables still grow.
		add(max(1, crashes/15),
			clusterFault{name: "disk: full", cause: (*clusterTrial).fillDisk, noStandby: true},
			clusterFault{name: "disk: full, with no space for the WAL", cause: (*clusterTrial).fillDiskAndWAL, noStandby: true})
		add(max(1, crashes/4), clusterFault{name: "disk: power loss of the database and all nodes", cause: (*clusterTrial).cutPower, noStandby: true})
	}
	add(crashes, clusterFault{name: "standalone database killed", cause: (*clusterTrial).killDatabase, noStandby: true})
	lone := len(plan)

	add(kills, clusterFault{name: "node killed", cause: (*clusterTrial).killNode, noOutage: true})
	add(outages,
		clusterFault{name: "node frozen", cause: (*clusterTrial).freezeNode},
		clusterFault{name: "high latency between a node and the database", cause: (*clusterTrial).delayNode},
		clusterFault{name: "another session holds a queue's lock", cause: (*clusterTrial).holdLock},
		clusterFault{name: "node's packets dropped", cause: (*clusterTrial).silenceNode},
		clusterFault{name: "database's responses lost", cause: (*clusterTrial).dropResponses},
		clusterFault{name: "database's packets dropped", cause: (*clusterTrial).silenceDatabase},
		clusterFault{name: "standby disconnected", cause: (*clusterTrial).cutStandby})
	add(t.Failovers,
		clusterFault{name: "failover: primary killed", cause: (*clusterTrial).killPrimary},
		clusterFault{name: "failover: waits for the standby cancelled first", cause: (*clusterTrial).cancelWaits},
		clusterFault{name: "failover: standby disconnected first", cause: (*clusterTrial).isolatePrimary},
		clusterFault{name: "failover: two primaries for a while", cause: (*clusterTrial).splitBrain},
		clusterFault{name: "failover: primary silently unreachable", cause: (*clusterTrial).vanishPrimary})

	rest := plan[lone:]
	t.random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	return plan
}

// awaitActiveNode waits up to two seconds for a randomly chosen action to succeed, and returns the node that
// responded last.
func (t *clusterTrial) awaitActiveNode(ctx context.Context) *node {
	actions := []string{"SendMessage", "SendMessageBatch", "ReceiveMessage", "DeleteMessage", "StartMessageMoveTask"}
	wanted := actions[t.random.IntN(len(actions))]
	chosen := t.random.IntN(len(t.nodes))
	t.watch(ctx, 2*time.Second, func(action string, a *wire.Response) bool {
		if i := slices.Index(t.urls(nil), a.Server); i >= 0 {
			chosen = i
		}
		return action == wanted
	})
	return t.nodes[chosen]
}

// sleepDuringFault sleeps for the length of a fault: up to three seconds, or sometimes longOutage in a full run.
func (t *clusterTrial) sleepDuringFault() {
	length := time.Duration(500+t.random.IntN(2500)) * time.Millisecond
	if !t.Short && t.random.IntN(4) == 0 {
		length = longOutage
	}
	time.Sleep(length)
}

func (t *clusterTrial) killDatabase(ctx context.Context) error {
	t.awaitActiveNode(ctx)
	return errors.Join(t.primary.Kill(), t.primary.Start(ctx))
}

// killNode kills a node, checks that the other nodes keep working, and restarts it.
func (t *clusterTrial) killNode(ctx context.Context) error {
	n := t.awaitActiveNode(ctx)
	n.Kill()
	if err := t.awaitProgress(ctx, n); err != nil {
		return err
	}
	return t.startNode(n)
}

// freezeNode suspends a node while the other nodes take its traffic, so that it resumes with stale state.
func (t *clusterTrial) freezeNode(ctx context.Context) error {
	n := t.awaitActiveNode(ctx)
	if err := n.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	t.load.Client.Use(t.urls(n)...)
	t.sleepDuringFault()
	return n.Signal(syscall.SIGCONT)
}

// delayNode adds latency to one node's database link, and checks that the other nodes keep working.
func (t *clusterTrial) delayNode(ctx context.Context) error {
	n := t.awaitActiveNode(ctx)
	n.proxies[t.primaryHost].Delay(50 * time.Millisecond)
	defer n.proxies[t.primaryHost].Delay(0)
	time.Sleep(time.Second) // it has its share of the calls
	return t.awaitProgress(ctx, n)
}

// holdLock holds one queue's advisory lock from another session, and checks that all nodes keep serving
// other queues.
func (t *clusterTrial) holdLock(ctx context.Context) error {
	const lockSQL = `select pg_advisory_lock(('` + clusterSchema + `'::regnamespace::oid::bigint << 32) + number)
		from ` + clusterSchema + `.queues where name = 'fair'`
	stranger, err := pgx.Connect(ctx, t.primary.URL())
	if err != nil {
		return err
	}

	if _, err := stranger.Exec(ctx, lockSQL); err != nil {
		return errors.Join(err, stranger.Close(ctx))
	}

	t.sleepDuringFault()
	err = t.awaitProgress(ctx, nil)
	return errors.Join(err, stranger.Close(ctx))
}

// silenceNode stalls one node's database traffic, so that its statements arrive after the other nodes have
// moved on.
func (t *clusterTrial) silenceNode(ctx context.Context) error {
	n := t.awaitActiveNode(ctx)
	n.proxies[t.primaryHost].Blackhole()
	time.Sleep(t.load.Interval) // some calls run into it
	t.load.Client.Use(t.urls(n)...)
	t.sleepDuringFault()
	n.proxies[t.primaryHost].Heal()
	return nil
}

// dropResponses drops the database's responses, so that commits succeed without the nodes knowing.
func (t *clusterTrial) dropResponses(context.Context) error {
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).BlockResponses)
	time.Sleep(5 * t.load.Interval)
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).Cut)
	t.sleepDuringFault()
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).Heal)
	return nil
}

func (t *clusterTrial) silenceDatabase(context.Context) error {
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).Blackhole)
	t.sleepDuringFault()
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).Heal)
	return nil
}

func (t *clusterTrial) cutStandby(context.Context) error {
	t.replication.Cut()
	t.sleepDuringFault()
	t.replication.Heal()
	return nil
}

func (t *clusterTrial) killPrimary(ctx context.Context) error {
	t.awaitActiveNode(ctx)
	return t.failOver(ctx)
}

// cancelWaits blocks replication, cancels the commits' waits for the standby, and fails over. Those
// commits are visible but not replicated, so a node must not acknowledge a retry that finds them.
func (t *clusterTrial) cancelWaits(ctx context.Context) error {
	t.replication.Blackhole()
	err := t.primary.Exec(ctx, `do $$ begin for i in 1..200 loop
		perform pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep';
		perform pg_stat_clear_snapshot(), pg_sleep(0.01);
		end loop; end $$`)
	return errors.Join(err, t.failOver(ctx))
}

// isolatePrimary blocks replication until the nodes' commits time out, then fails over.
func (t *clusterTrial) isolatePrimary(ctx context.Context) error {
	t.replication.Blackhole()
	time.Sleep(longOutage)
	return t.failOver(ctx)
}

// splitBrain moves one node to the new primary while the others use the old one.
func (t *clusterTrial) splitBrain(ctx context.Context) error {
	n := t.awaitActiveNode(ctx)
	t.replication.Blackhole()
	n.proxies[t.primaryHost].Cut()
	if err := t.standby.Promote(ctx); err != nil {
		return err
	}
	time.Sleep(longOutage)
	return t.dropPrimary()
}

// vanishPrimary fails over without closing the connections to the old primary, so that the nodes must
// detect it by timeout.
func (t *clusterTrial) vanishPrimary(ctx context.Context) error {
	t.forEachProxy(t.primaryHost, (*pgtest.Proxy).Blackhole)
	t.replication.Blackhole()
	return t.failOver(ctx)
}

// leaveStandbyBehind lets the primary acknowledge commits that the standby does
// not have.
func (t *clusterTrial) leaveStandbyBehind(ctx context.Context) error {
	t.replication.Cut()
	if err := t.primary.Set(ctx, "synchronous_standby_names", ""); err != nil {
		return err
	}

	for range 3 {
		if err := t.awaitProgress(ctx, nil); err != nil {
			return err
		}
	}
	return nil
}
