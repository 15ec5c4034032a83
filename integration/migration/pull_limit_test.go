//go:build external

package migration

import (
	"fmt"
	"strings"
	"testing"

	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
	"queues/integration/internal/fakeaws"
)

// pullLimit is less than a quarter of the backlog of sendBacklog.
const pullLimit = "--max-pull-bytes=16KiB"

// limitPull gives the nodes pullLimit, and each test a backlog before each switch. Call it before start.
func (c *cluster) limitPull(tests []*switchTest) {
	c.args = append(c.args, pullLimit)
	for _, test := range tests {
		test.beforeSwitch = test.disturbUpstream
	}
}

// sendBacklogs sends a backlog to each of the application's standard queues on AWS.
func (a *application) sendBacklogs() {
	for queue, l := range a.loads {
		if !hasFIFOName(queue) {
			sendBacklog(a.t, sdkClient{a.account.sdk, a.urlOnAWS(queue)}, false, &l.ledger)
		}
	}
}

func sendKilobytes(t testing.TB, to client, count int, label string) {
	for i := range count {
		_, err := to.send(t.Context(), fmt.Sprint(label, i, strings.Repeat("x", backlogBodySize)), nil, nil)
		check(t, err)
	}
}

func TestLocalSendsDoNotStopAnotherQueuesPull(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, fakeaws.Behavior{}), overPostgres)
		c.encrypt()
		c.limitPull(nil)
		busy, _ := c.declare(false)
		other, otherURL := c.declare(false)
		c.start()
		check(t, c.requestStage(busy, upstream.Local))
		check(t, c.requestStage(other, upstream.Local))
		sendKilobytes(t, c.sdkClient(busy), backlogMessages, "local")
		c.restartAfter(func() {}) // no poll from before the sends stays open

		sendKilobytes(t, sdkClient{c.origin.sdk, otherURL}, 10, "upstream")

		c.awaitLocalMessages(other, 10)
	})
}

func TestNewSendsDoNotPassABacklogBeyondThePullLimit(t *testing.T) {
	onBothStores(t, func(t *testing.T, overPostgres bool) {
		c := newCluster(t, startFake(t, fakeaws.Behavior{}), overPostgres)
		c.encrypt()
		c.limitPull(nil)
		name, url := c.declare(false)
		const rounds = 4
		for range rounds {
			sendBacklog(t, sdkClient{c.origin.sdk, url}, false, new(upstreamtest.Checker))
		}
		c.start()
		check(t, c.requestStage(name, upstream.Local))

		// A producer replaces each message that the consumer deletes.
		fromBacklog := 0
		q := &groupedQueue{cluster: c, name: name}
		q.receive(rounds*backlogMessages, func(m received) {
			if !strings.HasPrefix(m.Body, "new") {
				fromBacklog++
			}
			check(t, c.sdkClient(name).delete(t.Context(), m.Handle))
			sendKilobytes(t, c.sdkClient(name), 1, "new")
		})

		if want := rounds * backlogMessages * 9 / 10; fromBacklog < want {
			t.Errorf("%d of the first %d deliveries are from the backlog, want at least %d", fromBacklog, rounds*backlogMessages, want)
		}
	})
}
