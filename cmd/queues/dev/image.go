package dev

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"queues/cmd/queues/dev/image"
	"queues/cmd/queues/internal/awsenv"
	"queues/cmd/queues/server"
	"queues/gateway/admin/apitypes"
	"queues/gateway/awsapi"
)

const (
	// imageEnvFile tells the image's "aws" wrapper and health check where the server is.
	imageEnvFile = "/run/queues/env"
	// imageCAFile has the system's certificate authorities and the server's self-signed certificate.
	imageCAFile = "/run/queues/ca.pem"
	// shutdownHooksTimeout leaves time to close the store before Docker kills the container after 10 s.
	shutdownHooksTimeout = 8 * time.Second
)

// inImage reports whether the server runs in the development image.
func (c *Config) inImage() bool { return c.MiniStackLauncher != "" }

// usesMiniStack reports whether requests for other services go to MiniStack. They do not when the server
// replaces ElasticMQ, whose context paths would look like buckets.
func (c *Config) usesMiniStack() bool {
	return c.inImage() && c.like() == awsapi.LocalStack && c.canForward() == nil
}

// detectReplacedServer sets Like from the container's mounts and environment. Without any hint,
// the image serves both LocalStack's and ElasticMQ's port.
func (c *Config) detectReplacedServer() {
	if c.isElasticMQContainer() {
		c.Like = awsapi.ElasticMQ
		return
	}

	c.Like = awsapi.LocalStack
	hasVariables := slices.ContainsFunc(os.Environ(), func(variable string) bool {
		return strings.HasPrefix(variable, "SERVICES=") || strings.HasPrefix(variable, "LOCALSTACK_") || strings.HasPrefix(variable, "FLOCI_")
	})
	if !hasVariables && image.FirstHook(c.Root) == "" {
		c.emulated.elasticMQPort = elasticMQPort
		c.emulated.extraPorts = []string{elasticMQPort}
	}
}

// openImage prepares the hooks and MiniStack of the development image. It starts no process.
func (s *session) openImage() (err error) {
	c := s.config
	if !c.inImage() {
		return nil
	}

	_, port, _ := net.SplitHostPort(s.Addr()) // a listener's address has a port
	endpoint := s.URLOf(server.Reachable(s.Addr(), "localhost"))
	settings := fmt.Appendf(nil, "endpoint=%s\nregion=%s\naccount=%s\n", endpoint, c.Region, c.Account)
	path := filepath.Join(c.Root, imageEnvFile)
	_ = os.MkdirAll(filepath.Dir(path), 0o755) // a tmpfs on /run hides the image's directory; the write reports a failure
	if err := os.WriteFile(path, settings, 0o644); err != nil {
		s.Log.Warn("the image's tools will assume the default port and region", slog.Any("error", err))
	}

	trust := c.trustOwnCertificate()
	var admin []string
	if s.AdminAddr() != "" {
		admin = []string{"QUEUES_SERVER=" + server.Reachable(s.AdminAddr(), "127.0.0.1")}
	}

	output := cmp.Or(s.Stdout, io.Discard)
	hookEnv := slices.Concat(trust, c.withoutAWSKey(environmentWithoutPrefix()), admin, []string{"AWS_ENDPOINT_URL=" + cmp.Or(os.Getenv("AWS_ENDPOINT_URL"), endpoint)})
	s.hooks = image.NewHooks(image.HookOptions{
		Root:        c.Root,
		Env:         hookEnv,
		Region:      c.Region,
		Output:      output,
		Log:         s.Log,
		BeforeReady: s.recordHookResources,
	})
	s.Probes.Hooks = s.hooks.Status

	if !c.usesMiniStack() {
		return nil
	}
	// Functions inherit this environment, so it has none of the container's other variables.
	miniStackEnv := slices.Concat(trust, admin, []string{
		"PATH=" + os.Getenv("PATH"), "LANG=C.UTF-8", "AWS_ENDPOINT_URL=" + endpoint, "GATEWAY_PORT=" + port,
		"MINISTACK_ACCOUNT_ID=" + c.Account, "MINISTACK_REGION=" + c.Region,
	})
	s.miniStack, err = image.NewMiniStack(image.MiniStackOptions{
		Launcher: c.MiniStackLauncher,
		Env:      miniStackEnv,
		StateDir: c.emulated.miniStackData,
		Output:   output,
		Log:      s.Log,
	})
	if err != nil {
		return err
	}
	s.OnClose(s.miniStack.Close)

	ready := s.Probes.Ready
	s.Probes.Ready = func(ctx context.Context) error { return errors.Join(ready(ctx), s.miniStackErr()) }
	return nil
}

