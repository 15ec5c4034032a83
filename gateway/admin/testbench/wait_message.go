package testbench

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/monitor/recent"
	"queues/gateway/internal/jsonapi"
)

// shownMisses is the number of non-matching messages that a timeout error shows.
const shownMisses = 3

// pattern matches messages by body substrings, attributes and group ID.
type pattern struct {
	texts      []string
	attributes []string
	group      string
}

// matches reports whether m matches. body is its body as it was sent, because m has the base64 of bytes.
func (p pattern) matches(m *message, body string) bool {
	for _, attribute := range p.attributes {
		name, want, exact := strings.Cut(attribute, "=")
		got, has := m.Attributes[name]
		wrongValue := exact && got != want
		if !has || wrongValue {
			return false
		}
	}
	lacks := func(text string) bool { return !strings.Contains(body, text) }
	return (p.group == "" || p.group == m.GroupID) && !slices.ContainsFunc(p.texts, lacks)
}

func (p pattern) String() string {
	var b strings.Builder
	for _, text := range p.texts {
		fmt.Fprintf(&b, " body=%#.200q", text)
	}
	for _, attribute := range p.attributes {
		fmt.Fprintf(&b, " attribute=%#.200q", attribute)
	}
	if p.group != "" {
		fmt.Fprintf(&b, " groupId=%#.200q", p.group)
	}
	return b.String()
}

// search incrementally finds the messages that match a pattern. It reads the event history, which includes
// deleted messages, and the queue, which includes dead-lettered, moved and restored messages.
type search struct {
	pattern
	count int

	cursor   recent.Cursor
	sequence uint64
	found    []*message
	misses   []*message
	bytes    int
}

func (b *Bench) waitForMessages(r *request) (any, error) {
	count, err := r.query.Number("count", 1, 1, 1000)
	if err != nil {
		return nil, err
	}

	s := search{pattern: pattern{texts: r.query.Values["body"], attributes: r.query.Values["attribute"], group: r.query.Get("groupId")}, count: count}
	err = r.await(func(q engine.QueueStats) (string, error) { return s.check(r.ctx, b.options.Recent, q.Queue.ID) })
	if err != nil {
		return nil, err
	}

	return map[string]any{"messages": s.found}, nil
}

// check examines the messages that are new since the last call. It returns "" once enough messages match,
// and otherwise describes what is missing.
func (s *search) check(ctx context.Context, store *recent.Store, queue engine.QueueID) (missing string, err error) {
	past := store.Read(queue, s.cursor)
	if past.Restarted {
		*s = search{pattern: s.pattern, count: s.count}
	}
	s.cursor = past.Next
	for _, e := range past.InOrder() {
		if m, known := e.Message(); known && e.Kind != recent.Deduplicated {
			s.consider(m)
		}
	}

	for more := true; more && !s.done(); {
		page, err := store.Peek(ctx, engine.PeekParams{
			Queue:     queue,
			After:     s.sequence,
			Limit:     engine.MaxPeek,
			BodyBytes: engine.WholeBody,
		})
		if err != nil {
			return "", err
		}
		for _, m := range page.Messages {
			if m.ReadError == nil {
				s.consider(m.Message)
			}
			s.sequence = m.Sequence
		}
		s.sequence = max(s.sequence, page.Next)
		more = page.Next != 0
	}

	switch {
	case s.bytes > maxResponse:
		return "", jsonapi.Errorf(http.StatusRequestEntityTooLarge, "too_large", "The messages exceed %d MiB. Lower count, or wait for sent.", maxResponse>>20)
	case s.done():
		return "", nil
	}
	return s.missing(past.Counts), nil
}

func (s *search) done() bool { return len(s.found) == s.count || s.bytes > maxResponse }

// consider records a message as a match or a miss, unless it is already recorded.
func (s *search) consider(stored engine.Message) {
	if s.done() {
		return
	}

	m := messageOf(stored)
	same := func(other *message) bool { return other.MessageID == m.MessageID }
	matches := s.matches(m, stored.Body)
	switch {
	case matches && !slices.ContainsFunc(s.found, same):
		s.found = append(s.found, m)
		s.bytes += stored.MemorySize()
	case !matches && !slices.ContainsFunc(s.misses, same):
		s.misses = append(s.misses[max(0, len(s.misses)+1-shownMisses):], m)
	}
}

func (s *search) missing(c recent.Counts) string {
	var b strings.Builder
	fmt.Fprintf(&b, "messages with count=%d%s. Found %d, with %d sent", s.count, s.pattern, len(s.found), c.Sent)
	for _, m := range s.misses {
		fmt.Fprintf(&b, ". Saw%s", m.pattern())
		if m.LargeBody != nil {
			fmt.Fprintf(&b, " with a large body of %d bytes, which is not searched", m.LargeBody.Size)
		}
	}
	if c.Dropped > 0 {
		fmt.Fprintf(&b, ". The history has dropped its %d oldest events", c.Dropped)
	}
	return b.String()
}

// pattern returns a pattern that matches m, for display in timeout errors.
func (m *message) pattern() pattern {
	p := pattern{texts: []string{m.Body}, group: m.GroupID}
	for name, value := range m.Attributes {
		p.attributes = append(p.attributes, name+"="+value)
	}
	slices.Sort(p.attributes)
	return p
}
