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

const localStackPrefix = "/_localstack/"

// Probes serves the health checks of LocalStack and ElasticMQ.
//
// Scripts match the responses with grep, so the JSON has LocalStack's order of keys and
// its space after each colon. It names only the services that work here: a project that
// waits for S3 must not be told that S3 is there.
type Probes struct {
	// LocalStack turns on the paths under /_localstack/.
	LocalStack bool
	// Health turns on /health, under any context path. ElasticMQ has it, and so has
	// LocalStack before version 2.
	Health bool
	// Ready reports why the server cannot work. It must not hang.
	Ready func(context.Context) error
	// Forwarded returns the other services that answer through this server. It may be nil.
	Forwarded func(context.Context) []string
	// Scripts are the init scripts that the server found at its start.
	Scripts []Script
}

// Script is the outcome of an init script.
type Script struct {
	// Stage is BOOT, START, READY or SHUTDOWN.
	Stage, Name string
	// State is SUCCESSFUL or ERROR, and UNKNOWN for a script of SHUTDOWN.
	State string
	// Warnings counts its notes in the log, such as those on skipped commands.
	Warnings int
}

// owns reports whether a path is a probe's. A queue may be called "health", so the
// caller must rule out calls of the SQS API.
func (p *Probes) owns(path string) bool {
	isLocalStacks := p.LocalStack && strings.HasPrefix(path, localStackPrefix)
	isHealth := p.Health && strings.HasSuffix(path, "/health")
	return isLocalStacks || isHealth
}

// Serve responds to a probe.
func (p *Probes) Serve(x *gateway.Exchange) {
	r := x.Request
	body := p.body(r.Context(), strings.TrimSuffix(r.URL.Path, "/"))
	switch {
	case body == "":
		p.fail(x, http.StatusNotFound, "This is Queues. Under "+localStackPrefix+" it has only health, init and init/STAGE.")
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		x.SetHeader("Allow", "GET, HEAD")
		p.fail(x, http.StatusMethodNotAllowed, "Use GET or HEAD.")
	default:
		x.Entry.Cause = p.Ready(r.Context())
		if x.Entry.Cause != nil {
			// Anybody may ask, and the cause can name hosts and files.
			p.fail(x, http.StatusServiceUnavailable, "The server cannot work. Its log says why.")
			return
		}
		x.Entry.Unlogged = true
		p.write(x, http.StatusOK, body)
	}
}

// Reject responds to a probe that the gateway rejects. Probes work under any host name,
// because they change nothing and reveal no queue.
func (p *Probes) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	if r.Precaution {
		p.Serve(x)
		return
	}
	p.fail(x, r.Status, r.Text)
}

// body returns what a healthy server says at a path, or "" for an unknown path. Every
// stage of the start is complete, because the port serves only once the queues exist.
func (p *Probes) body(ctx context.Context, path string) string {
	if strings.HasSuffix(path, "/health") {
		services := []string{"sns", "sqs"}
		if p.Forwarded != nil {
			services = append(services, p.Forwarded(ctx)...)
		}
		slices.Sort(services)
		each := func(state string) string {
			return `"` + strings.Join(services, `": "`+state+`", "`) + `": "` + state + `"`
		}
		// LocalStack says "available" until the first call. Scripts grep for either word.
		return `{"services": {` + each("running") + `}, "features": {` + each("available") + `, "initScripts": "initialized"}, "edition": "queues"}`
	}
	rest := strings.ToUpper(strings.TrimPrefix(path, localStackPrefix))
	stage := strings.TrimPrefix(rest, "INIT/")
	switch rest {
	case "INIT":
		return `{"completed": {"BOOT": true, "START": true, "READY": true, "SHUTDOWN": false}, "scripts": [` + p.scripts("") + `]}`
	case "INIT/BOOT", "INIT/START", "INIT/READY":
		return `{"completed": true, "scripts": [` + p.scripts(stage) + `]}`
	case "INIT/SHUTDOWN":
		return `{"completed": false, "scripts": [` + p.scripts(stage) + `]}`
	}
	return ""
}

// scripts lists those of a stage, or all for "".
func (p *Probes) scripts(stage string) string {
	var entries []string
	for _, s := range p.Scripts {
		if stage != "" && stage != s.Stage {
			continue
		}
		entry := fmt.Sprintf(`{"stage": "%s", "name": %s, "state": "%s"`, s.Stage, protocol.AppendJSONString(nil, s.Name), s.State)
		if s.Warnings > 0 {
			entry += fmt.Sprintf(`, "warnings": %d`, s.Warnings)
		}
		entries = append(entries, entry+"}")
	}
	return strings.Join(entries, ", ")
}

func (p *Probes) fail(x *gateway.Exchange, status int, text string) {
	x.Entry.Action = "Probe"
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
