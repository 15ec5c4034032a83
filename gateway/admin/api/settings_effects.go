package api

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/monitor/diagnose"
	"queues/engine/topic"
	"queues/gateway/admin/apitypes"
)

// updateEffects describes how a queue differs after an update, except for its tags. The grant is for ActionInspect.
func (r *request) updateEffects(g engine.Grant, was, is *engine.Queue) ([]apitypes.Effect, error) {
	stats, err := g.Stats(r.ctx)
	if err != nil {
		return nil, err
	}

	stored := storedMessages{oldest: stats.Counts.Oldest}
	if is.Retention < was.Retention {
		if stored.hasLongDelay, err = g.MayHaveDelayBeyond(r.ctx, stats.Counts, is.Retention); err != nil {
			return nil, err
		}
	}

	effects := settingEffects(was, is, stored, r.api.engine.Clock().Now())
	effects = append(effects, attributeEffects(r.api.engine, was, is)...)

	// A policy can also depend on the queue's tags.
	changesAccess := compat.PolicyOf(was) != compat.PolicyOf(is) || !maps.Equal(was.Tags, is.Tags)
	if !changesAccess && was.Paused == is.Paused {
		return effects, nil
	}

	v, err := viewFor(r, 0)
	if err != nil {
		return nil, err
	}
	return slices.Concat(effects, v.pauseEffects(was, is), v.lockedOutTopics(was, is)), nil
}

// pauseEffects describes the consumers that pausing or resuming a queue does not reach.
func (v *callerView) pauseEffects(was, is *engine.Queue) (effects []apitypes.Effect) {
	q := v.view.Find(is.Name)
	if q == nil || was.Paused == is.Paused {
		return nil
	}

	if is.Paused && q.IsProxy() {
		effects = append(effects, warning("upstream",
			"%s is in stage proxy, so consumers that call its upstream directly, such as a Lambda trigger, still get messages.", is.Name.Name))
	}
	for _, c := range q.Consumers {
		if !is.Paused && c.State == consumer.Paused {
			effects = append(effects, note("consumer:"+c.Label(), "The consumer %s is still paused, and must be resumed separately.", c.Label()))
		}
	}
	return effects
}

// lockedOutTopics describes the confirmed subscriptions that may send to a queue before an update, but not after it.
// It does not name the topics that the caller may not see.
func (v *callerView) lockedOutTopics(was, is *engine.Queue) (effects []apitypes.Effect) {
	topics := v.api.options.Topics
	for _, f := range v.view.Feeds(is.Name) {
		if f.Subscription.State != topic.Confirmed {
			continue
		}
		if !topics.QueueAllows(v.ctx, f.Topic.Name, was) || topics.QueueAllows(v.ctx, f.Topic.Name, is) {
			continue
		}

		if !v.seesTopic(f.Topic.Topic) {
			effects = append(effects, warning("policy", "The new policy would reject every message of a topic, which delivers to this queue."))
			continue
		}

		from := v.topicLabel(f.Topic.Name)
		if f.DeadLetters {
			effects = append(effects, warning("topic-dead-letters:"+from,
				"The policy no longer allows the topic %s, so the dead letters of its subscription will be dropped.", from))
		} else {
			effects = append(effects, warning("topic:"+from, "The policy no longer allows the topic %s, so its messages will not reach this queue.", from))
		}
	}
	return condense(effects)
}

// storedMessages has the facts that decide whether a shorter retention period loses messages.
type storedMessages struct {
	// oldest is when the oldest message was sent, or zero.
	oldest time.Time
	// hasLongDelay is true if a message's delay may outlast the shorter period.
	hasLongDelay bool
}

