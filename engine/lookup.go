package engine

import "context"

// QueueKey finds a queue by something other than its name. Exactly one field is set.
type QueueKey struct {
	ID   QueueID
	Slug string
	// Ref is any delivery that the queue has made, also a stale one.
	Ref Ref
}

// Lookup returns the queue that has the key, or QueueNotFound. It asks for no
// permission: open the queue with [Engine.OpenQueue] before showing anything of it.
func (e *Engine) Lookup(ctx context.Context, key QueueKey) (*Queue, error) {
	return e.store.LookupQueue(ctx, key)
}

// LookupName is [Engine.Lookup] by name.
func (e *Engine) LookupName(ctx context.Context, name QueueName) (*Queue, error) {
	return e.store.FindQueue(ctx, name)
}

// OpenQueue is [Engine.OpenWith] for this very queue. It returns QueueNotFound if
// the name has a new owner.
func (e *Engine) OpenQueue(ctx context.Context, a Access, q *Queue) (Grant, error) {
	a.Name = q.Name
	g, err := e.OpenWith(ctx, a)
	if err == nil && g.ID != q.ID {
		return Grant{}, &Error{Code: QueueNotFound, Text: "the queue was deleted"}
	}
	return g, err
}

// OpenHandle opens the queue that issued a receipt handle, to acknowledge or to change
// visibility. The handle is the permission, so no policy is asked. It returns
// UnknownReceipt, or QueueNotFound once the queue is deleted.
func (e *Engine) OpenHandle(ctx context.Context, who Principal, action Action, handle string) (Grant, error) {
	if action != ActionAcknowledge && action != ActionChangeVisibility {
		return Grant{}, &Error{Code: Internal, Text: "a receipt handle was used to " + string(action)}
	}
	ref, err := e.sealer.open(handle)
	if err != nil {
		return Grant{}, err
	}
	q, err := e.store.LookupQueue(ctx, QueueKey{Ref: ref})
	if err != nil {
		return Grant{}, err
	}
	g := Grant{Queue: q, engine: e, action: action, observer: who.observer()}
	if g.observer != nil {
		g.observer.Opened(action, q.Name, q)
	}
	return g, nil
}
