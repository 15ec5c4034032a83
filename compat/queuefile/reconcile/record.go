package reconcile

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"queues/compat"
	"queues/compat/queuefile"
	"queues/engine"
	"queues/engine/consumer/subscription"
)

const (
	recordKind = "declared"
	pageSize   = 500
)

// The keys of [settings] that are not plain attributes.
const (
	keyPolicy       = "Policy"
	keyRedrive      = "RedrivePolicy"
	keySubscription = "subscription"
	tagPrefix       = "tags."
)

// settings holds a queue's settings as strings, for comparison and display. Absent values
// are empty.
type settings map[string]string

func settingsOf(q *engine.Queue, sub *subscription.Subscription) settings {
	all := settings(compat.AttributesOf(q))
	all[keyPolicy] = queuefile.Canonical(all[keyPolicy])
	if q.Redrive != nil {
		all[keyRedrive] = fmt.Sprintf("%s after receive %d", q.Redrive.Target.Name, q.Redrive.MaxReceives)
	}
	for key, value := range q.Tags {
		all[tagPrefix+key] = `"` + value + `"` // a tag may be empty
	}
	if sub != nil {
		all[keySubscription] = jsonOf(queuefile.FromSubscription(sub))
	}
	return all
}

func jsonOf(v any) string {
	data, _ := json.Marshal(v) // texts and numbers always encode
	return string(data)
}

// record is the last applied declaration of a queue.
type record struct {
	Owner    string           `json:"owner"`
	Home     engine.Namespace `json:"home"`
	Queue    engine.QueueName `json:"queue"`
	Settings settings         `json:"settings,omitempty"`
	// Unnamed is true if Owner is only the name of the file.
	Unnamed bool `json:"unnamed,omitempty"`
	// Sharers are the owners of other files that name the queue. They keep it from being pruned.
	Sharers []string `json:"sharers,omitempty"`
	// Left are settings that the file no longer names, and Dropped says the same of the
	// queue. Pruning removes them.
	Left    []string `json:"left,omitempty"`
	Dropped bool     `json:"dropped,omitempty"`
}

// decode treats an unreadable record as absent, so it causes no pruning.
func decode(stored engine.Record) (r record) {
	if json.Unmarshal(stored.Value, &r) != nil {
		return record{}
	}
	return r
}

func (s *Service) readAll(ctx context.Context) (map[string]record, error) {
	stored, err := s.Engine.AllRecords(ctx, recordKind)
	all := map[string]record{}
	for _, r := range stored {
		all[r.Key] = decode(r)
	}
	return all, err
}

// write stores a record, or removes it for nil. The last writer wins.
func (s *Service) write(ctx context.Context, key string, value []byte) error {
	for {
		r, err := s.Engine.Record(ctx, recordKind, key)
		if err != nil || bytes.Equal(r.Value, value) {
			return err
		}
		r.Value = value
		if _, err := s.Engine.PutRecord(ctx, r); !engine.HasCode(err, engine.RecordChanged) {
			return err
		}
	}
}

// Declared returns what a file owns of a queue; nil if no file names it.
func (s *Service) Declared(ctx context.Context, who engine.Principal, q *engine.Queue) (*Declared, error) {
	stored, err := s.Engine.Record(ctx, recordKind, q.ID.String())
	r := decode(stored)
	if r.Owner == "" || r.Dropped {
		return nil, err
	}
	var sub *subscription.Subscription
	if r.Settings[keySubscription] != "" {
		if sub, err = s.readableSubscription(ctx, q); err != nil {
			return nil, err
		}
	}
	out, now := &Declared{Owner: r.Owner, Settings: []string{}, Differences: []Difference{}}, settingsOf(q, sub)
	seesTags := s.Engine.May(ctx, who, engine.ActionListTags, q)
	for _, key := range slices.Sorted(maps.Keys(r.Settings)) {
		if !seesTags && strings.HasPrefix(key, tagPrefix) {
			continue
		}
		if out.Settings = append(out.Settings, key); now[key] != r.Settings[key] {
			out.Differences = append(out.Differences, Difference{Setting: key, Server: now[key], File: r.Settings[key]})
		}
	}
	return out, nil
}
