package cli

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/consumer/subscription"
	"queues/gateway/admin/relay"
	"queues/gateway/push"
)

// dialInterval is how often "queues run --url" tries the port of an endpoint that is down.
const dialInterval = 200 * time.Millisecond

// urlFlags are the flags of "queues run" that apply only with --url.
type urlFlags struct {
	Format        string   `enum:"queues,lambda,sqsd" default:"queues" placeholder:"FORMAT" help:"Request format: queues, lambda or sqsd (default: ${default})."`
	SigningSecret string   `env:"QUEUES_SIGNING_SECRET" placeholder:"SECRET" help:"Secret for signing requests (default: a new secret, which is printed)."`
	Header        []string `short:"H" sep:"none" placeholder:"NAME:VALUE" help:"Header to add to each request. Can be repeated."`
}

// postToURL delivers the queue's messages to the endpoint of --url.
func (c *runCommand) postToURL(ctx context.Context, s *session) error {
	pusher := push.New(push.Options{})
	defer pusher.Close()

	sub, err := c.subscription(pusher)
	if err != nil {
		return err
	}

	u, err := url.Parse(sub.Endpoint)
	if err != nil {
		return err
	}
	u.RawQuery = "" // it may hold a secret

	f := &deliveryLog{s: s, bodies: c.Bodies}
	w, err := s.startWorker(ctx, f, &c.workerFlags, relay.Join{
		Name:           c.Name,
		Format:         c.Format,
		Target:         u.String(),
		MaxConcurrency: c.MaxConcurrency,
		Options:        c.options(c.RetryDelay),
	})
	if err != nil {
		return unlessStopped(ctx, err)
	}

	w.printIntro(ctx, "posting to "+u.String())
	if c.SigningSecret == "" {
		f.say(terminal.Dim, "Signing with %s (use --signing-secret for a fixed secret).", sub.Secrets[0].Value)
	}

	e := &endpoint{target: pusher.Target(sub), address: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), u.Scheme)), worker: w}
	return w.run(ctx, slices.Repeat([]consumer.Target{e}, max(c.MaxConcurrency, 1)))
}

// subscription builds a subscription from the flags.
func (c *runCommand) subscription(p *push.Pusher) (sub subscription.Subscription, err error) {
	sub = subscription.Default()
	sub.BatchSize = 1 // valid in every format; the server makes the batches
	sub.Slug = "qsb_listen000000"
	sub.Endpoint = c.URL
	sub.Format = subscription.Format(c.Format)
	sub.Trusted = true

	if !strings.Contains(c.URL, "://") {
		sub.Endpoint = "http://" + c.URL
	}
	if err := p.CheckEndpoint(sub.Endpoint, sub.Trusted); err != nil {
		return sub, usage("--url: %w", err)
	}

	sub.Secrets = []subscription.Secret{{Value: cmp.Or(c.SigningSecret, subscription.NewSecret().Value)}}
	if sub.Headers, err = headersOf(c.Header); err != nil {
		return sub, err
	}
	if e, wrong := errors.AsType[*engine.Error](sub.Validate()); wrong {
		return sub, usage("%s", e.Text)
	}
	return sub, nil
}

// headersOf parses the NAME:VALUE arguments of --header. It returns nil if there are none.
func headersOf(flags []string) (headers map[string]string, err error) {
	for _, flag := range flags {
		name, value, ok := strings.Cut(flag, ":")
		if !ok || name == "" || strings.Contains(name, " ") {
			return nil, usage("--header must have the form NAME:VALUE")
		}

		if headers == nil {
			headers = map[string]string{}
		}
		headers[name] = strings.TrimSpace(value)
	}
	return headers, nil
}

// endpoint is an HTTP target that requests no batches while its port is closed. A developer's server
// restarts often, and failed deliveries would make it wait for the next probe.
type endpoint struct {
	target  consumer.Target
	address string
	worker  *worker
	// up is false before the first connection and after a delivery that could not connect. warned is
	// true once the current outage has been reported.
	up     atomic.Bool
	warned atomic.Bool
}

// Reserve waits until the endpoint accepts connections, and then reserves a delivery slot.
func (e *endpoint) Reserve(ctx context.Context) (consumer.Slot, error) {
	for !e.up.Load() {
		conn, err := (&net.Dialer{Timeout: adminclient.ConnectTimeout}).DialContext(ctx, "tcp", e.address)
		switch {
		case err == nil:
			_ = conn.Close() // nothing was written
			e.up.Store(true)
			if e.warned.Swap(false) {
				e.worker.problem.Store("")
				e.worker.log.say(terminal.Plain, "%s is reachable.", e.address)
			}
			continue
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case !e.warned.Swap(true):
			e.worker.problem.Store(`"queues run" cannot connect to ` + e.address + ", so it receives no messages. Start the endpoint.")
			e.worker.log.say(terminal.Warn, "No messages are received until %s is reachable: %v.", e.address, cmp.Or(errors.Unwrap(err), err))
		}
		sleep(ctx, dialInterval)
	}

	slot, err := e.target.Reserve(ctx)
	if err != nil {
		return nil, err
	}
	return endpointSlot{slot, e}, nil
}

type endpointSlot struct {
	consumer.Slot
	endpoint *endpoint
}

func (s endpointSlot) Deliver(ctx context.Context, b consumer.Batch) consumer.Result {
	r := s.Slot.Deliver(ctx, b)
	s.endpoint.up.Store(r.Kind != consumer.Unreached)
	return r
}
