package dev

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"queues/cmd/queues/dev/image"
	"queues/cmd/queues/server"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/gateway"
	"queues/gateway/admin"
	"queues/gateway/awsapi"
)

// session is the state that a development server adds to its [server.Server].
type session struct {
	// Parts is zero until the server has opened.
	server.Parts
	config  *Config
	created time.Time
	source  *source

	// bench is nil unless [server.Config.TestBench] is set.
	bench *testBench
	// forwarder is nil without --forward and MiniStack.
	forwarder *awsapi.Forwarder
	// hooks and MiniStack are nil outside the development image.
	hooks     *image.Hooks
	miniStack *image.MiniStack
	// appliedFiles has the newest file for [Config.FunctionRunner], and is nil without a runner.
	appliedFiles chan *queuefile.File
}

func (s *session) serverHooks() server.Hooks {
	hooks := server.Hooks{
		WrapListener:     s.openExtraPorts,
		WrapStore:        s.wrapStore,
		Opened:           s.open,
		ConfigureGateway: s.configureGateway,
		ConfigureAdmin:   s.configureAdmin,
		Started:          s.start,
	}
	if s.config.TestBench {
		hooks.WrapAPI = s.injectFaults
		hooks.Notice = func() string { return s.bench.notice() }
	}
	if s.config.FunctionRunner != nil {
		s.appliedFiles = make(chan *queuefile.File, 1)
		hooks.ConfigApplied = s.announceFile
	}
	return hooks
}

func (s *session) wrapStore(store engine.Store, o *engine.Options) (_ engine.Store, err error) {
	if s.config.emulated.nameCooldown {
		o.NameCooldown = server.Cooldown
	}
	if s.config.emulated.purgeCooldown {
		o.PurgeCooldown = server.Cooldown
	}

	if !s.config.TestBench {
		return store, nil
	}
	if s.bench, err = newTestBench(s.config, o.Log); err != nil {
		return nil, err
	}
	o.Admit = s.bench.faults.Admit
	return s.bench.faults.Store(store), nil
}

func (s *session) open(parts server.Parts) error {
	s.Parts = parts
	if err := s.openImage(); err != nil {
		return err
	}
	s.openForwarder()

	if s.config.LogFormat == "json" && !s.config.NoBanner {
		s.logProject()
	}
	if slices.Contains(s.config.emulated.origins, "*") {
		s.Log.Warn("a protection is off", slog.String("address", s.Addr()),
			slog.String("risk", "every website that you visit can call this server: remove DISABLE_CORS_CHECKS, and list your origins in EXTRA_CORS_ALLOWED_ORIGINS"))
	}
	return nil
}

func (s *session) configureGateway(o *gateway.Options) {
	e := &s.config.emulated
	o.AllowOrigins = slices.Concat(o.AllowOrigins, e.origins)
	if e.optionalTLS {
		o.OptionalTLS = true
		o.Certificate = e.certificate()
	}
	if e.elasticMQPort != "" {
		o.API = routeByPort(e.elasticMQPort, s.NewAPI(awsapi.ElasticMQ), o.API)
	}
	if s.forwarder != nil {
		o.Forward = s.forwarder
	}

	if s.bench != nil {
		drain := o.Drain
		o.Drain = func() {
			s.bench.faults.RemoveWithin(engine.QueueName{}) // ends injected latency
			drain()
		}
	}
}

func (s *session) configureAdmin(o *admin.Options) {
	if s.bench != nil {
		o.Bench = s.testBenchAPI(o.Endpoint)
	}
	o.Starting = s.isStarting
	stuck := o.Stuck
	o.Stuck = func() error { return errors.Join(s.miniStackErr(), stuck()) }
	if s.config.emulated.elasticMQPort != "" && !s.config.hasAccessKeys() {
		o.ElasticMQStats = s.Services.Engine.OperatorStats
	}
}

func (s *session) start(ctx context.Context) (stop func()) {
	stopHooks := s.startHooks(ctx)
	stopRunner := s.startRunner(ctx)
	if s.config.Started != nil {
		s.config.Started(s.Server)
	}
	return func() {
		stopHooks()
		stopRunner()
	}
}
