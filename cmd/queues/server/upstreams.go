package server

import (
	"context"
	"os"
	"slices"
	"strconv"
	"time"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/upstream"
	sqsclient "queues/gateway/upstream"
)

// newUpstreams creates the service that migrates queues from SQS. It pulls nothing until startConsumers
// runs.
func (s *Server) newUpstreams() *upstream.Service {
	options := upstream.Options{
		Connect:               sqsclient.Connector(s.pusher.UpstreamTransport, &s.awsProfiles),
		IsOperator:            s.credentials.isOperator,
		Log:                   s.log,
		Topics:                s.topics.DeliveringTo,
		HasConsumer:           s.hasConsumer,
		TopicDeadLetterQueues: s.topics.DeadLetterQueues,
		Home:                  s.Home(),
		StartsPaused:          func(ctx context.Context) (bool, error) { return consumer.IsRestored(ctx, s.engine) },
		Waits:                 upstreamWaits(),
		Memory:                gatewayMemory{s},
		Space:                 func() upstream.Space { return diskSpace(s.store.Status()) },
		MaxPullBytes:          int64(s.config.MaxPullBytes),
		Unprotected:           s.config.Insecure && s.credentials.keys == nil,
		MaxPolls:              thisMachine().upstreamPolls(),
	}
	if s.config.Dev {
		options.OnlyProxy = "it is for development, and may lose its data"
	}
	if s.config.TestBench {
		options.OnlyProxy = "it has a test bench, which can delete its data"
		options.Clock = engine.NewSystemClock()
	}

	return upstream.New(s.engine, options)
}

// hasConsumer implements [upstream.Options].HasConsumer.
func (s *Server) hasConsumer(queue engine.QueueName) bool {
	return slices.ContainsFunc(s.consumers.List(), func(c consumer.Status) bool { return c.Queue == queue })
}

// gatewayMemory is the budget of --max-request-memory. It looks the gateway up for each call, because the gateway is
// created after the upstreams.
type gatewayMemory struct{ server *Server }

func (m gatewayMemory) Reserve(bytes int64) bool {
	return m.server.gateway != nil && m.server.gateway.ReserveMemory(bytes)
}

func (m gatewayMemory) Force(bytes int64)   { m.server.gateway.ForceMemory(bytes) }
func (m gatewayMemory) Release(bytes int64) { m.server.gateway.ReleaseMemory(bytes) }

// openAccount loads the attached AWS account. It must run before anything can change a queue or a topic.
func (s *Server) openAccount(ctx context.Context) (err error) {
	options := attached.Options{
		Engine:     s.engine,
		Topics:     s.topics,
		SNS:        s.sns,
		Upstreams:  s.upstreams,
		Connect:    sqsclient.AccountConnector(s.pusher.UpstreamTransport, &s.awsProfiles),
		IsOperator: s.credentials.isOperator,
		Log:        s.log,
		Home:       s.Home(),
		Principals: s.credentials.principals,
		Accounts:   s.credentials.accounts,
		HasTLS:     s.config.TLSCert != "" || len(s.config.TrustedProxies) > 0,
	}
	switch {
	case s.config.Dev || s.config.TestBench:
		options.Forbidden = "it runs for development or tests"
	case s.config.Insecure:
		options.Forbidden = "it runs with --insecure"
	}

	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	s.account, err = attached.New(ctx, options)
	return err
}

// upstreamWaits returns the migration's timing settings. Tests shorten them by setting
// QUEUES_TEST_UPSTREAM_POLL to a poll duration in seconds.
func upstreamWaits() upstream.Waits {
	seconds, err := strconv.Atoi(os.Getenv("QUEUES_TEST_UPSTREAM_POLL"))
	if err != nil || seconds < 1 {
		return upstream.DefaultWaits
	}
	poll := time.Duration(seconds) * time.Second
	w := upstream.Waits{Poll: poll, Claim: poll + 3*time.Second, Arrival: poll, Settle: 3 * poll}
	w.Quiet = w.Poll + w.Claim + 10*time.Second // order depends on this margin, so it is the same as in production
	return w
}
