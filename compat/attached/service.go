// Package attached migrates a whole AWS account. While the account is attached, AWS owns the
// configuration of its queues and topics, and their stages decide only where messages go.
//
// The package imports that configuration, and wraps the SQS and SNS APIs. A call that changes
// something takes three steps:
//
//  1. It runs locally. The engine authorizes and validates it, and returns [engine.ErrAttached]
//     instead of committing.
//  2. It is forwarded to AWS.
//  3. It runs locally again, with [engine.Mirroring].
//
// Other APIs do not use the wrappers, so they stop at the first step. The reasons are in
// engine/upstream/DESIGN.md.
package attached

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
)

// Options configure a [Service]. All but Forbidden, Principals, Accounts and HasTLS are required.
type Options struct {
	Engine    *engine.Engine
	Topics    *topic.Service
	SNS       *topics.Service
	Upstreams *upstream.Service
	Connect   Connect
	// IsOperator reports whether a principal has queue:Operate.
	IsOperator func(context.Context, engine.Principal) bool
	Log        *slog.Logger
	// Home is the account and region that [Service.Attach] attaches.
	Home engine.Namespace
	// Forbidden says why this server must not use an attached account, such as "it runs with
	// --insecure". It is empty if the server may.
	Forbidden string
	// Principals and Accounts return the current content of the keys file, for [Service.Check].
	Principals func() []*keyring.Principal
	Accounts   func() policy.Accounts
	// HasTLS is true if requests can arrive over TLS, directly or through a trusted proxy.
	HasTLS bool
}

// Service manages the attached account on one node. It is safe for concurrent use.
type Service struct {
	options    Options
	engine     *engine.Engine
	sqs        *compat.Service
	attachment *upstream.Attachment

	// importing is held for reading during each write of a sync, so that a detach can wait for it.
	importing sync.RWMutex
	// lastScan is the latest result of [connection.missedSubscriptions], or nil.
	lastScan atomic.Pointer[subscriptionScan]

	mu            sync.Mutex
	client        Client
	clientAddress upstream.AccountAddress
	// verified is when STS last confirmed the account of the client's credentials, or zero.
	verified time.Time
}

// server is the principal of the sync, to which no policy applies.
var server = engine.Principal{Identity: auth.Server{}}

// New returns the service that keeps local queues and topics in sync with the attached AWS account. It
// loads the account from the store, and registers the service to route the publishes of o.Topics. It must
// be called before [upstream.Service.Start], which starts the periodic sync.
func New(ctx context.Context, o Options) (*Service, error) {
	s := &Service{
		options:    o,
		engine:     o.Engine,
		sqs:        compat.New(o.Engine),
		attachment: o.Upstreams.Attachment(),
	}
	if o.Forbidden == "" {
		s.attachment.Sync = s.syncInBackground
	}
	o.Topics.SetUpstream(publishRouter{s})
	_, err := s.attachment.Load(ctx)
	return s, err
}

// unusable returns the reason why the server must not call the AWS account a, for example because the
// account is paused or being detached. It returns "" if calls are allowed.
func (s *Service) unusable(a upstream.Account) string {
	switch {
	case !a.Exists():
		return "no AWS account is attached"
	case a.Unreadable:
		return `the record of the attached AWS account is corrupt or from a newer version: upgrade the server, or run "queues migrate detach --force"`
	case s.options.Forbidden != "":
		return "this server does not call the attached AWS account, because " + s.options.Forbidden
	case a.Paused:
		return `the attached AWS account is paused because the data was copied or restored. If this server replaces the original, run "queues migrate resume"`
	case a.Detaching:
		return `the AWS account is being detached. If that was interrupted, run "queues migrate detach" again`
	}
	return ""
}

// connect returns a connection to the attached account, or UpstreamFailed if it must not be called.
func (s *Service) connect() (*connection, error) {
	a := s.attachment.Cached()
	if reason := s.unusable(a); reason != "" {
		return nil, unavailable("%s", reason)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.client == nil || s.clientAddress != a.AccountAddress {
		client, err := s.options.Connect(a.AccountAddress)
		if err != nil {
			return nil, unavailable("the attached AWS account cannot be called: %v", err)
		}
		s.client = client
		s.verified = time.Time{}
		s.clientAddress = a.AccountAddress
	}

	return &connection{Service: s, account: a, aws: s.client}, nil
}

// connection is the service together with a usable account, for the length of one request or sync.
type connection struct {
	*Service
	account upstream.Account
	aws     Client
	// isPaced limits the rate of reads. Such a connection is used by only one goroutine.
	isPaced bool
	// recentReads has the times of the latest calls of each operation in readQuotas. Service.mu guards it.
	recentReads map[protocol.Operation][]time.Time
	// successfulReads tells a throttled read whether other reads are getting through.
	successfulReads atomic.Int64
	// synced has a key for each [upstream.ResourceName] that was brought fully up to date.
	synced sync.Map
}

func (c *connection) hasSynced(name upstream.ResourceName) bool {
	_, ok := c.synced.Load(name)
	return ok
}

func queueResource(name string) upstream.ResourceName {
	return upstream.ResourceName{Type: upstream.QueueResource, Name: name}
}

func topicResource(name string) upstream.ResourceName {
	return upstream.ResourceName{Type: upstream.TopicResource, Name: name}
}

// findQueue returns a local queue, or nil if it does not exist.
func (s *Service) findQueue(ctx context.Context, name engine.QueueName) (*engine.Queue, error) {
	q, err := s.engine.LookupName(ctx, name)
	if engine.HasCode(err, engine.QueueNotFound) {
		return nil, nil
	}
	return q, err
}

// findTopic opens a local topic with the server's own permissions. The grant's Topic is nil if the topic
// does not exist.
func (s *Service) findTopic(ctx context.Context, name topic.Name) (topic.Grant, error) {
	g, err := s.options.Topics.Open(ctx, server, engine.ActionInspect, name)
	if engine.HasCode(err, engine.TopicNotFound) {
		return topic.Grant{}, nil
	}
	return g, err
}

// localResources returns all queues and topics of a namespace.
func (s *Service) localResources(ctx context.Context, space engine.Namespace) ([]*engine.Queue, []*topic.Topic, error) {
	page, err := s.engine.ListQueues(ctx, server, engine.ListQueuesParams{Namespace: space, Limit: math.MaxInt32})
	if err != nil {
		return nil, nil, err
	}

	all, _, err := s.options.Topics.List(ctx, server, space, "", math.MaxInt32)
	if err != nil {
		return nil, nil, err
	}
	return page.Queues, all, nil
}

func unavailable(format string, args ...any) error {
	return &engine.Error{Code: engine.UpstreamFailed, Text: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) error {
	return &engine.Error{Code: engine.InvalidUpstream, Text: fmt.Sprintf(format, args...)}
}

// deref returns *member, or the zero value if member is nil.
func deref[T any](member *T) (value T) {
	if member != nil {
		value = *member
	}
	return value
}
