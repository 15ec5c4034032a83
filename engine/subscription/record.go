package subscription

import (
	"bytes"
	"context"
	"encoding/json"

	"queues/engine"
)

const (
	recordKind = "subscription"
	pageSize   = 500
	slugPrefix = "qsb_"
	slugLength = len(slugPrefix) + 12

	unreadableText = "the stored subscription is damaged or from a newer version, so this node delivers nothing: " +
		"upgrade the server, or delete the subscription and create it again"
)

// entry is a decoded record.
type entry struct {
	Subscription
	// version is zero where there is no record.
	version    int64
	unreadable bool
	queue      *engine.Queue
	// noDeadLetters is true while the queue's redrive target cannot accept dead letters.
	noDeadLetters bool
}

// decode refuses unknown fields: one may say which messages must not be delivered.
func decode(r engine.Record, q *engine.Queue) entry {
	e := entry{Subscription: Default(), version: r.Version, queue: q}
	if r.Version != 0 {
		d := json.NewDecoder(bytes.NewReader(r.Value))
		d.DisallowUnknownFields()
		if d.Decode(&e.Subscription) != nil || e.Validate() != nil || len(e.Secrets) == 0 || len(e.Slug) != slugLength {
			e.Subscription, e.unreadable = Default(), true
		}
	}
	e.Queue, e.QueueName = q.ID, q.Name
	return e
}

// usable is nil for a subscription that exists and can be read.
func (e entry) usable() error {
	switch {
	case e.version == 0:
		return errNotFound()
	case e.unreadable:
		return invalid(unreadableText)
	}
	return nil
}

func (e entry) warning() string {
	switch {
	case e.version == 0:
		return ""
	case e.unreadable:
		return unreadableText
	case e.fits(e.queue) != nil || e.noDeadLetters && e.OnExhausted == DeadLetter:
		return "the queue has lost its dead-letter queue, so messages that fail are retried until their retention ends: " +
			"give the queue a redrive to a queue that exists"
	}
	return ""
}

// read returns a queue's record, with version zero if it has none.
func (s *Service) read(ctx context.Context, queue engine.QueueID) (engine.Record, error) {
	key := queue.String()
	last := len(key) - 1
	// All keys are equally long, so none lies between these two.
	before := key[:last] + string(key[last]-1)
	page, err := s.engine.Records(ctx, engine.ListRecordsParams{Kind: recordKind, After: before, Limit: 1})
	if err != nil || len(page) == 0 || page[0].Key != key {
		return engine.Record{Kind: recordKind, Key: key}, err
	}
	return page[0], nil
}

func (s *Service) readAll(ctx context.Context, kind string) (all []engine.Record, err error) {
	for p := (engine.ListRecordsParams{Kind: kind, Limit: pageSize}); ; p.After = all[len(all)-1].Key {
		page, err := s.engine.Records(ctx, p)
		if all = append(all, page...); err != nil || len(page) < pageSize {
			return all, err
		}
	}
}

func is(err error, code engine.Code) bool { return err != nil && engine.ErrorCode(err) == code }
