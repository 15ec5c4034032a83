package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"
)

// adminStopTimeout limits how long the admin port may take to stop.
const adminStopTimeout = time.Second

// Run serves until ctx ends, Close is called or the store fails permanently. It then lets
// running requests finish and closes everything. Call it at most once. The error is nil
// if ctx ended it and everything finished in time.
func (s *Server) Run(ctx context.Context) error {
	s.engine.Start()
	noteStop := recordUptime(ctx, s.engine, s.log)
	stopRecording := s.credentials.recordUses(s.engine)
	stopFollowing := s.credentials.followSignOuts(ctx)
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
	s.printReadyLine()
	stopRunner := s.startRunner(ctx)
	if s.config.Started != nil {
		s.config.Started(s)
	}

	var err error
	select {
	case <-ctx.Done():
		s.log.LogAttrs(ctx, slog.LevelInfo, "stopping")
	case err = <-ended:
		running--
	case fatal := <-s.fatal:
		err = fmt.Errorf("the store has failed and nothing more can be stored in %s: acknowledged requests are safe; "+
			"fix the cause and start again: %w", s.dataLocation(), fatal)
	}
	stopRunner()
	stopRetrying()
	s.stopConsumers(consumersStopTimeout)
	stopped := s.gateway.Shutdown(context.WithoutCancel(ctx))
	if stopped != nil {
		stopped = fmt.Errorf("requests were cut off because they did not end in time: %w", stopped)
	}
	stopRecording()
	stopFollowing()
	noteStop()
	err = errors.Join(err, stopped, s.Close())
	for range running {
		err = errors.Join(err, <-ended)
	}
	return err
}

// Close aborts everything and releases the data folder. Repeated calls return the first
// call's error.
func (s *Server) Close() error { return s.close() }

// release closes in the reverse order of open.
func (s *Server) release() error {
	if s.bench != nil && s.bench.stopSkipping != nil {
		s.bench.stopSkipping()
	}
	s.stopConsumers(0)
	var errs []error
	if s.admin != nil {
		ctx, cancel := context.WithTimeout(context.Background(), adminStopTimeout)
		defer cancel()
		if s.admin.Shutdown(ctx) != nil {
			errs = append(errs, s.admin.Close())
		}
	}
	if s.functions != nil {
		errs = append(errs, s.functions.Close())
	}
	if s.gateway != nil {
		errs = append(errs, s.gateway.Close())
	}
	if s.forwarder != nil {
		s.forwarder.Close()
	}
	for _, l := range []net.Listener{s.adminListener, s.listener} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	if s.topics != nil {
		s.topics.Close()
	}
	if s.upstreams != nil {
		s.upstreams.Close()
		s.pusher.Close()
	}
	if s.handleKeys != nil {
		s.handleKeys.Stop()
	}
	if s.engine != nil {
		s.triage.Close()
		s.engine.Close()
	}
	if s.encrypted != nil {
		s.encrypted.Stop()
	}
	if s.store != nil {
		errs = append(errs, s.store.Close())
	}
	errs = append(errs, s.credentials.close(), s.auditOutput.close())
	if s.tempDir != "" {
		errs = append(errs, os.RemoveAll(s.tempDir))
	}
	s.output.close()
	return errors.Join(errs...)
}
