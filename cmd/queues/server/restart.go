//go:build unix

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"queues/cmd/queues/internal/activation"
)

// runUntilReplaced is like Run, but execs the new binary on SIGUSR2.
func (s *Server) runUntilReplaced(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, syscall.SIGUSR2)
	prepared := make(chan *activation.Successor, 1)
	go func() {
		prepared <- s.awaitSuccessor(running, asked)
		stop()
	}()
	err := s.Run(running)
	stop()
	next := <-prepared
	switch {
	case next == nil:
		return err
	case ctx.Err() != nil: // a stop overrides the restart
		return errors.Join(err, next.Close())
	case err != nil:
		for line := range strings.SplitSeq(err.Error(), "\n") {
			_, _ = fmt.Fprintln(s.output, "queues:", line) // the log writer never fails
		}
	}
	// A signal would kill the new program before it installs its handlers.
	signal.Ignore(syscall.SIGUSR2)
	if ReloadsOnSIGHUP() {
		signal.Ignore(syscall.SIGHUP)
	}
	s.output.close()
	next.Stay = s.config.PortsStay
	return next.Start()
}

// awaitSuccessor waits for a restart request whose dry run succeeds. It returns nil if
// the server stops first.
func (s *Server) awaitSuccessor(ctx context.Context, asked <-chan os.Signal) *activation.Successor {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-asked:
		}
		next, err := activation.Prepare(ctx, "--dry-run", sockets(s.listener, s.adminListener), sockets(s.functionListeners()...))
		if err == nil {
			s.log.LogAttrs(ctx, slog.LevelInfo, "restarting: new clients wait until the new program serves")
			s.gateway.KeepPort()
			return next
		}
		s.log.LogAttrs(ctx, slog.LevelError, "the restart failed, so the server keeps running unchanged", slog.Any("error", err))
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
