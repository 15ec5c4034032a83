package history

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// checkOrder checks FIFO delivery order. A message may be delivered only if each earlier message of its
// group may have left the queue or precedes it in the same response.
func (idx *index) checkOrder(f *findings) {
	for _, group := range idx.groups {
		var deliveries []*Event
		for _, m := range group {
			for _, d := range m.deliveries {
				if d.Queue == m.queue {
					deliveries = append(deliveries, d)
				}
			}
		}
		slices.SortFunc(deliveries, func(a, b *Event) int { return cmp.Compare(a.End, b.End) })

		low := 0
		for _, d := range deliveries {
			for low < len(group) && idx.mayHaveLeft(group[low], d.End) {
				low++
			}

			for _, before := range group[min(low, len(group)):] {
				if before.order >= idx.messages[d.Key].order {
					break
				}
				if !idx.mayHaveLeft(before, d.End) && !precedesInResponse(before, d) {
					f.add(Reordered, "%s was delivered at %v before %s of the same group", d.Key, d.End, before.key)
				}
			}
		}
	}
}

// mayHaveLeft reports whether a message may have left its queue, or never been in it,
// by then.
func (idx *index) mayHaveLeft(m *message, by time.Duration) bool {
	seen := 0
	for _, d := range m.deliveries {
		if d.Queue != m.queue && d.Start < by {
			return true
		}
		if d.Queue == m.queue && d.Start < by {
			seen++
		}
	}

	if m.outcome != Done && len(m.deliveries) == 0 {
		return true
	}
	if at, may := idx.mayBeGone(m); may && at < by {
		return true
	}

	q := idx.h.Queues[m.queue]
	if q.DeadLetters == "" {
		return false
	}
	for _, lost := range idx.lost[m.queue] {
		if lost.End > m.start && lost.Start < by {
			seen++
		}
	}
	return seen >= q.MaxReceives
}

// precedesInResponse reports whether m precedes the given delivery in the same response.
func precedesInResponse(m *message, of *Event) bool {
	return slices.ContainsFunc(m.deliveries, func(d *Event) bool { return d.Call == of.Call && d.Position < of.Position })
}

// checkStoredOrder checks that each FIFO group is stored in the order in which it was sent.
func (idx *index) checkStoredOrder(f *findings, queue string, stored []Stored) {
	if !idx.h.Queues[queue].FIFO {
		return
	}

	last := make(map[string]*message)
	for _, one := range stored {
		m := idx.messages[one.Key]
		if m == nil || m.queue != queue {
			continue
		}

		if m.group != one.Group {
			f.add(Misplaced, "%s was sent to the group %s and is in %s", m.key, m.group, one.Group)
		}
		if before := last[m.group]; before != nil && before.order > m.order {
			f.add(Reordered, "%s is stored before %s of the same group", before.key, m.key)
		}
		last[m.group] = m
	}
}

// checkSequences checks that a FIFO message has a higher sequence number than every message acknowledged
// before its first send began.
func (idx *index) checkSequences(f *findings) {
	queues := make(map[string][]*message)
	for _, m := range idx.messages {
		if m.outcome == Done && m.sequence != "" {
			queues[m.queue] = append(queues[m.queue], m)
		}
	}

	for queue, sent := range queues {
		byEnd := slices.Clone(sent)
		slices.SortFunc(byEnd, func(a, b *message) int { return cmp.Compare(a.end, b.end) })
		slices.SortFunc(sent, func(a, b *message) int { return cmp.Compare(a.start, b.start) })

		highest := ""
		next := 0
		for _, m := range sent {
			for ; next < len(byEnd) && byEnd[next].end < m.start; next++ {
				highest = max(highest, padded(byEnd[next].sequence))
			}
			if n := padded(m.sequence); n <= highest {
				f.add(Sequences, "%s in %s has the sequence number %s, and %s was given before", m.key, queue, n, highest)
			}
		}
	}
}

// padded makes sequence numbers comparable as texts.
func padded(number string) string { return fmt.Sprintf("%032s", number) }
