package topics

import (
	"context"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

// publish sends one message to a topic's subscriptions. A duplicate on a FIFO topic gets the
// original's ID and sequence number.
//
// https://docs.aws.amazon.com/sns/latest/api/API_Publish.html
func (s *Service) publish(ctx context.Context, c Caller, in *sns.PublishInput) (compat.Result, error) {
	if in.Message == nil {
		return compat.Result{}, sns.Missing("message")
	}

	name, err := c.destinationOf(in)
	if err != nil {
		return compat.Result{}, err
	}

	t, err := s.topics.Open(ctx, c.Who(), engine.ActionSend, name)
	if err != nil {
		return compat.Result{}, err
	}

	m, err := ReadMessage(c, t.Topic, in)
	if err != nil {
		return compat.Result{}, err
	}

	sent, err := t.Publish(ctx, []topic.Message{m}, c.Receiver)
	if err != nil {
		return compat.Result{}, err
	}
	return compat.Result{Output: &sns.PublishOutput{MessageID: new(sent[0].ID.String()), SequenceNumber: sequenceNumber(t.Topic, sent[0])}}, nil
}

// ReadMessage validates the message in a Publish request and converts it for the engine. It ignores the
// destination parameters. Any error is a [*protocol.Error].
func ReadMessage(c Caller, t *topic.Topic, in *sns.PublishInput) (topic.Message, error) {
	// AWS checks the size last, but a message that is too long must not be copied or parsed.
	if compat.MessageSize(in.Message, in.MessageAttributes) > t.MaxMessageBytes {
		return topic.Message{}, sns.Invalid("Message too long")
	}
	entry := sns.PublishBatchRequestEntry{
		Message:                in.Message,
		Subject:                in.Subject,
		MessageStructure:       in.MessageStructure,
		MessageDeduplicationID: in.MessageDeduplicationID,
		MessageGroupID:         in.MessageGroupID,
	}
	attributes, attributesErr := readAttributes(c, in.MessageAttributes, "messageAttributes")
	return newMessage(c, t, &entry, attributes, attributesErr)
}

// destinationOf returns the topic in a request's TopicArn or TargetArn. It rejects phone numbers and
// mobile endpoints.
func (c Caller) destinationOf(in *sns.PublishInput) (topic.Name, error) {
	switch {
	case in.PhoneNumber != nil && !isPhoneNumber(*in.PhoneNumber):
		return topic.Name{}, sns.Invalid("PhoneNumber Reason: " + clip(*in.PhoneNumber) + " is not valid to publish to")
	case in.PhoneNumber != nil:
		return topic.Name{}, sns.Invalid("PhoneNumber Reason: this server does not send SMS")
	case in.TopicARN != nil && in.TargetARN != nil:
		return topic.Name{}, sns.Invalid("TopicArn Reason: Both TopicArn and TargetArn specified. Use only one or the other.")
	case in.TopicARN != nil:
		return c.parseTopicARN("TopicArn", *in.TopicARN)
	case in.TargetARN == nil:
		return topic.Name{}, sns.Invalid("TopicArn or TargetArn Reason: no value for required parameter")
	case strings.Contains(*in.TargetARN, ":endpoint/"):
		return topic.Name{}, sns.Invalid("TargetArn Reason: No endpoint found for the target arn specified")
	}
	return c.parseTopicARN("TargetArn", *in.TargetARN)
}
