package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"queues/cmd/queues/internal/teststate"
	"queues/compat"
	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/handlekey"
	"queues/engine/auth/keyring"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/engine/monitor"
	"queues/engine/store/encryption"
	"queues/engine/testbench/fault"
	"queues/engine/testbench/history"
	"queues/engine/triage"
	"queues/gateway"
	"queues/gateway/admin"
	"queues/gateway/admin/console"
	"queues/gateway/admin/metrics"
	"queues/gateway/awsapi"
	"queues/gateway/certificate"
	"queues/gateway/lambda"
	"queues/gateway/push"
	"queues/gateway/requestlog"
	"queues/gateway/rest"
)

// adminStop bounds how long the admin port may take to stop.
const adminStop = time.Second

// App is one server. Make one with [New], run it once, close it.
type App struct {
	config Config
	output *logWriter
	log    *slog.Logger
	// temporary is the data folder to remove at the end, or empty if there is none.
	temporary  string
	store      store
	encrypted  *encryption.Store
	engine     *engine.Engine
	survey     *monitor.Survey
	keys       *keyring.Keyring
	triage     *triage.Service
	authorizer *auth.Authorizer
	// consumers runs subscriptions and functions.
	consumers     *consumer.Registry
	subscriptions *subscription.Service
	pusher        *push.Pusher
	functions     *lambda.Functions
	// encryptionKeys is nil without --encryption-keys.
	encryptionKeys *encryption.Keys
	// handleKeys is nil without access keys and encryption keys.
	handleKeys *handlekey.Service
	// history and testState are nil without the test bench.
	history   *history.Store
	testState *teststate.State
	// follower is nil without --queues.
	follower *reconcile.Follower
	// faults is nil without the test bench.
	faults *fault.Injector
	// nodes counts the servers that share the store; nil for the embedded one.
	nodes engine.NodeCount
	// calls and commits are nil without an admin port, where nobody could read them.
	calls   *requestlog.Log
	commits *metrics.Commits
	// certificate is nil when the ports speak plain HTTP.
	certificate   *certificate.Pair
	gateway       *gateway.Server
	admin         *gateway.Server
	listener      net.Listener
	adminListener net.Listener
	// adminMoved is true if the admin port fell back to a free port.
	adminMoved bool
	// firstTime is true when "queues dev" found no earlier data.
	firstTime bool
	created   time.Time
	// fatal receives the store's unrecoverable error.
	fatal chan error
	close func() error
	// stopSkipping is nil without --skip-time.
	stopSkipping func()
}

// New opens the data and the ports. Nothing is served before [App.Run]. Its
// errors say what to do; those of the store are [engine.Error].
func New(c Config) (*App, error) { return newUntil(context.Background(), c) }

