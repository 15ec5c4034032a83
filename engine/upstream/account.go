package upstream

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"queues/engine"
	"queues/engine/base/audit"
	"queues/engine/internal/background"
	"queues/engine/internal/lease"
)

// AccountAddress says where an AWS account is, and whose credentials reach it. It holds no secret.
type AccountAddress struct {
	ID     string `json:"id"`
	Region string `json:"region"`
	// Profile is a profile of the server's AWS configuration, or empty for the SDK's default chain.
	Profile string `json:"profile,omitempty"`
	// Endpoint serves SQS, SNS and STS. It is empty for AWS itself.
	Endpoint string `json:"endpoint,omitempty"`
}

// Namespace returns the local namespace that mirrors the account.
func (a AccountAddress) Namespace() engine.Namespace {
	return engine.Namespace{Account: a.ID, Region: a.Region}
}

// Account is the record of the attached AWS account. The zero value means that none is attached.
type Account struct {
	AccountAddress
	// SQSEndpoint is the start of the account's queue URLs, without a trailing slash.
	SQSEndpoint string    `json:"sqsEndpoint"`
	Since       time.Time `json:"since"`
	// Paused stops every call to AWS after a restore.
	Paused bool `json:"paused,omitempty"`
	// Detaching stops imports and forwarded calls while a detach removes topics.
	Detaching bool `json:"detaching,omitempty"`
	// Synced is when the last full sync ended, and SyncError is why it failed, if it did.
	Synced    time.Time `json:"synced"`
	SyncError string    `json:"syncError,omitempty"`
	// SyncedBefore is when the last successful sync ended. It is set only together with SyncError.
	SyncedBefore time.Time `json:"syncedBefore,omitzero"`
	// TopicsError is why topics cannot be listed, for example because the endpoint has no SNS.
	TopicsError string `json:"topicsError,omitempty"`
	// Unreadable is true for a record that is corrupt or from a newer version.
	Unreadable bool `json:"-"`
}

// LastSuccessfulSync returns when the last sync without an error ended, or else when the account was attached.
func (a Account) LastSuccessfulSync() time.Time {
	if a.SyncError == "" {
		return a.Synced
	}
	return engine.Latest(a.SyncedBefore, a.Since)
}

// Exists reports whether an account is attached.
func (a Account) Exists() bool { return a.ID != "" || a.Unreadable }

// QueueAddress returns the upstream of one of the account's queues.
func (a Account) QueueAddress(name string) Address {
	return Address{URL: a.SQSEndpoint + "/" + a.ID + "/" + name, Profile: a.Profile, Region: a.Region}
}

func (a Account) settingTexts() audit.Settings {
	if !a.Exists() {
		return audit.Settings{}
	}
	texts := audit.FieldsOf("upstream:", a.AccountAddress)
	texts["upstream:paused"] = strconv.FormatBool(a.Paused)
	return texts
}

// accountKey is the key of the only account record.
const accountKey = "attached"

var accounts = engine.Records[Account]{
	Kind: engine.UpstreamAccountRecord,
	Decode: func(r engine.Record) (a Account) {
		if r.Version != 0 {
			d := json.NewDecoder(bytes.NewReader(r.Value))
			d.DisallowUnknownFields() // an unknown field may forbid what this version would do
			err := d.Decode(&a)
			a.Unreadable = err != nil
		}
		return a
	},
}

// Attachment stores the attached account and the state of its resources, and keeps all nodes up
// to date with them. Package compat/attached makes the calls to AWS. It is safe for concurrent use.
type Attachment struct {
	s *Service
	// Sync is the periodic sync, which runs on one node. It must be set before [Service.Start], and
	// must update [Account].Synced.
	Sync func(context.Context)

	accountFollower  *background.Reconciler
	resourceFollower *background.Reconciler
	// stopSyncing is nil while no account is attached. Only accountFollower uses it.
	stopSyncing context.CancelFunc

	mu        sync.Mutex
	account   Account
	resources map[string]Resource
}

func newAttachment(s *Service) *Attachment {
	a := &Attachment{s: s, resources: map[string]Resource{}}
	follower := func(kind string, apply func(context.Context, engine.Record) error) *background.Reconciler {
		return background.NewReconciler(s.engine, background.ReconcilerOptions{
			Kind:         kind,
			IgnoreQueues: true,
			Apply:        apply,
			OnFailure:    s.warnOutdated,
		})
	}
	a.accountFollower = follower(accounts.Kind, a.followAccount)
	a.resourceFollower = follower(resources.Kind, a.followResource)
	return a
}

// Attachment returns the manager of the attached account, which is the AWS account whose queues and topics
// this server mirrors.
func (s *Service) Attachment() *Attachment { return s.attachment }

// Cached returns the account from memory. A change on another node may take a second to appear.
func (a *Attachment) Cached() Account {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.account
}

// Load reads the account from the store. A server must call it before it changes any queue.
func (a *Attachment) Load(ctx context.Context) (Account, error) {
	if err := a.accountFollower.Refresh(ctx, accountKey); err != nil {
		return Account{}, err
	}
	return a.Cached(), nil
}

