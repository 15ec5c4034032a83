package history

import (
	"cmp"
	"slices"
	"time"
)

// margin is the allowed skew between client and server clocks: both run on one
// machine, and the server counts milliseconds.
const margin = 50 * time.Millisecond

// message is all that happened to one message.
type message struct {
	key   string
	queue string
	group string
	// order is the message's place in its group.
	order int
	// start and end are of its first and its last send.
	start    time.Duration
	end      time.Duration
	outcome  Outcome
	sequence string
	ids      []string
	// topicSequences are all numbers that clients have seen of a copy's message.
	topicSequences []string

	deliveries []*Event
	deletes    []*Event
	changes    []*Event
}

// index is a history by message and queue.
type index struct {
	h        *History
	messages map[string]*message
	// keys has the messages in the order of their first send.
	keys []string
	// handles has the deliveries by their number.
	handles map[int]*Event
	wipes   map[string][]*Event
	// lost has, for each queue, the receives of unknown outcome.
	lost map[string][]*Event
	// groups has the messages of each group of a FIFO queue, in order.
	groups map[string][]*message
	// subscribers has the queues of each topic, and copies those of each published key.
	subscribers map[string][]string
	copies      map[string][]*message
}

func newIndex(h *History) *index {
	x := &index{
		h:           h,
		messages:    make(map[string]*message),
		handles:     make(map[int]*Event),
		wipes:       make(map[string][]*Event),
		lost:        make(map[string][]*Event),
		groups:      make(map[string][]*message),
		subscribers: make(map[string][]string),
		copies:      make(map[string][]*message),
	}
	for queue, rule := range h.Queues {
		x.subscribers[rule.Topic] = append(x.subscribers[rule.Topic], queue)
	}

	slices.SortStableFunc(h.events, func(a, b Event) int { return cmp.Compare(a.Start, b.Start) })
	for i := range h.events {
		x.add(&h.events[i])
	}
	return x
}

func (idx *index) add(e *Event) {
	switch e.Op {
	case Send:
		idx.addSend(e)
	case Publish:
		idx.addPublish(e)
	case Receive:
		if e.Outcome == Unknown {
			idx.lost[e.Queue] = append(idx.lost[e.Queue], e)
		}
	case Deliver:
		idx.handles[e.Handle] = e
		m := idx.message(e.Key)
		m.deliveries = append(m.deliveries, e)
		m.addID(e.ID)
		m.addTopicSequence(e.Sequence)
	case Delete:
		if e.Key != "" {
			m := idx.message(e.Key)
			m.deletes = append(m.deletes, e)
		}
	case Change:
		m := idx.message(e.Key)
		m.changes = append(m.changes, e)
	case Wipe:
		if e.Outcome != Refused {
			idx.wipes[e.Queue] = append(idx.wipes[e.Queue], e)
		}
	}
}

// message returns the record for a key, creating it if needed. A new record counts as never sent until a
// send is added.
func (idx *index) message(key string) *message {
	m := idx.messages[key]
	if m == nil {
		m = &message{key: key, outcome: Refused, start: -1}
		idx.messages[key] = m
		idx.keys = append(idx.keys, key)
	}
	return m
}

func (idx *index) addSend(e *Event) {
	m := idx.message(e.Key)
	if m.start < 0 {
		m.queue = e.Queue
		m.group = e.Group
		m.start = e.Start
		m.outcome = e.Outcome
		if idx.h.Queues[e.Queue].FIFO {
			name := e.Queue + "/" + e.Group
			m.order = len(idx.groups[name])
			idx.groups[name] = append(idx.groups[name], m)
		}
	}

	m.end = max(m.end, e.End)
	switch {
	case e.Outcome == Done:
		m.outcome = Done
		m.sequence = e.Sequence
		m.addID(e.ID)
	case e.Outcome == Unknown && m.outcome == Refused:
		m.outcome = Unknown
	}
}

func (m *message) addID(id string) {
	if id != "" && !slices.Contains(m.ids, id) {
		m.ids = append(m.ids, id)
	}
}

// places returns the queues that a message may be in.
func (idx *index) places(m *message) []string {
	places := []string{m.queue}
	for i := 0; i < len(places); i++ {
		q := idx.h.Queues[places[i]]
		for _, next := range []string{q.DeadLetters, q.MovesTo} {
			if next != "" && !slices.Contains(places, next) {
				places = append(places, next)
			}
		}
	}
	return places
}

// heldUntil returns the time until which delivery d certainly hides its message, given the visibility
// changes that began by asOf. It returns zero if that is uncertain.
func (idx *index) heldUntil(m *message, d *Event, asOf time.Duration) time.Duration {
	if d == nil {
		return 0
	}

	until := d.Start + d.Hidden
	for _, c := range m.changes {
		if c.Outcome == Refused || c.End < d.Start-d.Lead || c.Start > asOf {
			continue
		}
		if c.Handle != d.Handle {
			return 0 // somebody else's handle may still act
		}

		changed := c.Start + c.Hidden
		switch {
		case c.End+margin >= until:
			return 0 // it may have come too late
		case c.Outcome == Unknown:
			until = min(until, changed)
		default:
			until = changed
		}
	}
	return until
}

// certainlyDeleted reports whether the delete d certainly removed m, because it succeeded while its lease was
// valid.
func (idx *index) certainlyDeleted(m *message, d *Event) bool {
	return d.Outcome == Done && idx.heldUntil(m, idx.handles[d.Handle], d.End) > d.End+margin
}

// mayBeGone returns the earliest time at which a message may have been removed,
// if any.
func (idx *index) mayBeGone(m *message) (time.Duration, bool) {
	at := time.Duration(0)
	may := false
	note := func(t time.Duration) {
		if !may || t < at {
			at = t
			may = true
		}
	}

	for _, d := range m.deletes {
		if d.Outcome != Refused {
			note(d.Start)
		}
	}
	for _, place := range idx.places(m) {
		for _, w := range idx.wipes[place] {
			if w.End > m.start {
				note(w.Start)
			}
		}
	}

	return at, may
}

// mustBeGone returns when a message was certainly gone, and the event that
// removed it.
func (idx *index) mustBeGone(m *message) (at time.Duration, by *Event) {
	note := func(e *Event) {
		if by == nil || e.End < at {
			at = e.End
			by = e
		}
	}

	for _, d := range m.deletes {
		if idx.certainlyDeleted(m, d) {
			note(d)
		}
	}
	if len(idx.places(m)) == 1 {
		for _, w := range idx.wipes[m.queue] {
			if w.Outcome == Done && w.Start > m.end {
				note(w)
			}
		}
	}

	return at, by
}

// lastDelivery returns the last delivery that started by the given time, or nil.
func (m *message) lastDelivery(by time.Duration) *Event {
	for i := len(m.deliveries) - 1; i >= 0; i-- {
		if d := m.deliveries[i]; d.Start <= by {
			return d
		}
	}
	return nil
}
