// Package attachedtest provides an in-memory AWS account for tests of package attached.
package attachedtest

import (
	"context"
	"log/slog"
	"sync"
	"testing"

	"queues/compat"
	"queues/compat/attached"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

// Hook runs before a call, and again with isResponse after it. An error becomes the call's error.
type Hook func(call protocol.Call, isResponse bool) error

// AWS serves SQS and SNS from a second engine. It implements [attached.Client].
type AWS struct {
	// DataProtection maps the ARNs of topics to their data protection policies, as strings.
	DataProtection sync.Map

	caller compat.Caller
	sqs    *compat.Service
	sns    *topics.Service

	mu    sync.Mutex
	hook  Hook
	calls []protocol.Call
}

// New returns an account without resources in a namespace of the engine.
func New(t testing.TB, e *engine.Engine, space engine.Namespace) *AWS {
	return &AWS{
		// Accepting any policy action lets tests show that the server never rejects a policy that AWS has.
		caller: compat.Caller{Account: space.Account, Region: space.Region, BaseURL: "https://sqs.example.com", AnyPolicyAction: true},
		sqs:    compat.New(e),
		sns:    topics.New(NewTopics(t, e), topics.Options{Lenient: true}),
	}
}

// NewTopics returns a topic service that accepts every subscriber and delivers only to queues.
func NewTopics(t testing.TB, e *engine.Engine) *topic.Service {
	log := slog.New(slog.DiscardHandler)
	consumers := consumer.New(e, consumer.Options{Log: log})
	s := topic.New(e, topic.Options{
		Consumers:  consumers,
		Pusher:     anyURL{},
		Log:        log,
		Unsigned:   true,
		IsOperator: func(context.Context, engine.Principal) bool { return true },
	})
	t.Cleanup(func() {
		s.Close()
		consumers.Stop(t.Context())
	})
	return s
}

type anyURL struct{ topic.Pusher }

func (anyURL) CheckSubscriber(string, bool) error { return nil }

// OtherAccount returns another account in the same region, which can share topics and queues with a.
func (a *AWS) OtherAccount(id string) *AWS {
	other := &AWS{caller: a.caller, sqs: a.sqs, sns: a.sns}
	other.caller.Account = id
	return other
}

// Connect is an [attached.Connect].
func (a *AWS) Connect(upstream.AccountAddress) (attached.Client, error) { return a, nil }

// SQSEndpoint implements [attached.Client].
func (a *AWS) SQSEndpoint() string { return a.caller.BaseURL }

// AccountID implements [attached.Client].
func (a *AWS) AccountID(context.Context) (string, error) { return a.caller.Account, nil }

// SetHook replaces the hook. Nil removes it.
func (a *AWS) SetHook(h Hook) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.hook = h
}

// TakeCalls returns the calls that [AWS.Do] has received since the last TakeCalls.
func (a *AWS) TakeCalls() []protocol.Call {
	a.mu.Lock()
	defer a.mu.Unlock()
	calls := a.calls
	a.calls = nil
	return calls
}

// Do implements [attached.Client].
func (a *AWS) Do(ctx context.Context, service *protocol.Service, call protocol.Call, _ string) (any, error) {
	a.mu.Lock()
	a.calls = append(a.calls, call)
	hook := a.hook
	a.mu.Unlock()

	if hook == nil {
		return a.Direct(ctx, service, call)
	}

	if err := hook(call, false); err != nil {
		return nil, err
	}
	output, err := a.Direct(ctx, service, call)
	if err := hook(call, true); err != nil {
		return nil, err
	}
	return output, err
}

// Direct makes a call that bypasses the server under test, as Terraform would.
func (a *AWS) Direct(ctx context.Context, service *protocol.Service, call protocol.Call) (any, error) {
	var result compat.Result
	var err *protocol.Error
	if in, ok := call.Input.(*sns.GetDataProtectionPolicyInput); ok {
		policy, _ := a.DataProtection.Load(*in.ResourceARN)
		text, _ := policy.(string)
		return &sns.GetDataProtectionPolicyOutput{DataProtectionPolicy: &text}, nil
	}

	if service == sns.Service {
		result, err = a.sns.Do(ctx, topics.Caller{Caller: a.caller}, call)
	} else {
		result, err = a.sqs.Do(ctx, a.caller, call)
	}
	if err != nil {
		return nil, err.Kind.New(err.Message) // a cause does not cross the network
	}
	return result.Output, nil
}
