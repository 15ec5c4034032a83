// Package probe answers the health checks of LocalStack and ElasticMQ on the API port.
//
// Scripts match these answers with grep, so the JSON has LocalStack's order of keys and
// its space after each colon. It names only the services that we have: a project that
// waits for S3 must not be told that S3 is there.
package probe

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"queues/gateway"
	"queues/protocol"
)

const prefix = "/_localstack/"

// Door serves the probes.
type Door struct {
	// LocalStack turns on the paths under /_localstack/.
	LocalStack bool
	// Health turns on /health, under any context path. ElasticMQ has it, and so has
	// LocalStack before version 2.
	Health bool
	// Ready reports why the server cannot work. It must not hang.
	Ready func(context.Context) error
	// Scripts are the names of the init scripts that the server read at its start.
	Scripts []string
}

// Owns reports whether a path is a probe's. A queue may be called "health", so the
// caller must rule out calls of the SQS API.
func (d *Door) Owns(path string) bool {
	return d.LocalStack && strings.HasPrefix(path, prefix) || d.Health && strings.HasSuffix(path, "/health")
}

// Serve answers a probe.
func (d *Door) Serve(x *gateway.Exchange) {
	r := x.Request
	body := d.answer(strings.TrimSuffix(r.URL.Path, "/"))
	switch {
	case body == "":
		fail(x, http.StatusNotFound, "This is Queues. Under "+prefix+" it has only health, init and init/STAGE.")
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		x.SetHeader("Allow", "GET, HEAD")
		fail(x, http.StatusMethodNotAllowed, "Use GET or HEAD.")
	default:
		if x.Entry.Cause = d.Ready(r.Context()); x.Entry.Cause != nil {
			// Anybody may ask, and the cause can name hosts and files.
			fail(x, http.StatusServiceUnavailable, "The server cannot work. Its log says why.")
			return
		}
		x.Entry.Unlogged = true
		write(x, http.StatusOK, body)
	}
}

// Reject answers a probe that the gateway refuses. Probes work under any host name,
// because they change nothing and reveal no queue.
func (d *Door) Reject(x *gateway.Exchange, r *gateway.Rejection) {
	if r.Precaution {
		d.Serve(x)
		return
	}
	fail(x, r.Status, r.Text)
}

// answer returns what a healthy server says at a path, or "" for an unknown path. Every
// stage of the start is complete, because the port serves only once the queues exist.
func (d *Door) answer(path string) string {
	if strings.HasSuffix(path, "/health") {
		// LocalStack says "available" until the first call. Scripts grep for either word.
		return `{"services": {"sqs": "running"}, "features": {"sqs": "available", "initScripts": "initialized"}, "edition": "queues"}`
	}
	switch strings.ToLower(strings.TrimPrefix(path, prefix)) {
	case "init":
		return `{"completed": {"BOOT": true, "START": true, "READY": true, "SHUTDOWN": false}, "scripts": [` + d.scripts() + `]}`
	case "init/ready":
		return `{"completed": true, "scripts": [` + d.scripts() + `]}`
	case "init/boot", "init/start":
		return `{"completed": true, "scripts": []}`
	case "init/shutdown":
		return `{"completed": false, "scripts": []}`
	}
	return ""
}

func (d *Door) scripts() string {
	entries := make([]string, len(d.Scripts))
	for i, name := range d.Scripts {
		entries[i] = fmt.Sprintf(`{"stage": "READY", "name": %s, "state": "SUCCESSFUL"}`, protocol.AppendJSONString(nil, name))
	}
	return strings.Join(entries, ", ")
}

func fail(x *gateway.Exchange, status int, text string) {
	x.Entry.Action, x.Entry.Code, x.Entry.Text = "Probe", strings.ReplaceAll(http.StatusText(status), " ", ""), text
	if x.Entry.Cause == nil {
		x.Entry.Cause = errors.New(text)
	}
	write(x, status, fmt.Sprintf(`{"error": %s}`, protocol.AppendJSONString(nil, text)))
}

func write(x *gateway.Exchange, status int, body string) {
	x.SetHeader("Cache-Control", "no-store")
	x.Write(gateway.Response{Status: status, ContentType: "application/json", Body: []byte(body + "\n")})
}
