package rules

// Settle applies elapsed time to the queue, doing a bounded amount of work.
func (w *Window) Settle() {
	w.expire()
	w.redelay()
	w.promote()
}

// behind reports that the lists still offer messages which must not be received.
func (w *Window) behind() bool { return w.ExpiredUpToID != 0 || w.RedelayBelowID != 0 }

// lastExpired returns the latest send time of a message whose retention is over.
func (w *Window) lastExpired() int64 {
	if !w.tx.mayExpire {
		return 0
	}
	return w.Now - Millis(w.Queue.Retention)
}

func (w *Window) expired(m *Message) bool {
	return m.Sent <= w.lastExpired() || m.ID <= w.ExpiredUpToID && m.Sent <= w.ExpiredUpToMS
}

func (w *Window) expire() {
	if w.Oldest > w.lastExpired() && w.ExpiredUpToID == 0 {
		return
	}
	left := w.work.step()
	goes := func(m *Message) bool {
		if left == 0 || !w.expired(m) {
			return false
		}
		left--
		w.work.expiredBytes += m.Size
		if w.work.expiredBytes >= maxExpiredBytes {
			left = 0
		}
		return true
	}
	for _, kind := range [...]ListKind{AgedList, AllList} {
		over := w.leading(&w.lists[kind], left, goes)
		w.loadGroups(over)
		for _, m := range over {
			w.remove(m)
		}
		w.tx.totals.Expired += int64(len(over))
		w.work.settled += len(over)
	}
	w.reline()
	switch {
	case left > 0:
		w.ExpiredUpToID = 0
		w.ExpiredUpToMS = 0
		w.findOldest()
	case w.lastExpired() >= w.ExpiredUpToMS:
		// A longer retention must not bring the rest back.
		w.ExpiredUpToID = w.LastID
		w.ExpiredUpToMS = w.lastExpired()
	}
}

// findOldest makes Oldest exact.
func (w *Window) findOldest() {
	w.Oldest = Never
	for _, kind := range [...]ListKind{AgedList, AllList} {
		if e, ok := w.at(&w.lists[kind], 0); ok {
			w.Oldest = min(w.Oldest, e.message.Sent)
		}
	}
}

// promote makes due messages visible.
func (w *Window) promote() {
	l := &w.lists[DueList]
	if l.floor() > w.Now {
		return
	}
	due := w.leading(l, w.work.step(), func(m *Message) bool { return m.Due <= w.Now })
	w.work.settled += len(due)
	w.loadRuns(due)
	for _, m := range due {
		w.giveBack(m)
		if w.fifo() {
			w.reline() // groups line up in the order in which their heads fell due
		}
	}
	w.reline()
}

// redelay applies a FIFO queue's new delay to its messages, newest first.
func (w *Window) redelay() {
	for left := w.work.step(); left > 0 && w.RedelayBelowID != 0; {
		page := w.page(NewestList, w.RedelayBelowID-1, left)
		w.loadGroups(page)
		for _, m := range page {
			w.RedelayBelowID = m.ID
			w.applyDelay(m)
		}
		if len(page) == 0 || page[len(page)-1].Arrived+w.RedelaySpanMS <= w.Now {
			w.RedelayBelowID = 0
			w.RedelaySpanMS = 0
		}
		left -= len(page)
		w.work.settled += len(page)
	}
	w.reline()
}

// applyDelay applies the FIFO queue's current delay to a message that was never
// received.
func (w *Window) applyDelay(m *Message) {
	due := m.Sent + Millis(w.Queue.Delay)
	switch {
	case m.gone || m.Receives > 0 || m.Origin != nil || m.Place == InFlight:
	case due > w.Now:
		w.place(m, Delayed, due)
	case m.Place == Delayed:
		w.reveal(m)
	}
}

// nextSweep returns when the queue needs a sweep; Never for no time.
func (w *Window) nextSweep() int64 {
	const (
		// Calls do not wait for a sweep to expire messages, so it can take many together.
		expiryPause = 1000
		doubtPause  = 60_000
	)
	if w.behind() || w.DeadLettersPending != 0 {
		return w.Now
	}
	next := max(w.Now, w.lists[DueList].floor())
	if w.Oldest == Never {
		return next
	}
	end := w.Oldest + Millis(w.Queue.Retention)
	switch {
	case !w.tx.mayExpire:
		end = max(end, w.Now+doubtPause)
	case w.tx.totals.Expired > 0:
		end = max(end, w.Now+expiryPause)
	}
	return min(next, max(end, w.Now))
}
