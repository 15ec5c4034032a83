package compat

import (
	"context"
	"fmt"
	"time"

	"queues/engine"
	"queues/engine/upstream"
)

// UpstreamSetting is a setting that a queue takes from its new upstream. The stage proxy applies the local settings to forwarded calls,
// so the queue would otherwise deliver delayed messages early, and repeat running jobs.
type UpstreamSetting struct {
	// Attribute is the setting's name in SQS. From and To are its values, formatted as in SQS.
	Attribute string
	From      string
	To        string

	apply func(*engine.Settings)
}

// UpstreamSettings returns the changes that make a queue behave like its upstream. It omits a value that the upstream has not
// reported, or that exceeds the queue's limits. remote is nil if the upstream has not been read.
func UpstreamSettings(local *engine.Queue, remote *upstream.Description) (changes []UpstreamSetting) {
	if remote == nil {
		return nil
	}

	add := func(attribute string, from, to any, apply func(*engine.Settings)) {
		changed := *local
		apply(&changed.Settings)
		if from != to && changed.CheckLimits(local.Tags) == nil {
			changes = append(changes, UpstreamSetting{Attribute: attribute, From: fmt.Sprint(from), To: fmt.Sprint(to), apply: apply})
		}
	}
	seconds := func(d time.Duration) int64 { return int64(d / time.Second) }

	r := remote.Queue.Settings
	add("VisibilityTimeout", seconds(local.VisibilityTimeout), seconds(r.VisibilityTimeout), func(s *engine.Settings) { s.VisibilityTimeout = r.VisibilityTimeout })
	add("DelaySeconds", seconds(local.Delay), seconds(r.Delay), func(s *engine.Settings) { s.Delay = r.Delay })
	add("ReceiveMessageWaitTimeSeconds", seconds(local.ReceiveWait), seconds(r.ReceiveWait), func(s *engine.Settings) { s.ReceiveWait = r.ReceiveWait })
	if r.Retention > 0 {
		add("MessageRetentionPeriod", seconds(local.Retention), seconds(r.Retention), func(s *engine.Settings) { s.Retention = r.Retention })
	}
	if r.MaxMessageBytes > 0 {
		add("MaximumMessageSize", local.MaxMessageBytes, r.MaxMessageBytes, func(s *engine.Settings) { s.MaxMessageBytes = r.MaxMessageBytes })
	}
	if local.Kind == engine.FIFO {
		add("ContentBasedDeduplication", local.ContentDedup, r.ContentDedup, func(s *engine.Settings) { s.ContentDedup = r.ContentDedup })
	}
	return changes
}

// TakeUpstreamSettings applies [UpstreamSettings] to a queue. It must precede [upstream.Service.Add], because the
// stage proxy rejects some of them.
func TakeUpstreamSettings(ctx context.Context, e *engine.Engine, who engine.Principal, name engine.QueueName, changes []UpstreamSetting) error {
	if len(changes) == 0 {
		return nil
	}

	g, err := e.Open(ctx, who, engine.ActionConfigure, name)
	if err != nil {
		return err
	}
	return g.Update(ctx, engine.SetModified, func(q *engine.Queue) error {
		for _, change := range changes {
			change.apply(&q.Settings)
		}
		return nil
	})
}
