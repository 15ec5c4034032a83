package topics

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/engine/base/arn"
	"queues/engine/topic"
	"queues/engine/topic/deliverypolicy"
	"queues/engine/topic/filterpolicy"
	"queues/engine/topic/jsonsyntax"
)

// subscriptionChange sets the attributes of one subscription.
type subscriptionChange struct {
	attributeChange
	protocol topic.Protocol
	endpoint string
	owner    string
}

// setAll validates and sets all attributes of a Subscribe request.
func (s *subscriptionChange) setAll(given map[string]string) error {
	// Set the scope and raw delivery first, because they affect how the other attributes are validated.
	first := maps.Clone(given)
	maps.DeleteFunc(first, func(name, _ string) bool { return name != topic.FilterPolicyScope && name != topic.RawMessageDelivery })
	if err := setAll(first, s.set); err != nil {
		return err
	}
	return setAll(given, s.set)
}

// set validates one attribute and stores its normalized value. Any error is a rejection, or is from [unsupported].
//
// https://docs.aws.amazon.com/sns/latest/api/API_SetSubscriptionAttributes.html
func (s *subscriptionChange) set(name, value string) error {
	normal, err := s.read(name, value)
	if err != nil {
		return err
	}

	removesFilter := name == topic.FilterPolicy && normal == "" && s.attributes[name] != ""
	if removesFilter {
		delete(s.attributes, topic.FilterPolicyScope)
	}
	return s.store(name, normal)
}

// read validates a subscription attribute and returns its normalized value.
func (s *subscriptionChange) read(name, value string) (string, error) {
	switch name {
	case topic.RawMessageDelivery:
		return s.readRaw(value)
	case topic.FilterPolicy:
		p, err := filterpolicy.Parse(value, filterpolicy.Scope(s.attributes[topic.FilterPolicyScope]))
		if err != nil {
			return "", rejection(err.Error())
		}
		return p.String(), nil
	case topic.FilterPolicyScope:
		return s.readScope(filterpolicy.Scope(value))
	case topic.RedrivePolicy:
		normal, err := s.readRedrive(value)
		if err != nil {
			return "", rejection(name + ": " + err.Error())
		}
		return normal, nil
	case topic.DeliveryPolicy: // stored for every protocol, although it affects only HTTP
		p, err := deliverypolicy.ParseSubscription(value, s.attributes[topic.RawMessageDelivery] != "")
		if err != nil {
			return "", rejection(name + ": " + err.Error())
		}
		return p.String(), nil
	case "SubscriptionRoleArn":
		return value, rejectUnless(len(value) <= maxReference, name)
	case "ReplayPolicy":
		return s.readUnsupportedPolicy(name, value)
	}
	return "", errUnknownAttribute
}

// readRaw parses RawMessageDelivery, and rejects true if the protocol does not support raw delivery.
func (s *subscriptionChange) readRaw(value string) (string, error) {
	flag, err := readFlag(topic.RawMessageDelivery, value)
	if err != nil {
		return "", err
	}

	canBeRaw := s.protocol == topic.SQS || s.protocol == topic.Firehose || s.protocol.IsHTTP()
	if flag != "" && !canBeRaw {
		return "", rejection("Delivery protocol [" + s.protocol + "] does not support raw message delivery.")
	}
	return flag, nil
}

// readScope validates FilterPolicyScope and returns the value to store, which is "" for the default. The
// existing filter policy must be valid in the new scope.
func (s *subscriptionChange) readScope(scope filterpolicy.Scope) (string, error) {
	if scope != filterpolicy.MessageAttributes && scope != filterpolicy.MessageBody {
		return "", rejection(invalidValue(topic.FilterPolicyScope, string(scope)) + "Please use either MessageBody or MessageAttributes")
	}
	if _, err := filterpolicy.Parse(s.attributes[topic.FilterPolicy], scope); err != nil {
		return "", rejection(err.Error())
	}

	if scope == filterpolicy.MessageAttributes {
		scope = ""
	}
	return string(scope), nil
}

// readRedrive validates a subscription's RedrivePolicy and returns it as compact JSON. The dead-letter
// queue does not have to exist.
func (s *subscriptionChange) readRedrive(value string) (string, error) {
	const errNoTarget rejection = "missing required value"
	if value == "" {
		return "", errNoTarget
	}
	if len(value) > maxRedrivePolicy {
		return "", rejection("must be at most 16384 bytes long")
	}

	compact, isJSON := compat.CompactJSON(value, maxRedrivePolicy)
	if !isJSON {
		return "", rejection("failed to parse JSON. " + jsonsyntax.Describe(value))
	}
	var members map[string]any
	_ = json.Unmarshal(compact, &members) // other JSON values have no members, and are rejected below
	text, given := members["deadLetterTargetArn"].(string)
	delete(members, "deadLetterTargetArn")
	if len(members) > 0 { // such as the maxReceiveCount of a queue's RedrivePolicy
		unknownNames := slices.Collect(maps.Keys(members))
		return "", rejection("invalid JSON. Attribute " + clip(slices.Min(unknownNames)) + " is unknown.")
	}

	_, isARN := arn.Parse(text)
	target, isQueue := compat.ParseQueueARN(text)
	wantsFIFO := s.topic.FIFO() && strings.HasSuffix(s.endpoint, ".fifo")
	isFIFO := strings.HasSuffix(target.Name, ".fifo")
	switch {
	case !given:
		return "", errNoTarget
	case !isARN:
		return "", rejection("deadLetterTargetArn is an invalid arn")
	case !isQueue || !compat.IsIdentifier(target.Region):
		return "", rejection("deadLetterTargetArn must be a SQS queue")
	case target.Region != s.topic.Region:
		return "", rejection("deadLetterTargetArn must be in the same region as the subscription")
	case target.Account != s.owner:
		return "", rejection("deadLetterTargetArn must belong to the same account as the subscription")
	case wantsFIFO && !isFIFO:
		return "", rejection("must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic.")
	case isFIFO && !wantsFIFO:
		return "", rejection("must use a standard queue as DLQ for a standard Subscription.")
	}
	return `{"deadLetterTargetArn":"` + text + `"}`, nil // no part of that ARN needs escaping
}
