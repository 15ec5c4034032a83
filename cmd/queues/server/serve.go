package server

import (
	"context"
	"errors"

	"queues/cmd/queues/internal/activation"
)

// Serve runs a server as the whole process until ctx ends. It takes inherited ports,
// tunes the Go runtime, reloads its files on SIGHUP and restarts in place on SIGUSR2.
func Serve(ctx context.Context, c Config) error {
	ports, err := activation.Receive()
	if err := errors.Join(err, c.take(ports)); err != nil {
		return err
	}
	Tune(c.MaxMemory)
	a, err := newUntil(ctx, c)
	if err != nil {
		return err
	}
	defer a.reloadOnHangup()()
	return a.runUntilReplaced(ctx)
}
