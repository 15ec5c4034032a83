package rules

import "sort"

// verdict says how a walk over the offered messages continues.
type verdict uint8

const (
	goOn verdict = iota
	// skipList leaves out the rest of the message's list, which may be its group.
	skipList
	stop
)

// A group is noisy if it has at least noisyHeld messages in flight, and more
// than 1/noisyShare of the queue's.
const (
	noisyHeld  = 30
	noisyShare = 10
)

// offer passes the receivable messages to judge in order, and reports whether
// it reached the end. It leaves out the shelves of unreadable keys. judge must not
// change anything.
func (w *Window) offer(unreadable keys, judge func(*Message) verdict) bool {
	if w.fifo() {
		return w.offerShelvedRuns(unreadable, judge) && w.offerRuns(judge)
	}
	if w.ExpiredUpToID != 0 {
		w.offerBehindExpired(judge)
		return false
	}
	quiet := merge{w: w, line: true, cursors: []cursor{{list: &w.lists[FreshList]}, {list: &w.lists[ReadyList]}}}
	return quiet.withShelves(Ready, quietSide, unreadable).run(judge) &&
		w.offerLate(quietSide, unreadable, judge) &&
		(&merge{w: w, cursors: quiet.noisy}).withShelves(Ready, noisySide, unreadable).run(judge) &&
		w.offerLate(noisySide, unreadable, judge)
}

// offerLate offers the late messages of one side. It returns false when told to stop.
func (w *Window) offerLate(of side, unreadable keys, judge func(*Message) verdict) bool {
	if w.Count[Late] == 0 {
		return true
	}
	late := merge{w: w, cursors: []cursor{{list: &w.lists[LateList], side: of}}}
	return late.withShelves(Late, of, unreadable).run(judge)
}

// noisy reports whether the first entry's group is noisy. If it must read that
// group, it also reads those of the other entries.
func (w *Window) noisy(entries []entry) bool {
	key := entries[0].message.Group
	if key == (Key{}) || w.Count[InFlight] < noisyHeld {
		return false
	}
	if !w.groupSlot(key).loaded {
		var as asks
		for _, e := range entries {
			as.group(w, e.message.Group)
		}
		as.read()
	}
	return w.Noisy(w.group(key).Hidden)
}

// offerBehindExpired keeps a standard queue going while its lists begin with more expired
// messages than a transaction removes. It goes by id alone.
func (w *Window) offerBehindExpired(judge func(*Message) verdict) {
	if w.tx.alive == 0 {
		floor := w.lists[AllList].floor()
		w.tx.alive = floor + int64(sort.Search(int(max(0, w.ExpiredUpToID+1-floor)), func(i int) bool {
			page := w.page(AllList, floor+int64(i), 1)
			return len(page) == 0 || page[0].Arrived > w.ExpiredUpToMS
		}))
	}
	for from, looked := w.tx.alive, 0; looked == 0 || looked < maxStep && w.work.searched < maxGap; {
		page := w.page(AllList, from, 16+3*looked)
		w.work.searched += len(page)
		for _, m := range page {
			switch offered := !m.gone && !m.Place.Hidden() && !w.expired(m); {
			case !offered && from == w.tx.alive:
				w.tx.alive = m.ID + 1
			case offered && judge(m) != goOn:
				return
			}
			from = m.ID + 1
		}
		looked += len(page)
		if len(page) == 0 {
			return
		}
	}
}

// offerRuns offers the visible messages of each group in line, up to its first
// hidden one.
func (w *Window) offerRuns(judge func(*Message) verdict) bool {
	for i := 0; ; i++ {
		if _, ok := w.at(&w.lists[LineList], i); !ok {
			return true
		}
		if !w.offerRun(w.runInLine(i), judge) {
			return false
		}
	}
}

// offerShelvedRuns is offerRuns for the groups on readable shelves. They come first: they
// were at the front of the line when they left it.
func (w *Window) offerShelvedRuns(unreadable keys, judge func(*Message) verdict) bool {
	const ahead = 10
	for _, s := range w.shelves {
		for i := 0; !unreadable.has(s.Key); i++ {
			if i%ahead == 0 {
				w.loadRuns(w.leading(&s.list, i+ahead, func(*Message) bool { return true }))
			}
			e, ok := w.at(&s.list, i)
			if !ok {
				break
			}
			if !w.offerRun(&w.group(e.message.Group).run, judge) {
				return false
			}
		}
	}
	return true
}

// offerRun returns false when told to stop.
func (w *Window) offerRun(run *list, judge func(*Message) verdict) bool {
	for i := 0; ; i++ {
		e, ok := w.at(run, i)
		if !ok || e.message.Place.Hidden() {
			return true
		}
		if v := judge(e.message); v != goOn {
			return v != stop
		}
	}
}

// runInLine returns the members of group i of the line. If they must be read, so are those
// of the next groups: a long walk takes few trips.
func (w *Window) runInLine(i int) *list {
	line := w.lists[LineList].known()
	run := &line[i].group.run
	if len(run.known()) == 0 {
		var as asks
		for _, e := range line[i:min(len(line), 2*i+4)] {
			as.first(w, &e.group.run, 2, 0)
		}
		as.read()
	}
	return run
}
