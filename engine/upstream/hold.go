package upstream

import (
	"context"
	"errors"
	"time"

	"queues/engine"
)

// A batch that cannot be committed is held: it stays hidden upstream while the commit is retried, because each new
// receive would count toward the upstream's maxReceiveCount.

// endsRetries reports whether a commit's error makes another attempt pointless.
func endsRetries(err error) bool {
	return errors.Is(err, errClaimEnded) || engine.HasCode(err, engine.QueueNotFound)
}

// sleepWithClaim extends a batch's claim if that is due, and then waits for d. It returns false if holding has ended.
//
// The claim must outlast a poll. Otherwise a poll that is open at a crash would receive the batch again.
func (l *link) sleepWithClaim(ctx, holding context.Context, b *batch, d time.Duration) bool {
	w := l.options.Waits
	if holding.Err() == nil && b.claimEnds.Sub(l.clock.Now()) < max(w.Claim/2, w.Poll+d) {
		_ = l.extendClaim(ctx, b) // the next attempt finds out if the claim has ended
	}
	return l.sleep(holding, d)
}

// sleepBeforeCommit is like [link.sleepWithClaim], but then ends the claim if the upstream no longer has a message of the
// batch. Otherwise the room that a purge makes would go to messages that it has deleted upstream.
func (l *link) sleepBeforeCommit(ctx, holding context.Context, b *batch, d time.Duration) bool {
	if !l.sleepWithClaim(ctx, holding, b, d) {
		return false
	}
	if !l.clock.Now().Before(b.claimEnds) {
		return true
	}

	if err := l.extendClaim(ctx, b); err != nil && !isTransient(err) && !errors.Is(err, ErrDenied) {
		b.claimEnds = l.clock.Now()
	}
	return true
}

// commitIndividually moves a batch's messages individually until a commit fails or one message is left, because
// the whole batch may exceed a storage limit. It reports whether it has moved any.
func (l *link) commitIndividually(ctx context.Context, b *batch, deleteStored func(*batch)) (hasMoved bool) {
	for len(b.messages) > 1 {
		first := &batch{messages: b.messages[:1], receivedAt: b.receivedAt, claimEnds: b.claimEnds}
		if l.committer.commit(ctx, first) != nil {
			break
		}

		deleteStored(first)
		b.messages = b.messages[1:]
		b.stored = append(b.stored, first.stored...)
		hasMoved = true
	}
	return hasMoved
}

// hold retries the commit of a batch that was polled in Proxy. It works in the background, so that the receive can
// serve other groups.
func (l *link) hold(b *batch) {
	size := sizeOf(b.messages)
	l.options.Memory.Force(size)
	l.unfinished.begin()
	end := func() {
		l.releaseLater(b.messages)
		l.options.Memory.Release(size)
		l.unfinished.end()
	}

	isStarted := l.group.Go(func(ctx context.Context) {
		defer end()
		l.retryPolled(ctx, b)
	})
	if !isStarted {
		end()
	}
}

// retryPolled commits a held batch, and leaves the messages that must be released in b. A group whose local messages
// run out is delivered from the upstream instead, so it never waits for room that another group has taken.
func (l *link) retryPolled(ctx context.Context, b *batch) {
	defer l.noteHeldBack(false)

	deleteStored := func(stored *batch) { l.committer.deleteUpstream(stored) }
	for delay := minRetryDelay; len(b.messages) > 0; delay = min(2*delay, maxRoomDelay) {
		// The batch hides its groups from the pull, so Closing must wait for it.
		current, err := l.current(ctx)
		if err == nil && (!current.exists() || current.Paused) {
			return
		}
		if err == nil {
			_, _ = l.recordInFlight(ctx, current, l.options.Waits.Claim+delay) // the next round tries again
		}
		if !l.sleepBeforeCommit(ctx, l.polling, b, delay) || !l.clock.Now().Before(b.claimEnds) {
			return
		}

		local, free, err := l.route(ctx, b.messages)
		if err != nil {
			continue
		}
		b.messages = local
		l.buffer(ctx, pollResult{messages: free, receivedAt: b.receivedAt, isPulled: true})

		l.commitIndividually(ctx, b, deleteStored)
		if len(b.messages) == 1 && l.committer.commit(ctx, b) == nil {
			deleteStored(b)
			b.messages = nil
		}
	}
}
