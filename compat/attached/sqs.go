package attached

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"queues/compat"
	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// SQS is the SQS API with the routing of an attached account.
type SQS struct{ s *Service }

// SQS returns a handler that serves SQS calls locally or forwards them to the attached AWS account.
func (s *Service) SQS() SQS { return SQS{s} }

// Do serves an SQS call like [compat.Service.Do], and forwards it to AWS where the attached account
// requires that.
func (svc SQS) Do(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	if !svc.s.engine.HasAttached() {
		return svc.s.sqs.Do(ctx, c, call)
	}
	return svc.route(ctx, c, call)
}

func (svc SQS) route(ctx context.Context, c compat.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	s := svc.s
	if isFromDownstream(c) {
		return compat.Result{}, errLoop()
	}

	name, ok := c.QueueIn(call)
	if !ok {
		name = engine.QueueName{Namespace: engine.Namespace{Account: c.Account, Region: c.Region}}
	}
	if !ok || !s.engine.IsAttached(name.Namespace) {
		return s.serveOutside(ctx, c, call.Operation, name, func() (compat.Result, *protocol.Error) { return s.sqs.Do(ctx, c, call) })
	}

	c.Lenient = false        // AWS must get what the caller asked for, not a repaired call
	c.AnyPolicyAction = true // AWS validates the policy
	r := &queueRequest{
		name: name,
		request: request{
			Service:    s,
			api:        sqs.Service,
			caller:     c,
			call:       call,
			resource:   queueResource(name.Name),
			runLocally: func(ctx context.Context) (compat.Result, *protocol.Error) { return s.sqs.Do(ctx, c, call) },
		},
	}

	serve, isForwarded := forwardedQueueCalls[call.Operation]
	if !isForwarded {
		serve = (*queueRequest).tryLocally
	}

	result, err := serve(r, ctx)
	if err != nil {
		return compat.Result{}, compat.WireError(err)
	}
	return result, nil
}

// forwardedQueueCalls has the calls that this package can send to AWS. The engine routes message calls.
var forwardedQueueCalls = map[protocol.Operation]func(*queueRequest, context.Context) (compat.Result, error){
	sqs.CreateQueue:           (*queueRequest).create,
	sqs.SetQueueAttributes:    (*queueRequest).configure,
	sqs.TagQueue:              (*queueRequest).configure,
	sqs.UntagQueue:            (*queueRequest).configure,
	sqs.AddPermission:         (*queueRequest).configure,
	sqs.RemovePermission:      (*queueRequest).configure,
	sqs.DeleteQueue:           (*queueRequest).delete,
	sqs.PurgeQueue:            (*queueRequest).purge,
	sqs.StartMessageMoveTask:  (*queueRequest).startMove,
	sqs.ListMessageMoveTasks:  (*queueRequest).listMoves,
	sqs.CancelMessageMoveTask: (*queueRequest).cancelMove,
}

type queueRequest struct {
	request
	name engine.QueueName
}

// tryLocally runs the call locally. If the outcome suggests that AWS has a queue or a setting that
// has not been imported yet, it syncs and runs the call again.
func (r *queueRequest) tryLocally(ctx context.Context) (compat.Result, error) {
	result, err := r.local(ctx)
	if !r.mayBeOutdated(err) {
		return result, err
	}

	names := []string{r.name.Name}
	if target, ok := compat.TargetIn(r.call, r.name); ok && target != r.name && target.Namespace == r.name.Namespace {
		if err := r.engine.AuthorizeDeadLetterQueue(ctx, r.caller.Who(), r.name, target); err != nil {
			return compat.Result{}, err
		}
		names = append(names, target.Name)
	}

	for _, name := range names {
		if err := r.syncNow(ctx, queueResource(name), ordinary); err != nil {
			return compat.Result{}, err
		}
	}

	return r.local(ctx)
}

// mayBeOutdated reports whether a local error could be caused by a queue or setting that has not been
// imported yet. It matches only errors that the engine returns after authorizing the caller.
func (r *queueRequest) mayBeOutdated(err error) bool {
	if e, ok := errors.AsType[*protocol.Error](err); ok && e.Kind == sqs.QueueNameExists {
		return true
	}
	// If AWS already has the queue, it may have more settings than the call names.
	wouldCreate := r.call.Operation == sqs.CreateQueue && errors.Is(err, engine.ErrAttached)
	return wouldCreate || engine.HasCode(err, engine.QueueNotFound) || engine.HasCode(err, engine.NoTarget)
}

