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

// keyOf reports whether text has the form of an id or a slug. Such a text is never a name,
// even if no queue has that key. So a name cannot capture the calls to a deleted queue.
func keyOf(text string) (engine.QueueKey, bool) {
	if engine.IsSlug(text) {
		return engine.QueueKey{Slug: text}, true
	}
	// Parse takes any two characters around an id for braces.
	hasIDLength := len(text) == 32 || len(text) == 36
	id, err := uuid.Parse(text)
	return engine.QueueKey{ID: engine.QueueID(id)}, hasIDLength && err == nil
}

// sharedActions are the actions that a queue's policy can grant to another account.
var sharedActions = []engine.Action{
	engine.ActionSend, engine.ActionReceive, engine.ActionAcknowledge, engine.ActionChangeVisibility,
	engine.ActionInspect, engine.ActionFind, engine.ActionListSources, engine.ActionPurge,
}

// lookup returns the queue with an id or slug, or nil. It also returns nil for a queue of another
// account on which the caller has no permission, so that the caller cannot learn that it exists.
func (r *request) lookup(key engine.QueueKey) (*engine.Queue, error) {
	q, err := orNone(r.engine.Lookup(r.ctx, key))
	if q == nil || q.Name.Account == r.who.Account {
		return q, err
	}
	if !slices.ContainsFunc(sharedActions, func(action engine.Action) bool { return r.may(action, q) }) {
		return nil, nil
	}
	return q, nil
}

// locateByKey finds the queue of a path that has an id or a slug.
func (r *request) locateByKey(key engine.QueueKey) error {
	q, err := r.lookup(key)
	if err != nil {
		return err
	}
	if q == nil || r.vars.project != defaultProject && q.Name.Account != r.space.Account {
		return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "No queue of the project has this id or slug. To find one by its name, GET %s%s/queues?name=NAME.", projectPrefix, r.vars.project)
	}
	r.queue = q
	return nil
}

// locateByName prepares [request.nameFor]. Its result does not show whether a queue exists:
// the caller's permission is not checked yet.
func (r *request) locateByName(text string) error {
	if !compat.ValidName(text, engine.Standard) && !compat.ValidName(text, engine.FIFO) {
		return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "The path must have the name, id or slug of a queue.")
	}
	r.name = engine.QueueName{Namespace: r.space, Name: text}
	exact, err := orNone(r.engine.LookupName(r.ctx, r.name))
	if exact != nil || err != nil {
		return err
	}
	r.fifo, err = orNone(r.engine.LookupName(r.ctx, engine.QueueName{Namespace: r.space, Name: text + wire.FIFOSuffix}))
	return err
}

// nameFor returns the stored name of the queue in the path. "orders" stands for
// "orders.fifo" only if the caller may do the action under both names. Otherwise the
// response would tell it whether a queue exists that it has no permission for.
func (r *request) nameFor(action engine.Action) engine.QueueName {
	switch {
	case r.queue != nil:
		return r.queue.Name
	case r.fifo != nil && r.may(action, r.fifo) && r.may(action, &engine.Queue{Name: r.name}):
		return r.fifo.Name
	}
	return r.name
}

// explainMissing says where a name was looked for. Other errors are returned as they are.
func (r *request) explainMissing(err error) error {
	neverOpened := r.name.Name != "" && r.queue == nil
	if !neverOpened || !engine.HasCode(err, engine.QueueNotFound) {
		return err
	}
	return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "The project has no queue %s in %s. ?region= selects another region.", r.name.Name, r.name.Region)
}

// relatedName returns the stored name of a dead-letter queue or a destination; zero for
// none. A name means the queue of that kind in that namespace. The engine looks it up.
func (r *request) relatedName(text string, space engine.Namespace, kind engine.Kind) (none engine.QueueName, err error) {
	if key, ok := keyOf(text); ok {
		q, err := r.lookup(key)
		if q == nil || q.Kind != kind {
			return none, err
		}
		return q.Name, nil
	}
	if kind == engine.FIFO {
		text = strings.TrimSuffix(text, wire.FIFOSuffix) + wire.FIFOSuffix
	}
	if !compat.ValidName(text, kind) {
		return none, nil
	}
	return engine.QueueName{Namespace: space, Name: text}, nil
}
