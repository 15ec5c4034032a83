package rules

import "slices"

// scanAction tells a scan of the receivable messages how to continue.
type scanAction uint8

const (
	continueScan scanAction = iota
	// skipList leaves out the rest of the message's list, which may be its group.
	skipList
	stopScan
)

// visitor is called for each message in a scan. It must not change the queue.
type visitor func(*Message) scanAction

// scanner scans a queue's receivable messages in delivery order.
type scanner struct {
	q *Queue
	// Parked messages with these keys are left out.
	unreadable dataKeys
	// receives is true if the visitor takes the messages, so that the scan advances the queue's [LateRounds].
	receives bool
	// floodTurns is how many messages of flooding groups keep their place by age; see [Queue.floodTurns].
	floodTurns int
}

// hasReceivable reports whether a receive may find a message, assuming that all messages can be decrypted.
func (s scanner) hasReceivable() bool {
	w := &s.q.rows
	if !w.fifo || w.state.expiring() {
		return w.state.visible() > 0
	}
	hasParked := slices.ContainsFunc(w.parked, func(l *parkedList) bool { return l.Size > 0 })
	return w.state.Lists[ReadyGroupList].Size > 0 || hasParked
}

// walk visits the receivable messages in delivery order, and reports whether it reached the end.
func (s scanner) walk(visit visitor) bool {
	switch {
	case s.q.State.expiring():
		s.walkBehindExpired(visit)
		return false
	case s.q.fifo():
		return s.walkParkedGroups(visit) && s.walkReadyGroups(visit)
	}
	return s.walkStandard(visit)
}

// walkStandard visits the visible messages of a standard queue in delivery order, and reports whether it
// reached the end. As in SQS fair queues, quiet groups come before noisy groups. Within each class,
// repeatedly received ([Late]) messages come last unless they have waited too long.
func (s scanner) walkStandard(visit visitor) bool {
	rows := &s.q.rows
	rounds := &rows.state.LateRounds
	if !s.receives {
		rounds = new(*rounds)
	}

	late := lateScan{
		scanner: s,
		class:   quietGroups,
		round:   &rounds.Quiet,
		visit:   visit,
		visited: map[*Message]bool{},
	}
	quiet := merge{
		q:               s.q,
		unread:          []cursor{{list: &rows.lists[FreshList]}, {list: &rows.lists[ReadyList]}},
		withReadyGroups: true,
		floodTurns:      s.floodTurns,
	}
	quiet.addParked(Ready, quietGroups, s.unreadable)
	if !late.walkWith(&quiet) {
		return false
	}

	late.class = noisyGroups
	late.round = &rounds.Noisy
	noisy := merge{q: s.q, unread: quiet.noisy}
	noisy.addParked(Ready, noisyGroups, s.unreadable)
	return late.walkWith(&noisy)
}

// walkReadyGroups visits the messages of each ready group of a FIFO queue. It returns false if the visitor stops
// the scan.
func (s scanner) walkReadyGroups(visit visitor) bool {
	w := &s.q.rows
	for i := 0; ; i++ {
		if _, ok := w.at(&w.lists[ReadyGroupList], i); !ok {
			return true
		}
		if !s.walkGroup(readyGroups{s.q}.members(i), visit) {
			return false
		}
	}
}

// walkParkedGroups visits the FIFO groups whose first message is parked but readable again. They go first
// because they were at the front of the ready-group list when they were parked. It returns false if the
// visitor stops the scan.
func (s scanner) walkParkedGroups(visit visitor) bool {
	const readAhead = 10
	rows := &s.q.rows
	for _, parked := range rows.parked {
		if s.unreadable.has(parked.DataKey) {
			continue
		}

		for i := 0; ; i++ {
			if i%readAhead == 0 {
				rows.loadGroupHeads(rows.leading(&parked.list, i+readAhead, func(*Message) bool { return true }))
			}
			e, ok := rows.at(&parked.list, i)
			if !ok {
				break
			}
			if !s.walkGroup(&rows.group(e.message.Group).members, visit) {
				return false
			}
		}
	}
	return true
}

