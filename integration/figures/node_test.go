package figures

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"time"

	"queues/engine/base/polltest"
)

// chartSeconds is the length of the chart of calls.
const chartSeconds = 600

// nodeLedger is the test's account of its calls to one node, for the figures that cover only that node. It is also
// the HTTP client of those calls.
type nodeLedger struct {
	cluster *cluster
	node    *node
	// calls, errors and durationsMS are by Unix second.
	calls       map[int64]int64
	errors      map[int64]int64
	durationsMS map[int64][]float64
	uses        map[*queue]*use
	copies      copyCounts
}

// use has the sends, receives and deletes of one queue, by these names.
type use struct {
	total   map[string]int64
	minutes map[int]map[string]int64
	last    map[string]time.Time
}

func newNodeLedger(c *cluster) *nodeLedger {
	return &nodeLedger{
		cluster:     c,
		calls:       map[int64]int64{},
		errors:      map[int64]int64{},
		durationsMS: map[int64][]float64{},
		uses:        map[*queue]*use{},
	}
}

func (l *nodeLedger) Do(request *http.Request) (*http.Response, error) {
	began := time.Now()
	response, err := l.cluster.http.Do(request)
	if err != nil {
		return nil, err
	}

	second := l.cluster.ledger.now.Unix()
	l.calls[second]++
	if response.StatusCode != http.StatusOK {
		l.errors[second]++
	}

	// A node records a call after it has responded, and the clock must not move before then.
	polltest.Until(l.cluster.t, "the node to count the call", func() bool {
		var got callList
		l.cluster.get(l.node, "/api/calls?limit=1", &got)
		return got.History.Calls[chartSeconds-1] >= l.calls[second]
	})
	l.addDuration(began)
	return response, nil
}

func (l *nodeLedger) count(q *queue, verb string, n int) {
	now := l.cluster.ledger.now
	if l.uses[q] == nil {
		l.uses[q] = &use{total: map[string]int64{}, minutes: map[int]map[string]int64{}, last: map[string]time.Time{}}
	}
	u := l.uses[q]
	if u.minutes[minuteNumber(now)] == nil {
		u.minutes[minuteNumber(now)] = map[string]int64{}
	}

	u.total[verb] += int64(n)
	u.minutes[minuteNumber(now)][verb] += int64(n)
	u.last[verb] = now
}

type queueCallers struct {
	Senders   callerList
	Receivers callerList
}

type callerList struct{ Clients []caller }

type caller struct {
	Messages int64
	Deletes  int64
	Last     time.Time
}

// callersAt returns the callers of a queue that a single client has used.
func (u *use) callersAt(now time.Time) (want queueCallers) {
	lastMinute := u.minutes[minuteNumber(now)-1]
	if last := u.last["sends"]; !last.IsZero() {
		want.Senders.Clients = []caller{{Messages: lastMinute["sends"], Last: last}}
	}
	if last := u.lastAsReceiver(); !last.IsZero() {
		want.Receivers.Clients = []caller{{Messages: lastMinute["receives"], Deletes: lastMinute["deletes"], Last: last}}
	}
	return want
}

func (u *use) lastAsReceiver() time.Time {
	if u.last["deletes"].After(u.last["receives"]) {
		return u.last["deletes"]
	}
	return u.last["receives"]
}

type consumerList struct {
	Consumers []consumerRow
	Total     int
}

type consumerRow struct {
	Queue    string
	Visible  int64
	InFlight int64
	Totals   consumerTotals
}

type consumerDetail struct {
	Totals     consumerTotals
	Deliveries []delivery
}

type delivery struct {
	Messages int
	TookMS   int64
}

type consumerTotals struct {
	Batches       int64
	FailedBatches int64
	Acked         int64
	Retried       int64
}

type callList struct {
	Rate    int64
	Errors  int64
	History callHistory
}

type callHistory struct {
	Calls  []int64
	Errors []int64
}

