//go:build linux

package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"queues/integration/torture/contents"
	"queues/integration/torture/history"
	"queues/integration/torture/wire"
)

// script is a short piece of work that is killed at each of its system calls.
type script struct {
	name string
	// prepare creates the initial data.
	prepare func(*seeder)
	// steps run in order. With starting, they run beforehand on a server that is
	// killed at its last response, and the kills hit the next start instead.
	steps    []step
	starting bool
	// family maps a queue to the queue that it is counted with, because messages move between them in the
	// background.
	family map[string]string
	// task is the queue of which the first step starts a move task, and moves
	// how many messages that moves.
	task  string
	moves int
}

// step is one call and its effect on the stored data.
type step struct {
	action string
	in     wire.Args
	// does applies the call's expected effect to the message bodies of each queue.
	does func(map[string][]string)
}

// seeder creates a script's initial queues and messages, and remembers them.
type seeder struct {
	ctx    context.Context
	client *wire.Client
	stored map[string][]string
	err    error
}

func (s *seeder) call(action string, in wire.Args) wire.Response {
	if s.err != nil {
		return wire.Response{}
	}
	a := s.client.Call(s.ctx, action, in)
	if a.Outcome != history.Done {
		s.err = fmt.Errorf("%s: status %d %s %s", action, a.Status, a.Code, a.Message)
	}
	return a
}

// queue makes a queue.
func (s *seeder) queue(name string, attributes map[string]string) {
	if attributes == nil {
		attributes = make(map[string]string)
	}
	if strings.HasSuffix(name, ".fifo") {
		attributes["FifoQueue"] = "true"
	}
	s.call("CreateQueue", wire.Args{"QueueName": name, "Attributes": attributes})
	s.stored[name] = nil
}

// send sends count messages, spread over that many groups unless groups is zero.
func (s *seeder) send(queue string, count, groups int) {
	for n := 0; n < count; n += 10 {
		var entries []wire.Args
		for i := n; i < min(n+10, count); i++ {
			entry := wire.Args{"Id": fmt.Sprint(i), "MessageBody": fmt.Sprintf("%s-%04d", queue, i)}
			if groups > 0 {
				entry["MessageGroupId"] = fmt.Sprint("g", i%groups)
			}
			if strings.HasSuffix(queue, ".fifo") {
				entry["MessageDeduplicationId"] = fmt.Sprint(i)
			}
			entries = append(entries, entry)
			s.stored[queue] = append(s.stored[queue], fmt.Sprint(entry["MessageBody"]))
		}

		s.call("SendMessageBatch", wire.Args{"QueueUrl": wire.QueueURL(queue), "Entries": entries})
	}
}

// receive returns a step that receives with a visibility timeout of zero, which only increases receive
// counts.
func receive(queue string) step {
	return step{action: "ReceiveMessage", in: wire.Args{"QueueUrl": wire.QueueURL(queue), "MaxNumberOfMessages": 10, "VisibilityTimeout": 0}}
}

// scripts returns all scripts.
func scripts() []script {
	redrive := func(dead string) map[string]string {
		return map[string]string{"RedrivePolicy": fmt.Sprintf(`{"deadLetterTargetArn":%q,"maxReceiveCount":1}`, wire.QueueARN(dead))}
	}

	return []script{
		{
			name: "dead letters",
			prepare: func(s *seeder) {
				s.queue("dead", nil)
				s.queue("source", redrive("dead"))
				s.send("source", 25, 0)
			},
			steps:  slices.Repeat([]step{receive("source")}, 6),
			family: map[string]string{"dead": "source"},
		},
		{
			name: "dead letters of groups",
			prepare: func(s *seeder) {
				s.queue("dead", nil)
				s.queue("source", redrive("dead"))
				s.send("source", 20, 3)
			},
			steps:  slices.Repeat([]step{receive("source")}, 5),
			family: map[string]string{"dead": "source"},
		},
		{
			name: "dead letters of a FIFO queue",
			prepare: func(s *seeder) {
				s.queue("dead.fifo", nil)
				s.queue("source.fifo", redrive("dead.fifo"))
				s.send("source.fifo", 20, 4)
			},
			steps:  slices.Repeat([]step{receive("source.fifo")}, 5),
			family: map[string]string{"dead.fifo": "source.fifo"},
		},
		{
			name: "move task",
			prepare: func(s *seeder) {
				s.queue("from", nil)
				s.queue("owner", redrive("from"))
				s.queue("to", nil)
				s.send("from", 120, 0)
			},
			steps:  []step{{action: "StartMessageMoveTask", in: wire.Args{"SourceArn": wire.QueueARN("from"), "DestinationArn": wire.QueueARN("to")}}},
			family: map[string]string{"to": "from"},
			task:   "from",
			moves:  120,
		},
		{
			name: "move task of a FIFO queue",
			prepare: func(s *seeder) {
				s.queue("from.fifo", nil)
				s.queue("owner.fifo", redrive("from.fifo"))
				s.queue("to.fifo", nil)
				s.send("from.fifo", 40, 5)
			},
			steps:  []step{{action: "StartMessageMoveTask", in: wire.Args{"SourceArn": wire.QueueARN("from.fifo"), "DestinationArn": wire.QueueARN("to.fifo")}}},
			family: map[string]string{"to.fifo": "from.fifo"},
			task:   "from.fifo",
			moves:  40,
		},
		{name: "purge and deletion", prepare: seedLargeQueues, steps: clearing()},
		{
			name: "garbage at a start",
			prepare: func(s *seeder) {
				seedLargeQueues(s)
				s.queue("much", nil)
				s.send("much", 3500, 0)
			},
			steps: []step{
				{
					action: "DeleteQueue",
					in:     wire.Args{"QueueUrl": wire.QueueURL("line.fifo")},
					does:   func(m map[string][]string) { delete(m, "line.fifo") },
				},
				{
					action: "DeleteQueue",
					in:     wire.Args{"QueueUrl": wire.QueueURL("doomed")},
					does:   func(m map[string][]string) { delete(m, "doomed") },
				},
				{
					action: "PurgeQueue",
					in:     wire.Args{"QueueUrl": wire.QueueURL("much")},
					does:   func(m map[string][]string) { m["much"] = nil },
				},
			},
			starting: true,
		},
	}
}

