package fault

import (
	"context"
	"slices"

	"queues/engine"
)

// Client lets the injector act on the request behind an API call. Its methods run on the request's
// goroutine.
type Client interface {
	// Injected reports a fault that has hit the call. After LostResponse the request must
	// go on, and then close its connection instead of responding.
	Injected(Kind)
	// Waiting is called with true before injected latency, and with false after it.
	Waiting(waits bool)
}

// Call is one API call.
type Call struct {
	Client Client
	// PartialSends is true if the API can report that a send has failed in part.
	PartialSends bool
	admitted     bool
	// topic is the topic that the call publishes to; zero for other calls.
	topic engine.QueueName
}

type callKey struct{}

// WithCall marks a context as belonging to an API call. Some faults affect only API calls, and not the
// server's own consumers.
func WithCall(ctx context.Context, c Call) context.Context {
	return context.WithValue(ctx, callKey{}, &c)
}

func callOf(ctx context.Context) *Call {
	c, _ := ctx.Value(callKey{}).(*Call)
	return c
}

// publishTarget returns the topic, action and client against which fault rules are matched for a publish
// as a whole, as opposed to its delivery to one queue.
func (c *Call) publishTarget() target {
	return target{
		queue:   c.topic,
		isTopic: true,
		topic:   c.topic.Name,
		action:  publish,
		client:  c.Client,
	}
}

// errorCodes has the kinds that a client sees as an error.
var errorCodes = map[Kind]engine.Code{
	Throttle:      engine.Throttled,
	InternalError: engine.Internal,
	Unavailable:   engine.Unavailable,
	StaleHandle:   engine.StaleReceipt,
	PartialBatch:  engine.Internal,
}

// Fails reports whether the fault makes a call or its entries return an error.
func (k Kind) Fails() bool {
	_, fails := errorCodes[k]
	return fails
}

func (k Kind) err() error {
	return &engine.Error{Code: errorCodes[k], Text: "injected fault: " + string(k)}
}

// Admit injects the faults that affect a whole API call, such as latency and throttling. It implements
// [engine.Options].Admit. If a call opens several queues, only the first queue counts.
func (in *Injector) Admit(ctx context.Context, a engine.Access) error {
	if !in.HasRules() {
		return nil
	}

	c := callOf(ctx)
	if c == nil || c.admitted || engine.SQSActions[a.Action] == "" {
		return nil
	}
	c.admitted = true

	t := target{queue: a.Name, action: engine.SQSActions[a.Action], client: c.Client}
	if a.Topic && a.Action == engine.ActionSend {
		c.topic = a.Name
		t = c.publishTarget()
	} else if a.Topic {
		t.isTopic = true
		t.topic = a.Name.Name
		t.action = manageTopic
	}

	if r := in.tryInject(Latency, t); r != nil {
		r.sleep(ctx, c.Client)
	}
	for _, kind := range []Kind{Throttle, InternalError, Unavailable} {
		if in.tryInject(kind, t) != nil {
			return kind.err()
		}
	}

	// Calls on messages lose their responses in the store, once they have had an effect.
	if !slices.Contains([]string{send, publish, receive, remove, change}, t.action) {
		in.tryInject(LostResponse, t)
	}
	return nil
}

// sleep waits for the rule's delay, or until the rule is removed or ctx is canceled. It uses real time, as
// client timeouts do, because the engine's clock may be frozen.
func (r *rule) sleep(ctx context.Context, c Client) {
	ctx, cancel := context.WithTimeout(ctx, r.delay)
	defer cancel()
	c.Waiting(true)
	defer c.Waiting(false)
	select {
	case <-ctx.Done():
	case <-r.removed:
	}
}
