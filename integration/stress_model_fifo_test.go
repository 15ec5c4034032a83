package integration

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// fifoModel models a FIFO queue. Groups are served in the order in which they became available, and a
// served group moves to the end.
type fifoModel struct {
	baseQueue

	// readyGroups lists the groups whose oldest message is visible.
	readyGroups []string
	// sent holds the result for each deduplication ID, and tries the messages of
	// each attempt, in order. number is the highest sequence number.
	sent   map[string]entryResult
	tries  map[string][]attemptEntry
	number string
	// unordered counts the groups at the end of readyGroups that one batch made available. They may be in
	// any order.
	unordered int
}

// attemptEntry is a message that a receive attempt returned, with its handle.
type attemptEntry struct {
	key    string
	handle int
	// changed is true once the message has been deleted, or its visibility changed.
	changed bool
}

func (q *fifoModel) clone() queueModel {
	n := &fifoModel{
		baseQueue:   q.baseQueue.copy(),
		readyGroups: slices.Clone(q.readyGroups),
		sent:        maps.Clone(q.sent),
		tries:       maps.Clone(q.tries),
		number:      q.number,
		unordered:   0,
	}
	if n.sent == nil {
		n.sent = map[string]entryResult{}
		n.tries = map[string][]attemptEntry{}
	}
	return n
}

func (q *fifoModel) base() *baseQueue { return &q.baseQueue }

func (q *fifoModel) text() string {
	var b strings.Builder
	q.write(&b)
	fmt.Fprint(&b, q.number, q.readyGroups)
	for _, dedup := range names(q.sent) {
		b.WriteString(dedup + q.sent[dedup].number)
	}
	if len(q.tries) > 0 {
		fmt.Fprint(&b, q.tries)
	}
	return b.String()
}

func (q *fifoModel) next(s step, a stepResult) (sequential, bool) {
	n := q.clone().(*fifoModel)
	switch s.do {
	case "send":
		return n, n.send(s, a)
	case "receive":
		if a.code == badParam { // only an attempt that cannot be repeated may be rejected
			return n, !q.untouched(q.tries[s.attempt])
		}
		return n, a.code == "" && n.receive(s, a)
	case "delete", "change":
		for i, o := range a.each(len(s.handles)) {
			if o.code != n.settle(s, s.handles[i]) {
				return nil, false
			}
		}
		n.unordered = len(n.readyGroups) - len(q.readyGroups)
		return n, true
	case "count":
		return n, a.code == "" && a.counts == countByState(q.messages)
	case "end":
		return n, q.noneMissed()
	case "purge":
		n.messages = nil
		n.readyGroups = nil
		clear(n.sent) // a purge forgets what was sent
	}
	return n, a.code == ""
}

// send stores the entries in order, except duplicates, and reports whether the response is valid. One bad
// entry fails the whole batch.
func (q *fifoModel) send(s step, a stepResult) bool {
	if slices.ContainsFunc(s.entries, func(e outgoing) bool { return e.bad }) {
		return a.code == badParam
	}
	for i, o := range a.each(len(s.entries)) {
		e := s.entries[i]
		if o.code != "" {
			return false
		}
		if first, ok := q.sent[e.dedup]; ok {
			if o != first {
				return false
			}
			continue
		}
		if o.number <= q.number { // all have 20 digits
			return false
		}
		q.number = o.number
		q.sent[e.dedup] = o
		q.arrive(modelMessage{body: e.body, key: e.body, id: o.id, group: e.group})
	}
	return true
}

// orders returns a model for every permutation of the unordered groups.
func (q *fifoModel) orders() (all []queueModel) {
	if q.unordered < 2 {
		return []queueModel{q}
	}
	for i := len(q.readyGroups) - q.unordered; i < len(q.readyGroups); i++ {
		rest := q.clone().(*fifoModel)
		rest.readyGroups = slices.Delete(rest.readyGroups, i, i+1)
		rest.unordered = q.unordered - 1
		for _, o := range rest.orders() {
			o := o.clone().(*fifoModel)
			o.readyGroups = append(o.readyGroups, q.readyGroups[i])
			all = append(all, o)
		}
	}
	return all
}

func (q *fifoModel) arrive(m modelMessage) {
	q.messages = append(q.messages, m)
	q.updateReadiness(m.group)
}

func (q *fifoModel) movable() (places []int) {
	seen := map[string]bool{}
	for i, m := range q.messages {
		if !seen[m.group] && m.inMoveTask && !m.hidden {
			places = append(places, i)
		}
		seen[m.group] = true
	}
	return places
}

