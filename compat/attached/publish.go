package attached

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/protocol"
	"queues/protocol/sns"
)

var errTopicInProxy error = &engine.Error{Code: engine.NotLocal, Text: "the topic is in the stage proxy"}

// publish handles a Publish or PublishBatch call locally, or forwards it to AWS if the topic or a
// subscribed queue has not been migrated to this server.
func (r *topicRequest) publish(ctx context.Context) (compat.Result, error) {
	result, err := r.tryLocally(ctx)
	if !engine.HasCode(err, engine.NotLocal) {
		return result, err
	}
	return r.forwardPublish(ctx, errors.Is(err, errTopicInProxy))
}

// forwardPublish forwards an authorized Publish or PublishBatch call to AWS. Unless wasInProxy says that
// the topic was already forwarding, it first calls [Service.revertIfBlocked]. The subscriptions that
// only this server still has get their copies afterwards.
func (r *topicRequest) forwardPublish(ctx context.Context, wasInProxy bool) (compat.Result, error) {
	if !wasInProxy {
		// The stage changes first, so that no later publish is stored locally and overtakes this publish.
		if err := r.revertIfBlocked(ctx, r.name); err != nil {
			return compat.Result{}, err
		}
	}

	state, err := r.attachment.Resource(ctx, r.resource)
	if err != nil {
		return compat.Result{}, err
	}
	if slices.Contains(state.Missing, missingTopic) {
		return compat.Result{}, unavailable(`the topic %s is in the stage proxy, but was deleted on AWS. See "queues migrate status"`, r.name.Name)
	}

	t, kept, err := r.keptQueues(ctx, r.name, state)
	if err != nil {
		return compat.Result{}, err
	}
	if len(kept) > 0 { // a caller that disconnects must not leave some subscribers without the message
		var cancel context.CancelFunc
		ctx, cancel = engine.Detach(ctx)
		defer cancel()
	}

	result, err := r.forward(ctx)
	r.recordPublish(ctx, state, err)
	if denied, ok := errors.AsType[*DeniedError](err); ok {
		// AWS denied the server, not the publisher, so return an error that the publisher retries.
		return result, unavailable("%v", denied)
	}
	if e, ok := errors.AsType[*protocol.Error](err); ok && e.Kind.Status >= 500 {
		e.Cause = unavailable("AWS has failed the publish") // so that the topic reports it
	}
	if err != nil {
		return result, err
	}

	if batch, ok := result.Output.(*sns.PublishBatchOutput); ok {
		completeBatch(batch)
	}

	if len(kept) == 0 {
		return result, nil
	}
	return result, r.copyToKept(ctx, t, kept, result.Output)
}

// recordPublish stores whether AWS denies the publishes of a topic, so that the status reports it on every node.
func (s *Service) recordPublish(ctx context.Context, state upstream.Resource, publishErr error) {
	text := ""
	if denied, ok := errors.AsType[*DeniedError](publishErr); ok {
		text = denied.Error()
	} else if publishErr != nil {
		return
	}
	if text != state.PublishError {
		// If this fails, the next publish tries again.
		_, _ = s.attachment.UpdateResource(ctx, state.ResourceName, func(state *upstream.Resource) { state.PublishError = text })
	}
}

// copyToKept delivers the messages that AWS has accepted to the queues of [Service.keptQueues]. It follows
// the call to AWS, so that the copies have AWS's message IDs, and a rejected message reaches nobody.
func (r *topicRequest) copyToKept(ctx context.Context, t *topic.Topic, kept map[engine.QueueName]bool, output any) error {
	deliver := func(in *sns.PublishInput, id, sequence *string) error {
		m, err := topics.ReadMessage(topics.Caller{Caller: r.caller}, t, in)
		if err != nil {
			return err
		}

		// The copy is needed even if another server than AWS has chosen other formats.
		parsed, _ := uuid.Parse(deref(id))
		number, _ := strconv.ParseUint(strings.TrimPrefix(deref(sequence), "1"), 10, 64)
		return r.options.Topics.CopyForwarded(ctx, t, topic.Forwarded{Message: m, ID: engine.MessageID(parsed), Sequence: number}, kept)
	}

	if out, ok := output.(*sns.PublishOutput); ok {
		return deliver(r.call.Input.(*sns.PublishInput), out.MessageID, out.SequenceNumber)
	}

	accepted := output.(*sns.PublishBatchOutput).Successful
	for _, e := range r.call.Input.(*sns.PublishBatchInput).Entries {
		i := slices.IndexFunc(accepted, func(a sns.PublishBatchResultEntry) bool { return deref(a.ID) == deref(e.ID) })
		if i < 0 {
			continue
		}

		in := &sns.PublishInput{
			Message:                e.Message,
			Subject:                e.Subject,
			MessageStructure:       e.MessageStructure,
			MessageAttributes:      e.MessageAttributes,
			MessageGroupID:         e.MessageGroupID,
			MessageDeduplicationID: e.MessageDeduplicationID,
		}
		if err := deliver(in, accepted[i].MessageID, accepted[i].SequenceNumber); err != nil {
			return err
		}
	}
	return nil
}

