package figures

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// start is when the servers first start. It is the beginning of a minute.
var start = time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)

// The names of the series in a queue's history.
var (
	sumNames   = []string{"sent", "received", "deleted", "returned", "deadLettered", "deadArrived", "expired", "sentBytes", "processed", "processingMs"}
	gaugeNames = []string{"visible", "inFlight", "delayed", "oldest"}
)

// ledger is the test's own account of its traffic. It follows the documented rules of SQS, and reads no figure from a
// server but the overhead of a stored message and the duration of a single call.
type ledger struct {
	now    time.Time
	queues map[string]*queue
	// isUp has the numbers of the minutes in which a server ran.
	isUp map[int]bool
	// tasks has the newest task first.
	tasks     []task
	topic     *topic
	alarms    []alarm
	incidents []incident
}

type queue struct {
	name        string
	retention   time.Duration
	maxReceives int
	// target is the dead-letter queue, or nil.
	target *queue
	// overhead is set by [cluster.measureOverhead].
	overhead int64

	messages     map[string]*message
	minutes      map[int]*minute
	lastSend     time.Time
	lastReceive  time.Time
	deduplicated int64
}

type message struct {
	size  int64
	sent  time.Time
	state string
	// due is when the message becomes visible, unless it is visible.
	due      time.Time
	receives int
	received time.Time
}

// minute has a queue's figures for one minute, by the names of their series.
type minute struct {
	sums map[string]int64
	last map[string]int64
	peak map[string]int64
	// marks has the kinds of the annotations on the charts.
	marks []string
}

func minuteNumber(t time.Time) int { return int(t.Sub(start) / time.Minute) }

func (q *queue) minute(number int) *minute {
	if q.minutes[number] == nil {
		q.minutes[number] = &minute{sums: map[string]int64{}, peak: map[string]int64{}}
	}
	return q.minutes[number]
}

func (q *queue) isFIFO() bool { return strings.HasSuffix(q.name, ".fifo") }

// oldest returns the send time of the oldest message, or zero.
func (q *queue) oldest() (sent time.Time) {
	for _, m := range q.messages {
		if sent.IsZero() || m.sent.Before(sent) {
			sent = m.sent
		}
	}
	return sent
}

func (q *queue) gauges(now time.Time) map[string]int64 {
	gauges := map[string]int64{}
	for _, m := range q.messages {
		gauges[m.state]++
		gauges["oldest"] = max(gauges["oldest"], int64(now.Sub(m.sent)/time.Second))
	}
	return gauges
}

// observe enters the current gauges of all queues into a minute.
func (l *ledger) observe(number int) {
	for _, q := range l.queues {
		m := q.minute(number)
		m.last = q.gauges(l.now)
		for name, value := range m.last {
			m.peak[name] = max(m.peak[name], value)
		}
	}
}

func (l *ledger) count(q *queue, series string, n int64) {
	q.minute(minuteNumber(l.now)).sums[series] += n
}

func (l *ledger) mark(q *queue, kind string) {
	m := q.minute(minuteNumber(l.now))
	m.marks = append(m.marks, kind)
}

func (q *queue) storedBytes() (sum int64) {
	for _, m := range q.messages {
		sum += m.size + q.overhead
	}
	return sum
}

func (l *ledger) send(q *queue, body string, size int64, delay time.Duration) {
	m := &message{size: size, sent: l.now, state: "visible"}
	if delay > 0 {
		m.state = "delayed"
		m.due = l.now.Add(delay)
	}

	q.messages[body] = m
	q.lastSend = l.now
	l.count(q, "sent", 1)
	l.count(q, "sentBytes", size)
}

// receive takes all visible messages, and returns their bodies in alphabetical order. It dead-letters the messages
// that were received too often.
func (l *ledger) receive(q *queue, timeout time.Duration) (bodies []string) {
	for _, body := range slices.Sorted(maps.Keys(q.messages)) {
		m := q.messages[body]
		if m.state != "visible" {
			continue
		}

		if q.target != nil && m.receives >= q.maxReceives {
			l.remove(q, body, "deadLettered")
			q.target.messages[body] = m
			l.count(q.target, "deadArrived", 1)
			continue
		}

		l.deliver(q, m, timeout)
		bodies = append(bodies, body)
	}
	return bodies
}

func (l *ledger) deliver(q *queue, m *message, timeout time.Duration) {
	m.state = "inFlight"
	m.due = l.now.Add(timeout)
	m.receives++
	m.received = l.now
	q.lastReceive = l.now
	l.count(q, "received", 1)
}

func (l *ledger) remove(q *queue, body, series string) {
	delete(q.messages, body)
	l.count(q, series, 1)
}

// process records that a consumer has deleted a message.
func (l *ledger) process(q *queue, body string) {
	l.count(q, "processed", 1)
	l.count(q, "processingMs", l.now.Sub(q.messages[body].received).Milliseconds())
	l.remove(q, body, "deleted")
}

// redrive moves all dead letters of q back, as new messages.
func (l *ledger) redrive(q *queue) {
	for body, m := range q.target.messages {
		l.send(q, body, m.size, 0)
	}
	l.addTask("redrive", q.target)
	l.mark(q.target, "redriven")
	clear(q.target.messages)
}

// tick advances the time by one second, and reports whether a message has expired or become visible.
func (l *ledger) tick() (changed bool) {
	ended := minuteNumber(l.now)
	l.now = l.now.Add(time.Second)
	l.observe(ended)
	l.observe(minuteNumber(l.now))

	for _, q := range l.queues {
		for body, m := range q.messages {
			switch {
			case l.now.Sub(m.sent) >= q.retention:
				l.remove(q, body, "expired")
				changed = true
			case m.state != "visible" && !m.due.After(l.now):
				if m.state == "inFlight" {
					l.count(q, "returned", 1)
				}
				m.state = "visible"
				changed = true
			}
		}
	}

	l.observe(minuteNumber(l.now))
	return changed
}

// lastHour returns one value for each of the last 60 minutes, including the current minute, or no values if all are zero.
func (l *ledger) lastHour(q *queue, value func(*minute) int64) []int64 {
	var values []int64
	for number := minuteNumber(l.now) - 59; number <= minuteNumber(l.now); number++ {
		values = append(values, value(q.minute(number)))
	}
	if slices.Max(values) == 0 {
		return nil
	}
	return values
}

// sumOfHour returns the total of a series over the last 60 minutes and the current minute.
func (l *ledger) sumOfHour(q *queue, series string) (sum int64) {
	for number := minuteNumber(l.now) - 60; number <= minuteNumber(l.now); number++ {
		sum += q.minute(number).sums[series]
	}
	return sum
}
