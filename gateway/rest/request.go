package rest

import (
	"bytes"
	"cmp"
	"context"
	"net/http"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/requestlog"
)

// defaultProject stands for the caller's own account.
const defaultProject = "default"

// request is one call of the API.
type request struct {
	exchange *gateway.Exchange
	ctx      context.Context
	engine   *engine.Engine
	who      engine.Principal
	vars     variables
	query    jsonapi.Query
	body     []byte
	// space is the project and the region that the request names.
	space engine.Namespace
	// queue is the queue in the path, or nil. For an ID or slug it is set before permissions are checked.
	// For a name it is set when the queue is opened.
	queue *engine.Queue
	// name is the queue name as written in the path. It is zero if the path has no name.
	name engine.QueueName
	// fifo is the queue called name + ".fifo". It is set only if no queue has the exact name.
	fifo *engine.Queue
}

// String returns the name of the request's queue, for logging.
func (r *request) String() string {
	if r.queue == nil {
		return cmp.Or(r.name.Name, r.vars.queue)
	}
	return r.queue.Name.Name
}

// read authenticates the caller, and then parses the parts common to all operations.
func (r *request) read(to *route) error {
	x := r.exchange
	if to.unwatched {
		x.IgnoreDisconnect()
	}
	if r.vars.project != "" {
		if rejection := x.RequireToken(); rejection != nil {
			return jsonapi.FromRejection(rejection)
		}
	}

	if !to.streams {
		body, rejection := x.Body()
		if rejection != nil {
			return jsonapi.FromRejection(rejection)
		}
		r.body = body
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

	query, err := to.query.Parse(x.Request.URL.RawQuery)
	if err != nil {
		return err
	}

	r.query = query

	if r.vars.project == "" {
		return nil
	}
	return r.locate()
}

// locate resolves the project, region and queue of the request, and stores them in r.
func (r *request) locate() error {
	r.space = engine.Namespace{Account: r.vars.project, Region: cmp.Or(r.query.Get("region"), r.exchange.Caller.Region)}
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

	if key, ok := parseQueueKey(r.vars.queue); ok {
		return r.locateByKey(key)
	}
	return r.locateByName(r.vars.queue)
}

// idOf returns the ID of the named queue, or nil if the queue does not exist.
func (r *request) idOf(name engine.QueueName) (*string, error) {
	q, err := ignoreNotFound(r.engine.LookupName(r.ctx, name))
	if err != nil {
		return nil, err
	}

	if q == nil {
		return nil, nil
	}
	return new(q.ID.String()), nil
}

// ignoreNotFound turns QueueNotFound into a nil result.
func ignoreNotFound[T any](found *T, err error) (*T, error) {
	if engine.HasCode(err, engine.QueueNotFound) {
		return nil, nil
	}
	return found, err
}

// open authorizes the action on the queue in the path and returns the grant.
func (r *request) open(action engine.Action) (engine.Grant, error) {
	return r.openWith(engine.Access{Who: r.who, Action: action})
}

// openWith authorizes access to the queue in the path and returns the grant. Unlike open, it can pass the
// request's tags to policy conditions.
func (r *request) openWith(a engine.Access) (engine.Grant, error) {
	if r.queue != nil {
		return r.engine.OpenQueue(r.ctx, a, r.queue)
	}

	a.Name = r.nameFor(a.Action)
	g, err := r.engine.OpenWith(r.ctx, a)
	if err != nil {
		return engine.Grant{}, err
	}

	r.queue = g.Queue
	return g, nil
}

// openAndDecode authorizes the action on the queue in the path, and then decodes the JSON body.
func (r *request) openAndDecode(action engine.Action, into any) (engine.Grant, error) {
	g, err := r.open(action)
	if err != nil {
		return engine.Grant{}, err
	}

	if err := r.decode(into); err != nil {
		return engine.Grant{}, err
	}
	return g, nil
}

func (r *request) may(action engine.Action, q *engine.Queue) bool {
	return r.engine.May(r.ctx, r.who, action, q)
}

// decode decodes the JSON body into a struct and releases the body's buffer.
func (r *request) decode(into any) error {
	body := r.body
	r.body = nil

	// A generated Go client sends null if its caller omits an optional body.
	if string(bytes.TrimSpace(body)) == "null" {
		body = nil
	}
	return jsonapi.DecodeBody(r.exchange, body, into)
}

// auditMessage adds a sent or received message to the audit record, if message auditing is enabled.
func (r *request) auditMessage(id engine.MessageID) {
	if r.exchange.AuditsMessages() {
		r.exchange.AuditMessage(id.String())
	}
}

// valueOr returns *given, or otherwise if given is nil.
func valueOr[T any](given *T, otherwise T) T {
	if given == nil {
		return otherwise
	}
	return *given
}

// TargetOf returns the action and the queue that a request names, without executing it. home is the caller's account
// and region. The action is empty if the request has no route.
func TargetOf(x *gateway.Exchange, home engine.Namespace) (action string, target requestlog.Target) {
	r := &request{exchange: x}
	to, err := r.findRoute()
	if err != nil {
		return "", target
	}

	if engine.IsAccount(r.vars.project) {
		home.Account = r.vars.project
	}
	home.Region = cmp.Or(x.Request.URL.Query().Get("region"), home.Region)
	target.Name = engine.QueueName{Namespace: home, Name: r.vars.queue}
	return to.action, target
}
