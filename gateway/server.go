package gateway

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/gateway/calls"
	"queues/gateway/sigv4"
)

// Options configure a [Server]. Door and Log are required, and Account and Region
// for a door that asks who calls.
type Options struct {
	// Door is the API that the port serves.
	Door Door
	// DoorChecksPages leaves it to the door which pages in browsers, and which names
	// in Host, it trusts. Otherwise the front refuses every page of another site, and
	// a Host that is none.
	DoorChecksPages bool
	Log             *slog.Logger
	// Audit takes the lines of changes to queues, which Log's level must not hide.
	// Nil for Log.
	Audit *slog.Logger
	// Calls remembers the requests. Nil to remember nothing.
	Calls *calls.Log
	// Signatures verifies who calls; the Holder of each of its keys is an
	// [*Identity]. Nil to believe what requests say.
	Signatures *sigv4.Verifier
	// Tokens finds who has sent a token, as "Authorization: Bearer TOKEN". Nil for a port
	// that takes none. Beside Signatures a token counts only after [Exchange.RequireToken].
	Tokens func(token string) (*Identity, error)
	// Sessions finds the owner of a session cookie, for requests without a token. Nil for a
	// port that takes none.
	Sessions func(session string) (*Identity, error)
	// Account (12 digits) and Region are the namespace of requests that name
	// none.
	Account, Region string
	// PublicURL is what URLs of this server begin with, whatever host the caller used:
	// scheme, host and port. Empty to go by the caller's Host.
	PublicURL string
	// Certificate lets the port speak TLS. Nil for plain HTTP.
	Certificate Certificate
	// RequireTLS refuses requests that a trusted proxy got in the clear, and all that
	// come in the clear themselves.
	RequireTLS bool
	// TrustedProxies are the addresses whose X-Forwarded-Proto, -Host and -For
	// are believed.
	TrustedProxies []netip.Prefix
	// AllowOrigins are the origins, such as "https://app.example.com", whose
	// web pages may use the server.
	AllowOrigins []string
	Limits       Limits
	// Drain makes the receives that wait return at once, empty, and all later
	// ones not wait. Shutdown calls it. Nil for nothing to drain.
	Drain func()
	// Busy reports that work with a body of so many bytes would be refused now
	// because too much waits; it must not block. Large bodies are then refused
	// unread. Nil for never.
	Busy func(bytes int64) bool
	// Nodes share the rate of each access key equally.
	Nodes engine.NodeCount
}

// Server is the front of one port. Make one with [New].
type Server struct {
	o       Options
	log     *slog.Logger
	audit   *slog.Logger
	summary *summary
	work    work
	limits  Limits
	origins map[string]bool
	memory  budget
	conns   *connections
	http    *http.Server
	// port is the listener's port as it stands in a URL, with its colon.
	port string

	draining atomic.Bool
	// portStays is true when the port outlives the server; see KeepPort.
	portStays atomic.Bool
	listener  atomic.Pointer[limitedListener]
	running   atomic.Int64
	// ended gets a value when the last running request ended while draining.
	ended chan struct{}
	// keyRates counts the requests of access keys, by their ids.
	keyRates engine.Limiter[string]
}

// New gives a server that listens nowhere yet.
func New(o Options) *Server {
	s := &Server{
		o:       o,
		log:     o.Log,
		audit:   cmp.Or(o.Audit, o.Log),
		summary: newSummary(o.Log),
		work:    work{began: time.Now()},
		limits:  o.Limits.orDefaults(),
		origins: make(map[string]bool, len(o.AllowOrigins)),
		ended:   make(chan struct{}, 1),
	}
	s.o.PublicURL = strings.TrimRight(o.PublicURL, "/")
	for _, origin := range o.AllowOrigins {
		s.origins[strings.ToLower(strings.TrimRight(origin, "/"))] = true
	}
	s.keyRates.Nodes = o.Nodes
	s.memory.limit = s.limits.MaxMemory
	s.conns = newConnections(s.limits)
	s.http = &http.Server{
		Handler: s,
		// A little more than what is refused in the protocol's own form.
		MaxHeaderBytes:               s.limits.MaxHeader + s.limits.MaxHeader/4,
		ReadHeaderTimeout:            s.limits.HeaderTimeout,
		IdleTimeout:                  s.limits.IdleTimeout,
		ConnContext:                  connContext,
		ConnState:                    noteState,
		ErrorLog:                     slog.NewLogLogger(s.log.Handler(), slog.LevelWarn),
		DisableGeneralOptionsHandler: true,
	}
	s.http.RegisterOnShutdown(s.conns.closeUnused)
	return s
}

// Serve answers requests on l until Shutdown or Close, and then returns nil. It
// closes l. It must be called once.
func (s *Server) Serve(l net.Listener) error {
	limited := &limitedListener{
		Listener: l, closed: make(chan struct{}), conns: s.conns, writeTimeout: s.limits.WriteTimeout,
		handshakeTimeout: s.limits.HeaderTimeout, noteFirst: s.noteFirst,
	}
	implied := 80
	if s.o.Certificate != nil {
		implied, limited.tls = 443, newTLSConfig(s.o.Certificate)
	}
	s.port = portSuffix(l, implied)
	s.listener.Store(limited)
	err := s.http.Serve(limited)
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// Draining reports whether the server has begun to stop.
func (s *Server) Draining() bool { return s.draining.Load() }

// Running is how many requests are under way, waiting receives included.
func (s *Server) Running() int64 { return s.running.Load() }

// Connections is how many connections are open.
func (s *Server) Connections() int64 { return s.conns.open.Load() }

// Reserved is how many bytes of Limits.MaxMemory are in use.
func (s *Server) Reserved() int64 { return s.memory.used.Load() }

// Shutdown stops the server: it refuses new requests with 503, ends the
// receives that wait with an empty answer and lets every other request finish.
// What has not finished when ctx ends, or within Limits.StopTimeout, is cut
// off, and an error returned. No request is running when it returns, unless it
// does not heed its context.
func (s *Server) Shutdown(ctx context.Context) error {
	s.draining.Store(true)
	if s.o.Drain != nil {
		s.o.Drain()
	}
	limited, cancel := context.WithTimeout(ctx, s.limits.StopTimeout)
	defer cancel()
	s.part(limited)
	err := s.http.Shutdown(limited)
	if err != nil {
		_ = s.http.Close() // ends the contexts of the requests still running
	}
	s.await(time.Second)
	s.summary.end()
	return err
}

// Close cuts everything off at once.
func (s *Server) Close() error {
	s.draining.Store(true)
	err := s.http.Close()
	s.await(time.Second)
	s.summary.end()
	return err
}

// await waits until no request is running, or for that long.
func (s *Server) await(atMost time.Duration) {
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	// Another may wait too, when a server is closed while it shuts down.
	defer s.tellEnded()
	for s.running.Load() > 0 {
		select {
		case <-s.ended:
		case <-timer.C:
			s.log.Warn("requests still running", slog.Int64("requests", s.running.Load()))
			return
		}
	}
}

// begin and end frame every request.
func (s *Server) begin() { s.running.Add(1) }

func (s *Server) end() {
	if s.running.Add(-1) == 0 && s.draining.Load() {
		s.tellEnded()
	}
}

// tellEnded wakes one who waits for the last request to end, now or later. Whoever
// is woken looks whether it has.
func (s *Server) tellEnded() {
	select {
	case s.ended <- struct{}{}:
	default:
	}
}
