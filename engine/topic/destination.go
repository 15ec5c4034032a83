package topic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/policy"
)

// senderID is the SenderId of copies, in the form that AWS uses.
const senderID = "AROAQUEUESTOPICSENDER:AWS-CLOUDCAST"

// MaxEnvelopeBytes limits the size of a copy, which is stored in one piece. It fits the envelope of a 1 MiB
// message in which every character is a quote. As on AWS, a queue's own size limit does not apply to copies.
const MaxEnvelopeBytes = 2*engine.ChunkBytes + 64<<10

// maxRawAttributes is how many attributes a queue's message can have.
const maxRawAttributes = 10

// snsIdentity is the identity that topics use to send to queues. The publisher's permissions are irrelevant.
var snsIdentity = &auth.Identity{Who: policy.Principal{Kind: policy.Service, Name: "sns.amazonaws.com"}}

// sourceConditions supplies the condition keys, such as aws:SourceArn, for a topic's sends to a queue.
type sourceConditions struct {
	topic *Topic
	now   time.Time
}

func (s sourceConditions) Time() time.Time { return s.now }

func (s sourceConditions) Value(key string) (string, bool) {
	switch key {
	case "aws:SourceArn":
		return s.topic.ARN, true
	case "aws:SourceAccount":
		return s.topic.Name.Account, true
	case "aws:SecureTransport":
		return "true", true
	}
	return "", false
}

// destination is a queue that a topic may send to, or the reason why there is none.
type destination struct {
	engine.Grant
	// rejection explains why there is no queue, such as "the queue orders does not exist". It never contains
	// message content.
	rejection string
	// needsAllow is true if a statement in the queue's policy that allows the topic would end the rejection.
	needsAllow bool
}

// destinationOf opens the queue that receives a subscription's copies: the subscribed queue, or the
// backlog of an endpoint or function.
func (s *Service) destinationOf(ctx context.Context, t *Topic, sub *Subscription) (destination, error) {
	if sub.Protocol == SQS {
		return s.openQueue(ctx, t, sub, sub.Queue)
	}
	if !sub.Protocol.isDeliverable() {
		return destination{rejection: "this server does not deliver by the protocol " + string(sub.Protocol)}, nil
	}

	g, err := s.engine.Reopen(ctx, engine.ActionSend, backlogOf(t.Name, sub.ID), engine.QueueID{})
	if engine.HasCode(err, engine.QueueNotFound) {
		return destination{rejection: "the subscription's backlog queue is missing: subscribe again"}, nil
	}
	if err != nil {
		return destination{}, err
	}
	return destination{Grant: g}, nil
}

// openQueue looks up a subscription's queue or dead-letter queue, and authorizes the topic to send to it. A
// missing queue or a denial is reported in the destination instead of as an error. The lookup is by name, so
// a recreated queue continues to receive copies.
func (s *Service) openQueue(ctx context.Context, t *Topic, sub *Subscription, name engine.QueueName) (destination, error) {
	who := engine.Principal{ID: senderID}
	if s.engine.HasAuthorizer() {
		who.Identity = snsIdentity
		who.Request = sourceConditions{topic: t, now: s.engine.WallTime(s.now())}
	}

	g, err := s.engine.Open(ctx, who, engine.ActionSend, name)
	if err == nil {
		return destination{Grant: g}, nil
	}

	// A denial hides whether the queue exists. Only its own account may learn that, or the topic's account
	// once the subscription is confirmed, which shows that the queue's account wants the messages.
	mayNameKey := name.Account == t.Name.Account || sub.State == Confirmed
	if d, ok := errors.AsType[*auth.DeniedError](err); ok && d.MissingKey.Name != "" && mayNameKey {
		return destination{rejection: missingKeyReason(queueDisplayName(t, name), d.MissingKey)}, nil
	}
	if engine.HasCode(err, engine.AccessDenied) && name.Account != t.Name.Account {
		return destination{rejection: "the queue " + queueDisplayName(t, name) + " does not exist, or its policy does not allow this topic", needsAllow: true}, nil
	}
	if engine.HasCode(err, engine.AccessDenied) {
		if _, lookup := s.engine.LookupName(ctx, name); lookup != nil {
			err = lookup
		}
	}

	switch {
	case engine.HasCode(err, engine.QueueNotFound):
		return destination{rejection: "the queue " + queueDisplayName(t, name) + " does not exist" + s.regionHint(ctx, t, name)}, nil
	case engine.HasCode(err, engine.AccessDenied):
		return denied(queueDisplayName(t, name), err), nil
	}
	return destination{}, err
}

