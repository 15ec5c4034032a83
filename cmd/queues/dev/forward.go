package dev

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/cmd/queues/dev/image"
	"queues/cmd/queues/dev/tables"
	"queues/cmd/queues/server"
	"queues/compat/queuefile"
	"queues/gateway/awsapi"
)

func (c *Config) validateForward() error {
	if len(c.Forward) == 0 {
		return nil
	}
	if _, err := awsapi.ParseTargets(c.Forward); err != nil {
		return fmt.Errorf("--forward: %w", err)
	}
	return c.canForward()
}

// canForward returns an error if other settings rule out forwarding.
func (c *Config) canForward() error {
	guarded := c.hasAccessKeys() || c.RequireTLS || c.Strict
	return errors.Join(
		require(!guarded, "--forward: forwarded requests are not authenticated: remove the access keys and --require-tls"),
		require(c.PublicURL == "" || server.IsOrigin(strings.TrimSuffix(c.PublicURL, "/")), "--forward: S3 would take the path of --public-url for a bucket name; remove the path"))
}

// openForwarder creates the proxy for other AWS services, and lists those services in the health checks.
// It does nothing without --forward and MiniStack.
func (s *session) openForwarder() {
	targets, _ := awsapi.ParseTargets(s.config.Forward) // they are validated
	listed := s.config.emulated.services
	switch {
	case s.miniStack != nil:
		s.forwarder = awsapi.NewForwarder(targets, s.miniStack, s.Log)
		listed = slices.Concat(listed, image.MiniStackServices)
	case len(targets) > 0:
		s.forwarder = awsapi.NewForwarder(targets, nil, s.Log)
	default:
		return
	}

	s.OnClose(s.forwarder.Close)
	s.Probes.Forwarded = func(ctx context.Context) []string { return s.forwarder.Reachable(ctx, listed) }
}

// emulatedRows returns the banner's rows for the tables and buckets of a file that have an emulator.
func (c *Config) emulatedRows(file *queuefile.File) (rows []server.ResourceRow) {
	targets, _ := awsapi.ParseTargets(c.Forward) // they are validated
	for _, r := range tables.ResourcesOf(file) {
		row := server.ResourceRow{Kind: r.Kind, Name: r.Name, Namespace: r.Namespace}
		if target := targets.Of(r.Service); target != nil {
			row.Text = "in the emulator at " + target.String()
		} else if c.usesMiniStack() {
			row.Text = "in MiniStack"
		} else {
			continue // a warning names the resource and --forward
		}
		rows = append(rows, row)
	}
	return rows
}