// wantNodeFigures compares a node's callers, polling consumers and calls with its ledger.
func (c *cluster) wantNodeFigures(n *node) {
	c.t.Helper()
	now := c.ledger.now
	var pollers consumerList
	for _, q := range c.ledger.queues {
		u := n.ledger.uses[q]
		if u == nil {
			wantFromNode(c, n, "/api/queues/"+q.name, queueCallers{})
			continue
		}

		wantFromNode(c, n, "/api/queues/"+q.name, u.callersAt(now))

		if now.Sub(u.lastAsReceiver()) < time.Hour {
			gauges := q.gauges(now)
			pollers.Total++
			pollers.Consumers = append(pollers.Consumers, consumerRow{
				Queue:    q.name,
				Visible:  gauges["visible"],
				InFlight: gauges["inFlight"],
				Totals:   consumerTotals{Acked: u.total["deletes"]},
			})
		}
	}
	wantFromNode(c, n, "/api/consumers?find=poller", pollers)
	wantFromNode(c, n, "/api/calls", n.ledger.callsAt(now))
	wantFromNode(c, n, "/api/calls", n.ledger.latenciesAt(now))
}

// callsAt returns the calls of each second of the chart, and the totals of its last minute.
func (l *nodeLedger) callsAt(now time.Time) (list callList) {
	for age := int64(chartSeconds - 1); age >= 0; age-- {
		second := now.Unix() - age
		list.History.Calls = append(list.History.Calls, l.calls[second])
		list.History.Errors = append(list.History.Errors, l.errors[second])
		if age < 60 {
			list.Rate += l.calls[second]
			list.Errors += l.errors[second]
		}
	}
	return list
}

// deliverByPush sends messages, and lets a new push subscription deliver them in one batch, which takes two seconds.
// Any node may run the subscription, so the sum of the nodes' totals is compared.
func (c *cluster) deliverByPush(q *queue, bodies ...string) {
	const took = 2 * time.Second
	var hasArrived atomic.Bool
	processing, respond := context.WithCancel(c.t.Context())
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		hasArrived.Store(true)
		<-processing.Done()
	}))
	defer endpoint.Close()
	defer respond()

	c.send(q, 0, bodies...)
	settings := `{"endpoint":"` + endpoint.URL + `","batchSize":10,"batchTimeoutSeconds":0}`
	c.callAdmin(c.next(), http.MethodPost, "/api/queues/"+q.name+"/subscription", settings, new(any))

	polltest.Until(c.t, "the batch to reach the endpoint", hasArrived.Load)
	c.ledger.receive(q, time.Minute)
	c.observe()

	c.advanceTo((c.ledger.now.Sub(start) + took).String())
	respond()

	var sum consumerTotals
	var deliveries []delivery
	want := consumerTotals{Batches: 1, Acked: int64(len(bodies))}
	polltest.Until(c.t, "the totals of the push subscription to include its deliveries", func() bool {
		sum = consumerTotals{}
		deliveries = nil
		for _, n := range c.nodes {
			var row consumerDetail
			c.get(n, "/api/queues/"+q.name+"/consumers/subscription", &row)
			sum.Batches += row.Totals.Batches
			sum.FailedBatches += row.Totals.FailedBatches
			sum.Acked += row.Totals.Acked
			sum.Retried += row.Totals.Retried
			deliveries = append(deliveries, row.Deliveries...)
		}
		return sum.Acked >= want.Acked
	})
	if sum != want {
		c.t.Errorf("the totals of the push subscription are %+v, want %+v", sum, want)
	}
	if want := []delivery{{Messages: len(bodies), TookMS: took.Milliseconds()}}; !slices.Equal(deliveries, want) {
		c.t.Errorf("the deliveries of the push subscription are %+v, want %+v", deliveries, want)
	}

	for _, body := range bodies {
		c.ledger.process(q, body)
	}
	c.observe()
}
