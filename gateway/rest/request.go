package rest

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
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
	query  url.Values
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
		return refused(refusal)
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
	if err := r.readQuery(to.query); err != nil || r.vars.project == "" {
		return err
	}
	return r.locate()
}

// readQuery rejects parameters that the operation would ignore.
func (r *request) readQuery(known []string) (err error) {
	if r.query, err = url.ParseQuery(r.x.Request.URL.RawQuery); err != nil {
		return invalid("The query string cannot be read.")
	}
	for name, values := range r.query {
		if !slices.Contains(known, name) && (name != "region" || r.vars.project == "") {
			return invalid("This call has no parameter %.40q.", name)
		}
		if len(values) > 1 && name != "key" {
			return invalid("The parameter %s is given more than once.", name)
		}
	}
	return nil
}

// locate finds the project and the queue of the path.
func (r *request) locate() error {
	r.space = engine.Namespace{Account: r.vars.project, Region: cmp.Or(r.query.Get("region"), r.x.Caller.Region)}
	if r.vars.project == defaultProject {
		r.space.Account = r.who.Account
	}
	switch {
	case !engine.IsAccount(r.space.Account):
		return invalid(`The project must be an account number of 12 digits, or "default".`)
	case !gateway.IsRegion(r.space.Region):
		return invalid("region must be a name such as us-east-1.")
	case r.vars.queue == "":
		return nil
	}
	q, err := r.lookup(r.vars.queue)
	if err != nil {
		return err
	}
	if q == nil || r.vars.project != defaultProject && q.Name.Account != r.space.Account {
		return errorf(http.StatusNotFound, "queue_not_found", "No queue of the project has this id or slug. To find one by its name, GET %s%s/queues?name=NAME.", projectPrefix, r.vars.project)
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

// decode reads the body into a struct. No body is the same as {}.
func (r *request) decode(into any) error {
	if len(r.body) == 0 {
		return nil
	}
	room := 2 * int64(len(r.body)) // the decoder's buffer and the result
	if refusal := r.x.Borrow(room); refusal != nil {
		return refused(refusal)
	}
	defer r.x.Return(room) // the body's reservation then covers the result
	fault := jsonapi.Decode(r.body, into)
	switch r.body = nil; {
	case fault == nil:
		return nil
	case fault.UnknownField:
		return errorf(http.StatusBadRequest, "unknown_field", "%s", fault.Text)
	}
	return invalid("%s", fault.Text)
}

// or returns the value of a field, or the default if it was left out.
func or[T any](given *T, otherwise T) T {
	if given == nil {
		return otherwise
	}
	return *given
}
