//go:build linux

package pgtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

// StandbyOptions describe a new standby.
type StandbyOptions struct {
	// Via is where the standby reaches its primary, such as a Proxy's address. The
	// default is the primary's own.
	Via string
	// Async lets the primary commit without waiting for the standby.
	Async bool
}

// NewStandby copies the server and starts the copy as its only standby. Unless o.Async is set, the standby
// has every acknowledged commit from the moment NewStandby returns.
func (s *Server) NewStandby(ctx context.Context, o StandbyOptions) (*Server, error) {
	// A disconnected standby must still find the WAL that it lacks.
	if err := s.Set(ctx, "wal_keep_size", "1GB"); err != nil {
		return nil, err
	}

	settings := []string{fmt.Sprintf("primary_conninfo = '%s'", URLOf(cmp.Or(o.Via, s.Addr())))}
	standby, err := s.backUp(ctx, settings, "--write-recovery-conf")
	if err != nil {
		return nil, err
	}

	if err := s.Await(ctx, "select true from pg_stat_replication where state = 'streaming'"); err != nil {
		return nil, errors.Join(err, standby.Close())
	}

	if !o.Async {
		if err := s.synchronize(ctx); err != nil {
			return nil, errors.Join(err, standby.Close())
		}
	}
	return standby, nil
}

// Copy starts an independent server from a backup of this one.
func (s *Server) Copy(ctx context.Context) (*Server, error) { return s.backUp(ctx, nil) }

func (s *Server) backUp(ctx context.Context, settings []string, args ...string) (*Server, error) {
	return makeServer(ctx, s.options, settings, "pg_basebackup", append(args, "--dbname="+s.URL(), "--checkpoint=fast", "--no-manifest")...)
}

// synchronize makes commits wait for the standby.
func (s *Server) synchronize(ctx context.Context) error {
	if err := s.Set(ctx, "synchronous_standby_names", "*"); err != nil {
		return err
	}
	if err := s.Await(ctx, "select true from pg_stat_replication where sync_state = 'sync'"); err != nil {
		return err
	}
	// Commits wait only once the checkpointer has seen the setting. One commit
	// that waits then takes all earlier ones to the standby.
	return s.Exec(ctx, "checkpoint", "select pg_logical_emit_message(true, 'pgtest', '')")
}

// Promote makes a standby the primary and waits until it accepts writes. Its commits are not replicated
// until NewStandby is called on it.
func (s *Server) Promote(ctx context.Context) error {
	if err := s.Exec(ctx, "select pg_promote(wait => false)"); err != nil {
		return err
	}
	return s.Await(ctx, "select not pg_is_in_recovery()")
}
