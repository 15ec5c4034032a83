package engine

import (
	"context"

	"github.com/google/uuid"
)

// Send stores messages in their order, each under a new id, and returns their
// ids and numbers. A message that the queue does not take fails the call, with
// a code of [Queue.CheckIDs], DelayNotTaken or MessageTooLong. A queue over its
// rate returns Throttled; other errors as for [Store].
func (g Grant) Send(ctx context.Context, messages []NewMessage) ([]Sent, error) {
	if err := g.permits(ActionSend); err != nil {
		return nil, err
	}
	if err := g.throttle(); err != nil {
		return nil, err
	}
	for i := range messages {
		if err := g.admit(&messages[i]); err != nil {
			return nil, err
		}
		id, err := uuid.NewRandom()
		if err != nil {
			return nil, &Error{Code: Internal, Text: "no random bytes for a message id", Err: err}
		}
		messages[i].ID = MessageID(id)
	}
	sent, err := g.engine.store.Send(ctx, SendParams{Queue: g.ID, Messages: messages})
	if err == nil && g.observer != nil {
		g.observer.Sent(messages)
	}
	g.engine.tails.tell(g.Queue, messages, sent)
	return sent, err
}
