package figures

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// queueRow has the figures of a queue in the list of queues.
type queueRow struct {
	Name              string
	Visible           int64
	InFlight          int64
	Delayed           int64
	Oldest            time.Time
	Sent              int64
	Received          int64
	Deleted           int64
	Returned          int64
	DeadLettered      int64
	DeadLetteredHour  int64
	DeduplicatedTotal int64
	LastSend          time.Time
	LastReceive       time.Time
	DeadLetters       count
	History           map[string][]int64
	Trend             trend
}

type count struct{ Count int64 }

type queueList struct {
	Queues  []queueRow
	Total   int
	Summary summary
}

type summary struct {
	All         int
	FIFO        int
	Idle        int
	Topics      int
	DeadLetters int64
}

type queueDetail struct {
	queueRow
	ArrivedHour  int64
	Bytes        int64
	FirstExpires time.Time
}

type messageList struct {
	Messages []messageRow
	Scanned  int
	Of       int
}

type messageRow struct {
	Size         int64
	ReceiveCount int
}

type search struct{ Total searchTotal }

type searchTotal struct {
	Queues   int
	Messages int
}

type serverInfo struct{ Namespaces []namespace }

type namespace struct {
	Queues int
	Topics int
}

// charts has nil for a period in which no server ran.
type charts struct {
	From  time.Time
	Sums  map[string][]*int64
	Last  map[string][]*int64
	Peak  map[string][]*int64
	Marks []mark
}

type mark struct {
	At    time.Time
	Kind  string
	Alarm string
}

type deadLetterRow struct {
	Name         string
	Count        int64
	Hour         int64
	FirstExpires time.Time
}

type deadLetterList struct {
	Queues []deadLetterRow
	Total  int
	Count  int64
	Hour   int64
}

type topologyRow struct {
	Name             string
	Visible          int64
	Sent             int64
	Received         int64
	DeadLettered     int64
	DeadLetteredHour int64
	Target           count
}

type topology struct {
	Queues []topologyRow
	Total  int
}

// wantFigures compares the figures of every node with the ledger. A minute must have just begun, because the counts of
// the last 60 seconds are estimates at other times.
func (c *cluster) wantFigures() {
	c.t.Helper()
	l := c.ledger
	list := queueList{Total: len(l.queues), Summary: summary{All: len(l.queues), Topics: 1}}
	everything := searchTotal{Queues: len(l.queues)}
	var deadLetters deadLetterList
	var lines topology

	for _, name := range slices.Sorted(maps.Keys(l.queues)) {
		q := l.queues[name]
		row := l.rowOf(q)
		list.Queues = append(list.Queues, row)
		everything.Messages += len(q.messages)
		wantResponse(c, "/api/queues/"+name, l.detailOf(q))
		wantResponse(c, "/api/queues/"+name+"/messages", messagesOf(q))
		for _, step := range []int{1, 5} {
			wantResponse(c, fmt.Sprintf("/api/queues/%s/history?from=%s&step=%dm", name, start.Format(time.RFC3339), step), l.chartsOf(q, step))
		}

		if l.isTarget(q) {
			dead := deadLetterRow{Name: name, Count: int64(len(q.messages)), Hour: l.sumOfHour(q, "deadArrived"), FirstExpires: l.detailOf(q).FirstExpires}
			deadLetters.Total++
			deadLetters.Queues = append(deadLetters.Queues, dead)
			deadLetters.Count += dead.Count
			deadLetters.Hour += dead.Hour
			continue
		}

		if q.isFIFO() {
			list.Summary.FIFO++
		}
		if hourAgo := l.now.Add(-time.Hour); len(q.messages) == 0 && q.lastSend.Before(hourAgo) && q.lastReceive.Before(hourAgo) {
			list.Summary.Idle++
		}
		lines.Total++
		lines.Queues = append(lines.Queues, topologyRow{
			Name:             name,
			Visible:          row.Visible,
			Sent:             row.Sent,
			Received:         row.Received,
			DeadLettered:     row.DeadLettered,
			DeadLetteredHour: row.DeadLetteredHour,
			Target:           row.DeadLetters,
		})
	}

	list.Summary.DeadLetters = deadLetters.Count
	wantResponse(c, "/api/queues?order=name", list)
	wantResponse(c, "/api/dead-letters", deadLetters)
	wantResponse(c, "/api/topology", lines)
	wantResponse(c, "/api/messages?queues=*&find=e", search{Total: everything})
	wantResponse(c, "/api/server", serverInfo{Namespaces: []namespace{{Queues: len(l.queues), Topics: 1}}})
	wantResponse(c, "/api/tasks", taskList{Tasks: l.tasks})
	c.wantTopicFigures()
	c.wantAlarmFigures()
	for _, n := range c.nodes {
		c.wantNodeFigures(n)
	}
}

// wantResponse compares the fields of want with the response of each node.
func wantResponse[T any](c *cluster, path string, want T) {
	c.t.Helper()
	for _, n := range c.nodes {
		wantFromNode(c, n, path, want)
	}
}

