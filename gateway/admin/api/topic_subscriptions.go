package api

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
	"queues/protocol/sns"
)

func subscribeQueue(r *request) (any, error) {
	if err := r.authorizeSeeTopic(); err != nil {
		return nil, err
	}

	var in apitypes.NewTopicSubscription
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	protocol, endpoint, err := protocolAndEndpoint(r, in)
	if err != nil {
		return nil, err
	}
	attributes := subscriptionAttributes(r, in.TopicSubscriptionSettings)
	maps.DeleteFunc(attributes, func(_, value string) bool { return value == "" })

	r.status = http.StatusCreated
	_, err = r.callSNS(sns.Subscribe, &sns.SubscribeInput{
		TopicARN:   new(r.topic().ARN()),
		Protocol:   new(string(protocol)),
		Endpoint:   &endpoint,
		Attributes: attributes,
	})
	if err != nil {
		return nil, err
	}

	r.audit("%s %.80q", protocol, in.Queue+in.Function) // a URL may hold a secret
	return changedTopic(r)
}

// protocolAndEndpoint converts the request's queue, URL or function to the Protocol and Endpoint of SNS's
// Subscribe.
func protocolAndEndpoint(r *request, in apitypes.NewTopicSubscription) (_ topic.Protocol, endpoint string, _ error) {
	given := slices.DeleteFunc([]string{in.Queue, in.URL, in.Function}, func(text string) bool { return text == "" })
	switch {
	case len(given) != 1:
		return "", "", jsonapi.Invalid("Give one of queue, url and function.")
	case in.Queue != "":
		return topic.SQS, queueARN(r, in.Queue), nil
	case in.Function != "":
		return topic.Lambda, arn.New("lambda", r.space.Region, r.space.Account, "function:"+in.Function).String(), nil
	case strings.HasPrefix(in.URL, "http:"):
		return topic.HTTP, in.URL, nil
	}
	return topic.HTTPS, in.URL, nil
}

// queueARN returns the ARN for a queue name in the request's namespace. An ARN is returned unchanged.
func queueARN(r *request, nameOrARN string) string {
	if strings.HasPrefix(nameOrARN, "arn:") {
		return nameOrARN
	}
	return compat.QueueARN(r.named(nameOrARN))
}

// subscriptionAttributes converts the non-nil settings to SNS subscription attributes. An empty value
// removes the attribute.
func subscriptionAttributes(r *request, in apitypes.TopicSubscriptionSettings) map[string]string {
	attributes := map[string]string{}
	texts := map[string]*string{
		topic.FilterPolicy:      in.Filter,
		topic.FilterPolicyScope: in.FilterScope,
		topic.DeliveryPolicy:    in.DeliveryPolicy,
		topic.RedrivePolicy:     in.DeadLetterQueue,
	}
	for name, text := range texts {
		if text != nil {
			attributes[name] = *text
		}
	}

	if in.Raw != nil {
		attributes[topic.RawMessageDelivery] = strconv.FormatBool(*in.Raw)
	}
	if queue := attributes[topic.RedrivePolicy]; queue != "" {
		policy, _ := json.Marshal(map[string]string{"deadLetterTargetArn": queueARN(r, queue)}) // texts always encode
		attributes[topic.RedrivePolicy] = string(policy)
	}
	return attributes
}

// unsubscribeFromTopic deletes a topic subscription. Unlike SNS, it also deletes subscriptions that are
// pending confirmation. With confirm, it instead stops the deliveries to a subscription that is already
// deleted, so that a repeated request loses no messages.
func unsubscribeFromTopic(r *request) (any, error) {
	if confirm := r.query.Get("confirm"); confirm != "" {
		if confirm != r.topic().Name {
			return nil, errNotConfirmed("topic")
		}
		r.audit("waiting messages of the subscription %.40q", r.vars["subscription"])
		return nil, r.api.options.Topics.StopDeliveries(r.ctx, r.who, r.topic(), r.vars["subscription"])
	}

	if err := r.authorizeSeeTopic(); err != nil {
		return nil, err
	}

	g, err := r.api.options.Topics.OpenSubscription(r.ctx, r.who, engine.ActionUnsubscribe, r.topic(), r.vars["subscription"])
	if err != nil {
		return nil, err
	}

	r.audit("subscription %s", g.Subscription.ID)
	return nil, g.Unsubscribe(r.ctx)
}

func dismissTopicNotice(r *request) (any, error) {
	g, err := r.openTopic(engine.ActionPause)
	if err != nil {
		return nil, err
	}
	// The response describes the topic, so the caller must also be allowed to see it.
	if err := r.authorizeSeeTopic(); err != nil {
		return nil, err
	}

	var in struct {
		Subscription string `json:"subscription"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	statuses, err := r.api.options.Topics.Statuses(r.ctx, g.Topic)
	if err != nil {
		return nil, err
	}
	if len(statuses) == 0 {
		return nil, errNoTopic
	}

	dismissed := 0
	for _, sub := range statuses[0].Subscriptions {
		chosen := in.Subscription == "" || in.Subscription == sub.ID
		if !chosen || !sub.Dismissible {
			continue
		}
		if err := g.Dismiss(r.ctx, sub.ID); err != nil {
			return nil, err
		}
		dismissed++
	}
	if in.Subscription == "" && statuses[0].Removed.Dismissible {
		if err := g.DismissRemoved(r.ctx); err != nil {
			return nil, err
		}
		dismissed++
	}

	if dismissed == 0 {
		return nil, jsonapi.Errorf(http.StatusConflict, "no_notice", "There is no notice about lost copies or dead letters to dismiss. Other notices disappear when their cause is fixed.")
	}
	r.audit("lost copies of %d subscriptions", dismissed)
	return changedTopic(r)
}
