package engine

import (
	"context"
	"time"
)

// Store keeps queues and messages. Every call is one atomic operation: it
// happens whole or not at all, and a nil error means that it is as durable as
// the store promises. Implementations prove themselves with engine/store/storetest.
//
// Calls are safe for concurrent use. Besides the codes documented with each
// call, every call may return:
//
//   - Overloaded, Unavailable, Closed: nothing happened;
//   - OutcomeUnknown: the context ended, or the store failed, after the work
//     had been handed over; it may or may not have happened;
//   - the context's own error (context.Canceled, DeadlineExceeded), wrapped or
//     not: it ended before anything was handed over; nothing happened;
//   - Internal.
//
// A store is one or more nodes over the same data; each is a Store of its own,
// and any of them takes any call and any reference. A change acknowledged by
// one node is visible to the next call on any other, except as documented for
// FindQueue. A node may die at any moment: its calls stay atomic, and the
// others take over its claims.
//
// Time is the store's clock, read once per commit, and within a queue never
// smaller than any time stored before. It is the same for all nodes, whatever
// their machines say. Deadlines count from there, not from when the call was
// made.
//
// Spans are half open: at exactly its deadline a message is visible, at exactly
// the end of its retention it is gone. While the clock is not trusted, nothing
// expires: an overdue message is still received, still blocks its group while
// in flight, and still moves.
//
// A standard queue may have several partitions, each with a lock of its own. A send goes to one
// of them, and no message changes its partition. These promises then hold only within each:
//
//   - Oldest first, for receives and move tasks, and fairness between groups.
//   - Sequence numbers rise with each commit. Across partitions they follow the time of arrival.
//   - A call that names several references is atomic. If it fails in only some partitions, it
//     returns OutcomeUnknown.
//   - The limits on a queue's bytes and messages in flight. Concurrent calls may pass them by one
//     transaction in each partition, and room under the latter may take a second to be noticed.
//   - A [Receiver] takes all messages or none. It may get those of only some partitions.
//   - The bounds on the work of a receive.
//   - The peaks of a history. Those of the queue are their sums.
//
// A call that takes a QueueID returns QueueNotFound when that queue is
// deleted, even if its name has a new owner.
type Store interface {
	ChunkStore

	// CreateQueue makes a queue, or finds the one that has the name. It returns
	// QueueDeletedRecently for a name still in its cooldown, and TooManyQueues at
	// the limit.
	CreateQueue(ctx context.Context, p CreateQueueParams) (CreateQueueResult, error)
	// FindQueue returns the queue that has the name, or QueueNotFound. Every
	// request begins with it, so it is answered from memory. It sees every change
	// that this node has made. Other nodes' changes to settings and tags show
	// within a second. A queue that they create is found at once, and calls on one
	// that they delete fail at once.
	FindQueue(ctx context.Context, name QueueName) (*Queue, error)
	// LookupQueue is FindQueue by id, slug or reference.
	LookupQueue(ctx context.Context, key QueueKey) (*Queue, error)
	// Namespaces returns the namespaces that have a queue of that name, at most
	// limit of them and in no order: it helps a caller who looked in the wrong
	// one. It sees what FindQueue sees, and costs no disk access either.
	Namespaces(ctx context.Context, name string, limit int) ([]Namespace, error)
	// ListQueues returns one page of a namespace's queues, ordered by name.
	ListQueues(ctx context.Context, p ListQueuesParams) (ListQueuesResult, error)
	// UpdateQueue changes settings and tags, all or nothing.
	UpdateQueue(ctx context.Context, p UpdateQueueParams) (*Queue, error)
	// DeleteQueue removes the queue and all its messages at once for every
	// caller; storage is reclaimed by Sweep.
	DeleteQueue(ctx context.Context, p DeleteQueueParams) error
	// PurgeQueue removes all messages sent before it, whatever their state, at
	// once for every caller; storage is reclaimed by Sweep. It returns
	// PurgeInProgress within the cooldown of the last purge.
	PurgeQueue(ctx context.Context, p PurgeQueueParams) error
	// Counts returns the sizes of a queue, exact when the queue is quiet. It
	// first does a bounded amount of due promotion and expiry.
	Counts(ctx context.Context, queue QueueID) (Counts, error)
	// Stats returns the statistics of queues as of the last commit. It changes
	// nothing, waits for no commit and holds none up. Time-driven changes show only
	// after a call or Sweep applies them. An overdue message acknowledged before
	// then does not count as returned.
	Stats(ctx context.Context, p StatsParams) (StatsResult, error)
	// Points returns a part of a queue's history, as of the last commit. Like Stats, it changes
	// nothing and holds up nothing. A purge keeps the history. It lacks the minutes whose next
	// change came while the disk was full.
	Points(ctx context.Context, p PointsParams) (PointsResult, error)
	// Changed returns a channel that is closed once Stats may have something new after
	// the revision; for a commit of another node, within a second. It does not block.
	Changed(since Revision) <-chan struct{}

	// Send stores messages, in their order, under the ids they come with. The
	// result has one entry for each. A FIFO queue does not store duplicates (see
	// Sent); a purge forgets the deduplication ids. It returns QueueFull or
	// AccountFull, and stores nothing, if all the messages together, duplicates
	// too, would exceed Limits. It returns RecordChanged, and stores nothing, if the
	// record has another version.
	//
	// A message with a History is delivered with its send time, first receive and source, and
	// its receives add to those here. A redrive keeps them, as it keeps any message's.
	Send(ctx context.Context, p SendParams) ([]Sent, error)
	// Publish is a send to several queues. The topic, itself a queue, treats the messages as
	// Send would: it numbers and counts them, and if it is FIFO it finds duplicates. But it
	// stores none. The copies of each message that is no duplicate go to their queues, in their
	// order, as by Send. The result has one entry for each message.
	//
	// The call stores nothing if the topic or a queue is deleted (QueueNotFound), if the topic
	// has another Version (RecordChanged), or if all copies together would exceed Limits
	// (QueueFull or AccountFull, with the queue's name in the text).
	Publish(ctx context.Context, p PublishParams) ([]Published, error)
	// Receive claims up to Max visible messages, oldest send first. On a
	// standard queue a message keeps its place for its first two returns; once
	// it was received three times it ranks behind all others, except that the oldest such
	// messages go ahead of a backlog that arrived over five minutes after their last receive.
	// No message whose retention is
	// over is returned, and none appears twice in one result.
	//
	// On a FIFO queue a receive takes from a group the longest run, from its oldest
	// live message on, of visible messages; the first hidden one, in flight or
	// delayed, ends the run. It takes as much of the run as fits, then goes on with
	// the next group. Groups stand in line in the order in which they became
	// available. A group goes to the end when it becomes available again or is
	// served, even in part or with a timeout of zero. The delay of a FIFO queue is
	// the current one for all its messages, whenever they were sent. With an
	// AttemptID, a receive within AttemptWindow of one with the same id returns the
	// same messages and references, provided all are still in flight and untouched.
	// Their deadlines restart and no receive is counted. Otherwise it is a new
	// receive.
	//
	// On a standard queue that was sent messages with a group, messages of quiet
	// groups go before those of noisy ones, each side oldest first. A group is
	// noisy while it has at least 30 messages in flight and more than a tenth of
	// the queue's. Messages without a group are never noisy.
	//
	// A message that was received Redrive.MaxReceives times in this queue is not
	// returned but moves to the redrive's target in the same transaction, if there
	// is a queue of that name and kind. Otherwise it is returned as usual. A moved
	// message keeps its id, content, group, first receive and total receive count.
	// In the target it is visible at once, whatever the delay. Its receives there
	// start at zero, and its source is this queue. It ranks by arrival, after the
	// target's other messages. On a standard queue its send time, and so its
	// retention, goes on from the first send; on a FIFO queue it starts at the
	// move, and the message's id becomes its deduplication id without being looked
	// up. With the queue itself as target it starts over, and is not looked at
	// again in that receive.
	//
	// One receive moves a bounded number of messages, oldest first, and skips the
	// rest. No receive returns a skipped message, and later messages are received
	// in order. On a FIFO queue it blocks only its own group, which goes to the end
	// of the line once its first messages have moved. Later receives and Sweep
	// continue the moves. Sweep moves every visible message over its receive limit;
	// on a FIFO queue, once it is the first of its group.
	//
	// On a queue that is OnHold every receive, also a repeated one, returns the zero
	// result and changes no message. The update that ends the hold reports what is
	// ready and what falls due.
	//
	// An empty result is not an error; it means that nothing could be received, or,
	// with More, that the receive gave up before it had looked at everything. A
	// receive does bounded work. It runs out only if very many messages have
	// expired or become due at once, or if it skips very many hidden messages or
	// FIFO groups. Its progress is kept, so repeated receives get through, and the
	// store reports the queue as ready.
	//
	// When the context ends after the work was handed over, the
	// store undoes the claim itself, as Release would.
	Receive(ctx context.Context, p ReceiveParams) (ReceiveResult, error)
	// Release undoes receives that never reached their receiver: a delivery whose
	// reference is still the latest and in flight becomes visible again in its old
	// place, with the receive count and first receive it had before. All others are
	// left alone. The effect of earlier references on it is unspecified until its
	// next receive, which makes them stale.
	Release(ctx context.Context, queue QueueID, refs []Ref) error
	// Acknowledge removes received messages. The result has one entry for each
	// reference: nil when the message was removed by this call; else an *Error with
	// InvalidReceipt (another queue's or malformed), MessageGone, StaleReceipt,
	// or ExpiredReceipt.
	Acknowledge(ctx context.Context, p AcknowledgeParams) ([]error, error)
	// ChangeVisibility sets new deadlines: the timeout counts from this commit;
	// zero makes the message visible at once. A message that is visible again
	// is hidden again. It never counts as a receive. Result entries as for
	// Acknowledge, and VisibilityLimit.
	ChangeVisibility(ctx context.Context, p ChangeVisibilityParams) ([]error, error)

	// Peek returns one page of a queue's messages, ordered by sequence number, in
	// the state that they have now. It leaves out expired and purged messages. It
	// changes nothing and does not wait for writes. Its work is bounded, and does
	// not grow with other queues. The same holds for Standing and BlockedGroups,
	// which may miss anything beyond [MaxCounted] other messages or 100 other
	// groups.
	Peek(ctx context.Context, p PeekParams) (PeekResult, error)
	// Standing reports what delays a message's next receive, or returns
	// MessageGone.
	Standing(ctx context.Context, queue QueueID, sequence uint64) (Standing, error)
	// BlockedGroups returns up to limit blocked groups, the oldest head first. A
	// standard queue has none.
	BlockedGroups(ctx context.Context, queue QueueID, limit int) ([]BlockedGroup, error)
	// Edit removes, releases and moves messages by their sequence numbers, which a
	// queue never uses twice. An edit that cannot be done is left out, with the first
	// of these codes that applies:
	//
	//   - MessageGone;
	//   - MessageNotInFlight, for a release;
	//   - MessageInFlight, for a removal or a move, unless InFlight is set. On a FIFO queue
	//     that is also the answer to a move while the first message of the group is in
	//     flight, so that a group keeps its order;
	//   - NoTarget;
	//   - TargetOfOtherKind, for a move without Content.
	//
	// A moved message is never dropped as a duplicate. References to a message that has
	// left get MessageGone. The call returns RecordChanged, and does nothing, if the
	// record has another version. On a full disk it still removes, releases and updates
	// a record that exists. It does nothing either if [EditParams.CheckGrowth] fails.
	Edit(ctx context.Context, p EditParams) (EditResult, error)

	// ListSources returns one page of the queues whose redrive names the target,
	// in its namespace, ordered by name.
	ListSources(ctx context.Context, p ListSourcesParams) (ListQueuesResult, error)
	// StartMove starts a task that moves the messages which the source has now
	// to another queue, or each to the queue that it came from. It returns
	// MoveInProgress while another task of the source is active, and
	// QueueNotFound for a source or a target that does not exist.
	StartMove(ctx context.Context, p StartMoveParams) (MoveTask, error)
	// CancelMove makes a running task stop. It returns the task as it is now, or
	// MoveNotFound, or MoveEnded for one that is not running.
	CancelMove(ctx context.Context, p CancelMoveParams) (MoveTask, error)
	// ListMoves returns the source's newest tasks, newest first, at most Limit.
	// Up to 10 are kept for each source.
	ListMoves(ctx context.Context, p ListMovesParams) ([]MoveTask, error)
	// Move does one bounded step of the active tasks. Every node may call it at any
	// time: it skips work that another node is doing. Each message moves
	// atomically: it is in exactly one of the two queues after every commit. The
	// task's counter commits with it. Only visible messages move, oldest first, and
	// none that arrived after the start. On a FIFO queue the order across groups
	// may differ, but never within a group: a message moves only when all before it
	// in its group have left, so one behind a hidden message stays. A moved message
	// is a new one: new id, sequence and send time, no receives, no source, hidden
	// for the delay of its new queue; on a FIFO queue it keeps its group and has
	// its new id as deduplication id. A task ends when no message from before its
	// start is left that may move, or fails at the first that cannot; see [MoveFailure].
	Move(ctx context.Context) (SweepResult, error)

	// Sweep does one bounded step of background work: promotes due messages,
	// removes expired ones, moves the dead letters that receives have left, and
	// reclaims the storage of purged and deleted queues. Every node may call it at
	// any time: it skips work that another node is doing.
	Sweep(ctx context.Context) (SweepResult, error)

	// Record returns one record. An absent one has its kind and key, version zero and
	// no value. Records and leases serve features built on queues, so that they need
	// no tables of their own.
	Record(ctx context.Context, kind, key string) (Record, error)
	// Records returns one page of the records of a kind, ordered by key.
	Records(ctx context.Context, p ListRecordsParams) ([]Record, error)
	// PutRecord stores a record in place of the one that has its kind and key, and
	// returns it with its new version. It returns RecordChanged, and changes
	// nothing, unless the stored record has the version given, zero for none. A
	// record without a value removes the stored one. A full disk refuses only new records.
	PutRecord(ctx context.Context, r Record) (Record, error)
	// Lease acquires, renews or releases a lease, and reports whether the holder
	// has it now. A lease has one holder at a time across all nodes. It expires, so
	// that another can take over from a dead holder. It may end earlier if the
	// holder's process exits.
	Lease(ctx context.Context, p LeaseParams) (bool, error)

	// Secret returns 32 random bytes made when the store was created: the same
	// on every node and after every restart.
	Secret() [32]byte
	// Health is nil while the store can be written.
	Health(ctx context.Context) error
	// Close finishes the accepted calls, refuses new ones with Closed and releases
	// the data. It may be called more than once.
	Close() error
}

// SweepResult says when to sweep again.
type SweepResult struct {
	// More is true when a further step has something to do at once.
	More bool
	// Next is when something falls due; zero for never, until a commit.
	Next time.Time
}
