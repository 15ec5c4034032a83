package rules

import (
	"queues/engine"
	"queues/engine/internal/codec"
)

// maxReadAhead bounds the messages that a warm queue reads for later receives.
const maxReadAhead = 256

// expected describes the rows that a transaction's calls will need from one queue.
type expected struct {
	ids       []ID
	groups    []Key
	dedupKeys []Key
	// messages is the total number of messages requested, and maxPerReceive is the largest single request.
	messages      int
	maxPerReceive int
	// receives lists how many messages each receive requests. It is set only for FIFO queues.
	receives   []int
	unreadable dataKeys
	// archive is where the messages in ids may move, or nil.
	archive *Queue
}

// ExpectSend tells [Prefetch] to load the groups and deduplication entries needed to send the messages.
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

// ExpectAccept tells [Prefetch] to load the deduplication entries for the messages.
func (q *Queue) ExpectAccept(messages ...engine.NewMessage) {
	if !q.fifo() {
		return
	}

	e := &q.expected
	for i := range messages {
		m := &messages[i]
		e.dedupKeys = sender{q}.appendLookupKeys(e.dedupKeys, m, m.Dedup)
		if m.OtherDedup != "" {
			e.dedupKeys = sender{q}.appendLookupKeys(e.dedupKeys, m, m.OtherDedup)
		}
	}
}

// ExpectReceive tells [Prefetch] to load the messages that a receive is likely to take.
func (q *Queue) ExpectReceive(p *engine.ReceiveParams) {
	if q.Paused {
		return
	}

	e := &q.expected
	e.messages += min(p.Max, maxRead)
	e.maxPerReceive = max(e.maxPerReceive, p.Max)
	e.unreadable = p.Unreadable
	if q.fifo() {
		e.receives = append(e.receives, p.Max)
	}
	if q.fifo() && p.AttemptID != "" {
		e.dedupKeys = append(e.dedupKeys, AttemptKey(p.AttemptID))
	}
}

// ExpectRefs tells [Prefetch] to load the messages that the delivery references refer to.
func (q *Queue) ExpectRefs(refs ...engine.Ref) {
	for _, ref := range refs {
		if r, ok := codec.DecodeRef(ref); ok && Epoch(r.Epoch) == q.State.Epoch {
			q.expected.ids = append(q.expected.ids, ID(r.Message))
		}
	}
}

// Prefetch loads the rows registered through the Expect methods, for all queues in at most two round
// trips. If optimistic is true and only deduplication entries are needed, it skips the read and assumes
// that they do not exist. The commit must then verify [Changes].Assumed.
func Prefetch(queues []*Queue, optimistic bool) {
	for range 2 { // the first round reveals which groups are needed
		var p prefetch
		for _, q := range queues {
			p.referenced(q)
			p.receivable(q)
		}

		optimistic = optimistic && len(p.queries) == 0
		for _, q := range queues {
			p.dedupEntries(q, optimistic)
		}

		if len(p.queries) == 0 {
			return
		}
		p.read()
	}
}

// prefetch collects the queries for one round trip of [Prefetch].
type prefetch struct{ queries }

// dedupEntries adds queries for the expected deduplication entries, or assumes that they are absent if optimistic
// is true.
func (p *prefetch) dedupEntries(q *Queue, optimistic bool) {
	for _, key := range q.expected.dedupKeys {
		if optimistic {
			q.rows.dedup.assumeAbsent(key)
		}
		p.dedupEntry(&q.rows, key)
	}
	q.expected.dedupKeys = nil
}

// referenced adds queries for the messages and groups that calls refer to, and for the first messages that are
// due.
func (p *prefetch) referenced(q *Queue) {
	const firstDue = 8
	w := &q.rows
	due := &w.lists[DueList]
	if w.firstDue() <= q.now && len(due.loadedPrefix()) == 0 {
		p.first(w, due, firstDue, 0)
	}

	for _, id := range q.expected.ids {
		p.message(w, id)
		if m := w.messages[id]; m != nil {
			p.group(w, m.Group)
			if to := q.expected.archive; to != nil && m.Size <= smallBytes {
				p.content(w, m)
				p.group(&to.rows, m.Group)
			}
		}
	}
	for _, key := range q.expected.groups {
		p.group(w, key)
	}
}

// receivable adds queries for the messages that the expected receives are likely to take.
func (p *prefetch) receivable(q *Queue) {
	want := q.expected.messages
	if want == 0 || q.State.lagging() {
		return
	}

	ahead := want
	if q.Warm() {
		ahead = max(want, min(8*want, maxReadAhead))
	}

	rows := &q.rows
	fill := func(l *list) {
		if len(l.loadedPrefix()) < want {
			p.first(rows, l, ahead, smallBytes)
		}
	}
	fill(&rows.lists[FreshList])
	fill(&rows.lists[ReadyList])
	fill(&rows.lists[ReadyGroupList])
	if q.State.Count[Fresh]+q.State.Count[Ready] < int64(want) {
		fill(&rows.lists[LateList])
	}

	for _, parked := range rows.parked {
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

// members adds queries that prefetch roughly want messages from the message groups that receives will
// serve next.
func (p *prefetch) members(q *Queue, want int) {
	if q.fifo() {
		p.fifoMembers(q, want)
		return
	}

	groups := q.rows.lists[ReadyGroupList].loadedPrefix()
	// The messages are spread over the groups. Each group also needs its next message, which determines
	// its new position.
	each := want/max(len(groups), 1) + 2
	for _, e := range groups[:min(want, len(groups))] {
		p.first(&q.rows, &e.group.members, each, smallBytes)
	}
}

// fifoMembers adds queries for the FIFO groups that the expected receives will take from. A receive that
// ends within a group blocks the rest of that group, so the next receive starts at the next group. Each
// group that this prediction misses costs an extra round trip.
func (p *prefetch) fifoMembers(q *Queue, want int) {
	receives := q.expected.receives
	capacity := 0 // how many more messages the current receive can take
	for _, e := range q.rows.lists[ReadyGroupList].loadedPrefix() {
		if want <= 0 {
			return
		}
		if capacity <= 0 {
			if len(receives) > 0 {
				capacity = receives[0]
				receives = receives[1:]
			} else {
				capacity = q.expected.maxPerReceive // read ahead for a later transaction
			}
		}

		p.first(&q.rows, &e.group.members, q.expected.maxPerReceive, smallBytes)
		taken := min(capacity, int(e.group.Members.Size))
		capacity -= taken
		want -= taken
	}
}
