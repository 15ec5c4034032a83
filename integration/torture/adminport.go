//go:build linux

package main

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"queues/integration/torture/wire"
)

// otherHost is another host name for the server, as in a container network.
const otherHost = "queues:9325"

// visitLimit limits a request to the admin port. Only its response is judged,
// not its speed.
const visitLimit = 30 * time.Second

// checkAdminPort sends the admin port a health check under a foreign host name, and
// a misdirected API call.
func (trial *environmentTrial) checkAdminPort(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, visitLimit)
	defer cancel()
	admin := trial.server.AdminURL()
	for _, wrong := range []string{checkHealthByName(ctx, admin), checkMisdirectedCall(ctx, admin, trial.server.URL())} {
		if wrong != "" {
			trial.violated("%s: %s", name, wrong)
		}
	}
}

// checkHealthByName sends a health check with a different Host header. It returns a description of the failure,
// or "".
func checkHealthByName(ctx context.Context, admin string) string {
	status, body, err := httpGet(ctx, http.DefaultClient, admin+"/health/live", otherHost)
	if err != nil || status != http.StatusOK {
		return fmt.Sprintf("health by the name %s: status %d %s %v", otherHost, status, strings.TrimSpace(body), err)
	}
	return ""
}

// checkMisdirectedCall sends SQS requests to the admin port and expects an SQS error that names the API port. It
// returns a description of the failure, or "".
func checkMisdirectedCall(ctx context.Context, admin, api string) string {
	right, err := url.Parse(api)
	if err != nil {
		return err.Error()
	}

	c := wire.New()
	c.Use(admin)
	defer c.Use("")

	for range 2 { // in each protocol
		a := c.Call(ctx, "ListQueues", wire.Args{})
		if a.Code == "" || !strings.Contains(a.Message, right.Port()) {
			return fmt.Sprintf("an SQS call on the admin port: status %d %s %q, want an error that names port %s", a.Status, a.Code, a.Message, right.Port())
		}
	}
	return ""
}
