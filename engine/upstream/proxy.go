package upstream

import (
	"context"
	"slices"
	"time"

	"queues/engine"
)

// MaxPolls is the default of [Options.MaxPolls].
const MaxPolls = 2000

// pollResult is the result of a poll, after the checks of [link.routePolled].
type pollResult struct {
	messages []Received
	// receivedAt is when the upstream returned the messages.
	receivedAt time.Time
	// isPulled is true for one of the pull's last batches after a rollback.
	isPulled bool
	// isCommitted is true if the messages were committed to the local queue instead of being returned.
	isCommitted bool
	err         error
}

// startPoll starts a background ReceiveMessage call to the upstream for w, unless the server is shutting
// down. It returns Overloaded if too many polls are open. The poll continues if the client leaves, because
// AWS may still hand messages to a canceled poll, which would hide them for their whole visibility timeout.
func (l *link) startPoll(w *waiter) (isStarted bool, _ error) {
	select {
	case l.proxyPolls <- struct{}{}:
	default:
		return false, &engine.Error{Code: engine.Overloaded, Limit: engine.LimitUpstreamPolls, Text: "too many receives wait for upstreams"}
	}
	l.unfinished.begin()
	open := l.polls.add(w)
	end := func() {
		l.polls.remove(open)
		l.unfinished.end()
		<-l.proxyPolls
	}
	isStarted = l.polling.Err() == nil && l.group.Go(func(ctx context.Context) {
		defer end()
		l.runPoll(ctx, open)
	})
	if !isStarted {
		end()
	}
	return isStarted, nil
}

// runPoll calls the upstream, and gives the result to the poll's waiter or else to the buffer.
func (l *link) runPoll(ctx context.Context, open *openPoll) {
	messages, err := l.remote().Receive(ctx, open.Poll)
	w := l.polls.finish(open)
	a := pollResult{err: err}
	if len(messages) > 0 {
		a = l.routePolled(ctx, messages)
	}
	bufferMessages := func() {
		if open.Visibility > 0 { // otherwise the messages are visible again already
			l.buffer(ctx, a)
		}
		a.messages = nil
	}
	if !w.accepts(open.Poll, a.messages) {
		bufferMessages()
	}
	select {
	case w.results <- a:
	case <-w.left:
		bufferMessages()
	}
}

// routePolled decides which of the upstream's messages a consumer may get in Proxy. It commits the whole batch
// to the local queue if the stage or the FIFO order requires it.
func (l *link) routePolled(ctx context.Context, messages []Received) pollResult {
	b := &batch{messages: messages, receivedAt: l.clock.Now()}
	mustCommit, err := l.mustCommit(ctx, messages)
	switch {
	case err == nil && mustCommit:
		return pollResult{isCommitted: l.commitPolled(ctx, b)}
	case err == nil:
		messages, err = l.withoutPulled(ctx, messages)
	}
	if err != nil {
		l.releaseLater(b.messages)
		return pollResult{err: err}
	}
	return pollResult{messages: messages, receivedAt: b.receivedAt}
}

// mustCommit reports whether polled messages must be committed locally instead of going to a consumer. That
// is the case if pulling began during the poll, or if the local FIFO queue has older messages or has seen
// a duplicate. A return never gets its messages back.
func (l *link) mustCommit(ctx context.Context, messages []Received) (bool, error) {
	current, err := l.current(ctx)
	if err != nil || !l.isFIFO || current.pulls() || current.isReturning(l.clock.Now()) {
		return current.pulls(), err
	}
	counts, err := l.local().Counts(ctx)
	if err != nil || total(counts) > 0 {
		return true, err
	}
	if !current.remembersLocalSends(l.clock.Now()) {
		return false, nil
	}
	return l.hasLocalDuplicate(ctx, messages)
}

// hasLocalDuplicate reports whether the local queue has seen the deduplication ID of any of the messages. That
// happens when a forwarded send loses its response and its retry is stored locally.
func (l *link) hasLocalDuplicate(ctx context.Context, messages []Received) (bool, error) {
	probes := make([]engine.NewMessage, len(messages))
	for i := range messages {
		probes[i].Message = messages[i].Message
	}
	found, err := l.local().Probe(ctx, probes)
	return slices.ContainsFunc(found, func(s engine.Sent) bool { return s.Duplicate }), err
}

// commitPolled moves a polled batch into the local queue, and reports whether it succeeded. It first
// extends the visibility timeout, because the consumer's timeout may be too short for a commit.
func (l *link) commitPolled(ctx context.Context, b *batch) (isCommitted bool) {
	err := l.extendClaim(ctx, b)
	if err == nil {
		err = l.committer.commit(ctx, b)
	}
	if err != nil {
		l.releaseLater(b.messages)
		return false
	}
	l.committer.deleteUpstream(b)
	return true
}

// withoutPulled returns the messages that have never been pulled, and deletes the others from the
// upstream.
func (l *link) withoutPulled(ctx context.Context, messages []Received) ([]Received, error) {
	record, err := l.engine.Record(ctx, pulledKind, l.id.String())
	if err != nil {
		return nil, err
	}
	pulled := decodePulledIDs(record.Value)
	isNew := func(m Received) bool { return !pulled.has(m.ID) }
	repeated := slices.DeleteFunc(slices.Clone(messages), isNew)
	if len(repeated) > 0 {
		l.count(func(t *Totals) { t.Suppressed += int64(len(repeated)) })
		l.deleteMessages(repeated)
	}
	return slices.DeleteFunc(messages, func(m Received) bool { return !isNew(m) }), nil
}