// newUntil is New, and stops waiting for a database when ctx ends.
func newUntil(ctx context.Context, c Config) (*App, error) {
	if err := c.adoptFiles(); err != nil {
		return nil, err
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	c = c.withDefaults()
	a := &App{config: c, output: writerOf(c.Output), fatal: make(chan error, 1), firstTime: c.isFirstTime(), created: time.Now()}
	a.output.setFormat(c)
	a.log = newLog(c, a.output)
	a.config.fit(here(), a.log)
	a.close = sync.OnceValue(a.release)
	if err := a.open(ctx); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

// open opens all components in order. After a failure, Close releases the opened ones.
func (a *App) open(ctx context.Context) error {
	c := &a.config
	functions, err := c.checkQueuesFile()
	if err != nil {
		return err
	}
	if err := errors.Join(a.openKeys(), a.openEncryptionKeys()); err != nil {
		return err
	}
	if err := a.openPorts(); err != nil {
		return err
	}
	if err := a.openCertificate(); err != nil {
		return err
	}
	proxies, err := c.trustedProxies()
	if err != nil {
		return err
	}
	wakeups, err := a.openStore(ctx)
	if err != nil {
		return err
	}
	rules := engine.Options{Clock: c.Clock, Log: a.log, Wakeups: wakeups, MaxParked: c.MaxWaiting, MaxQueues: c.MaxQueues}
	rules.Audit = newAudit(*c, auditWriter{a.output})
	if err := a.openEncryption(ctx, &rules); err != nil {
		return err
	}
	rules.InFlightLimit, rules.Nodes = c.InFlightLimit, a.nodes
	if a.authorizer != nil {
		rules.Authorizer = a.authorizer
	}
	if err := a.openFaults(&rules); err != nil {
		return err
	}
	rules.QueueRates = engine.QueueRates{Standard: c.StandardRate, FIFO: c.FIFORate}
	rules.MaxBytes = engine.ByteLimits{Queue: int64(c.MaxQueueBytes), Account: int64(c.MaxAccountBytes)}
	// Escaped, a text can take seven times its size in the budget.
	rules.MaxWhole = int64(min(c.MaxBody, c.MaxMemory/8))
	if c.Cooldowns != off {
		rules.NameCooldown, rules.PurgeCooldown = cooldown, cooldown
	}
	a.engine = engine.New(a.benchStore(), rules)
	a.triage = triage.New(a.engine, a.log)
	if err := a.openHandleKeys(ctx, wakeups); err != nil {
		return err
	}
	if err := a.openConsumers(functions); err != nil {
		return err
	}
	if err := a.openTestState(ctx, wakeups); err != nil {
		return fmt.Errorf("--snapshot: %w", err)
	}
	if err := a.followQueuesFile(ctx); err != nil {
		return err
	}
	if c.Admin != off {
		a.calls = requestlog.New(c.Clock)
	}
	a.gateway = gateway.New(gateway.Options{
		API: a.skipTime(a.apiDoor()), Log: a.log, Audit: newAudit(*c, auditWriter{a.output}), Account: c.Account, Region: c.Region,
		Signatures: a.signatures(), PublicURL: c.PublicURL, TrustedProxies: proxies, AllowOrigins: c.AllowOrigin, Drain: a.drain, Busy: a.store.Busy,
		Certificate: a.shown(), RequireTLS: c.RequireTLS, Calls: a.calls, Nodes: a.nodes, Tokens: a.tokens(),
		Limits: gateway.Limits{MaxBody: int64(c.MaxBody), MaxMemory: int64(c.MaxMemory), MaxConnections: c.MaxConnections},
	})
	if c.PortsStay {
		a.gateway.KeepPort()
	}
	if c.Admin != off {
		a.survey = monitor.New(a.engine, a.calls, a.subscriptions.Consumers, a.log)
		a.survey.Keys = a.encrypted
		a.admin = admin.New(admin.Options{
			Health: a.engine.Health, Draining: a.gateway.Draining, Counts: a.counts, Backup: a.backup, Hosts: c.adminHosts(), Endpoint: a.endpoint, Log: a.log,
			Stuck: a.gateway.Stuck, Tokens: a.tokens(), Sessions: a.sessions(), MayOperate: a.mayOperate, Policy: a.policyOf,
			API: a.adminAPI(), Bench: a.testBench(), Audit: newAudit(*c, auditWriter{a.output}), Connections: here().adminConnections(),
			Console: console.New(), IsConsole: console.Owns, Metrics: a.metrics(), Store: a.store.Status,
			Certificate: a.shown(), RequireTLS: c.RequireTLS, TrustedProxies: proxies,
		})
	}
	return nil
}

// apiDoor routes requests on the API port. SQS calls may use any path. So the Queues
// API gets a request on its own paths only if it has a token or is not an SQS call.
func (a *App) apiDoor() gateway.API {
	service := compat.New(a.engine)
	o := awsapi.Options{Service: service, Like: a.config.Like, Account: a.config.Account, Region: a.config.Region, HealthURL: a.health, Keys: a.keys != nil}
	if a.config.Dev || o.Keys {
		o.Lister = service
	}
	aws := awsapi.Router{SQS: a.faulty(awsapi.NewSQS(o), true), Probes: a.probes()}
	native := a.faulty(a.restAPI(), false)
	return gateway.Choice(func(x *gateway.Exchange) gateway.API {
		if rest.Keeps(x.Request.URL.Path) && (rest.HasToken(x) || rest.Streams(x.Request) || !awsapi.Owns(x)) {
			return native
		}
		return aws.Choose(x)
	})
}

// openPorts binds the ports before the store opens. A port conflict then leaves no
// folder behind, and early clients wait instead of being refused.
func (a *App) openPorts() (err error) {
	c := &a.config
	if a.listener, err = listen("--listen", c.Listen, c.Listener); err != nil || c.Admin == off {
		return err
	}
	a.adminListener, err = listen("--admin", c.Admin, c.AdminListener)
	if c.AnyAdmin && errors.Is(err, syscall.EADDRINUSE) {
		a.adminMoved = true
		a.adminListener, err = listen("--admin", "127.0.0.1:0", nil)
	}
	return err
}

// counts returns the counts of the API port.
func (a *App) counts() admin.Counts {
	return admin.Counts{Connections: a.gateway.Connections(), Requests: a.gateway.Running(), ReservedBytes: a.gateway.Reserved()}
}

// adminHosts returns the names of the admin port beside localhost and addresses.
func (c *Config) adminHosts() []string {
	host, _, err := net.SplitHostPort(c.Admin)
	if err != nil {
		return c.AdminHost
	}
	return append([]string{host}, c.AdminHost...)
}

// listen opens a port, unless the listener is given.
func listen(flag, address string, given net.Listener) (net.Listener, error) {
	if given != nil {
		return &onceListener{Listener: given}, nil
	}
	l, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", address)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("%s: the address %s is in use, by another process or by connections that are just ending: "+
			"choose another port, such as %s 127.0.0.1:0 for any free port: %w", flag, address, flag, err)
	case errors.Is(err, syscall.EACCES):
		return nil, fmt.Errorf("%s: %s is not allowed for this user: choose a port of 1024 or higher: %w", flag, address, err)
	case err != nil:
		return nil, fmt.Errorf("%s: cannot listen on %s: choose an address of this machine: %w", flag, address, err)
	}
	return &onceListener{Listener: l}, nil
}

