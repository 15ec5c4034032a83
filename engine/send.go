package engine

import (
	"context"
	"maps"

	"github.com/google/uuid"
)

// Send atomically stores messages in the given order, and returns the new ID and sequence number of each.
// A body is stored in chunks if it exceeds [ChunkBytes] or is binary. A binary body must be marked as
// [ContentBytes].
//
// One invalid message fails the whole call with DelayNotAllowed, InvalidLimit, MessageTooLong or an error of
// [Queue.CheckIDs]. Send also returns Throttled and the errors of [Store].Send.
//
// There are fewer results than messages only if the test bench injects a partial failure for an API that
// supports it. The remaining messages are then not stored.
func (g Grant) Send(ctx context.Context, messages []NewMessage) ([]Sent, error) {
	if err := g.beginSend(); err != nil {
		return nil, err
	}
	defer g.endSend()
	return g.send(ctx, messages)
}

// WithoutSizeLimit returns a grant whose sends ignore the queue's maximum message size. It is for messages
// from topics, to which that limit does not apply on AWS, so APIs must not use it.
func (g Grant) WithoutSizeLimit() Grant {
	unlimited := *g.Queue
	unlimited.MaxMessageBytes = 0
	unlimited.Tags = maps.Clone(g.Tags)
	delete(unlimited.Tags, TagMaxSize)
	g.Queue = &unlimited
	return g
}

// beginSend checks the grant, the concurrency limit and the rate limit. If it succeeds, the caller must
// call endSend.
func (g Grant) beginSend() error {
	if err := g.requireAction(ActionSend); err != nil {
		return err
	}
	if g.countsSenders() && !g.engine.senders.enter(g.ID, g.limits.MaxSends) {
		return &Error{Code: Overloaded, Limit: LimitQueuesAPI, Text: "the queue has too many concurrent sends"}
	}

	err := g.throttle(payNow)
	if err != nil {
		g.endSend()
	}
	return err
}

func (g Grant) endSend() {
	if g.countsSenders() {
		g.engine.senders.leave(g.ID)
	}
}

// countsSenders reports whether the API limits concurrent sends.
func (g Grant) countsSenders() bool { return g.limits != nil && g.limits.MaxSends > 0 }

// send validates messages, assigns their IDs, and stores them or forwards them to the upstream.
func (g Grant) send(ctx context.Context, messages []NewMessage) (sent []Sent, err error) {
	needsChunks := false
	for i := range messages {
		if err := g.prepareMessage(&messages[i]); err != nil {
			return nil, err
		}
		messages[i].ID = MessageID(uuid.New())
		needsChunks = needsChunks || messages[i].needsChunks()
	}

	if g.hasUpstream() {
		sent, err = g.sendUpstream(ctx, messages)
		if err != nil {
			return nil, err
		}
		if sent != nil {
			if g.observer != nil {
				g.observer.Sent(messages)
			}
			// Tails are not notified, because they show these messages only once they are pulled.
			return sent, nil
		}
	}

	params := SendParams{Queue: g.ID, Messages: messages, Limits: g.engine.options.MaxBytes}
	if needsChunks {
		sent, err = g.sendInChunks(ctx, params)
	} else {
		sent, err = g.engine.store.Send(ctx, params)
	}
	if err != nil {
		return nil, err
	}

	messages = messages[:len(sent)]
	if g.observer != nil {
		g.observer.Sent(messages)
	}
	g.engine.tails.notify(g.Queue, messages, sent)
	return sent, nil
}

// ByteLimits are storage quotas, measured like [QueueStats].Bytes. Zero means no limit. They apply to
// sends, but not to dead-lettering or moves, which add no data. Account also applies to edits that make a
// message larger. Neither limit counts the bytes that have [Exemptions].
type ByteLimits struct {
	Queue int64
	// Account limits the total size of an account's queues in all regions. In a cluster, it may be
	// exceeded by the amount that other nodes stored during the last second.
	Account int64
}

// Check returns QueueFull or AccountFull for sizes that exceed the limits.
func (l ByteLimits) Check(queue, account int64) error {
	switch {
	case l.Queue > 0 && queue > l.Queue:
		return &Error{Code: QueueFull, Text: "the queue is full; delete or purge messages, or raise the limit"}
	case l.Account > 0 && account > l.Account:
		return &Error{Code: AccountFull, Text: "the account's queues are full; delete or purge messages, or raise the limit"}
	}
	return nil
}
