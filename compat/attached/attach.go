package attached

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

// operatorWait is how long an operator waits for a check, or for the sync after a resume. The periodic sync completes
// a larger account.
const operatorWait = 45 * time.Second

// loadToOperate returns the stored record of the attached AWS account, without checking that an account is
// attached. It returns AccessDenied unless who has the queue:Operate permission.
func (s *Service) loadToOperate(ctx context.Context, who engine.Principal) (upstream.Account, error) {
	if !s.options.IsOperator(ctx, who) {
		return upstream.Account{}, &engine.Error{Code: engine.AccessDenied, Text: "AWS is called with the server's own credentials, so this requires queue:Operate"}
	}
	return s.attachment.Load(ctx)
}

// requireAttached returns the attached account if the principal has queue:Operate, or UpstreamNotFound if
// no account is attached.
func (s *Service) requireAttached(ctx context.Context, who engine.Principal) (upstream.Account, error) {
	a, err := s.loadToOperate(ctx, who)
	if err != nil {
		return upstream.Account{}, err
	}
	if !a.Exists() {
		return upstream.Account{}, &engine.Error{Code: engine.UpstreamNotFound, Text: "no AWS account is attached"}
	}
	return a, nil
}

// Attach connects this server to an AWS account for migration, and imports the account's queues and topics
// in the Proxy stage, in which their traffic is forwarded to AWS. address must name the server's own
// account and region. If the account is already attached, Attach replaces the credentials profile and
// imports again. It only reads from AWS. It returns AccessDenied, InvalidUpstream, or UpstreamFailed if
// the import is incomplete. [Service.Status] reports the single resources that could not be imported.
func (s *Service) Attach(ctx context.Context, who engine.Principal, address upstream.AccountAddress) error {
	c, isNew, err := s.planAttach(ctx, who, address)
	if err != nil {
		return err
	}
	if isNew {
		if err := s.forgetResources(ctx); err != nil {
			return err
		}
	}

	defer waitForAWS(who.Request)()
	err = s.attachment.Update(ctx, func(a *upstream.Account) error {
		if !a.Exists() {
			*a = c.account
		}
		a.Profile = address.Profile
		return s.checkReattach(*a, c.account.AccountAddress)
	})
	if err != nil {
		return err
	}
	s.attachment.AwaitOtherNodes(ctx)

	// An endpoint that leads back to this server passes the first check, but rejects calls from now on.
	if _, err := c.listQueues(ctx); IsPermanent(err) && isNew {
		attachErr := invalid("the AWS account cannot be attached: %s", textOf(err))
		removeErr := s.removeAccount(ctx)
		return errors.Join(attachErr, removeErr)
	}

	if err := c.syncAll(ctx); err != nil {
		return unavailable("the AWS account is attached, but the import is incomplete and continues in the background: %s", textOf(err))
	}
	return nil
}

// CheckAttach returns the error with which [Service.Attach] would refuse to start, and changes nothing.
func (s *Service) CheckAttach(ctx context.Context, who engine.Principal, address upstream.AccountAddress) error {
	_, _, err := s.planAttach(ctx, who, address)
	return err
}

// planAttach returns a verified connection if the account can be attached. isNew is false if it is attached already.
func (s *Service) planAttach(ctx context.Context, who engine.Principal, address upstream.AccountAddress) (c *connection, isNew bool, _ error) {
	old, err := s.loadToOperate(ctx, who)
	if err != nil {
		return nil, false, err
	}

	if s.options.Forbidden != "" {
		return nil, false, invalid(`this server cannot attach an AWS account, because %s and its callers could change or delete resources on AWS. `+
			`Use "queues serve" with access keys, or attach a single queue`, s.options.Forbidden)
	}
	// An account that is already attached stays usable, because refusing it would stop the application.
	if !s.engine.HasAuthorizer() && !old.Exists() {
		return nil, false, invalid(`this server has no access keys, so anyone who reaches it could change or delete resources on AWS. Run "queues key create", and start the server with --keys`)
	}
	if address.Namespace() != s.options.Home {
		const text = "only the server's own account and region (%s, %s) can be attached, but the request is for %s in %s. " +
			"Pass --account %[1]s --region %[2]s to this command, or start the server with --account %[3]s --region %[4]s"
		return nil, false, invalid(text, s.options.Home.Account, s.options.Home.Region, address.ID, address.Region)
	}

	address.Endpoint = strings.TrimRight(address.Endpoint, "/")
	if old.Exists() {
		err = s.checkReattach(old, address)
	} else {
		err = s.requireEmptyNamespace(ctx)
	}
	if err != nil {
		return nil, false, err
	}

	defer waitForAWS(who.Request)()
	c, err = s.verify(ctx, address)
	if err != nil {
		return nil, false, invalid("the AWS account cannot be attached: %s", textOf(err))
	}
	return c, !old.Exists(), nil
}

