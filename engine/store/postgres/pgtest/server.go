//go:build linux

package pgtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
)

// BinDirEnv is the environment variable that names the directory containing initdb, postgres and
// pg_basebackup.
const BinDirEnv = "QUEUES_TEST_POSTGRES_BIN"

// serverTimeout limits each wait for a server. It allows for a heavily loaded machine.
const serverTimeout = 2 * time.Minute

// ServerOptions describe a new server.
type ServerOptions struct {
	// Bin is the directory of the programs. The default comes from BinDirEnv.
	Bin string
	// Parent is where the server gets its directory. Every user must be able to
	// enter it. The default is the temporary directory.
	Parent string
	// Settings are lines for postgresql.conf, such as "fsync = off".
	Settings []string
}

// Server is a private PostgreSQL server that a test can stop, kill or reconfigure. It listens on loopback
// and trusts every user. The server stops and its directory is removed when this process exits, even after
// a crash. Only one goroutine at a time may start or stop it.
type Server struct {
	options ServerOptions
	home    *home
	port    int
	running *postmaster // nil while it is down
}

// NewServer makes an empty server and starts it.
func NewServer(ctx context.Context, o ServerOptions) (*Server, error) {
	if o.Bin = cmp.Or(o.Bin, os.Getenv(BinDirEnv)); o.Bin == "" {
		return nil, fmt.Errorf("set %s to the directory that contains initdb", BinDirEnv)
	}
	settings := slices.Concat([]string{
		"listen_addresses = '127.0.0.1'",
		"unix_socket_directories = ''",
		"dynamic_shared_memory_type = mmap", // a kill would leave the default in /dev/shm
		"wal_retrieve_retry_interval = 100ms",
	}, o.Settings)
	return makeServer(ctx, o, settings, "initdb", "--auth=trust", "--encoding=UTF8", "--locale=C")
}

// makeServer runs program, such as initdb, to initialize a new data directory, and starts a server on it.
func makeServer(ctx context.Context, o ServerOptions, settings []string, program string, args ...string) (_ *Server, err error) {
	s := &Server{options: o}
	if s.home, err = newHome(o.Parent); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()

	args = append(args, "--username=postgres", "--no-sync", "--pgdata="+s.Dir())
	if out, err := s.home.command(ctx, filepath.Join(o.Bin, program), args...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	// A copy does not inherit what Set has changed.
	if err := os.Truncate(filepath.Join(s.Dir(), "postgresql.auto.conf"), 0); err != nil {
		return nil, err
	}

	if s.port, err = freePort(ctx); err != nil {
		return nil, err
	}
	conf, err := os.OpenFile(filepath.Join(s.Dir(), "postgresql.conf"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintf(conf, "port = %d\n%s\n", s.port, strings.Join(settings, "\n"))
	if err := errors.Join(err, conf.Close()); err != nil {
		return nil, err
	}

	if err := s.Start(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// URLOf returns a superuser connection URL for the given host:port addresses. With several addresses,
// clients choose the server that accepts writes.
func URLOf(addresses ...string) string {
	url := "postgres://postgres@" + strings.Join(addresses, ",") + "/postgres?sslmode=disable"
	if len(addresses) > 1 {
		url += "&target_session_attrs=read-write"
	}
	return url
}

// Addr returns the server's host and port, which do not change across restarts.
func (s *Server) Addr() string { return fmt.Sprintf("127.0.0.1:%d", s.port) }

// URL returns the superuser's connection URL.
func (s *Server) URL() string { return URLOf(s.Addr()) }

// Dir returns the server's data directory.
func (s *Server) Dir() string { return filepath.Join(s.home.path, "data") }

// Log returns everything that the server has logged.
func (s *Server) Log() string { return s.home.log.String() }

// PID returns the postmaster's process ID, or 0 if the server is down.
func (s *Server) PID() int {
	if s.running == nil {
		return 0
	}
	return s.running.process.Pid
}

// Start starts a stopped or killed server, and waits until it accepts queries.
func (s *Server) Start(ctx context.Context) (err error) {
	if s.running != nil {
		return errors.New("the server runs already")
	}
	cmd := s.home.command(context.WithoutCancel(ctx), filepath.Join(s.options.Bin, "postgres"), "-D", s.Dir())
	cmd.Stderr = &s.home.log
	if s.running, err = startPostmaster(cmd); err != nil {
		return err
	}
	return s.Await(ctx, "select true")
}

// Stop shuts the server down cleanly, like "pg_ctl stop", and waits for it to exit.
func (s *Server) Stop() error {
	if s.running == nil {
		return nil
	}
	if err := s.running.process.Signal(syscall.SIGINT); err != nil {
		return errors.Join(err, s.Kill())
	}

	select {
	case <-s.running.ended:
		err := s.running.err
		s.running = nil
		return err
	case <-time.After(serverTimeout):
		return errors.Join(errors.New("the server does not stop"), s.Kill())
	}
}

// Kill sends SIGKILL to all the server's processes and waits for their end.
func (s *Server) Kill() error {
	if s.running == nil {
		return nil
	}
	s.running.kill()
	s.running = nil
	return freeSegment(s.Dir())
}

// Close kills the server and removes its directory. It may be called again.
func (s *Server) Close() error {
	killErr := s.Kill()
	return errors.Join(killErr, s.home.remove())
}

// Exec runs statements as the superuser, each in a transaction of its own.
func (s *Server) Exec(ctx context.Context, statements ...string) error {
	return s.connected(ctx, func(ctx context.Context, c *pgx.Conn) error {
		for _, sql := range statements {
			if _, err := c.Exec(ctx, sql); err != nil {
				return fmt.Errorf("%s: %w", sql, err)
			}
		}
		return nil
	})
}

// Set changes a setting and tells the server to load it.
func (s *Server) Set(ctx context.Context, name, value string) error {
	return s.Exec(ctx, fmt.Sprintf("alter system set %s = $value$%s$value$", name, value), "select pg_reload_conf()")
}

// Await waits until a query returns true.
func (s *Server) Await(ctx context.Context, query string) error {
	if s.running == nil {
		return errors.New("the server is down")
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()

	for {
		holds := false
		err := s.connected(ctx, func(ctx context.Context, c *pgx.Conn) error { return c.QueryRow(ctx, query).Scan(&holds) })
		if holds {
			return nil
		}

		select {
		case <-time.After(25 * time.Millisecond):
		case <-s.running.ended:
			return fmt.Errorf("the server has ended:\n%s", s.Log())
		case <-ctx.Done():
			return fmt.Errorf("waiting for %q: %w\n%s", query, errors.Join(ctx.Err(), err), s.Log())
		}
	}
}

func (s *Server) connected(ctx context.Context, fn func(context.Context, *pgx.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	// A store may have set timeouts on the role.
	c, err := pgx.Connect(ctx, s.URL()+"&statement_timeout=0&lock_timeout=0")
	if err != nil {
		return err
	}

	fnErr := fn(ctx, c)
	return errors.Join(fnErr, c.Close(ctx))
}
