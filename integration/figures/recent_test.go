//go:build postgres

package figures

import (
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/cli"
)

type recentList struct{ Messages []recentRow }

type recentRow struct {
	Outcome string
	Target  string
	LeftAt  time.Time
}

// deadLetterOnSecondNode lets the first node send and receive a message, and the second node move it to the dead-letter
// queue after a minute. It returns the message's original queue.
func (c *cluster) deadLetterOnSecondNode() *queue {
	dead := c.create(queue{name: "dead", retention: time.Hour})
	orders := c.create(queue{name: "orders", retention: time.Hour, target: dead, maxReceives: 1})

	c.useNode(0)
	c.send(orders, 0, "poison")
	c.useNode(0)
	c.receive(orders, 30*time.Second)

	c.advanceTo("1m")
	c.useNode(1)
	c.receive(orders, 30*time.Second)
	return orders
}

var deadLetteredAfterAMinute = recentList{Messages: []recentRow{{Outcome: "dead_lettered", Target: "dead", LeftAt: start.Add(time.Minute)}}}

func TestRecentFindsTheDeadLetterOfAnotherNode(t *testing.T) {
	t.Parallel()
	c := newPostgreSQLCluster(t)
	orders := c.deadLetterOnSecondNode()
	wantFromNode(c, c.nodes[0], "/api/queues/orders/recent", deadLetteredAfterAMinute)

	c.useNode(1)
	c.redrive(orders)
	wantFromNode(c, c.nodes[0], "/api/queues/orders/recent", deadLetteredAfterAMinute)
}

func TestRecentRecordsTheDeadLetterOfAnotherNodeAtItsOwnRedrive(t *testing.T) {
	t.Parallel()
	c := newPostgreSQLCluster(t)
	orders := c.deadLetterOnSecondNode()

	c.useNode(0)
	c.redrive(orders)
	wantFromNode(c, c.nodes[0], "/api/queues/orders/recent", deadLetteredAfterAMinute)
}

func TestRecentClaimsNoRemovalOfADeadLetterThatAnotherNodeRedrove(t *testing.T) {
	t.Parallel()
	c := newPostgreSQLCluster(t)
	orders := c.deadLetterOnSecondNode()

	c.useNode(1)
	c.redrive(orders)
	wantFromNode(c, c.nodes[0], "/api/queues/orders/recent", recentList{Messages: []recentRow{{Outcome: "gone"}}})

	var output strings.Builder
	code := cli.Execute(t.Context(), []string{"show", "orders", "--recent", "--server", "http://" + c.nodes[0].AdminAddr()}, &output, &output)
	const want = "may have been deleted, dead-lettered or redriven through another node"
	if code != 0 || !strings.Contains(output.String(), want) {
		t.Errorf("queues show --recent: exit %d, want 0 and %q in:\n%s", code, want, &output)
	}
}
