//go:build postgres && external

package cluster

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"queues/engine/base/polltest"
)

// pause is how long a zone stays paused: well beyond the 20 seconds of Patroni's lock.
const pause = 38 * time.Second

// zoneFault is a failure of a synchronous cluster.
type zoneFault struct {
	// begin causes the failure, and returns a function that repairs it.
	begin func(c *cluster, primary, standby zone) (repair func())
	// keepsPrimary is true if no standby is promoted.
	keepsPrimary bool
	// lasts is the least time until the repair.
	lasts time.Duration
	// blocksSends is true if sends cannot resume before the repair.
	blocksSends bool
}

var zoneFaults = map[string]zoneFault{
	"PrimaryKilled": {begin: func(c *cluster, primary, _ zone) func() {
		c.kill(primary)
		return func() { c.boot(primary) }
	}},
	// Clients still reach the node in the primary's zone, and that node still reaches the old primary.
	"PrimaryPartitioned": {begin: func(c *cluster, primary, _ zone) func() {
		c.cut(primary, primary.others()...)
		return c.heal
	}},
	"PrimaryPaused": {
		lasts: pause,
		begin: func(c *cluster, primary, _ zone) func() {
			c.signal(primary, syscall.SIGSTOP)
			c.isolate(primary)
			return func() {
				c.heal()
				c.signal(primary, syscall.SIGCONT)
			}
		},
	},
	// Unlike in a pause, the kernel accepts connections and buffers their data.
	"PrimaryFrozen": {
		lasts: pause,
		begin: func(c *cluster, primary, _ zone) func() {
			c.signal(primary, syscall.SIGSTOP)
			return func() { c.signal(primary, syscall.SIGCONT) }
		},
	},
	"Switchover": {begin: func(c *cluster, primary, standby zone) func() {
		body := fmt.Sprintf(`{"leader": %q, "candidate": %q}`, primary.name(), standby.name())
		go doWith(c.client, plain(c.t, "POST", primary.url(8008)+"/switchover", body)) // it responds only after the promotion
		return func() {}
	}},
	"PatroniKilled": {begin: func(c *cluster, primary, _ zone) func() {
		c.patroni[primary].Kill()
		return func() { c.startPatroni(primary) }
	}},
	"PatroniFrozen": {begin: func(c *cluster, primary, _ zone) func() {
		check(c.t, c.patroni[primary].Signal(syscall.SIGSTOP))
		return func() { check(c.t, c.patroni[primary].Signal(syscall.SIGCONT)) }
	}},
	"StandbyKilled": {
		keepsPrimary: true,
		begin: func(c *cluster, _, standby zone) func() {
			c.kill(standby)
			return func() { c.boot(standby) }
		},
	},
	"BothStandbysCutOff": {
		keepsPrimary: true,
		lasts:        20 * time.Second,
		blocksSends:  true,
		begin: func(c *cluster, primary, _ zone) func() {
			for _, z := range primary.others() {
				c.run(primary, "iptables", "-w", "-A", "INPUT", "-s", z.address(), "-p", "tcp", "--dport", "5432", "-j", "DROP")
			}
			return c.heal
		},
	},
}

func TestZones(t *testing.T) {
	t.Parallel()
	for name, fault := range zoneFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, true)
			l := startLedger(c, zonesFront)
			primary := c.awaitReplication()

			begun := time.Now()
			repair := fault.begin(c, primary, primary.others()[0])
			if !fault.keepsPrimary {
				c.awaitPrimary(primary.others()...)
				t.Logf("a standby was promoted after %.1f s", time.Since(begun).Seconds())
			}
			if !fault.blocksSends {
				l.awaitProgress()
				_, resumed := l.longestWait(begun)
				t.Logf("sends resumed after %.1f s", resumed.Sub(begun).Seconds())
			}
			time.Sleep(time.Until(begun.Add(fault.lasts)))

			repaired := time.Now()
			repair()
			c.awaitReplication()
			c.awaitNodes()
			l.awaitProgress()

			wait, _ := l.longestWait(repaired)
			acknowledged, lost := l.settle()
			t.Logf("%d sends were acknowledged; the longest that ended after the repair took %.1f s", acknowledged, wait.Seconds())
			if lost > 0 {
				t.Errorf("%d acknowledged messages were lost", lost)
			}

			c.run(outside, *program, "backup", "verify", "--store", storeURL("queues_node"))
			for _, z := range zones {
				if code := c.notice(z); code == "commits_lost" || code == "replication" {
					t.Errorf("the node of %s has the notice %s, want neither commits_lost nor replication", z.name(), code)
				}
			}
		})
	}
}

func TestAsynchronousFailover(t *testing.T) {
	t.Parallel()
	c := startCluster(t, false)
	primary := c.awaitReplication()
	allReport := func(code string) {
		t.Helper()
		for _, z := range zones {
			polltest.Until(c.t, "the node of "+z.name()+" has the notice "+code, func() bool { return c.notice(z) == code })
		}
	}

	// The primary accepts this node's writes until Patroni notices the partition.
	l := startLedger(c, primary.url(9324))
	allReport("replication")

	c.cut(primary, primary.others()...)
	c.awaitPrimary(primary.others()...)
	c.heal()
	c.awaitNodes()
	l.awaitProgress()

	acknowledged, lost := l.settle()
	t.Logf("%d of %d acknowledged messages were lost", lost, acknowledged)
	if lost == 0 {
		t.Fatal("the partition lost nothing, so there is no loss to report")
	}

	allReport("commits_lost")
	c.run(primary, *program, "status", "--dismiss", "commits_lost")
	allReport("replication")
}