// onceListener makes Close idempotent, because several components call it during
// shutdown.
type onceListener struct {
	net.Listener
	once sync.Once
	err  error
}

func (l *onceListener) Close() error {
	l.once.Do(func() { l.err = l.Listener.Close() })
	return l.err
}

// Addr returns the bound address of the SQS API.
func (a *App) Addr() string { return a.listener.Addr().String() }

// Home is the namespace of requests that name none.
func (a *App) Home() engine.Namespace {
	return engine.Namespace{Account: a.config.Account, Region: a.config.Region}
}

// AdminAddr returns the address of the admin port; empty when it is off.
func (a *App) AdminAddr() string {
	if a.adminListener == nil {
		return ""
	}
	return a.adminListener.Addr().String()
}

// Run serves until ctx ends, Close is called or the store fails for good, then lets the
// requests in progress finish and closes everything. It must be called at most once.
// The error is nil when ctx ended it and everything finished in time.
func (a *App) Run(ctx context.Context) error {
	a.engine.Start()
	a.triage.Start()
	giveUpStart := a.startConsumers(ctx)
	ended := make(chan error, 2)
	running := 1
	go func() { ended <- a.gateway.Serve(a.listener) }()
	if a.admin != nil {
		running++
		go func() { ended <- a.admin.Serve(a.adminListener) }()
	}
	a.warnOfOpen()
	a.announce()
	a.output.flush()
	a.sayReady()

	var err error
	select {
	case <-ctx.Done():
		a.log.LogAttrs(ctx, slog.LevelInfo, "stopping")
	case err = <-ended:
		running--
	case fatal := <-a.fatal:
		err = fmt.Errorf("the store has failed and nothing more can be stored in %s: acknowledged requests are safe; "+
			"fix the cause and start again: %w", a.place(), fatal)
	}
	giveUpStart()
	a.stopConsumers(consumersStop)
	stopped := a.gateway.Shutdown(context.WithoutCancel(ctx))
	if stopped != nil {
		stopped = fmt.Errorf("requests were cut off because they did not end in time: %w", stopped)
	}
	err = errors.Join(err, stopped, a.Close())
	for range running {
		err = errors.Join(err, <-ended)
	}
	return err
}

// Close aborts everything and releases the data folder. Repeated calls return the first
// call's error.
func (a *App) Close() error { return a.close() }

// release closes in the reverse order of open.
func (a *App) release() error {
	if a.stopSkipping != nil {
		a.stopSkipping()
	}
	a.stopConsumers(0)
	var errs []error
	if a.admin != nil {
		ctx, cancel := context.WithTimeout(context.Background(), adminStop)
		defer cancel()
		if a.admin.Shutdown(ctx) != nil {
			errs = append(errs, a.admin.Close())
		}
	}
	if a.functions != nil {
		errs = append(errs, a.functions.Close())
	}
	if a.gateway != nil {
		errs = append(errs, a.gateway.Close())
	}
	for _, l := range []net.Listener{a.adminListener, a.listener} {
		if l != nil {
			errs = append(errs, l.Close())
		}
	}
	if a.handleKeys != nil {
		a.handleKeys.Stop()
	}
	if a.engine != nil {
		a.triage.Close()
		a.engine.Close()
	}
	if a.encrypted != nil {
		a.encrypted.Stop()
	}
	if a.store != nil {
		errs = append(errs, a.store.Close())
	}
	errs = append(errs, a.closeSecrets())
	if a.temporary != "" {
		errs = append(errs, os.RemoveAll(a.temporary))
	}
	a.output.close()
	return errors.Join(errs...)
}
