package engine

import "context"

// QueueKey identifies a queue by something other than its name. Exactly one field is set.
type QueueKey struct {
	ID   QueueID
	Slug string
	// Ref identifies any delivery from the queue, even a stale one.
	Ref Ref
}

// Lookup returns the queue that key identifies, or QueueNotFound if it is missing or hidden. It does not
// check permissions, so call [Engine.OpenQueue] before revealing anything about the queue.
func (e *Engine) Lookup(ctx context.Context, key QueueKey) (*Queue, error) {
	q, err := e.store.LookupQueue(ctx, key)
	if err != nil {
		return nil, err
	}
	if q.Name.Hidden() {
		return nil, errHidden()
	}
	return q, nil
}

// LookupName returns the queue with the given name, without checking permissions. Unlike [Engine.Lookup],
// it also finds hidden queues, so an API must validate the region first.
func (e *Engine) LookupName(ctx context.Context, name QueueName) (*Queue, error) {
	return e.store.FindQueue(ctx, name)
}

// OpenQueue authorizes access to a queue that was already looked up. It returns QueueNotFound if q was
// deleted, even if a new queue has the same name.
func (e *Engine) OpenQueue(ctx context.Context, a Access, q *Queue) (Grant, error) {
	a.Name = q.Name
	g, err := e.OpenWith(ctx, a)
	if err != nil {
		return Grant{}, err
	}
	if g.ID != q.ID {
		return Grant{}, &Error{Code: QueueNotFound, Text: "the queue was deleted"}
	}
	return g, nil
}

// EmbedPermissions reissues the deliveries' receipt handles with the principal's current permissions to
// acknowledge and to change visibility, so that [Engine.OpenHandle] needs no credentials.
func (g Grant) EmbedPermissions(ctx context.Context, who Principal, deliveries []Delivery) {
	if !g.engine.HasAuthorizer() && !areFromUpstream(deliveries) {
		return
	}

	var permissions handlePermissions
	for action, permission := range handlePermissionFor {
		if g.engine.May(ctx, who, action, g.Queue) {
			permissions |= permission
		}
	}

	if !areFromUpstream(deliveries) {
		g.engine.handles.signAll(deliveries, permissions)
		return
	}
	for i := range deliveries {
		deliveries[i].Handle = g.engine.handles.wrap(wrappedHandle{queue: g.ID, permissions: permissions, upstream: deliveries[i].Handle})
	}
}

// queueOf returns the queue that issued a handle, and the handle's permissions.
func (h *handleKeyring) queueOf(handle string) (QueueKey, handlePermissions, error) {
	w, isWrapped := h.unwrap(handle)
	if isWrapped {
		return QueueKey{ID: w.queue}, w.permissions, nil
	}

	ref, permissions, err := h.verifyLocal(handle)
	if err != nil {
		return QueueKey{}, 0, err
	}
	return QueueKey{Ref: ref}, permissions, nil
}

// OpenHandle opens the queue that issued a receipt handle, for ActionAcknowledge, ActionChangeVisibility
// or ActionFetch. The handle itself carries the permission, so no policy is evaluated. It returns
// UnknownReceipt, AccessDenied or QueueNotFound.
func (e *Engine) OpenHandle(ctx context.Context, who Principal, action Action, handle string) (Grant, error) {
	permission := handlePermissionFor[action]
	if action == ActionFetch {
		permission = basePermission // whoever received the message may read its body
	}
	if permission == 0 {
		return Grant{}, &Error{Code: Internal, Text: "a receipt handle was used to " + string(action)}
	}

	key, permissions, err := e.handles.queueOf(handle)
	if err != nil {
		return Grant{}, err
	}
	if e.HasAuthorizer() && permissions&permission == 0 {
		if q, err := e.Lookup(ctx, key); err == nil && who.observer() != nil {
			who.observer().Opened(action, q.Name, nil)
		}
		return Grant{}, &Error{
			Code: AccessDenied,
			Text: "this receipt handle needs a credential to " + string(action) +
				": its consumer lacked that permission, or received by the SQS API",
		}
	}

	q, err := e.Lookup(ctx, key)
	if err != nil {
		return Grant{}, err
	}

	g := Grant{
		Queue:    q,
		engine:   e,
		action:   action,
		observer: who.observer(),
		request:  who.upstreamRequest(q),
	}
	if g.observer != nil {
		g.observer.Opened(action, q.Name, q)
	}
	return g, e.admit(ctx, Access{Who: who, Action: action, Name: q.Name})
}
