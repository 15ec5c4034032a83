package topics

import (
	"context"
	"maps"
	"net/mail"
	"regexp"
	"strconv"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/protocol"
	"queues/protocol/sns"
)

// subscribe subscribes an endpoint to a topic. If the subscription already exists, it succeeds only if the
// given attributes match.
//
// https://docs.aws.amazon.com/sns/latest/api/API_Subscribe.html
func (s *Service) subscribe(ctx context.Context, c Caller, in *sns.SubscribeInput) (compat.Result, error) {
	name, err := c.requiredTopic(in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}
	if in.Protocol == nil {
		return compat.Result{}, sns.Missing("protocol")
	}
	// Bound the endpoint before authorization matches policy conditions against it.
	if len(deref(in.Endpoint)) > maxReference {
		return compat.Result{}, sns.Invalid("Endpoint")
	}

	a := subscriptionChange{protocol: topic.Protocol(*in.Protocol), endpoint: deref(in.Endpoint), owner: c.Account}
	a.attributeChange = attributeChange{Options: s.options, topic: name, attributes: map[string]string{}}
	if c.Lenient && a.protocol == topic.SQS {
		a.repairEndpoint(c)
	}

	t, err := s.topics.OpenToSubscribe(ctx, c.Who(), name, a.protocol, a.endpoint)
	createsTopic := s.options.CreateOnSubscribe && c.Lenient && engine.HasCode(err, engine.TopicNotFound)
	if err != nil && !createsTopic {
		return compat.Result{}, err
	}

	if err := checkEndpoint(name, a.protocol, a.endpoint); err != nil {
		return compat.Result{}, err
	}
	if err := a.setAll(in.Attributes); err != nil {
		return compat.Result{}, err
	}

	// The topic is created after validation, so that an invalid request changes nothing.
	if createsTopic {
		if t, err = s.createForSubscription(ctx, c, &a); err != nil {
			return compat.Result{}, err
		}
	}

	sub, err := t.Subscribe(ctx, topic.SubscribeParams{
		Attributes:    a.attributes,
		Principal:     c.ARN,
		BaseURL:       c.BaseURL,
		CheckExisting: func(existing *topic.Subscription) error { return a.checkSame(existing, in.Attributes) },
	})
	if err != nil {
		return compat.Result{}, err
	}

	out := &sns.SubscribeOutput{SubscriptionARN: &sub.ARN}
	wantsARN := in.ReturnSubscriptionARN != nil && *in.ReturnSubscriptionARN
	if sub.State == topic.Pending && !wantsARN {
		out.SubscriptionARN = new("pending confirmation")
	}
	return compat.Result{Output: out, Warning: a.warning}, nil
}

// createForSubscription creates the missing topic of a Subscribe request with default attributes, and
// authorizes the caller to subscribe to it. It adds a warning to a, because AWS would reject the request.
func (s *Service) createForSubscription(ctx context.Context, c Caller, a *subscriptionChange) (topic.Subscriber, error) {
	owner := c
	owner.Account = a.topic.Account
	owner.Region = a.topic.Region
	attributes := map[string]string{attrFIFOTopic: strconv.FormatBool(a.topic.FIFO())}
	if _, err := s.createTopic(ctx, owner, &sns.CreateTopicInput{Name: &a.topic.Name, Attributes: attributes}); err != nil {
		return topic.Subscriber{}, err
	}
	created := "created the missing topic " + a.topic.Name + " with default attributes: on AWS, Subscribe fails unless CreateTopic comes first"
	a.warning = strings.TrimPrefix(a.warning+"; "+created, "; ")
	return s.topics.OpenToSubscribe(ctx, c.Who(), a.topic, a.protocol, a.endpoint)
}

