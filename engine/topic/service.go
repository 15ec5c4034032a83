package topic

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/internal/background"
)

// Pusher sends the requests of HTTP subscriptions.
type Pusher interface {
	// CheckSubscriber returns InvalidTopic for a malformed URL, and InvalidEndpoint for an address that is
	// not allowed. trusted is true if an operator is subscribing the URL.
	CheckSubscriber(url string, trusted bool) error
	// Subscriber returns the target that posts verbatim batches to a URL. It does not block.
	// Its requests count against the account's share of the node's push capacity.
	Subscriber(account, id, url string, trusted bool) consumer.Target
}

// Functions provides the worker pools of a node's Lambda functions.
type Functions interface {
	// Workers returns a function's worker pool, even if no worker has connected yet.
	Workers(name string) *consumer.Workers
}

// Options configure a [Service]. The fields before BaseURL are required.
type Options struct {
	Consumers *consumer.Registry
	Pusher    Pusher
	Functions Functions
	// HasWorkersElsewhere reports whether a consumer has a worker on another node. It may be nil.
	HasWorkersElsewhere func(consumerID string) bool
	// IsOperator reports whether a principal may operate the server.
	IsOperator func(context.Context, engine.Principal) bool
	Log        *slog.Logger
	// Region is named in the certificate of the signing key.
	Region string

	// BaseURL is the prefix of the links in messages, unless the subscription has its own BaseURL.
	BaseURL string
	// FixedBaseURL makes BaseURL override the BaseURL of every subscription.
	FixedBaseURL bool
	// BaseURLIsGuess is true if the server does not know whether subscribers can reach BaseURL.
	// With access keys, new HTTP subscriptions are then rejected.
	BaseURLIsGuess bool
	// CertificateBaseURL replaces the base in SigningCertURL, unless it is empty.
	CertificateBaseURL string
	// Unsigned replaces the signature with zeros for queues and functions. Messages to HTTP endpoints are
	// always signed.
	Unsigned bool
	// FutureAuthorizer is set on a server without access keys that may get them later. It evaluates
	// policies for [Service.QueueAllowsWithKeys], and never rejects a request.
	FutureAuthorizer engine.Authorizer
	// RejectsUndeliverable rejects new subscriptions by the protocols that this server does not deliver by.
	RejectsUndeliverable bool
	// KeepRecent keeps the last messages in memory, for [Grant.Recent].
	KeepRecent bool
	// MaxRequestMemory is the server's memory budget in bytes, from which the limits on compiled filters
	// and on the copies of a publish are derived. Zero means 512 MiB.
	MaxRequestMemory int64
}

const defaultMaxRequestMemory = 512 << 20

// Service manages the topics of one node. It is safe for concurrent use.
type Service struct {
	engine  *engine.Engine
	hidden  engine.HiddenQueues
	options Options
	// upstream is called only for the topics of an attached account.
	upstream Upstream

	cache cache
	// changeLocks serialize this node's changes to each topic, to avoid version conflicts.
	changeLocks [64]background.Semaphore
	signing     *signing
	supervisor  *supervisor
	drops       *dropTracker
	recent      recent
	// countsVersion grows after each change of counts or drops, for [Overview.Outdated].
	countsVersion atomic.Uint64
	// deletedTopicCounts counts the copies that outlive their topic.
	deletedTopicCounts counters

	// These bound the memory, CPU time and store time that topics take from other requests.
	expensiveFiltering *turns
	largeFanOuts       *turns
	largeChanges       *turns
	// filterGrowth is held from the check of the filters' memory until the change is stored.
	filterGrowth background.Semaphore

	group *background.Group
}

// New returns a topic service. It does not deliver to endpoints and functions until [Service.Start] is
// called.
func New(e *engine.Engine, o Options) *Service {
	o.MaxRequestMemory = cmp.Or(o.MaxRequestMemory, defaultMaxRequestMemory)
	s := &Service{engine: e, hidden: e.Hidden(), options: o, group: background.NewGroup(e.Clock())}
	for i := range s.changeLocks {
		s.changeLocks[i] = make(background.Semaphore, 1)
	}

	s.expensiveFiltering = newTurns(2, "messages that are expensive to filter")
	s.largeFanOuts = newTurns(1, "publishes with a large fan-out")
	s.largeChanges = newTurns(2, "changes to large topics")
	s.filterGrowth = make(background.Semaphore, 1)
	s.signing = newSigning(e, o.Region)
	s.supervisor = newSupervisor(s)
	s.drops = newDropTracker(e, o.Log, &s.countsVersion)
	e.SetDeadLetterCheck(s.isDeadLetterQueue)
	return s
}

// AuthorizeCreate returns AccessDenied if [Service.Create] would. An API calls it before it parses
// the topic's attributes.
func (s *Service) AuthorizeCreate(ctx context.Context, who engine.Principal, name Name, tags map[string]string) error {
	return s.engine.Authorize(ctx, engine.Access{
		Who:    who,
		Action: engine.ActionCreate,
		Name:   engine.QueueName(name),
		Topic:  true,
		Tags:   tags,
	})
}