// settingEffects describes each changed setting in a sentence. It warns if a shorter retention period would delete
// stored messages. A change that makes sends fail is a warning too.
func settingEffects(was, is *engine.Queue, stored storedMessages, now time.Time) []apitypes.Effect {
	effects := []apitypes.Effect{}
	add := func(changes bool, field, format string, args ...any) {
		if changes {
			effects = append(effects, apitypes.Effect{Code: field, Field: field, Text: fmt.Sprintf(format, args...)})
		}
	}
	warn := func(changes bool, field, format string, args ...any) {
		if changes {
			effects = append(effects, apitypes.Effect{Code: field, Field: field, Text: fmt.Sprintf(format, args...), Warning: true})
		}
	}
	span := func(field, text string, from, to time.Duration) {
		add(from != to, field, "%s %s instead of %s.", text, diagnose.Period(to), diagnose.Period(from))
	}

	span("retentionSeconds", "Messages are kept for", was.Retention, is.Retention)
	age := now.Sub(stored.oldest)
	shortened := is.Retention < was.Retention
	if is.Retention > was.Retention && was.RetentionWith(stored.oldest) > is.Retention {
		effects[0].Text += " Messages from before the last reduction are still kept for " + diagnose.Period(was.EarlierRetention.Period) + "."
	}
	if shortened && !stored.oldest.IsZero() && age >= is.Retention {
		effects[0].Warning = true
		effects[0].Text += " Older ones are deleted at once, and the oldest has been here for " + diagnose.Age(age) + "."
	}

	if stored.hasLongDelay {
		effects[0].Warning = true
		effects[0].Text += " The queue has delayed messages, which could expire before they become visible."
	}

	span("visibilityTimeoutSeconds", "A received message stays in flight for", was.VisibilityTimeout, is.VisibilityTimeout)
	span("delaySeconds", "Messages are delayed for", was.Delay, is.Delay)
	span("receiveWaitSeconds", "A receive waits for up to", was.ReceiveWait, is.ReceiveWait)
	warn(is.MaxSize() < was.MaxSize(), "maxMessageBytes", "A new message may have %s bytes instead of %s. A larger message is rejected.",
		diagnose.Number(is.MaxSize()), diagnose.Number(was.MaxSize()))
	add(is.MaxSize() > was.MaxSize(), "maxMessageBytes", "A new message may have %s bytes instead of %s.",
		diagnose.Number(is.MaxSize()), diagnose.Number(was.MaxSize()))
	add(was.MaxSize() == is.MaxSize() && was.MaxMessageBytes != is.MaxMessageBytes, "maxMessageBytes",
		"The maximum message size stays at %s bytes, because the tag %s overrides this setting.", diagnose.Number(is.MaxSize()), engine.TagMaxSize)
	add(!was.ContentDedup && is.ContentDedup, "contentBasedDedup", "A send without a deduplication id is deduplicated by its body.")
	warn(was.ContentDedup && !is.ContentDedup, "contentBasedDedup", "A send without a deduplication id is rejected.")
	if r := is.Redrive; r != nil {
		add(was.Redrive == nil || *was.Redrive != *r, "redrive",
			"A message moves to %s when its receive count exceeds %d. This also applies to messages already in the queue.", r.Target.Name, r.MaxReceives)
	} else {
		add(was.Redrive != nil, "redrive", "A message that fails is redelivered until it expires.")
	}

	add(!was.Paused && is.Paused, "paused", "The queue is paused: receives get nothing. Sends are accepted, and messages still expire.")
	add(was.Paused && !is.Paused, "paused", "The queue is resumed: receives get messages again.")
	return effects
}

// attributeEffects describes in sentences how the queue attributes without a dedicated API field, such as
// Policy, differ between was and is. See [compat.OtherAttributes].
func attributeEffects(e *engine.Engine, was, is *engine.Queue) (effects []apitypes.Effect) {
	before := compat.OtherAttributes(was)
	after := compat.OtherAttributes(is)
	newKey := was.EncryptionKey() != is.EncryptionKey()
	for _, setting := range compat.Settings {
		name := setting.Name
		ofKey := strings.HasPrefix(name, "Kms") || name == engine.ExtraManagedKey
		describedBelow := newKey && ofKey
		if before[name] == after[name] || describedBelow {
			continue
		}

		text := fmt.Sprintf("%s is %.200s.", name, after[name])
		if after[name] == "" {
			text = name + " is removed."
		} else if setting.Unit == compat.Document {
			text = name + " is replaced."
		}
		effects = append(effects, apitypes.Effect{Code: "attribute:" + name, Field: "attributes", Text: text})
	}

	if newKey {
		effects = append(effects, encryptionEffect(e, is))
	}
	return effects
}

// encryptionEffect describes whether new messages will really be encrypted, which depends on the server's
// keys as well as the queue's attributes.
func encryptionEffect(e *engine.Engine, q *engine.Queue) apitypes.Effect {
	effect := apitypes.Effect{Code: "encryption", Field: "attributes", Warning: true}
	encrypts, unusable := e.Encrypts(q)
	switch {
	case unusable != nil:
		effect.Text = fmt.Sprintf("Sends fail, because this node cannot use the key %.200s.", q.EncryptionKey())
	case encrypts:
		effect.Text = fmt.Sprintf("New messages are encrypted with the key %.200s. Stored messages keep their current key.", q.EncryptionKey())
		effect.Warning = false
	case q.EncryptionKey() != "":
		effect.Text = "New messages are not encrypted, because the server has no --encryption-keys."
	default:
		effect.Text = "New messages are not encrypted."
	}
	return effect
}

// tagEffects describes each requested tag change. It does not compare with the current tags, because the
// caller may not be allowed to read them.
func tagEffects(tags map[string]*string) (effects []apitypes.Effect) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		what := "set"
		if tags[key] == nil {
			what = "removed"
		}
		effects = append(effects, apitypes.Effect{Code: "tag:" + key, Field: "tags", Text: fmt.Sprintf("The tag %.128s is %s.", key, what)})
	}
	return effects
}
