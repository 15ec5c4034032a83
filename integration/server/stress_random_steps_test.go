package server_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"queues/engine/base/polltest"
)

// choose makes s a random operation, and returns the receipt handles that it needs. If mayRecreate is set,
// the operation may delete or create a standard queue.
func (s *step) choose(random *rand.Rand, r *recorder, name string, mayRecreate bool) (handles []string) {
	fifo := strings.HasSuffix(s.queue, ".fifo")
	paired := maxReceiveCountOf(s.queue) > 0
	n := random.IntN(100) // sends are rare, because unreceived messages multiply the possible orders
	if paired && n >= 26 && random.IntN(3) == 0 {
		s.queue = deadLetterQueueOf(s.queue)
	}

	if n >= 62 && n < 88 {
		for range 1 + random.IntN(4)/3*2 { // some in a batch
			if number, handle := r.recent(random, s.queue); number > 0 && !slices.Contains(s.handles, number) {
				s.handles = append(s.handles, number)
				handles = append(handles, handle)
			}
		}
		if len(handles) == 0 {
			n = 50
		}
	}

	switch {
	case n < 26:
		s.fill(random, name, fifo)
	case n < 62:
		s.do = "receive"
		s.maxMessages = 1 + random.IntN(3)
		s.hidden = random.IntN(3) > 0
		if paired && s.queue == sourceQueueOf(s.queue) {
			s.hidden = random.IntN(3) == 0 // else nothing is received often enough
		}
		if fifo && random.IntN(4) == 0 {
			s.maxMessages = 3
			s.hidden = true
			s.attempt = fmt.Sprint("try-", random.IntN(2))
		}
	case n < 77:
		s.do = "delete"
	case n < 88:
		s.do = "change"
		s.hidden = random.IntN(2) == 0
	case paired && n < 92:
		s.do = "move"
		s.queue = deadLetterQueueOf(sourceQueueOf(s.queue))
	case paired && n < 95:
		s.do = "tasks"
		s.queue = deadLetterQueueOf(sourceQueueOf(s.queue))
	case n < 95 || (fifo || paired) && n < 98:
		s.do = "count"
	case !mayRecreate || fifo || paired || n < 97:
		s.do = "purge"
	case n < 98:
		s.do = "remove"
	default:
		s.do = "create"
	}
	return handles
}

// fill chooses what is sent: one message or a batch, which may have a bad entry.
func (s *step) fill(random *rand.Rand, name string, fifo bool) {
	s.do = "send"
	s.entries = []outgoing{{body: name}}
	if random.IntN(4) == 0 {
		s.entries = []outgoing{{body: name + "x"}, {body: name + "y"}, {body: name + "z"}}
		s.entries[1].bad = random.IntN(4) == 0
	}
	s.delayed = !fifo && maxReceiveCountOf(s.queue) == 0 && len(s.entries) == 1 && random.IntN(8) == 0
	for i := range s.entries {
		if fifo { // queues with a redrive policy get fewer groups
			s.entries[i].group = string(rune('a' + random.IntN(3-min(1, maxReceiveCountOf(s.queue)))))
			s.entries[i].dedup = fmt.Sprint("d", random.IntN(25))
		}
	}
}

// drain completes a history: it waits for the move task to end, and receives all visible messages. It does
// not wait if the dead-letter queue has messages in flight, because the task may be waiting for them.
func (r *recorder) drain(t *testing.T, e *env, client int, queue string) {
	t.Helper()
	all := []string{queue}
	if maxReceiveCountOf(queue) > 0 {
		all = append(all, deadLetterQueueOf(queue))

		// A move task that has met a hidden message pauses for a second. Polls without pauses would fill the
		// history with thousands of calls on a fast machine.
		polltest.Within(t, waitTimeout, "the end of the move task, or a message in flight that delays it", func() bool {
			if r.perform(t, e, client, step{queue: deadLetterQueueOf(queue), do: "tasks"}).task.status != "RUNNING" {
				return true
			}
			inFlight := r.perform(t, e, client, step{queue: deadLetterQueueOf(queue), do: "count"}).counts[1]
			return inFlight > 0
		})
	}
	for _, queue := range all {
		r.perform(t, e, client, step{queue: queue, do: "count"})
		for len(r.perform(t, e, client, step{queue: queue, do: "receive", maxMessages: 10, hidden: true}).got) > 0 {
			continue
		}
		r.perform(t, e, client, step{queue: queue, do: "count"})
	}
}
