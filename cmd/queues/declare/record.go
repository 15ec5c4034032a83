package declare

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"queues/cmd/queues/queuefile"
	"queues/compat"
	"queues/engine"
	"queues/engine/subscription"
	"queues/gateway/admin/api"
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

// settings is a queue as texts that can be compared and shown. What is absent is empty.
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

// record is what a file last said of a queue.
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

// decode takes an unreadable record for none. Nothing is pruned by it then.
func decode(stored engine.Record) (r record) {
	if json.Unmarshal(stored.Value, &r) != nil {
		return record{}
	}
	return r
}

// read returns a record, with version zero if there is none.
func (s *Service) read(ctx context.Context, key string) (engine.Record, error) {
	last := len(key) - 1 // all keys are equally long, so none lies between these two
	page, err := s.Engine.Records(ctx, engine.ListRecordsParams{Kind: recordKind, After: key[:last] + string(key[last]-1), Limit: 1})
	if err != nil || len(page) == 0 || page[0].Key != key {
		return engine.Record{Kind: recordKind, Key: key}, err
	}
	return page[0], nil
}

func (s *Service) readAll(ctx context.Context) (map[string]record, error) {
	all := map[string]record{}
	for p := (engine.ListRecordsParams{Kind: recordKind, Limit: pageSize}); ; {
		page, err := s.Engine.Records(ctx, p)
		for _, r := range page {
			all[r.Key], p.After = decode(r), r.Key
		}
		if err != nil || len(page) < pageSize {
			return all, err
		}
	}
}

// write stores a record, or removes it for nil. The last writer wins.
func (s *Service) write(ctx context.Context, key string, value []byte) error {
	for {
		r, err := s.read(ctx, key)
		if err != nil || bytes.Equal(r.Value, value) {
			return err
		}
		r.Value = value
		if _, err := s.Engine.PutRecord(ctx, r); !is(err, engine.RecordChanged) {
			return err
		}
	}
}

// Declared returns what a file owns of a queue; nil if no file names it.
func (s *Service) Declared(ctx context.Context, who engine.Principal, q *engine.Queue) (*api.Declared, error) {
	stored, err := s.read(ctx, q.ID.String())
	r := decode(stored)
	if r.Owner == "" || r.Dropped {
		return nil, err
	}
	var sub *subscription.Subscription
	if r.Settings[keySubscription] != "" {
		if sub, err = s.Subscriptions.Stored(ctx, q); err != nil {
			return nil, err
		}
	}
	out, now := &api.Declared{Owner: r.Owner, Settings: []string{}, Differences: []api.Difference{}}, settingsOf(q, sub)
	seesTags := s.Engine.May(ctx, who, engine.ActionListTags, q)
	for _, key := range slices.Sorted(maps.Keys(r.Settings)) {
		if !seesTags && strings.HasPrefix(key, tagPrefix) {
			continue
		}
		if out.Settings = append(out.Settings, key); now[key] != r.Settings[key] {
			out.Differences = append(out.Differences, api.Difference{Setting: key, Server: now[key], File: r.Settings[key]})
		}
	}
	return out, nil
}
