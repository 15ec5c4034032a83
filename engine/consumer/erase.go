package consumer

import (
	"context"
	"maps"
)

// erasureKey is the key of a record that changes with each erasure in a cluster. It belongs to no consumer.
const erasureKey = "erasure"

// QuotesErrors reports whether the consumer's errors are in its target's own words, which can quote a message.
func (s *Status) QuotesErrors() bool { return quotesErrors(s.Target) }

func quotesErrors(t Target) bool {
	_, usesWorkers := t.(WorkerTarget)
	return usesWorkers
}

// ForgetErrors removes a consumer's last error from this node and from the store, and the errors of its recent
// deliveries. It changes no state.
func (r *Registry) ForgetErrors(ctx context.Context, id string) error {
	c := r.find(id)
	if c == nil {
		return nil
	}

	if isStored := c.forgetErrors(); !isStored {
		return nil
	}
	return c.update(ctx, func(s *storedState) error {
		s.forgetError()
		return nil
	})
}

// forgetErrors removes the errors from memory, and reports whether the stored state has one.
func (c *consumer) forgetErrors() (isStored bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.limiter.forgetError()
	for i := range c.stats.Recent {
		c.stats.Recent[i].Text = ""
	}
	return c.stored.LastError != ""
}

// ForgetErrorsElsewhere removes the errors that can quote a message and that [Registry.ForgetErrors] cannot reach,
// whatever their queue: the stored errors of functions that this node does not have, and the errors in the memory of
// other nodes.
func (r *Registry) ForgetErrorsElsewhere(ctx context.Context) error {
	r.mu.Lock()
	states := maps.Clone(r.states)
	r.mu.Unlock()

	for id, s := range states {
		isOfEndpoint := s.LastErrorOf != ""
		if s.LastError == "" || isOfEndpoint || r.find(id) != nil {
			continue
		}

		err := r.rewrite(ctx, id, func(s storedState) (*storedState, error) {
			s.forgetError()
			return &s, nil
		})
		if err != nil {
			return err
		}
	}

	if r.engine.Nodes() <= 1 {
		return nil
	}
	return r.rewrite(ctx, erasureKey, func(s storedState) (*storedState, error) {
		s.Since = r.engine.Clock().Now()
		return &s, nil
	})
}
