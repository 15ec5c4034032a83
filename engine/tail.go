package engine

import (
	"context"
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A tail is an in-memory buffer of a queue's most recent sends, which exists only while someone follows
// the queue with [Grant.Tail]. These constants limit its memory.
const (
	// MaxTailBody is the number of bytes of each body that a tail keeps.
	MaxTailBody = 64 << 10
	// TailLinger is how long a queue keeps its tail after the last call to Tail.
	TailLinger = time.Minute
	// maxTails is the maximum number of queues with a tail. Each tail keeps the last maxTailMessages
	// messages, or as many as fit in maxTailBytes.
	maxTails        = 32
	maxTailMessages = 1000
	maxTailBytes    = 2 << 20
	// A cursor has a position in the tail of each node that it has visited, the latest
	// first: at most maxPositions, of at most maxPositionBytes each.
	maxPositions     = 32
	maxPositionBytes = 32
)

// TailParams are the arguments of [Grant.Tail].
type TailParams struct {
	// After is the cursor from the previous result's Next. If it is empty, the call starts with the next
	// send.
	After string
	// Wait is how long to wait for a first send.
	Wait time.Duration
	// Limit is the maximum number of messages to return, at least 1.
	Limit int
}

// TailResult holds recently sent messages in the order in which their sends completed.
type TailResult struct {
	// Messages are snapshots from the time of the send, without Trace and Dedup. A consumer may have
	// deleted them since. Their attributes must not be modified.
	Messages []Peeked
	Next     string
	// Missed counts the sends before Messages that were dropped because the caller was slow.
	Missed uint64
	// Gap is true if an unknown number of sends may have been missed, because After has no position in
	// this node's tail. That happens if the tail was discarded, for example by a restart, or if the cursor
	// is new to this node.
	Gap bool
}

// Tail follows a queue like "tail -f". It returns the messages that were sent through this node after the
// cursor params.After, and waits up to params.Wait if there are none. Dead letters and moved messages are not
// included. It requires ActionPeek or ActionInspect, and returns Overloaded if too many queues are being
// followed, or NotLocal in the stage proxy.
func (g Grant) Tail(ctx context.Context, params TailParams) (TailResult, error) {
	if err := g.requirePeekAction(); err != nil {
		return TailResult{}, err
	}

	e := g.engine
	if err := e.RejectInProxy(ctx, g.Queue, "a tail"); err != nil {
		return TailResult{}, err
	}

	watched, err := e.tails.join(g.ID)
	if err != nil {
		return TailResult{}, err
	}
	defer e.tails.leave(watched)

	localCursor, otherCursors := watched.split(params.After)
	res, sent := watched.read(localCursor, params.Limit)
	cursorIsUnknown := localCursor == "" && params.After != ""
	res.Gap = res.Gap || cursorIsUnknown

	// Behind a load balancer every call may reach a new node. The caller must not spin.
	gap := res.Gap
	if len(res.Messages) == 0 && (!gap || e.Nodes() > 1) && params.Wait > 0 {
		timeout := e.clock.NewTimeout(e.clock.Now().Add(params.Wait))
		defer timeout.Stop()
		select {
		case <-ctx.Done():
			return TailResult{}, ctx.Err()
		case <-sent:
		case <-watched.ended:
		case <-timeout.C():
		case <-e.wakeups.drained:
		}
		res, _ = watched.read(res.Next, params.Limit)
		res.Gap = gap
	}

	if e.Nodes() > 1 {
		res.Next = strings.Join(slices.Insert(otherCursors, 0, res.Next), ".")
	}
	g.redact(res.Messages)
	return res, nil
}

// EndTails discards the messages of all tails, which are unencrypted. Call it when an encryption
// key becomes unusable. Waiting calls of [Grant.Tail] return, and the next calls report a gap.
func (e *Engine) EndTails() {
	e.tails.mu.Lock()
	defer e.tails.mu.Unlock()
	for _, t := range e.tails.queues {
		e.tails.end(t)
	}
}

// EndTailWith is like [Engine.EndTails] for one queue's tail, if that has a matching message.
func (e *Engine) EndTailWith(queue QueueID, matches func(*Peeked) bool) {
	e.tails.mu.Lock()
	t := e.tails.queues[queue]
	e.tails.mu.Unlock()
	if t == nil {
		return
	}

	t.mu.Lock()
	messages := slices.Clone(t.messages)
	t.mu.Unlock()
	if slices.ContainsFunc(messages, func(m Peeked) bool { return matches(&m) }) {
		e.tails.endQueue(queue)
	}
}

// tails is the registry of the queues that are being followed.
type tails struct {
	clock   Clock
	drained <-chan struct{}
	// used lets sends skip the lock while no queue has a tail.
	used   atomic.Bool
	mu     sync.Mutex
	queues map[QueueID]*tail
}

// tail buffers the most recent sends to one queue.
type tail struct {
	queue QueueID
	// name distinguishes this tail's cursors from those of earlier ones.
	name string
	// ended is closed when the tail is discarded.
	ended chan struct{}
	// callers counts the active calls, and left is when a call last returned. Both are guarded by
	// tails.mu.
	callers int
	left    time.Time

	mu       sync.Mutex
	messages []Peeked
	bytes    int
	dropped  uint64
	// sent is closed by the next send; nil while nobody has asked for it.
	sent chan struct{}
}

// join registers a caller with the queue's tail, which it creates if necessary. At maxTails it evicts the
// tail that has been idle the longest, or returns Overloaded if none is idle.
func (ts *tails) join(queue QueueID) (*tail, error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	if t := ts.queues[queue]; t != nil {
		t.callers++
		return t, nil
	}

	if len(ts.queues) == maxTails {
		var idle *tail
		for _, t := range ts.queues {
			if t.callers == 0 && (idle == nil || t.left.Before(idle.left)) {
				idle = t
			}
		}
		if idle == nil {
			return nil, &Error{Code: Overloaded, Text: "too many queues are watched at once; try again"}
		}
		ts.end(idle)
	}

	t := &tail{queue: queue, name: rand.Text()[:10] + "-", ended: make(chan struct{}), callers: 1}
	ts.queues[queue] = t
	ts.used.Store(true)
	go ts.linger(t)
	return t, nil
}

// leave unregisters a caller that join registered.
func (ts *tails) leave(t *tail) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	t.callers--
	t.left = ts.clock.Now()
}

