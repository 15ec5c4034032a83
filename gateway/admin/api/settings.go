package api

import (
	"strings"
	"time"

	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func inSeconds(d time.Duration) *int { return new(int(d / time.Second)) }

func settingsOf(q *engine.Queue) apitypes.Settings {
	s := apitypes.Settings{Values: compat.ValuesOf(&q.Settings)}
	s.Redrive.Given = true
	if r := q.Redrive; r != nil {
		s.Redrive.Value = &apitypes.Redrive{DeadLetterQueue: r.Target.Name, MaxReceiveCount: r.MaxReceives}
	}
	return s
}

// updateOf converts API settings to a queue update. The dead-letter queue's name is resolved in space.
func updateOf(s apitypes.Settings, space engine.Namespace) compat.Update {
	u := compat.Update{Values: s.Values, SetsRedrive: s.Redrive.Given}
	if r := s.Redrive.Value; r != nil {
		u.Redrive = &engine.Redrive{Target: engine.QueueName{Namespace: space, Name: r.DeadLetterQueue}, MaxReceives: r.MaxReceiveCount}
	}
	return u
}

func extendedLimitsOf(q *engine.Queue) (l apitypes.ExtendedLimits) {
	if q.MaxDelay() != engine.DefaultMaxDelay {
		l.MaxDelaySeconds = *inSeconds(q.MaxDelay())
	}
	if q.MaxSize() != int64(q.MaxMessageBytes) {
		l.MaxSize = q.MaxSize()
	}
	if q.Kind == engine.FIFO && q.DedupWindow() != engine.DedupWindow {
		l.DedupWindowSeconds = *inSeconds(q.DedupWindow())
	}
	return l
}

func updateQueue(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}

	var in apitypes.QueueUpdate
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	u := updateOf(in.Settings, r.space)
	u.Paused = in.Paused
	u.DryRun = in.DryRun
	u.Attributes = in.Attributes
	u.AllowTopic = in.AllowTopic
	if _, ok := topics.ParseTopicARN(in.AllowTopic); !ok && in.AllowTopic != "" {
		return nil, jsonapi.Invalid("The field allowTopic must be the ARN of a topic.")
	}
	u.Tags, u.Untag = splitTags(in.Tags)

	stats, err := g.Stats(r.ctx)
	if err != nil {
		return nil, err
	}

	before, after, err := r.api.sqs.Update(r.ctx, r.caller(), g.Name, u)
	if err != nil {
		return nil, err
	}

	out := apitypes.QueueUpdated{Effects: settingEffects(before, after, stats.Counts, r.api.engine.Clock().Now())}
	out.Effects = append(out.Effects, attributeEffects(r.api.engine, before, after)...)
	out.Effects = append(out.Effects, tagEffects(in.Tags)...)
	if in.DryRun {
		r.markUnchanged()
		out.Queue, err = queueDetail(r)
		if err != nil {
			return nil, err
		}
		return out, nil
	}

	var texts []string
	for _, e := range out.Effects {
		texts = append(texts, e.Text)
	}
	r.audit("%s", strings.Join(texts, " "))

	out.Queue, err = changedQueue(r)
	if err != nil {
		return nil, err
	}

	return out, nil
}