// seedLargeQueues creates queues large enough that removing their rows takes several sweeps of 1,000 rows.
func seedLargeQueues(s *seeder) {
	s.queue("purged", nil)
	s.queue("doomed", nil)
	s.queue("line.fifo", nil)
	s.send("purged", 1200, 0)
	s.send("doomed", 700, 7)
	s.send("line.fifo", 200, 100)
}

// clearing returns steps that purge and delete queues and then use them again.
func clearing() []step {
	return []step{
		{
			action: "PurgeQueue",
			in:     wire.Args{"QueueUrl": wire.QueueURL("purged")},
			does:   func(m map[string][]string) { m["purged"] = nil },
		},
		sending("purged", "after"),
		{
			action: "DeleteQueue",
			in:     wire.Args{"QueueUrl": wire.QueueURL("doomed")},
			does:   func(m map[string][]string) { delete(m, "doomed") },
		},
		{action: "CreateQueue", in: wire.Args{"QueueName": "doomed"}, does: func(m map[string][]string) { m["doomed"] = nil }},
		sending("doomed", "again"),
		{
			action: "PurgeQueue",
			in:     wire.Args{"QueueUrl": wire.QueueURL("line.fifo")},
			does:   func(m map[string][]string) { m["line.fifo"] = nil },
		},
	}
}

func sending(queue, body string) step {
	return step{
		action: "SendMessage",
		in:     wire.Args{"QueueUrl": wire.QueueURL(queue), "MessageBody": body},
		does:   func(m map[string][]string) { m[queue] = append(m[queue], body) },
	}
}

// states returns the allowed states after a number of responses: the result of
// the acknowledged steps, with or without the next step.
func (s *script) states(before map[string][]string, answered int) []map[string]int {
	now := make(map[string][]string)
	for queue, messages := range before {
		now[queue] = slices.Clone(messages)
	}

	var all []map[string]int
	for i := range s.steps {
		if i >= answered {
			all = append(all, s.tally(now))
		}
		if i > answered {
			return all[:2]
		}
		if s.steps[i].does != nil {
			s.steps[i].does(now)
		}
	}
	return append(all, s.tally(now))
}

// tally converts queue contents to a comparable multiset, with one entry per queue and one per message and
// queue family.
func (s *script) tally(messages map[string][]string) map[string]int {
	count := make(map[string]int)
	for queue, keys := range messages {
		count[queuePrefix+queue]++
		for _, key := range keys {
			count[key+" in "+s.familyOf(queue)]++
		}
	}
	return count
}

// queuePrefix is before the name of a queue in a tally.
const queuePrefix = "the queue "

// queueOf returns the queue's name if a key from [script.tally] stands for a queue.
func queueOf(line string) (string, bool) { return strings.CutPrefix(line, queuePrefix) }

// familyOf is the queue that a queue counts together with.
func (s *script) familyOf(queue string) string {
	if family := s.family[queue]; family != "" {
		return family
	}
	return queue
}

// miscounted describes where the server's counts differ from the stored
// contents.
func (s *script) miscounted(counts map[string]int, found contents.Found) string {
	has := make(map[string]int)
	for queue, stored := range found.Messages {
		has[s.familyOf(queue)] += len(stored)
	}
	for queue, n := range has {
		if counts[queue] != n {
			return fmt.Sprintf("%s has %d messages and counts %d", queue, n, counts[queue])
		}
	}
	return ""
}

// differs describes how the contents differ from the allowed states; empty if
// they match one.
func (s *script) differs(found contents.Found, states []map[string]int) string {
	messages := make(map[string][]string)
	for queue, stored := range found.Messages {
		messages[queue] = nil
		last := make(map[string]string)
		for _, one := range stored {
			messages[queue] = append(messages[queue], one.Key)
			if strings.HasSuffix(queue, ".fifo") && one.Key < last[one.Group] {
				return fmt.Sprintf("%s comes before %s in %s", last[one.Group], one.Key, queue)
			}
			last[one.Group] = one.Key
		}
	}

	got := s.tally(messages)
	var words []string
	for _, want := range states {
		if maps.Equal(want, got) {
			return ""
		}
		words = append(words, difference(want, got))
	}
	return strings.Join(words, "; or ")
}

// difference says what is in one of two tallies and not in the other.
func difference(want, got map[string]int) string {
	var words []string
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if got[key] != want[key] {
			words = append(words, fmt.Sprintf("%s: %d, want %d", key, got[key], want[key]))
		}
	}

	for _, key := range slices.Sorted(maps.Keys(got)) {
		if want[key] == 0 {
			words = append(words, fmt.Sprintf("%s: %d, want none", key, got[key]))
		}
	}
	return strings.Join(words, "; ")
}
