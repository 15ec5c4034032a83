package attached

import (
	"context"
	"errors"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// SNS is the SNS API with the routing of an attached account.
type SNS struct{ s *Service }

// SNS returns a handler that serves SNS calls locally or forwards them to the attached AWS account.
func (s *Service) SNS() SNS { return SNS{s} }

// Do serves an SNS call like [topics.Service.Do], and forwards it to AWS where the attached account
// requires that.
func (svc SNS) Do(ctx context.Context, c topics.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	if !svc.s.engine.HasAttached() {
		return svc.s.options.SNS.Do(ctx, c, call)
	}
	return svc.route(ctx, c, call)
}

func (svc SNS) route(ctx context.Context, c topics.Caller, call protocol.Call) (compat.Result, *protocol.Error) {
	s := svc.s
	if isFromDownstream(c.Caller) {
		return compat.Result{}, errLoop()
	}

	name, ok := c.TopicOf(call)
	serve := topicCalls[call.Operation]
	if serve == nil || (!ok && name.Name == "") {
		return s.options.SNS.Do(ctx, c, call)
	}
	if !ok || !s.engine.IsAttached(name.Namespace) {
		return s.serveOutside(ctx, c.Caller, call.Operation, engine.QueueName(name), func() (compat.Result, *protocol.Error) { return s.options.SNS.Do(ctx, c, call) })
	}

	isAnonymous := s.engine.HasAuthorizer() && c.Identity == nil
	// AWS would see the server's signature, and end a subscription that a link may not end.
	isUnsubscribeLink := c.Unsigned && call.Operation == sns.Unsubscribe
	if isAnonymous || isUnsubscribeLink {
		return compat.Result{}, protocol.MissingAuthenticationToken.New("Request is missing Authentication Token")
	}

	c.Lenient = false // AWS must get what the caller asked for, not a repaired call
	r := &topicRequest{
		name: name,
		request: request{
			Service:    s,
			api:        sns.Service,
			caller:     c.Caller,
			call:       call,
			resource:   topicResource(name.Name),
			runLocally: func(ctx context.Context) (compat.Result, *protocol.Error) { return s.options.SNS.Do(ctx, c, call) },
		},
	}

	result, err := serve(r, ctx)
	if err != nil {
		return compat.Result{}, topics.WireError(err)
	}
	return result, nil
}

type topicHandler func(*topicRequest, context.Context) (compat.Result, error)

var topicCalls = map[protocol.Operation]topicHandler{
	sns.Publish:                   (*topicRequest).publish,
	sns.PublishBatch:              (*topicRequest).publish,
	sns.CreateTopic:               (*topicRequest).configure,
	sns.SetTopicAttributes:        (*topicRequest).configure,
	sns.TagResource:               (*topicRequest).configure,
	sns.UntagResource:             (*topicRequest).configure,
	sns.AddPermission:             (*topicRequest).configure,
	sns.RemovePermission:          (*topicRequest).configure,
	sns.DeleteTopic:               (*topicRequest).delete,
	sns.Subscribe:                 (*topicRequest).subscribe,
	sns.Unsubscribe:               (*topicRequest).unsubscribe,
	sns.SetSubscriptionAttributes: (*topicRequest).configureSubscription,
	sns.ConfirmSubscription:       onlyOnAWS(engine.ActionSubscribe),
	sns.GetSubscriptionAttributes: onlyOnAWS(engine.ActionInspectSubscription),
	sns.GetTopicAttributes:        onlyOnAWS(engine.ActionInspect),
	sns.ListSubscriptions:         onlyOnAWS(engine.ActionListOwnSubscriptions),
	sns.ListSubscriptionsByTopic:  onlyOnAWS(engine.ActionListSubscriptions),
	sns.ListTagsForResource:       onlyOnAWS(engine.ActionListTags),
	sns.ListTopics:                onlyOnAWS(engine.ActionList),
}

type topicRequest struct {
	request
	name topic.Name
}

// tryLocally runs the SNS call on this server. If the topic does not exist locally, it imports the topic
// from AWS and runs the call again.
func (r *topicRequest) tryLocally(ctx context.Context) (compat.Result, error) {
	result, err := r.local(ctx)
	// If AWS already has the topic, it may have more settings than the call names.
	wouldCreate := r.call.Operation == sns.CreateTopic && errors.Is(err, engine.ErrAttached)
	if !wouldCreate && !engine.HasCode(err, engine.TopicNotFound) {
		return result, err
	}
	if err := r.syncNow(ctx, r.resource, ordinary); err != nil {
		return compat.Result{}, err
	}
	return r.local(ctx)
}

// authorize checks a permission without running the call. An unknown topic is imported and checked
// again, because its policy may deny the caller. It returns TopicNotFound if AWS lacks the topic too.
func (r *topicRequest) authorize(ctx context.Context, action engine.Action) (topic.Grant, error) {
	a := engine.Access{
		Who:    r.caller.Who(),
		Action: action,
		Name:   engine.QueueName(r.name),
		Topic:  true,
	}
	if r.name.Name == "" {
		return topic.Grant{}, r.engine.Authorize(ctx, a)
	}
	if r.subscriptionID() != "" {
		a.Owner = r.name.Account // the call will use the server's credentials, and so act as that account
	}

	g, err := r.options.Topics.OpenWith(ctx, a)
	if !engine.HasCode(err, engine.TopicNotFound) {
		return g, err
	}

	if err := r.syncNow(ctx, r.resource, ordinary); err != nil {
		return g, err
	}
	return r.options.Topics.OpenWith(ctx, a)
}

// configure validates a change locally, forwards it to AWS, and then applies it locally.
func (r *topicRequest) configure(ctx context.Context) (compat.Result, error) {
	result, localErr := r.tryLocally(ctx)
	if errors.Is(localErr, compat.ErrPolicyDiffers) {
		return r.forward(ctx) // only AWS knows which spellings of a policy it treats as equal
	}
	if !isApproved(localErr) {
		return result, localErr
	}

	ctx, cancel := engine.Detach(ctx) // a caller that disconnects must not leave the two sides different
	defer cancel()
	remote, err := r.forward(ctx)
	if err != nil {
		return remote, err
	}
	if localErr == nil {
		return remote, nil
	}

	result, err = r.mirrorOrSync(ctx)
	if err != nil {
		return result, err
	}

	result.Output = remote.Output
	return result, nil
}

func (r *topicRequest) delete(ctx context.Context) (compat.Result, error) {
	_, err := r.authorize(ctx, engine.ActionDelete)
	if engine.HasCode(err, engine.TopicNotFound) {
		return compat.Result{}, nil
	}
	if err != nil {
		return compat.Result{}, err
	}
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	return compat.Result{}, r.deleteOnBothSides(ctx, forget)
}

// onlyOnAWS returns a handler that authorizes the action and forwards the call, because only AWS has all
// subscriptions.
func onlyOnAWS(action engine.Action) topicHandler {
	return func(r *topicRequest, ctx context.Context) (compat.Result, error) {
		_, err := r.authorize(ctx, action)
		if engine.HasCode(err, engine.TopicNotFound) {
			// The local handler knows which error this action returns for a missing topic.
			return r.local(ctx)
		}
		if err != nil {
			return compat.Result{}, err
		}

		result, err := r.forward(ctx)
		if err != nil {
			return compat.Result{}, err
		}

		r.redactEndpoints(ctx, result.Output)
		return result, nil
	}
}

// redactEndpoints edits the subscriptions in a response from AWS in place, to hide the parts of their
// endpoint URLs that the caller may not see.
func (r *topicRequest) redactEndpoints(ctx context.Context, output any) {
	var listed []sns.Subscription
	switch out := output.(type) {
	case *sns.ListSubscriptionsOutput:
		listed = out.Subscriptions
	case *sns.ListSubscriptionsByTopicOutput:
		listed = out.Subscriptions
	case *sns.GetSubscriptionAttributesOutput:
		values := map[string]*string{}
		for _, a := range out.Attributes {
			values[deref(a.Key)] = a.Value
		}
		listed = []sns.Subscription{{
			TopicARN: values["TopicArn"],
			Protocol: values["Protocol"],
			Owner:    values["Owner"],
			Endpoint: values["Endpoint"],
		}}
	}

	for _, s := range listed {
		if s.Endpoint == nil {
			continue
		}
		name, _ := topics.ParseTopicARN(deref(s.TopicARN)) // the URLs of an unknown topic are hidden
		sub := &topic.Subscription{Topic: name, Protocol: topic.Protocol(deref(s.Protocol)), Owner: deref(s.Owner)}
		*s.Endpoint = r.options.Topics.RedactEndpoint(ctx, r.caller.Who(), sub, *s.Endpoint)
	}
}