// Update changes the account. Setting it to the zero value removes the record. change may run more than once.
func (a *Attachment) Update(ctx context.Context, change func(*Account) error) error {
	ctx, cancel := engine.Detach(ctx)
	defer cancel()

	var before Account
	after, err := accounts.Update(ctx, a.s.engine, accountKey, func(account Account) (*Account, error) {
		before = account
		if err := change(&account); err != nil {
			return nil, err
		}
		if !account.Exists() {
			return nil, nil
		}
		return &account, nil
	})
	if err != nil {
		return err
	}

	subject := after
	if !after.Exists() {
		subject = before
	}
	name := engine.QueueName{Namespace: subject.Namespace(), Name: subject.ID}
	a.s.engine.LogChanges(ctx, "attached_account", name, before.settingTexts(), after.settingTexts())

	_, err = a.Load(ctx)
	return err
}

// AwaitOtherNodes waits until every node has had time to see an update.
func (a *Attachment) AwaitOtherNodes(ctx context.Context) {
	if a.s.engine.Nodes() > 1 {
		a.s.sleep(ctx, settingsLag)
	}
}

// Interval is the time between periodic syncs. It is also how long AWS's reads may miss a change.
func (a *Attachment) Interval() time.Duration { return a.s.options.Waits.Quiet }

// Now returns the real time, even if the engine has a test clock.
func (a *Attachment) Now() time.Time { return a.s.clock.Now() }

// Sleep waits in real time. It returns false if ctx has ended.
func (a *Attachment) Sleep(ctx context.Context, d time.Duration) bool { return a.s.sleep(ctx, d) }

// followAccount applies a new version of the account record on this node, and starts or stops the periodic
// sync.
func (a *Attachment) followAccount(ctx context.Context, r engine.Record) error {
	account := accounts.Decode(r)

	a.mu.Lock()
	a.account = account
	a.mu.Unlock()

	if !account.Exists() {
		a.s.engine.SetAttached(nil)
		if a.stopSyncing != nil {
			a.stopSyncing()
			a.stopSyncing = nil
		}
		return nil
	}

	a.s.engine.SetAttached(new(account.Namespace()))
	if a.stopSyncing == nil && a.Sync != nil && a.s.isStarted.Load() {
		syncing, cancel := context.WithCancel(a.s.group.Context())
		a.stopSyncing = cancel
		a.s.group.GoActor(func(context.Context) { a.syncWhileLeased(syncing) })
	}
	return nil
}

// syncWhileLeased runs the periodic sync whenever this node holds the account's lease, until ctx ends.
func (a *Attachment) syncWhileLeased(ctx context.Context) {
	endTerm := func() {}
	syncLease := lease.New(a.s.engine, lease.Options{
		Name: "upstream/account",
		Log:  a.s.options.Log,
		OnChange: func(status lease.Status) {
			endTerm()
			if status == lease.Held {
				term, cancel := context.WithCancel(ctx)
				endTerm = cancel
				a.s.group.Go(func(context.Context) { a.syncPeriodically(term) })
			}
		},
	})

	syncLease.SetWanted(true)
	syncLease.Run(ctx)
}

func (a *Attachment) syncPeriodically(ctx context.Context) {
	wait := min(a.Interval(), a.Cached().Synced.Add(a.Interval()).Sub(a.Now()))
	for a.Sleep(ctx, wait) {
		a.Sync(ctx)
		wait = a.Interval()
	}
}

// Link makes q a proxy for the queue with the same name in the attached AWS account. If q already has an
// upstream, Link only updates its address and credentials profile. It ignores queues outside that account.
func (a *Attachment) Link(ctx context.Context, q *engine.Queue) error {
	account, err := a.Load(ctx)
	if err != nil {
		return err
	}
	if account.Namespace() != q.Name.Namespace {
		return nil
	}

	if !q.HasUpstream { // the queue was created while the account was being attached
		if err := a.s.engine.Local(q).SetHasUpstream(ctx, true); err != nil {
			return err
		}
	}

	_, err = states.Update(ctx, a.s.engine, q.ID.String(), func(s state) (*state, error) {
		if s.unreadable {
			return nil, errUnreadable
		}
		if !s.exists() {
			s = state{Stage: Proxy, Target: Proxy, Since: a.Now(), Asked: a.Now(), Paused: account.Paused}
		}
		s.Address = account.QueueAddress(q.Name.Name)
		return &s, nil
	})
	if err != nil {
		return err
	}

	_, err = a.s.refresh(ctx, q.ID)
	return err
}

// rejectAttached returns InvalidUpstream for a queue whose upstream comes from the attached account.
func (s *Service) rejectAttached(name engine.QueueName) error {
	if s.engine.IsAttached(name.Namespace) {
		return invalid(`the upstream of %s belongs to the attached AWS account: run "queues migrate detach" before you change or remove it`, name.Name)
	}
	return nil
}

func (s *Service) warnOutdated(err error) {
	s.options.Log.Warn("upstreams could not be brought up to date", slog.Any("error", err))
}
