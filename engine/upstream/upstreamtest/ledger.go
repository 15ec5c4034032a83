// Package upstreamtest provides a fake upstream, and a checker for the messages that clients observe
// during a migration.
package upstreamtest

import (
	"fmt"
	"sync"
	"time"
)

// Message identifies the Nth message of a group, starting at 1. A producer sends each message only after
// the previous send was acknowledged.
type Message struct {
	Group string
	N     int
}

// Body encodes the group and number as a message body.
func (m Message) Body() string { return fmt.Sprint(m.Group, " ", m.N) }

// Delivery is a message that a consumer has received.
type Delivery struct {
	Body string
	ID   string
}

// Checker records sends, receives and deletes to detect lost and duplicated messages. The zero value is
// ready to use, and it is safe for concurrent use.
type Checker struct {
	// Ordered also checks FIFO order, and that a retried send is stored only once.
	Ordered bool
	// MayRepeat reports whether the upstream itself has duplicated the message with an ID. It may be nil.
	MayRepeat func(id string) bool

	mu         sync.Mutex
	entries    map[Message]*entry
	heldUntil  map[string]time.Time
	violations []string
	sent       int
	// last is the time of the latest delivery, and pause is the longest gap between deliveries.
	last  time.Time
	pause time.Duration
}

type entry struct {
	// sentID is empty until the send is acknowledged. deleted holds the IDs that were certainly deleted.
	sentID      string
	receivedIDs map[string]bool
	deleted     map[string]bool
	deleteBegun bool
	// firstSeen is when the checker first heard of the message, and overtaken is when the next message of its group
	// was delivered too early, or zero.
	firstSeen    time.Time
	overtaken    time.Time
	isDeadLetter bool
}

func (c *Checker) entry(m Message) *entry {
	if c.entries == nil {
		c.entries = map[Message]*entry{}
		c.heldUntil = map[string]time.Time{}
	}
	if c.entries[m] == nil {
		c.entries[m] = &entry{firstSeen: now(), receivedIDs: map[string]bool{}, deleted: map[string]bool{}}
	}
	return c.entries[m]
}

func now() time.Time { return time.Now() } //nolint:forbidigo // the ledger has the time of the clients

func messageOf(d Delivery) (m Message) {
	_, _ = fmt.Sscan(d.Body, &m.Group, &m.N) // a malformed body counts as a message that was never sent
	return m
}

const timeFormat = "15:04:05.000 "

func (c *Checker) violate(format string, args ...any) {
	c.violations = append(c.violations, now().Format(timeFormat)+fmt.Sprintf(format, args...))
}

// AnyID is the ID of a published message, whose publisher does not learn the IDs of the copies.
const AnyID = "*"

// Sent records an acknowledged send.
func (c *Checker) Sent(m Message, id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entry(m).sentID = id
	c.sent++
}

// Received records a batch that stays invisible at least until the given time, and checks it for
// duplicates and order. A batch that arrives after that time is not checked.
func (c *Checker) Received(batch []Delivery, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()

	at := now()
	if len(batch) > 0 && !c.last.IsZero() {
		c.pause = max(c.pause, at.Sub(c.last))
	}

	inBatch := map[Message]bool{}
	groups := map[string]bool{}
	for _, d := range batch {
		m := messageOf(d)
		e := c.entry(m)
		c.last = at
		e.receivedIDs[d.ID] = true

		before := Message{Group: m.Group, N: m.N - 1}
		switch {
		case !at.Before(until), c.MayRepeat != nil && c.MayRepeat(d.ID):
			continue
		case e.deleted[d.ID], c.Ordered && len(e.deleted) > 0:
			c.violate("%s came again after its delete", d.Body)
		case c.Ordered && m.N > 1 && !inBatch[before] && !c.entry(before).deleteBegun:
			c.entry(before).overtaken = at
		case c.Ordered && !groups[m.Group] && at.Before(c.heldUntil[m.Group]):
			c.violate("%s came while another consumer held its group", d.Body)
		}
		inBatch[m] = true
		groups[m.Group] = true
	}

	for group := range groups {
		c.heldUntil[group] = until
	}
}

// Deleting records that a consumer is about to delete a batch, which allows the next messages of its
// groups to be delivered.
func (c *Checker) Deleting(batch []Delivery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, d := range batch {
		m := messageOf(d)
		c.entry(m).deleteBegun = true
		delete(c.heldUntil, m.Group)
	}
}

// Deleted records a successful delete. It ignores a delete after until, the end of the visibility timeout,
// because that delete may have had no effect.
func (c *Checker) Deleted(d Delivery, until time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now().Before(until) {
		c.entry(messageOf(d)).deleted[d.ID] = true
	}
}

// DeadLettered records that a message is in the dead-letter queue, so it is not missing and has no place in the
// order. It returns roughly when the message was sent.
func (c *Checker) DeadLettered(d Delivery) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entry(messageOf(d))
	e.isDeadLetter = true
	return e.firstSeen
}

// Summary holds the totals and violations of a [Checker].
type Summary struct {
	// Sent counts the acknowledged sends, and Missing counts those whose message ID has not been received
	// yet.
	Sent    int
	Missing int
	// LongestPause is the longest time without a delivery.
	LongestPause time.Duration
	Violations   []string
}

// Summary returns the totals and violations so far.
func (c *Checker) Summary() Summary {
	c.mu.Lock()
	defer c.mu.Unlock()

	s := Summary{Sent: c.sent, LongestPause: c.pause, Violations: append([]string{}, c.violations...)}
	for m, e := range c.entries {
		if e.isDeadLetter {
			continue
		}
		if !e.overtaken.IsZero() {
			s.Violations = append(s.Violations, e.overtaken.Format(timeFormat)+m.Body()+" was overtaken by the next message")
		}

		isReceived := e.receivedIDs[e.sentID]
		if e.sentID == AnyID {
			isReceived = len(e.receivedIDs) > 0
		}
		if e.sentID != "" && !isReceived {
			s.Missing++
		}
		if c.Ordered && len(e.receivedIDs) > 1 {
			s.Violations = append(s.Violations, m.Body()+" came under several ids")
		}
	}
	return s
}
