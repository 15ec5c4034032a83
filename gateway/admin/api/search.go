package api

import (
	"cmp"
	"errors"
	"time"

	"queues/engine"
	"queues/engine/triage/search"
)

type messageList struct {
	Messages []messageRow `json:"messages"`
	Scanned  int          `json:"scanned"`
	Skipped  int          `json:"skipped,omitempty"`
	Of       int64        `json:"of"`
	Next     string       `json:"next,omitempty"`
	Can      Can          `json:"can"`
}

func (a *API) listMessages(r *request) (any, error) {
	filter, errFilter := r.filter()
	limit, errLimit := r.limit()
	order, errOrder := r.choice("order", "oldest", "newest")
	after, errAfter := parseSequence(cmp.Or(r.query.Get("after"), "0"))
	if err := errors.Join(errFilter, errLimit, errOrder, errAfter); err != nil {
		return nil, err
	}
	g, err := r.openToLook(r.queue())
	if err != nil {
		return nil, err
	}
	if r.query.Has("sent_from") {
		from, err := time.Parse(time.RFC3339, r.query.Get("sent_from"))
		if err != nil || order == "newest" {
			return nil, invalid("The parameter sent_from takes a time in RFC 3339, and lists the oldest first.")
		}
		before, err := search.Before(r.ctx, g, from)
		if err != nil {
			return nil, err
		}
		after = max(after, before)
	}
	list := messageList{Messages: []messageRow{}, Can: r.can(g.Queue)}
	q := search.Query{Filter: filter, Newest: order == "newest", After: after, BodyBytes: startBytes, Want: limit}
	progress, err := a.o.Triage.Searcher().Step(r.ctx, g, q, func(m *engine.Peeked) bool {
		list.Messages = append(list.Messages, rowOf(m))
		return len(list.Messages) < limit
	})
	if err != nil {
		return nil, err
	}
	list.Scanned = progress.Scanned
	list.Skipped = progress.Skipped
	if progress.Next != 0 {
		list.Next = formatSequence(progress.Next)
	}
	list.Of, err = r.messagesIn(g)
	return list, cmp.Or(err, r.takeTurn(a.messageTurns))
}

// messagesIn returns the size of a queue. Anyone who may look at its messages can count them.
func (r *request) messagesIn(g engine.Grant) (int64, error) {
	res, err := r.api.engine.OperatorStats(r.ctx, engine.StatsParams{Queue: g.ID})
	if err != nil {
		return 0, err
	}
	return res.Queues[0].Messages(), nil
}

type (
	sharedAnswer struct {
		Fields  []sharedField `json:"fields"`
		Sampled int           `json:"sampled"`
		Recent  int           `json:"recent"`
		Since   string        `json:"since,omitempty"`
		Of      int64         `json:"of"`
		Can     Can           `json:"can"`
	}
	sharedField struct {
		Kind   string        `json:"kind"`
		Path   string        `json:"path"`
		Values []sharedValue `json:"values"`
	}
	sharedValue struct {
		Value  string `json:"value"`
		Count  int    `json:"count"`
		Recent int    `json:"recent"`
	}
)

var sharedKinds = []string{search.KindBody: "body", search.KindAttribute: "attribute", search.KindSource: "source"}

func (a *API) getShared(r *request) (any, error) {
	filter, err := r.filter()
	if err != nil {
		return nil, err
	}
	g, err := r.openToLook(r.queue())
	if err != nil {
		return nil, err
	}
	openSource := func(name engine.QueueName) (engine.Grant, error) { return a.engine.OpenToLook(r.ctx, r.who, name) }
	shared, err := a.o.Triage.Searcher().Shared(r.ctx, g, filter, openSource)
	if err != nil {
		return nil, err
	}
	answer := sharedAnswer{Fields: []sharedField{}, Sampled: shared.Sampled, Recent: shared.Recent, Since: stamp(shared.Since), Can: r.can(g.Queue)}
	for _, f := range shared.Fields {
		field := sharedField{Kind: sharedKinds[f.Kind], Path: f.Path}
		for _, v := range f.Values {
			field.Values = append(field.Values, sharedValue{v.Value, v.Count, v.Recent})
		}
		answer.Fields = append(answer.Fields, field)
	}
	answer.Of, err = r.messagesIn(g)
	return answer, err
}
