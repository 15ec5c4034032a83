package history

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The rules, by the name that a violation carries.
const (
	Lost        = "lost"
	Partial     = "in some queues only"
	Resurrected = "reappeared"
	Duplicated  = "doubled"
	Misplaced   = "strayed"
	NeverSent   = "invented"
	Corrupted   = "altered"
	Reordered   = "reordered"
	Sequences   = "sequence numbers"
	HeldTwice   = "held twice"
	BadHandle   = "handle rejected"
	Miscounted  = "miscounted"
	TooEarly    = "dead-lettered too early"
	Settings    = "settings"
	Tasks       = "move task"
	QueueGone   = "queue gone"
	Attempts    = "attempt"
	Retention   = "retention"
)

// Violation is a broken rule.
type Violation struct {
	Rule string
	Text string
}

func (v Violation) String() string { return v.Rule + ": " + v.Text }

// maxOfEach bounds the violations reported for one rule.
const maxOfEach = 20

// findings collects violations.
type findings struct {
	all  []Violation
	each map[string]int
}

func (f *findings) add(rule, format string, args ...any) {
	f.each[rule]++
	if f.each[rule] <= maxOfEach {
		f.all = append(f.all, Violation{rule, fmt.Sprintf(format, args...)})
	}
}

// Check returns the observations that no valid ordering of the calls can explain, or nil. No call may be
// in progress. It rechecks all events each time, but checks each [State] only once.
func (h *History) Check() []Violation {
	h.mu.Lock()
	defer h.mu.Unlock()

	f := &findings{each: make(map[string]int)}
	x := newIndex(h)

	for _, key := range x.keys {
		x.checkMessage(f, x.messages[key])
	}
	x.checkOrder(f)
	x.checkSequences(f)
	x.checkSettings(f)
	x.checkAttempts(f)

	for ; h.checked < len(h.states); h.checked++ {
		x.checkState(f, &h.states[h.checked])
	}
	for _, t := range h.tasks {
		checkTask(f, t)
	}

	return f.all
}

// checkMessage checks one message's deliveries for duplication, corruption, overlapping leases and
// redelivery after deletion.
func (idx *index) checkMessage(f *findings, m *message) {
	if m.start >= 0 && len(m.ids) > 1 && !idx.moves(m) {
		f.add(Duplicated, "%s was stored as %s", m.key, strings.Join(m.ids, " and "))
	}
	checkTopicSequence(f, m, "")

	gone, by := idx.mustBeGone(m)
	places := idx.places(m)
	for i, d := range m.deliveries {
		switch {
		case m.outcome == Refused || d.End < m.start:
			f.add(NeverSent, "%s was delivered and not sent", m.key)
		case d.Altered:
			f.add(Corrupted, "%s was delivered with another body", m.key)
		case !slices.Contains(places, d.Queue):
			f.add(Misplaced, "%s was sent to %s and delivered from %s", m.key, m.queue, d.Queue)
		}
		if by != nil && d.Start > gone {
			f.add(Resurrected, "%s was delivered from %s at %v, after the %s acknowledged at %v", m.key, d.Queue, d.Start, by.Op, by.End)
		}

		for _, before := range m.deliveries[:i] {
			if before.Attempt != "" && before.Attempt == d.Attempt && before.Handle == d.Handle {
				continue // the same receive again
			}
			// Of two receives at the same time either may have been the first.
			first := before.End <= d.Start || idx.heldUntil(m, d, before.End) > before.End+margin
			until := idx.heldUntil(m, before, d.End)
			if first && until > d.End+margin {
				f.add(HeldTwice, "%s was delivered at %v and again by %v, held until %v", m.key, before.Start, d.End, until)
			}
		}

		idx.checkDead(f, m, d.Queue, d.End)
	}

	for _, e := range slices.Concat(m.deletes, m.changes) {
		idx.checkHandle(f, m, e)
	}
}

// moves reports whether a move task may have given a message a new ID.
func (idx *index) moves(m *message) bool {
	return slices.ContainsFunc(idx.places(m), func(q string) bool { return idx.h.Queues[q].MovesTo != "" })
}

// checkHandle reports a receipt handle that was rejected although its message certainly existed and its
// lease was valid.
func (idx *index) checkHandle(f *findings, m *message, e *Event) {
	d := idx.handles[e.Handle]
	if e.Outcome != Refused || e.Error == "" || d == nil || idx.heldUntil(m, d, e.End) <= e.End+margin {
		return
	}

	for _, other := range m.deletes {
		if other.Outcome != Refused && other.Start < e.End {
			return
		}
	}
	for _, w := range idx.wipes[d.Queue] {
		if w.End > m.start && w.Start < e.End {
			return
		}
	}
	if idx.missedNewQueue(e) {
		return
	}

	f.add(BadHandle, "the %s of %s at %v was rejected (%s) with the handle of %v", e.Op, m.key, e.Start, e.Error, d.Start)
}

// missedNewQueue reports whether a call may have reached a node that did not know its queue yet:
// see [Outage]. Only a queue that is wiped can be new.
func (idx *index) missedNewQueue(e *Event) bool {
	during := func(o Outage) bool { return e.Start < o.End && e.End > o.Start }
	return e.Error == noSuchQueue && len(idx.wipes[e.Queue]) > 0 && slices.ContainsFunc(idx.h.outages, during)
}

const noSuchQueue = "AWS.SimpleQueueService.NonExistentQueue"

