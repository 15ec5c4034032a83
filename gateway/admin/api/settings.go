package api

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

func inSeconds(d time.Duration) *int { return new(int(d / time.Second)) }

func settingsOf(q *engine.Queue) apitypes.Settings {
	s := apitypes.Settings{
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

func liftedOf(q *engine.Queue) (l apitypes.Lifted) {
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

// sqsAttributes returns the settings as SQS's attributes. Half a redrive policy is
// completed from the present one.
func sqsAttributes(s apitypes.Settings, space engine.Namespace, present *engine.Redrive) (map[string]string, error) {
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

func (a *API) updateQueue(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	var in apitypes.QueueUpdate
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	u := compat.Update{OnHold: in.OnHold, DryRun: in.DryRun, Tags: map[string]string{}}
	if u.Attributes, err = sqsAttributes(in.Settings, r.space, g.Redrive); err != nil {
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
	out := apitypes.QueueUpdated{Effects: append(settingEffects(before, after, stats.Counts, a.engine.Clock().Now()), tagEffects(in.Tags)...)}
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
