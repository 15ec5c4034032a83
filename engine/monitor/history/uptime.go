package history

import (
	"context"
	"encoding/json"
	"time"

	"queues/engine"
)

// maxGaps limits the size of the uptime record. Older gaps appear as periods without activity.
const maxGaps = 500

// gap is a time in which no server is known to have run.
type gap struct {
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
}

// uptime records when servers were running. It is written only at startup and shutdown.
type uptime struct {
	// Seen is the last start or stop of any node.
	Seen time.Time `json:"seen"`
	// IsStopped is true if the last remaining node shut down at Seen.
	IsStopped bool  `json:"stopped,omitempty"`
	Gaps      []gap `json:"gaps,omitempty"`
}

const uptimeKey = "server"

var uptimes = engine.Records[uptime]{
	Kind: engine.UptimeRecord,
	Decode: func(r engine.Record) (u uptime) {
		if json.Unmarshal(r.Value, &u) != nil {
			return uptime{}
		}
		return u
	},
}

// RecordStart records the preceding downtime as a gap in the history, unless another node is running. After
// a crash or restore, the gap begins at the last send or receive. Call it before serving requests.
func RecordStart(ctx context.Context, e *engine.Engine) error {
	_, err := uptimes.Update(ctx, e, uptimeKey, func(u uptime) (*uptime, error) {
		now := e.Clock().Now()
		lastRan, err := lastRan(ctx, e, u)
		if err != nil {
			return nil, err
		}

		if !lastRan.IsZero() && now.Sub(lastRan) >= time.Minute {
			u.Gaps = append(u.Gaps, gap{From: lastRan, To: now})
		}
		return &uptime{Seen: now, Gaps: u.Gaps[max(0, len(u.Gaps)-maxGaps):]}, nil
	})
	return err
}

// lastRan returns the last time at which a server is known to have been running. It returns zero on the
// first start or if another node is running.
func lastRan(ctx context.Context, e *engine.Engine, u uptime) (time.Time, error) {
	switch {
	case u.IsStopped:
		return u.Seen, nil
	case u.Seen.IsZero() || e.Nodes() > 1:
		return time.Time{}, nil
	}

	all, err := e.Hidden().Stats(ctx, engine.StatsParams{})
	if err != nil {
		return time.Time{}, err
	}

	last := u.Seen
	for i := range all.Queues {
		last = engine.Latest(last, all.Queues[i].LastSend)
		last = engine.Latest(last, all.Queues[i].LastReceive)
	}
	return last, nil
}

// RecordStop records this node's shutdown time, from which the next start computes the downtime.
func RecordStop(ctx context.Context, e *engine.Engine) error {
	_, err := uptimes.Update(ctx, e, uptimeKey, func(u uptime) (*uptime, error) {
		u.Seen = e.Clock().Now()
		u.IsStopped = e.Nodes() == 1
		return &u, nil
	})
	return err
}
