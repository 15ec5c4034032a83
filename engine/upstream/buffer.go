package upstream

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// batchBuffer holds the messages that the upstream has delivered to this node while no receive could take them.
// Releasing them at once would pass them from one open poll to the next, and each poll counts toward
// maxReceiveCount. They are not stored, because they would be stranded if the consumers returned to the upstream.
type batchBuffer struct {
	added broadcast

	mu      sync.Mutex
	batches []*bufferedBatch
}

type bufferedBatch struct {
	batch
	isPulled bool
	// emptied is closed when receives have taken all of the messages.
	emptied chan struct{}
}

func (bb *batchBuffer) add(b *bufferedBatch) {
	bb.mu.Lock()
	defer bb.mu.Unlock()
	bb.batches = append(bb.batches, b)
	bb.added.notify()
}

// remove ends the buffering of a batch. Its remaining messages then belong to the caller.
func (bb *batchBuffer) remove(b *bufferedBatch) {
	bb.mu.Lock()
	defer bb.mu.Unlock()
	bb.batches = slices.DeleteFunc(bb.batches, func(other *bufferedBatch) bool { return other == b })
}

// take removes and returns up to limit messages from the oldest buffered batch that can supply any without
// splitting a FIFO group. A batch from the background pull whose groups all exceed limit is returned
// whole, because consumers may never ask for that many messages.
func (bb *batchBuffer) take(limit int, isFIFO bool) pollResult {
	bb.mu.Lock()
	defer bb.mu.Unlock()

	for _, b := range bb.batches {
		taken, rest := split(b.messages, limit, isFIFO)
		if len(taken) == 0 && b.isPulled {
			taken = rest
			rest = nil
		}
		if len(taken) == 0 {
			continue
		}

		b.messages = rest
		if len(rest) == 0 {
			close(b.emptied)
		}
		return pollResult{messages: taken, receivedAt: b.receivedAt, isPulled: b.isPulled}
	}
	return pollResult{}
}

// split selects up to limit messages. It never divides a FIFO group, which two consumers would then process at once.
func split(messages []Received, limit int, isFIFO bool) (taken, rest []Received) {
	if !isFIFO {
		n := min(limit, len(messages))
		return messages[:n:n], messages[n:]
	}

	sizes := map[string]int{}
	for _, m := range messages {
		sizes[m.Group]++
	}

	isTaken := map[string]bool{}
	for _, m := range messages {
		if !isTaken[m.Group] && sizes[m.Group] <= limit {
			isTaken[m.Group] = true
			limit -= sizes[m.Group]
		}
		if isTaken[m.Group] {
			taken = append(taken, m)
		} else {
			rest = append(rest, m)
		}
	}
	return taken, rest
}

// bufferTime returns how long undelivered upstream messages are kept for another receive. It is slightly
// longer than a long poll, so that all polls that were open when buffering began have ended.
func (w Waits) bufferTime() time.Duration { return w.Poll + w.Poll/20 }

// buffer keeps undelivered upstream messages in memory for the next receive, and extends their visibility
// timeout. If memory is short or the store fails, it schedules their release upstream instead. The
// messages must have passed [link.routePolled].
func (l *link) buffer(ctx context.Context, a pollResult) {
	if len(a.messages) == 0 {
		return
	}

	current, err := l.current(ctx)
	if err != nil {
		l.releaseLater(a.messages)
		return
	}
	if _, err := l.recordInFlight(ctx, current, l.options.Waits.Claim); err != nil {
		l.releaseLater(a.messages)
		return
	}

	size := sizeOf(a.messages)
	if !l.options.Memory.Reserve(size) {
		l.releaseLater(a.messages)
		return
	}

	expires := l.clock.Now().Add(l.options.Waits.bufferTime())
	b := &bufferedBatch{batch: batch{receivedAt: a.receivedAt}, isPulled: a.isPulled, emptied: make(chan struct{})}
	b.messages = l.renewClaim(ctx, a.messages, l.options.Waits.Claim)
	isBuffered := len(b.messages) > 0 && l.clock.Now().Before(expires)
	if !isBuffered {
		l.options.Memory.Release(size)
		return
	}

	l.unfinished.begin()
	l.buffered.add(b)
	isStarted := l.group.Go(func(ctx context.Context) {
		defer l.unfinished.end()
		defer l.options.Memory.Release(size)
		l.expireBuffered(ctx, b, expires)
	})
	if !isStarted {
		l.unfinished.end()
	}
}

// expireBuffered waits until expires, and then makes the rest of a buffered batch visible upstream again.
// If the queue starts pulling first, it moves the messages to the local queue instead. At shutdown they
// stay hidden until their visibility timeout ends, because the upstream still serves the canceled polls.
func (l *link) expireBuffered(ctx context.Context, b *bufferedBatch, expires time.Time) {
	expiry := l.clock.NewTimer(expires)
	defer expiry.Stop()
	defer l.buffered.remove(b)

	for cached, stage := l.cached(); !cached.pulls(); cached, stage = l.cached() {
		select {
		case <-stage.Done():
			continue
		case <-expiry.C():
			l.buffered.remove(b)
			l.release(b.messages, 0)
			return
		case <-b.emptied:
			return
		case <-ctx.Done():
			return
		}
	}

	l.buffered.remove(b)
	if len(b.messages) > 0 {
		l.commitPolled(ctx, &b.batch)
	}
}

// renewClaim sets the visibility timeout of messages, and returns those that may still be delivered. The others
// were purged, or return after their previous timeout. A FIFO batch is all or nothing, to keep its order.
func (l *link) renewClaim(ctx context.Context, messages []Received, timeout time.Duration) (claimed []Received) {
	for i, err := range l.setVisibility(ctx, messages, timeout) {
		if err == nil {
			claimed = append(claimed, messages[i])
		}
	}
	if l.isFIFO && len(claimed) < len(messages) {
		l.releaseLater(claimed)
		return nil
	}
	return claimed
}

// releaseLater releases messages that can be neither delivered nor buffered, once the open polls have ended.
func (l *link) releaseLater(messages []Received) { l.release(messages, l.options.Waits.bufferTime()) }

// release makes messages visible upstream after a delay. If that fails, they return after their previous timeout.
func (l *link) release(messages []Received, delay time.Duration) {
	failures := l.setVisibility(l.finishing, messages, delay)
	if err := cmp.Or(failures...); err != nil {
		l.logEvent(slog.LevelDebug, "messages of an upstream were not released", slog.Any("error", err))
	}
}

func sizeOf(messages []Received) (bytes int64) {
	for i := range messages {
		bytes += int64(messages[i].Size())
	}
	return bytes
}

// Memory is the budget that pulled and buffered messages count against. It must be safe for concurrent use.
type Memory interface {
	// Reserve takes bytes from the budget, and reports whether they fit.
	Reserve(bytes int64) bool
	// Force takes bytes even if they do not fit, for messages that are in memory already.
	Force(bytes int64)
	Release(bytes int64)
}

type unlimitedMemory struct{}

func (unlimitedMemory) Reserve(int64) bool { return true }
func (unlimitedMemory) Force(int64)        {}
func (unlimitedMemory) Release(int64)      {}