func (s *Service) checkReattach(old upstream.Account, address upstream.AccountAddress) error {
	if reason := s.unusable(old); reason != "" {
		return invalid("%s", reason)
	}
	if old.Namespace() != address.Namespace() || old.Endpoint != address.Endpoint {
		const text = "account %s in %s is already attached at %s, and only its profile can be changed. To sync, repeat the --endpoint of the first attach, if it had one"
		return invalid(text, old.ID, old.Region, old.SQSEndpoint)
	}
	return nil
}

// requireEmptyNamespace returns an error if the server's default account and region contain any queue or topic.
func (s *Service) requireEmptyNamespace(ctx context.Context) error {
	queues, topics, err := s.localResources(ctx, s.options.Home)
	if err != nil {
		return err
	}
	if len(queues)+len(topics) > 0 {
		const text = "account %s in %s must be empty on this server before it is attached (queues: %d, topics: %d). Delete them, or use a new server"
		return invalid(text, s.options.Home.Account, s.options.Home.Region, len(queues), len(topics))
	}
	return nil
}

// forgetResources clears the migration state left by a previously attached AWS account.
func (s *Service) forgetResources(ctx context.Context) error {
	for _, state := range s.attachment.CachedResources() {
		if _, err := s.attachment.UpdateResource(ctx, state.ResourceName, forget); err != nil {
			return err
		}
	}
	return nil
}

// verify returns a connection if the credentials work and belong to the account. With the
// credentials of another account, CreateQueue and CreateTopic would act on that account.
func (s *Service) verify(ctx context.Context, address upstream.AccountAddress) (*connection, error) {
	client, err := s.options.Connect(address)
	if err != nil {
		return nil, err
	}

	now := s.attachment.Now()
	c := &connection{
		Service: s,
		aws:     client,
		account: upstream.Account{
			AccountAddress: address,
			SQSEndpoint:    client.SQSEndpoint(),
			Since:          now,
			Synced:         now,
		},
	}
	if err := c.checkAccountID(ctx); err != nil {
		return nil, err
	}

	_, err = c.listQueues(ctx)
	return c, err
}

// Resume unpauses the attached AWS account and its queues' migrations, which restoring a backup has
// paused, and then imports the current configuration from AWS. It requires the queue:Operate permission.
func (s *Service) Resume(ctx context.Context, who engine.Principal) error {
	if _, err := s.CheckResume(ctx, who); err != nil {
		return err
	}

	var space engine.Namespace
	err := s.attachment.Update(ctx, func(a *upstream.Account) error {
		space = a.Namespace()
		a.Paused = false
		return nil
	})
	if err != nil {
		return err
	}

	// Continue after an error, so that one queue that denies the caller does not keep the others paused.
	var firstErr error
	for _, u := range s.pausedUpstreams(space) {
		_, err := s.options.Upstreams.Resume(ctx, who, u.Queue)
		firstErr = cmp.Or(firstErr, err)
	}

	// The backup may lack subscriptions that local topics need.
	c, err := s.connect()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, operatorWait)
	defer cancel()
	defer waitForAWS(who.Request)()
	if err := c.syncAll(ctx); err != nil && firstErr == nil {
		return unavailable("the AWS account is resumed, but the sync is incomplete and continues in the background: %s", textOf(err))
	}
	return firstErr
}

// CheckResume returns the error with which [Service.Resume] would refuse to start. It reports whether the account or
// one of its queues is paused.
func (s *Service) CheckResume(ctx context.Context, who engine.Principal) (isPaused bool, _ error) {
	a, err := s.requireAttached(ctx, who)
	if err != nil {
		return false, err
	}
	if a.Unreadable || s.options.Forbidden != "" {
		return false, invalid("%s", s.unusable(a))
	}
	return a.Paused || len(s.pausedUpstreams(a.Namespace())) > 0, nil
}

func (s *Service) pausedUpstreams(space engine.Namespace) []upstream.Status {
	return slices.DeleteFunc(s.options.Upstreams.All(), func(u upstream.Status) bool { return !u.Paused || u.Queue.Namespace != space })
}

func (s *Service) removeAccount(ctx context.Context) error {
	return s.attachment.Update(ctx, func(a *upstream.Account) error {
		*a = upstream.Account{}
		return nil
	})
}

// whileAttached calls write, which stores data imported from AWS, while holding the lock that keeps Detach
// from completing. It returns an error instead if the account is no longer usable, for example because a
// detach has begun.
func (s *Service) whileAttached(write func() error) error {
	s.importing.RLock()
	defer s.importing.RUnlock()
	if reason := s.unusable(s.attachment.Cached()); reason != "" {
		return unavailable("%s", reason)
	}
	return write()
}