// repairEndpoint rewrites two legacy forms of SQS endpoint to a valid queue ARN, with a warning: a queue
// URL, and an ARN in the region "elasticmq". LocalStack accepted both before version 1.
func (s *subscriptionChange) repairEndpoint(c Caller) {
	queue, isARN := compat.ParseQueueARN(s.endpoint)
	switch {
	case isARN && queue.Region == "elasticmq" && c.Region != queue.Region:
		queue.Region = c.Region
	case strings.Contains(s.endpoint, "://"):
		queue, _ = c.ParseQueueURL(s.endpoint)
	default:
		return
	}

	s.endpoint = compat.QueueARN(queue)
	s.warning = "the endpoint is changed to " + s.endpoint + ", the only form that AWS accepts"
}

// checkSame returns an error if setting the given attributes would change a subscription.
func (s *subscriptionChange) checkSame(existing *topic.Subscription, given map[string]string) error {
	trial := *s
	trial.attributes = map[string]string{}
	maps.Copy(trial.attributes, existing.Attributes)
	if trial.setAll(given) != nil || !maps.Equal(trial.attributes, existing.Attributes) {
		return sns.Invalid(attributesPrefix + "Subscription already exists with different attributes")
	}
	return nil
}

// phoneNumber is digits, with single separators between them.
var phoneNumber = regexp.MustCompile(`^\+?[0-9]([-./]?[0-9])*$`)

func isPhoneNumber(text string) bool {
	return len(text) <= maxReference && phoneNumber.MatchString(text)
}

// endpointChecks return the error for an endpoint that does not fit its protocol.
var endpointChecks = map[topic.Protocol]func(endpoint string) error{
	topic.SQS: func(endpoint string) error {
		queue, ok := compat.ParseQueueARN(endpoint)
		return rejectUnless(ok && compat.IsIdentifier(queue.Region), "SQS endpoint ARN")
	},
	topic.Lambda: func(endpoint string) error {
		return rejectUnless(compat.IsIdentifier(topic.FunctionOf(endpoint)), "Lambda endpoint ARN")
	},
	topic.HTTP:      checkScheme("http://"),
	topic.HTTPS:     checkScheme("https://"),
	topic.Email:     checkEmail,
	topic.EmailJSON: checkEmail,
	topic.SMS: func(endpoint string) error {
		if !isPhoneNumber(endpoint) {
			return sns.InvalidParameter.New("Invalid SMS endpoint: " + clip(endpoint))
		}
		return nil
	},
	topic.Application: checkARN("Application endpoint arn invalid"),
	topic.Firehose:    checkARN("Firehose endpoint ARN"),
}

// checkScheme returns an endpoint check that requires the given URL prefix.
func checkScheme(prefix string) func(string) error {
	return func(endpoint string) error {
		return rejectUnless(strings.HasPrefix(endpoint, prefix), "Endpoint must match the specified protocol")
	}
}

func checkEmail(endpoint string) error {
	address, err := mail.ParseAddress(endpoint)
	return rejectUnless(err == nil && address.Address == endpoint, "Email address")
}

// checkARN returns an endpoint check that fails with text unless the endpoint is an ARN.
func checkARN(text string) func(string) error {
	return func(endpoint string) error {
		_, ok := arn.Parse(endpoint)
		return rejectUnless(ok, text)
	}
}

func checkEndpoint(name topic.Name, p topic.Protocol, endpoint string) error {
	check, known := endpointChecks[p]
	switch {
	case !known:
		return sns.Invalid("Amazon SNS does not support this protocol string: " + clip(string(p)))
	case name.FIFO() && p != topic.SQS:
		return sns.Invalid("Invalid protocol type: " + string(p))
	case len(endpoint) > maxReference || !protocol.ValidText(endpoint):
		return sns.Invalid("Endpoint")
	}

	if err := check(endpoint); err != nil {
		return rejectionToWireError("", err)
	}
	if p == topic.SQS && strings.HasSuffix(endpoint, ".fifo") && !name.FIFO() {
		// AWS doubles the prefix.
		return sns.Invalid("Invalid parameter: Endpoint Reason: FIFO SQS Queues can not be subscribed to standard SNS topics")
	}
	return nil
}
