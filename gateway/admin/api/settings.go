package api

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"queues/compat"
	"queues/engine"
)

// Settings holds a queue's settings, with durations in seconds. In a request, nil means
// unchanged.
type Settings struct {
	VisibilityTimeout *int    `json:"visibility_timeout,omitempty"`
	Retention         *int    `json:"retention,omitempty"`
	Delay             *int    `json:"delay,omitempty"`
	ReceiveWait       *int    `json:"receive_wait,omitempty"`
	MaxMessageBytes   *int    `json:"max_message_bytes,omitempty"`
	ContentDedup      *bool   `json:"content_dedup,omitempty"`
	DeadLetterQueue   *string `json:"dead_letter_queue,omitempty"`
	MaxReceives       *int    `json:"max_receives,omitempty"`
}

func inSeconds(d time.Duration) *int { return new(int(d / time.Second)) }

func settingsOf(q *engine.Queue) Settings {
	s := Settings{
		VisibilityTimeout: inSeconds(q.VisibilityTimeout), Retention: inSeconds(q.Retention), Delay: inSeconds(q.Delay),
		ReceiveWait: inSeconds(q.ReceiveWait), MaxMessageBytes: &q.MaxMessageBytes,
	}
	if q.Kind == engine.FIFO {
		s.ContentDedup = &q.ContentDedup
	}
	if q.Redrive != nil {
		s.DeadLetterQueue, s.MaxReceives = &q.Redrive.Target.Name, &q.Redrive.MaxReceives
	}
	return s
}

// Lifted holds the limits that a queue's tags have changed, in seconds and bytes.
type Lifted struct {
	MaxDelay    int   `json:"max_delay,omitempty"`
	MaxSize     int64 `json:"max_size,omitempty"`
	DedupWindow int   `json:"dedup_window,omitempty"`
}

func liftedOf(q *engine.Queue) (l Lifted) {
	if q.MaxDelay() != engine.DefaultMaxDelay {
		l.MaxDelay = *inSeconds(q.MaxDelay())
	}
	if q.MaxSize() != int64(q.MaxMessageBytes) {
		l.MaxSize = q.MaxSize()
	}
	if q.Kind == engine.FIFO && q.DedupWindow() != engine.DedupWindow {
		l.DedupWindow = *inSeconds(q.DedupWindow())
	}
	return l
}

// attributes returns the settings as SQS's attributes. Half a redrive policy is
// completed from the present one.
func (s Settings) attributes(space engine.Namespace, present *engine.Redrive) (map[string]string, error) {
	all := map[string]string{}
	for name, value := range map[string]*int{
		"VisibilityTimeout": s.VisibilityTimeout, "MessageRetentionPeriod": s.Retention, "DelaySeconds": s.Delay,
		"ReceiveMessageWaitTimeSeconds": s.ReceiveWait, "MaximumMessageSize": s.MaxMessageBytes,
	} {
		if value != nil {
			all[name] = strconv.Itoa(*value)
		}
	}
	if s.ContentDedup != nil {
		all["ContentBasedDeduplication"] = strconv.FormatBool(*s.ContentDedup)
	}
	target, receives := s.DeadLetterQueue, s.MaxReceives
	if target == nil && receives == nil {
		return all, nil
	}
	if present != nil {
		target, receives = cmp.Or(target, &present.Target.Name), cmp.Or(receives, &present.MaxReceives)
	}
	if target != nil && *target == "" {
		all["RedrivePolicy"] = ""
		return all, nil
	}
	if target == nil || receives == nil {
		return nil, invalid("A dead-letter queue needs both dead_letter_queue and max_receives.")
	}
	policy, err := json.Marshal(map[string]any{
		"deadLetterTargetArn": compat.QueueARN(engine.QueueName{Namespace: space, Name: *target}), "maxReceiveCount": *receives,
	})
	all["RedrivePolicy"] = string(policy)
	return all, err
}

// QueueUpdate changes a queue. A nil tag is removed.
type QueueUpdate struct {
	Settings Settings           `json:"settings,omitzero"`
	Tags     map[string]*string `json:"tags,omitempty"`
	OnHold   *bool              `json:"on_hold,omitempty"`
	DryRun   bool               `json:"dry_run,omitempty"`
}

// QueueUpdated says what an update has changed, or would change.
type QueueUpdated struct {
	Queue   *QueueDetail `json:"queue"`
	Effects []Effect     `json:"effects"`
}

func (a *API) updateQueue(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	var in QueueUpdate
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	u := compat.Update{OnHold: in.OnHold, DryRun: in.DryRun, Tags: map[string]string{}}
	if u.Attributes, err = in.Settings.attributes(r.space, g.Redrive); err != nil {
		return nil, err
	}
	for key, value := range in.Tags {
		if value == nil {
			u.Untag = append(u.Untag, key)
		} else {
			u.Tags[key] = *value
		}
	}
	stats, err := g.Stats(r.ctx)
	if err != nil {
		return nil, err
	}
	before, after, err := a.sqs.Update(r.ctx, r.caller(), g.Name, u)
	if err != nil {
		return nil, err
	}
	out := QueueUpdated{Effects: append(settingEffects(before, after, stats.Counts, a.engine.Clock().Now()), tagEffects(in.Tags)...)}
	if in.DryRun {
		r.dryRun()
		out.Queue, err = r.queueDetail()
		return out, err
	}
	var texts []string
	for _, e := range out.Effects {
		texts = append(texts, e.Text)
	}
	r.audit("%s", strings.Join(texts, " "))
	out.Queue, err = r.changedQueue()
	return out, err
}