// configure validates a change locally, forwards it to AWS, and then applies it locally.
func (r *queueRequest) configure(ctx context.Context) (compat.Result, error) {
	result, localErr := r.tryLocally(ctx)
	if errors.Is(localErr, compat.ErrPolicyDiffers) || errors.Is(localErr, compat.ErrTagsDiffer) {
		return r.forward(ctx) // only AWS knows which policies and tags it treats as equal
	}
	if !isApproved(localErr) {
		return result, localErr
	}

	ctx, cancel := engine.Detach(ctx) // a caller that disconnects must not leave the two sides different
	defer cancel()
	if _, err := r.forward(ctx); err != nil {
		return result, err
	}
	if localErr == nil {
		return result, nil
	}

	return r.mirrorOrSync(ctx)
}

func (r *queueRequest) create(ctx context.Context) (compat.Result, error) {
	result, err := r.configure(ctx)
	if err != nil {
		return result, err
	}

	q, err := r.engine.LookupName(ctx, r.name)
	if err != nil {
		return result, appliedOnlyOnAWS(err)
	}
	if err := r.attachment.Link(ctx, q); err != nil {
		return result, appliedOnlyOnAWS(err)
	}

	result.Output = &sqs.CreateQueueOutput{QueueURL: new(r.caller.QueueURL(r.name))}
	return result, nil
}

func (r *queueRequest) delete(ctx context.Context) (compat.Result, error) {
	if result, err := r.tryLocally(ctx); !errors.Is(err, engine.ErrAttached) {
		return result, err
	}
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	return compat.Result{}, r.deleteOnBothSides(ctx, forget)
}

func (r *queueRequest) purge(ctx context.Context) (compat.Result, error) {
	if result, err := r.tryLocally(ctx); !errors.Is(err, engine.ErrAttached) {
		return result, err
	}
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	if result, err := r.forward(ctx); err != nil {
		return result, err
	}
	result, err := r.local(engine.Mirroring(ctx))
	return result, appliedOnlyOnAWS(err)
}

// startMove serves StartMessageMoveTask. If the source queue is proxied to AWS, it starts the task on AWS,
// and starts a second task locally if the local queue also holds messages. Otherwise it starts only a
// local task.
func (r *queueRequest) startMove(ctx context.Context) (compat.Result, error) {
	if result, err := r.tryLocally(ctx); !errors.Is(err, engine.ErrAttached) {
		return result, err
	}
	ctx, cancel := engine.Detach(ctx)
	defer cancel()

	q, err := r.engine.LookupName(ctx, r.name)
	if err != nil {
		return compat.Result{}, err
	}

	counts, err := r.engine.Local(q).Counts(ctx)
	if err != nil {
		return compat.Result{}, err
	}
	hasLocal := total(counts) > 0

	result, err := r.forward(ctx)
	if err != nil {
		return result, err
	}
	// An empty local task would be listed first, and would make AWS's task look completed.
	if !hasLocal {
		return result, nil
	}

	_, err = r.local(engine.Mirroring(ctx))
	if engine.HasCode(err, engine.MoveInProgress) {
		return result, nil
	}
	return result, appliedOnlyOnAWS(err)
}

func (r *queueRequest) listMoves(ctx context.Context) (compat.Result, error) {
	result, err := r.tryLocally(ctx)
	if err != nil {
		return result, err
	}

	q, err := r.engine.LookupName(ctx, r.name)
	if err != nil {
		return result, err
	}

	isProxy, err := r.options.Upstreams.IsProxy(ctx, q)
	if err != nil {
		return result, err
	}
	if !isProxy {
		return result, nil
	}

	remote, err := r.forward(ctx)
	if err != nil {
		return result, err
	}

	out := result.Output.(*sqs.ListMessageMoveTasksOutput)
	tasks := slices.Concat(remote.Output.(*sqs.ListMessageMoveTasksOutput).Results, out.Results)
	slices.SortStableFunc(tasks, func(a, b sqs.ListMessageMoveTasksResultEntry) int {
		return cmp.Compare(deref(b.StartedTimestamp), deref(a.StartedTimestamp))
	})
	limit := max(1, int(deref(r.call.Input.(*sqs.ListMessageMoveTasksInput).MaxResults)))
	out.Results = tasks[:min(limit, len(tasks))]
	return result, nil
}

func (r *queueRequest) cancelMove(ctx context.Context) (compat.Result, error) {
	if result, err := r.tryLocally(ctx); !engine.HasCode(err, engine.MoveNotFound) {
		return result, err
	}
	return r.forward(ctx)
}
