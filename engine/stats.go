package engine

import (
	"context"
	"slices"
	"time"
)

// Totals count what has happened in a queue since it was created. They only grow: a
// purge leaves them as they are.
type Totals struct {
	// Sent counts the messages stored by sends and by moves that make a new message.
	// A duplicate is not stored and does not count.
	Sent int64
	// Received counts deliveries. A receive repeated by its attempt id counts once.
	Received int64
	// Undone counts those of them that never reached their receiver; see
	// [Store].Release.
	Undone int64
	// Deleted counts the messages that consumers acknowledged. Messages that an
	// operator purges, removes or moves away count in none of this queue's totals.
	Deleted int64
	// Returned counts the deliveries that ended with the message visible again: by its
	// timeout, or by a timeout of zero.
	Returned int64
	// DeadLettered counts the messages that left for the dead-letter queue, and
	// DeadArrived the dead letters that came to this one.
	DeadLettered, DeadArrived int64
	// Expired counts the messages removed at the end of their retention.
	Expired int64
	// SentBytes is the size of the messages in Sent, measured as [QueueStats].Bytes
	// is.
	SentBytes int64
}

// Add adds other totals to t.
func (t *Totals) Add(o Totals) {
	t.Sent += o.Sent
	t.Received += o.Received
	t.Undone += o.Undone
	t.Deleted += o.Deleted
	t.Returned += o.Returned
	t.DeadLettered += o.DeadLettered
	t.DeadArrived += o.DeadArrived
	t.Expired += o.Expired
	t.SentBytes += o.SentBytes
}

// Delivered returns how many deliveries reached their receiver.
func (t Totals) Delivered() int64 { return max(0, t.Received-t.Undone) }

// QueueStats are the statistics of one queue, all from the same commit.
type QueueStats struct {
	Queue *Queue
	// Damaged is true if the store cannot read the queue's state. All statistics are zero
	// then. It is set only in a result for all queues: asking for this one alone fails.
	Damaged bool
	Counts  Counts
	// Bytes is the size of the stored messages: their bodies and what is stored with
	// them, such as attributes and ids, as engine/internal/codec packs it.
	Bytes  int64
	Totals Totals
	// LastSend and LastReceive are when Sent and Received last grew; zero for never.
	LastSend, LastReceive time.Time
	// LastPurge is when the queue was last purged; zero for never.
	LastPurge time.Time
	// Minutes are the minutes of the last hour in which the queue changed, oldest first,
	// the current one included. With [StatsParams].Since the first ones may be left out if
	// they have not changed.
	Minutes []Point
}

// Messages returns how many messages the queue holds.
func (q *QueueStats) Messages() int64 { return q.Counts.Visible + q.Counts.InFlight + q.Counts.Delayed }

// KeptMinutes is how many full minutes [QueueStats] has before the current one.
const KeptMinutes = 60

// Revision marks a moment in the changes of one node's store. It is opaque, and
// empty for none.
type Revision string

// StatsParams choose queues. The zero value chooses all.
type StatsParams struct {
	// Queue chooses one queue; zero for all.
	Queue QueueID
	// Since is the revision of an earlier result for all queues. It asks only for
	// what has changed after it. It does not apply to one Queue.
	Since Revision
	// Minutes asks for [QueueStats].Minutes.
	Minutes bool
}

// StatsResult has the statistics of the chosen queues.
type StatsResult struct {
	// Queues are in no order, and need not be from the same commit. A name is there twice,
	// the newer queue last, if it was deleted and created again during the call.
	Queues []QueueStats
	// Partial is true when Queues has only those that were created or changed after
	// Since, and Deleted those that are gone. Either may have more than that. When it is
	// false the result replaces all that the caller has: a store may ignore Since.
	Partial bool
	Deleted []QueueID
	// Revision is the Since of the next call.
	Revision Revision
	// Now is the store's time.
	Now time.Time
}

// Stats returns the statistics of the queue, without its minutes.
func (g Grant) Stats(ctx context.Context) (QueueStats, error) {
	if err := g.permits(ActionInspect); err != nil {
		return QueueStats{}, err
	}
	res, err := g.engine.store.Stats(ctx, StatsParams{Queue: g.ID})
	if err != nil {
		return QueueStats{}, err
	}
	return res.Queues[0], nil
}

// OperatorStats returns the statistics of any queues but hidden ones, and asks for no permission. The
// caller shows them only to those who may operate the server, or filters them with
// [Engine.MayList] and [Engine.May].
func (e *Engine) OperatorStats(ctx context.Context, p StatsParams) (StatsResult, error) {
	res, err := e.store.Stats(ctx, p)
	res.Queues = slices.DeleteFunc(res.Queues, func(q QueueStats) bool { return q.Queue.Name.Hidden() })
	return res, err
}

// MayList returns nil if the principal may list the queues of the namespace, else
// AccessDenied.
func (e *Engine) MayList(ctx context.Context, who Principal, space Namespace) error {
	if auth := e.options.Authorizer; auth != nil {
		return auth.Authorize(ctx, Access{Who: who, Action: ActionList, Name: QueueName{Namespace: space}})
	}
	return nil
}

// AwaitChange returns when the statistics or settings of some queue may have changed
// after the revision, or a queue was created or deleted; at once if that has happened
// already. It returns the context's error when that ends first, and Closed when the
// engine drains. It costs nothing while nobody waits.
func (e *Engine) AwaitChange(ctx context.Context, since Revision) error {
	select {
	case <-e.store.Changed(since):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.wakeups.drained:
		return &Error{Code: Closed, Text: "the server is shutting down"}
	}
}

// InFlightLimit returns the most messages that one queue may have in flight.
func (e *Engine) InFlightLimit() int64 { return e.options.InFlightLimit }

// MaxBytes returns the most bytes that sends may fill a queue and an account with.
func (e *Engine) MaxBytes() ByteLimits { return e.options.MaxBytes }
