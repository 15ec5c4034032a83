package upstream

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"queues/engine"
	"queues/engine/internal/background"
	"queues/engine/internal/lease"
)

// Options configure a [Service]. Connect, IsOperator and Log are required.
type Options struct {
	Connect Connect
	// IsOperator reports whether a principal has queue:Operate. Only operators may change upstreams,
	// because upstreams use the server's credentials.
	IsOperator func(context.Context, engine.Principal) bool
	Log        *slog.Logger
	// OnlyProxy is the reason why queues must stay in Proxy, such as "its data is temporary". Empty allows
	// all stages.
	OnlyProxy string
	// Unprotected is true if the server does not authenticate callers. A warning is then logged for each
	// upstream.
	Unprotected bool
	// Topics returns the names of the topics that deliver to a queue. It may be nil.
	Topics func(context.Context, engine.QueueName) ([]string, error)
	// HasConsumer reports whether a queue has a push subscription, or a function on this node. Nil disables the
	// check that a queue has a consumer before it leaves Proxy.
	HasConsumer func(engine.QueueName) bool
	// TopicDeadLetterQueues maps the dead-letter queues of subscriptions to the subscribed queues, with a zero name for
	// each subscriber that is not a queue. It may be nil.
	TopicDeadLetterQueues func(context.Context) (map[engine.QueueName][]engine.QueueName, error)
	// Home is the namespace in which an account can be attached. The account's recorded dead-letter sources still
	// apply to that namespace after a detach.
	Home engine.Namespace
	// StartsPaused reports whether a new upstream is paused, as after a restore. It may be nil.
	StartsPaused func(context.Context) (bool, error)
	// Clock defaults to the engine's clock. It must not be an adjustable clock, because upstreams run in
	// real time.
	Clock engine.Clock
	// Waits default to [DefaultWaits].
	Waits Waits
	// MaxPolls limits the concurrent upstream polls that a node makes in Proxy, including abandoned polls.
	// An eighth of them is reserved for short polls. Zero means [MaxPolls].
	MaxPolls int
	// Memory bounds the messages that are being pulled, or are buffered in Proxy. Nil means no limit.
	Memory Memory
	// Space measures how much more the pull may store on the disk. It is called for each poll. Nil means no limit.
	Space func() Space
	// MaxPullBytes limits the [engine.QueueStats].PulledBytes of all queues together. Zero means no limit.
	MaxPullBytes int64
}

// Service routes calls and pulls messages for all queues with an upstream on one node. It is safe for
// concurrent use.
type Service struct {
	engine     *engine.Engine
	options    Options
	clock      engine.Clock
	leases     *lease.Set
	proxyPolls chan struct{}
	pulled     pulledSizes

	reconciler *background.Reconciler
	attachment *Attachment
	isStarted  atomic.Bool
	followed   broadcast

	mu    sync.RWMutex
	links map[engine.QueueID]*link

	group *background.Group
	// polling ends when no more polls may start. unfinished counts the open polls and the buffered batches. A poll
	// is counted before it checks polling, so that Drain cannot miss it.
	polling     context.Context
	stopPolling context.CancelFunc
	unfinished  workCounter
	// finishing is the context for deletes and releases. It outlives the group's context by up to
	// closeGrace.
	finishing context.Context
	abort     context.CancelFunc
}

// New returns the service that proxies and migrates queues from remote SQS queues, and installs it in e.
// It pulls no messages until [Service.Start] is called.
func New(e *engine.Engine, o Options) *Service {
	o.Waits = cmp.Or(o.Waits, DefaultWaits)
	o.Memory = cmp.Or[Memory](o.Memory, unlimitedMemory{})
	s := &Service{
		engine:     e,
		options:    o,
		clock:      cmp.Or[engine.Clock](o.Clock, e.Clock()),
		leases:     lease.NewSet(e.Nodes),
		proxyPolls: make(chan struct{}, cmp.Or(o.MaxPolls, MaxPolls)),
		pulled:     pulledSizes{lock: make(background.Semaphore, 1)},
		links:      map[engine.QueueID]*link{},
		group:      background.NewGroup(e.Clock()),
	}

	s.finishing, s.abort = context.WithCancel(context.Background())
	s.polling, s.stopPolling = context.WithCancel(s.group.Context())
	s.reconciler = s.newReconciler()
	s.attachment = newAttachment(s)
	e.SetUpstreams(s)
	return s
}