// checkDead checks that a message found in its dead-letter queue can have reached maxReceiveCount by the
// time at.
func (idx *index) checkDead(f *findings, m *message, in string, at time.Duration) {
	source := idx.h.Queues[m.queue]
	if in != source.DeadLetters || in == m.queue || source.DeadLetters == "" {
		return
	}

	seen := 0
	for _, d := range m.deliveries {
		if d.Queue == m.queue && d.Start < at {
			seen++
		}
	}
	for _, lost := range idx.lost[m.queue] {
		if lost.End > m.start && lost.Start < at {
			seen++
		}
	}

	if seen < source.MaxReceives {
		f.add(TooEarly, "%s is in %s at %v after at most %d receives of %d", m.key, in, at, seen, source.MaxReceives)
	}
}

// checkState checks the store's contents for lost, duplicated, corrupt, misplaced and resurrected
// messages.
func (idx *index) checkState(f *findings, s *State) {
	found := make(map[string][]string)
	held := make(map[string]int)
	for queue, stored := range s.Contents {
		if idx.h.Queues[queue].Retention > 0 {
			continue
		}

		for _, one := range stored {
			found[one.Key] = append(found[one.Key], queue)
			m := idx.messages[one.Key]
			if m == nil || m.outcome == Refused || m.start > s.At {
				f.add(NeverSent, "%s is in %s at %v and was not sent", one.Key, queue, s.At)
				continue
			}

			if one.Altered {
				f.add(Corrupted, "%s is in %s with another body", one.Key, queue)
			}
			if !slices.Contains(idx.places(m), queue) {
				f.add(Misplaced, "%s was sent to %s and is in %s", one.Key, m.queue, queue)
			}
			if gone, by := idx.mustBeGone(m); by != nil && gone <= s.At {
				f.add(Resurrected, "%s is in %s at %v, after the %s acknowledged at %v", one.Key, queue, s.At, by.Op, by.End)
			}
			checkTopicSequence(f, m, one.Sequence)
			idx.checkDead(f, m, queue, s.At)

			if d := m.lastDelivery(s.At); d != nil && d.Queue == queue && idx.heldUntil(m, d, s.At) > s.At+margin {
				held[queue]++
			}
		}
		idx.checkStoredOrder(f, queue, stored)
	}

	for _, key := range idx.keys {
		m := idx.messages[key]
		in := found[key]
		if len(in) > 1 {
			f.add(Duplicated, "%s is stored %d times at %v, in %s", key, len(in), s.At, strings.Join(in, " and "))
		}
		if len(in) == 0 && m.outcome == Done && m.end <= s.At && idx.h.Queues[m.queue].Retention == 0 {
			if at, may := idx.mayBeGone(m); !may || at > s.At {
				f.add(Lost, "%s, acknowledged at %v with id %s, is not in %s at %v", key, m.end, strings.Join(m.ids, ", "), m.queue, s.At)
			}
		}
	}

	for queue, rule := range idx.h.Queues {
		if _, ok := s.Contents[queue]; !ok && rule.Lasting {
			f.add(QueueGone, "%s does not exist at %v", queue, s.At)
		}
	}

	idx.checkAllOrNone(f, s.At, found)
	idx.checkCounts(f, s, held)
}

// checkCounts compares the server's reported counts with the stored messages. A queue and its dead-letter
// queue are summed, because messages move between them in the background.
func (idx *index) checkCounts(f *findings, s *State, held map[string]int) {
	dead := make(map[string]bool)
	for _, rule := range idx.h.Queues {
		dead[rule.DeadLetters] = true
	}

	for queue, c := range s.Counts {
		if c.Hidden < held[queue] {
			f.add(Miscounted, "%s has %d messages in flight for certain at %v and counts %+v", queue, held[queue], s.At, c)
		}

		if dead[queue] {
			continue
		}
		if kept := idx.h.Queues[queue].Retention; kept > 0 {
			idx.checkRetention(f, s, queue, kept, c)
			continue
		}

		n := len(s.Contents[queue])
		sum := c.Visible + c.Hidden + c.Delayed
		if letters := idx.h.Queues[queue].DeadLetters; letters != "" {
			c := s.Counts[letters]
			n += len(s.Contents[letters])
			sum += c.Visible + c.Hidden + c.Delayed
		}
		if n != sum {
			f.add(Miscounted, "%s has %d messages at %v and counts %d, %+v", queue, n, s.At, sum, c)
		}
	}
}

// checkTask checks a finished move task's status and message count.
func checkTask(f *findings, t Task) {
	switch {
	case t.Acknowledged && t.Status != "COMPLETED":
		f.add(Tasks, "the task of %s was acknowledged and is %q", t.Source, t.Status)
	case t.Status == "COMPLETED" && (t.Moved < t.Least || t.Moved > t.Most):
		f.add(Tasks, "the task of %s says it moved %d messages, want %d to %d", t.Source, t.Moved, t.Least, t.Most)
	}
}

// checkSettings checks that each read of a queue setting returns the last value written. One client per
// queue makes these calls sequentially.
func (idx *index) checkSettings(f *findings) {
	may := make(map[string][]int)
	for i := range idx.h.events {
		e := &idx.h.events[i]
		switch {
		case e.Op == Set && e.Outcome == Done:
			may[e.Queue] = []int{e.Value}
		case e.Op == Set && e.Outcome == Unknown && may[e.Queue] != nil: // else it may have any
			may[e.Queue] = append(may[e.Queue], e.Value)
		case e.Op == Read && e.Outcome == Done:
			if values, ok := may[e.Queue]; ok && !slices.Contains(values, e.Value) {
				f.add(Settings, "%s has the setting %d at %v, want one of %v", e.Queue, e.Value, e.Start, values)
			}
			may[e.Queue] = []int{e.Value}
		}
	}
}
