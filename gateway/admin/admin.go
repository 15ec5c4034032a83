// Package admin is the door for the server's operators: health, backups, metrics, the
// admin API and the console. It has a port of its own, so that the API port can be
// opened to others without it.
//
// Liveness says that the process serves, and nothing more: a full disk is not
// mended by a restart. Readiness says that it can do its work.
package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gorilla/mux"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/admin/api"
	"queues/gateway/admin/testbench"
	"queues/gateway/sqs"
)

// Options configure the port. Health and Log are required.
type Options struct {
	// Health is nil while changes can be stored; engine.Engine's.
	Health func(context.Context) error
	// Store tells what the store knows of itself, without waiting. It may be nil.
	Store func() engine.StoreStatus
	// Stuck is nil while requests get on; gateway.Server's. Nil for never.
	Stuck func() error
	// Draining is true once the API port has begun to stop; nil for never.
	Draining func() bool
	// Hosts are the names, without a port, by which callers may speak of this
	// server besides localhost and addresses. Any other name could be one that
	// a web page has pointed here, to read what a browser on this machine can.
	// Health needs none: it says nothing that is worth it. Nor does a request with a
	// token or a session, which such a page does not have.
	Hosts []string
	// Tokens finds who has sent a token, and MayOperate returns nil for somebody who may
	// operate the server. Both are nil where there are no tokens.
	Tokens     func(token string) (*gateway.Identity, error)
	MayOperate func(context.Context, *gateway.Identity, engine.RequestInfo) error
	Sessions   Sessions
	// Endpoint gives the endpoint of the SQS API to a caller who knows this
	// server by that Host. It is required too.
	Endpoint func(host string) string
	// Counts gives the counts of the API port; nil for none of them. Those of the
	// process need not be in it.
	Counts func() Counts
	// Policy returns the policy of the queue that has an ARN; nil for a server that
	// tells none.
	Policy func(ctx context.Context, arn string) (QueuePolicy, error)
	// Backup makes a copy of the data; nil for a server that makes none.
	Backup func(context.Context) (Copy, error)
	// API serves /api/, and Metrics /metrics, to operators. Either may be nil.
	API     *api.API
	Metrics http.Handler
	// Bench serves /test/. It is nil except under "queues dev".
	Bench *testbench.Bench
	// Console serves the paths for which IsConsole is true. They hold no data and are
	// open to everybody, so that people can sign in. Nil for no console.
	Console   http.Handler
	IsConsole func(path string) bool
	// Connections bounds the open connections. Zero means [MaxConnections].
	Connections int
	// Audit takes a line for each change through the API. Nil for Log.
	Audit *slog.Logger
	// Certificate, RequireTLS and TrustedProxies are those of the gateway.
	Certificate    gateway.Certificate
	RequireTLS     bool
	TrustedProxies []netip.Prefix
	Log            *slog.Logger
}

// The paths of health.
const (
	livePath  = "/health/live"
	readyPath = "/health/ready"
)

// MaxConnections is how many connections the admin port has at most, unless it is
// given more: they take no descriptors from the API.
const MaxConnections = 32

// limits are those of the admin port. A message of 1 MiB can grow to 6 MiB in JSON.
var limits = gateway.Limits{
	MaxBody: 7 << 20, MaxMemory: 32 << 20, MaxHeader: 16 << 10, MaxConnections: MaxConnections, HearNewcomers: true,
	HeaderTimeout: 5 * time.Second, BodyTimeout: 10 * time.Second, WriteTimeout: 30 * time.Second, IdleTimeout: 60 * time.Second,
}

// New makes the server of the admin port, which listens nowhere yet. It serves this
// door, and tells SQS clients where theirs is.
func New(o Options) *gateway.Server {
	var admin, elsewhere gateway.Door = newDoor(o), sqs.Elsewhere{Port: "admin port", Endpoint: o.Endpoint}
	limits := limits
	limits.MaxConnections = cmp.Or(o.Connections, MaxConnections)
	return gateway.New(gateway.Options{
		Log: o.Log, Limits: limits, DoorChecksPages: true, Tokens: o.Tokens, Sessions: o.Sessions.Find,
		Certificate: o.Certificate, RequireTLS: o.RequireTLS, TrustedProxies: o.TrustedProxies, Audit: o.Audit, Drain: o.drain,
		Door: gateway.Choice(func(x *gateway.Exchange) gateway.Door {
			x.Entry.Unlogged = true // probes come all the time
			if !isBackup(x) {
				x.GiveWay() // a body may take long to arrive, and an answer to be read
			}
			// This comes before the check of Host: the name is as right as the port is
			// wrong.
			if !isAPI(x.Request.URL.Path) && sqs.Owns(x) {
				return elsewhere
			}
			return admin
		}),
	})
}

