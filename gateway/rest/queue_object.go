package rest

import (
	"maps"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/wire"
)

// maxCounted caps the message counts in responses.
const maxCounted = 100_000

// queueObject is the JSON form of a queue. Fields that the caller may not read are omitted.
type queueObject struct {
	ID   string `json:"id"`
	Slug string `json:"slug"`
	Name string `json:"name"`
	Type string `json:"type"`
	*inspected
	Tags map[string]string `json:"tags,omitzero"`
	SQS  struct {
		URL string `json:"url"`
		ARN string `json:"arn"`
	} `json:"sqs"`
}

// inspected holds the fields that require permission to inspect the queue.
type inspected struct {
	compat.Values
	Redrive       *redriveRule `json:"redrive"`
	EncryptionKey string       `json:"encryptionKey,omitempty"`
	Encryption    string       `json:"encryption,omitempty"`
	Paused        bool         `json:"paused"`
	Partitions    int          `json:"partitions"`
	Counts        *counts      `json:"counts,omitempty"`
	Subscription  *string      `json:"subscription"`
	CreatedAt     string       `json:"createdAt"`
	UpdatedAt     string       `json:"updatedAt"`
}

type counts struct {
	Visible   int64 `json:"visible"`
	InFlight  int64 `json:"inFlight"`
	Delayed   int64 `json:"delayed"`
	Truncated bool  `json:"truncated"`
	// OldestAge is nil if all messages are in the upstream, which reports no ages.
	OldestAge *int `json:"oldestMessageAgeSeconds,omitempty"`
}

// Values for the counted parameter of describe and list.
const (
	withCounts    = true
	withoutCounts = false
)

// describe returns the JSON form of a queue with the fields that the caller may read. It includes message
// counts if counted is true.
func (api *API) describe(r *request, q *engine.Queue, counted bool) (queueObject, error) {
	o := queueObject{
		ID:   q.ID.String(),
		Slug: q.Slug,
		Name: wire.Name(q),
		Type: wire.Type(q),
		Tags: r.tagsOf(q),
	}
	o.SQS.URL = compat.Caller{BaseURL: r.exchange.BaseURL()}.QueueURL(q.Name)
	o.SQS.ARN = compat.QueueARN(q.Name)
	if !r.may(engine.ActionInspect, q) {
		return o, nil
	}

	o.inspected = &inspected{
		Values:     compat.ValuesOf(&q.Settings),
		Paused:     q.Paused,
		Partitions: q.Partitions(),
		CreatedAt:  wire.Time(q.CreatedTimestamp()),
		UpdatedAt:  wire.Time(q.Modified),
	}
	o.EncryptionKey = q.Extra[engine.ExtraKey]
	if on, unusable := r.engine.Encrypts(q); unusable != nil {
		o.Encryption = "key_unavailable"
	} else if on {
		o.Encryption = "active"
	}

	if sub, ok := api.options.Subscriptions.Cached(q.ID); ok {
		o.Subscription = &sub.Slug
	}
	if q.Redrive != nil {
		target, err := r.idOf(q.Redrive.Target)
		if err != nil {
			return queueObject{}, err
		}
		o.Redrive = &redriveRule{DeadLetterQueue: target, MaxReceiveCount: q.Redrive.MaxReceives}
	}

	if counted {
		n, err := ignoreNotFound(r.count(q)) // a concurrent delete must not fail a list
		if err != nil {
			return queueObject{}, err
		}
		o.Counts = n
	}
	return o, nil
}

// tagsOf returns a copy of the queue's tags, or nil if the caller may not read them.
func (r *request) tagsOf(q *engine.Queue) map[string]string {
	if !r.may(engine.ActionListTags, q) {
		return nil
	}
	return maps.Collect(maps.All(q.Tags))
}

func (r *request) count(q *engine.Queue) (*counts, error) {
	g, err := r.engine.OpenQueue(r.ctx, engine.Access{Who: r.who, Action: engine.ActionInspect}, q)
	if err != nil {
		return nil, err
	}

	n, err := g.TotalCounts(r.ctx)
	if err != nil {
		return nil, err
	}

	return countsOf(n, r.engine.Clock().Now()), nil
}

func countsOf(n engine.Counts, now time.Time) *counts {
	c := &counts{
		Visible:   min(n.Visible, maxCounted),
		InFlight:  min(n.InFlight, maxCounted),
		Delayed:   min(n.Delayed, maxCounted),
		Truncated: max(n.Visible, n.InFlight, n.Delayed) > maxCounted,
	}

	switch {
	case !n.Oldest.IsZero():
		c.OldestAge = new(max(0, seconds(now.Sub(n.Oldest))))
	case n.Visible+n.InFlight+n.Delayed == 0:
		c.OldestAge = new(0)
	}
	return c
}