// Create creates a topic with the attributes and tags of d. If the topic exists, it is returned unchanged
// and created is false. Create returns AccessDenied, InvalidTopic, RegionNotAllowed, or TooManyQueues because topics count
// toward the queue limit.
func (s *Service) Create(ctx context.Context, who engine.Principal, name Name, d Definition) (t *Topic, created bool, err error) {
	if err := s.AuthorizeCreate(ctx, who, name, d.Tags); err != nil {
		return nil, false, err
	}

	if err := s.refresh(ctx); err != nil {
		return nil, false, err
	}

	// TopicNotFound from either call means that the topic must be created.
	t, err = s.find(ctx, name)
	if err == nil {
		err = asTopicError(s.engine.ConfirmCreated(ctx, name.queue()))
	}
	if err == nil {
		return t, false, nil
	}
	if !engine.HasCode(err, engine.TopicNotFound) {
		return nil, false, err
	}

	q, err := s.newTopicQueue(ctx, name, d)
	if err != nil {
		return nil, false, err
	}

	made, err := s.hidden.Create(ctx, engine.CreateQueueParams{
		Name:     q.Name,
		Kind:     q.Kind,
		Settings: q.Settings,
		Tags:     q.Tags,
	})
	if err != nil {
		return nil, false, err
	}

	t = s.topicOf(ctx, made.Queue)
	if made.Created {
		s.engine.LogChanges(ctx, "topic", engine.QueueName(name), nil, t.settingTexts(t.subscriptions))
	}
	return t, made.Created, nil
}

// newTopicQueue validates a new topic, and returns its hidden queue without storing it.
func (s *Service) newTopicQueue(ctx context.Context, name Name, d Definition) (*engine.Queue, error) {
	q := &engine.Queue{Name: name.queue()}
	if name.FIFO() {
		q.Kind = engine.FIFO
	}
	q.Retention = backlogRetention // unused, but every queue needs a retention period
	d.Subscriptions = nil
	d.writeTo(q, nil)

	if err := decode(q, nil).check(); err != nil {
		return nil, err
	}
	if err := s.engine.CheckEncryption(name.Namespace, nil, q.Extra); err != nil {
		return nil, err
	}
	if err := s.engine.CheckSecurity(&engine.Settings{}, q); err != nil {
		return nil, err
	}
	if err := s.engine.CheckCreation(ctx, name.Namespace); err != nil {
		return nil, err
	}
	return q, nil
}

// refresh loads the latest topic and queue changes from other nodes, which otherwise can take a second to
// arrive. Publishes and deliveries skip it unless they are about to reject a copy.
func (s *Service) refresh(ctx context.Context) error {
	if s.engine.Embedded() {
		return nil
	}
	_, err := s.hidden.List(ctx, engine.ListQueuesParams{Namespace: topicsNamespace, Limit: 1})
	return err
}

// find looks up a topic by name in this node's cache. It returns TopicNotFound if there is none.
func (s *Service) find(ctx context.Context, name Name) (*Topic, error) {
	q, err := s.engine.LookupName(ctx, name.queue())
	if err != nil {
		return nil, asTopicError(err)
	}
	return s.topicOf(ctx, q), nil
}

// findByID looks up a topic by ID. It returns TopicNotFound if the topic was deleted, even if it has been
// recreated.
func (s *Service) findByID(ctx context.Context, id engine.QueueID) (*Topic, error) {
	q, err := s.hidden.Lookup(ctx, id)
	if err != nil {
		return nil, asTopicError(err)
	}
	if q.Name.Namespace != topicsNamespace {
		return nil, errNoTopic()
	}
	return s.topicOf(ctx, q), nil
}

// asTopicError converts QueueNotFound to TopicNotFound. Other errors are returned unchanged.
func asTopicError(err error) error {
	if engine.HasCode(err, engine.QueueNotFound) {
		return errNoTopic()
	}
	return err
}

func errNoTopic() error {
	return &engine.Error{Code: engine.TopicNotFound, Text: "the topic does not exist"}
}

// cache has the last snapshot of each topic that this node has used. Without an earlier
// snapshot, decoding a topic compiles all its filters.
type cache struct {
	// decodeLocks keep concurrent requests from each decoding the same topic.
	decodeLocks [64]sync.Mutex

	mu     sync.RWMutex
	topics map[engine.QueueID]*Topic
	// pruneAt is the cache size above which deleted topics are evicted.
	pruneAt int
}

// topicOf returns the topic that is stored in a hidden queue, decoding it unless it is cached.
func (s *Service) topicOf(ctx context.Context, q *engine.Queue) *Topic {
	if t := s.cache.get(q.ID); t != nil && t.queue == q {
		return t
	}

	t, mustPrune := s.cache.load(q)
	s.recent.topicChanged(t)
	if mustPrune {
		if existing, err := s.queuesOfTopics(ctx); err == nil { // after an error, a later call prunes
			s.cache.prune(existing)
		}
	}
	return t
}

func (c *cache) get(id engine.QueueID) *Topic {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.topics[id]
}

// load decodes a topic and caches it, unless another request has just done so.
func (c *cache) load(q *engine.Queue) (t *Topic, mustPrune bool) {
	lock := &c.decodeLocks[int(q.ID[0])%len(c.decodeLocks)]
	lock.Lock()
	defer lock.Unlock()

	old := c.get(q.ID)
	if old != nil && old.queue == q {
		return old, false
	}

	t = decode(q, old)
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.topics == nil {
		c.topics = map[engine.QueueID]*Topic{}
	}
	c.topics[q.ID] = t

	mustPrune = len(c.topics) > max(c.pruneAt, minPruneAt)
	if mustPrune {
		c.pruneAt = 2 * len(c.topics)
	}
	return t, mustPrune
}

const minPruneAt = 100

// prune evicts the topics that are not in existing, because another node has deleted them.
func (c *cache) prune(existing []*engine.Queue) {
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := map[engine.QueueID]*Topic{}
	for _, q := range existing {
		if t := c.topics[q.ID]; t != nil {
			kept[q.ID] = t
		}
	}
	c.topics = kept
	c.pruneAt = 2 * len(kept)
}

func (c *cache) forget(id engine.QueueID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.topics, id)
}
