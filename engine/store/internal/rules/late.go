package rules

import "time"

const (
	// lateYieldTime is how long [Late] messages yield to new arrivals.
	lateYieldTime = 5 * time.Minute
	// maxLateSkips is how many Late messages a round passes over in one scan. The next receive continues
	// behind them.
	maxLateSkips = 100
)

// LateRound is the progress of receives through a queue's [Late] messages. Receives take those messages in
// rounds, by ID, so that messages that return at once cannot keep the others from being retried.
type LateRound struct {
	// From is the ID at which the round continues.
	From ID
	// Since is when the round began.
	Since Time
}

// LateRounds has a separate round for each class of groups, because a round of the quiet groups passes over
// the messages of noisy groups.
type LateRounds struct {
	Quiet LateRound
	Noisy LateRound
}

// lateScan visits the [Late] messages of one class of groups.
type lateScan struct {
	scanner
	class groupClass
	round *LateRound
	visit visitor
	// visited is shared by both classes, because the scan of the noisy groups takes all remaining messages.
	visited map[*Message]bool
}

// walkWith visits the overdue Late messages, then the messages of others, and then the remaining Late
// messages. It reports whether it reached the end.
func (s lateScan) walkWith(others *merge) bool {
	if s.q.State.Count[Late] == 0 {
		return others.walk(s.visit)
	}

	started := false
	return others.walk(func(m *Message) scanAction {
		if !started && !s.walkOverdue(m.Arrived.Back(lateYieldTime)) {
			return stopScan
		}
		started = true
		return s.visit(m)
	}) && s.walkRemaining()
}

// walkOverdue visits the messages that were last received before cutoff, so that they get their turn in a
// queue whose backlog never drains. Because cutoff is before the arrival of the backlog's first message, a
// Late message overtakes each message at most once. It returns false if the visitor stops the scan.
func (s lateScan) walkOverdue(cutoff Time) bool {
	isOverdue := func(m *Message) bool { return m.LastReceived < cutoff }
	if !s.walkParked(isOverdue) {
		return false
	}
	return s.round.Since >= cutoff || s.continueRound(Never, isOverdue) != stopScan
}

// walkRemaining finishes the current round, and continues with the next round up to where it started. It
// returns false if the visitor stops the scan.
func (s lateScan) walkRemaining() bool {
	all := func(*Message) bool { return true }
	if !s.walkParked(all) {
		return false
	}
	start := s.round.From
	action := s.continueRound(Never, all)
	if action == continueScan && start > 0 {
		action = s.continueRound(start, all)
	}
	return action != stopScan
}

// walkParked visits the readable parked messages, and leaves each list at the first message that is not
// wanted. Parked messages need no round, because a receive takes them out of their list for good.
func (s lateScan) walkParked(wanted func(*Message) bool) bool {
	parked := merge{q: s.q}
	parked.addParked(Late, s.class, s.unreadable)
	return parked.walk(func(m *Message) scanAction {
		if !wanted(m) {
			return skipList
		}
		return s.visitOnce(m)
	})
}

// continueRound visits the wanted messages from the round's position up to, but not including, the ID
// below. If it reaches the end of the list, it begins the next round. It returns continueScan unless it has
// stopped early.
func (s lateScan) continueRound(below ID, wanted func(*Message) bool) scanAction {
	working := &s.q.rows
	if working.lists[LateList].Size == 0 {
		return continueScan
	}

	skipsNoisy := s.class == quietGroups && working.state.Count[InFlight] >= noisyInFlight
	skipped := 0
	for rows := minStep; s.round.From != Never; rows = min(4*rows, maxRead) {
		page, next := working.following(&working.lists[LateList], s.round.From, rows)
		if skipsNoisy {
			working.loadGroups(page)
		}

		for _, m := range page {
			if m.ID >= below {
				return continueScan
			}
			s.round.From = m.ID + 1

			noisy := skipsNoisy && m.Group != Key{} && working.state.isNoisy(&working.group(m.Group).Group)
			if noisy || !wanted(m) {
				skipped++
				working.tx.searched++
				if skipped == maxLateSkips || working.tx.searched >= maxSearched {
					return skipList
				}
			} else if action := s.visitOnce(m); action != continueScan {
				return action
			}
		}

		s.round.From = next
	}

	*s.round = LateRound{Since: s.q.now}
	return continueScan
}

func (s lateScan) visitOnce(m *Message) scanAction {
	if s.visited[m] {
		return continueScan
	}
	s.visited[m] = true
	return s.visit(m)
}
