package rest

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strings"

	"queues/compat"
	"queues/compat/effects"
	"queues/engine"
	"queues/engine/consumer/subscription"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
)

const livePrefix = "/live/v1/"

// IsAPIPath reports whether a path belongs to the Queues API.
func IsAPIPath(path string) bool {
	return strings.HasPrefix(path, "/v1/") || strings.HasPrefix(path, livePrefix)
}

// HasToken reports whether a request has a Queues API path and a bearer token. SQS clients never send
// bearer tokens.
func HasToken(x *gateway.Exchange) bool {
	_, sent := x.Token()
	return sent && IsAPIPath(x.Request.URL.Path)
}

// Options configure an [API].
type Options struct {
	Engine        *engine.Engine
	Subscriptions *subscription.Service
	Limits        Limits
	// Effects finds the topics that send to a queue. It is nil if there are no topics.
	Effects *effects.Service
}

// API serves the Queues API. Create it with [New].
type API struct {
	options Options
	// sqs changes queues by the rules that all APIs share.
	sqs *compat.Service
	// live and forged count calls under /live/v1 by address.
	live   engine.Limiter[string]
	forged engine.Limiter[string]
}

// New returns the Queues API.
func New(o Options) *API { return &API{options: o, sqs: compat.New(o.Engine)} }

// Serve responds to a request.
func (api *API) Serve(x *gateway.Exchange) {
	response, err := api.respond(x)
	if err != nil {
		response = errorResponse(x, err)
	}
	if response.Status != 0 {
		write(x, response)
	}
}

// Reject writes a gateway rejection as a JSON error.
func (*API) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	write(x, errorResponse(x, jsonapi.FromRejection(r)))
}

// respond routes and executes a request, and returns the response to write. The response's status is zero
// if the operation has already streamed its own response.
func (api *API) respond(x *gateway.Exchange) (gateway.Response, error) {
	if x.Preflight("GET, POST, PUT, PATCH, DELETE") {
		return gateway.Response{Status: http.StatusNoContent}, nil
	}

	r := &request{exchange: x, ctx: x.Request.Context(), engine: api.options.Engine}
	to, err := r.findRoute()
	if err != nil {
		return gateway.Response{}, err
	}

	x.Entry.Action = to.action
	x.Entry.Changes = to.changes
	x.Entry.Queue = r
	if err := r.read(to); err != nil {
		return gateway.Response{}, err
	}

	out, err := to.serve(api, r)
	if err != nil {
		return gateway.Response{}, r.explainMissing(err)
	}

	switch out := out.(type) {
	case nil:
		return gateway.Response{Status: http.StatusNoContent}, nil
	case streamed:
		return gateway.Response{}, nil
	case gateway.Response:
		return out, nil
	}

	body, err := json.Marshal(out)
	if err != nil {
		return gateway.Response{}, err
	}

	return jsonapi.Response(cmp.Or(to.status, http.StatusOK), body), nil
}

func write(x *gateway.Exchange, a gateway.Response) {
	setHeaders(x)
	x.Write(a)
}

func setHeaders(x *gateway.Exchange) {
	x.Entry.Protocol = "rest"
	x.SetHeader("Queues-Request-Id", x.ID)
	x.SetHeader("Cache-Control", "no-store")
	x.ExposeHeaders("Queues-Request-Id, Queues-Poll, Location, Retry-After")
}
