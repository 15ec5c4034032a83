package figures

import (
	"path/filepath"
	"testing"
	"time"

	"queues/cmd/queues/server"
	"queues/engine/store/encryption"
)

func TestFiguresOnSQLite(t *testing.T) {
	t.Parallel()
	runTraffic(newCluster(t, server.Config{Data: t.TempDir(), Sync: "off", Recent: new(true)}, 1))
}

func TestFiguresOfEncryptedQueues(t *testing.T) {
	t.Parallel()
	keys := filepath.Join(t.TempDir(), "keys.yaml")
	if err := encryption.AddKey(keys, encryption.NewKey{}); err != nil {
		t.Fatal(err)
	}
	runTraffic(newCluster(t, server.Config{Data: t.TempDir(), Sync: "off", Recent: new(true), EncryptionKeys: keys}, 1))
}

// runTraffic sends traffic with every kind of event, and compares the figures with the ledger after each stage.
func runTraffic(c *cluster) {
	const day = 24 * time.Hour
	dead := c.create(queue{name: "dead", retention: 14 * day})
	orders := c.create(queue{name: "orders", retention: 4 * day, target: dead, maxReceives: 2})
	brief := c.create(queue{name: "brief", retention: 70 * time.Second})
	ordered := c.create(queue{name: "ordered.fifo", retention: 4 * day})
	bulk := c.create(queue{name: "bulk", retention: 4 * day})
	pushed := c.create(queue{name: "pushed", retention: 4 * day})
	feed := c.create(queue{name: "feed", retention: 4 * day})
	backlog := c.create(queue{name: "backlog", retention: 4 * day})
	failing := c.create(queue{name: "failing", retention: 4 * day})
	c.createTopic(feed)
	c.createAlarms()

	// Messages come and go within one minute.
	c.advanceTo("2s")
	c.send(orders, 0, "a", "bb", "ccc")
	c.send(brief, 0, "purged")
	c.measureOverhead(brief, orders, dead, backlog, failing)
	c.send(backlog, 0, numbered(30)...)
	c.send(ordered, 0, "x")
	c.measureOverhead(ordered)
	c.send(ordered, 0, "y", "x")
	c.publish("order", "first")
	c.measureOverhead(feed)
	c.publish("order", "second")
	c.publish("refund", "filtered")
	c.sendToMissingQueue()
	c.deliverByPush(pushed, "one", "two", "three")
	c.advanceTo("40s")
	c.receive(orders, 30*time.Second)
	c.purge(brief)
	c.advanceTo("57s")
	c.delete(orders, "a", "bb", "ccc")
	c.advanceTo("1m")
	c.wantFigures()
	c.wantTrend(backlog, "+30 in 1 min")

	// Two messages fail twice and become dead letters. Another is delayed, and another expires.
	c.advanceTo("1m5s")
	c.send(orders, 0, "poison 1", "poison 2", "retried")
	c.send(orders, 2*time.Minute, "delayed")
	c.send(brief, 0, "expires")
	c.send(failing, 0, numbered(10)...)
	c.receive(failing, 20*time.Second)
	c.useNode(0)
	c.receive(orders, 20*time.Second)
	c.advanceTo("1m50s")
	c.receive(failing, 30*time.Second)
	c.receive(orders, 30*time.Second)
	c.advanceTo("2m")
	c.wantFigures()
	c.wantTrend(failing, "failing")

	c.advanceTo("2m10s")
	c.delete(orders, "retried")
	c.deleteByTask(bulk)
	c.advanceTo("2m30s")
	c.receive(orders, 30*time.Second)
	c.advanceTo("3m")
	c.wantFigures()

	// The dead letters wait through a quiet minute, and are then redriven. Recent messages are per node, so the node
	// that has received them must see the redrive to know their outcome.
	c.advanceTo("5m20s")
	c.useNode(0)
	c.redrive(orders)
	c.wantDeadLetters("orders", "poison 1", "poison 2")
	c.receive(orders, 10*time.Minute)
	c.delete(orders, "poison 1")
	c.consume(backlog)
	c.advanceTo("6m")
	c.wantFigures()
	c.wantTrend(backlog, "empty in 10 min")

	// All servers are down for two whole minutes, with messages in each state.
	c.advanceTo("6m10s")
	c.send(orders, 0, "waits")
	c.send(orders, 15*time.Minute, "very late")
	c.stop()
	c.advanceTo("9m30s")
	c.start()
	c.delete(orders, "delayed")
	c.publish("order", "third")
	for range 6 {
		c.receive(brief, time.Minute) // the list of calls merges empty receives, but each has its own duration
	}
	c.advanceTo("10m")
	c.wantFigures()

	// The last hour no longer includes the dead letters, and older minutes are compacted.
	c.advanceTo("2h10m30s")
	c.receive(orders, time.Minute)
	c.delete(orders, "poison 2", "waits", "very late")
	c.advanceTo("2h11m")
	c.wantFigures()
}

// wantDeadLetters checks that the recent messages of a queue, on some node, show these bodies as dead-lettered.
func (c *cluster) wantDeadLetters(queue string, bodies ...string) {
	c.t.Helper()
	isDead := map[string]bool{}
	for _, n := range c.nodes {
		var recent struct {
			Messages []struct {
				Start   string
				Outcome string
			}
		}
		c.get(n, "/api/queues/"+queue+"/recent", &recent)
		for _, m := range recent.Messages {
			isDead[m.Start] = isDead[m.Start] || m.Outcome == "dead_lettered"
		}
	}

	for _, body := range bodies {
		if !isDead[body] {
			c.t.Errorf("no node shows %q as dead-lettered; the messages that are shown so: %v", body, isDead)
		}
	}
}
