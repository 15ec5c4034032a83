package engine

import "context"

// queuesAtOnce is the page size for listing queues.
const queuesAtOnce = 1000

// maySendBack checks that the principal may send to every current source queue,
// and to the origin of every dead letter still here.
func (g Grant) maySendBack(ctx context.Context, who Principal) error {
	e := g.engine
	if !e.Guarded() {
		return nil
	}
	err := e.maySendToAll(ctx, who, func(after string) (ListQueuesResult, error) {
		return e.store.ListSources(ctx, ListSourcesParams{Target: g.Name, After: after, Limit: queuesAtOnce})
	})
	if err != nil {
		return err
	}
	// Dead letters stay in their namespace. If the principal may send to all of it,
	// there is no need to scan the messages.
	err = e.maySendToAll(ctx, who, func(after string) (ListQueuesResult, error) {
		return e.store.ListQueues(ctx, ListQueuesParams{Namespace: g.Name.Namespace, After: after, Limit: queuesAtOnce})
	})
	if err == nil || ErrorCode(err) != AccessDenied {
		return err
	}
	return g.maySendToOrigins(ctx, who)
}

// maySendToAll authorizes a send to each listed queue.
func (e *Engine) maySendToAll(ctx context.Context, who Principal, list func(after string) (ListQueuesResult, error)) error {
	for after := ""; ; {
		page, err := list(after)
		if err != nil {
			return err
		}
		for _, q := range page.Queues {
			if err := e.options.Authorizer.Authorize(ctx, Access{Who: who, Action: ActionSend, Name: q.Name, Queue: q}); err != nil {
				return err
			}
			after = q.Name.Name
		}
		if !page.More {
			return nil
		}
	}
}

// maySendToOrigins authorizes a send to each queue that a message here came
// from. It reads in short steps, newest first, so that new arrivals cannot keep
// it going.
func (g Grant) maySendToOrigins(ctx context.Context, who Principal) error {
	asked := map[QueueName]bool{{}: true}
	for p := (PeekParams{Queue: g.ID, Newest: true, Limit: MaxPeek}); ; {
		page, err := g.engine.store.Peek(ctx, p)
		if err != nil {
			return err
		}
		for i := range page.Messages {
			if origin := page.Messages[i].Source; !asked[origin] {
				asked[origin] = true
				if _, err := g.engine.Open(ctx, who, ActionSend, origin); err != nil && ErrorCode(err) != QueueNotFound {
					return err
				}
			}
		}
		if p.After = page.Next; p.After == 0 {
			return nil
		}
	}
}
