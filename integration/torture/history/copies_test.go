package history

import (
	"slices"
	"testing"
)

func (s *script) publish(topic, key, sequence string, o Outcome) {
	s.do(Event{Op: Publish, Queue: topic, Key: key, ID: "topic-id-" + key, Group: "g", Sequence: sequence, Outcome: o})
}

// consume delivers and deletes a copy.
func (s *script) consume(queue, key string) {
	s.delete(queue, key, s.deliver(queue, key, hour), Done)
}

func TestPublishes(t *testing.T) {
	t.Parallel()
	inBoth := contents{"left": {"a@left"}, "right": {"a@right"}}
	inOrder := contents{"left.fifo": {"a@left.fifo", "b@left.fifo"}, "right.fifo": {"a@right.fifo", "b@right.fifo"}}
	publishTwo := func(s *script) {
		s.publish("t.fifo", "a", "1", Done)
		s.publish("t.fifo", "b", "2", Done)
	}

	for name, tc := range map[string]struct {
		want  string // empty for a good history
		build func(*script)
	}{
		"AnsweredInAll": {"", func(s *script) {
			s.publish("t", "a", "", Done)
			s.state(inBoth)
		}},
		"AnsweredInOne": {Lost, func(s *script) {
			s.publish("t", "a", "", Done)
			s.state(contents{"left": {"a@left"}})
		}},
		"UnansweredInAll": {"", func(s *script) {
			s.publish("t", "a", "", Unknown)
			s.state(inBoth)
		}},
		"UnansweredInNone": {"", func(s *script) {
			s.publish("t", "a", "", Unknown)
			s.state(nil)
		}},
		"UnansweredInOne": {Partial, func(s *script) {
			s.publish("t", "a", "", Unknown)
			s.state(contents{"right": {"a@right"}})
		}},
		"UnansweredAndConsumedFromOne": {"", func(s *script) {
			s.publish("t", "a", "", Unknown)
			s.consume("left", "a@left")
			s.state(contents{"right": {"a@right"}})
		}},
		"UnansweredAndConsumedFromTheOnlyOne": {Partial, func(s *script) {
			s.publish("t", "a", "", Unknown)
			s.consume("left", "a@left")
			s.state(nil)
		}},
		"RefusedInAll": {NeverSent, func(s *script) {
			s.publish("t", "a", "", Refused)
			s.state(inBoth)
		}},
		"InAQueueOfAnotherTopic": {NeverSent, func(s *script) {
			s.publish("t", "a", "", Done)
			s.deliver("left.fifo", "a@left.fifo", hour)
		}},
		"RepeatedAndStoredOnce": {"", func(s *script) {
			s.publish("t.fifo", "a", "", Unknown)
			s.publish("t.fifo", "a", "1", Done)
			publishTwo(s)
			s.state(inOrder).Contents["left.fifo"][0].Sequence = "1"
		}},
		"RepeatedAndStoredTwice": {Duplicated, func(s *script) {
			s.publish("t.fifo", "a", "", Unknown)
			s.publish("t.fifo", "a", "1", Done)
			s.state(contents{"left.fifo": {"a@left.fifo"}, "right.fifo": {"a@right.fifo", "a@right.fifo"}})
		}},
		"RepeatedUnderAnotherNumber": {Sequences, func(s *script) {
			s.publish("t.fifo", "a", "1", Done)
			s.publish("t.fifo", "a", "2", Done)
		}},
		"StoredUnderAnotherNumber": {Sequences, func(s *script) {
			publishTwo(s)
			s.state(inOrder).Contents["left.fifo"][0].Sequence = "2"
		}},
		"DeliveredUnderAnotherNumber": {Sequences, func(s *script) {
			publishTwo(s)
			s.do(Event{Op: Deliver, Queue: "left.fifo", Key: "a@left.fifo", Sequence: "2", Handle: s.NewHandle(), Outcome: Done})
		}},
		"StoredOutOfOrderInOne": {Reordered, func(s *script) {
			publishTwo(s)
			slices.Reverse(s.state(inOrder).Contents["right.fifo"])
		}},
		"DeliveredOutOfOrderFromOne": {Reordered, func(s *script) {
			publishTwo(s)
			s.consume("left.fifo", "a@left.fifo")
			s.deliver("right.fifo", "b@right.fifo", hour)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := &script{History: New(map[string]Queue{
				"left":       {Topic: "t"},
				"right":      {Topic: "t"},
				"left.fifo":  {FIFO: true, Topic: "t.fifo"},
				"right.fifo": {FIFO: true, Topic: "t.fifo"},
			})}
			tc.build(s)

			found := s.Check()
			if tc.want != "" && len(found) == 0 {
				t.Errorf("Check() found nothing, want %q", tc.want)
			}
			for _, v := range found {
				if v.Rule != tc.want {
					t.Errorf("Check() found %q, want only %q", v, tc.want)
				}
			}
		})
	}
}
