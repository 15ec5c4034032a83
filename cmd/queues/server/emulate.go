package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"queues/cmd/queues/dev/image"
	"queues/gateway/admin"
	"queues/gateway/awsapi"
)

// defaultPort is the port of the API, and also ElasticMQ's port.
const defaultPort = "9324"

// emulated holds the settings of the replaced server that have no flag.
type emulated struct {
	// version is LocalStack's version or image tag, such as "3.8" in --like localstack:3.8.
	version string
	// external lacks its ListenPort; see [Server.externalAddress].
	external awsapi.ExternalAddress
	// origins are like [Config.AllowOrigin], but may contain "*" and schemes other than HTTP.
	origins []string
	// services are the names in LocalStack's SERVICES.
	services                    []string
	purgeCooldown, nameCooldown bool
	// extraPorts also serve the API. elasticMQPort, if set, is the one that behaves like ElasticMQ.
	extraPorts    []string
	elasticMQPort string
	// optionalTLS serves HTTPS besides HTTP. Without certificateFile, the certificate is self-signed.
	optionalTLS              bool
	certificateFile, keyFile string
	// properties override settings in ElasticMQ's configuration.
	properties map[string]string
	// warnings describe the settings that cannot be applied.
	warnings []string
}

func (e *emulated) warn(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// beforeLocalStack41 matches the image tags of LocalStack before version 4.1, which accepted a
// subscription to a missing topic. The tag "4" means the last release of version 4.
var beforeLocalStack41 = regexp.MustCompile(`^([0-3]|4\.0)($|[.-])`)

// parseLike splits a --like value of the form NAME:VERSION, leaving the emulator's name in c.Like and
// recording a LocalStack version. It maps "floci" to LocalStack, because the two are compatible.
func (c *Config) parseLike() {
	name, version, _ := strings.Cut(string(c.Like), ":")
	switch like := awsapi.Like(name); like {
	case awsapi.LocalStack:
		c.Like = like
		setDefault(&c.emulated.version, version)
	case awsapi.ElasticMQ:
		c.Like = like
	case "floci":
		c.Like = awsapi.LocalStack
	}
}

func (s *Server) externalAddress() awsapi.ExternalAddress {
	address := s.config.emulated.external
	address.ListenPort = portOf(s.listener.Addr())
	return address
}

// likeDefaults fills in the port and the region, which depend on --like. --port overrides the port.
func (c *Config) likeDefaults() {
	c.parseLike()
	port := defaultPort
	switch c.Like {
	case awsapi.LocalStack:
		port = "4566"
		setDefault(&c.Region, variables(os.Getenv).get("FLOCI_DEFAULT_REGION", "AWS_DEFAULT_REGION", "DEFAULT_REGION"))
	case awsapi.ElasticMQ:
		setDefault(&c.Region, "elasticmq")
	}
	setDefault(&c.Listen, "127.0.0.1")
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
	return require(c.Like == "" || c.Like == awsapi.LocalStack || c.Like == awsapi.ElasticMQ, "--like: unknown server %q; use localstack, localstack:VERSION, floci or elasticmq", c.Like)
}

// newProbes returns the handler that imitates the health check endpoints of LocalStack and ElasticMQ.
// These endpoints are unauthenticated and reach the store, so a server with access keys enables them only
// with --like or in the development image.
func (s *Server) newProbes() *awsapi.Probes {
	health := admin.SharedCheck(s.engine.Health)
	p := &awsapi.Probes{
		LocalStack: s.config.Like == awsapi.LocalStack || s.credentials.keys == nil || s.config.inImage(),
		Root:       s.config.Like == awsapi.LocalStack,
		Health:     s.config.Like != "",
		Ready: func(ctx context.Context) error {
			if s.gateway.Draining() {
				return errors.New("the server is shutting down")
			}
			if err := health(ctx); err != nil {
				return err
			}
			return s.checkServing()
		},
	}
	if s.hooks != nil {
		p.Hooks = s.hooks.Status
	}
	if s.forwarder != nil {
		listed := s.config.emulated.services
		if s.moto != nil {
			listed = slices.Concat(listed, image.MotoServices)
		}
		p.Forwarded = func(ctx context.Context) []string { return s.forwarder.Reachable(ctx, listed) }
	}
	return p
}

// logEmulatorWarnings logs the emulator settings that --like could not apply.
func logEmulatorWarnings(log *slog.Logger, warnings []string) {
	for _, warning := range warnings {
		log.Warn("a setting of the replaced emulator is not fully supported", slog.String("note", warning))
	}
}

// printReadyLine prints the startup line of the emulator that --like names, such as LocalStack's "Ready.",
// because scripts wait for that line. It writes to standard output, so the log keeps its format. It does
// nothing without --like.
func (s *Server) printReadyLine() {
	if s.config.Like == "" || s.config.Stdout == nil {
		return
	}
	var lines string
	if s.config.replacesElasticMQ() {
		lines = fmt.Sprintf("=== ElasticMQ server (Queues %s) started in %d ms ===\n", Version(), time.Since(s.created).Milliseconds())
	}
	if s.config.Like == awsapi.LocalStack {
		lines += "Ready.\n"
	}
	if _, err := fmt.Fprint(s.config.Stdout, lines); err != nil {
		s.log.Info("cannot print the ready line", slog.Any("error", err))
	}
}
