package attached

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// request is an SQS or SNS call on a resource of the attached account.
type request struct {
	*Service
	api      *protocol.Service
	caller   compat.Caller
	call     protocol.Call
	resource upstream.ResourceName
	// runLocally passes the call to the wrapped API.
	runLocally func(context.Context) (compat.Result, *protocol.Error)
}

func errLoop() *protocol.Error {
	return protocol.InvalidParameterValue.New("The endpoint has an attached AWS account itself, so it cannot be an upstream.")
}

func isFromDownstream(c compat.Caller) bool {
	r, ok := c.Request.(engine.UpstreamRequest)
	return ok && r.IsFromDownstream()
}

// waitForAWS marks a request as waiting until done is called, so that a slow response from AWS does not
// fail this server's readiness check.
func waitForAWS(info engine.RequestInfo) (done func()) {
	r, ok := info.(engine.UpstreamRequest)
	if !ok {
		return func() {}
	}
	r.Waiting(true)
	return func() { r.Waiting(false) }
}

// local runs the call on this server only. It converts a nil *protocol.Error to a nil error.
func (r *request) local(ctx context.Context) (compat.Result, error) {
	result, err := r.runLocally(ctx)
	if err != nil {
		return result, err
	}
	return result, nil
}

// isApproved reports whether a configuration change may be forwarded to AWS, given the error from first
// trying the change locally. [engine.ErrAttached] means that the change is authorized and valid, and nil
// means that the local resource already has the requested state.
func isApproved(err error) bool { return err == nil || errors.Is(err, engine.ErrAttached) }

// forward sends the call to AWS once. This is the only place where the server changes AWS's
// configuration, and the call must have been authorized.
func (r *request) forward(ctx context.Context) (compat.Result, error) {
	c, err := r.connect()
	if err != nil {
		return compat.Result{}, err
	}

	if r.api != sns.Service {
		queue := engine.QueueName{Namespace: c.account.Namespace(), Name: r.resource.Name}
		compat.Canonicalize(r.call, queue, c.account.QueueAddress(queue.Name).URL)
	}

	defer waitForAWS(r.caller.Request)()
	if slices.Contains(inAccountOfCredentials, r.call.Operation) {
		if err := c.verifyCredentials(ctx); err != nil {
			return compat.Result{}, unavailable("%s", textOf(err))
		}
	}

	output, err := c.do(ctx, r.api, r.call, r.caller.Trace())
	if denied, ok := errors.AsType[*DeniedError](err); ok {
		kind := protocol.AccessDenied
		if r.api == sns.Service {
			kind = sns.AuthorizationError
		}
		err = &protocol.Error{Kind: kind, Message: denied.Error() + ".", Cause: denied}
	}
	return compat.Result{Output: output}, err
}

// inAccountOfCredentials lists the forwarded calls that name no account.
var inAccountOfCredentials = []protocol.Operation{sqs.CreateQueue, sns.CreateTopic, sns.ListTopics, sns.ListSubscriptions}

// verifyCredentials checks, at most once per sync interval, that this node's credentials belong to
// the attached account. They can differ between nodes, and can be replaced at any time.
func (c *connection) verifyCredentials(ctx context.Context) error {
	now := c.attachment.Now()
	c.mu.Lock()
	isVerified := now.Sub(c.verified) < c.attachment.Interval()
	c.mu.Unlock()
	if isVerified {
		return nil
	}

	if err := c.checkAccountID(ctx); err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.verified = now
	return nil
}

func (c *connection) checkAccountID(ctx context.Context) error {
	actual, err := c.aws.AccountID(ctx)
	if err != nil {
		return err
	}
	if actual != "" && actual != c.account.ID {
		return c.errOtherAccount(actual)
	}
	return nil
}

// syncNow imports the named queue or topic from AWS without waiting for the periodic sync. It is not an
// error if the resource does not exist on AWS. The request must already be authorized.
func (r *request) syncNow(ctx context.Context, name upstream.ResourceName, mode syncMode) error {
	c, err := r.connect()
	if err != nil {
		return err
	}
	defer waitForAWS(r.caller.Request)()
	name.Name = strings.Clone(name.Name) // it outlives the request
	s := c.beginSync(name, mode)
	syncErr := s.run(ctx)
	if syncErr == nil {
		return nil
	}

	// Callers choose the names, so only a resource that exists gets a record.
	if local, err := s.findLocalCopy(ctx); err == nil && local.exists && ctx.Err() == nil {
		// The caller needs syncErr. If it cannot be recorded now, the periodic sync records the failure.
		_ = s.recordFailure(ctx, syncErr, local)
	}
	return unavailable("the %s cannot be imported from AWS: %s", name, textOf(syncErr))
}

// markChanged records that the request's queue or topic has just changed, so that the periodic sync does
// not undo the change with stale data from AWS. If edit is not nil, it is also applied to the resource's
// migration state. Call markChanged before applying the change locally.
func (r *request) markChanged(ctx context.Context, edit func(*upstream.Resource)) error {
	_, err := r.attachment.UpdateResource(ctx, r.resource, func(state *upstream.Resource) {
		if edit != nil {
			edit(state)
		}
		state.Changed = r.attachment.Now()
	})
	return err
}

// mirror applies the call locally after AWS has accepted it. It first marks the resource as recently
// changed, and applies edit, if it is not nil, to the resource's migration state.
func (r *request) mirror(ctx context.Context, edit func(*upstream.Resource)) (compat.Result, error) {
	if err := r.markChanged(ctx, edit); err != nil {
		return compat.Result{}, err
	}
	return r.local(engine.Mirroring(ctx))
}

// mirrorOrSync repeats a forwarded creation or update locally. If that fails, it imports the resource from
// AWS instead.
func (r *request) mirrorOrSync(ctx context.Context) (compat.Result, error) {
	result, err := r.mirror(ctx, nil)
	return result, r.syncIfFailed(ctx, err)
}

// syncIfFailed imports a change from AWS if applying it locally has failed with mirrorErr.
func (r *request) syncIfFailed(ctx context.Context, mirrorErr error) error {
	if mirrorErr == nil {
		return nil
	}

	_, err := r.attachment.UpdateResource(ctx, r.resource, func(state *upstream.Resource) { state.Changed = time.Time{} })
	if err != nil {
		return appliedOnlyOnAWS(mirrorErr)
	}

	if err := r.syncNow(ctx, r.resource, ordinary); err != nil {
		return appliedOnlyOnAWS(mirrorErr)
	}
	return nil
}

// deleteOnBothSides forwards an authorized deletion to AWS and then applies it locally, even if AWS no
// longer has the resource. edit, if it is not nil, updates the resource's migration state.
func (r *request) deleteOnBothSides(ctx context.Context, edit func(*upstream.Resource)) error {
	if _, err := r.forward(ctx); err != nil && !isNotFound(err) {
		return err
	}
	_, err := r.mirror(ctx, edit)
	// A concurrent sync may have deleted the local queue already.
	if engine.HasCode(err, engine.QueueNotFound) {
		return nil
	}
	return appliedOnlyOnAWS(err)
}

// forget resets the migration state of a queue or topic to the zero value.
func forget(state *upstream.Resource) { *state = upstream.Resource{} }

// appliedOnlyOnAWS converts err to a 503 error that tells the client to retry, because AWS accepted the
// call but this server could not apply it. It returns nil if err is nil.
func appliedOnlyOnAWS(err error) error {
	if err == nil {
		return nil
	}
	return unavailable("AWS has accepted the call, but this server could not apply it: %s. Repeat the call", textOf(err))
}
