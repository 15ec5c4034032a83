package rest

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/google/uuid"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
)

// defaultProject stands for the caller's own account.
const defaultProject = "default"

// request is one call of the API.
type request struct {
	x      *gateway.Exchange
	ctx    context.Context
	engine *engine.Engine
	who    engine.Principal
	vars   variables
	query  jsonapi.Query
	body   []byte
	// space is the project and the region that the request names.
	space engine.Namespace
	// queue is the queue in the path, or nil. Permissions are not checked yet.
	queue *engine.Queue
}

// String names the request's queue in the log.
func (r *request) String() string {
	if r.queue == nil {
		return ""
	}
	return r.queue.Name.Name
}

// read authenticates the caller, and then parses the parts common to all operations.
func (r *request) read(to *route) error {
	x := r.x
	var refusal *gateway.Rejection
	if to.brief {
		x.Unwatch()
	}
	if r.vars.project != "" {
		refusal = x.RequireToken()
	}
	if refusal == nil && !to.streams {
		r.body, refusal = x.Body()
	}
	if refusal != nil {
		return jsonapi.Rejected(refusal)
	}
	r.who = engine.Principal{Account: x.Caller.Account, ID: x.Caller.Principal, Request: x.Info()}
	if id := x.Caller.Identity(); id != nil {
		r.who.Identity = id.Principal
	}
	if to.method == http.MethodGet || to.method == http.MethodDelete {
		if err := r.decode(&struct{}{}); err != nil {
			return err
		}
	}
	var err error
	r.query, err = to.query.Parse(x.Request.URL.RawQuery)
	if err != nil || r.vars.project == "" {
		return err
	}
	return r.locate()
}

// locate finds the project and the queue of the path.
func (r *request) locate() error {
	r.space = engine.Namespace{Account: r.vars.project, Region: cmp.Or(r.query.Get("region"), r.x.Caller.Region)}
	if r.vars.project == defaultProject {
		r.space.Account = r.who.Account
	}
	switch {
	case !engine.IsAccount(r.space.Account):
		return jsonapi.Invalid(`The project must be an account number of 12 digits, or "default".`)
	case !gateway.IsRegion(r.space.Region):
		return jsonapi.Invalid("region must be a name such as us-east-1.")
	case r.vars.queue == "":
		return nil
	}
	q, err := r.lookup(r.vars.queue)
	if err != nil {
		return err
	}
	if q == nil || r.vars.project != defaultProject && q.Name.Account != r.space.Account {
		return jsonapi.Errorf(http.StatusNotFound, "queue_not_found", "No queue of the project has this id or slug. To find one by its name, GET %s%s/queues?name=NAME.", projectPrefix, r.vars.project)
	}
	r.queue = q
	return nil
}

// lookup returns the queue that has an id or slug; nil for none.
func (r *request) lookup(text string) (*engine.Queue, error) {
	if strings.HasPrefix(text, "que_") {
		return orNone(r.engine.Lookup(r.ctx, engine.QueueKey{Slug: text}))
	}
	if id, err := uuid.Parse(text); err == nil {
		return orNone(r.engine.Lookup(r.ctx, engine.QueueKey{ID: engine.QueueID(id)}))
	}
	return nil, nil
}

// idOf returns the id of the queue that has the name now; nil for none.
func (r *request) idOf(name engine.QueueName) (*string, error) {
	q, err := orNone(r.engine.LookupName(r.ctx, name))
	if q == nil {
		return nil, err
	}
	return new(q.ID.String()), nil
}

// orNone turns QueueNotFound into a nil result.
func orNone[T any](found *T, err error) (*T, error) {
	if err != nil && engine.ErrorCode(err) == engine.QueueNotFound {
		return nil, nil
	}
	return found, err
}

// open opens the queue of the path, if the caller may do the action.
func (r *request) open(action engine.Action) (engine.Grant, error) {
	return r.engine.OpenQueue(r.ctx, engine.Access{Who: r.who, Action: action}, r.queue)
}

// openAndDecode is open, then decode.
func (r *request) openAndDecode(action engine.Action, into any) (engine.Grant, error) {
	g, err := r.open(action)
	if err != nil {
		return g, err
	}
	return g, r.decode(into)
}

func (r *request) may(action engine.Action, q *engine.Queue) bool {
	return r.engine.May(r.ctx, r.who, action, q)
}

// decode reads the body into a struct, and frees it.
func (r *request) decode(into any) error {
	body := r.body
	r.body = nil
	return jsonapi.DecodeBody(r.x, body, into)
}

// or returns the value of a field, or the default if it was left out.
func or[T any](given *T, otherwise T) T {
	if given == nil {
		return otherwise
	}
	return *given
}