// end discards a tail and wakes its callers. The caller must hold ts.mu.
func (ts *tails) end(t *tail) {
	delete(ts.queues, t.queue)
	ts.used.Store(len(ts.queues) > 0)
	close(t.ended)
}

// endQueue discards a queue's tail, if it has one, so that its callers notice that the queue was deleted.
func (ts *tails) endQueue(queue QueueID) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.queues[queue]; t != nil {
		ts.end(t)
	}
}

// linger waits until the tail has had no caller for TailLinger, and then discards it.
func (ts *tails) linger(t *tail) {
	for at := ts.expire(t); !at.IsZero(); at = ts.expire(t) {
		timer := ts.clock.NewTimer(at)
		select {
		case <-timer.C():
		case <-t.ended:
		case <-ts.drained:
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// expire discards the tail if it has been idle for TailLinger. It returns when to check again, or zero if
// the tail is gone.
func (ts *tails) expire(t *tail) time.Time {
	ts.mu.Lock()
	defer ts.mu.Unlock()

	now := ts.clock.Now()
	switch {
	case ts.queues[t.queue] != t:
		return time.Time{} // already discarded
	case t.callers > 0:
		return now.Add(TailLinger)
	case now.Sub(t.left) < TailLinger:
		return t.left.Add(TailLinger)
	}

	ts.end(t)
	return time.Time{}
}

// notify adds newly stored messages to the queue's tail, if it has one. It skips duplicates.
func (ts *tails) notify(q *Queue, messages []NewMessage, sent []Sent) {
	if !ts.used.Load() {
		return
	}

	ts.mu.Lock()
	t := ts.queues[q.ID]
	ts.mu.Unlock()
	if t == nil {
		return
	}

	now := ts.clock.Now()
	wall := SkewOf(ts.clock).Wall(now)
	for i, s := range sent {
		if !s.Duplicate {
			t.add(tailSnapshot(q, &messages[i], s, now, wall))
		}
	}
}

// tailSnapshot returns the tail's snapshot of a new message. It copies the content, so that the tail does not
// keep the request's buffer alive.
func tailSnapshot(q *Queue, n *NewMessage, s Sent, now, wall time.Time) Peeked {
	m := Peeked{
		Sequence:      s.Sequence,
		BodyBytes:     n.BodySize(),
		Bytes:         n.Size(),
		State:         StateVisible,
		Sent:          now,
		SentTimestamp: wall,
		Arrived:       now,
	}
	m.Message = Message{
		ID:     s.ID,
		Body:   strings.Clone(n.Body[:min(len(n.Body), MaxTailBody)]),
		Sender: strings.Clone(n.Sender),
		Group:  strings.Clone(n.Group),
	}
	for _, a := range n.Attributes {
		m.Attributes = append(m.Attributes, Attribute{Name: strings.Clone(a.Name), Type: strings.Clone(a.Type), Value: slices.Clone(a.Value)})
	}

	delay := q.Delay
	if n.Delay != nil {
		delay = *n.Delay
	}
	if delay > 0 {
		m.State = StateDelayed
		m.Until = now.Add(delay)
	}
	return m
}

// add appends a message, evicts the oldest messages if the tail is full, and wakes waiting callers.
func (t *tail) add(m Peeked) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.bytes += m.Size()
	for len(t.messages) > 0 && t.isFull() {
		t.bytes -= t.messages[0].Size()
		t.messages[0] = Peeked{}
		t.messages = t.messages[1:]
		t.dropped++
	}

	t.messages = append(t.messages, m)
	if t.sent != nil {
		close(t.sent)
		t.sent = nil
	}
}

// isFull reports whether a message must be evicted before the next append. The caller must hold t.mu.
func (t *tail) isFull() bool { return len(t.messages) == maxTailMessages || t.bytes > maxTailBytes }

// split separates a cursor into its position in this tail, which may be empty, and its positions in the
// tails of other nodes.
func (t *tail) split(cursor string) (own string, others []string) {
	for position := range strings.SplitSeq(cursor, ".") {
		switch {
		case strings.HasPrefix(position, t.name):
			own = position
		case position != "" && len(position) <= maxPositionBytes && len(others) < maxPositions-1:
			others = append(others, position)
		}
	}
	return own, others
}

// read returns the messages after a position, and a channel that the next send
// closes.
func (t *tail) read(after string, limit int) (res TailResult, sent <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()

	end := t.dropped + uint64(len(t.messages))
	number, ours := strings.CutPrefix(after, t.name)
	at, err := strconv.ParseUint(number, 10, 64)
	if !ours || err != nil || at > end {
		at = end
		res.Gap = after != ""
	}
	if at < t.dropped {
		at, res.Missed = t.dropped, t.dropped-at
	}

	rest := t.messages[at-t.dropped:]
	count := min(len(rest), max(limit, 1))
	res.Messages = slices.Clone(rest[:count])
	res.Next = t.name + strconv.FormatUint(at+uint64(len(res.Messages)), 10)

	if t.sent == nil {
		t.sent = make(chan struct{})
	}
	return res, t.sent
}
