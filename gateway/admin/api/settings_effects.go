package api

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/gateway/admin/apitypes"
)

// settingEffects describes each changed setting in a sentence. It uses the queue's message counts to warn
// if a shorter retention period would delete messages.
func settingEffects(was, is *engine.Queue, counts engine.Counts, now time.Time) []apitypes.Effect {
	effects := []apitypes.Effect{}
	add := func(changes bool, field, format string, args ...any) {
		if changes {
			effects = append(effects, apitypes.Effect{Code: field, Field: field, Text: fmt.Sprintf(format, args...)})
		}
	}
	span := func(field, text string, from, to time.Duration) {
		add(from != to, field, "%s %s instead of %s.", text, diagnose.Period(to), diagnose.Period(from))
	}

	span("retentionSeconds", "Messages are kept for", was.Retention, is.Retention)
	age := now.Sub(counts.Oldest)
	shortened := is.Retention < was.Retention
	if is.Retention > was.Retention && was.RetentionWith(counts.Oldest) > is.Retention {
		effects[0].Text += " Messages from before the last reduction are still kept for " + diagnose.Period(was.EarlierRetention.Period) + "."
	}
	if shortened && !counts.Oldest.IsZero() && age >= is.Retention {
		effects[0].Warning = true
		effects[0].Text += " Older ones are deleted at once, and the oldest has been here for " + diagnose.Age(age) + "."
	}

	if shortened && was.MayHaveDelayBeyond(counts, is.Retention) {
		effects[0].Warning = true
		effects[0].Text += " The queue has delayed messages, which could expire before they become visible."
	}

	span("visibilityTimeoutSeconds", "A received message stays in flight for", was.VisibilityTimeout, is.VisibilityTimeout)
	span("delaySeconds", "Messages are delayed for", was.Delay, is.Delay)
	span("receiveWaitSeconds", "A receive waits for up to", was.ReceiveWait, is.ReceiveWait)
	add(was.MaxSize() != is.MaxSize(), "maxMessageBytes", "A new message may have %s bytes instead of %s.",
		diagnose.Number(is.MaxSize()), diagnose.Number(was.MaxSize()))
	add(was.MaxSize() == is.MaxSize() && was.MaxMessageBytes != is.MaxMessageBytes, "maxMessageBytes",
		"The maximum message size stays at %s bytes, because the tag %s overrides this setting.", diagnose.Number(is.MaxSize()), engine.TagMaxSize)
	add(!was.ContentDedup && is.ContentDedup, "contentBasedDedup", "A send without a deduplication id is deduplicated by its body.")
	add(was.ContentDedup && !is.ContentDedup, "contentBasedDedup", "A send without a deduplication id is rejected.")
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
		effects = append(effects, apitypes.Effect{Field: "attributes", Text: text})
	}

	if newKey {
		effects = append(effects, encryptionEffect(e, is))
	}
	return effects
}

// encryptionEffect describes whether new messages will really be encrypted, which depends on the server's
// keys as well as the queue's attributes.
func encryptionEffect(e *engine.Engine, q *engine.Queue) apitypes.Effect {
	effect := apitypes.Effect{Field: "attributes", Warning: true}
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
		effects = append(effects, apitypes.Effect{Field: "tags", Text: fmt.Sprintf("The tag %.128s is %s.", key, what)})
	}
	return effects
}