func (q *fifoModel) leave(at int) modelMessage {
	m := q.messages[at]
	q.messages = slices.Delete(q.messages, at, at+1)
	q.updateReadiness(m.group)
	return m
}

// updateReadiness adds a group to readyGroups or removes it, depending on whether its oldest message is
// visible. A group that stays ready keeps its position.
func (q *fifoModel) updateReadiness(group string) {
	i := slices.IndexFunc(q.messages, func(m modelMessage) bool { return m.group == group })
	available := i >= 0 && !q.messages[i].hidden
	at := slices.Index(q.readyGroups, group)
	switch {
	case available && at < 0:
		q.readyGroups = append(q.readyGroups, group)
	case !available && at >= 0:
		q.readyGroups = slices.Delete(q.readyGroups, at, at+1)
	}
}

// settle deletes a message or changes its visibility, and returns the expected error code. It needs the
// latest handle of an in-flight message.
func (q *fifoModel) settle(s step, handle int) string {
	refused := badParam
	if s.do == "change" && len(s.handles) > 1 {
		refused = badHandle
	}

	at := q.indexOf(q.handles[handle])
	if at < 0 {
		if s.do == "delete" {
			return ""
		}
		return refused
	}
	if m := q.messages[at]; !m.hidden || m.handle != handle {
		return refused
	}

	group := q.messages[at].group
	for try, got := range q.tries { // an attempt that returned this message can no longer be repeated
		if slices.ContainsFunc(got, func(g attemptEntry) bool { return g.key == q.messages[at].key }) {
			q.tries[try] = []attemptEntry{{changed: true}}
		}
	}

	if s.do == "delete" {
		q.messages = slices.Delete(q.messages, at, at+1)
	} else {
		q.messages[at].hidden = s.hidden
	}
	q.updateReadiness(group)
	return ""
}

// receive applies a receive and reports whether the response is valid. It dead-letters the exhausted
// messages that it passes in each group.
func (q *fifoModel) receive(s step, a stepResult) bool {
	if before, ok := q.tries[s.attempt]; ok && q.untouched(before) {
		return q.repeatAttempt(s, before, a.got)
	}

	var order, letters []int
	var served, shorter []string
	for _, group := range q.readyGroups {
		before := len(order)
		for i, m := range q.messages {
			if m.group != group {
				continue
			}
			if m.hidden || len(order) == s.maxMessages {
				break
			}
			if q.isExhausted(m) {
				letters = append(letters, i)
				shorter = append(shorter, group)
				continue
			}
			order = append(order, i)
		}
		if len(order) > before {
			served = append(served, group)
		}
	}

	var want []*modelMessage
	for _, at := range order {
		want = append(want, &q.messages[at])
	}
	if !q.deliver(s, want, a.got) {
		return false
	}

	if s.attempt != "" && len(want) > 0 {
		var all []attemptEntry
		for _, m := range want {
			all = append(all, attemptEntry{key: m.key, handle: m.handle})
		}
		q.tries[s.attempt] = all
	}

	q.deadLetter(letters)
	for _, group := range served {
		q.readyGroups = slices.DeleteFunc(q.readyGroups, func(g string) bool { return g == group })
		q.updateReadiness(group)
	}
	for _, group := range shorter {
		q.updateReadiness(group)
	}
	return true
}

// repeatAttempt reports whether a repeated receive attempt returned the same messages as before.
func (q *fifoModel) repeatAttempt(s step, before []attemptEntry, got []delivery) bool {
	before = slices.Clone(before)
	q.tries[s.attempt] = before
	for i, b := range before {
		m := &q.messages[q.indexOf(b.key)]
		switch {
		case len(got) > 0 && got[0].body == m.body && b.handle == 0: // the first time it was missed
			m.handle = got[0].handle
			before[i].handle = got[0].handle
			q.handles[m.handle] = m.key
			got = got[1:]
		case len(got) > 0 && got[0].body == m.body && got[0].handle == b.handle && m.matchesID(got[0].id):
			got = got[1:]
		case s.racesRemoval:
			m.missed = true
		default:
			return false
		}
	}
	return len(got) == 0
}

// untouched reports whether all messages of an attempt are still in flight with the same handles.
func (q *fifoModel) untouched(all []attemptEntry) bool {
	return !slices.ContainsFunc(all, func(g attemptEntry) bool {
		at := q.indexOf(g.key)
		return g.changed || at < 0 || !q.messages[at].hidden || q.messages[at].handle != g.handle
	})
}
