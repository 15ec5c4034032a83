package topic

import (
	"context"
	"encoding/json"
	"fmt"

	"queues/engine"
	"queues/engine/base/jsontree"
	"queues/engine/topic/filterpolicy"
)

// maxCheapFilterSteps is how many [filterpolicy.Policy.Steps] a message may need without waiting
// for a turn. That many steps take a few milliseconds at worst.
const maxCheapFilterSteps = 2 << 20

// filteringIsExpensive reports whether the topic's filters may need much memory or CPU time for
// the message.
func (t *Topic) filteringIsExpensive(m *Message) bool {
	attributeBytes := m.Size() - len(m.Body)
	var steps int64
	for _, sub := range t.subscriptions {
		if sub.filter == nil {
			continue
		}

		inputBytes := attributeBytes
		if sub.filter.Scope() == filterpolicy.MessageBody {
			inputBytes = len(m.Body)
		}

		steps += sub.filter.Steps(inputBytes)
		if inputBytes > jsontree.LargeBytes || steps > maxCheapFilterSteps {
			return true
		}
	}
	return false
}

// forEachConfirmed calls visit for each confirmed subscription, with the message as the
// subscription's filter reads it. All filters are evaluated through this method, which bounds
// their memory and CPU time: an expensive message waits for a turn, and its parsed form does not
// outlive the turn. It returns Overloaded or the context's error.
func (s *Service) forEachConfirmed(ctx context.Context, t *Topic, m *Message, visit func(*Subscription, *filterpolicy.Message)) error {
	if t.filteringIsExpensive(m) {
		release, err := s.expensiveFiltering.acquire(ctx, t.Name.Account)
		if err != nil {
			return err
		}
		defer release()
	}

	// A message structure has a separate body for each protocol.
	common := &filterpolicy.Message{Body: m.textFor("default"), Attributes: m.Attributes}
	specific := map[Protocol]*filterpolicy.Message{}
	for protocol, body := range m.Structure {
		specific[Protocol(protocol)] = &filterpolicy.Message{Body: body}
	}

	for _, sub := range t.subscriptions {
		if err := ctx.Err(); err != nil {
			return err
		}

		input := common
		if forProtocol := specific[sub.Protocol]; forProtocol != nil && sub.filter.Scope() == filterpolicy.MessageBody {
			input = forProtocol
		}
		if sub.State == Confirmed {
			visit(sub, input)
		}
	}
	return nil
}

// recipients returns the confirmed subscriptions that have no filter, or a filter that matches.
func (s *Service) recipients(ctx context.Context, t *Topic, m *Message) ([]*Subscription, error) {
	var matching []*Subscription
	err := s.forEachConfirmed(ctx, t, m, func(sub *Subscription, input *filterpolicy.Message) {
		if sub.filter.Match(input) {
			matching = append(matching, sub)
		}
	})
	return matching, err
}

// compileFilter sets the subscription's filter. It reuses the filter of earlier, which is the same
// subscription in an earlier snapshot or nil, so that a change compiles only what it has changed.
func (s *Subscription) compileFilter(earlier *Subscription) error {
	text := s.Attributes[FilterPolicy]
	scope := s.Attributes[FilterPolicyScope]
	if text == "" {
		return nil
	}

	if earlier != nil && earlier.Attributes[FilterPolicy] == text && earlier.Attributes[FilterPolicyScope] == scope {
		s.filter = earlier.filter
		s.filterBytes = earlier.filterBytes
		s.Attributes[FilterPolicy] = earlier.Attributes[FilterPolicy] // shares its memory with the filter
		return nil
	}

	filter, err := filterpolicy.Parse(text, filterpolicy.Scope(scope))
	if err != nil {
		return err
	}

	stored, _ := json.Marshal(text) // escaping can make it six times as long
	s.filter = filter
	s.filterBytes = int64(len(stored) + s.filter.Size())
	return nil
}

// checkFilterMemory returns TooManyFilters if the filters of all topics would take too much memory
// after a topic has changed. One account cannot use the whole budget.
func (s *Service) checkFilterMemory(ctx context.Context, changed *Topic) error {
	topics, err := s.All(ctx)
	if err != nil {
		return err
	}

	serverBytes := changed.filterBytes
	accountBytes := changed.filterBytes
	for _, t := range topics {
		if t.ID == changed.ID {
			continue
		}
		serverBytes += t.filterBytes
		if t.Name.Account == changed.Name.Account {
			accountBytes += t.filterBytes
		}
	}

	const format = "the filter policies of %s would take more than %d MiB of memory; remove some, or raise the server's --max-request-memory"
	if limit := s.options.MaxRequestMemory / 4; accountBytes > limit {
		return &engine.Error{Code: engine.TooManyFilters, Text: fmt.Sprintf(format, "this account's topics", limit>>20)}
	}
	if limit := s.options.MaxRequestMemory / 3; serverBytes > limit {
		return &engine.Error{Code: engine.TooManyFilters, Text: fmt.Sprintf(format, "all topics", limit>>20)}
	}
	return nil
}