// trustOwnCertificate writes imageCAFile, and returns the variables that make the SDKs, curl and Python use
// it. Hooks expect HTTPS to work, because LocalStack has a publicly trusted certificate.
func (c *Config) trustOwnCertificate() []string {
	certificate, err := selfSigned()
	if err != nil {
		return nil // each handshake reports the error
	}
	// If the system's certificates cannot be read, the file contains only the server's certificate.
	systemRoots, _ := os.ReadFile("/etc/ssl/certs/ca-certificates.crt")
	path := filepath.Join(c.Root, imageCAFile)
	encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]})
	if os.WriteFile(path, append(systemRoots, encoded...), 0o644) != nil {
		return nil // openImage has warned about the directory
	}
	return []string{"AWS_CA_BUNDLE=" + path, "REQUESTS_CA_BUNDLE=" + path, "SSL_CERT_FILE=" + path}
}

// environmentWithoutPrefix returns the environment with each LOCALSTACK_NAME also under NAME, as
// LocalStack's hooks see it. A variable that is set under both names keeps its own value.
func environmentWithoutPrefix() []string {
	var aliases []string
	for _, variable := range os.Environ() {
		if alias, ok := strings.CutPrefix(variable, "LOCALSTACK_"); ok && !strings.HasPrefix(alias, "HOST") {
			aliases = append(aliases, alias)
		}
	}
	return append(aliases, os.Environ()...)
}

// awsKeyID matches the ID of an access key that AWS may have issued.
var awsKeyID = regexp.MustCompile(`^A[KS]IA[A-Z0-9]{16}$`)

// withoutAWSKey replaces a real AWS key in the environment of the hooks, because Compose files often pass the
// developer's key to the container. It keeps made-up keys, which a service behind --forward may require, and the keys
// for a server that has access keys, which look like AWS's.
func (c *Config) withoutAWSKey(environment []string) []string {
	v := awsenv.Parse(environment)
	id := v[awsenv.KeyID]
	if c.hasAccessKeys() || !awsKeyID.MatchString(id) || strings.HasSuffix(id, "EXAMPLE") {
		return environment
	}

	v.ReplaceKey(maps.Clone(v), apitypes.Environment{Account: c.Account})
	return v.Entries()
}

// startHooks runs the image's init hooks in the background, and then prints the ready line.
// stop interrupts the init hooks, runs the shutdown hooks and ends all child processes.
func (s *session) startHooks(ctx context.Context) (stop func()) {
	if s.hooks == nil {
		s.printReadyLine()
		return func() {}
	}
	if s.miniStack != nil {
		s.miniStack.Resume()
	}

	starting, interrupt := context.WithCancelCause(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() {
		for _, stage := range awsapi.StartupStages {
			s.hooks.Run(starting, stage)
		}
		if starting.Err() == nil {
			s.logFailedHooks()
			s.FlushLog()
			s.printReadyLine()
		}
	})

	return func() {
		interrupt(errors.New("it was interrupted because the server is stopping"))
		running.Wait()

		tooSlow := fmt.Errorf("shutdown hooks must finish within %s", shutdownHooksTimeout)
		stopping, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), shutdownHooksTimeout, tooSlow)
		defer cancel()
		s.hooks.Run(stopping, awsapi.StageShutdown)
		s.hooks.Close()

		if s.miniStack != nil {
			s.miniStack.Close() // before the gateway stops, which would wait for forwarded requests
		}
	}
}

// resetRestoresHooks reports whether a reset re-creates the queues and topics of the image's hooks.
// With persistent data, they cannot be told from the queues of earlier runs.
func (c *Config) resetRestoresHooks() bool {
	return c.inImage() && !c.keepsData() && c.ConfigFile == "" && image.FirstHook(c.Root) != ""
}

// recordHookResources exports the queues and topics that the init hooks have created, and makes that export
// the server's configuration file. A test reset applies the file, and so restores those resources without
// running the hooks again.
func (s *session) recordHookResources(ctx context.Context) {
	if !s.source.followsHooks {
		return
	}
	file, err := s.Services.Definitions(ctx, s.Home())
	if err != nil {
		s.Log.Warn("warning about the configuration file", slog.String("note", "a reset will delete the queues and topics of the init hooks: "+err.Error()))
		return
	}
	s.source.ofHooks.Store(file)
}

// logFailedHooks names the init hooks that failed. The server becomes ready regardless, as LocalStack does,
// and the output of later hooks can bury the original errors.
func (s *session) logFailedHooks() {
	var failed []string
	for _, script := range s.hooks.Status().Scripts {
		if script.State == "ERROR" {
			failed = append(failed, script.Name)
		}
	}
	if len(failed) == 0 {
		return
	}

	advice := "fix the errors above and restart the container"
	if !s.FirstStart {
		advice += "; resources were kept from an earlier run, so creating a bucket, table or function again fails, as does creating a queue or topic with different attributes"
	}
	s.Log.Warn("resources may be missing because init hooks failed", slog.String("hooks", strings.Join(failed, ", ")), slog.String("advice", advice))
}

// isStarting reports whether the image's init hooks are still running.
func (s *session) isStarting() bool {
	return s.hooks != nil && !s.hooks.Status().IsCompleted(awsapi.StageReady)
}

// miniStackErr returns an error if MiniStack has exited.
func (s *session) miniStackErr() error {
	if s.miniStack == nil {
		return nil
	}
	return s.miniStack.Err()
}
