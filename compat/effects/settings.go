package effects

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
)

// Queue describes everything that an edit does to a queue and its dependents, except for its [Tags]. A file changes
// many queues at once, so it calls the same rules one by one.
func (v *View) Queue(was, is *engine.Queue) ([]Effect, error) {
	settings, err := v.Settings(was, is)
	if err != nil {
		return nil, err
	}

	var lockOuts []Effect
	for _, f := range v.All.Feeds(is.Name) {
		if f.Subscription.State == topic.Confirmed {
			from := Sender{Topic: f.Topic.Name, IsVisible: v.SeesTopic(f.Topic.Topic), SendsDeadLetters: f.DeadLetters}
			lockOuts = append(lockOuts, v.LockOut(from, was, is)...)
		}
	}
	return slices.Concat(settings, v.ArchiveUsers(was, is), v.pauseEffects(was, is), condense(lockOuts),
		v.LongDelay(was, is), v.consumerRetries(was, is), v.Expiry(is), v.OldDeadLetters(is)[is.Name]), nil
}

// Settings describes each setting and attribute that differs after a queue's update.
func (s Scope) Settings(was, is *engine.Queue) ([]Effect, error) {
	retention, err := s.retentionEffects(was, is)
	if err != nil {
		return nil, err
	}

	losses, err := s.archiveLosses(was, is)
	if err != nil {
		return nil, err
	}
	return slices.Concat(retention, settingEffects(was, is), s.Archive(was, is), losses, attributeEffects(s.Engine, was, is)), nil
}

// stats reads a queue's current statistics as the caller, and returns them with the grant.
func (s Scope) stats(q *engine.Queue) (engine.Grant, engine.QueueStats, error) {
	g, err := s.Engine.OpenQueue(s.ctx, engine.Access{Who: s.Who, Action: engine.ActionInspect}, q)
	if err != nil {
		return engine.Grant{}, engine.QueueStats{}, err
	}

	stats, err := g.Stats(s.ctx)
	return g, stats, err
}

// pauseEffects describes the consumers that pausing or resuming a queue does not reach.
func (v *View) pauseEffects(was, is *engine.Queue) (effects []Effect) {
	q := v.All.Find(is.Name)
	if q == nil || was.Paused == is.Paused {
		return nil
	}

	if is.Paused && q.IsProxy() {
		effects = append(effects, Warning("upstream",
			"%s is in stage proxy, so consumers that call its upstream directly, such as a Lambda trigger, still get messages.", is.Name.Name))
	}
	for _, c := range q.Consumers {
		if !is.Paused && c.State == consumer.Paused {
			effects = append(effects, Note("consumer:"+c.Label(), "The consumer %s is still paused, and must be resumed separately.", c.Label()))
		}
	}
	return effects
}

// Sender is a topic that has a subscription which sends to a queue.
type Sender struct {
	Topic topic.Name
	// IsVisible is true if the caller may see the topic.
	IsVisible        bool
	SendsDeadLetters bool
}

// LockOut returns a loss if a topic may send to a queue before an update, but not after it.
func (s Scope) LockOut(from Sender, was, is *engine.Queue) []Effect {
	if compat.PolicyOf(was) == compat.PolicyOf(is) || !s.Topics.QueueAllows(s.ctx, from.Topic, was) || s.Topics.QueueAllows(s.ctx, from.Topic, is) {
		return nil
	}

	name := s.TopicLabel(from.Topic)
	switch {
	case !from.IsVisible:
		return []Effect{Loss("policy", "The new policy would reject every message of a topic, which delivers to this queue.")}
	case from.SendsDeadLetters:
		return []Effect{Loss("topic-dead-letters:"+name,
			"The policy no longer allows the topic %s, so the dead letters of its subscription will be dropped.", name)}
	}
	return []Effect{Loss("topic:"+name, "The new policy would reject every message of the topic %s, which delivers to this queue.", name)}
}

// FieldRetention is the field and the code of the effect of a new retention period.
const FieldRetention = "retentionSeconds"

// retentionEffects describes a change of the retention period, which is a loss if it deletes stored messages.
func (s Scope) retentionEffects(was, is *engine.Queue) ([]Effect, error) {
	if was.Retention == is.Retention {
		return nil, nil
	}

	const field = FieldRetention
	effect := Note(field, "Messages are kept for %s instead of %s.", diagnose.Period(is.Retention), diagnose.Period(was.Retention))
	g, stats, err := s.stats(was)
	oldest := stats.Counts.Oldest

	// A longer period loses nothing, so it is allowed even if the messages cannot be counted.
	if is.Retention > was.Retention {
		if was.RetentionWith(oldest) > is.Retention {
			effect.Text += " Messages from before the last reduction are still kept for " + diagnose.Period(was.EarlierRetention.Period) + "."
		}
		return []Effect{effect.of(field)}, nil
	}
	if err != nil {
		return nil, err
	}

	if age := s.Engine.Clock().Now().Sub(oldest); !oldest.IsZero() && age >= is.Retention {
		effect = Loss(field, "%s Older ones are deleted at once, and the oldest has been here for %s.", effect.Text, diagnose.Age(age))
	}

	hasLongDelay, err := g.MayHaveDelayBeyond(s.ctx, stats.Counts, is.Retention)
	if err != nil {
		return nil, err
	}
	if hasLongDelay {
		effect = Loss(field, "%s The queue has delayed messages, which could expire before they become visible.", effect.Text)
	}
	return []Effect{effect.of(field)}, nil
}

// settingEffects describes each changed setting except the retention period. A change that makes sends fail is a warning.
func settingEffects(was, is *engine.Queue) (effects []Effect) {
	add := func(changes bool, field, format string, args ...any) {
		if changes {
			effects = append(effects, Note(field, format, args...).of(field))
		}
	}
	warn := func(changes bool, field, format string, args ...any) {
		if changes {
			effects = append(effects, Warning(field, format, args...).of(field))
		}
	}
	span := func(field, text string, from, to time.Duration) {
		add(from != to, field, "%s %s instead of %s.", text, diagnose.Period(to), diagnose.Period(from))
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
func attributeEffects(e *engine.Engine, was, is *engine.Queue) (effects []Effect) {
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
		effects = append(effects, Effect{Code: "attribute:" + name, Field: "attributes", Text: text})
	}

	if newKey {
		effects = append(effects, encryptionEffect(e, is))
	}
	return effects
}

// encryptionEffect describes whether new messages will really be encrypted, which depends on the server's
// keys as well as the queue's attributes.
func encryptionEffect(e *engine.Engine, q *engine.Queue) Effect {
	effect := Effect{Code: "encryption", Field: "attributes", Warning: true}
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

// Tags describes each requested tag change. It does not compare with the current tags, because the
// caller may not be allowed to read them.
func Tags(tags map[string]*string) (effects []Effect) {
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		what := "set"
		if tags[key] == nil {
			what = "removed"
		}
		effects = append(effects, Effect{Code: "tag:" + key, Field: "tags", Text: fmt.Sprintf("The tag %.128s is %s.", key, what)})
	}
	return effects
}
