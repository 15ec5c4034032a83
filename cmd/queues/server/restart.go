package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"queues/cmd/queues/internal/activation"
	"queues/engine/store/postgres"
)

// take uses ports that are open already in place of those of --listen and --admin.
func (c *Config) take(ports activation.Ports) error {
	if ports.API != nil {
		c.Listen = ports.API.Addr().String()
	}
	if ports.Admin != nil {
		c.Admin = ports.Admin.Addr().String()
	}
	if err := c.Validate(); err != nil { // inherited ports get the usual address checks
		return err
	}
	c.Listener, c.AdminListener, c.PortsStay = ports.API, ports.Admin, ports.Stay
	c.LambdaListeners = ports.Functions
	return nil
}

// DryRun performs the startup steps that are safe beside a running server. The command
// line is already validated.
func DryRun(ctx context.Context, c Config, stdout io.Writer) error {
	if err := c.adoptFiles(); err != nil {
		return err
	}
	c = c.withDefaults()
	a := &App{config: c, log: newLog(c, c.Output)}
	_, badFile := c.checkQueuesFile()
	if err := errors.Join(badFile, a.openKeys(), a.openEncryptionKeys(), a.openCertificate(), a.closeSecrets()); err != nil {
		return err
	}
	checked := "the settings, the keys or the certificate"
	if c.Queues != "" {
		checked = "the queues file, " + checked
	}
	if c.Database.Given() {
		if err := postgres.Probe(ctx, c.Database.Options(a.log)); err != nil {
			return fmt.Errorf("%s: %w", c.Database, err)
		}
		checked = "the database, " + checked
	}
	_, err := fmt.Fprintln(stdout, "nothing is wrong with", checked)
	return err
}

// closeSecrets stops watching the files of the keys and the certificate.
func (a *App) closeSecrets() (err error) {
	if a.certificate != nil {
		err = a.certificate.Close()
	}
	if a.keys != nil {
		err = errors.Join(err, a.keys.Close())
	}
	if a.encryptionKeys != nil {
		err = errors.Join(err, a.encryptionKeys.Close())
	}
	return err
}

// runUntilReplaced is like Run, but execs the new binary on SIGUSR2.
func (a *App) runUntilReplaced(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGUSR2)
	prepared := make(chan *activation.Successor, 1)
	go func() {
		prepared <- a.awaitSuccessor(running, asked)
		stop()
	}()
	err := a.Run(running)
	stop()
	next := <-prepared
	switch {
	case next == nil:
		return err
	case ctx.Err() != nil: // a stop overrides the restart
		return errors.Join(err, next.Close())
	case err != nil:
		for line := range strings.SplitSeq(err.Error(), "\n") {
			_, _ = fmt.Fprintln(a.output, "queues:", line) // the log writer never fails
		}
	}
	// A signal would kill the new program before it installs its handlers.
	signal.Ignore(syscall.SIGUSR2)
	if ReloadsOnSIGHUP() {
		signal.Ignore(syscall.SIGHUP)
	}
	a.output.close()
	next.Stay = a.config.PortsStay
	return next.Start()
}

// awaitSuccessor waits for a restart request whose dry run succeeds. It returns nil if
// the server stops first.
func (a *App) awaitSuccessor(ctx context.Context, asked <-chan os.Signal) *activation.Successor {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-asked:
		}
		next, err := activation.Prepare(ctx, "--dry-run", sockets(a.listener, a.adminListener), sockets(a.functionListeners()...))
		if err == nil {
			a.log.LogAttrs(ctx, slog.LevelInfo, "restarting: new clients wait until the new program serves")
			a.gateway.KeepPort()
			return next
		}
		a.log.LogAttrs(ctx, slog.LevelError, "the restart failed, so the server keeps running unchanged", slog.Any("error", err))
	}
}

// sockets unwraps the listeners that are not nil.
func sockets(listeners ...net.Listener) []net.Listener {
	var ports []net.Listener
	for _, l := range listeners {
		if once, ok := l.(*onceListener); ok {
			ports = append(ports, once.Listener)
		}
	}
	return ports
}
