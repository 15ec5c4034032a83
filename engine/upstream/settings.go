package upstream

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"queues/engine"
)

// A single queue takes its upstream's settings once, at the first successful read. Forwarded calls carry the local
// settings, so the queue would otherwise deliver delayed messages early, and repeat running jobs. Until that read,
// [engine.Settings].Awaited names the settings to take, and the queue neither forwards a call nor leaves Proxy.

// Difference is a setting in which a queue differs from its upstream.
type Difference struct {
	// Attribute is the setting's name in SQS. Local and Remote are its values, formatted as in SQS.
	Attribute string
	Local     string
	Remote    string

	take func(*engine.Settings)
}

// Differences compares the settings that a queue can take from its upstream. It skips a value that the upstream has
// omitted, or that exceeds the queue's limits. remote is nil if the upstream has not been read.
func Differences(local *engine.Queue, remote *Description) (all []Difference) {
	if remote == nil {
		return nil
	}

	compare := func(attribute string, from, to any, take func(*engine.Settings)) {
		changed := *local
		take(&changed.Settings)
		if from != to && !slices.Contains(remote.Omitted, attribute) && changed.CheckLimits(local.Tags) == nil {
			all = append(all, Difference{Attribute: attribute, Local: fmt.Sprint(from), Remote: fmt.Sprint(to), take: take})
		}
	}
	seconds := func(d time.Duration) int64 { return int64(d / time.Second) }

	r := remote.Queue.Settings
	compare("VisibilityTimeout", seconds(local.VisibilityTimeout), seconds(r.VisibilityTimeout), func(s *engine.Settings) { s.VisibilityTimeout = r.VisibilityTimeout })
	compare("DelaySeconds", seconds(local.Delay), seconds(r.Delay), func(s *engine.Settings) { s.Delay = r.Delay })
	compare("ReceiveMessageWaitTimeSeconds", seconds(local.ReceiveWait), seconds(r.ReceiveWait), func(s *engine.Settings) { s.ReceiveWait = r.ReceiveWait })
	if r.Retention > 0 && local.Damage == engine.NoDamage { // a new retention period accepts damaged settings
		compare("MessageRetentionPeriod", seconds(local.Retention), seconds(r.Retention), func(s *engine.Settings) { s.Retention = r.Retention })
	}
	if r.MaxMessageBytes > 0 {
		compare("MaximumMessageSize", local.MaxMessageBytes, r.MaxMessageBytes, func(s *engine.Settings) { s.MaxMessageBytes = r.MaxMessageBytes })
	}
	if local.Kind == engine.FIFO {
		compare("ContentBasedDeduplication", local.ContentDedup, r.ContentDedup, func(s *engine.Settings) { s.ContentDedup = r.ContentDedup })
	}
	return all
}

// takeAwaited gives q the settings that it awaits, unless remote is nil.
func takeAwaited(q *engine.Queue, remote *Description) {
	if remote == nil {
		return
	}

	for _, d := range Differences(q, remote) {
		if slices.Contains(q.Awaited, d.Attribute) {
			d.take(&q.Settings)
		}
	}
	q.Awaited = nil
}

// TakeSettings implements [engine.Upstreams].
func (s *Service) TakeSettings(ctx context.Context, q *engine.Queue) (*engine.Queue, error) {
	if len(q.Awaited) == 0 {
		return q, nil
	}

	l, err := s.linkOf(ctx, q)
	if err != nil {
		return nil, err
	}
	if l == nil {
		return q, nil
	}

	remote, err := l.describeNow(ctx, addressCheckTimeout)
	if err != nil {
		return nil, err
	}
	return l.takeSettings(ctx, &remote)
}

// takeSettings stores the settings that the queue awaits, and returns the current queue.
func (l *link) takeSettings(ctx context.Context, remote *Description) (*engine.Queue, error) {
	// Another call may have taken the settings, and an update would change the queue's modification time.
	q, err := l.engine.Lookup(ctx, engine.QueueKey{ID: l.id})
	if err != nil {
		return nil, err
	}

	if len(q.Awaited) > 0 {
		q, err = l.engine.Local(q).Configure(ctx, func(q *engine.Queue) { takeAwaited(q, remote) })
		if err != nil {
			return nil, err
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.queue = q
	return q, nil
}

// errSettingsAwaited fails a receive that would hide the upstream's messages for the wrong time.
var errSettingsAwaited = &engine.Error{
	Code: engine.UpstreamFailed,
	Text: `the upstream's settings cannot be read, so the queue forwards no call yet: "queues migrate status" shows the cause`,
}

// noteDifferences adds a note about the settings in which a single queue differs from its upstream.
func (f *findings) noteDifferences(local *engine.Queue, remote *Description) {
	var texts []string
	for _, d := range Differences(local, remote) {
		texts = append(texts, fmt.Sprintf("%s is %s instead of %s", d.Attribute, d.Local, d.Remote))
	}
	if texts != nil {
		f.add(Note, "Its settings differ from the upstream's: %s.", strings.Join(texts, ", "))
	}
}
