package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"queues/cmd/queues/dev/image"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
	"queues/gateway/awsapi"
)

const (
	// imageEnvFile tells the image's "aws" wrapper and health check where the server is.
	imageEnvFile = "/run/queues/env"
	// shutdownHooksTimeout leaves time to close the store before Docker kills the container after 10 s.
	shutdownHooksTimeout = 8 * time.Second
)

// inImage reports whether the server runs in the development image.
func (c *Config) inImage() bool { return c.MotoLauncher != "" }

// usesMoto reports whether requests for other services go to moto. They do not when the server
// replaces ElasticMQ, whose context paths would look like buckets.
func (c *Config) usesMoto() bool {
	return c.inImage() && c.Like == awsapi.LocalStack && c.canForward() == nil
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
	if !hasVariables && image.FirstHook(c.LikeRoot) == "" {
		c.emulated.elasticMQPort = defaultPort
		c.emulated.extraPorts = []string{defaultPort}
	}
}

// openImage prepares the hooks and moto of the development image. It starts no process.
func (s *Server) openImage() (err error) {
	c := &s.config
	if !c.inImage() {
		return nil
	}
	port := portOf(s.listener.Addr())
	endpoint := s.urlOf(Reachable(s.Addr(), "localhost"))
	settings := fmt.Appendf(nil, "endpoint=%s\nregion=%s\naccount=%s\n", endpoint, c.Region, c.Account)
	if err := os.WriteFile(filepath.Join(c.LikeRoot, imageEnvFile), settings, 0o644); err != nil {
		s.log.Warn("the image's tools will assume the default port and region", slog.Any("error", err))
	}
	env := environmentWithoutPrefix()
	if s.adminListener != nil {
		env = append(env, "QUEUES_SERVER="+Reachable(s.AdminAddr(), "127.0.0.1"))
	}
	output := cmp.Or(c.Stdout, io.Discard)
	hookEnv := slices.Concat(env, []string{"AWS_ENDPOINT_URL=" + cmp.Or(os.Getenv("AWS_ENDPOINT_URL"), endpoint)})
	s.hooks = image.NewHooks(image.HookOptions{
		Root: c.LikeRoot, Env: hookEnv, Region: c.Region, Output: output, Log: s.log, BeforeReady: s.recordHooksForResets,
	})
	if !c.usesMoto() {
		return nil
	}
	motoEnv := slices.Concat(env, []string{"AWS_ENDPOINT_URL=" + endpoint, "MOTO_ACCOUNT_ID=" + c.Account, "MOTO_PORT=" + port})
	s.moto, err = image.NewMoto(image.MotoOptions{Launcher: c.MotoLauncher, Env: motoEnv, Output: output, Log: s.log})
	if err != nil {
		return err
	}
	s.stopOnClose(s.moto.Close)
	return nil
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

// startHooks runs the image's init hooks in the background, and then prints the ready line.
// stop interrupts the init hooks, runs the shutdown hooks and kills all child processes.
func (s *Server) startHooks(ctx context.Context) (stop func()) {
	if s.hooks == nil {
		s.printReadyLine()
		return func() {}
	}
	starting, interrupt := context.WithCancelCause(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() {
		for _, stage := range awsapi.StartupStages {
			s.hooks.Run(starting, stage)
		}
		if starting.Err() == nil {
			s.logFailedHooks()
			s.output.flush()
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
		if s.moto != nil {
			s.moto.Close() // before the gateway stops, which would wait for forwarded requests
		}
	}
}

// resetRestoresHooks reports whether a reset re-creates the queues and topics of the image's hooks.
// With persistent data, they cannot be told from the queues of earlier runs.
func (s *Server) resetRestoresHooks() bool {
	return s.hooks != nil && s.tempDir != "" && s.config.ConfigFile == "" && len(s.hooks.Status().Scripts) > 0
}

// followHooks sets up an in-memory configuration file from which a test reset restores the resources of
// the init hooks. The file is empty until recordHooksForResets fills it.
func (s *Server) followHooks(ctx context.Context) error {
	if !s.resetRestoresHooks() || s.fileWatcher != nil {
		return nil
	}
	s.source.Path = "init-hooks"
	s.source.InMemory = true
	s.source.ofHooks.Store(&queuefile.File{})
	s.source.Read = func(func(string)) (*queuefile.File, []configfile.Problem, error) {
		return s.source.ofHooks.Load(), nil, nil
	}
	return s.watchConfigFile(ctx)
}

// recordHooksForResets records the current queues and topics, without changing them.
func (s *Server) recordHooksForResets(ctx context.Context) {
	if !s.resetRestoresHooks() {
		return
	}
	file, err := s.reconciler().Definitions(ctx, s.Home())
	if err != nil {
		logConfigWarnings(s.log, []configfile.Problem{{File: s.source.Path, Text: "a reset will delete the queues and topics of the init hooks: " + err.Error()}})
		return
	}
	s.source.ofHooks.Store(file)
}

// logFailedHooks names the init hooks that failed. The server becomes ready regardless, as LocalStack does,
// and the output of later hooks can bury the original errors.
func (s *Server) logFailedHooks() {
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
	if !s.firstStart {
		advice += "; queues and topics were kept from an earlier run, so creating them with different attributes fails until you update or delete them"
	}
	s.log.Warn("resources may be missing because init hooks failed", slog.String("hooks", strings.Join(failed, ", ")), slog.String("advice", advice))
}

// isStarting reports whether the image's init hooks are still running.
func (s *Server) isStarting() bool {
	return s.hooks != nil && !s.hooks.Status().IsCompleted(awsapi.StageReady)
}

// checkServing returns an error if requests hang or moto has exited.
func (s *Server) checkServing() error {
	if s.moto != nil && s.moto.Err() != nil {
		return s.moto.Err()
	}
	return s.gateway.Stuck()
}
