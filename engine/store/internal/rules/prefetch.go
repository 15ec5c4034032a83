package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// maxReadAhead bounds the messages that a warm queue reads for later receives.
const maxReadAhead = 256

// expected is what the calls of a transaction will need.
type expected struct {
	ids           []ID
	groups, memos []Key
	// messages is how many the receives want together, and most what the largest wants.
	messages, most int
	// receives has what each receive wants of a FIFO queue, in their order.
	receives   []int
	unreadable dataKeys
}

// ExpectSend announces new messages to [Prefetch].
func (q *Queue) ExpectSend(messages ...engine.NewMessage) {
	e := &q.expected
	for i := range messages {
		m := &messages[i]
		if m.Group != "" {
			e.groups = append(e.groups, GroupKey(q.Kind, m.Group))
		}
	}
	q.ExpectAccept(messages...)
}

// ExpectAccept announces the deduplication lookups of new messages to [Prefetch].
func (q *Queue) ExpectAccept(messages ...engine.NewMessage) {
	if !q.fifo() {
		return
	}
	e := &q.expected
	for i := range messages {
		m := &messages[i]
		e.memos = sender{q}.appendLookupKeys(e.memos, m.Group, m.Dedup)
		if m.OtherDedup != "" {
			e.memos = sender{q}.appendLookupKeys(e.memos, m.Group, m.OtherDedup)
		}
	}
}

// ExpectReceive announces a receive to [Prefetch].
func (q *Queue) ExpectReceive(p *engine.ReceiveParams) {
	if q.OnHold {
		return
	}
	e := &q.expected
	e.messages += min(p.Max, maxRead)
	e.most = max(e.most, p.Max)
	e.unreadable = p.Unreadable
	if q.fifo() {
		e.receives = append(e.receives, p.Max)
	}
	if q.fifo() && p.AttemptID != "" {
		e.memos = append(e.memos, AttemptKey(p.AttemptID))
	}
}

// ExpectRefs announces a call with references to [Prefetch].
func (q *Queue) ExpectRefs(refs ...engine.Ref) {
	for _, ref := range refs {
		if r, ok := codec.DecodeRef(ref); ok && Epoch(r.Epoch) == q.State.Epoch {
			q.expected.ids = append(q.expected.ids, ID(r.Message))
		}
	}
}

// Prefetch reads what the announced calls will probably need, for all queues together.
// With guess it makes no round trip for memos alone. It assumes that there are none, and
// the write must check that: see [Changes].Assumed.
func Prefetch(queues []*Queue, guess bool) {
	for range 2 { // the first answers name the groups that matter
		var p prefetch
		for _, q := range queues {
			p.named(q)
			p.offered(q)
		}
		guess = guess && len(p.queries) == 0
		for _, q := range queues {
			p.memos(q, guess)
		}
		if len(p.queries) == 0 {
			return
		}
		p.read()
	}
}

// prefetch is one round trip of [Prefetch].
type prefetch struct{ queries }

func (p *prefetch) memos(q *Queue, guess bool) {
	for _, key := range q.expected.memos {
		if guess {
			q.rows.memos.assumeAbsent(key)
		}
		p.memo(&q.rows, key)
	}
	q.expected.memos = nil
}

// named asks for the messages and groups that calls name, and for the first due messages.
func (p *prefetch) named(q *Queue) {
	const firstDue = 8
	w := &q.rows
	due := &w.lists[DueList]
	if w.firstDue() <= q.now && len(due.known()) == 0 {
		p.first(w, due, firstDue, 0)
	}
	for _, id := range q.expected.ids {
		p.message(w, id)
		if m := w.messages[id]; m != nil {
			p.group(w, m.Group)
		}
	}
	for _, key := range q.expected.groups {
		p.group(w, key)
	}
}

// offered asks for the messages that the receives will get.
func (p *prefetch) offered(q *Queue) {
	want := q.expected.messages
	if want == 0 || q.State.lagging() {
		return
	}
	ahead := want
	if q.Warm() {
		ahead = max(want, min(8*want, maxReadAhead))
	}
	w := &q.rows
	fill := func(l *list) {
		if len(l.known()) < want {
			p.first(w, l, ahead, smallBytes)
		}
	}
	fill(&w.lists[FreshList])
	fill(&w.lists[ReadyList])
	fill(&w.lists[LineList])
	if q.State.Count[Fresh]+q.State.Count[Ready] < int64(want) {
		fill(&w.lists[LateList])
	}
	for _, parked := range w.parked {
		if !q.expected.unreadable.has(parked.DataKey) {
			fill(&parked.list)
		}
	}
	// Read ahead only if there is a read anyway.
	before := len(p.queries)
	p.members(q, want)
	if len(p.queries) > before && ahead > want {
		p.queries = p.queries[:before]
		p.members(q, ahead)
	}
}

// members asks for want messages of the first groups in line.
func (p *prefetch) members(q *Queue, want int) {
	if q.fifo() {
		p.fifoMembers(q, want)
		return
	}
	groups := q.rows.lists[LineList].known()
	// The groups share the receives, and each must know its next message afterwards.
	each := want/max(len(groups), 1) + 2
	for _, e := range groups[:min(want, len(groups))] {
		p.first(&q.rows, &e.group.members, each, smallBytes)
	}
}

// fifoMembers follows the receives along the line. One that ends within a group blocks the rest
// of it, so the next begins with another group. Each group that is missed here costs a round trip.
func (p *prefetch) fifoMembers(q *Queue, want int) {
	receives := q.expected.receives
	room := 0 // in the current receive
	for _, e := range q.rows.lists[LineList].known() {
		switch {
		case want <= 0:
			return
		case room > 0:
		case len(receives) > 0:
			room = receives[0]
			receives = receives[1:]
		default: // one of a later transaction
			room = q.expected.most
		}
		p.first(&q.rows, &e.group.members, q.expected.most, smallBytes)
		taken := min(room, int(e.group.Members.Size))
		room -= taken
		want -= taken
	}
}
