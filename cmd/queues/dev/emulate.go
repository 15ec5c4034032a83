package dev

import (
	"fmt"
	"log/slog"
	"os"
	"time"

	"queues/cmd/queues/server"
	"queues/gateway/awsapi"
)

// elasticMQPort is the default port of ElasticMQ.
const elasticMQPort = "9324"

// emulated holds the settings of the replaced server that have no flag, and that the hooks apply.
type emulated struct {
	// origins are like [server.Config.AllowOrigin], but may contain "*" and schemes other than HTTP.
	origins []string
	// services are the names in LocalStack's SERVICES.
	services      []string
	purgeCooldown bool
	nameCooldown  bool
	// extraPorts also serve the API. elasticMQPort, if set, is the one that behaves like ElasticMQ.
	extraPorts    []string
	elasticMQPort string
	// optionalTLS serves HTTPS besides HTTP. Without certificateFile, the certificate is self-signed.
	optionalTLS     bool
	certificateFile string
	keyFile         string
	// properties override settings in ElasticMQ's configuration.
	properties map[string]string
	// miniStackData is the directory of MiniStack's persistent data, or empty.
	miniStackData string
}

// like returns the emulator that --like names, without its version. Floci counts as LocalStack.
func (c *Config) like() awsapi.Like { return c.WithDefaults().Like }

// warn records a warning about a setting of the replaced emulator.
func (c *Config) warn(format string, args ...any) {
	c.Emulation.Warnings = append(c.Emulation.Warnings, fmt.Sprintf(format, args...))
}

// applyEmulatorSettings reads the files and environment variables of the emulator that --like names, and
// applies the settings that no flag overrides. Call it before the defaults are filled in.
func (c *Config) applyEmulatorSettings() error {
	if c.Like == "" && c.inImage() {
		c.detectReplacedServer()
	}

	switch c.like() {
	case awsapi.LocalStack:
		c.adoptLocalStack(os.Getenv)
		return c.checkHooks()
	case awsapi.ElasticMQ:
		return c.adoptElasticMQConfiguration()
	}
	c.adoptRegion()
	return nil
}

// printReadyLine prints the startup line of the emulator that --like names, such as LocalStack's "Ready.",
// because scripts wait for that line. It writes to standard output, so the log keeps its format. It does
// nothing without --like.
func (s *session) printReadyLine() {
	if s.config.Like == "" || s.Stdout == nil {
		return
	}

	var lines string
	if s.config.replacesElasticMQ() {
		lines = fmt.Sprintf("=== ElasticMQ server (Queues %s) started in %d ms ===\n", server.Version(), time.Since(s.created).Milliseconds())
	}
	if s.config.Like == awsapi.LocalStack {
		lines += "Ready.\n"
	}

	if _, err := fmt.Fprint(s.Stdout, lines); err != nil {
		s.Log.Info("cannot print the ready line", slog.Any("error", err))
	}
}