// regionHint returns a hint to append to "does not exist" if the topic's account has a queue with the
// same name in another region. Otherwise it returns "".
func (s *Service) regionHint(ctx context.Context, t *Topic, missing engine.QueueName) string {
	const maxNamespaces = 20
	spaces, _ := s.engine.Namespaces(ctx, missing.Name, maxNamespaces) // the hint is optional
	for _, space := range spaces {
		if space.Account == t.Name.Account && space.Region != missing.Region {
			return " in " + missing.Region + ", but one of that name is in " + space.Region
		}
	}
	return ""
}

// queueDisplayName formats a queue name for display, adding its account and region if they differ from the
// topic's.
func queueDisplayName(t *Topic, queue engine.QueueName) string {
	if queue.Namespace == t.Name.Namespace {
		return queue.Name
	}
	return fmt.Sprintf("%s (account %s, region %s)", queue.Name, queue.Account, queue.Region)
}

// denied explains why a queue's policy rejected a send from a topic.
func denied(queue string, err error) destination {
	if d, ok := errors.AsType[*auth.DeniedError](err); ok && d.Statement != nil {
		return destination{rejection: fmt.Sprintf("%s of the policy of the queue %s denies this topic", d.Statement, queue)}
	}
	return destination{rejection: "the policy of the queue " + queue + " does not allow sqs:SendMessage to sns.amazonaws.com for this topic", needsAllow: true}
}

// missingKeyReason explains that a queue's policy rejected a send from a topic for lack of a condition key.
func missingKeyReason(queue string, key policy.MissingKey) string {
	if key.Account == "" {
		return fmt.Sprintf("the policy of the queue %s depends on %s, which a topic on this server does not supply", queue, key.Name)
	}
	const text = `the policy of the queue %s depends on %s, which is unknown until the keys file states it for the account %s under "accounts:"`
	return fmt.Sprintf(text, queue, key.Name, key.Account)
}

// isText reports whether the body is non-empty, and the body and the non-binary attributes contain only
// characters that SQS allows.
func isText(m *engine.Message) bool {
	isInvalid := func(a engine.Attribute) bool {
		return !strings.HasPrefix(a.Type, "Binary") && !engine.IsText(string(a.Value))
	}
	return m.Body != "" && engine.IsText(m.Body) && !slices.ContainsFunc(m.Attributes, isInvalid)
}

// checkCopy returns an error if no queue could hold a subscription's copy. The error fails the publish, because
// a dead-letter queue could not hold the copy either, and AWS's behavior is unknown.
func checkCopy(m *engine.Message, sub *Subscription) error {
	switch {
	case m.Size() > MaxEnvelopeBytes:
		const text = "with its JSON envelope and escaping, the message has %d bytes, but a subscriber can get at most %d; " +
			"publish a shorter message, or encode its control characters in base64"
		return &engine.Error{Code: engine.MessageTooLong, Text: fmt.Sprintf(text, m.Size(), MaxEnvelopeBytes)}
	case sub.Raw && sub.Protocol == SQS && !isText(m):
		const text = "Message Reason: the message is empty or has characters that SQS does not allow, so the subscription %s cannot deliver it raw; " +
			"encode the message in base64, or turn off RawMessageDelivery"
		return &engine.Error{Code: engine.InvalidTopic, Text: fmt.Sprintf(text, sub.ARN)}
	}
	return nil
}

// rejectionReason returns the reason why the destination cannot accept a message, or "" if it can.
func (d destination) rejectionReason(m *engine.Message) string {
	if d.rejection == "" && d.Kind == engine.FIFO && m.Dedup == "" {
		return "the queue " + d.Name.Name + " is FIFO, and the topic is not"
	}
	return d.rejection
}
