package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"queues/gateway/admin"
	"queues/gateway/awsapi"
)

// likeDefaults fills in the port and the region, which depend on --like. --port overrides the port.
func (c *Config) likeDefaults() {
	port := "9324"
	switch c.Like {
	case awsapi.LocalStack:
		port = "4566"
		set(&c.Region, cmp.Or(os.Getenv("AWS_DEFAULT_REGION"), os.Getenv("DEFAULT_REGION")))
	case awsapi.ElasticMQ:
		set(&c.Region, "elasticmq")
	}
	set(&c.Listen, "127.0.0.1")
	if net.ParseIP(c.Listen) != nil {
		c.Listen = net.JoinHostPort(c.Listen, port)
	}
	if host, _, err := net.SplitHostPort(c.Listen); err == nil && c.Port != nil {
		c.Listen = net.JoinHostPort(host, strconv.Itoa(int(*c.Port)))
	}
}

// ListenAddress returns [Config.Listen] with its default host and port filled in.
func (c Config) ListenAddress() string {
	c.likeDefaults()
	return c.Listen
}

func (c Config) validateLike() error {
	return require(c.Like == "" || c.Like == awsapi.LocalStack || c.Like == awsapi.ElasticMQ, "--like: %q is not known: use localstack or elasticmq", c.Like)
}

// newProbes returns the API for other servers' health checks. They need no credentials and
// reach the store, so a server with access keys has them only with --like.
func (s *Server) newProbes() *awsapi.Probes {
	health := admin.SharedCheck(s.engine.Health)
	p := &awsapi.Probes{
		LocalStack: s.config.Like == awsapi.LocalStack || s.credentials.keys == nil,
		Health:     s.config.Like != "",
		Ready: func(ctx context.Context) error {
			if s.gateway.Draining() {
				return errors.New("the server is shutting down")
			}
			return cmp.Or(health(ctx), s.gateway.Stuck())
		},
	}
	if s.forwarder != nil {
		listed := servicesIn(os.Getenv("SERVICES"))
		p.Forwarded = func(ctx context.Context) []string { return s.forwarder.Reachable(ctx, listed) }
	}
	return p
}

// warnOfLike logs the warnings of adopt.
func warnOfLike(log *slog.Logger, warnings []string) {
	for _, warning := range warnings {
		log.Warn("a setting of the other server is not carried over", slog.String("note", warning))
	}
}

// printReadyLine prints the line that scripts wait for. It goes to standard output, as it
// does in the other servers, so the log keeps its format.
func (s *Server) printReadyLine() {
	if s.config.Like == "" || s.config.Stdout == nil {
		return
	}
	line := "Ready."
	if s.config.Like == awsapi.ElasticMQ {
		line = fmt.Sprintf("=== ElasticMQ server (Queues %s) started in %d ms ===", Version(), time.Since(s.created).Milliseconds())
	}
	if _, err := fmt.Fprintln(s.config.Stdout, line); err != nil {
		s.log.Info("cannot print the ready line", slog.Any("error", err))
	}
}
