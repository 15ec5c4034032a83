package testbench

import (
	"context"
	_ "embed"
	"log/slog"
	"net/http"
	"strings"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor/recent"
	"queues/engine/testbench/clock"
	"queues/engine/testbench/fault"
	"queues/engine/topic"
	"queues/gateway"
	"queues/gateway/admin/api"
	"queues/gateway/internal/jsonapi"
)

// OpenAPI is the OpenAPI document of the test bench, in YAML.
//
//go:embed openapi.yaml
var OpenAPI string

// Options configure a [Bench].
type Options struct {
	Engine *engine.Engine
	// Clock is nil unless the store is embedded. SaveTime persists the clock's time across restarts.
	Clock    *clock.Clock
	SaveTime func(context.Context) error
	Faults   *fault.Injector
	Recent   *recent.Store
	// Consumers has the subscriptions and functions.
	Consumers *consumer.Registry
	Topics    *topic.Service
	// Reset deletes or empties the queues that match the non-empty parts of scope.
	Reset func(ctx context.Context, scope engine.QueueName, keepQueues bool) error
	// Home is the default namespace for requests.
	Home engine.Namespace
	// Endpoint returns the URL of the SQS API for a caller who uses that Host.
	Endpoint func(host string) string
	Log      *slog.Logger
}

// Bench serves the routes. Create it with [New].
type Bench struct {
	options Options
	router  *jsonapi.Router[route]
	// serving is canceled when shutdown begins.
	serving context.Context
	stop    context.CancelFunc
}

// handler returns the response, which is sent as JSON unless it is a [gateway.Response]. Nil means 204.
type handler func(*request) (any, error)

type route struct {
	serve  handler
	params jsonapi.Params
}

// New returns the handler of the /test/ API, with which tests control the clock, inject faults and reset
// the server. It does no background work.
func New(o Options) *Bench {
	b := &Bench{options: o, router: jsonapi.NewRouter[route]("/test/openapi.yaml")}
	b.serving, b.stop = context.WithCancel(context.Background())
	b.router.AllowEscapedSlashes()

	b.handle("GET /test/clock", b.getClock)
	b.handle("POST /test/clock", b.moveClock)
	b.handle("POST /test/clock/run", b.runClock)
	b.handleFaults()
	b.handleWaits()
	b.handle("POST /test/reset", b.reset)
	b.handle("POST /test/namespaces", b.newNamespace)
	b.handle("GET /test/openapi.yaml", func(*request) (any, error) {
		return gateway.Response{Status: http.StatusOK, ContentType: "application/yaml", Body: []byte(OpenAPI)}, nil
	})
	return b
}

// handle adds a route, such as "GET /test/queues/{name}/wait", with the query
// parameters that it takes.
func (b *Bench) handle(pattern string, h handler, parameters ...string) {
	b.handleWith(pattern, h, jsonapi.Params{Single: parameters})
}

func (b *Bench) handleWith(pattern string, h handler, params jsonapi.Params) {
	method, path, _ := strings.Cut(pattern, " ")
	b.router.Add(method, path, route{serve: h, params: params})
}

// withReadAudit wraps a handler so that the request is audited as a read of message bodies before it runs,
// because even its errors may quote bodies.
func withReadAudit(h handler) handler {
	return func(r *request) (any, error) {
		if err := api.AuditRead(r.exchange); err != nil {
			return nil, err
		}
		return h(r)
	}
}

// Owns reports whether a URL path belongs to the test API, which is under /test/.
func Owns(path string) bool { return strings.HasPrefix(path, "/test/") }

// Drain cancels all waiting requests. Call it when shutdown begins.
func (b *Bench) Drain() { b.stop() }

// Serve handles a request that has passed the admin port's access checks.
func (b *Bench) Serve(x *gateway.Exchange) {
	ctx, cancel := context.WithCancel(x.Request.Context())
	defer cancel()
	defer context.AfterFunc(b.serving, cancel)()

	r := &request{bench: b, exchange: x, ctx: ctx}
	response, err := r.run()
	if err != nil {
		api.Fail(x, err)
		return
	}

	if err := r.write(response); err != nil {
		api.Fail(x, err)
	}
}
