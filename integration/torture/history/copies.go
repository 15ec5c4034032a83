package history

import (
	"slices"
	"strings"
	"time"
)

// copyMark joins a published message's key and a queue. No key has it.
const copyMark = "@"

// CopyKey returns the key under which a subscribed queue's copy of a published message is
// delivered and stored. Each copy is judged as a message of its own.
func CopyKey(key, queue string) string { return key + copyMark + queue }

// PublishedKey undoes [CopyKey]. It leaves other keys as they are.
func PublishedKey(key string) string {
	published, _, _ := strings.Cut(key, copyMark)
	return published
}

// addPublish indexes a publish as one send to each subscribed queue.
func (idx *index) addPublish(e *Event) {
	var copies []*message
	for _, queue := range idx.subscribers[e.Queue] {
		send := *e
		send.Queue = queue
		send.Key = CopyKey(e.Key, queue)
		send.ID = "" // each copy has its own
		idx.addSend(&send)

		m := idx.messages[send.Key]
		if e.Outcome == Done {
			m.addTopicSequence(e.Sequence)
		}
		copies = append(copies, m)
	}

	idx.copies[e.Key] = copies
}

func (m *message) addTopicSequence(number string) {
	if number != "" && !slices.Contains(m.topicSequences, number) {
		m.topicSequences = append(m.topicSequences, number)
	}
}

// checkTopicSequence checks that all publish responses and envelopes of a message have the same sequence
// number. stored is the number found in the store, or "".
func checkTopicSequence(f *findings, m *message, stored string) {
	seen := message{topicSequences: slices.Clone(m.topicSequences)}
	seen.addTopicSequence(stored)
	if len(seen.topicSequences) > 1 {
		f.add(Sequences, "%s has the sequence numbers %s", m.key, strings.Join(seen.topicSequences, " and "))
	}
}

// checkAllOrNone checks that each publish with an unknown outcome reached either all subscribed queues or
// none. found maps each stored key to its queues.
func (idx *index) checkAllOrNone(f *findings, at time.Duration, found map[string][]string) {
	arrived := func(m *message) bool {
		return len(found[m.key]) > 0 || slices.ContainsFunc(m.deliveries, func(d *Event) bool { return d.End <= at })
	}

	for key, copies := range idx.copies {
		witness := slices.IndexFunc(copies, arrived)
		if witness < 0 || copies[witness].outcome != Unknown {
			continue // Lost and NeverSent cover the other outcomes
		}

		for _, m := range copies {
			gone, may := idx.mayBeGone(m)
			if len(found[m.key]) == 0 && (!may || gone > at) {
				f.add(Partial, "%s has reached %s, and is not in %s at %v", key, copies[witness].queue, m.queue, at)
			}
		}
	}
}
