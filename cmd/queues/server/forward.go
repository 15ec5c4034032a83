package server

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"

	"queues/gateway/awsapi"
)

func (c Config) validateForward() error {
	if len(c.Forward) == 0 {
		return nil
	}
	if _, err := awsapi.ParseTargets(c.Forward); err != nil {
		return fmt.Errorf("--forward: %w", err)
	}
	guarded := c.hasAccessKeys() || c.RequireTLS
	return errors.Join(
		require(c.Dev, `--forward: only "queues dev" has it`),
		require(!guarded, "--forward: forwarded requests are not authenticated: leave out access keys and --require-tls"),
		require(c.PublicURL == "" || isOrigin(strings.TrimSuffix(c.PublicURL, "/")), "--forward: S3 would take the path of --public-url for a bucket: leave that path out"))
}

// newForwarder returns nil without --forward.
func (c Config) newForwarder(log *slog.Logger) *awsapi.Forwarder {
	if len(c.Forward) == 0 {
		return nil
	}
	targets, _ := awsapi.ParseTargets(c.Forward) // they are validated
	return awsapi.NewForwarder(targets, log)
}

// hookOf returns the hook of a gateway, which is nil for no forwarder.
func hookOf(f *awsapi.Forwarder) func(*http.Request) http.Handler {
	if f == nil {
		return nil
	}
	return f.Handler
}