func (o Options) drain() {
	if o.API != nil {
		o.API.Drain()
	}
	if o.Bench != nil {
		o.Bench.Drain()
	}
}

// isAPI reports whether a path has the admin API's form of errors.
func isAPI(path string) bool { return api.Owns(path) || testbench.Owns(path) }

// door serves what is on the admin port. It streams: a backup may be long.
type door struct {
	o       Options
	handler http.Handler
	health  healthCheck
	// unready is true when the last health check failed.
	unready atomic.Bool
	// seats bounds the requests of the API whose connections do not give way.
	seats chan struct{}
}

func newDoor(o Options) *door {
	d := &door{o: o, health: healthCheck{check: o.Health}, seats: make(chan struct{}, MaxConnections/2)}
	r := mux.NewRouter()
	r.Path(livePath).Methods(http.MethodGet, http.MethodHead).HandlerFunc(d.live)
	r.Path(readyPath).Methods(http.MethodGet, http.MethodHead).HandlerFunc(d.ready)
	r.Path("/counts").Methods(http.MethodGet, http.MethodHead).HandlerFunc(d.counts)
	if o.Metrics != nil {
		r.Path("/metrics").Methods(http.MethodGet, http.MethodHead).Handler(o.Metrics)
	}
	if o.Policy != nil {
		r.Path(PolicyPath).Methods(http.MethodGet).HandlerFunc(d.policy)
	}
	if o.Backup != nil {
		r.Path(BackupPath).Methods(http.MethodPost).HandlerFunc(localOnly(d.backup))
	}
	r.NotFoundHandler = reply(http.StatusNotFound, status{"error", "there is nothing here; /health/live, /health/ready, /counts and, for a POST, /backup are"})
	r.MethodNotAllowedHandler = reply(http.StatusMethodNotAllowed, status{"error", "the method is not allowed here"})
	// A page of another site must not make a browser do what changes something
	// or costs much.
	ownPages := http.NewCrossOriginProtection()
	ownPages.SetDenyHandler(reply(http.StatusForbidden, status{"error", textForeign}))
	d.handler = ownPages.Handler(r)
	return d
}

// Serve answers a request.
func (d *door) Serve(x *gateway.Exchange) {
	switch path := x.Request.URL.Path; {
	case path == sessionPath:
		d.session(x).ServeHTTP(x.Stream(), x.Request)
		return
	case d.o.API != nil && api.Owns(path):
		d.serveAPI(x)
		return
	case testbench.Owns(path):
		d.serveBench(x)
		return
	case d.o.Console != nil && d.o.IsConsole(path):
		d.o.Console.ServeHTTP(x.Stream(), x.Request)
		return
	}
	r, refused := d.authorize(x)
	if refused != nil {
		refused.ServeHTTP(x.Stream(), r)
		return
	}
	d.handler.ServeHTTP(x.Stream(), r)
}

// Refuse says why the front refused a request. A server that stops tells of its health
// to the end, and to those with a wrong token too. Without TLS there is nothing to see
// on the way to this very machine, and probes know no certificates.
func (d *door) Refuse(x *gateway.Exchange, r *gateway.Refusal) {
	_, hasToken := x.Token() // the front has not read it, so its owner would count as nobody
	switch {
	case isAPI(x.Request.URL.Path) && (r.Reason != gateway.Exposed || hasToken):
		api.Refused(r).Write(x)
		return
	case r.Reason == gateway.Stopping, r.Reason == gateway.UnknownKey && isHealth(x.Request),
		r.Reason == gateway.Exposed && (isHealth(x.Request) || isLocal(x.Request)):
		d.Serve(x)
		return
	case r.Reason == gateway.UnknownKey:
		unauthorized(r.Text).ServeHTTP(x.Stream(), x.Request)
		return
	}
	body := status{"error", r.Text}
	if r.Status == http.StatusServiceUnavailable {
		body.Status = "unavailable"
	}
	reply(r.Status, body).ServeHTTP(x.Stream(), x.Request)
}

// status is the body of every answer.
type status struct {
	Status string `json:"status"`
	// Reason says in words why the status is not "ok".
	Reason string `json:"reason,omitempty"`
}

func (d *door) live(w http.ResponseWriter, r *http.Request) {
	reply(http.StatusOK, status{Status: "ok"}).ServeHTTP(w, r)
}

// knows reports whether a Host header names this server. An address does,
// whichever it is: only names can be pointed elsewhere.
func (d *door) knows(hostport string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	for _, own := range d.o.Hosts {
		if own != "" && strings.EqualFold(host, own) {
			return true
		}
	}
	return false
}

// reply answers with one status or, under /api/, with the API's form of an error.
func reply(code int, s status) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body any = s
		if api.Owns(r.URL.Path) {
			body = api.NewError(code, s.Reason)
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(code)
		// An answer that cannot be written has nobody to miss it.
		_ = json.NewEncoder(w).Encode(body)
	})
}
