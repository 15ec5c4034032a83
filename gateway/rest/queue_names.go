package rest

import (
	"net/http"
	"slices"
	"strings"

	"github.com/google/uuid"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

// parseQueueKey parses text as a queue ID or slug, and reports whether it has either format. Such text is never
// treated as a name, so that a new queue cannot capture requests for a deleted queue.
func parseQueueKey(text string) (engine.QueueKey, bool) {
	if engine.IsSlug(text) {
		return engine.QueueKey{Slug: text}, true
	}

	// Check the length, because uuid.Parse treats any two characters around an ID as braces.
	if len(text) != 32 && len(text) != 36 {
		return engine.QueueKey{}, false
	}

	id, err := uuid.Parse(text)
	if err != nil {
		return engine.QueueKey{}, false
	}

	return engine.QueueKey{ID: engine.QueueID(id)}, true
}

// sharedActions are the actions that a queue's policy can grant to another account.
var sharedActions = []engine.Action{
	engine.ActionSend, engine.ActionReceive, engine.ActionAcknowledge, engine.ActionChangeVisibility,
	engine.ActionInspect, engine.ActionFind, engine.ActionListSources, engine.ActionPurge,
}

// lookup returns the queue with an ID or slug, or nil. It also returns nil for a queue of another
// account on which the caller has no permission, so that the caller cannot learn that it exists.
func (r *request) lookup(key engine.QueueKey) (*engine.Queue, error) {
	q, err := ignoreNotFound(r.engine.Lookup(r.ctx, key))
	if err != nil {
		return nil, err
	}

	if q == nil || q.Name.Account == r.who.Account {
		return q, nil
	}
	if !slices.ContainsFunc(sharedActions, func(action engine.Action) bool { return r.may(action, q) }) {
		return nil, nil
	}
	return q, nil
}

// locateByKey sets r.queue to the project's queue with the given ID or slug, or returns a 404 error.
func (r *request) locateByKey(key engine.QueueKey) error {
	q, err := r.lookup(key)
	if err != nil {
		return err
	}
	inProject := q != nil && (r.vars.project == defaultProject || q.Name.Account == r.space.Account)
	if !inProject {
		return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "No queue of the project has this id or slug. To find one by its name, GET %s%s/queues?name=NAME.", projectPrefix, r.vars.project)
	}
	r.queue = q
	return nil
}

// locateByName validates the queue name in the path and stores it in r.name. If only a queue with the
// ".fifo" suffix exists, it stores that queue in r.fifo. A missing queue is not an error, because the
// caller's permissions have not been checked yet.
func (r *request) locateByName(text string) error {
	if !compat.ValidName(text, engine.Standard) && !compat.ValidName(text, engine.FIFO) {
		return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "The path must have the name, id or slug of a queue.")
	}

	r.name = engine.QueueName{Namespace: r.space, Name: text}
	exact, err := ignoreNotFound(r.engine.LookupName(r.ctx, r.name))
	if err != nil {
		return err
	}
	if exact != nil {
		return nil
	}

	r.fifo, err = ignoreNotFound(r.engine.LookupName(r.ctx, engine.QueueName{Namespace: r.space, Name: text + wire.FIFOSuffix}))
	return err
}

// nameFor returns the stored name of the queue in the path. "orders" resolves to "orders.fifo" only if the
// caller may perform the action under both names. Otherwise the response would reveal a queue that the
// caller has no permission for.
func (r *request) nameFor(action engine.Action) engine.QueueName {
	switch {
	case r.queue != nil:
		return r.queue.Name
	case r.fifo != nil && r.may(action, r.fifo) && r.may(action, &engine.Queue{Name: r.name}):
		return r.fifo.Name
	}
	return r.name
}

// explainMissing adds the queue name and region to the QueueNotFound error of a lookup by name. Other
// errors are returned unchanged.
func (r *request) explainMissing(err error) error {
	neverOpened := r.name.Name != "" && r.queue == nil
	if !neverOpened || !engine.HasCode(err, engine.QueueNotFound) {
		return err
	}
	return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "The project has no queue %s in %s. ?region= selects another region.", r.name.Name, r.name.Region)
}

// relatedName resolves the name, ID or slug of a dead-letter queue or redrive destination to its stored
// name. It returns the zero name if text cannot refer to a queue of the given kind. A name is resolved in
// space without checking that the queue exists.
func (r *request) relatedName(text string, space engine.Namespace, kind engine.Kind) (engine.QueueName, error) {
	if key, ok := parseQueueKey(text); ok {
		q, err := r.lookup(key)
		if err != nil {
			return engine.QueueName{}, err
		}
		if q == nil || q.Kind != kind {
			return engine.QueueName{}, nil
		}
		return q.Name, nil
	}

	if kind == engine.FIFO {
		text = strings.TrimSuffix(text, wire.FIFOSuffix) + wire.FIFOSuffix
	}
	if !compat.ValidName(text, kind) {
		return engine.QueueName{}, nil
	}
	return engine.QueueName{Namespace: space, Name: text}, nil
}