func wantFromNode[T any](c *cluster, n *node, path string, want T) {
	c.t.Helper()
	options := cmp.Options{
		cmp.AllowUnexported(queueDetail{}),
		cmpopts.EquateEmpty(),
		cmpopts.IgnoreMapEntries(func(_ string, series []int64) bool { return len(series) == 0 }),
		incidentOrder,
		cmpopts.SortSlices(func(a, b mark) bool { return fmt.Sprint(a) < fmt.Sprint(b) }),
		cmpopts.SortSlices(func(a, b cause) bool { return a.Name < b.Name }),
		cmpopts.SortSlices(func(a, b topologyRow) bool { return a.Name < b.Name }),
		cmpopts.SortSlices(func(a, b consumerRow) bool { return a.Queue < b.Queue }),
		cmpopts.SortSlices(func(a, b messageRow) bool {
			return a.Size < b.Size || a.Size == b.Size && a.ReceiveCount < b.ReceiveCount
		}),
	}

	var got T
	c.get(n, path, &got)
	if diff := cmp.Diff(want, got, options); diff != "" {
		c.t.Errorf("after %s, GET %s on node %d (-ledger +server):\n%s", c.ledger.now.Sub(start), path, slices.Index(c.nodes, n), diff)
	}
}

func (c *cluster) get(n *node, path string, into any) {
	c.t.Helper()
	c.callAdmin(n, http.MethodGet, path, "", into)
}

func (c *cluster) callAdmin(n *node, method, path, body string, into any) {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+n.AdminAddr()+path, strings.NewReader(body))
	c.check(err)
	request.Header.Set("Content-Type", "application/json")

	response, err := c.http.Do(request)
	c.check(err)
	defer response.Body.Close()

	data, err := io.ReadAll(response.Body)
	c.check(err)
	if response.StatusCode >= http.StatusMultipleChoices {
		c.t.Fatalf("%s %s = %s, want success: %s", method, path, response.Status, data)
	}
	c.check(json.Unmarshal(data, into))
}

func messagesOf(q *queue) messageList {
	list := messageList{Scanned: len(q.messages), Of: len(q.messages)}
	for _, m := range q.messages {
		list.Messages = append(list.Messages, messageRow{Size: m.size, ReceiveCount: m.receives})
	}
	return list
}

func (l *ledger) isTarget(q *queue) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(l.queues)), func(source *queue) bool { return source.target == q })
}

func sumOf(name string) func(*minute) int64 { return func(m *minute) int64 { return m.sums[name] } }

func lastOf(name string) func(*minute) int64 { return func(m *minute) int64 { return m.last[name] } }

func (l *ledger) rowOf(q *queue) queueRow {
	gauges := q.gauges(l.now)
	lastMinute := q.minute(minuteNumber(l.now) - 1).sums
	row := queueRow{
		Name:              q.name,
		Visible:           gauges["visible"],
		InFlight:          gauges["inFlight"],
		Delayed:           gauges["delayed"],
		Sent:              lastMinute["sent"],
		Received:          lastMinute["received"],
		Deleted:           lastMinute["deleted"],
		Returned:          lastMinute["returned"],
		DeadLettered:      lastMinute["deadLettered"],
		DeadLetteredHour:  l.sumOfHour(q, "deadLettered"),
		DeduplicatedTotal: q.deduplicated,
		LastSend:          q.lastSend,
		LastReceive:       q.lastReceive,
		History:           map[string][]int64{"visible": l.lastHour(q, lastOf("visible"))},
		Trend:             l.trendOf(q),
	}
	if row.Visible+row.InFlight > 0 {
		row.Oldest = q.oldest()
	}
	if q.target != nil {
		row.DeadLetters.Count = int64(len(q.target.messages))
	}
	return row
}

func (l *ledger) detailOf(q *queue) queueDetail {
	d := queueDetail{queueRow: l.rowOf(q), ArrivedHour: l.sumOfHour(q, "deadArrived"), Bytes: q.storedBytes()}
	if len(q.messages) > 0 {
		d.FirstExpires = q.oldest().Add(q.retention)
	}

	d.History["sent"] = l.lastHour(q, sumOf("sent"))
	d.History["deleted"] = l.lastHour(q, sumOf("deleted"))
	d.History["arrived"] = l.lastHour(q, sumOf("deadArrived"))
	d.History["inFlight"] = l.lastHour(q, lastOf("inFlight"))
	if q.target != nil {
		d.History["dead"] = l.lastHour(q.target, lastOf("visible"))
	}
	return d
}

// chartsOf returns a queue's history since the start, in periods of step minutes.
func (l *ledger) chartsOf(q *queue, step int) charts {
	want := charts{From: start, Sums: map[string][]*int64{}, Last: map[string][]*int64{}, Peak: map[string][]*int64{}}
	want.Marks = l.alarmMarks(q)

	current := minuteNumber(l.now)
	for first := 0; first <= current; first += step {
		period := minute{sums: map[string]int64{}, peak: map[string]int64{}}
		isUp := false
		for number := first; number < first+step && number <= current; number++ {
			m := q.minute(number)
			isUp = isUp || l.isUp[number]
			period.last = m.last
			for _, kind := range m.marks {
				want.Marks = append(want.Marks, mark{At: start.Add(time.Duration(first) * time.Minute), Kind: kind})
			}
			for name, n := range m.sums {
				period.sums[name] += n
			}
			for name, n := range m.peak {
				period.peak[name] = max(period.peak[name], n)
			}
		}

		appendPeriod(want.Sums, sumNames, period.sums, isUp)
		appendPeriod(want.Last, gaugeNames, period.last, isUp)
		appendPeriod(want.Peak, gaugeNames, period.peak, isUp)
	}
	return want
}

func appendPeriod(series map[string][]*int64, names []string, values map[string]int64, isUp bool) {
	for _, name := range names {
		var value *int64
		if isUp {
			value = new(values[name])
		}
		series[name] = append(series[name], value)
	}
}
