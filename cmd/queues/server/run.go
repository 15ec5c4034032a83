package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"
)

// adminStopTimeout limits how long the admin port may take to stop.
const adminStopTimeout = time.Second

// Run serves until ctx is done, Close is called or the store fails permanently. It then lets
// running requests finish and closes everything. Call it at most once. The error is nil
// if ctx ended it and everything finished in time.
func (s *Server) Run(ctx context.Context) error {
	s.engine.Start()
	recordStop := recordUptime(ctx, s.engine, s.log)
	stopRecordingKeyUses := s.credentials.recordUses(s.engine)
	stopFollowingSignOuts := s.credentials.followSignOuts(ctx, s.engine)
	s.triage.Start()
	stopRetrying := s.startConsumers(ctx)

	ended := make(chan error, 2)
	running := 1
	go func() { ended <- s.gateway.Serve(s.listener) }()
	if s.admin != nil {
		running++
		go func() { ended <- s.admin.Serve(s.adminListener) }()
	}

	s.warnIfExposed()
	s.printBanner()
	s.output.flush()

	stopBackups := s.startBackups(ctx)
	stopHook := func() {}
	if s.config.Hooks.Started != nil {
		stopHook = s.config.Hooks.Started(ctx)
	}

	var err error
	select {
	case <-ctx.Done():
		s.log.LogAttrs(ctx, slog.LevelInfo, "stopping")
		s.upstreams.Drain() // first, because its last messages need consumers, and their deletes need the port
	case err = <-ended:
		running--
	case fatal := <-s.fatal:
		err = fmt.Errorf("the store has failed and nothing more can be stored in %s: acknowledged requests are safe; "+
			"fix the cause and start again: %w", s.dataLocation(), fatal)
	}

	stopHook()
	stopRetrying()
	s.stopConsumers(consumersStopTimeout)
	shutdownErr := s.gateway.Shutdown(context.WithoutCancel(ctx))
	if shutdownErr != nil {
		shutdownErr = fmt.Errorf("requests were aborted because they did not finish before the shutdown timeout: %w", shutdownErr)
	}

	stopRecordingKeyUses()
	stopFollowingSignOuts()
	stopBackups()
	recordStop()

	closeErr := s.Close()
	err = errors.Join(err, shutdownErr, closeErr)
	for range running {
		err = errors.Join(err, <-ended)
	}
	return err
}

// Close aborts everything and releases the data directory. Repeated calls return the first
// call's error.
func (s *Server) Close() error { return s.close() }

// onClose registers a function for Close. Like deferred calls, the functions run in reverse order,
// so each part closes before the parts that it depends on. Call it only while the server opens.
func (s *Server) onClose(closer func() error) { s.closers = append(s.closers, closer) }

// stopOnClose registers stop to be called by [Server.Close], in reverse order of registration.
func (s *Server) stopOnClose(stop func()) {
	s.onClose(func() error {
		stop()
		return nil
	})
}

// release closes all parts that were opened.
func (s *Server) release() error {
	// Consumers stop first, so that closing the ports does not count as failed deliveries.
	s.stopConsumers(0)
	var errs []error
	for _, closer := range slices.Backward(s.closers) {
		errs = append(errs, closer())
	}
	return errors.Join(errs...)
}

// closeAdmin gives the admin port's requests a moment to finish, and then aborts them.
func (s *Server) closeAdmin() error {
	ctx, cancel := context.WithTimeout(context.Background(), adminStopTimeout)
	defer cancel()
	if s.admin.Shutdown(ctx) != nil {
		return s.admin.Close()
	}
	return nil
}