// completeBatch replaces nil lists, error codes and error messages in a PublishBatch response from AWS
// with empty values, because the logging code expects them to be set.
func completeBatch(out *sns.PublishBatchOutput) {
	out.Successful = append([]sns.PublishBatchResultEntry{}, out.Successful...)
	out.Failed = append([]sns.BatchResultErrorEntry{}, out.Failed...)
	for i := range out.Failed {
		entry := &out.Failed[i]
		entry.Code = new(deref(entry.Code))
		entry.Message = new(deref(entry.Message))
	}
}

// publishRouter implements [topic.Upstream].
type publishRouter struct{ s *Service }

// RequireLocal returns a NotLocal error if publishes to the topic must be forwarded to AWS. It reads the
// store instead of a cache, because the order of a FIFO topic requires all nodes to agree.
func (p publishRouter) RequireLocal(ctx context.Context, name topic.Name) error {
	state, err := p.s.attachment.Resource(ctx, topicResource(name.Name))
	if err != nil {
		return err
	}
	if !state.IsLocal {
		return errTopicInProxy
	}
	return nil
}

// Publish publishes m to the topic on AWS and returns the message ID. It is used for messages from the
// console, the CLI and alarms. It returns UpstreamRejected if a retry would also fail.
func (p publishRouter) Publish(ctx context.Context, who engine.Principal, name topic.Name, m topic.Message) (engine.Sent, error) {
	r := &topicRequest{
		name: name,
		request: request{
			Service:  p.s,
			api:      sns.Service,
			caller:   compat.Caller{Request: who.Request, TraceID: m.Trace},
			call:     protocol.Call{Operation: sns.Publish, Input: publishInput(name, m)},
			resource: topicResource(name.Name),
		},
	}

	const wasInProxy = false
	result, err := r.forwardPublish(ctx, wasInProxy)
	if IsPermanent(err) {
		return engine.Sent{}, &engine.Error{Code: engine.UpstreamRejected, Text: "AWS rejected the message: " + textOf(err)}
	}
	if err != nil {
		return engine.Sent{}, unavailable("%s", textOf(err))
	}

	id, _ := uuid.Parse(deref(result.Output.(*sns.PublishOutput).MessageID)) // the message is published, whatever its ID
	return engine.Sent{ID: engine.MessageID(id)}, nil
}

func publishInput(name topic.Name, m topic.Message) *sns.PublishInput {
	optional := func(text string) *string {
		if text == "" {
			return nil
		}
		return &text
	}

	in := &sns.PublishInput{
		TopicARN:               new(name.ARN()),
		Message:                &m.Body,
		Subject:                optional(m.Subject),
		MessageGroupID:         optional(m.Group),
		MessageDeduplicationID: optional(m.Dedup),
		MessageAttributes:      map[string]protocol.MessageAttributeValue{},
	}
	if m.Structure != nil {
		in.MessageStructure = new("json")
	}

	for _, a := range m.Attributes {
		value := protocol.MessageAttributeValue{DataType: &a.Type}
		if strings.HasPrefix(a.Type, "Binary") {
			value.BinaryValue = a.Value
		} else {
			value.StringValue = new(string(a.Value))
		}
		in.MessageAttributes[a.Name] = value
	}

	return in
}