// Start watches the stored upstreams and pulls from them until [Service.Close]. It returns after the first
// attempt to load them, so that the first request sees them. A failed load is retried in the background.
func (s *Service) Start() {
	s.isStarted.Store(true)
	<-s.attachment.resourceFollower.Start(s.group)
	<-s.attachment.accountFollower.Start(s.group)
	<-s.reconciler.Start(s.group)
}

// closeGrace is how long Close waits for deletes and releases.
const closeGrace = 2 * time.Second

// Close cancels all polls and waits for background work. A message that the upstream delivers to a
// canceled poll reappears after its visibility timeout.
func (s *Service) Close() {
	grace, cancel := context.WithTimeout(context.Background(), closeGrace)
	defer cancel()
	context.AfterFunc(grace, s.abort)
	s.group.Close()
}

func (s *Service) allLinks() []*link {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.Collect(maps.Values(s.links))
}

func (s *Service) linkCount() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.links)
}

func (s *Service) knownLink(id engine.QueueID) *link {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.links[id]
}

// linkOf returns a queue's link, and loads it if it is not cached. It returns nil if the queue has no
// upstream.
func (s *Service) linkOf(ctx context.Context, q *engine.Queue) (*link, error) {
	if l := s.knownLink(q.ID); l != nil {
		return l, nil
	}

	l, err := s.refresh(ctx, q.ID)
	if err != nil {
		return nil, err
	}
	if l != nil {
		return l, nil
	}

	// A queue of the attached account can be used before its creator has written the record.
	if err := s.attachment.Link(ctx, q); err != nil {
		return nil, err
	}
	return s.knownLink(q.ID), nil
}

// open returns a queue's link with its current state. Without an upstream, both are zero.
func (s *Service) open(ctx context.Context, q *engine.Queue) (*link, state, error) {
	l, err := s.linkOf(ctx, q)
	if err != nil {
		return nil, state{}, err
	}
	if l == nil {
		return nil, state{}, nil
	}

	current, err := l.current(ctx)
	if err != nil {
		return nil, state{}, err
	}
	return l, current, nil
}

// IsLocal reports whether messages sent to q are stored on this server instead of being forwarded to an
// upstream.
func (s *Service) IsLocal(ctx context.Context, q *engine.Queue) (bool, error) {
	_, current, err := s.open(ctx, q)
	if err != nil {
		return false, err
	}
	return current.storesSendsLocally(), nil
}

// IsProxy reports whether q is in the Proxy stage, in which its messages stay in the upstream queue.
func (s *Service) IsProxy(ctx context.Context, q *engine.Queue) (bool, error) {
	_, current, err := s.open(ctx, q)
	if err != nil {
		return false, err
	}
	return current.Stage == Proxy, nil
}

// IsReturning reports whether q's local messages are being returned to its upstream. It reads only memory.
func (s *Service) IsReturning(q *engine.Queue) bool {
	l := s.knownLink(q.ID)
	return l != nil && l.isReturning()
}

// HasConsumer reports whether a queue has a push subscription, or a function on this node.
func (s *Service) HasConsumer(queue engine.QueueName) bool {
	return s.options.HasConsumer != nil && s.options.HasConsumer(queue)
}

// localName maps the name of a queue in the upstream's account and region to the local queue that replaces it, or else
// to the same name in the link's namespace. It returns zero for an empty name, and if the local queue with
// that name replaces another queue, whose consumers must not get these dead letters.
func (l *link) localName(remote engine.QueueName) engine.QueueName {
	if remote.Name == "" {
		return remote
	}

	own, _ := l.cached()
	account, _ := path.Split(own.URL)
	namesake := engine.QueueName{Namespace: l.name.Namespace, Name: remote.Name}
	isNamesakeTaken := false
	for _, other := range l.allLinks() {
		cached, _ := other.cached()
		if other.name.Namespace == l.name.Namespace && cached.URL == account+remote.Name {
			return other.name
		}
		isNamesakeTaken = isNamesakeTaken || other.name == namesake
	}

	if isNamesakeTaken {
		return engine.QueueName{}
	}
	return namesake
}

// broadcast wakes all waiting goroutines when an event occurs. The zero value is ready to use.
type broadcast struct {
	mu      sync.Mutex
	waiting chan struct{}
}

// next returns a channel that the next call of notify closes.
func (b *broadcast) next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting == nil {
		b.waiting = make(chan struct{})
	}
	return b.waiting
}

func (b *broadcast) notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiting != nil {
		close(b.waiting)
		b.waiting = nil
	}
}
