package awsapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"queues/gateway"
	"queues/protocol"
)

const (
	localStackPrefix = "/_localstack/"
	flociPrefix      = "/_floci/"
	miniStackPrefix  = "/_ministack/"
	// readyPath is our own addition. It is the only probe that fails until the init hooks have
	// finished. The other probes must succeed earlier, because hooks poll them.
	readyPath = localStackPrefix + "ready"
)

// Probes serves the health checks of LocalStack, Floci, MiniStack and ElasticMQ.
//
// Scripts match the responses with grep, so the JSON has LocalStack's order of keys and
// its space after each colon. It names only the services that work here: a project that
// waits for S3 must not be told that S3 is there.
type Probes struct {
	// LocalStack turns on the paths under /_localstack/, /_floci/ and /_ministack/.
	LocalStack bool
	// Health enables /health under any context path, as in ElasticMQ and in LocalStack before version 2.
	Health bool
	// Ready returns an error if the server is unhealthy. It must not hang.
	Ready func(context.Context) error
	// Forwarded, if set, returns the forwarded services that are reachable.
	Forwarded func(context.Context) []string
	// Root turns on "/", for which LocalStack and Floci return 200.
	Root bool
	// Hooks, if set, returns the progress of the init scripts that run while the port serves.
	Hooks func() InitStatus
}

// isProbe reports whether r is for an enabled health or status endpoint, such as /_localstack/health. A
// queue may be called "health", so the caller must rule out calls of the SQS API.
func (p *Probes) isProbe(r *http.Request) bool {
	path := r.URL.Path
	if path == "/" {
		return p.Root && isRootProbe(r)
	}
	if p.Health && strings.HasSuffix(path, "/health") {
		return true
	}
	hasPrefix := strings.HasPrefix(path, localStackPrefix) || strings.HasPrefix(path, flociPrefix) || strings.HasPrefix(path, miniStackPrefix)
	return p.LocalStack && hasPrefix
}

// isRootProbe tells a health check from an API call, and from a browser, which gets the welcome page.
func isRootProbe(r *http.Request) bool {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	wantsPage := strings.HasPrefix(r.Header.Get("Accept"), "text/html")
	return isRead && !wantsPage && r.URL.RawQuery == "" && r.Header["Authorization"] == nil
}

func (p *Probes) initStatus() InitStatus {
	if p.Hooks == nil {
		return InitStatus{Completed: StartupStages}
	}
	return p.Hooks()
}

// Serve responds to a health or status request, such as /_localstack/health. The status is 503 if the
// server is unhealthy. Successful requests are not logged.
func (p *Probes) Serve(x *gateway.Exchange) {
	r := x.Request
	path := strings.Replace(strings.TrimSuffix(r.URL.Path, "/"), miniStackPrefix, localStackPrefix, 1)
	body := p.body(r.Context(), path)

	switch {
	case body == "":
		p.fail(x, http.StatusNotFound, "This is Queues. Under "+localStackPrefix+" it has only health, info, init, init/STAGE and ready.")
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		x.SetHeader("Allow", "GET, HEAD")
		p.fail(x, http.StatusMethodNotAllowed, "Use GET or HEAD.")
	case path == readyPath && !p.initStatus().IsCompleted(StageReady):
		x.Entry.Unlogged = true
		p.write(x, http.StatusServiceUnavailable, `{"error": "The init hooks are still running."}`)
	default:
		x.Entry.Cause = p.Ready(r.Context())
		if x.Entry.Cause != nil {
			// Probes are unauthenticated, and the cause can reveal hosts and file names.
			p.fail(x, http.StatusServiceUnavailable, "The server is unhealthy. See its log for the cause.")
			return
		}
		x.Entry.Unlogged = true
		p.write(x, http.StatusOK, body)
	}
}

// Reject writes the error for a health or status request that the gateway rejected. If the rejection is
// only a precaution, such as an unknown host name, it serves the request anyway, because these endpoints
// change nothing and reveal no queue.
func (p *Probes) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	if r.Precaution {
		p.Serve(x)
		return
	}
	p.fail(x, r.Status, r.Text)
}

// body returns the response of a healthy server, or "" for an unknown path. The path has no trailing slash.
func (p *Probes) body(ctx context.Context, path string) string {
	status := p.initStatus()
	switch path {
	case "", readyPath, localStackPrefix + "info", flociPrefix + "info":
		return `{"edition": "queues"}`
	case localStackPrefix + "init":
		return status.localStackJSON()
	case flociPrefix + "init":
		return status.flociJSON()
	case flociPrefix + "health":
		return strings.ReplaceAll(p.health(ctx, status), " ", "")
	}

	if strings.HasSuffix(path, "/health") {
		return p.health(ctx, status)
	}
	if stage := strings.ToUpper(strings.TrimPrefix(path, localStackPrefix+"init/")); slices.Contains(Stages, stage) {
		return status.stageJSON(stage)
	}
	return ""
}

// health returns the JSON body of /_localstack/health.
func (p *Probes) health(ctx context.Context, status InitStatus) string {
	services := []string{"sns", "sqs"}
	if p.Forwarded != nil {
		services = append(services, p.Forwarded(ctx)...)
	}
	slices.Sort(services)
	services = slices.Compact(services)

	each := func(state string) string {
		return `"` + strings.Join(services, `": "`+state+`", "`) + `": "` + state + `"`
	}
	scripts := "initializing"
	if status.IsCompleted(StageReady) {
		scripts = "initialized"
	}

	// LocalStack says "available" until the first call. Scripts grep for either word.
	return `{"services": {` + each("running") + `}, "features": {` + each("available") + `, "initScripts": "` + scripts + `"}, "edition": "queues"}`
}

func (p *Probes) fail(x *gateway.Exchange, status int, text string) {
	x.Entry.Action = gateway.ProbeAction
	x.Entry.Code = strings.ReplaceAll(http.StatusText(status), " ", "")
	x.Entry.Text = text
	if x.Entry.Cause == nil {
		x.Entry.Cause = errors.New(text)
	}
	p.write(x, status, fmt.Sprintf(`{"error": %s}`, protocol.AppendJSONString(nil, text)))
}

func (p *Probes) write(x *gateway.Exchange, status int, body string) {
	x.SetHeader("Cache-Control", "no-store")
	x.Write(gateway.Response{Status: status, ContentType: "application/json", Body: []byte(body + "\n")})
}