// walkGroup visits a FIFO group's messages up to its first hidden message. It returns false if the visitor
// stops the scan.
func (s scanner) walkGroup(members *list, visit visitor) bool {
	for i := 0; ; i++ {
		e, ok := s.q.rows.at(members, i)
		if !ok || e.message.Place.Hidden() {
			return true
		}
		if v := visit(e.message); v != continueScan {
			return v != stopScan
		}
	}
}

// walkNewest visits the visible, never received messages among the newest maxScan messages, oldest first.
// On a FIFO queue it visits their groups instead, if those are ready. This keeps new messages flowing when
// the queue begins with more dead letters than a receive may skip.
func (s scanner) walkNewest(visit visitor) {
	q := s.q
	var newest []*Message
	for from := q.State.LastID; len(newest) < maxScan && q.tx.searched < maxSearched; {
		page := q.rows.page(NewestList, Key{}, from, maxScan-len(newest))
		if len(page) == 0 {
			break
		}
		q.tx.searched += len(page)
		newest = append(newest, page...)
		from = page[len(page)-1].ID - 1
	}

	newest = slices.DeleteFunc(newest, func(m *Message) bool { return m.gone || m.Receives > 0 || m.Place.Hidden() })
	q.rows.loadGroupHeads(newest)

	visited := make(map[Key]bool)
	for _, m := range slices.Backward(newest) {
		if !q.fifo() {
			if visit(m) == stopScan {
				return
			}
			continue
		}

		g := q.rows.group(m.Group)
		if g.Position == 0 || visited[m.Group] {
			continue
		}

		visited[m.Group] = true
		if !s.walkGroup(&g.members, visit) {
			return
		}
	}
}

// walkBehindExpired visits a bounded number of unexpired, receivable messages in ID order. It replaces the
// normal scan during a mass expiry, when the lists begin with more expired messages than a transaction can
// remove.
func (s scanner) walkBehindExpired(visit visitor) {
	q := s.q
	retention := q.retention()
	visited := make(map[Key]bool)
	q.searchFrom = max(q.searchFrom, retention.firstLive())
	from := q.searchFrom

	for scanned := 0; scanned < maxScan; {
		if scanned > 0 && q.tx.searched >= maxSearched { // the first page is always read
			return
		}

		page := q.rows.page(AllList, Key{}, from, 16+3*scanned)
		if len(page) == 0 {
			return
		}
		scanned += len(page)
		q.tx.searched += len(page)
		if q.fifo() {
			q.rows.loadGroups(page) // finds a changed group key, which would keep a hidden message from blocking its group
		}

		for _, m := range page {
			// A FIFO queue's hidden message still matters: it blocks its group.
			hiddenStandard := m.Place.Hidden() && !q.fifo()
			irrelevant := m.gone || retention.expired(m) || hiddenStandard
			if irrelevant && from == q.searchFrom {
				q.searchFrom = m.ID + 1
			}

			from = m.ID + 1
			if irrelevant || visited[m.Group] {
				continue
			}

			if q.fifo() {
				visited[m.Group] = true // m is the group's first unexpired message
			}
			if !m.Place.Hidden() && !s.walkFrom(m, visit) {
				return
			}
		}
	}
}

// walkFrom visits a visible message and, on a FIFO queue, the visible messages that follow it in its
// group. It returns false if the visitor stops the scan.
func (s scanner) walkFrom(first *Message, visit visitor) bool {
	if !s.q.fifo() {
		return visit(first) == continueScan
	}

	from := first.ID
	for page := []*Message{first}; len(page) > 0; page = s.q.rows.page(GroupList, first.Group, from, minStep) {
		for _, m := range page {
			from = m.ID + 1
			if m.gone {
				continue
			}
			if m.Place.Hidden() {
				return true
			}
			if v := visit(m); v != continueScan {
				return v != stopScan
			}
		}
	}
	return true
}
