package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"queues/cmd/queues/internal/activation"
	"queues/engine/store/postgres"
	"queues/engine/store/sqlite"
)

// Serve runs a server as the whole process until ctx is done. It takes inherited ports,
// tunes the Go runtime and reloads its files on SIGHUP.
// Windows has neither that signal nor inherited ports.
func Serve(ctx context.Context, config Config) error {
	hangups := make(chan os.Signal, 1)
	if ReloadsOnSIGHUP() {
		signal.Notify(hangups, syscall.SIGHUP) // first, because the signal would kill a starting server
		defer signal.Stop(hangups)
	}

	ports, err := activation.Receive()
	inheritErr := config.inheritPorts(ports)
	if err := errors.Join(err, inheritErr); err != nil {
		return err
	}

	Tune(config.MaxRequestMemory)
	server, err := newServer(ctx, config)
	if !config.Database.Given() && errors.Is(err, context.Canceled) {
		return nil // a shutdown during startup is not a failure
	}
	if err != nil {
		return err
	}

	var reloads sync.WaitGroup
	reloads.Go(func() { server.reloadOn(hangups) })
	err = server.Run(ctx)

	signal.Stop(hangups)
	close(hangups)
	reloads.Wait()
	return err
}

// inheritPorts uses inherited ports in place of --listen and --admin.
func (c *Config) inheritPorts(ports activation.Ports) error {
	if ports.API != nil {
		c.Listen = ports.API.Addr().String()
		c.Port = nil
	}
	if ports.Admin != nil {
		c.Admin = ports.Admin.Addr().String()
	}
	if err := c.Validate(); err != nil { // inherited ports get the usual address checks
		return err
	}

	c.Listener = ports.API
	c.AdminListener = ports.Admin
	c.PortsStay = ports.Inherited
	c.LambdaListeners = ports.Functions
	return nil
}

// DryRun performs the startup steps that are safe beside a running server, and prints what
// it checked. The caller must have validated config.
func DryRun(ctx context.Context, config Config, stdout io.Writer) error {
	config = config.WithDefaults()
	log := newLog(config, config.Output)
	files := &credentials{config: &config, log: log}

	// Every check runs even if an earlier one fails, so that all problems are reported together.
	functions, notes, fileErr := config.checkSource()
	logEmulatorWarnings(log, config.Emulation.Warnings)
	settingsErr := errors.Join(config.missingForStrict(functions), config.checkAuditLog(), config.checkBackups())
	keysErr := files.openKeys()
	if fileErr == nil && files.authorizer != nil && config.hasConfigFile() {
		notes = append(notes, config.source().DeniedTopics(ctx, files.authorizer, time.Now())...)
	}
	if fileErr == nil && config.hasConfigFile() {
		warnings, err := config.dryRunSource(files.authorizer)
		notes = append(notes, warnings...)
		fileErr = err
	}
	logConfigWarnings(log, notes)
	encryptionErr := files.openEncryptionKeys()
	certificateErr := files.openCertificate()
	closeErr := files.close()
	if err := errors.Join(fileErr, settingsErr, keysErr, encryptionErr, certificateErr, closeErr); err != nil {
		return err
	}

	checked := "the settings, the keys or the certificate"
	if config.hasConfigFile() {
		checked = "the configuration file, " + checked
	}
	if config.Database.Given() {
		if err := postgres.Probe(ctx, config.Database.Options(log)); err != nil {
			return fmt.Errorf("%s: %w", config.Database, err)
		}
		checked = "the database, " + checked
	} else if config.Data != "" {
		if err := sqlite.Probe(config.Data); err != nil {
			return err
		}
	}

	verdict := "no problems found in " + checked
	if len(config.Emulation.Warnings)+len(notes) > 0 {
		verdict = "the server would start, with the warnings above"
	}
	if config.Strict {
		verdict += "; stored queues and topics that are unencrypted or public are detected only at startup"
	}
	_, err := fmt.Fprintln(stdout, verdict)
	return err
}
